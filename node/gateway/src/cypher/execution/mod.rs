//! One attempt at a transaction: its snapshot, what it has read and written, and the statement that runs.
//!
//! A statement begins on the runtime. Once it has worked for some milliseconds it is a long one, and continues on a thread
//! of its own, in turns.

mod constraints;

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};

use kotoba_cypher::{
    BatchOutcome, Cell, Changes, Counters, Description, Environment, MemoryPool, Plan, Run, Step, User,
};
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::operation::Write;
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::value::Value;
use kotoba_proto::cluster::open_slot;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Key;
use kotoba_transaction::completion::run_to_completion;
use kotoba_transaction::{CommitError, Durability, LocalReads};
use tokio::time::{Instant, sleep, timeout};

use super::memory::StatementMemory;
use super::read_set::ReadSet;
use super::{Failure, Options, code};
use crate::admission::{COPIES, ClientId, Grant, UNCOUNTED_BYTES, on_own_thread};
use crate::operations::{Commit, LAST_PAUSE, to_write};
use crate::snapshot::Snapshot;
use crate::{Gateway, Level, Reading};

/// Parameters or changes of more bytes take milliseconds to convert, and are given a thread.
const SHORT_BYTES: usize = 256 << 10;
/// What one round of reads may give, of a short statement; of a long one this part of its memory.
const SHORT_READ_BYTES: usize = 1 << 20;
const READ_PART: usize = 8;
/// Of the keys of a commit that has lost; its next attempt queues for them.
const MAX_QUEUED_KEYS: usize = 16;
/// An older transaction is renewed before its commit, which takes one more round.
const RENEW_AFTER: Duration = Duration::from_secs(5);
/// For a statement that checks the whole graph.
const CHECK_WITHIN: Duration = Duration::from_secs(600);

/// A statement that is ready to run, more than once if need be.
pub struct Prepared {
    pub plan: Arc<Plan>,
    pub parameters: BTreeMap<String, Value>,
    pub bytes: usize,
    pub user: Option<User>,
    /// The memory of a plan that is too large for the cache.
    pub _plan_grant: Option<Grant>,
    /// An attempt has failed because other statements had the memory. The next one queues for all that it may need.
    pub lacked_memory: AtomicBool,
}

pub enum Progress {
    Rows(Vec<Vec<Cell>>),
    /// One transaction of `CALL { } IN TRANSACTIONS` has ended.
    Batch,
    Done(Counters, Option<Description>),
}

/// A commit has failed.
pub struct Lost {
    pub failure: Failure,
    /// The stored keys that it would have changed.
    pub keys: BTreeSet<Key>,
    /// A node that no longer exists, although a new relationship starts or ends there.
    deleted_node: Option<EntityId>,
}

pub struct Attempt {
    gateway: Arc<Gateway>,
    client: ClientId,
    options: Options,
    /// Whether the client has opened the transaction, and may run more statements before the commit.
    is_explicit: bool,
    /// Since the epoch.
    began: Duration,
    opened: Instant,
    deadline: Option<Instant>,
    /// Taken at the first read.
    snapshot: Option<Snapshot>,
    read_set: ReadSet,
    /// While no statement has them.
    changes: Changes,
    changes_grant: Option<Grant>,
    running: Option<Running>,
}

struct Running {
    statement: Arc<Prepared>,
    /// From its first step on.
    run: Option<Run>,
    /// The time that its client takes to read is not its own.
    time_left: Duration,
    is_long: bool,
    memory: Arc<StatementMemory>,
    rows: u64,
}

fn now() -> Duration {
    SystemTime::now()
        .duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default()
}

impl Attempt {
    pub fn new(gateway: Arc<Gateway>, client: ClientId, options: Options) -> Box<Self> {
        Box::new(Attempt {
            gateway,
            client,
            options,
            is_explicit: false,
            began: now(),
            opened: Instant::now(),
            deadline: options.timeout.and_then(|timeout| Instant::now().checked_add(timeout)),
            snapshot: None,
            read_set: ReadSet::default(),
            changes: Changes::default(),
            changes_grant: None,
            running: None,
        })
    }

    pub fn explicit(mut self: Box<Self>) -> Box<Self> {
        self.is_explicit = true;
        self
    }

    pub fn start(&mut self, statement: Arc<Prepared>) -> Result<(), Failure> {
        if statement.plan.writes && (self.options.is_read_only || self.options.reading.as_of.is_some()) {
            return Err(Failure::new(
                code::ACCESS_MODE,
                "the statement writes, but its transaction is read-only",
            ));
        }
        let time_left = match &statement.plan.command {
            Some(_) if statement.plan.writes && !self.changes.is_empty() => {
                let message = "a transaction that has written cannot change indexes or constraints: commit it first";
                return Err(Failure::new(code::SCHEMA_BEHIND_WRITE, message));
            }
            // Each of its waits has a bound of its own.
            Some(_) => Duration::MAX,
            None if statement.plan.is_check => CHECK_WITHIN.max(self.gateway.request_timeout),
            None => self.gateway.request_timeout,
        };
        self.running = Some(Running {
            // A statement that reserves all of its memory must do so before it holds any, or it would wait for itself.
            is_long: statement.bytes > SHORT_BYTES
                || statement.plan.has_batches
                || statement.lacked_memory.load(Ordering::Relaxed),
            statement,
            run: None,
            time_left,
            memory: StatementMemory::new(&self.gateway, self.client),
            rows: 0,
        });
        Ok(())
    }

    /// Runs the statement up to its next rows or its end. A failure, or a caller that goes away, ends the attempt.
    pub async fn advance(mut self: Box<Self>) -> Result<(Box<Self>, Progress), Failure> {
        let began = Instant::now();
        let of_statement = self.running().time_left;
        let left = self
            .deadline
            .map_or(of_statement, |deadline| of_statement.min(deadline - began));
        let advanced = timeout(left, self.advance_anywhere())
            .await
            .ok()
            .filter(|_| !left.is_zero());
        let (mut this, progress) = advanced.ok_or_else(|| match left == of_statement {
            true => Failure::new(
                code::TIMED_OUT,
                "the statement took longer than request_timeout_ms: make it more selective, or add a LIMIT",
            ),
            false => over_time(),
        })??;
        if let Some(running) = &mut this.running {
            running.time_left = match progress {
                Progress::Batch => this.gateway.request_timeout,
                _ => of_statement.saturating_sub(began.elapsed()),
            };
        }
        Ok((this, progress))
    }

    async fn advance_anywhere(mut self: Box<Self>) -> Result<(Box<Self>, Progress), Failure> {
        if let Some(command) = &self.running().statement.clone().plan.command {
            let counters = Box::pin(self.gateway.run_command(command)).await?;
            self.running = None;
            return Ok((self, Progress::Done(counters, None)));
        }
        // The statement counts the changes of its transaction among its own memory.
        self.changes_grant = None;
        if !self.running().is_long
            && let Some(progress) = self.steps().await?
        {
            return Ok((self, progress));
        }
        let limit = self.gateway.query_limits.memory_bytes;
        let Running {
            statement,
            is_long,
            memory,
            ..
        } = self.running();
        *is_long = true;
        // A statement with batches must not fail halfway for lack of memory. The cache of reads takes a quarter more.
        let reserves_all = statement.plan.has_batches || statement.lacked_memory.load(Ordering::Relaxed);
        memory
            .take_thread(if reserves_all { limit + limit / 4 } else { 0 })
            .await?;
        on_own_thread(async move {
            loop {
                if let Some(progress) = self.steps().await? {
                    return Ok((self, progress));
                }
                tokio::task::yield_now().await;
            }
        })
        .await
    }

    fn running(&mut self) -> &mut Running {
        self.running
            .as_mut()
            .expect("a session advances only a statement that it has started")
    }

    /// None where the statement pauses.
    async fn steps(&mut self) -> Result<Option<Progress>, Failure> {
        let outcome = self.steps_until_pause().await;
        if outcome.is_err()
            && let Some(running) = &self.running
            && let Some(busy) = running.memory.refusal()
        {
            running.statement.lacked_memory.store(true, Ordering::Relaxed);
            return Err(busy.into());
        }
        outcome
    }

    async fn steps_until_pause(&mut self) -> Result<Option<Progress>, Failure> {
        let (gateway, is_long) = (self.gateway.clone(), self.running().is_long);
        let (mut run, mut place) = (self.take_run()?, None);
        let progress = loop {
            let turn = if is_long {
                gateway.admission.steps.acquire().await.ok()
            } else {
                None
            };
            match run.advance()? {
                Step::Read(reads) => {
                    if !is_long && place.is_none() {
                        place = Some(gateway.admission.short_queries.take(self.client, 1).await?);
                    }
                    run.answer(self.read(reads, is_long).await?)?;
                }
                Step::Sequences(count) => {
                    let sequences = gateway.sequences.take(count).await;
                    run.grant(sequences.map_err(|error| Failure::new(code::OUTDATED, error))?);
                }
                Step::Status => {
                    drop(turn);
                    run.report((gateway.status)().await);
                }
                Step::Commit {
                    changes,
                    survives_failure,
                } => {
                    drop(turn);
                    let outcome = Box::pin(self.commit_batch(*changes, survives_failure)).await?;
                    let has_ended = !matches!(outcome, BatchOutcome::Again { .. });
                    run.committed(outcome);
                    if has_ended {
                        break Some(Progress::Batch);
                    }
                }
                Step::Paused => break None,
                Step::Rows(rows) => {
                    if !self.running().statement.plan.has_batches {
                        self.running().memory.pause(&mut run)?;
                    }
                    break Some(self.counted(rows)?);
                }
                Step::Done(counters) => {
                    let done = Progress::Done(counters, run.description());
                    (self.changes, self.running) = (run.into_changes(), None);
                    drop(turn);
                    if self.is_explicit {
                        Box::pin(self.check_unique_values()).await?;
                    }
                    return self.count_changes().map(|()| Some(done));
                }
            }
        };
        self.running().run = Some(run);
        Ok(progress)
    }

    fn take_run(&mut self) -> Result<Run, Failure> {
        if let Some(run) = self.running().run.take() {
            return Ok(run);
        }
        let environment = Environment {
            statement_began: now().as_nanos().cast_signed(),
            transaction_began: self.began.as_nanos().cast_signed(),
            seed: rand::random(),
            memory_bytes: self.gateway.query_limits.memory_bytes,
            pool: Some(Arc::downgrade(&self.running().memory) as Weak<dyn MemoryPool>),
            // Small transactions of one moment go to one partition, and share its log entries.
            home: Slot::new(open_slot(self.began, 0)).unwrap_or(Slot::FIRST),
            keeps_counts: self.gateway.keeps_counts(),
            user: self.running().statement.user.clone(),
        };
        self.changes.follow(&self.gateway.schemas.get()?.newest);
        let (statement, changes) = (self.running().statement.clone(), mem::take(&mut self.changes));
        Ok(Run::new(
            statement.plan.clone(),
            &statement.parameters,
            changes,
            environment,
        )?)
    }

    fn counted(&mut self, rows: Vec<Vec<Cell>>) -> Result<Progress, Failure> {
        let (most, running) = (self.gateway.query_limits.max_rows, self.running());
        running.rows += rows.len() as u64;
        match running.rows <= most {
            true => Ok(Progress::Rows(rows)),
            false => Err(Failure::new(
                code::TOO_LARGE,
                format!("the result has more than {most} rows (queries.max_rows): give it a LIMIT"),
            )),
        }
    }

    /// They wait for the commit, for as long as the client likes.
    fn count_changes(&mut self) -> Result<(), Failure> {
        let (budget, bytes) = (&self.gateway.admission.long_queries, self.changes.bytes());
        self.changes_grant = None;
        if bytes > UNCOUNTED_BYTES {
            self.changes_grant = Some(budget.try_take(self.client, bytes).ok_or_else(|| budget.refuse())?);
        }
        Ok(())
    }

    async fn read(&mut self, reads: Vec<Read>, is_long: bool) -> Result<Vec<Answer>, Failure> {
        let Options {
            is_read_only, reading, ..
        } = self.options;
        let Snapshot { at, from, .. } = match self.snapshot {
            Some(snapshot) => snapshot,
            None => {
                let level = if is_read_only { reading.level } else { Level::Strong };
                *self
                    .snapshot
                    .insert(self.gateway.snapshots().of(Reading { level, ..reading }).await?)
            }
        };
        if !is_read_only {
            reads.iter().for_each(|read| self.read_set.add(read));
        }
        let max_bytes = if is_long {
            self.gateway.query_limits.memory_bytes / READ_PART
        } else {
            SHORT_READ_BYTES
        };
        let (coordinator, mut here) = (&self.gateway.coordinator, LocalReads::default());
        let step = coordinator.read_step(at, from, reads, max_bytes, &mut here).await?;
        if let Some(lost) = here.take_lost().into_iter().next() {
            return Err(Failure::new(code::BROKEN, lost));
        }
        coordinator.settle(here).await?;
        Ok(step.answers)
    }

    /// Gives the client's bookmark. It runs to its end, also where its caller goes away.
    pub async fn commit(mut self: Box<Self>) -> Result<Timestamp, Lost> {
        if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
            return Err(over_time().into());
        }
        if self.changes.is_empty() {
            return Ok(self
                .snapshot
                .map_or(self.options.reading.bookmark, |snapshot| snapshot.at));
        }
        let (admission, client, bytes) = (self.gateway.admission.clone(), self.client, self.changes.bytes());
        let commit = run_to_completion(async move {
            if bytes <= SHORT_BYTES {
                return self.write().await;
            }
            self.changes_grant = None;
            let _grant = admission
                .long_queries
                .take_with_thread(client, bytes * COPIES / 2)
                .await
                .map_err(Failure::from)?;
            on_own_thread(self.write()).await
        });
        commit
            .await
            .map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))?
    }

    /// The statement's grant covers the batch.
    async fn commit_batch(&mut self, changes: Changes, survives_failure: bool) -> Result<BatchOutcome, Failure> {
        let mut batch = Attempt::new(self.gateway.clone(), self.client, self.options);
        batch.opened = mem::replace(&mut self.opened, Instant::now());
        (batch.snapshot, batch.read_set, batch.changes) =
            (self.snapshot.take(), mem::take(&mut self.read_set), changes);
        let written = run_to_completion(batch.write()).await;
        match written.map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))? {
            Ok(bookmark) => {
                self.options.reading.bookmark = bookmark;
                Ok(BatchOutcome::Committed)
            }
            Err(Lost {
                failure, deleted_node, ..
            }) if failure.code == code::OUTDATED => {
                self.gateway.outcomes().retried.inc();
                sleep(LAST_PAUSE.mul_f64(rand::random::<f64>() / 4.0)).await;
                Ok(BatchOutcome::Again { deleted_node })
            }
            Err(Lost { failure, .. }) if survives_failure && failure.code != code::UNKNOWN_OUTCOME => {
                Ok(BatchOutcome::Failed(failure.message))
            }
            Err(Lost { failure, .. }) => Err(failure),
        }
    }

    async fn write(mut self: Box<Self>) -> Result<Timestamp, Lost> {
        let (mutation, schema_version) = self.mutation().await?;
        if mutation.writes.is_empty() && mutation.conditions.is_empty() {
            return Ok(self
                .snapshot
                .map_or(self.options.reading.bookmark, |snapshot| snapshot.at));
        }
        let changed = mutation
            .writes
            .iter()
            .filter(|(_, write)| !matches!(write, Write::Create(_)));
        let keys = changed.map(|(key, _)| key.clone()).take(MAX_QUEUED_KEYS).collect();
        let commit = Commit {
            slot: None,
            place: None,
            schema_version,
        };
        let (coordinator, (writes, conditions, _)) = (&self.gateway.coordinator, to_write(mutation, commit));
        let committed = match self.snapshot {
            Some(snapshot) => {
                let mut transaction = coordinator.resume(snapshot.at, mem::take(&mut self.read_set).into_spans());
                if self.opened.elapsed() > RENEW_AFTER {
                    transaction.renew(&writes).await.map_err(Failure::from)?;
                }
                transaction.commit(writes).await
            }
            None => coordinator.commit_shared(writes, Durability::Quorum).await,
        };
        committed.map_err(|error| Lost {
            deleted_node: match &error {
                CommitError::ConditionFailed(key) => conditions.iter().find(|end| end.key == *key).map(|end| end.id),
                _ => None,
            },
            failure: error.into(),
            keys,
        })
    }
}

impl From<Failure> for Lost {
    fn from(failure: Failure) -> Self {
        Lost {
            failure,
            keys: BTreeSet::new(),
            deleted_node: None,
        }
    }
}

fn over_time() -> Failure {
    Failure::new(
        code::CLIENT_TIMED_OUT,
        "the transaction took longer than the timeout that its client gave it",
    )
}
