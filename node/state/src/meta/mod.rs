//! The meta group's state machine: the catalogue of members, partitions, moves, ids and timestamps.
//!
//! Every command is idempotent or compare-and-set, so that a retry, or a late command of a deposed leader, does no
//! harm. Ids come from counters in here and are never given twice.

mod access;
mod addresses;
mod apply;
mod catalogue;
mod changes;
mod cluster_schema;
mod command;
mod databases;
mod departures;
mod diverged;
pub mod driver;
pub mod events;
mod growth;
mod holds;
mod issuers;
#[cfg(test)]
mod laws;
mod leases;
mod leaving;
mod level;
mod moves;
mod plan;
mod projection_host;
mod read_replicas;
mod regions;
mod regrouping;
mod replay;
mod restore;
mod roles;
mod rows;
mod scale;
#[cfg(test)]
mod tests;
pub mod timeline;

pub use access::{Access, AccessChange, ClientTls, MAX_USERS, PasswordHash, Role, User, check_note, check_user_name};
pub use addresses::{AnnouncedAddresses, ServiceAddresses};
pub use apply::{MetaMachine, check_founding};
pub use catalogue::{
    Catalogue, Counters, Drain, Founding, Health, Leader, Member, MemberState, Move, MoveReason, MoveStep, Partition,
    Rebalance, Replica, ReplicaRole, Settings,
};
pub use changes::{ChangeSettings, MAX_CHANGE_RETENTION_S};
pub use cluster_schema::{ClusterSchema, DatabaseSchema};
pub use command::{Answer, Command, ElectedLeader, FirstMember, FormatError, PlannedMove, Proposed};
pub use databases::{
    DEFAULT_DATABASE, Database, DatabaseCommand, DatabasePhase, Databases, MAX_DATABASES, SYSTEM_DATABASE,
    check_database_name, normal_database_name,
};
pub use diverged::{Diverged, Evidence};
pub use growth::{Growth, GrowthCommand, LayoutVersion, PartitionCount};
pub use holds::Hold;
pub use issuers::{Claims, Issuer, IssuerChange, IssuerOptions, KeyMaterial, SigningKey, SigningKeys};
pub use level::{
    LEVEL, LEVEL_OF_ACCESS, LEVEL_OF_ADDRESSES, LEVEL_OF_AUTHORS, LEVEL_OF_BACKUPS, LEVEL_OF_BACKWARD_SCANS,
    LEVEL_OF_BATCHES, LEVEL_OF_BLOCKS, LEVEL_OF_CHANGES, LEVEL_OF_CHECKED_CURSORS, LEVEL_OF_CLAIMS,
    LEVEL_OF_CLOSED_FOUNDING, LEVEL_OF_CYPHER_25, LEVEL_OF_DATABASES, LEVEL_OF_FENCED_DROPS, LEVEL_OF_FETCHES,
    LEVEL_OF_FRAGMENTS, LEVEL_OF_GATHERED_LEADERS, LEVEL_OF_HOSTS, LEVEL_OF_IMPERSONATION, LEVEL_OF_IMPORTED_USERS,
    LEVEL_OF_INDEXES, LEVEL_OF_LARGE_SCHEMAS, LEVEL_OF_LARGE_TRANSACTIONS, LEVEL_OF_LARGE_VALUES,
    LEVEL_OF_LATCHED_KEYS, LEVEL_OF_LOCAL_READS, LEVEL_OF_LOCKS, LEVEL_OF_MERGES, LEVEL_OF_NAMED_TRANSFERS,
    LEVEL_OF_ONE_PARTITION, LEVEL_OF_PACKED_LISTS, LEVEL_OF_PROJECTIONS, LEVEL_OF_PURGES, LEVEL_OF_RECORDED_OWNERS,
    LEVEL_OF_REGIONS, LEVEL_OF_SCALING, LEVEL_OF_SCHEMA_HISTORY, LEVEL_OF_SEARCH_OPTIONS, LEVEL_OF_STRICT_EXPIRY,
    LEVEL_OF_SUBSTRINGS, LEVEL_OF_SUMMARIES, LEVEL_OF_TENANTS, LEVEL_OF_USERS_WITHOUT_ROLES, LEVEL_OF_VECTORS,
    StoredSchema,
};
pub use plan::{PlacementInput, PlanKind, WantedPlacement};
pub use projection_host::ProjectionHost;
pub use regions::{check_region_name, region_of_zone};
pub use regrouping::{MAX_RELATIVES, Regrouping};
pub use replay::{Replay, ReplayState, SEQUENCE_GAP};
pub use restore::{FIRST_LOAD, Restore, RestorePhase, RestoredBackup};
pub use roles::{
    ALL_DATABASES, Actions, BUILT_IN_ROLES, Privileges, Profile, RoleChange, RolePrivileges, Roles, is_reserved_role,
    user_of_scope, user_scope,
};
pub use scale::{ReplicationFactor, SAFE_REPLICATION_FACTOR, Scale};
