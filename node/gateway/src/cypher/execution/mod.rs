//! One attempt at a transaction: its snapshot, what it has read and written, and the statement that runs.
//!
//! A statement begins on the runtime. Once it has worked for some milliseconds it is a long one, and continues on a thread
//! of its own, in turns.

mod commit;
mod constraints;
mod environment;
mod fragments;
mod locking;
mod optimism;
mod reads;
mod replay;
mod requests;

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use kotoba_cypher::{
    BatchOutcome, Cell, Changes, Counters, Description, Neighbourhoods, Plan, Request, Run, Step, User,
};
use kotoba_graph::change::Moment;
use kotoba_graph::id::Slot;
use kotoba_graph::value::Value;
use kotoba_state::ids::Timestamp;
use kotoba_transaction::PATHS;
use kotoba_transaction::lock::LockSet;
use kotoba_transaction::{Fetched, ReadError};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

pub use self::commit::Lost;
use self::locking::{Locking, lock_timeout};
use self::optimism::Optimism;
use self::replay::{Digest, Inputs, Journal};
pub use self::requests::read_alone;
use super::activity::Activity;
use super::contention::Fingerprint;
use super::memory::StatementMemory;
use super::read_set::ReadSet;
use super::usage::Usage;
use super::{Failure, Notification, Options, Rights, code};
use crate::Gateway;
use crate::admission::{Client, Grant, UNCOUNTED_BYTES, on_own_thread};
use crate::cypher::audit::AuditedAction;
use crate::snapshot::Snapshot;

/// Parameters or changes of more bytes take milliseconds to convert, and are given a thread.
const SHORT_BYTES: usize = 256 << 10;
/// For a statement that checks the whole graph.
const CHECK_WITHIN: Duration = Duration::from_secs(600);

/// A statement that is ready to run, more than once if need be.
pub struct Prepared {
    pub plan: Arc<Plan>,
    /// This is kept only if the plan has a fragment, which other members plan again, or if its database may be replaced.
    pub text: Option<String>,
    /// The text for the audit log.
    pub without_literals: Arc<str>,
    pub parameters: BTreeMap<String, Value>,
    pub bytes: usize,
    pub user: Option<User>,
    pub is_admin: bool,
    /// This is none for a fragment, and for a statement of the member itself.
    pub rights: Option<Arc<dyn Rights>>,
    pub fingerprint: Fingerprint,
    /// The memory of a plan that is too large for the cache.
    pub _plan_grant: Option<Grant>,
    /// An attempt has failed because other statements had the memory. The next one queues for all that it may need.
    pub lacked_memory: AtomicBool,
    /// An attempt has changed a projection or committed a batch, which no rollback undoes.
    /// The statement must not run again by itself.
    pub is_unrepeatable: AtomicBool,
    /// All statements with the same text share this.
    pub was_short: Arc<AtomicBool>,
    /// This is none for a statement of the member itself.
    pub usage: Option<Arc<Usage>>,
}

pub enum Progress {
    Rows(Vec<Vec<Cell>>),
    /// One transaction of `CALL { } IN TRANSACTIONS` has ended, one page of changes was read, or a job has answered.
    /// The time limit begins again.
    Batch,
    /// The statement starts over, because it had to wait for a lock. Its rows so far are void.
    Again,
    Done(Counters, Option<Box<Description>>, Vec<Notification>),
}

pub struct Attempt {
    gateway: Arc<Gateway>,
    client: Client,
    options: Options,
    /// Whether the client has opened the transaction, and may run more statements before the commit.
    is_explicit: bool,
    /// Since the epoch.
    began: Duration,
    opened: Instant,
    deadline: Option<Instant>,
    /// Taken at the first read.
    snapshot: Option<Snapshot>,
    /// If the attempt runs a fragment, these are the first and the last slot of its partition.
    fragment_slots: Option<(Slot, Slot)>,
    read_set: ReadSet,
    neighbourhoods: Option<Arc<Neighbourhoods>>,
    /// While no statement has them.
    changes: Changes,
    changes_grant: Option<Grant>,
    running: Option<Running>,
    /// The snapshot at which the rows of `IN TRANSACTIONS` are found.
    input_snapshot: Option<Snapshot>,
    /// The commits of concurrent batches that the statement has not waited for yet.
    started_commits: VecDeque<JoinHandle<Result<Timestamp, Failure>>>,
    /// The time at which the present batch first asked for locks or lost to another transaction.
    first_batch_conflict: Option<Instant>,
    locking: Locking,
    /// This is none if the transaction cannot run again.
    journal: Option<Journal>,
    is_replaying: bool,
    /// Whether the commit may check new unique values instead of a read. It cannot name the holder of a value.
    claims_unread: bool,
    activity: Arc<Activity>,
}

struct Running {
    inputs: Inputs,
    /// The number of ranges in `inputs.sequences` that this run has used.
    sequences_used: usize,
    digest: Digest,
    /// The locks to take now that the statement has ended.
    wanted: Option<LockSet>,
    /// From its first step on.
    run: Option<Run>,
    /// The time that its client takes to read is not its own.
    time_left: Duration,
    is_long: bool,
    memory: Arc<StatementMemory>,
    rows: u64,
    /// How often the statement has opened its local replicas.
    local_turns: usize,
    /// Its memory is not counted, so it is dropped whenever the statement may wait for long.
    fetched: Option<Fetched>,
    optimism: Optimism,
    /// The client has discarded the rest of the result.
    is_discarded: bool,
    /// No earlier statement of the transaction has changed anything.
    is_first_writer: bool,
    /// The statement has ended, and has first given the rows that it had held back.
    done: Option<Progress>,
    /// The actions of this run that were given to the audit log.
    audited_actions: Vec<AuditedAction>,
}

fn now() -> Duration {
    SystemTime::now()
        .duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default()
}

impl Attempt {
    pub fn new(gateway: Arc<Gateway>, client: Client, options: Options, activity: Arc<Activity>) -> Box<Self> {
        Box::new(Attempt {
            gateway,
            client,
            options,
            is_explicit: false,
            began: now(),
            opened: Instant::now(),
            deadline: options.timeout.and_then(|timeout| Instant::now().checked_add(timeout)),
            snapshot: None,
            fragment_slots: None,
            read_set: ReadSet::default(),
            neighbourhoods: None,
            changes: Changes::default(),
            changes_grant: None,
            running: None,
            input_snapshot: None,
            started_commits: VecDeque::new(),
            first_batch_conflict: None,
            locking: Locking::default(),
            journal: (!options.is_read_only).then(Journal::default),
            is_replaying: false,
            claims_unread: false,
            activity,
        })
    }

    /// Marks the first attempt of a statement that is its own transaction.
    pub fn first(mut self: Box<Self>) -> Box<Self> {
        self.claims_unread = true;
        self
    }

    pub fn explicit(mut self: Box<Self>) -> Box<Self> {
        self.is_explicit = true;
        self
    }

    pub fn start(&mut self, statement: Arc<Prepared>) -> Result<(), Failure> {
        if statement.plan.writes {
            self.locking.note_writer(statement.fingerprint);
        }
        self.start_with(Inputs::new(statement))
    }

    fn start_with(&mut self, inputs: Inputs) -> Result<(), Failure> {
        let statement = &inputs.statement;
        statement.usage.iter().for_each(|usage| usage.add_start());
        if statement.plan.writes && (self.options.is_read_only || self.options.reading.as_of.is_some()) {
            return Err(Failure::new(
                code::ACCESS_MODE,
                "the statement writes, but its transaction is read-only",
            ));
        }
        if statement.plan.writes {
            self.gateway.check_writable()?;
        }
        if statement.plan.has_batches && self.is_explicit {
            if !self.changes.is_empty() || self.locking.locks.is_some() {
                let message = "a transaction that has written cannot run batches: commit it first";
                return Err(Failure::new(code::IMPLICIT_ONLY, message));
            }
            self.journal = None;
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
            inputs,
            sequences_used: 0,
            digest: Digest::new(),
            wanted: None,
            run: None,
            time_left,
            memory: StatementMemory::new(&self.gateway, self.client),
            rows: 0,
            local_turns: 0,
            fetched: None,
            optimism: Optimism::default(),
            is_discarded: false,
            is_first_writer: self.changes.is_empty(),
            done: None,
            audited_actions: Vec::new(),
        });
        Ok(())
    }

    /// Runs the statement up to its next rows or its end. A failure, or a caller that goes away, ends the attempt.
    ///
    /// `is_seen` tells whether the client has had rows of the statement.
    pub async fn advance(mut self: Box<Self>, is_seen: bool) -> Result<(Box<Self>, Progress), Failure> {
        if let Some(wanted) = self.early_locks() {
            Box::pin(self.lock_early(wanted)).await?;
        }
        let (mut this, progress) = match self.options.reading.as_of {
            None => self.advance_statement().await?,
            Some(at) => Box::pin(self.advance_in_the_past(at)).await?,
        };
        let Some(mut ended) = this.running.take_if(|_| matches!(progress, Progress::Done(..))) else {
            return Ok((this, progress));
        };
        let began = Instant::now();
        // What follows the last batch of `IN TRANSACTIONS` cannot run again. Its commit decides.
        let runs_again = ended.wanted.is_some()
            && Box::pin(this.lock_after(&mut ended)).await?
            && !ended.inputs.statement.plan.has_batches;
        if runs_again && !is_seen {
            this = Box::pin(this.replay()).await?;
            this.start_with(ended.inputs)?;
            this.running().time_left = ended.time_left.checked_sub(began.elapsed()).ok_or_else(lock_timeout)?;
            return Ok((this, Progress::Again));
        }
        this.add_to_journal(ended.inputs, ended.digest.finish());
        if runs_again {
            this = Box::pin(this.replay()).await?;
        }
        this.locking.end_statement(this.is_explicit, ended.rows > 0);
        Ok((this, progress))
    }

    /// Repeating the transaction would not bring a dropped snapshot back, so that failure must not be a transient one.
    async fn advance_in_the_past(self: Box<Self>, at: Timestamp) -> Result<(Box<Self>, Progress), Failure> {
        let gateway = self.gateway.clone();
        match self.advance_statement().await {
            Err(failure) if failure == ReadError::TooOld.into() => {
                Err(gateway.snapshot_is_gone(Moment::Timestamp(at.0)).await)
            }
            advanced => advanced,
        }
    }

    /// Lets a statement that only reads end early, if it can.
    pub fn discard_rows(&mut self) {
        if let Some(running) = &mut self.running {
            running.is_discarded = !running.inputs.statement.plan.writes;
        }
    }

    async fn advance_statement(mut self: Box<Self>) -> Result<(Box<Self>, Progress), Failure> {
        let began = Instant::now();
        let of_statement = self.running().time_left;
        let advice = match self.running().inputs.statement.plan.writes {
            true => {
                "create indexes for the properties that it matches or merges on, or write in batches with CALL { } IN TRANSACTIONS"
            }
            false => "make it more selective, or add a LIMIT",
        };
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
                format!("the statement took longer than request_timeout_ms: {advice}"),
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
        if self.running().inputs.statement.plan.command.is_some() {
            let statement = self.running().inputs.statement.clone();
            let command = statement.plan.command.as_ref().expect("it was tested above");
            let counters = Box::pin(self.run_command(command, &statement)).await?;
            return Ok((self, Progress::Done(counters, None, Vec::new())));
        }
        if let Some(done) = self.running().done.take() {
            return Ok((self, done));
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
            inputs: Inputs { statement, .. },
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

    pub fn has_written(&self) -> bool {
        !self.changes.is_empty()
    }

    pub fn options(&self) -> Options {
        self.options
    }

    fn running(&mut self) -> &mut Running {
        self.running
            .as_mut()
            .expect("a session advances only a statement that it has started")
    }

    /// None where the statement pauses.
    async fn steps(&mut self) -> Result<Option<Progress>, Failure> {
        let mut outcome = self.steps_until_pause().await;
        if self.is_optimistic() && !matches!(outcome, Ok(Some(_))) {
            tracing::trace!(target: PATHS, "optimistic reads that started over");
            self.start_over();
            outcome = Box::pin(self.steps_until_pause()).await;
        } else if self.is_optimistic() {
            tracing::trace!(target: PATHS, "optimistic reads");
        }
        if outcome.is_err()
            && let Some(running) = &self.running
            && let Some(busy) = running.memory.refusal()
        {
            running.inputs.statement.lacked_memory.store(true, Ordering::Relaxed);
            return Err(busy.into());
        }
        outcome
    }

    async fn steps_until_pause(&mut self) -> Result<Option<Progress>, Failure> {
        let (gateway, is_long) = (self.gateway.clone(), self.running().is_long);
        let (mut run, mut place) = (self.take_run()?, None);
        let mut views = None;
        let progress = loop {
            let turn = if is_long {
                gateway.admission.steps.acquire().await.ok()
            } else {
                None
            };
            let step = run.advance()?;
            self.read_set.take_from(&mut run);
            if let Some(usage) = &self.running().inputs.statement.usage {
                let asked = if let Step::Read(reads) = &step { reads.len() } else { 0 };
                usage.add_reads(run.take_read_count() + asked);
            }
            if matches!(step, Step::Read(_) | Step::OpenLocal) && !is_long && place.is_none() {
                place = Some(gateway.admission.short_queries.take(self.client, 1).await?);
            }
            match step {
                Step::OpenLocal => self.open_local(&mut run, &mut views).await?,
                Step::Read(reads) => {
                    let answers = if run.reads_input_of_batches() {
                        Box::pin(self.read_input(reads)).await?
                    } else {
                        self.read(reads, is_long, &mut views).await?
                    };
                    run.answer(answers)?;
                }
                Step::Fragment => {
                    drop(turn);
                    run.gather(Box::pin(self.run_fragments()).await?);
                }
                Step::Sequences(count) => run.grant(self.sequences(count).await?),
                Step::Request(_) if self.is_optimistic() => break None,
                Step::Request(request) => {
                    drop(turn);
                    // A request can take long, and views must not be held meanwhile.
                    (views, place) = (None, None);
                    self.running().fetched = None;
                    self.running().optimism.has_side_effects = true;
                    let ends_batch = matches!(
                        request,
                        Request::FinishCommit | Request::ReadChanges(_) | Request::ContinueJob { .. }
                    );
                    run.reply(Box::pin(self.reply_to(request)).await?);
                    if ends_batch {
                        break Some(Progress::Batch);
                    }
                }
                Step::Commit { changes, on_failure } => {
                    drop(turn);
                    views = None;
                    let statement = &self.running().inputs.statement;
                    statement
                        .is_unrepeatable
                        .fetch_or(!changes.is_empty(), Ordering::Relaxed);
                    let outcome = Box::pin(self.commit_batch(*changes, on_failure)).await?;
                    let has_ended = !matches!(outcome, BatchOutcome::Again { .. });
                    run.committed(outcome);
                    if has_ended {
                        self.first_batch_conflict = None;
                        break Some(Progress::Batch);
                    }
                }
                Step::Paused => break None,
                Step::Rows(rows) if self.is_optimistic() => {
                    let optimism = &mut self.running().optimism;
                    if !optimism.count(&rows) {
                        break None;
                    }
                    optimism.held.extend(rows);
                }
                Step::Rows(rows) => {
                    self.running().optimism.count(&rows);
                    self.running().fetched = None;
                    if !self.running().inputs.statement.plan.has_batches {
                        self.running().memory.pause(&mut run)?;
                    }
                    break Some(self.counted(rows)?);
                }
                Step::Done(counters) => {
                    let unused_names = run.unused_names().into_iter();
                    let warnings = unused_names.map(|(what, name)| Notification::about(what, &name));
                    let done = Progress::Done(counters, run.description().map(Box::new), warnings.collect());
                    self.changes = run.into_changes();
                    self.running().memory.release();
                    self.running().fetched = None;
                    self.running().digest.add_counters(&counters);
                    drop(turn);
                    if self.is_explicit {
                        Box::pin(self.check_unique_values()).await?;
                    }
                    if !self.is_replaying {
                        self.running().wanted = self.wanted_locks()?;
                    }
                    self.count_changes()?;
                    self.note_length();
                    let held = mem::take(&mut self.running().optimism.held);
                    if held.is_empty() {
                        return Ok(Some(done));
                    }
                    self.running().done = Some(done);
                    return self.counted(held).map(Some);
                }
            }
        };
        self.running().run = Some(run);
        Ok(progress)
    }

    fn counted(&mut self, rows: Vec<Vec<Cell>>) -> Result<Progress, Failure> {
        if self.is_explicit && !self.options.is_read_only {
            self.running().digest.add_rows(&rows);
        }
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
            self.changes_grant = Some(budget.take_now(self.client, bytes)?);
        }
        Ok(())
    }
}

pub fn over_time() -> Failure {
    Failure::new(
        code::CLIENT_TIMED_OUT,
        "the transaction took longer than the timeout that its client gave it, or than the option transactionTimeoutMs of its database",
    )
}
