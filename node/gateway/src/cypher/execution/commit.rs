//! Commits the changes of an attempt, or those of one batch of `IN TRANSACTIONS`.

use std::mem;
use std::time::Duration;

use kotoba_cypher::{BatchOutcome, Changes, OnFailure};
use kotoba_graph::id::EntityId;
use kotoba_graph::schema::Schema;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{LEVEL_OF_FENCED_DROPS, LEVEL_OF_LARGE_TRANSACTIONS};
use kotoba_transaction::completion::run_to_completion;
use kotoba_transaction::lock::{LockSet, Locks};
use kotoba_transaction::{CommitError, Durability, Writes};
use tokio::time::{Instant, sleep, timeout};

use super::{Attempt, SHORT_BYTES, over_time};
use crate::admission::{COPIES, on_own_thread};
use crate::cypher::{Failure, code};
use crate::operations::{Commit, LAST_PAUSE, to_write};

/// An older transaction is renewed before its commit, which takes one more round.
const RENEW_AFTER: Duration = Duration::from_secs(5);
/// Even a free lock takes a round trip, so a batch waits this long for its locks, however short its time for retries is.
const LEAST_LOCK_WAIT: Duration = Duration::from_secs(1);

/// A commit has failed.
pub struct Lost {
    pub failure: Failure,
    /// After a conflict, this has the attempt and the locks that it should queue for.
    pub conflict: Option<(Box<Attempt>, LockSet)>,
    /// A node that no longer exists, although a new relationship starts or ends there.
    deleted_node: Option<EntityId>,
}

impl From<Failure> for Lost {
    fn from(failure: Failure) -> Self {
        Lost {
            failure,
            conflict: None,
            deleted_node: None,
        }
    }
}

impl Attempt {
    /// Gives the client's bookmark. It runs to its end, also where its caller goes away.
    pub async fn commit(mut self: Box<Self>) -> Result<Timestamp, Lost> {
        if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
            return Err(over_time().into());
        }
        if self.changes.is_empty() && self.locking.locks.is_none() {
            return Ok(self.bookmark_of_reads());
        }
        let (admission, client, bytes) = (self.gateway.admission.clone(), self.client, self.changes.bytes());
        let commit = run_to_completion(async move {
            if bytes <= SHORT_BYTES {
                return self.write().await;
            }
            self.changes_grant = None;
            let _grant = admission
                .long_queries
                .take_with_thread(client.without_memory_limit(), bytes * COPIES / 2)
                .await
                .map_err(Failure::from)?;
            on_own_thread(self.write()).await
        });
        commit
            .await
            .map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))?
    }

    /// A driver replaces its bookmark by this one, so a read of an older snapshot must not take it back.
    fn bookmark_of_reads(&self) -> Timestamp {
        let bookmark = self.options.reading.bookmark;
        self.snapshot.map_or(bookmark, |snapshot| snapshot.at.max(bookmark))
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
        self.changes = changes;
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
        let written = run_to_completion(self.take_batch().write()).await;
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
            Err(Lost { failure, .. }) if on_failure.continues && failure.code != code::UNKNOWN_OUTCOME => {
                Ok(BatchOutcome::Failed(failure.message))
            }
            Err(Lost { failure, .. }) => Err(failure),
        }
    }

    /// Returns how much longer the present batch may wait for other transactions.
    fn time_for_retries(&mut self, on_failure: OnFailure) -> Duration {
        let since = self.first_batch_conflict.get_or_insert_with(Instant::now);
        on_failure
            .retry_for
            .map_or(Duration::MAX, |limit| limit.saturating_sub(since.elapsed()))
    }

    /// Moves the work so far into an attempt of its own.
    fn take_batch(&mut self) -> Box<Attempt> {
        let mut batch = Attempt::new(self.gateway.clone(), self.client, self.options, self.activity.clone());
        mem::swap(&mut batch.opened, &mut self.opened);
        batch.snapshot = self.snapshot.take();
        batch.read_set = mem::take(&mut self.read_set);
        batch.changes = mem::take(&mut self.changes);
        batch.locking = mem::take(&mut self.locking);
        batch.locking.note_writer(self.running().inputs.statement.fingerprint);
        batch
    }

    /// Commits a batch of `IN CONCURRENT TRANSACTIONS` on a thread of its own. Returns false if the batch needs locks.
    pub(super) fn start_commit(&mut self, changes: Changes) -> Result<bool, Failure> {
        self.changes = changes;
        if self.locking.locks.is_some() || self.wanted_locks()?.is_some() {
            self.forget_work();
            return Ok(false);
        }
        let batch = self.take_batch();
        let written = async move { batch.write().await.map_err(|lost| lost.failure) };
        self.started_commits.push_back(tokio::spawn(on_own_thread(written)));
        Ok(true)
    }

    /// Returns whether the oldest started batch is committed. If not, it runs again, and meets a lasting failure then.
    pub(super) async fn finish_commit(&mut self) -> Result<bool, Failure> {
        let oldest = self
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

    async fn write(mut self: Box<Self>) -> Result<Timestamp, Lost> {
        if let Some(locks) = self.locking.locks.as_ref().filter(|_| self.locking.is_promised) {
            locks.confirm_explicit().await.map_err(Failure::from)?;
        }
        let (mutation, schema, claims) = self.mutation().await?;
        self.gateway.check_fits_into_batch(&mutation)?;
        let _pending = self.gateway.admit_entities(&mutation, &schema).await?;
        let written = Vec::from_iter(mutation.writes.keys().cloned());
        let (mut writes, conditions, _) = to_write(
            mutation,
            Commit {
                slot: None,
                place: None,
                schema_version: schema.version,
                format: self.gateway.schemas.record_format(),
            },
        )
        .map_err(Failure::from)?;
        let has_claims = !claims.is_empty();
        writes.conditions.extend(claims);
        self.claims_unread = false;
        let error = match self.send(writes, &schema).await {
            Ok(bookmark) => {
                self.locking.release().await;
                return Ok(bookmark);
            }
            Err(error) => error,
        };
        let deleted_node = match &error {
            // The next attempt reads the value, and reports who holds it.
            CommitError::ConditionFailed(_) if has_claims => return Err(Failure::from(error).into()),
            CommitError::ConditionFailed(key) => conditions.iter().find(|end| end.key == *key).map(|end| end.id),
            CommitError::Conflict(_) | CommitError::Locked => None,
            _ => return Err(Failure::from(error).into()),
        };
        let wanted = self.read_set.locks_for_writing(&written);
        Err(Lost {
            failure: error.into(),
            conflict: Some((self, wanted)),
            deleted_node,
        })
    }

    async fn send(&mut self, writes: Writes, schema: &Schema) -> Result<Timestamp, CommitError> {
        if writes.writes.is_empty() && writes.conditions.is_empty() {
            return Ok(self.bookmark_of_reads());
        }
        let coordinator = &self.gateway.coordinator;
        let holder = self.locking.locks.as_ref().map(Locks::holder);
        let checks_fence = !writes.writes.is_empty() && self.gateway.schemas.level() >= LEVEL_OF_FENCED_DROPS;
        let mut transaction = match self.snapshot {
            Some(snapshot) if checks_fence => coordinator.resume(snapshot.at, self.read_set.spans_to_refresh(schema)),
            Some(snapshot) => coordinator.resume(snapshot.at, self.read_set.spans()),
            None if holder.is_some() || writes.size_bytes() > SHORT_BYTES => coordinator.begin(),
            None => return coordinator.commit_shared(writes, Durability::Quorum).await,
        };
        transaction.commit_under(holder);
        if self.gateway.schemas.level() >= LEVEL_OF_LARGE_TRANSACTIONS {
            self.gateway.allow_pieces(&mut transaction, self.read_set.key_count());
        }
        if self.opened.elapsed() > RENEW_AFTER {
            transaction.renew(&writes).await?;
        }
        transaction.commit(writes).await
    }
}
