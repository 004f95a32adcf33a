//! Commits the changes of an attempt, or those of one batch of `IN TRANSACTIONS`.

use std::time::Duration;

use kotoba_graph::id::EntityId;
use kotoba_graph::schema::Schema;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Op;
use kotoba_state::meta::{LEVEL_OF_FENCED_DROPS, LEVEL_OF_LARGE_TRANSACTIONS};
use kotoba_transaction::completion::run_to_completion;
use kotoba_transaction::lock::{LockSet, Locks};
use kotoba_transaction::{CommitError, Durability, Writes};
use tokio::time::Instant;

use super::triggers::Written;
use super::{Attempt, SHORT_BYTES, over_time};
use crate::admission::{COPIES, on_own_thread};
use crate::cypher::{Failure, code};
use crate::operations::{Commit, to_write};

/// An older transaction is renewed before its commit, which takes one more round.
const RENEW_AFTER: Duration = Duration::from_secs(5);

/// A commit has failed.
pub struct Lost {
    pub failure: Failure,
    /// After a conflict, this has the attempt and the locks that it should queue for.
    pub conflict: Option<(Box<Attempt>, LockSet)>,
    /// A node that no longer exists, although a new relationship starts or ends there.
    pub deleted_node: Option<EntityId>,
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
    /// Returns the client's bookmark. It runs to its end even if its caller goes away. [`Self::before_commit`] must come first.
    pub async fn commit(self: Box<Self>) -> Result<Timestamp, Lost> {
        if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
            return Err(over_time().into());
        }
        if self.has_nothing_to_commit() {
            return Ok(self.bookmark_of_reads());
        }
        let commit = run_to_completion(async move { Ok(self.write_within_budget().await?.finish().await) });
        commit
            .await
            .map_err(|error| Failure::new(code::UNKNOWN_OUTCOME, error))?
    }

    pub(super) fn has_nothing_to_commit(&self) -> bool {
        self.transaction.changes.is_empty() && self.locking.locks.is_none() && self.follow_up.is_none()
    }

    async fn write_within_budget(mut self: Box<Self>) -> Result<Written, Lost> {
        let (admission, client) = (self.gateway.admission.clone(), self.client);
        let bytes = self.transaction.changes.bytes();
        if bytes <= SHORT_BYTES {
            return self.write().await;
        }
        self.transaction.changes_grant = None;
        let _grant = admission
            .long_queries
            .take_with_thread(client.without_memory_limit(), bytes * COPIES / 2)
            .await
            .map_err(Failure::from)?;
        on_own_thread(self.write()).await
    }

    /// A driver replaces its bookmark by this one, so a read of an older snapshot must not take it back.
    fn bookmark_of_reads(&self) -> Timestamp {
        let bookmark = self.options.reading.bookmark;
        self.transaction
            .snapshot
            .map_or(bookmark, |snapshot| snapshot.at.max(bookmark))
    }

    pub(super) async fn write(mut self: Box<Self>) -> Result<Written, Lost> {
        if let Some(locks) = self.locking.locks.as_ref().filter(|_| self.locking.is_promised) {
            locks.confirm_explicit().await.map_err(Failure::from)?;
        }
        // Without rules, the transaction has neither changes nor locks.
        let Some(rules) = self.transaction.rules.take() else {
            if !self.transaction.changes.is_empty() {
                return Err(Failure::new(code::BROKEN, "the commit has not chosen its schema").into());
            }
            let bookmark = self.bookmark_of_reads();
            return Ok(self.written(None, bookmark));
        };
        let schema = rules.schema.clone();
        let progress = match self.activity.duty {
            Some(_) => Box::pin(self.progress_of_duty(&schema)).await?,
            None => None,
        };
        let (mutation, claims) = self.mutation(&schema).await?;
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
        writes.writes.extend(progress.map(|(key, value)| (key, Op::Put(value))));
        writes.author = self.gateway.recorded_author(|| self.activity.author());
        self.claims_unread = false;
        let error = match self.send(writes, &schema).await {
            Ok(bookmark) => {
                self.locking.release().await;
                return Ok(self.written(Some(rules), bookmark));
            }
            Err(error) => error,
        };
        let deleted_node = match &error {
            // The next attempt reads the value, and reports who holds it.
            CommitError::ConditionFailed(_) if has_claims => return Err(Failure::from(error).into()),
            CommitError::ConditionFailed(key) => conditions.iter().find(|end| end.key == *key).map(|end| end.id),
            CommitError::Conflict(_) | CommitError::Locked => None,
            _ => {
                let failure = Failure::from(error);
                if let Some(follow_up) = self
                    .follow_up
                    .as_ref()
                    .filter(|_| failure.code == code::UNKNOWN_OUTCOME)
                {
                    follow_up.report_loss(&failure);
                }
                return Err(failure.into());
            }
        };
        let wanted = self.transaction.read_set.locks_for_writing(&written);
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
        let mut transaction = match self.transaction.snapshot {
            Some(snapshot) if checks_fence => {
                coordinator.resume(snapshot.at, self.transaction.read_set.spans_to_refresh(schema))
            }
            Some(snapshot) => coordinator.resume(snapshot.at, self.transaction.read_set.spans()),
            None if holder.is_some() || writes.size_bytes() > SHORT_BYTES => coordinator.begin(),
            None => return coordinator.commit_shared(writes, Durability::Quorum).await,
        };
        transaction.commit_under(holder);
        if self.gateway.schemas.level() >= LEVEL_OF_LARGE_TRANSACTIONS {
            self.gateway
                .allow_pieces(&mut transaction, self.transaction.read_set.key_count());
        }
        if self.transaction.opened.elapsed() > RENEW_AFTER {
            transaction.renew(&writes).await?;
        }
        transaction.commit(writes).await
    }
}
