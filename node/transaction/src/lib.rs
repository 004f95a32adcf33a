//! Transactions: snapshot reads, buffered writes, commit by one phase or two, and resolving what others left behind.
//!
//! It knows partitions as ranges of keys, and nothing of nodes and edges. The protocol is the model-checked one of the
//! design's transaction reference; a change of it passes the model first. `Coordinator` runs on the gateway,
//! `PartitionLeader` beside the leader replica of each partition.

mod active;
mod boundary;
pub mod clock;
mod closed;
pub mod completion;
mod cooldown;
mod coordinator;
mod disk_reads;
mod latch;
pub mod message;
mod participant;
mod view;

pub use active::ActiveTransactions;
pub use boundary::{Admission, CallError, CoordinatorStatus, GroupError, PartitionGroup, Partitions, Timestamps};
pub use closed::{ClosedSnapshot, ClosedSnapshots};
pub use coordinator::outcomes::Outcomes;
pub use coordinator::{
    CommitError, Coordinator, Durability, LocalReads, MAX_TRANSACTION_BYTES, ReadError, ReadFrom, StepAnswers,
    Transaction, Writes,
};
pub use latch::{LatchError, Latches};
pub use message::{Failure, Newest, Reply, Request, Response};
pub use participant::{LeaderSettings, PartitionLeader};
pub use view::ReplicaView;
