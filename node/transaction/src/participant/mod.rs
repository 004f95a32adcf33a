//! The partition's side of a transaction, at the replica that leads: reads, refreshes, and everything that is proposed.
//!
//! A read waits at latches, proves leadership, then opens one view and answers everything from it; whatever it learns of
//! undecided transactions, it reads again. Nothing that holds a latch can be cancelled by a client that goes away.

mod backup;
mod batches;
mod changes;
mod close;
mod commit;
mod completeness;
mod copying;
mod eventual;
mod fetch;
mod liveness;
mod locks;
mod maintenance;
mod merge;
mod pause;
mod proposal_gate;
mod read;
mod regrouping;
mod replica;
mod settle;
mod single_flight;
mod small;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_graph::key::index::{RULES, is_fence};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{
    self as state, CheckTxn, Closure, Command, Decided, Key, Op, Push, Status, TxnHead, TxnId, TxnStatus,
};
use prometheus_client::metrics::counter::Counter;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use self::batches::{Batches, Place};
use self::close::CloseRequests;
use self::commit::PrepareKind;
pub use self::completeness::{Horizon, ReadIndex};
pub use self::fetch::{IndexAnswer, Invalidation};
use self::liveness::TransactionLiveness;
pub use self::merge::{MergeReply, MergeStep};
use self::pause::{Held, Pause};
use self::proposal_gate::ProposalGate;
pub use self::regrouping::{RegroupingLeader, RegroupingOutcome};
use self::single_flight::{Flight, SingleFlight};
use self::small::SmallReads;
pub(super) use self::small::{KEYS_OF_A_RANGE, SMALL_KEYS, Size};
use crate::active::DEADLINE;
use crate::boundary::{Admission, GroupError, PartitionGroup, Partitions, Timestamps};
use crate::latch::{LatchError, Latches};
use crate::lock::{LockHolder, LockTable};
use crate::message::{Failure, Reply, Request, Response};

/// How often a reader waits for the push of another one, before it pushes an open transaction itself.
const PUSHES_OF_OTHERS: usize = 4;
/// A large transaction may stay open this many times as long as another one.
const LIFETIMES_OF_LARGE: u32 = 12;
/// A write with more keys or more bytes is large. A group commit of some dozen small writes is not.
const LARGE_WRITE_KEYS: usize = 256;
const LARGE_WRITE_BYTES: usize = 256 << 10;

/// Bounds and intervals of a partition's leader.
#[derive(Clone, Debug)]
pub struct LeaderSettings {
    /// How long versions are kept for readers in the past.
    pub history_retention: Duration,
    /// Between two rounds of tidying up.
    pub maintenance_interval: Duration,
    /// An open transaction that was known for so long here, its primary, is rolled back, even where its coordinator carries on.
    pub transaction_lifetime: Duration,
    /// How long outcomes of transactions are kept for late askers; longer than a transaction may live.
    pub record_retention: Duration,
    /// The least time between two notes of the state's digest.
    pub digest_interval: Duration,
    /// Large reads that may run at once, in all partitions that were given clones of these settings.
    pub large_reads: Arc<Semaphore>,
    /// Counts the commits that share a log entry, in the same partitions.
    pub shared_commits: Counter,
    /// Counts the pages of splits, merges and restores that these partitions have received.
    pub received_pages: Counter,
}

impl Default for LeaderSettings {
    fn default() -> Self {
        LeaderSettings {
            history_retention: Duration::from_secs(600),
            maintenance_interval: Duration::from_secs(5),
            transaction_lifetime: DEADLINE,
            record_retention: Duration::from_secs(30),
            digest_interval: Duration::from_secs(60),
            large_reads: Arc::new(Semaphore::new(2)),
            shared_commits: Counter::default(),
            received_pages: Counter::default(),
        }
    }
}

/// Serves one partition from this member; it answers only while its replica leads.
pub struct PartitionLeader {
    pub(super) partition: PartitionId,
    pub(super) group: Arc<dyn PartitionGroup>,
    pub(super) timestamps: Arc<dyn Timestamps>,
    pub(super) partitions: Arc<dyn Partitions>,
    pub(super) admission: Arc<dyn Admission>,
    pub(super) settings: LeaderSettings,
    pub(super) latches: Arc<Latches>,
    locks: Mutex<LockTable>,
    batches: Batches,
    proposal_gate: ProposalGate,
    pause: Pause,
    close_requests: CloseRequests,
    /// The newest term of which it is known that all entries of older ones are applied here.
    settled_term: AtomicU64,
    liveness: TransactionLiveness,
    small_reads: SmallReads,
    completeness: Mutex<completeness::Completeness>,
    /// What decided transactions left here, as it is cleared.
    clearing: SingleFlight,
    /// Open transactions that commit above readers, as they are made to.
    pushing: SingleFlight,
    /// The largest snapshot served: later intents commit above it anyway, and say so to readers below.
    max_seen: AtomicU64,
    stop: CancellationToken,
}

impl PartitionLeader {
    /// Starts serving; ends with [`PartitionLeader::stop`].
    pub fn start(
        partition: PartitionId,
        group: Arc<dyn PartitionGroup>,
        timestamps: Arc<dyn Timestamps>,
        partitions: Arc<dyn Partitions>,
        admission: Arc<dyn Admission>,
        settings: LeaderSettings,
    ) -> Arc<Self> {
        let leader = Arc::new(PartitionLeader {
            partition,
            group,
            timestamps,
            partitions,
            admission,
            settings,
            latches: Arc::default(),
            locks: Mutex::default(),
            batches: Batches::default(),
            proposal_gate: ProposalGate::default(),
            pause: Pause::default(),
            close_requests: CloseRequests::default(),
            settled_term: AtomicU64::new(0),
            liveness: TransactionLiveness::default(),
            small_reads: SmallReads::default(),
            completeness: Mutex::default(),
            clearing: SingleFlight::default(),
            pushing: SingleFlight::default(),
            max_seen: AtomicU64::new(0),
            stop: CancellationToken::new(),
        });
        tokio::spawn(
            leader
                .stop
                .clone()
                .run_until_cancelled_owned(leader.clone().watch_step_down()),
        );
        tokio::spawn(
            leader
                .stop
                .clone()
                .run_until_cancelled_owned(maintenance::run(leader.clone())),
        );
        leader
    }

    /// Ends the background tasks; requests under way end by themselves.
    pub fn stop(&self) {
        self.stop.cancel();
    }

    /// Answers one request of the protocol.
    pub fn handle(self: &Arc<Self>, request: Request) -> BoxFuture<'_, Response> {
        Box::pin(async move {
            // The state machine itself refuses the commands of a partition that has ended, and what was closed stays readable.
            let needs_present = matches!(
                request,
                Request::Read { .. }
                    | Request::ReadNewest { .. }
                    | Request::Fetch(_)
                    | Request::ReadIndex { .. }
                    | Request::ReadLive { .. }
                    | Request::ReadChanges { .. }
                    | Request::ReadFloor
                    | Request::LastChange { .. }
                    | Request::History { .. }
                    | Request::Refresh(_)
                    | Request::CheckTxn { .. }
                    | Request::Lock(_)
                    | Request::RenewLocks(_)
                    | Request::AwaitPause { .. }
            );
            let response = self.serve(request).await;
            if needs_present && !matches!(response, Err(Failure::NotLeader { .. } | Failure::Broken(_))) {
                self.check_serving()?;
            }
            response
        })
    }

    async fn serve(self: &Arc<Self>, request: Request) -> Response {
        match request {
            Request::Read {
                snapshot,
                reads,
                max_bytes,
            } => self.read(snapshot, reads, max_bytes).await.map(Reply::Read),
            Request::Refresh(refresh) => self.refresh(refresh).await.map(Reply::Refresh),
            Request::OnePhase(one_phase) => {
                self.admit(None, &one_phase.head, &one_phase.writes).await?;
                self.one_phase(None, one_phase).await.map(Reply::OnePhase)
            }
            Request::OnePhaseUnderLocks(holder, one_phase) => {
                self.admit(Some(holder), &one_phase.head, &one_phase.writes).await?;
                self.one_phase(Some(holder), one_phase).await.map(Reply::OnePhase)
            }
            Request::OnePhaseEventual(one_phase) => {
                self.admit(None, &one_phase.head, &one_phase.writes).await?;
                self.one_phase_eventual(one_phase).await.map(Reply::OnePhase)
            }
            Request::Prepare(prepare) => self.prepare(None, prepare, PrepareKind::Whole).await,
            Request::PrepareUnderLocks(holder, prepare) => {
                self.prepare(Some(holder), prepare, PrepareKind::Whole).await
            }
            Request::PrepareBehind { committed, prepare } => {
                self.prepare(None, prepare, PrepareKind::Behind(committed)).await
            }
            Request::Stage { holder, piece, prepare } => self.prepare(holder, prepare, PrepareKind::Piece(piece)).await,
            Request::Lock(request) => Box::pin(self.lock(request)).await.map(Reply::Lock),
            Request::RenewLocks(renewal) => self.renew_locks(renewal).await.map(Reply::ExplicitLocks),
            Request::CheckTxn { head, push } => self.check_txn(head, push).await.map(Reply::Status),
            Request::Resolve { txn, decided } => self.resolve_for_coordinator(txn, decided).await,
            Request::Forget(resolved) => {
                self.pause.pass(Held::AllWrites).await;
                self.propose_in_batch(Place::Resolution, &Command::Forget(resolved))
                    .await?;
                Ok(Reply::Forgotten)
            }
            Request::History { snapshot, key, limit } => self.history(snapshot, key, limit).await,
            Request::Close { at } => self.close(at).await,
            Request::ReadNewest {
                at_least,
                reads,
                max_bytes,
            } => self.read_newest(at_least, reads, max_bytes).await,
            Request::ReadReplica {
                snapshot,
                reads,
                max_bytes,
            } => self.read_replica(snapshot, reads, max_bytes).await,
            Request::Fetch(fetch) => Box::pin(self.fetch(fetch)).await.map(Reply::Extracts),
            Request::ReadIndex { at_least } => self.read_index_after_commits(at_least).await.map(Reply::ReadIndex),
            Request::GiveUpReadLease => Ok(Reply::ReadLeaseGivenUp),
            Request::ReadLive {
                snapshot,
                from,
                max_bytes,
            } => Box::pin(self.read_live(snapshot, from, max_bytes)).await,
            Request::Ingest { snapshot, pairs } => Box::pin(self.ingest(snapshot, pairs)).await,
            Request::Seal { snapshot } => self.seal(snapshot).await,
            Request::SetChanges(recording) => {
                self.propose(&Command::SetChanges(recording)).await?;
                Ok(Reply::ChangesSet)
            }
            Request::ReadChanges {
                stream,
                from,
                snapshot,
                max_bytes,
            } => Box::pin(self.read_changes(stream, from, snapshot, max_bytes)).await,
            Request::ReadFloor => self.read_floor().await,
            Request::LastChange { snapshot } => Box::pin(self.read_last_change(snapshot)).await,
            Request::Receive(page) => Box::pin(self.receive(Command::Receive(page))).await,
            Request::ReceiveFrom { parent, page } => {
                Box::pin(self.receive(Command::ReceiveFrom { parent, page })).await
            }
            Request::Merge { child, step } => Box::pin(self.take_merge_step(child, step)).await.map(Reply::Merge),
            Request::AwaitPause { is_large } => {
                self.leading_term()?;
                let stage = if is_large {
                    Held::LargeCommits
                } else {
                    Held::TwoPhaseCommits
                };
                self.pause.pass(stage).await;
                Ok(Reply::Paused(self.pause.holds(stage)))
            }
            Request::Open(inheritance) => self.propose(&Command::Open(inheritance)).await.map(|_| Reply::Opened),
        }
    }

    /// Fails if this replica has applied the end of its partition, or is frozen.
    ///
    /// A reader asks this after it has read. If the partition still served then, every commit of its children takes a later
    /// timestamp than any that the reader knows.
    fn check_serving(&self) -> Result<(), Failure> {
        let view = self.group.view().map_err(failure)?;
        match state::closure(view.as_ref()).map_err(|error| Failure::Broken(error.to_string()))? {
            Some(Closure::Ended) => Err(Failure::Ended(self.partition)),
            Some(Closure::Frozen) => Err(Failure::Frozen),
            None => Ok(()),
        }
    }

    async fn resolve_for_coordinator(self: &Arc<Self>, txn: TxnId, decided: Decided) -> Response {
        let command = Command::ResolveIntents { txn, decided };
        // Replicas recognise an expensive resolution only if it has an entry of its own.
        let is_expensive = state::has_many_intents(self.group.view().map_err(failure)?.as_ref(), txn);
        let answer = if is_expensive {
            self.propose(&command).await?
        } else if decided == Decided::Aborted || self.pause.holds(Held::LargeCommits) {
            // The repetition of the transaction, or the end of a split or a merge, is about to meet these intents.
            self.propose_in_batch(Place::Resolution, &command).await?
        } else {
            self.propose_with_next(&command).await?
        };
        if answer != state::Answer::PartlyResolved {
            return Ok(Reply::Resolved);
        }
        sleep(self.group.write_delay()).await;
        Ok(Reply::PartlyResolved)
    }

    /// Refuses a write that meets a lock or a full disk. A large one waits for checkpoints and urgent splits before it takes latches.
    async fn admit(
        &self,
        holder: Option<LockHolder>,
        head: &TxnHead,
        writes: &BTreeMap<Key, Op>,
    ) -> Result<(), Failure> {
        self.pause.pass(Held::AllWrites).await;
        self.check_locks(holder, writes)?;
        if creates_or_drops_database(writes) {
            self.admission.admit_into_reserve(self.partition)?;
        } else {
            self.admission.admit(self.partition)?;
        }
        if is_large(writes) {
            let mut delay = self.group.write_delay();
            // The delays of the many pieces of a large transaction could add up to more than its lifetime.
            if !head.is_large() {
                let bytes = writes.iter().map(|(key, op)| key.len() + op.size_bytes()).sum();
                delay = delay.max(self.pause.write_delay(bytes));
            }
            if !delay.is_zero() {
                sleep(delay).await;
            }
        }
        Ok(())
    }

    /// A transaction's outcome. It is read, and only what has to change it is proposed; of several readers that push it, one
    /// proposes for all.
    async fn check_txn(&self, head: TxnHead, push: Push) -> Result<TxnStatus, Failure> {
        let Push::MinCommit(snapshot) = push else {
            return self.check_once(head, push).await;
        };
        self.note_seen(snapshot);
        for _ in 0..PUSHES_OF_OTHERS {
            match self.pushing.begin(head.txn) {
                Flight::Join(another) => another.ended().await,
                Flight::Run(_mine) => return self.check_once(head, push).await,
            }
        }
        self.check_once(head, push).await
    }

    async fn check_once(&self, head: TxnHead, push: Push) -> Result<TxnStatus, Failure> {
        self.group.read_barrier().await.map_err(failure)?;
        let view = self.group.view().map_err(failure)?;
        let asked = head.clone();
        let look = move || state::status(view.as_ref(), &asked);
        let status = self.look_at(Size::Small, look).await?;
        let snapshot = match push {
            Push::MinCommit(snapshot) => snapshot,
            Push::None | Push::AbortExpired | Push::Abort => Timestamp(u64::MAX),
        };
        let answer = status.answer(snapshot);
        let deadline_ms = match status {
            Status::Pending { deadline_ms, .. } => deadline_ms,
            Status::Absent => head.deadline_ms,
            Status::Committed(_) | Status::Aborted | Status::Gone => return Ok(answer),
        };
        self.note_open(&head);
        let is_pushed = match push {
            Push::None => false,
            Push::AbortExpired => !self.is_live(&head).await,
            Push::MinCommit(_) | Push::Abort => true,
        };
        if answer != TxnStatus::Pending || !is_pushed {
            return Ok(answer);
        }
        let push = match push {
            Push::MinCommit(snapshot) => Push::MinCommit(self.seen().max(snapshot)),
            Push::None | Push::AbortExpired | Push::Abort => push,
        };
        let check = CheckTxn {
            head,
            // It is over because it was seen for so long; no clock on a wall is asked.
            now_ms: deadline_ms.saturating_add(1),
            push,
        };
        self.pause.pass(Held::AllWrites).await;
        match self.propose(&Command::CheckTxn(check)).await? {
            state::Answer::CheckTxn(status) => Ok(status),
            other => Err(wrong_answer(&other)),
        }
    }

    /// Whether an open transaction may still end by itself: it has some of its time left, and its coordinator carries on, as
    /// far as is known.
    pub(super) async fn is_live(&self, head: &TxnHead) -> bool {
        let is_live = self.note_open(head);
        if !is_live || !self.liveness.is_to_ask(head.txn, Instant::now()) {
            return is_live;
        }
        let says = self.partitions.ask_coordinator(head.txn).await;
        self.liveness.hear(head.txn, says, Instant::now());
        self.note_open(head)
    }

    /// Notes that a transaction is open; tells whether it is live, as far as is known.
    fn note_open(&self, head: &TxnHead) -> bool {
        let lifetime = self.settings.transaction_lifetime * if head.is_large() { LIFETIMES_OF_LARGE } else { 1 };
        self.liveness.is_live(head.txn, Instant::now(), lifetime)
    }

    /// Proposes anything but a one-phase commit, whose keys are latched.
    pub(super) async fn propose(&self, command: &Command) -> Result<state::Answer, Failure> {
        self.propose_unlatched(command.encode()).await
    }

    async fn propose_unlatched(&self, entry: Vec<u8>) -> Result<state::Answer, Failure> {
        let turn = self.proposal_gate.unlatched().await;
        let answer = self.propose_latched(entry).await;
        match &answer {
            Ok(_) | Err(Failure::Ended(_) | Failure::Frozen) => turn.applied(),
            Err(
                Failure::NotLeader { .. }
                | Failure::Busy(_)
                | Failure::TooOld
                | Failure::TooLarge(_)
                | Failure::DiskFull(_)
                | Failure::Locked,
            ) => turn.not_proposed(),
            // It may still be under way.
            Err(Failure::Unknown | Failure::Broken(_)) => drop(turn),
        }
        answer
    }

    async fn propose_latched(&self, entry: Vec<u8>) -> Result<state::Answer, Failure> {
        let answer = self.group.propose(entry).await.map_err(failure)?;
        self.decode(&answer)
    }

    fn decode(&self, answer: &[u8]) -> Result<state::Answer, Failure> {
        match state::Answer::decode(answer).map_err(|error| Failure::Broken(error.to_string()))? {
            state::Answer::Ended => Err(Failure::Ended(self.partition)),
            state::Answer::Frozen => Err(Failure::Frozen),
            answer => Ok(answer),
        }
    }

    /// The term in which this replica leads.
    pub(super) fn leading_term(&self) -> Result<u64, Failure> {
        let leadership = self.group.leadership();
        match leadership.leading {
            true => Ok(leadership.term),
            false => Err(Failure::NotLeader {
                leader: leadership.leader.map(|(_, member)| member),
            }),
        }
    }

    /// The largest snapshot served.
    pub(super) fn seen(&self) -> Timestamp {
        Timestamp(self.max_seen.load(Ordering::Acquire))
    }

    pub(super) fn note_seen(&self, snapshot: Timestamp) {
        self.max_seen.fetch_max(snapshot.0, Ordering::AcqRel);
    }

    /// Voids the latches of every term that ends, so that waiting readers fail.
    async fn watch_step_down(self: Arc<Self>) {
        let mut changes = self.group.watch_leadership();
        let mut leading: Option<u64> = None;
        loop {
            let now = *changes.borrow_and_update();
            let current = now.leading.then_some(now.term);
            if let Some(ended) = leading.filter(|term| Some(*term) != current) {
                self.latches.step_down(ended);
            }
            leading = current;
            if changes.changed().await.is_err() {
                self.latches.step_down(u64::MAX);
                return;
            }
        }
    }
}

fn is_large(writes: &BTreeMap<Key, Op>) -> bool {
    writes.len() > LARGE_WRITE_KEYS || writes.values().map(Op::size_bytes).sum::<usize>() > LARGE_WRITE_BYTES
}

/// Returns whether only tombstones and the history of the schema are written. No client can name those keys.
fn creates_or_drops_database(writes: &BTreeMap<Key, Op>) -> bool {
    // A tombstone is a fence of version 0.
    let is_tombstone = |key: &Key| is_fence(key) && key.ends_with(&0_u32.to_be_bytes());
    !writes.is_empty() && writes.keys().all(|key| *key == RULES || is_tombstone(key))
}

pub(super) fn failure(error: GroupError) -> Failure {
    match error {
        GroupError::NotLeader { leader } => Failure::NotLeader { leader },
        GroupError::Unknown => Failure::Unknown,
        GroupError::TooLarge { .. } => Failure::TooLarge(error.to_string()),
        GroupError::State(cause) => Failure::Broken(cause),
    }
}

pub(super) fn latch_failure(error: LatchError) -> Failure {
    match error {
        LatchError::Timeout => Failure::Busy(error.to_string()),
        LatchError::SteppedDown => Failure::NotLeader { leader: None },
    }
}

pub(super) fn wrong_answer(answer: &state::Answer) -> Failure {
    Failure::Broken(format!("the state machine answered {answer:?} to another question"))
}

/// Runs a read of the store where it may block.
pub(super) async fn blocking<T: Send + 'static, E: std::fmt::Debug + Send + 'static>(
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, Failure> {
    match tokio::task::spawn_blocking(work).await {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(error)) => Err(Failure::Broken(format!("{error:?}"))),
        Err(error) => Err(Failure::Broken(error.to_string())),
    }
}
