//! Consensus: runs the Raft groups of this member. Bytes in, bytes out.
//!
//! This crate wraps openraft and redb completely: no other names one of their types. It owns the log file that all groups
//! share, the state file of each replica, and the lanes between members. It knows nothing of what the bytes mean.
//!
//! Start at [`Groups`] (all replicas of this member) and [`Group`] (one running replica).

mod codec;
mod counters;
mod damaged;
mod disk_space;
mod fatal;
mod gradual_delete;
mod group;
mod groups;
mod lock;
mod log;
mod rate_limiter;
mod retrying_file;
mod seconds;
mod settings;
mod store;
mod suspensions;
mod transport;
mod types;

#[cfg(test)]
mod suite;

pub use counters::Counts;
pub use disk_space::DiskSpace;
pub use fatal::{Fatal, FatalHook};
pub use group::{
    BarrierError, Group, GroupObservation, LeaderSearch, Leadership, MembershipError, PersistedVote, ProposeError,
    Proposed, ReplicaProgress, WaitError,
};
pub use groups::{
    DiskUsage, Groups, GroupsConfig, OpenError, RebuildError, RetireError, StartError, StoppedDisk, StoppedReplica,
    change_last_value,
};
pub use log::{LogPosition, LogPositions};
pub use seconds::Seconds;
pub use settings::{GroupSettings, MAX_PROPOSAL_BYTES, Settings};
pub use store::StateView;
pub use suspensions::Suspensions;
pub use transport::{LinkFilter, PeerAddresses, RaftEndpoint, peer_server};
