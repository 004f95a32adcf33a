//! Operations: one request is one transaction, tried again while it conflicts and the time allows; one that lost stands in line.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use kotoba_graph::change::Author;
use kotoba_graph::id::Slot;
use kotoba_graph::operation::{
    Batch, Condition, ConditionKind, Error as GraphError, Mutation, Operation, OperationResult, Step, Write,
};
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::Read;
use kotoba_graph::receipt::{Outcome as ReceiptOutcome, RequestId};
use kotoba_graph::record::Format;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Condition as KeyCondition, ConditionKind as KeyConditionKind, Key, Op, Span};
use kotoba_state::meta::{Actions, LEVEL_OF_LARGE_TRANSACTIONS};
use kotoba_transaction::lock::{LockSet, Locks, OutOfOrder};
use kotoba_transaction::{CommitError, Durability, ReadError, Transaction, Writes};
use rand::Rng;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::cypher::Rights;
use crate::exactly_once::Place;
use crate::failure::{Failure, code};
use crate::key_queue::{QueueGuard, at_front};
use crate::long_writes::{Class, Counted};
use crate::{Gateway, spread};

/// Pause before the second attempt at a transaction that conflicted; it doubles, with jitter, up to the last.
pub(super) const FIRST_PAUSE: Duration = Duration::from_millis(2);
pub(super) const LAST_PAUSE: Duration = Duration::from_millis(200);

/// An attempt waits this long for locks.
const LOCK_WAIT: Duration = Duration::from_secs(5);

/// Creations of more bytes are spread over the partitions: each takes a bounded proposal only.
const MAX_BYTES_TOGETHER: usize = 1 << 20;

/// A request that writes more bytes may commit in pieces, because one partition may have to take all of it.
const MAX_BYTES_AT_ONCE: usize = 2 << 20;

/// Operations as a client sent them.
#[derive(Clone)]
pub struct OperationRequest {
    pub operations: Arc<[Operation]>,
    /// Bytes of each operation as it was sent.
    pub sizes: Vec<usize>,
    /// None where the client does not ask for exactly once.
    pub number: Option<Numbered>,
    /// When the client is told.
    pub durability: Durability,
    /// The user that the change stream names. It is empty if the client has not logged in.
    pub user: String,
    /// The rights of the client, which are checked again before the commit.
    pub rights: Arc<dyn Rights>,
}

impl OperationRequest {
    pub(crate) fn fits_together(&self) -> bool {
        self.sizes.iter().sum::<usize>() <= MAX_BYTES_TOGETHER
    }
}

/// By what a request is known when it comes again.
#[derive(Clone, Copy, Debug)]
pub struct Numbered {
    pub id: RequestId,
    /// The slot that the client has chosen for what may lie anywhere.
    pub home: Option<Slot>,
    /// Hash of the operations.
    pub content: [u8; 32],
    /// An earlier attempt may be under way.
    pub repeated: bool,
    /// A timestamp from before the first attempt, where the client may be asking after a long time.
    pub sent_after: Option<Timestamp>,
}

/// Why a request changed nothing, or no member knows whether it did.
#[derive(Debug, thiserror::Error)]
pub enum OperationError {
    #[error(transparent)]
    Refused(#[from] GraphError),
    /// As an earlier attempt was.
    #[error("{message}")]
    RefusedBefore { kind: u8, message: String },
    /// Ends the attempt at a short write; no client sees it.
    #[error("the write is a long one")]
    Long,
    /// Its receipt is there.
    #[error("the request was applied by an earlier attempt")]
    Repeated,
    /// Nothing was applied by this attempt.
    #[error("it was first sent after timestamp {0}, and receipts of that time are no longer kept")]
    Expired(Timestamp),
    #[error("timestamp {0} was never issued by this cluster: it belongs to another cluster")]
    NeverIssued(Timestamp),
    #[error("sequence {0} of this client was used for another request: give each request a sequence of its own")]
    OtherContent(u64),
    /// The cluster or the database is read-only, the cluster is a follower, or the database has a trigger or has reached
    /// `maxEntities`.
    #[error("{0}")]
    ReadOnly(String),
    /// The client has lost its right while the request waited.
    #[error("{0}")]
    Forbidden(String),
    #[error("the database was dropped")]
    Dropped,
    /// Another transaction was in the way; nothing was applied.
    #[error("{0}")]
    Conflict(String),
    /// Nothing was applied.
    #[error("{0}")]
    Transient(String),
    /// Nothing was applied.
    #[error("{0}")]
    TooLarge(String),
    /// Nothing was applied.
    #[error("{0}")]
    DiskFull(String),
    #[error("{0}")]
    UnknownOutcome(String),
    #[error("{0}")]
    Broken(String),
}

/// What a request did, and when.
#[derive(Debug)]
pub struct Outcome {
    pub results: Vec<OperationResult>,
    /// The commit timestamp.
    pub bookmark: Timestamp,
}

/// Ids of what a request creates.
struct NewIds {
    /// Where the receipt may lie anywhere, the nodes live beside it: creating one, or a thousand of them, is then a transaction on
    /// one partition, and keys that are new together lie together.
    slot: Option<Slot>,
    sequences: Vec<u64>,
}

/// How a request stands to others on the same keys.
struct Standing {
    /// Its last attempt lost to another transaction.
    has_lost: bool,
    front: Option<QueueGuard>,
    /// These exist from the first attempt on that a lock of a Cypher transaction has refused.
    locks: Option<Locks>,
    /// Of the request.
    deadline: Instant,
}

impl Gateway {
    pub(super) async fn execute_as(&self, class: Class, request: &OperationRequest) -> Result<Outcome, OperationError> {
        let Some(number) = request.number else {
            let ids = self.ids_for(request, None).await?;
            return self.execute_anew(class, request, &ids, None).await;
        };
        let home = self.slots().fold(number.id.home(&request.operations, number.home));
        let place = Place {
            key: number.id.key(home),
            number,
            operations: request.operations.clone(),
        };
        let before_gap = self.coordinator.timestamp_before_gap();
        if (number.repeated || before_gap.is_some())
            && let Some(outcome) = self.earlier_outcome(&place).await?
        {
            return outcome;
        }
        if number.repeated {
            self.no_receipt_was_dropped(&place).await?;
        }
        if let Some(before_gap) = before_gap {
            self.refuse_if_outwaited(&place, before_gap).await?;
        }
        let together = RequestId::is_home_free(&request.operations) && request.fits_together();
        let ids = self.ids_for(request, together.then_some(home)).await?;
        match self.execute_anew(class, request, &ids, Some(&place)).await {
            Err(OperationError::Repeated) => self.replay_receipt(&place).await,
            Err(OperationError::Refused(refusal)) => self.refuse(&place, refusal).await,
            settled => settled,
        }
    }

    async fn execute_anew(
        &self,
        class: Class,
        request: &OperationRequest,
        ids: &NewIds,
        place: Option<&Place>,
    ) -> Result<Outcome, OperationError> {
        let mut pause = FIRST_PAUSE;
        let mut standing = Standing {
            has_lost: false,
            front: None,
            locks: None,
            deadline: Instant::now() + self.request_timeout,
        };
        loop {
            // The ids of an attempt that was not applied were never seen, so the next may have them.
            let error = match self.attempt(class, request, ids, place, &mut standing).await {
                Err(error @ OperationError::Conflict(_)) => {
                    standing.has_lost = true;
                    error
                }
                Err(error @ OperationError::Transient(_)) => {
                    // It waits for no other request, so none should wait behind it.
                    (standing.has_lost, standing.front) = (false, None);
                    standing.locks = None;
                    error
                }
                settled => return settled,
            };
            let jittered = pause.mul_f64(rand::rng().random_range(0.5..1.5));
            if Instant::now() + jittered >= standing.deadline || self.coordinator.partitions().is_isolated() {
                return Err(error);
            }
            sleep(jittered).await;
            self.outcomes().retried.inc();
            pause = (pause * 2).min(LAST_PAUSE);
        }
    }

    fn check_takes_operations(&self) -> Result<(), OperationError> {
        self.schemas
            .write_refusal()
            .map(OperationError::ReadOnly)
            .map_or(Ok(()), Err)
    }

    /// One sequence per creation.
    async fn ids_for(&self, request: &OperationRequest, slot: Option<Slot>) -> Result<NewIds, OperationError> {
        self.check_takes_operations()?;
        let (operations, partitions) = (&request.operations, self.coordinator.partitions());
        let wanted = operations.iter().filter(|operation| operation.creates()).count() as u64;
        let has_home = self.slots() != DatabaseSlots::ALL;
        let spare = match wanted == 0 || has_home || request.fits_together() {
            true => 0,
            false => wanted + spread::SPARE_SEQUENCES * partitions.all().len() as u64,
        };
        let taken = self.take_sequences(wanted + spare).await;
        let taken = taken.map_err(|error| OperationError::Transient(error.to_string()))?;
        // A receipt can name only one slot for the new nodes, or none if each has that of its sequence.
        let slot = slot.or_else(|| has_home.then(|| self.slots().node_id(taken.start).slot()));
        let sequences = match spare {
            0 => taken.collect(),
            _ => spread::sequences(operations, &request.sizes, taken, |id| {
                partitions.partition_of(id.slot().number())
            }),
        };
        Ok(NewIds { slot, sequences })
    }

    async fn attempt(
        &self,
        class: Class,
        request: &OperationRequest,
        ids: &NewIds,
        place: Option<&Place>,
        standing: &mut Standing,
    ) -> Result<Outcome, OperationError> {
        let mut sequences = ids.sequences.iter().copied();
        let mut next = || sequences.next().expect("a sequence was taken for every creation");
        let schema = self.schemas.get()?.for_writers;
        self.check_takes_operations()?;
        self.check_access(&schema.options).map_err(of_options)?;
        if let Some((name, _)) = schema.automation.active_triggers().next() {
            return Err(OperationError::ReadOnly(format!(
                "the database has the trigger {name:?}, which only Cypher fires: write with Cypher, or first pause its \
                 triggers with apoc.trigger.stop"
            )));
        }
        let mut batch = Batch::new(request.operations.to_vec(), ids.slot, &mut next)?.under(&schema);
        let commit = Commit {
            slot: ids.slot,
            place,
            schema_version: schema.version,
            format: self.schemas.record_format(),
        };
        match batch.advance(Vec::new())? {
            Step::Read(reads) => {
                self.wait_in_queue(&reads, standing).await?;
                let work = pin!(self.read_and_commit(class, batch, reads, request, commit, &mut standing.locks));
                at_front(&mut standing.front, work).await
            }
            Step::Done(mutation) => {
                let _pending = self.admit_entities(&mutation, &schema).await.map_err(of_options)?;
                let (mut writes, conditions, results) = to_write(mutation, commit)?;
                writes.author = self.recorded_author(|| Author::of_user(&request.user));
                self.prepare_commit(request, &writes, &mut standing.locks).await?;
                let committed = match &standing.locks {
                    None if writes.size_bytes() <= MAX_BYTES_AT_ONCE => {
                        self.coordinator.commit_shared(writes, request.durability).await
                    }
                    locks => {
                        let transaction = self.coordinator.begin_with(request.durability);
                        Box::pin(self.commit_alone(transaction, writes, locks)).await
                    }
                };
                self.note_lock_out(&committed, &mut standing.locks);
                let bookmark = committed.map_err(|error| explain(error, &conditions, place))?;
                Ok(Outcome { results, bookmark })
            }
        }
    }

    /// Makes the next attempt queue for locks, as a new owner, if this one has met a lock or has waited for one in vain.
    fn note_lock_out(&self, committed: &Result<Timestamp, CommitError>, locks: &mut Option<Locks>) {
        if matches!(committed, Err(CommitError::Locked)) {
            *locks = Some(self.coordinator.locks(&CancellationToken::new()));
        }
    }

    /// Queues for the keys that are read first, if this request had a conflict or others are queued there.
    async fn wait_in_queue(&self, reads: &[Read], standing: &mut Standing) -> Result<(), OperationError> {
        if standing.front.is_some() {
            return Ok(());
        }
        // What else is read tells nothing of what is written.
        let keys: BTreeSet<Key> = reads.iter().filter_map(Read::single_key).cloned().collect();
        if !standing.has_lost && !self.key_queue.is_at(&keys) {
            return Ok(());
        }
        standing.front = self.key_queue.enqueue(keys, standing.deadline).await;
        match standing.front {
            Some(_) => Ok(()),
            None => Err(OperationError::Conflict(
                "other transactions that change the same data have not finished".to_owned(),
            )),
        }
    }

    async fn read_and_commit(
        &self,
        class: Class,
        mut batch: Batch,
        mut reads: Vec<Read>,
        request: &OperationRequest,
        commit: Commit<'_>,
        locks: &mut Option<Locks>,
    ) -> Result<Outcome, OperationError> {
        let mut transaction = self.coordinator.begin_with(request.durability);
        let mut counted = Counted::default();
        let mutation = loop {
            match batch.advance(self.read_counted(&mut transaction, reads, class, &mut counted).await?)? {
                Step::Read(next) => reads = next,
                Step::Done(mutation) => break mutation,
            }
        };
        let schema = self.schemas.get()?.for_writers;
        let _pending = self.admit_entities(&mutation, &schema).await.map_err(of_options)?;
        let (mut writes, conditions, results) = to_write(mutation, commit)?;
        writes.author = self.recorded_author(|| Author::of_user(&request.user));
        self.prepare_commit(request, &writes, locks).await?;
        let committed = self.commit_alone(transaction, writes, locks).await;
        self.note_lock_out(&committed, locks);
        let bookmark = committed.map_err(|error| explain(error, &conditions, commit.place))?;
        Ok(Outcome { results, bookmark })
    }

    /// Waits for the locks if the request needs any, and then checks the client's rights again.
    ///
    /// If the keys have changed during the wait, the commit fails and the next attempt already has the locks.
    async fn prepare_commit(
        &self,
        request: &OperationRequest,
        writes: &Writes,
        locks: &mut Option<Locks>,
    ) -> Result<(), OperationError> {
        if let Some(owner) = locks
            && !Box::pin(acquire_locks(owner, writes)).await
        {
            self.note_lock_out(&Err(CommitError::Locked), locks);
            return Err(explain(CommitError::Locked, &[], None));
        }
        let confirmed = request.rights.confirm(&self.name, Actions::WRITING, true).await;
        confirmed.map_err(|failure| {
            if failure.is_retried() {
                OperationError::Transient(failure.message)
            } else {
                OperationError::Forbidden(failure.message)
            }
        })
    }

    /// Commits a transaction that shares no group commit.
    async fn commit_alone(
        &self,
        mut transaction: Transaction<'_>,
        writes: Writes,
        locks: &Option<Locks>,
    ) -> Result<Timestamp, CommitError> {
        if writes.size_bytes() > MAX_BYTES_AT_ONCE && self.schemas.level() >= LEVEL_OF_LARGE_TRANSACTIONS {
            self.allow_pieces(&mut transaction, 0);
        }
        if let Some(locks) = locks {
            transaction.commit_under(Some(locks.holder()));
        }
        transaction.commit(writes).await
    }
}

/// Returns whether the locks on the written keys were granted in time.
async fn acquire_locks(locks: &mut Locks, writes: &Writes) -> bool {
    let wanted = LockSet {
        exclusive: writes.writes.keys().cloned().map(Span::Key).collect(),
        ..LockSet::default()
    };
    let acquired = timeout(LOCK_WAIT, locks.acquire(wanted, None, OutOfOrder::GivesWay, drop)).await;
    matches!(acquired, Ok(Ok(_)))
}

/// What a commit needs beside the mutation.
#[derive(Clone, Copy)]
pub(crate) struct Commit<'a> {
    /// Of the new nodes, where they are together.
    pub slot: Option<Slot>,
    pub place: Option<&'a Place>,
    pub schema_version: u64,
    pub format: Format,
}

/// What a transaction writes, under which conditions, those in the words of the graph too, and what it answers.
pub(crate) fn to_write(
    mut mutation: Mutation,
    commit: Commit,
) -> Result<(Writes, Vec<Condition>, Vec<OperationResult>), GraphError> {
    mutation.convert(commit.format)?;
    let Mutation {
        writes,
        conditions,
        results,
        stored_lean: _,
    } = mutation;
    let mut writes = Writes {
        writes: writes.into_iter().map(|(key, write)| (key, on_key(write))).collect(),
        conditions: conditions.iter().map(on_keys).collect(),
        schema_version: Some(commit.schema_version),
        author: None,
    };
    if let Some(place) = commit.place {
        place.put(
            &mut writes,
            ReceiptOutcome::of(&place.operations, commit.slot, &results),
        );
    }
    Ok((writes, conditions, results))
}

fn on_key(write: Write) -> Op {
    match write {
        Write::Create(value) => Op::Create(value),
        Write::Put(value) => Op::Put(value),
        Write::Delete => Op::Delete,
    }
}

fn on_keys(condition: &Condition) -> KeyCondition {
    KeyCondition {
        key: condition.key.clone(),
        kind: match condition.kind {
            ConditionKind::Exists => KeyConditionKind::Exists,
            ConditionKind::Absent => KeyConditionKind::Absent,
        },
        guarded: condition.guarded,
    }
}

/// A condition that failed is told in the words of the graph: which operation misses which node.
fn explain(error: CommitError, conditions: &[Condition], place: Option<&Place>) -> OperationError {
    match error {
        CommitError::ConditionFailed(key) if place.is_some_and(|place| place.key == key) => OperationError::Repeated,
        CommitError::ConditionFailed(key) => match conditions.iter().find(|condition| condition.key == key) {
            Some(condition) => OperationError::Refused(condition.broken()),
            None => OperationError::Broken("a condition failed that was not asked for".to_owned()),
        },
        CommitError::Conflict(_) | CommitError::Locked => OperationError::Conflict(error.to_string()),
        CommitError::Unavailable(_) => OperationError::Transient(error.to_string()),
        CommitError::Dropped => OperationError::Dropped,
        CommitError::TooLarge(cause) => OperationError::TooLarge(cause),
        CommitError::DiskFull(cause) => OperationError::DiskFull(cause),
        CommitError::UnknownOutcome(_) => OperationError::UnknownOutcome(error.to_string()),
        CommitError::Broken(cause) => OperationError::Broken(cause),
    }
}

/// Converts the failure of a check of the database's options.
fn of_options(failure: Failure) -> OperationError {
    match failure.code {
        code::ACCESS_MODE | code::DATABASE_FULL => OperationError::ReadOnly(failure.message),
        code::DATABASE_NOT_FOUND => OperationError::Dropped,
        _ => OperationError::Transient(failure.message),
    }
}

impl From<ReadError> for OperationError {
    fn from(error: ReadError) -> Self {
        explain(error.into(), &[], None)
    }
}
