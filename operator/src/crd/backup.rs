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
#[serde(rename_all = "camelCase")]
pub struct KotobaBackupSpec {
    /// The name of a KotobaCluster in this namespace.
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-z][-a-z0-9]*$"))]
    pub cluster: String,

    /// Where the backup is stored.
    pub store: Store,

    /// Includes the users, their roles and the hashes of their passwords. The pod then logs in with all rights.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub with_users: bool,

    /// Options for the pod that makes the backup.
    #[serde(default)]
    pub job: JobOptions,
}

/// The progress of a backup.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaBackupStatus {
    /// The metadata.generation that this status describes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The backup, after it has been written and verified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupReport>,

    /// The conditions Complete and Failed. Ready and Stalled repeat them under the names that deployment tools read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}

/// A schedule of backups, their retention, and the drills that test them.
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

    /// Where the backups are stored.
    pub store: Store,

    /// When backups start, in the format of a CronJob, for example `0 3 * * *`. A time is skipped while the backup of the
    /// previous time is running. A schedule that has no backup of its cluster yet also takes one at once.
    #[schemars(length(min = 1, max = 100))]
    pub schedule: String,

    /// Time zone of the backup and drill schedules, for example Europe/Zurich. Default: the time zone that Kubernetes
    /// uses for CronJobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100))]
    pub time_zone: Option<String>,

    /// If true, no further backups or drills are started. Default false.
    #[serde(default)]
    pub suspend: bool,

    /// Which backups of this schedule are kept. A backup is kept if either count or days applies to it. The others are
    /// deleted after a new backup has been verified. By default, all backups are kept.
    #[serde(default)]
    pub keep: Keep,

    /// Age in hours after which the newest backup counts as stale. By default, it is stale two hours after the next time
    /// that the schedule names, but not before it is 26 hours old.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10000))]
    pub max_age_hours: Option<i32>,

    /// Schedules drills. A drill restores the newest backup into a temporary cluster, which is deleted afterwards. By
    /// default there are no drills.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill: Option<Drill>,

    /// Includes the users, their roles and the hashes of their passwords. The pod then logs in with all rights.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub with_users: bool,

    /// Also archives every change of the graph in the store, so that a restore can reach any moment since the oldest
    /// scheduled backup. The cluster needs spec.changes. The archive stops while the schedule is suspended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub continuous: bool,

    /// Options for the pods that run backups and drills.
    #[serde(default)]
    pub job: JobOptions,
}

/// A backup is kept if either field applies to it.
#[derive(KubeSchema, Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Keep {
    /// Number of most recent backups to keep.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub count: Option<i32>,

    /// Number of days for which backups are kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub days: Option<i32>,
}

/// A test restore, which runs in one pod with its own volume.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Drill {
    /// When drills start, in the format of a CronJob, for example `0 5 * * 0`. No drill starts before the first backup
    /// exists.
    #[schemars(length(min = 1, max = 100))]
    pub schedule: String,

    /// Size of the drill's volume, as a Kubernetes quantity. Default: the total size of the members' disks, divided by
    /// the replication factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32))]
    pub storage_size: Option<String>,
}

/// The results of a schedule.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaBackupScheduleStatus {
    /// The metadata.generation that this status describes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The newest backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_backup: Option<BackupReport>,

    /// The reason why the most recent run made no backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_failure: Option<String>,

    /// The ids of the clusters that this schedule has backed up before the present one, the oldest first. After a restore,
    /// spec.keep applies to their backups too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub earlier_cluster_ids: Vec<String>,

    /// The id of the newest backup that was made before the archive began or resumed after a gap. The archive needs a
    /// later one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_before_archive: Option<String>,

    /// The newest drill that passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_drill: Option<BackupReport>,

    /// The reason why the most recent drill failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drill_failure: Option<String>,

    /// The conditions Ready, BackupFresh, Restorable, Archiving and Stalled. Ready means that the runs are scheduled, or
    /// suspended on request.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}
