//! The outside world of a transaction, each part one narrow trait, so that tests can break it on purpose.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use kotoba_cache::{JournalView, Position};
use kotoba_graph::key::DatabaseId;
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::kv::TxnId;
use kotoba_state::machine::Leadership;
use kotoba_state::placement::Layout;
use kotoba_state::store::Read;
use tokio::sync::{oneshot, watch};

use crate::message::{Failure, Reply, Request};
use crate::participant::{IndexAnswer, PartitionLeader};

/// Why a group did not do what was asked.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupError {
    /// Nothing happened.
    #[error("this replica does not lead its partition")]
    NotLeader { leader: Option<MemberId> },
    /// The proposal may still be applied.
    #[error("the outcome of a proposal is unknown")]
    Unknown,
    #[error(
        "a request may write at most {limit} bytes in one partition, which holds a node with all its edges: send fewer or smaller operations in one request"
    )]
    TooLarge { limit: usize },
    #[error("the state of the partition cannot be read: {0}")]
    State(String),
}

pub type ViewWithJournal = (Box<dyn Read + Send + Sync>, Option<JournalView>);

/// The replica of a partition, as the transaction layer sees it.
#[async_trait]
pub trait PartitionGroup: Send + Sync + 'static {
    /// Proposes a command of the partition's state machine; returns its answer when it is applied and visible here.
    async fn propose(&self, command: Vec<u8>) -> Result<Vec<u8>, GroupError>;
    /// As `propose`, and tells before the answer that the entry is on this replica's disk.
    async fn propose_notifying(&self, command: Vec<u8>, on_disk: oneshot::Sender<()>) -> Result<Vec<u8>, GroupError>;
    /// Returns once everything committed before the call is applied here. Only a leader can.
    async fn read_barrier(&self) -> Result<(), GroupError>;
    /// As `read_barrier`, for what is only read: whether this replica leads may be known from a moment ago.
    async fn lease_barrier(&self) -> Result<(), GroupError>;
    /// Whether `lease_barrier` would ask no follower.
    fn is_covered_by_lease(&self) -> bool;
    /// Index of the last applied entry. A view that is opened later contains it, and what was answered before is in it.
    fn applied_index(&self) -> u64;
    /// Returns when the entry at this index is applied, or at the deadline.
    async fn wait_applied(&self, index: u64, deadline: std::time::Instant);
    /// How long a large write should wait before it is proposed, so that checkpoints keep up.
    fn write_delay(&self) -> Duration {
        Duration::ZERO
    }
    /// Pins the state as of the last applied entry.
    fn view(&self) -> Result<Box<dyn Read + Send + Sync>, GroupError>;
    /// Does the same as `view`, and adds the journal up to that view. Without a journal, no other member caches the partition.
    fn view_with_journal(&self) -> Result<ViewWithJournal, GroupError> {
        Ok((self.view()?, None))
    }
    fn leadership(&self) -> Leadership;
    fn watch_leadership(&self) -> watch::Receiver<Leadership>;
}

/// The source of timestamps. It batches only requests that already wait, and keeps nothing.
#[async_trait]
pub trait Timestamps: Send + Sync + 'static {
    /// A timestamp above every one issued before this call.
    async fn take(&self) -> Result<Timestamp, CallError>;
    /// As [`Timestamps::take`], for a reader: sooner, where leaders answer reads by their leases.
    async fn take_to_read(&self) -> Result<Timestamp, CallError> {
        self.take().await
    }
    /// The largest timestamp known here to be issued, if it was issued a moment ago.
    fn recent(&self) -> Option<Timestamp>;
    /// Returns the last timestamp that this member had before it was paused or cut off, if that is the case or has just ended.
    fn before_gap(&self) -> Option<Timestamp> {
        None
    }
    /// Whether a reader's costs nothing now, as it is given here.
    fn are_free(&self) -> bool {
        false
    }
}

/// Whether there is room on the disks under a partition.
pub trait Admission: Send + Sync + 'static {
    /// Asked before a client's write gets into the log; an error says that nothing was done.
    fn admit(&self, partition: PartitionId) -> Result<(), Failure>;
    /// Does the same for the few keys that create or drop a database. They may use the reserve, since a drop frees space.
    fn admit_into_reserve(&self, partition: PartitionId) -> Result<(), Failure> {
        self.admit(partition)
    }
    /// Returns the dropped databases that have to be purged, each with the floor that its purge needs.
    fn databases_to_purge(&self) -> Vec<(DatabaseId, Timestamp)> {
        Vec::new()
    }
    /// The oldest snapshot whose versions are to stay for a backup, while there is room for them.
    fn oldest_hold(&self) -> Option<Timestamp> {
        None
    }
    /// Returns the oldest snapshot that the history and the change stream need, by the cluster's timeline. It is none if there
    /// is no timeline. This may block.
    fn oldest_retained(&self, _history: Duration) -> Option<Timestamp> {
        None
    }
}

/// Disks without an end.
impl Admission for () {
    fn admit(&self, _: PartitionId) -> Result<(), Failure> {
        Ok(())
    }
}

/// Why a partition gave no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// Nothing was done: the same call may be made again.
    #[error("{0}")]
    Unavailable(String),
    /// The call was sent, and may have been done.
    #[error("the outcome of a call is unknown: {0}")]
    Unknown(String),
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// What the member that began a transaction says of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CoordinatorStatus {
    Active,
    /// It was abandoned: a participant that finds it open may abort it.
    Ended,
    /// It gives no answer, for so long already.
    Nothing {
        silent_for: Duration,
    },
}

/// Asks for the read index of one partition.
#[derive(Clone, Copy, Debug)]
pub struct IndexRequest {
    pub partition: PartitionId,
    /// This is set if the member has a cache of the partition instead of a replica.
    pub position: Option<Position>,
}

/// The way to the leaders of all partitions.
#[async_trait]
pub trait Partitions: Send + Sync + 'static {
    /// Asks a partition's leader; finds the new one after a change, as long as nothing was done yet.
    ///
    /// It returns [`Failure::Ended`] only once [`Partitions::layout`] lacks that partition.
    async fn call(&self, partition: PartitionId, request: Request) -> Result<Reply, CallError>;
    /// Asks the leaders of several partitions at once; the answers are in the order of the requests.
    async fn call_all(&self, requests: Vec<(PartitionId, Request)>) -> Vec<Result<Reply, CallError>> {
        join_all(
            requests
                .into_iter()
                .map(|(partition, request)| self.call(partition, request)),
        )
        .await
    }
    /// Asks one replica, the nearest, whether it leads or not; none where it gave no answer.
    async fn call_replica(&self, partition: PartitionId, request: Request) -> Option<Reply>;
    /// Asks the replica of one member; none where it gave no answer.
    async fn call_member(&self, _member: MemberId, _partition: PartitionId, _request: Request) -> Option<Reply> {
        None
    }
    /// The members that have a copy of a partition, those that lead and those that follow.
    fn holders(&self, _partition: PartitionId) -> Vec<MemberId> {
        Vec::new()
    }
    /// Returns a member of this member's region that has a copy of a partition.
    fn holder_nearby(&self, _partition: PartitionId) -> Option<MemberId> {
        None
    }
    /// Returns whether a round trip to a leader, or from a leader to its majority, may take tens of milliseconds.
    fn may_be_far_from_leaders(&self) -> bool {
        false
    }
    /// Returns whether this member has lost its contact with a majority, so that a client should turn to another member.
    fn is_isolated(&self) -> bool {
        false
    }
    /// Tells that the copy of a partition on a member, or on this one, is not what was written, so that it is rebuilt.
    fn report_damage(&self, _partition: PartitionId, _member: Option<MemberId>) {}
    /// Returns this member's replica of a partition.
    fn local_replica(&self, _partition: PartitionId) -> Option<Arc<PartitionLeader>> {
        None
    }
    /// Asks the leaders of these partitions for their read indexes. An entry is none if a leader gives no index.
    async fn read_indexes(&self, _at_least: Timestamp, requests: &[IndexRequest]) -> Vec<Option<IndexAnswer>> {
        vec![None; requests.len()]
    }
    /// Returns the member that leads a partition, as far as this one knows.
    fn known_leader(&self, _partition: PartitionId) -> Option<MemberId> {
        None
    }
    /// Returns the format level of the cluster, as far as this member knows.
    fn format_level(&self) -> u32 {
        0
    }
    /// Whether this member has a replica that does not lead.
    fn follows(&self) -> bool {
        false
    }
    /// Asks the member that coordinates a transaction whether it still does; the answer is soon there, or none.
    async fn ask_coordinator(&self, _txn: TxnId) -> CoordinatorStatus {
        CoordinatorStatus::Nothing {
            silent_for: Duration::ZERO,
        }
    }
    /// Returns the partitions that serve, as far as this member knows.
    fn layout(&self) -> Layout;

    fn partition_of(&self, slot: u16) -> PartitionId {
        self.layout().partition_of(slot)
    }

    /// First and last slot of a partition.
    fn slots_of(&self, partition: PartitionId) -> (u16, u16) {
        self.layout().slots_of(partition)
    }

    /// All partitions, ascending by their slots.
    fn all(&self) -> Vec<PartitionId> {
        self.layout().all()
    }
}
