//! The running statement of an attempt, and the loop that answers its steps.
//!
//! A statement begins on the runtime. Once it has worked for some milliseconds it is a long one, and continues on a thread
//! of its own, in turns.

use std::mem;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kotoba_cypher::{BatchOutcome, Cell, Request, Run, Step};
use kotoba_transaction::lock::LockSet;
use kotoba_transaction::{Fetched, PATHS};
use tokio::time::{Instant, timeout};

use super::commands::schema_after_write;
use super::optimism::Optimism;
use super::replay::{Digest, Inputs};
use super::{Attempt, Progress, SHORT_BYTES, over_time};
use crate::admission::on_own_thread;
use crate::cypher::audit::AuditedAction;
use crate::cypher::memory::StatementMemory;
use crate::cypher::{Failure, Notification, code};

/// For a statement that checks the whole graph.
const CHECK_WITHIN: Duration = Duration::from_secs(600);

/// The statement that an attempt is running.
pub(super) struct Running {
    pub inputs: Inputs,
    /// The number of ranges in `inputs.sequences` that this run has used.
    pub sequences_used: usize,
    pub digest: Digest,
    /// The locks to take now that the statement has ended.
    pub wanted: Option<LockSet>,
    /// From its first step on.
    pub run: Option<Run>,
    /// The time that its client takes to read is not its own.
    pub time_left: Duration,
    pub is_long: bool,
    pub memory: Arc<StatementMemory>,
    pub rows: u64,
    /// How often the statement has opened its local replicas.
    pub local_turns: usize,
    /// Its memory is not counted, so it is dropped whenever the statement may wait for long.
    pub fetched: Option<Fetched>,
    pub optimism: Optimism,
    /// The client has discarded the rest of the result.
    pub is_discarded: bool,
    /// No earlier statement of the transaction has changed anything.
    pub is_first_writer: bool,
    /// The statement has changed the schema, a job or a trigger, which takes effect at the commit.
    pub has_deferred: bool,
    /// The statement has ended, and has first given the rows that it had held back.
    pub done: Option<Progress>,
    /// The actions of this run that were given to the audit log.
    pub audited_actions: Vec<AuditedAction>,
}

impl Attempt {
    pub(super) fn start_with(&mut self, inputs: Inputs) -> Result<(), Failure> {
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
            if !self.transaction.changes.is_empty() || self.locking.locks.is_some() {
                let message = "a transaction that has written cannot run batches: commit it first";
                return Err(Failure::new(code::IMPLICIT_ONLY, message));
            }
            self.journal = None;
        }
        let time_left = match &statement.plan.command {
            Some(_) if statement.plan.writes && !self.transaction.changes.is_empty() => {
                return Err(schema_after_write());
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
            is_first_writer: self.transaction.changes.is_empty(),
            has_deferred: false,
            done: None,
            audited_actions: Vec::new(),
        });
        Ok(())
    }

    pub(super) async fn advance_statement(mut self: Box<Self>) -> Result<(Box<Self>, Progress), Failure> {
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
        self.transaction.changes_grant = None;
        if !self.running().is_long
            && let Some(progress) = self.steps().await?
        {
            return Ok((self, progress));
        }
        let (limit, is_batch) = (self.gateway.query_limits.memory_bytes, self.batches.is_batch);
        let Running {
            inputs: Inputs { statement, .. },
            is_long,
            memory,
            ..
        } = self.running();
        *is_long = true;
        // A statement with batches must not fail halfway for lack of memory. The cache of reads takes a quarter more.
        let reserves_all = statement.plan.has_batches || statement.lacked_memory.load(Ordering::Relaxed);
        if !is_batch {
            memory
                .take_thread(if reserves_all { limit + limit / 4 } else { 0 })
                .await?;
        }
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
            self.transaction.read_set.take_from(&mut run);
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
                    self.note_batch(&changes)?;
                    let outcome = Box::pin(self.commit_batch(*changes, on_failure)).await?;
                    let has_ended = !matches!(outcome, BatchOutcome::Again { .. });
                    run.committed(outcome);
                    if has_ended {
                        self.batches.first_conflict = None;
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
                    if !self.running().inputs.statement.plan.has_batches && !self.batches.is_batch {
                        self.running().memory.pause(&mut run)?;
                    }
                    break Some(self.counted(rows)?);
                }
                Step::Done(counters) => {
                    let unused_names = run.unused_names().into_iter();
                    let warnings = unused_names.map(|(what, name)| Notification::about(what, &name));
                    let done = Progress::Done(counters, run.description().map(Box::new), warnings.collect());
                    self.transaction.changes = run.into_changes();
                    self.running().memory.release();
                    self.running().fetched = None;
                    self.running().digest.add_counters(&counters);
                    drop(turn);
                    self.check_writes_after_commands()?;
                    // Constraints are checked only after all triggers.
                    if self.is_explicit && self.running().inputs.statement.report.is_none() {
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
}
