//! What the operator reports of a cluster. Everything here was observed or done; nothing is a wish.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{BackupSummary, MigrationState, RecoveryStatus, SecuritySummary};

/// The `observedGeneration` that the API server gives a resource without a status, so that Flux and Argo CD wait for an operator.
pub const NOT_OBSERVED: i64 = -1;

/// The observed state of a cluster.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaClusterStatus {
    /// The metadata.generation that this status describes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// When the database last answered the operator. If this time is old, the information about members may be out of
    /// date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_observed_time: Option<Time>,

    /// The id of the database. It is written once, when the database is initialized.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 64))]
    pub cluster_id: Option<String>,

    /// The addresses that applications connect to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connection: Option<Connection>,

    /// The state of TLS and access control.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security: Option<SecuritySummary>,

    /// Number of pods that exist.
    #[serde(default)]
    pub replicas: i32,

    /// Number of pods that serve clients.
    #[serde(default)]
    pub ready_replicas: i32,

    /// Label selector of the pods, for autoscalers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<String>,

    /// Pod of the member that leads the meta group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<String>,

    /// The image that is used while spec.image is not set. It is the operator's default at the time when the operator
    /// first saw the cluster. It is recorded so that an operator with another default restarts no pods, and so that
    /// spec.image can be removed again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 500))]
    pub default_image: Option<String>,

    /// The size that the volumes are to have. It exceeds spec.storage.size after they have grown towards
    /// spec.storage.maxSize, and while a smaller size is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    pub storage_size: Option<String>,

    /// The time since which all volumes have had that size. It is absent while one of them is smaller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_size_since: Option<Time>,

    /// The activity of the members in copying, splitting, restoring and indexing data. It is absent while the cluster is
    /// ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<Work>,

    /// One entry for each pod name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["slot".into()]))]
    pub members: Vec<MemberSummary>,

    /// One entry for each pod of spec.readReplicas.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub read_replicas: Vec<MemberSummary>,

    /// Counts of the partitions, by state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<PartitionSummary>,

    /// The values of spec.replicationFactor, spec.partitions and spec.autoScale that the operator last acted on. The
    /// operator changes the number of copies or of partitions only when the spec differs from them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<AppliedScale>,

    /// The release that the members run. During an upgrade, both releases are listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,

    /// The state of the last upgrade, including whether spec.image can still be set back to the previous release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<UpgradeSummary>,

    /// Ids of the members that the operator is removing. They are recorded before the first step. After a crash, the
    /// operator can thus distinguish its own drains, which an edit of the spec can cancel, from drains that a user
    /// requested.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 200))]
    pub leaving: Vec<i64>,

    /// The operation in progress, and what it is waiting for. It is absent if there is no operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation: Option<Operation>,

    /// The progress of the database's initialization.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bootstrap: Option<Bootstrap>,

    /// The progress of the restore, if the cluster was created from a backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<RecoveryStatus>,

    /// The state of the copy, if the cluster was created from a Neo4j: Copying, Verified or Done. The cluster serves
    /// from Verified on. Done means that the job and its volume are deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migration: Option<MigrationState>,

    /// The time that the archive of changes is known to reach. The archiver reports it about once a minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archived_until: Option<Time>,

    /// The newest backup and drill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backups: Option<BackupSummary>,

    /// The conditions that describe the health of the cluster, such as Ready, Available and Degraded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 30))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}

/// The evidence that long work advances.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Work {
    /// The sum of the members' counters of work. It has no unit.
    pub counter: i64,
    /// When the work was last seen to advance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "When the work was last seen to advance."))]
    pub advanced_at: Option<Time>,
}

/// The fields of the spec that decide the number of copies and of partitions.
#[derive(KubeSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct AppliedScale {
    /// The value of spec.replicationFactor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<i32>,
    /// The value of spec.partitions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<i32>,
    /// The value of spec.autoScale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auto_scale: Option<bool>,
}

/// How applications connect.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Connection {
    /// The URI for Neo4j's drivers inside Kubernetes.
    pub bolt: String,

    /// HOST:PORT for gRPC clients and the command line inside Kubernetes.
    pub grpc: String,

    /// The gRPC address of each member. A client that is given all addresses sends its requests directly to the
    /// leaders.
    #[serde(default)]
    #[schemars(length(max = 200))]
    pub members: Vec<String>,

    /// Name of the ConfigMap that holds these addresses as environment variables, for `envFrom`. It is absent if
    /// another object already has that name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map: Option<String>,

    /// The addresses outside Kubernetes, once the service of spec.expose has them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalConnection>,

    /// The addresses of each group of read replicas.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub read_replicas: Vec<ReadReplicaConnection>,
}

/// The addresses of a group of read replicas inside Kubernetes.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct ReadReplicaConnection {
    /// The name of the group.
    pub name: String,
    /// The URI for Neo4j's drivers.
    pub bolt: String,
    /// HOST:PORT for gRPC clients and the command line.
    pub grpc: String,
}

/// The addresses outside Kubernetes.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct ExternalConnection {
    /// The URI for Neo4j's drivers.
    pub bolt: String,
    /// HOST:PORT for gRPC clients and the command line.
    pub grpc: String,
}

/// One slot: a pod, its disk, and the member on that disk.
#[derive(KubeSchema, Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct MemberSummary {
    /// The pod's name.
    pub slot: String,

    /// The id of the member, which is never reused. It is absent until the member has joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member_id: Option<i64>,

    /// UID of the pod that runs the member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_uid: Option<String>,

    /// The id that is stored on the disk. A different id under the same pod name means a different member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk_id: Option<String>,

    /// Zone of the Kubernetes node that the pod runs on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,

    /// The state of the member, normally Joining, Active or Draining. Pending means that there is no process and no
    /// member yet. Unassigned means that the disk is empty and the process has not been added to the cluster. Removed
    /// means that the disk belongs to a removed member. Lost means that the disk is empty although it should hold a
    /// member's data, or that its Kubernetes node is gone. Foreign means that the disk belongs to another cluster. Unknown means that the database did not
    /// answer.
    pub state: MemberState,

    /// The health of the member, as the other members see it: Alive, Suspected, Failed or Unknown.
    pub health: Health,

    /// When the operator first saw the member in this state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "When the operator first saw the member in this state."))]
    pub since: Option<Time>,

    /// True from the time when the member is added until its pod is ready for the first time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub starting: bool,

    /// The reason why Kubernetes did not change the CPU and memory of the running pod. The pod is recreated instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resize_refused: Option<String>,

    /// Number of partition replicas on the member.
    #[serde(default)]
    pub replicas: i32,

    /// Number of partitions that the member leads.
    #[serde(default)]
    pub leaders: i32,
}

/// Where a member is in its life.
#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum MemberState {
    /// The pod has not answered and nothing is known of a member in this slot.
    Pending,
    /// The process runs on an empty disk and has not been taken in.
    Unassigned,
    Joining,
    Active,
    Draining,
    /// The slot has the disk of a member that was removed.
    Removed,
    /// The slot has an empty or a stranded disk, yet the database knows a member with data there.
    Lost,
    /// The disk holds a member of another cluster.
    Foreign,
    /// The database did not answer.
    Unknown,
}

/// Whether the rest of the database hears from a member.
#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Health {
    Alive,
    Suspected,
    Failed,
    Unknown,
}

/// Counts of the partitions, by state.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PartitionSummary {
    /// Number of partitions that the graph is divided into.
    pub total: i32,
    /// Number of copies that each partition should have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<i32>,
    /// Number of partitions with fewer replicas than the replication factor.
    pub under_replicated: i32,
    /// Number of partitions without a leader. Their part of the graph cannot be read or written.
    pub no_leader: i32,
    /// Number of replica moves that have not finished.
    pub moving: i32,
    /// The partitions that would stop if one more replica failed.
    #[serde(default)]
    #[schemars(length(max = 4096))]
    pub quorum_critical: Vec<i32>,
}

/// How far the last upgrade is.
#[derive(KubeSchema, Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct UpgradeSummary {
    /// The format level that the members write.
    pub level: i64,
    /// Whether a downgrade is still possible. After the upgrade is finished, this is false, and a pod with an older
    /// image does not start.
    pub can_go_back: bool,
    /// For how long a downgrade stays possible, in words: "for 23 h", "until finished" or "no".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback: Option<String>,
    /// What the upgrade waits for, and what finishes it.
    pub message: String,
}

/// What is being done now.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Operation {
    /// The kind of operation.
    #[serde(rename = "type")]
    pub type_: OperationType,

    /// The current step of the operation.
    pub phase: String,

    /// The pod that the current step applies to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,

    /// The remaining steps, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20))]
    pub plan: Vec<String>,

    /// True if reverting the change to the spec cancels the operation.
    #[serde(default)]
    pub cancellable: bool,

    /// What the operation is waiting for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blocked_by: Option<BlockedBy>,

    /// When the operation began.
    #[schemars(extend("description" = "When the operation began."))]
    pub started_at: Time,

    /// The progress of the operation, counted in pods, members, replicas or volumes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,

    /// When the operation last advanced. If it has not advanced for ten minutes, and the operation is not waiting for
    /// a user, the condition Progressing has the reason Stalled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("description" = "When the operation last advanced. If it has not advanced for ten minutes, and the operation is not waiting for a user, the condition Progressing has the reason Stalled."))]
    pub progressed_at: Option<Time>,

    /// Number of replica moves that have not finished.
    #[serde(default)]
    pub moves_open: i32,

    /// Number of replica moves that have finished since the database last started a rebalance.
    #[serde(default)]
    pub moves_finished: i64,
}

/// How far an operation is: pods, members, partition copies or volumes, whatever it is made of.
#[derive(KubeSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    /// Number of completed items. It never decreases during an operation.
    pub done: i32,
    /// Total number of items. It increases if an edit or a failure adds work to the operation.
    pub total: i32,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum OperationType {
    Bootstrap,
    ScaleOut,
    Rebalance,
    ScaleIn,
    /// Another member takes the place of one whose disk is lost, or that moves to a new volume.
    Replace,
    /// Pods are made anew from the present template.
    Roll,
    ResizeVolumes,
}

/// What an operation waits for.
#[derive(KubeSchema, Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BlockedBy {
    /// The name of the rule that blocks the operation.
    pub predicate: String,
    /// What you need to do, if the operation is waiting for you.
    pub message: String,
}

/// The progress of the database's initialization.
#[derive(KubeSchema, Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Bootstrap {
    /// Started means that the operator has requested the initialization. Done means that the database has answered with
    /// its id.
    pub state: BootstrapState,

    /// UID of the pod that was asked to initialize the database.
    pub seed_pod_uid: String,

    /// The id of that pod's disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed_disk_id: Option<String>,

    /// The cluster id that the pod was asked to use.
    pub cluster_id: String,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum BootstrapState {
    /// The founding was asked for; written before the call.
    Started,
    /// The database answered with its id.
    Done,
}
