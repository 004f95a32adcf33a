//! Serves advisory locks, and keeps other commits away from the locked keys.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard, PoisonError};

use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{self as state, Key, Op, RefreshOutcome, Span, TxnHead, TxnId};
use tokio::time::{Instant, timeout_at};

use super::commit::WRITE_WAIT;
use super::small::Size;
use super::{PartitionLeader, failure};
use crate::lock::{LockHolder, LockReply, LockRequest, LockTable, RENEW_INTERVAL, Renewal, Turn};
use crate::message::Failure;

impl PartitionLeader {
    pub(super) async fn lock(&self, mut request: LockRequest) -> Result<LockReply, Failure> {
        if !request.locks.explicit.is_empty() {
            // A leader that was replaced must not let a second client into a critical section.
            self.group.lease_barrier().await.map_err(failure)?;
        }
        if !self.lock_table()?.enqueue(&request, Instant::now()) {
            return Err(Failure::Busy("it has too many locks".to_owned()));
        }
        let deadline = Instant::now() + request.wait.min(RENEW_INTERVAL);
        loop {
            let turn = self.lock_table()?.try_grant(request.owner);
            match turn {
                Turn::Granted => break,
                Turn::Dropped => {
                    return Ok(LockReply::Waiting {
                        blocker: None,
                        chain: Vec::new(),
                    });
                }
                Turn::Waits { blocker, chain, .. } if Instant::now() >= deadline => {
                    return Ok(LockReply::Waiting {
                        blocker: Some(blocker),
                        chain,
                    });
                }
                Turn::Waits { released, .. } => drop(timeout_at(deadline, released.cancelled()).await),
            }
            // The transaction that was in the way has probably written the keys.
            request.snapshot = None;
        }
        let spans = Arc::from(request.locks.into_spans());
        self.wait_for_commits(request.owner, &spans).await?;
        let is_unchanged = match request.snapshot {
            Some(snapshot) => self.is_unchanged(request.owner, snapshot, spans).await?,
            None => false,
        };
        Ok(LockReply::Granted { is_unchanged })
    }

    /// Waits a while for the commits that began before the lock was granted, so that the owner's next snapshot contains them.
    async fn wait_for_commits(&self, owner: TxnId, spans: &Arc<[Span]>) -> Result<(), Failure> {
        let deadline = Instant::now() + WRITE_WAIT;
        let _ = self
            .latches
            .wait_for_earlier(self.leading_term()?, spans, WRITE_WAIT)
            .await;
        let view = self.group.view().map_err(failure)?;
        if !state::has_intents(view.as_ref()).map_err(|error| Failure::Broken(error.to_string()))? {
            return Ok(());
        }
        let (size, spans) = (Size::of_spans(0, spans.iter()), spans.clone());
        let intents = self
            .look_at(size, move || state::foreign_intents(view.as_ref(), owner, &spans))
            .await?;
        self.wait_for_intents_of(intents.into_iter().map(|met| met.key).collect(), deadline)
            .await
            .map(drop)
    }

    async fn is_unchanged(&self, owner: TxnId, snapshot: Timestamp, spans: Arc<[Span]>) -> Result<bool, Failure> {
        let view = self.group.view().map_err(failure)?;
        let head = TxnHead {
            txn: owner,
            start_ts: snapshot,
            primary: Key::new(),
            deadline_ms: 0,
        };
        let size = Size::of_spans(0, spans.iter());
        let look = move || state::refresh(view.as_ref(), &head, Timestamp(u64::MAX), &spans, &[]);
        Ok(self.look_at(size, look).await? == RefreshOutcome::Unchanged)
    }

    /// Returns the number of explicit locks that the owner still has.
    pub(super) async fn renew_locks(&self, renewal: Renewal) -> Result<usize, Failure> {
        let explicit = self.lock_table()?.renew(renewal, Instant::now());
        if explicit > 0 {
            self.group.lease_barrier().await.map_err(failure)?;
        }
        Ok(explicit)
    }

    /// A commit never waits for a lock, because the lock's owner may be waiting for that commit's intents.
    pub(super) fn check_locks(&self, writer: Option<LockHolder>, writes: &BTreeMap<Key, Op>) -> Result<(), Failure> {
        if self.lock_table()?.forbids(writer, writes.keys()) {
            return Err(Failure::Locked);
        }
        Ok(())
    }

    fn lock_table(&self) -> Result<MutexGuard<'_, LockTable>, Failure> {
        let term = self.leading_term()?;
        let mut table = self.locks.lock().unwrap_or_else(PoisonError::into_inner);
        table.expire(term, Instant::now());
        Ok(table)
    }
}
