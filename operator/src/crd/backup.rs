//! The custom resources `KotobaBackup` and `KotobaBackupSchedule`. Deleting either deletes no backup.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

use super::{BackupReport, JobOptions, Store};

/// One backup of a cluster, made once.
#[derive(CustomResource, KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[kube(
    group = "kotoba.dev",
    version = "v1alpha1",
    kind = "KotobaBackup",
    namespaced,
    status = "KotobaBackupStatus",
    shortname = "kb",
    category = "kotoba",
    derive = "PartialEq",
    doc = "One backup of a KotobaCluster. Deleting it deletes no data.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Complete", type_ = "string", json_path = r#".status.conditions[?(@.type=="Complete")].status"#),
    printcolumn(name = "Status", type_ = "string", json_path = r#".status.conditions[?(@.type=="Complete")].message"#),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new("size(self.metadata.name) <= 56").message("the name must have at most 56 characters: a job is named after it"),
    validation = Rule::new("self.spec == oldSelf.spec").message("a backup is made once: make another KotobaBackup")
)]
pub struct KotobaBackupSpec {
    /// The name of a KotobaCluster in this namespace.
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-z][-a-z0-9]*$"))]
    pub cluster: String,

    /// Where the backup goes.
    pub store: Store,

    /// The pod that makes it.
    #[serde(default)]
    pub job: JobOptions,
}

/// How far a backup is.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaBackupStatus {
    /// The metadata.generation that the rest of the status speaks of.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The backup, once it is written and was read back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupReport>,

    /// Complete, and Failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}

/// Backups of a cluster at fixed times, how long they stay, and drills that prove them.
#[derive(CustomResource, KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[kube(
    group = "kotoba.dev",
    version = "v1alpha1",
    kind = "KotobaBackupSchedule",
    namespaced,
    status = "KotobaBackupScheduleStatus",
    shortname = "kbs",
    category = "kotoba",
    derive = "PartialEq",
    doc = "Backups of a KotobaCluster at fixed times. Deleting it deletes no data.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Schedule", type_ = "string", json_path = ".spec.schedule"),
    printcolumn(name = "Backup", type_ = "string", json_path = r#".status.conditions[?(@.type=="BackupFresh")].reason"#),
    printcolumn(name = "Last", type_ = "date", json_path = ".status.lastBackup.time"),
    printcolumn(name = "Drill", type_ = "string", json_path = r#".status.conditions[?(@.type=="Restorable")].reason"#),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new("size(self.metadata.name) <= 45").message("the name must have at most 45 characters: cron jobs are named after it")
)]
#[serde(rename_all = "camelCase")]
pub struct KotobaBackupScheduleSpec {
    /// The name of a KotobaCluster in this namespace.
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-z][-a-z0-9]*$"))]
    pub cluster: String,

    /// Where the backups go.
    pub store: Store,

    /// When, as in a CronJob; for example "0 3 * * *". No backup begins while the one before it runs.
    #[schemars(length(min = 1, max = 100))]
    pub schedule: String,

    /// Of both schedules; for example Europe/Zurich. Default: that of Kubernetes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100))]
    pub time_zone: Option<String>,

    /// Begins no more backups and drills. Default false.
    #[serde(default)]
    pub suspend: bool,

    /// Which backups of this schedule stay; the others are deleted behind a new one that was read back. Default: all stay.
    #[serde(default)]
    pub keep: Keep,

    /// A backup that is older is stale. Default 26; 170 where the schedule names days of the week, 746 where it names days of the
    /// month.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10000))]
    pub max_age_hours: Option<i32>,

    /// Restores the newest backup into a scratch cluster, which is deleted afterwards. Default: no drills.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill: Option<Drill>,

    /// The pods of backups and drills.
    #[serde(default)]
    pub job: JobOptions,
}

/// A backup stays while either keeps it.
#[derive(KubeSchema, Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Keep {
    /// The newest so many stay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub count: Option<i32>,

    /// Those of so many days stay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub days: Option<i32>,
}

/// A restore for practice: one pod with a volume of its own.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Drill {
    /// When, as in a CronJob; for example "0 5 * * 0". None begins before the first backup.
    #[schemars(length(min = 1, max = 100))]
    pub schedule: String,

    /// Of its volume, as a Kubernetes quantity. Default: the disks of all members, divided by the replication factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32))]
    pub storage_size: Option<String>,
}

/// What has come of a schedule.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaBackupScheduleStatus {
    /// The metadata.generation that the rest of the status speaks of.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The newest backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_backup: Option<BackupReport>,

    /// Why the newest run has made no backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_failure: Option<String>,

    /// The newest drill that passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<BackupReport>,

    /// Why the newest drill has not passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill_failure: Option<String>,

    /// Ready (the runs are scheduled), BackupFresh and Restorable.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}
