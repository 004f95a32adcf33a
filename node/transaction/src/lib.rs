//! Transactions: snapshot reads, buffered writes, commit in one phase or two, and the resolution of intents.
//!
//! [`Coordinator`] runs at the member that a client asks, [`PartitionLeader`] beside each replica. They know neither Raft nor sockets:
//! their outside world is the traits of `boundary`. Of the graph they know what a read asks and whether a record is sound.
//! A change of the protocol passes the model in `model/` first.

mod active;
mod boundary;
pub mod clock;
mod closed;
pub mod completion;
mod cooldown;
mod coordinator;
mod disk_reads;
mod latch;
pub mod lock;
pub mod message;
mod participant;
mod read_ahead;
pub mod routing;
mod view;

pub use active::ActiveTransactions;
pub use boundary::{
    Admission, CallError, CoordinatorStatus, GroupError, IndexRequest, PartitionGroup, Partitions, Timestamps,
    ViewWithJournal,
};
pub use closed::{CLOSE_INTERVAL, ClosedSnapshot, ClosedSnapshots};
pub use coordinator::outcomes::Outcomes;
pub use coordinator::{
    CommitError, Coordinator, Durability, FEW_PARTITIONS, Fetched, LocalViews, MAX_TRANSACTION_BYTES, ReadError,
    ReadFrom, RemoteCaches, StepAnswers, Transaction, Writes,
};
pub use latch::{LatchError, LatchedKeys, Latches};
pub use message::{Failure, Newest, Reply, Request, Response};
pub use participant::{
    Horizon, IndexAnswer, Invalidation, LeaderSettings, PartitionLeader, ReadIndex, RegroupingLeader, RegroupingOutcome,
};

/// The log target of events that name a path which only some workloads take. The simulation counts them by their messages, and
/// fails if its clients no longer reach one.
pub const PATHS: &str = "kotoba_paths";
