//! What backups, drills and recoveries have in common: a store, the options of a job, and its report.

use k8s_openapi::api::core::v1::ResourceRequirements;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Metadata;

/// Where backups lie: a bucket, or a volume.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = Rule::new("has(self.url) != has(self.claimName)").message("a store has either url or claimName"))]
pub struct Store {
    /// s3://BUCKET/PREFIX. Several clusters may share it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1000), regex(pattern = r"^s3://[A-Za-z0-9._-]+(/.*)?$"))]
    pub url: Option<String>,

    /// The S3 server, where it is not Amazon's; for example https://s3.example:9000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1000), regex(pattern = r"^https?://[^ ]+$"))]
    pub endpoint: Option<String>,

    /// The region of the bucket. Default us-east-1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100))]
    pub region: Option<String>,

    /// A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the identity of job.serviceAccountName.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret: Option<String>,

    /// A ConfigMap whose key ca.crt has one more certificate authority to trust for the endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_config_map: Option<String>,

    /// A PersistentVolumeClaim, in place of a bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub claim_name: Option<String>,
}

/// The pod that does the work. Its image, pull secrets, user, node selector and tolerations are those of the members.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct JobOptions {
    /// For a cloud identity. Default: the account of the members, which has no rights.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,

    /// Its labels and annotations.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,

    /// Its CPU and memory. Default: requests of 100m and 256Mi; for a drill, as a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,

    /// After so many hours a run is ended as failed. Default 24.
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
    /// When its snapshot was taken.
    #[schemars(extend("description" = "When its snapshot was taken."))]
    pub time: Time,
    /// When the run ended.
    #[schemars(extend("description" = "When the run ended."))]
    pub finished_at: Time,
    /// How long the run took.
    pub seconds: i64,
    /// What the backup takes in its store.
    pub bytes: i64,
    /// Nodes of the graph.
    pub nodes: i64,
    /// Relationships of the graph.
    pub relationships: i64,
}

/// Where the data of a new cluster come from.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct BootstrapOptions {
    /// The cluster begins with the graph of a backup, and serves no client before. It cannot be added later, and changes nothing
    /// once it is done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<Recovery>,
}

/// The backup that a new cluster begins with.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    /// Where the backup lies.
    pub store: Store,

    /// The id of the backup. Default: latest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub backup: Option<String>,

    /// The id of the cluster that was backed up, where the store has backups of several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub cluster_id: Option<String>,

    /// The pod that restores.
    #[serde(default)]
    pub job: JobOptions,
}

/// How far the restore of a backup is.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryStatus {
    /// Pending, Loading, Indexing, Failed (the digests differ) or Done.
    pub state: RecoveryState,
    /// The id of the backup, once it is chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<String>,
    /// Objects of the backup that are not loaded yet.
    #[serde(default)]
    pub objects_left: i32,
    /// All of this in words.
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
    /// From when on a scheduled backup is overdue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "From when on a scheduled backup is overdue."))]
    pub due: Option<Time>,
    /// The newest drill that passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<BackupReport>,
    /// From when on a drill is overdue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "From when on a drill is overdue."))]
    pub drill_due: Option<Time>,
}
