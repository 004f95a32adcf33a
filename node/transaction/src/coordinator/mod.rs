//! The gateway's side of a transaction: snapshot, reads, and the commit by one phase or two.
//!
//! The order of the steps is the protocol's: prepare everywhere but at the primary, then send it the commit, whose timestamp it
//! takes after that; it refreshes what was only read and commits in one phase; only then is the client told. What is told is true: "aborted" only where the
//! commit was never sent or the primary's log says so, else the outcome is called unknown.

mod commit;
mod commit_queues;
mod copies;
mod database;
mod fetch;
mod fetched;
mod group_commit;
mod local_graph;
mod local_reads;
mod local_views;
mod optimistic_snapshot;
pub mod outcomes;
mod read;
mod read_indexes;
mod recent_latency;
mod remote_caches;
mod remote_source;
mod resolve;

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

pub use fetched::Fetched;
use group_commit::GroupCommit;
use kotoba_cache::NodeCacheBudget;
use kotoba_graph::change::StoredAuthor;
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::placement::DatabaseSlots;
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::kv::{Condition, ConditionKind, Key, Op, Resolved, Span, TxnHead, TxnId, slot_of};
use kotoba_state::placement::Layout;
use local_views::LaggingReplicas;
pub use local_views::{FEW_PARTITIONS, LocalViews};
use prometheus_client::metrics::counter::Counter;
pub use read::{MAX_TRANSACTION_BYTES, ReadFrom, StepAnswers};
pub use remote_caches::RemoteCaches;
use resolve::MAX_FORGOTTEN;
use tokio::sync::{Semaphore, mpsc};
use tokio_util::sync::CancellationToken;

use crate::active::{ActiveTransactions, DEADLINE};
use crate::boundary::{CallError, Partitions, Timestamps};
use crate::clock::WallClock;
use crate::cooldown::Cooldown;
use crate::coordinator::outcomes::Outcomes;
use crate::lock::{LockHolder, Locks};

/// Transactions whose secondaries are resolved in the background at once; beyond that, readers do it as they meet them.
const MAX_RESOLVING: usize = 1_024;

/// Coordinates the transactions of one member in one database.
///
/// Its callers give and get plain keys, so they cannot name a key of another database. See `database.rs`.
pub struct Coordinator {
    database: DatabaseId,
    slots: DatabaseSlots,
    common: Arc<Common>,
}

impl Deref for Coordinator {
    type Target = Common;

    fn deref(&self) -> &Common {
        &self.common
    }
}

/// What the coordinators of all databases of a member share.
pub struct Common {
    member: MemberId,
    incarnation: u64,
    counter: AtomicU64,
    timestamps: Arc<dyn Timestamps>,
    partitions: Arc<dyn Partitions>,
    clock: Arc<dyn WallClock>,
    resolving: Arc<Semaphore>,
    forgetting: mpsc::Sender<(PartitionId, Resolved)>,
    outcomes: Outcomes,
    under_way: Arc<ActiveTransactions>,
    shared: GroupCommit,
    /// Reads at timestamps that were not taken for them, after one had met a change.
    changed: Cooldown,
    lagging: LaggingReplicas,
    read_indexes: Arc<read_indexes::ReadIndexes>,
    /// Reads in place, after one had to wait for the disk.
    slow_local: Cooldown,
    /// Reading ahead has recently needed the disk.
    reads_disk: Cooldown,
    remote_caches: Arc<RemoteCaches>,
    /// After a fetch has waited too long, reads that any replica may answer do not fetch for a while.
    slow_leaders: Cooldown,
}

/// A read did not get its answer; nothing is changed by it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("a partition did not answer: {0}")]
    Unavailable(String),
    #[error("the snapshot is older than the versions that are kept: start a new transaction")]
    TooOld,
    /// Or may have, and that could not be known without waiting.
    #[error("the data being read has changed since the snapshot: retry with a new snapshot")]
    Changed,
    #[error("a single read step needs more than {limit} bytes: make the query more selective")]
    TooMuch { limit: usize },
    /// No copy can give it.
    #[error("{0}")]
    Lost(String),
    #[error("a partition failed: {0}")]
    Broken(String),
    #[error("the database was dropped")]
    Dropped,
}

/// A transaction did not commit, or no member can say.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitError {
    /// Nothing was applied: run the whole transaction again.
    #[error("conflict with another transaction: {0}")]
    Conflict(String),
    /// Nothing was applied. The next attempt should queue for the lock.
    #[error("conflict with another transaction: it has locked data that this transaction writes")]
    Locked,
    /// Nothing was applied.
    #[error("a condition does not hold")]
    ConditionFailed(Key),
    /// Nothing was applied.
    #[error("a partition did not answer: {0}")]
    Unavailable(String),
    /// Nothing was applied.
    #[error("{0}")]
    TooLarge(String),
    /// Nothing was applied.
    #[error("{0}")]
    DiskFull(String),
    #[error("the commit was sent, but its outcome is unknown: {0}")]
    UnknownOutcome(String),
    #[error("a partition failed: {0}")]
    Broken(String),
    #[error("the database was dropped")]
    Dropped,
}

impl CommitError {
    /// It may be tried again without a doubt.
    pub fn applied_nothing(&self) -> bool {
        match self {
            CommitError::Conflict(_)
            | CommitError::Locked
            | CommitError::ConditionFailed(_)
            | CommitError::Unavailable(_)
            | CommitError::TooLarge(_)
            | CommitError::Dropped
            | CommitError::DiskFull(_) => true,
            CommitError::UnknownOutcome(_) | CommitError::Broken(_) => false,
        }
    }
}

/// The writes of a transaction, and what must hold when it commits besides its reads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Writes {
    pub writes: BTreeMap<Key, Op>,
    pub conditions: Vec<Condition>,
    /// The version of the schema whose index entries are among the writes. They conflict with the fence of the next one.
    /// With a version, they are also refused once the database is dropped.
    pub schema_version: Option<u64>,
    /// The change stream names this author. Transactions with different authors never share a commit.
    pub author: Option<StoredAuthor>,
}

impl Writes {
    /// Of all keys and values.
    pub fn size_bytes(&self) -> usize {
        let required = self.conditions.iter().map(|condition| condition.key.len());
        let written = self.writes.iter().map(|(key, op)| key.len() + op.size_bytes());
        required.chain(written).sum()
    }

    /// Turns the author into a write beside one of the records, so that it adds no partition to the commit.
    fn write_author(&mut self, transaction: TxnId) {
        let Some(author) = self.author.take() else {
            return;
        };
        let Some(record) = self.writes.keys().find(|key| key::is_record(key)) else {
            return;
        };
        let unique = postcard::to_extend(&transaction, Vec::new()).expect("a vector takes every byte");
        let key = key::author(slot_of(record), &unique);
        self.writes.insert(key, Op::PutTemporary(author.as_bytes().to_vec()));
    }

    /// Whether something has to exist, as the nodes of a new edge do.
    fn requires_existing(&self) -> bool {
        let mut kinds = self.conditions.iter().map(|condition| condition.kind);
        kinds.any(|kind| kind == ConditionKind::Exists)
    }
}

/// When a commit is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Durability {
    /// A majority has it on disk.
    Quorum,
    /// Where one partition alone takes part, and nothing is in the way: its leader has it on disk. The commit is lost where
    /// that leader is before a majority has it.
    LeaderDisk,
}

/// A transaction under way.
pub struct Transaction<'a> {
    coordinator: &'a Coordinator,
    durability: Durability,
    id: TxnId,
    start: Option<Timestamp>,
    /// Once it has started.
    reads_from: ReadFrom,
    spans: Vec<Span>,
    holder: Option<LockHolder>,
    /// The number of keys that were read. It is set only if the transaction may commit in pieces.
    read_keys: Option<usize>,
    /// See [`Transaction::spare_neighbours`].
    spares_neighbours: bool,
    schema_version: Option<u64>,
    /// One attempt to commit uses one layout throughout.
    layout: Layout,
}

impl Coordinator {
    /// `incarnation` is of this start of the process, so that no transaction id is used twice. Must be called inside a runtime.
    pub fn new(
        member: MemberId,
        incarnation: u64,
        timestamps: Arc<dyn Timestamps>,
        partitions: Arc<dyn Partitions>,
        under_way: Arc<ActiveTransactions>,
        clock: Arc<dyn WallClock>,
    ) -> Self {
        let (forgetting, resolved) = mpsc::channel(MAX_FORGOTTEN);
        tokio::spawn(resolve::forget(partitions.clone(), resolved));
        let remote_caches = RemoteCaches::new(None);
        let common = Common {
            member,
            incarnation,
            counter: AtomicU64::new(0),
            read_indexes: read_indexes::ReadIndexes::new(partitions.clone(), timestamps.clone(), remote_caches.clone()),
            timestamps,
            partitions,
            clock,
            resolving: Arc::new(Semaphore::new(MAX_RESOLVING)),
            forgetting,
            outcomes: Outcomes::default(),
            under_way,
            shared: GroupCommit::default(),
            changed: Cooldown::default(),
            lagging: LaggingReplicas::default(),
            slow_local: Cooldown::default(),
            reads_disk: Cooldown::default(),
            remote_caches,
            slow_leaders: Cooldown::default(),
        };
        Coordinator {
            database: DatabaseId::DEFAULT,
            slots: DatabaseSlots::ALL,
            common: Arc::new(common),
        }
    }

    fn common_mut(&mut self) -> &mut Common {
        Arc::get_mut(&mut self.common).expect("a coordinator is configured before it is shared")
    }

    /// Lets the metric of shared commits use the counter of this member's leaders.
    pub fn with_shared_commits(mut self, counter: Counter) -> Self {
        self.common_mut().outcomes.shared = counter;
        self
    }

    /// Lets statements cache what they read of remote partitions within this budget.
    pub fn with_remote_caches(mut self, budget: Option<Arc<NodeCacheBudget>>) -> Self {
        let common = self.common_mut();
        common.remote_caches = RemoteCaches::new(budget);
        let (partitions, timestamps) = (common.partitions.clone(), common.timestamps.clone());
        common.read_indexes = read_indexes::ReadIndexes::new(partitions, timestamps, common.remote_caches.clone());
        self
    }

    pub fn remote_caches(&self) -> &RemoteCaches {
        &self.remote_caches
    }

    pub fn partitions(&self) -> &dyn Partitions {
        self.partitions.as_ref()
    }

    /// Begins a transaction; its snapshot is taken when it first reads.
    pub fn begin(&self) -> Transaction<'_> {
        self.begin_with(Durability::Quorum)
    }

    /// As [`Coordinator::begin`], for a client that may be told of the commit early.
    pub fn begin_with(&self, durability: Durability) -> Transaction<'_> {
        Transaction {
            coordinator: self,
            durability,
            id: self.next_id(),
            start: None,
            reads_from: ReadFrom::Leaders,
            spans: Vec::new(),
            holder: None,
            read_keys: None,
            spares_neighbours: false,
            schema_version: None,
            layout: self.partitions.layout(),
        }
    }

    /// Returns an id that no member has used or will use.
    pub fn next_id(&self) -> TxnId {
        TxnId {
            member: self.member,
            incarnation: self.incarnation,
            counter: self.counter.fetch_add(1, Ordering::Relaxed),
        }
    }

    /// Returns a new owner of locks, which releases them early if `terminated` is cancelled. Locks need format level 2.
    pub fn locks(&self, terminated: &CancellationToken) -> Locks {
        Locks::new(
            self.next_id(),
            self.database,
            self.slots,
            self.partitions.clone(),
            terminated,
        )
    }

    /// A transaction whose caller has done its reads: these spans, from leaders, at a snapshot that was taken for it.
    pub fn resume(&self, snapshot: Timestamp, spans: Vec<Span>) -> Transaction<'_> {
        Transaction {
            start: Some(snapshot),
            spans,
            ..self.begin()
        }
    }

    /// A timestamp that was issued, the largest that is known here; zero where none was of late.
    pub fn known_issued(&self) -> Timestamp {
        self.timestamps.recent().unwrap_or_default()
    }

    /// Returns a timestamp from before any request that may have waited while this member was paused or cut off.
    pub fn timestamp_before_gap(&self) -> Option<Timestamp> {
        self.timestamps.before_gap()
    }

    /// How its transactions ended.
    pub fn outcomes(&self) -> &Outcomes {
        &self.outcomes
    }

    pub fn partition_of(&self, slot: u16) -> PartitionId {
        self.partitions.partition_of(slot)
    }

    async fn timestamp(&self) -> Result<Timestamp, String> {
        self.timestamps.take().await.map_err(|error| error.to_string())
    }

    async fn timestamp_to_read(&self) -> Result<Timestamp, String> {
        self.timestamps.take_to_read().await.map_err(|error| error.to_string())
    }
}

impl Transaction<'_> {
    pub fn commit_under(&mut self, locks: Option<LockHolder>) {
        self.holder = locks;
    }

    /// Lets a transaction that has read so many keys commit in several log entries if it is large. That needs format level 2.
    pub fn allow_pieces(&mut self, read_keys: usize) {
        self.read_keys = Some(read_keys);
    }

    /// Makes a commit of several megabytes slower, so that other commits never wait behind much of it in a member's log.
    ///
    /// This has an effect only if the transaction may commit in pieces.
    pub fn spare_neighbours(&mut self) {
        self.spares_neighbours = true;
    }

    /// The timestamp that the transaction reads at; taken now if none was yet.
    pub async fn snapshot(&mut self) -> Result<Timestamp, ReadError> {
        match self.start {
            Some(start) => Ok(start),
            None => {
                // What is read there is asked for again at the commit's timestamp.
                let start = self
                    .coordinator
                    .timestamp_to_read()
                    .await
                    .map_err(ReadError::Unavailable)?;
                Ok(*self.start.insert(start))
            }
        }
    }

    /// Where a transaction has read nothing, any issued timestamp that is not too old will do as its start: the only
    /// price of an older one is a false conflict on keys that were written since, and fresh keys have none.
    async fn start_for_writing(&mut self) -> Result<Timestamp, CommitError> {
        if self.start.is_none() {
            self.start = self.coordinator.timestamps.recent();
        }
        self.snapshot()
            .await
            .map_err(|error| CommitError::Unavailable(error.to_string()))
    }

    fn head(&self, start_ts: Timestamp, primary: Key) -> TxnHead {
        let deadline_ms = self.coordinator.clock.now_ms() + u64::try_from(DEADLINE.as_millis()).unwrap_or(u64::MAX);
        TxnHead {
            txn: self.id,
            start_ts,
            primary,
            deadline_ms,
        }
    }
}

impl From<CallError> for ReadError {
    fn from(error: CallError) -> Self {
        use crate::message::Failure;
        match error {
            CallError::Failed(Failure::TooOld) => ReadError::TooOld,
            CallError::Failed(Failure::Broken(cause)) => ReadError::Broken(cause),
            CallError::Failed(failure) => ReadError::Unavailable(failure.to_string()),
            // A read that may have been done is a read that may be done again.
            CallError::Unavailable(cause) | CallError::Unknown(cause) => ReadError::Unavailable(cause),
        }
    }
}

impl From<ReadError> for CommitError {
    /// Nothing was applied: the commit was never begun.
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Unavailable(_) | ReadError::TooOld | ReadError::Changed => {
                CommitError::Unavailable(error.to_string())
            }
            ReadError::Dropped => CommitError::Dropped,
            ReadError::TooMuch { .. } => CommitError::TooLarge(error.to_string()),
            ReadError::Lost(cause) | ReadError::Broken(cause) => CommitError::Broken(cause),
        }
    }
}
