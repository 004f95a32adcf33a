//! The custom resources, `KotobaCluster` first: what a person writes (spec) and what they read back (status).
//!
//! Field docs are the user's manual: they become the CRD's descriptions. Rules that need no cluster state
//! are CEL rules on the types, so that the API server refuses a bad edit at once and no webhook is needed.

mod backup;
mod changes;
mod conditions;
mod config;
mod database;
mod neo4j;
mod network;
mod read_replicas;
mod security;
mod spec;
mod status;
mod store;
mod templates;
mod user;

pub use backup::{
    Drill, Keep, KotobaBackup, KotobaBackupSchedule, KotobaBackupScheduleSpec, KotobaBackupScheduleStatus,
    KotobaBackupSpec, KotobaBackupStatus,
};
pub use changes::{Changes, Follow, Promotion};
pub use conditions::{ConditionStatus, ConditionType, condition_of, set_conditions, truth_of};
pub use config::{Config, ImportVolume, ImportVolumeKind, LogFormat, Number};
pub use database::{
    CopySource, DatabaseLimits, DatabasePlacement, DeletionPolicy, KotobaDatabase, KotobaDatabaseStatus,
};
pub use neo4j::{MigrationState, Neo4jSource};
pub use network::{
    Expose, ExposeType, IpFamilyPolicy, NetworkPolicyOptions, NodePorts, ServiceOptions, limits_sources,
};
pub use read_replicas::{ReadReplicaStorage, ReadReplicas};
pub use security::{
    Access, AdmittedNamespace, ClientTlsMode, ClientsTls, MemberTls, PasswordChange, Role, SecuritySummary, Tls,
    TokenIssuer, User,
};
pub use spec::{
    Finalize, KotobaCluster, KotobaClusterSpec, PullPolicy, Reclaim, ReclaimPolicy, Replacement, ReplacementMode,
    Resources, Storage, Topology, Update, WhenUnsatisfiable,
};
pub use status::{
    AppliedScale, BlockedBy, Bootstrap, BootstrapState, Connection, ExternalConnection, Health, KotobaClusterStatus,
    MemberState, MemberSummary, NOT_OBSERVED, Operation, OperationType, PartitionSummary, Progress,
    ReadReplicaConnection, UpgradeSummary, Work,
};
pub use store::{
    BackupReport, BackupSummary, BootstrapOptions, JobOptions, Recovery, RecoveryState, RecoveryStatus, Store,
};
pub use templates::{ClaimTemplate, DisruptionBudgetOptions, Metadata, ServiceAccountOptions};
pub use user::{GrantedRole, KotobaUser, KotobaUserStatus};
