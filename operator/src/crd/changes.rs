//! The change stream and the following of another cluster, in the spec.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::JobOptions;

/// The change stream, which db.cdc.query, followers and continuous backups read.
#[derive(KubeSchema, Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Changes {
    /// Time for which changes are kept, in seconds; at most a week. 0 disables the stream, and makes all positions
    /// invalid. Default 86400.
    #[serde(default = "one_day")]
    #[schemars(range(min = 0, max = 604800))]
    pub retention_seconds: i32,
}

/// The cluster that this one follows.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Follow {
    /// Client address of the source, as HOST:PORT, or as https://HOST:PORT for TLS. Separate several with commas.
    #[schemars(length(min = 1, max = 2000))]
    pub source: String,

    /// A Secret with the keys username and password of a user of the source. The user needs the role Backup, and for a
    /// switchover the role Admin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret: Option<String>,

    /// A ConfigMap whose key ca.crt holds the authority of the source's certificate. With it, TLS is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_config_map: Option<String>,

    /// Makes this cluster take writes, for good. Switchover first makes the source read-only, and loses nothing.
    /// Failover does not ask the source, and loses the changes that have not arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promote: Option<Promotion>,

    /// Options for the pod that carries the changes. Its deadline does not apply.
    #[serde(default)]
    pub job: JobOptions,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Promotion {
    Switchover,
    Failover,
}

fn one_day() -> i32 {
    86_400
}
