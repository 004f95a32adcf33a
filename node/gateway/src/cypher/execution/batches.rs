//! Commits the batches of `IN TRANSACTIONS`, each as an attempt of its own.

use std::collections::VecDeque;
use std::mem;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kotoba_cypher::{BatchOutcome, Changes, OnFailure};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::Actions;
use kotoba_transaction::completion::run_to_completion;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::{Attempt, Lost};
use crate::admission::on_own_thread;
use crate::cypher::{Failure, Rights, code};
use crate::operations::LAST_PAUSE;
use crate::snapshot::Snapshot;

/// Even a free lock takes a round trip, so a batch waits this long for its locks, however short its time for retries is.
const LEAST_LOCK_WAIT: Duration = Duration::from_secs(1);

/// What a statement with batches keeps from one batch to the next.
#[derive(Default)]
pub(super) struct Batches {
    /// The snapshot at which the rows for the batches are found.
    pub input_snapshot: Option<Snapshot>,
    /// The commits of concurrent batches that the statement has not waited for yet.
    started_commits: VecDeque<JoinHandle<Result<Timestamp, Failure>>>,
    /// The time at which the present batch first asked for locks or lost to another transaction.
    pub first_conflict: Option<Instant>,
    /// The attempt commits one batch. The thread and the grant of its statement cover its triggers.
    pub is_batch: bool,
    /// The rights of the statement whose batch the attempt commits.
    rights: Option<Arc<dyn Rights>>,
}

impl Attempt {
    /// Notes that a batch is about to commit, after which neither its statement nor its transaction may be repeated.
    pub(super) fn note_batch(&mut self, changes: &Changes) -> Result<(), Failure> {
        if !changes.is_empty() {
            self.refuse_after_commands("write")?;
            self.activity.note_effect();
            let statement = &self.running().inputs.statement;
            statement.is_unrepeatable.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// The statement's grant covers the batch.
    pub(super) async fn commit_batch(
        &mut self,
        changes: Changes,
        on_failure: OnFailure,
    ) -> Result<BatchOutcome, Failure> {
        let out_of_time = || {
            let message =
                "other transactions have changed or locked the batch's data for all the time that RETRY allows";
            if on_failure.continues {
                Ok(BatchOutcome::Failed(message.to_owned()))
            } else {
                Err(Failure::new(code::OUTDATED, message))
            }
        };
        self.transaction.changes = changes;
        let statement = self.running().inputs.statement.fingerprint;
        if let Some(wanted) = self.wanted_locks()? {
            let time_left = self.time_for_retries(on_failure).max(LEAST_LOCK_WAIT);
            let Ok(locked) = timeout(time_left, self.lock(wanted, statement)).await else {
                drop(self.take_batch());
                return out_of_time();
            };
            if locked? {
                self.forget_work();
                return Ok(BatchOutcome::Again { deleted_node: None });
            }
        }
        let had_locks = self.locking.locks.is_some();
        let written = run_to_completion(self.take_batch().write_batch()).await;
        match written.map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))? {
            Ok(bookmark) => {
                self.options.reading.bookmark = self.options.reading.bookmark.max(bookmark);
                Ok(BatchOutcome::Committed)
            }
            Err(Lost {
                failure,
                conflict,
                deleted_node,
            }) if failure.code == code::OUTDATED => {
                let time_left = self.time_for_retries(on_failure);
                if time_left.is_zero() {
                    return out_of_time();
                }
                self.gateway.outcomes().retried.inc();
                if had_locks || conflict.is_none() || !self.can_lock() {
                    sleep(LAST_PAUSE.mul_f64(rand::random::<f64>() / 4.0)).await;
                }
                if let Some((mut batch, wanted)) = conflict {
                    let Ok(queued) = timeout(time_left, batch.queue_after_conflict(wanted)).await else {
                        return out_of_time();
                    };
                    match queued {
                        Ok(()) => self.locking = batch.locking,
                        Err(failure) if failure.code == code::OUTDATED => {}
                        Err(failure) => return Err(failure),
                    }
                }
                Ok(BatchOutcome::Again { deleted_node })
            }
            Err(Lost { failure, .. })
                if on_failure.continues && ![code::UNKNOWN_OUTCOME, code::TERMINATED].contains(&failure.code) =>
            {
                Ok(BatchOutcome::Failed(failure.message))
            }
            Err(Lost { failure, .. }) => Err(failure),
        }
    }

    async fn write_batch(self: Box<Self>) -> Result<Timestamp, Lost> {
        let batch = self.before_commit().await?;
        if let Some(rights) = batch.batches.rights.clone().filter(|_| batch.has_written()) {
            let database = batch.gateway.name.clone();
            rights.confirm(&database, Actions::WRITING, true).await?;
        }
        Ok(batch.write().await?.finish().await)
    }

    /// Returns how much longer the present batch may wait for other transactions.
    fn time_for_retries(&mut self, on_failure: OnFailure) -> Duration {
        let since = self.batches.first_conflict.get_or_insert_with(Instant::now);
        on_failure
            .retry_for
            .map_or(Duration::MAX, |limit| limit.saturating_sub(since.elapsed()))
    }

    /// Moves the work so far into an attempt of its own.
    fn take_batch(&mut self) -> Box<Attempt> {
        let mut batch = Attempt::new(self.gateway.clone(), self.client, self.options, self.activity.clone());
        mem::swap(&mut batch.transaction, &mut self.transaction);
        batch.batches.is_batch = true;
        batch.batches.rights = self.running().inputs.statement.rights.clone();
        batch.locking = mem::take(&mut self.locking);
        batch.locking.note_writer(self.running().inputs.statement.fingerprint);
        batch
    }

    /// Commits a batch of `IN CONCURRENT TRANSACTIONS` on a thread of its own. Returns false if the batch needs locks.
    pub(super) fn start_commit(&mut self, changes: Changes) -> Result<bool, Failure> {
        self.note_batch(&changes)?;
        self.transaction.changes = changes;
        if self.locking.locks.is_some() || self.wanted_locks()?.is_some() {
            self.forget_work();
            return Ok(false);
        }
        let batch = self.take_batch();
        let written = async move { batch.write_batch().await.map_err(|lost| lost.failure) };
        self.batches
            .started_commits
            .push_back(tokio::spawn(on_own_thread(written)));
        Ok(true)
    }

    /// Returns whether the oldest started batch is committed. If not, it runs again, and meets a lasting failure then.
    pub(super) async fn finish_commit(&mut self) -> Result<bool, Failure> {
        let oldest = self
            .batches
            .started_commits
            .pop_front()
            .expect("a statement waits only for what it has started");
        match oldest
            .await
            .map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))?
        {
            Ok(bookmark) => {
                self.options.reading.bookmark = self.options.reading.bookmark.max(bookmark);
                Ok(true)
            }
            Err(failure) if failure.code == code::UNKNOWN_OUTCOME => Err(failure),
            Err(_) => Ok(false),
        }
    }
}
