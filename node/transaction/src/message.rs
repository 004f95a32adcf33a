//! What the transaction layer asks of a partition's leader, and what comes back: one format byte, then postcard.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kotoba_graph::key;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::kv::{
    ChangePage, ChangePlace, CommitOnePhase, Condition, Decided, Inheritance, Key, Op, Prepare, PrepareAnswer, Push,
    Received, Recording, Refusal, Resolved, Span, SplitPage, TxnHead, TxnId, TxnStatus,
};
use kotoba_state::placement::{Layout, SLOTS};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::lock::{LockHolder, LockReply, LockRequest, Renewal};
use crate::participant::{MergeReply, MergeStep};
use crate::view::fetch::{Extracts, Fetch};

/// Of requests and responses; members of one cluster may run two versions for the time of an upgrade.
const FORMAT: u8 = 6;

/// One step of the protocol at one partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Answers all reads from one view, at a snapshot.
    Read {
        snapshot: Timestamp,
        reads: Vec<Read>,
        /// Of the answers; the first read is answered all the same.
        max_bytes: usize,
    },
    Refresh(Refresh),
    /// A whole transaction, or what is left of it when all partitions but this one, its primary, are prepared.
    OnePhase(OnePhase),
    /// At a partition that is not the primary.
    Prepare(Prepare),
    /// A transaction's outcome, at its primary.
    CheckTxn {
        head: TxnHead,
        push: Push,
    },
    Resolve {
        txn: TxnId,
        decided: Decided,
    },
    Forget(Vec<Resolved>),
    /// Closes an issued timestamp, so that any replica may serve snapshots up to it.
    Close {
        at: Timestamp,
    },
    /// As `Read`, of any replica that has reached the snapshot.
    ReadReplica {
        snapshot: Timestamp,
        reads: Vec<Read>,
        max_bytes: usize,
    },
    /// The kept versions of one key up to a snapshot, newest first.
    History {
        snapshot: Timestamp,
        #[serde(with = "serde_bytes")]
        key: Key,
        limit: u32,
    },
    /// Answers all reads from one view, as of now; what was acknowledged before is in the answers.
    ReadNewest {
        /// An issued timestamp.
        at_least: Timestamp,
        reads: Vec<Read>,
        /// As of `Read`.
        max_bytes: usize,
    },
    /// As `OnePhase`, answered where it can be as soon as the leader has the entry on its own disk.
    OnePhaseEventual(OnePhase),
    /// Leaders of format 0 send this before they write. Followers of this build use no read lease, and agree at once.
    GiveUpReadLease,
    /// As `Prepare`; transactions that have committed at these timestamps are resolved by the same entry.
    /// Only coordinators of earlier releases send it.
    PrepareBehind {
        committed: Vec<(TxnId, Timestamp)>,
        prepare: Prepare,
    },
    /// One page of the graph's live pairs, up to the end of the partition. Members of format 0 do not know this and the next two.
    ReadLive {
        snapshot: Timestamp,
        #[serde(with = "serde_bytes")]
        from: Key,
        max_bytes: usize,
    },
    /// Live pairs of a backup at this snapshot.
    Ingest {
        snapshot: Timestamp,
        pairs: Bytes,
    },
    /// Ends the ingestion.
    Seal {
        snapshot: Timestamp,
    },
    /// This request and the later ones belong to format level 2.
    Lock(LockRequest),
    RenewLocks(Renewal),
    /// Does the same as `OnePhase` for a transaction that has locks.
    OnePhaseUnderLocks(LockHolder, OnePhase),
    /// Does the same as `Prepare` for a transaction that has locks.
    PrepareUnderLocks(LockHolder, Prepare),
    /// Prepares one piece of a large transaction.
    Stage {
        holder: Option<LockHolder>,
        piece: u32,
        prepare: Prepare,
    },
    /// Asks for a read index after a short wait for the commits that are in flight.
    ReadIndex {
        at_least: Timestamp,
    },
    SetChanges(Recording),
    /// Asks for one page of the changes from a place up to a snapshot.
    ReadChanges {
        stream: u64,
        from: ChangePlace,
        snapshot: Timestamp,
        max_bytes: usize,
    },
    /// Asks for the version floor.
    ReadFloor,
    /// A parent's leader sends this and the next request to its children.
    Receive(SplitPage),
    Open(Inheritance),
    /// Asks for extracts of the newest versions. This needs format level 3.
    Fetch(Fetch),
    /// The leader of a merge's first parent sends this to the other parents. It and the later requests need format level 4.
    Merge {
        child: PartitionId,
        step: MergeStep,
    },
    /// The leader of a parent sends this to the child of a merge.
    ReceiveFrom {
        parent: PartitionId,
        page: SplitPage,
    },
    /// Waits a moment while a split or a merge keeps new commits from leaving intents.
    AwaitPause {
        is_large: bool,
    },
    /// Asks for a timestamp after which the partition has no change up to the snapshot.
    LastChange {
        snapshot: Timestamp,
    },
}

/// Whether what was read still holds at a later timestamp.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    pub head: TxnHead,
    pub commit_ts: Timestamp,
    pub spans: Vec<Span>,
    pub conditions: Vec<Condition>,
}

/// What a transaction does at its primary, checked and committed in one phase. Where it writes other partitions, too, those are
/// prepared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OnePhase {
    pub head: TxnHead,
    #[serde(with = "kotoba_state::kv::writes")]
    pub writes: BTreeMap<Key, Op>,
    /// Read on this partition.
    pub reads: Vec<Span>,
    pub conditions: Vec<Condition>,
    /// Read, or required, on other partitions: refreshed there by the leader while it holds the latches.
    pub elsewhere: Vec<RemoteReads>,
    /// Slots of other partitions, in which intents wait for the outcome.
    pub prepared: BTreeSet<u16>,
}

impl OnePhase {
    /// The entry that commits it, latched in the term `epoch`.
    pub fn into_command(self, commit_ts: Timestamp, epoch: u64) -> CommitOnePhase {
        CommitOnePhase {
            head: self.head,
            commit_ts,
            epoch,
            writes: self.writes,
            reads: self.reads,
            conditions: self.conditions,
            prepared: self.prepared,
        }
    }
}

/// What must hold at the commit timestamp on a partition other than the primary, and is not sure to since it was prepared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteReads {
    pub partition: RemotePartition,
    pub spans: Vec<Span>,
    pub conditions: Vec<Condition>,
}

/// Names a partition to a leader whose layout may differ from that of the coordinator.
///
/// A founding partition is named by its first slot, as in earlier releases. Any other one is named by its id plus the number of
/// slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemotePartition(u64);

impl RemotePartition {
    pub fn new(layout: &Layout, partition: PartitionId) -> Self {
        RemotePartition(match partition.0 < layout.original().count() {
            true => layout.slots_of(partition).0.into(),
            false => u64::from(partition.0) + u64::from(SLOTS),
        })
    }

    pub fn id(self, layout: &Layout) -> PartitionId {
        match self.0.checked_sub(SLOTS.into()) {
            None => layout.original().partition_of(self.0 as u16),
            Some(id) => PartitionId(id as u32),
        }
    }
}

/// The answer to a request of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// To the first of the reads, at least one: as many as fit into one message. The others are to be asked again.
    Read(Vec<Answer>),
    Refresh(RefreshReply),
    OnePhase(OnePhaseReply),
    Prepare(PrepareAnswer),
    Status(TxnStatus),
    Resolved,
    Forgotten,
    Closed,
    History {
        /// Without a value: deletions.
        versions: Vec<(Timestamp, Option<Bytes>)>,
        more: bool,
    },
    /// This replica cannot serve the snapshot yet: ask the leader.
    Behind,
    Newest(Newest),
    /// A transaction that may have ended is in the way, or what is newest was collected: read at a timestamp taken now.
    Undecided,
    ReadLeaseGivenUp,
    Live {
        pairs: Bytes,
        /// None at the end of the slots of the founding partition.
        resume: Option<Key>,
    },
    Ingested,
    /// Nothing was ingested: the pairs are no sound ones of this partition and snapshot, for this reason.
    NotIngested(String),
    /// With the digest of what was ingested.
    Sealed([u8; 32]),
    Lock(LockReply),
    /// Answers a renewal with the number of explicit locks that the owner still has.
    ExplicitLocks(usize),
    /// A large transaction has more pieces to resolve, so the request has to be repeated.
    PartlyResolved,
    /// It is none if the commits took too long.
    ReadIndex(Option<u64>),
    ChangesSet,
    /// It is none if the partition does not record that stream.
    Changes(Option<ChangePage>),
    Floor(Timestamp),
    Received(Received),
    Opened,
    Extracts(Extracts),
    Merge(MergeReply),
    /// Tells whether the pause still lasts.
    Paused(bool),
    LastChange(Timestamp),
}

/// What was read is now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Newest {
    /// When the newest of all that was looked at was committed, deletions included, or the timestamp that was asked for where that
    /// is later: what was read has not changed since.
    pub since: Timestamp,
    /// As of [`Reply::Read`].
    pub answers: Vec<Answer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefreshReply {
    Valid,
    /// What was read has changed, or an undecided transaction may change it.
    Changed,
    /// A condition is false at the commit timestamp.
    ConditionFailed(Key),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OnePhaseReply {
    Committed(Timestamp),
    /// Refused for good; the tombstone is in the log.
    Refused(Refusal),
    /// Refused before anything was proposed.
    NotProposed(Refusal),
    /// Rolled back by another transaction, or by maintenance.
    Aborted,
    /// An earlier attempt may have ended in any way.
    TooOld,
}

/// The leader could not serve the request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Failure {
    /// Nothing was done.
    #[error("this replica does not lead its partition")]
    NotLeader { leader: Option<MemberId> },
    /// Nothing was done.
    #[error("the partition is busy: {0}")]
    Busy(String),
    /// It may have been done, or may still be.
    #[error("the outcome of a proposal is unknown")]
    Unknown,
    /// The snapshot is older than what the partition keeps.
    #[error("the snapshot is older than the versions that are kept: start a new transaction")]
    TooOld,
    #[error("{0}")]
    TooLarge(String),
    /// The replica's disk, or a bug.
    #[error("the partition failed: {0}")]
    Broken(String),
    /// Nothing was done.
    #[error("{0}")]
    DiskFull(String),
    /// Nothing was done.
    #[error("another transaction has locked data that this transaction writes")]
    Locked,
    /// Nothing was done. A commit also fails so if a partition that it has only read was split or merged.
    #[error("partition {0} has been split or merged")]
    Ended(PartitionId),
    /// Nothing was done. The router asks again until the partition has thawed or ended, so it never passes this on.
    #[error("the partition waits for the end of a merge")]
    Frozen,
}

/// What a read looks at, gaps included.
pub fn span_of(read: &Read) -> Span {
    match read {
        Read::Get { key } => Span::Key(key.clone()),
        Read::Scan { from, to, .. } | Read::ScanBack { from, to, .. } => Span::Range {
            from: from.clone(),
            to: to.clone(),
        },
        Read::Within { scan, .. } => span_of(scan),
        Read::Ends { of, .. } => Span::Range {
            from: of.clone(),
            to: key::end_of(of),
        },
        Read::ScanSlots(scan)
        | Read::Count(scan)
        | Read::IncidentNodes { scan, .. }
        | Read::Search { entries: scan, .. } => Span::Slots {
            first: scan.first.number(),
            last: scan.last.number(),
            suffix_from: scan.range.suffix_from.clone(),
            suffix_to: scan.range.suffix_to.clone(),
        },
    }
}

/// What travels back.
pub type Response = Result<Reply, Failure>;

/// Bytes that are no message of this build's format.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    #[error("partition message format {0} is not known to this build, which knows {FORMAT}: upgrade it")]
    Format(u8),
    #[error("a partition message is empty or damaged")]
    Damaged,
}

/// Room for what most messages take: growing into it step by step copies them several times.
const MOST_BYTES: usize = 1_024;

pub fn encode<T: Serialize>(message: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(MOST_BYTES);
    bytes.push(FORMAT);
    postcard::to_extend(message, bytes).expect("memory takes every byte, and every field has a postcard form")
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, DecodeError> {
    match bytes.split_first() {
        None => Err(DecodeError::Damaged),
        Some((&FORMAT, body)) => postcard::from_bytes(body).map_err(|_| DecodeError::Damaged),
        Some((&other, _)) => Err(DecodeError::Format(other)),
    }
}
