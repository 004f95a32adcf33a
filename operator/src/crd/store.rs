//! What backups, drills and recoveries have in common: a store, the options of a job, and its report.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{NodeAffinity, ResourceRequirements, Toleration};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Metadata, Neo4jSource};

/// Where backups are stored: in a bucket or on a volume.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("has(self.url) != has(self.claimName)").message("a store has either url or claimName"),
    validation = Rule::new("!has(self.region) || !has(self.url) || self.url.startsWith('s3:')")
        .message("store.region applies only to a url with s3://"),
    validation = Rule::new("!has(self.account) || (has(self.url) && self.url.startsWith('az:'))")
        .message("store.account applies only to a url with az://")
)]
pub struct Store {
    /// The location, as s3://BUCKET/PREFIX, gs://BUCKET/PREFIX for Google Cloud Storage, or az://CONTAINER/PREFIX for
    /// Azure Blob Storage. Several clusters may share a location. Set either url or claimName.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1000), regex(pattern = r"^(s3|gs|az)://[A-Za-z0-9._-]+(/.*)?$"))]
    pub url: Option<String>,

    /// URL of the server, if it is not that of Amazon, Google or Azure, for example https://s3.example:9000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1000), regex(pattern = r"^https?://[^ ]+$"))]
    pub endpoint: Option<String>,

    /// The region of an S3 bucket. Default us-east-1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100))]
    pub region: Option<String>,

    /// The Azure storage account. Default: the key AZURE_STORAGE_ACCOUNT_NAME of the Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9]{3,24}$"))]
    pub account: Option<String>,

    /// Name of a Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or GOOGLE_SERVICE_ACCOUNT_KEY, or
    /// AZURE_STORAGE_ACCOUNT_KEY. By default, the cloud identity of
    /// job.serviceAccountName is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret: Option<String>,

    /// Name of a ConfigMap whose key ca.crt holds an additional certificate authority to trust for the endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_config_map: Option<String>,

    /// Name of a PersistentVolumeClaim that holds the backups instead of a bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub claim_name: Option<String>,
}

/// The pod that does the work. Its image, pull secrets, user and DNS settings are those of the members.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct JobOptions {
    /// The ServiceAccount of the pod, for example one with a cloud identity. Default: the ServiceAccount of the
    /// members, which has no permissions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,

    /// Labels and annotations of the pod.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,

    /// Environment variables of the pod, such as HTTPS_PROXY. The operator's own variables take precedence.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub env: BTreeMap<String, String>,

    /// CPU and memory of the pod. By default, it requests 100m of CPU and 256Mi of memory, and a drill gets the
    /// resources of a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,

    /// The labels that the pod's Kubernetes node must have. Default: those for the members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_selector: Option<BTreeMap<String, String>>,

    /// The node affinity of the pod. Default: the one in the cluster's podTemplate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_affinity: Option<NodeAffinity>,

    /// The tolerations of the pod. Default: those of the members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tolerations: Option<Vec<Toleration>>,

    /// The priority class of the pod. Default: that of the members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253))]
    pub priority_class_name: Option<String>,

    /// Number of hours after which a run is stopped and counts as failed. Default 24.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 720))]
    pub deadline_hours: Option<i32>,
}

/// A backup that was made and verified, or restored by a drill.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupReport {
    /// The id of the backup in its store.
    pub id: String,
    /// The id of the cluster that was backed up.
    pub cluster_id: String,
    /// When the snapshot of the backup was taken.
    #[schemars(extend("description" = "When the snapshot of the backup was taken."))]
    pub time: Time,
    /// When the run ended.
    #[schemars(extend("description" = "When the run ended."))]
    pub finished_at: Time,
    /// Duration of the run, in seconds.
    pub seconds: i64,
    /// Size of the backup in its store, in bytes.
    pub bytes: i64,
    /// Number of nodes in the backup.
    pub nodes: i64,
    /// Number of relationships in the backup.
    pub relationships: i64,
    /// What failed after the backup was complete, such as the deletion of older backups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

/// Where the data of a new cluster come from.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct BootstrapOptions {
    /// Restores a backup into the new cluster. The cluster serves no clients until the restore has finished. This field
    /// cannot be added later or removed while the backup is being loaded, and has no effect after the restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<Recovery>,

    /// Copies a running Neo4j into the new cluster, with its indexes and constraints. The cluster serves no clients
    /// until the copy is verified. This field cannot be added later, and has no effect after the copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub neo4j: Option<Neo4jSource>,
}

/// The backup that a new cluster begins with.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    /// Where the backup is stored.
    pub store: Store,

    /// The id of the backup, which is restored without archived changes unless `to` is set. By default, and with
    /// `latest`, the newest backup is restored with all changes that were archived after it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub backup: Option<String>,

    /// The id of the cluster that was backed up. It is needed if the store holds backups of several clusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub cluster_id: Option<String>,

    /// Applies the archived changes up to this time, such as 2027-01-14T09:30:00Z, or up to this timestamp, or all of
    /// them with `latest`. The archive is written by a KotobaBackupSchedule with continuous: true. By default, all
    /// archived changes are applied, unless `backup` gives an id or the cluster is a follower.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub to: Option<String>,

    /// Also restores the users of the backup, except those that exist. The pod then logs in with all rights.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub with_users: bool,

    /// Options for the pod that restores the backup.
    #[serde(default)]
    pub job: JobOptions,
}

/// How far the restore of a backup is.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryStatus {
    /// The state of the restore: Pending, Loading, Indexing, Failed or Done. Failed means that the digests of the
    /// restored data and of the backup differ.
    pub state: RecoveryState,
    /// The id of the backup, once it is chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<String>,
    /// Number of objects of the backup that have not been loaded yet.
    #[serde(default)]
    pub objects_left: i32,
    /// A readable description of the state. It also says if the backup was partial.
    pub message: String,
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum RecoveryState {
    #[default]
    Pending,
    Loading,
    Indexing,
    Failed,
    Done,
}

/// The backups of a cluster, from all its KotobaBackups and KotobaBackupSchedules.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupSummary {
    /// The newest backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<BackupReport>,
    /// The time after which the next scheduled backup is overdue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "The time after which the next scheduled backup is overdue."))]
    pub due: Option<Time>,
    /// The newest drill that passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<BackupReport>,
    /// The time after which the next drill is overdue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "The time after which the next drill is overdue."))]
    pub drill_due: Option<Time>,
}
