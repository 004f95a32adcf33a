//! A new cluster that begins with the graph of a running Neo4j.

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::JobOptions;

/// The Neo4j that a new cluster copies.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Neo4jSource {
    /// The address of Neo4j as a driver takes it, with the scheme neo4j, neo4j+s, bolt or bolt+s.
    #[schemars(length(max = 512), regex(pattern = r"^(neo4j|bolt)(\+s)?://[^@ ]+$"))]
    pub address: String,

    /// A Secret with the key password, and the key username if the user is not neo4j.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret: Option<String>,

    /// A ConfigMap whose key ca.crt holds the CA of Neo4j's certificate. Default: the public CAs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_config_map: Option<String>,

    /// The database to copy. Default: the home database of the user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub database: Option<String>,

    /// Stores the old id() of each node and relationship in the property of this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub keep_id: Option<String>,

    /// Leaves out the values, indexes and constraints that KotobaDB cannot hold, instead of failing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skip_unsupported: bool,

    /// Size of the job's volume, as a Kubernetes quantity. It is used when the volume is created. Default: the total
    /// size of the members' disks, divided by the replication factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32))]
    pub storage_size: Option<String>,

    /// The pod that copies the graph.
    #[serde(default)]
    pub job: JobOptions,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum MigrationState {
    Copying,
    Verified,
    Done,
}
