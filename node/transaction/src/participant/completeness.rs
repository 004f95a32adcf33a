//! Tracks up to which timestamp a replica is complete, whether it leads or follows.
//!
//! A replica is complete at T for a key if it has a version or an intent for every write of that key that commits at or below T.
//! Suppose that the leader is asked after T was issued. It copies its latched keys, and then reads its applied index. Every
//! replica that has applied this read index is complete at T for all other keys, because a commit latches before it takes its
//! timestamp. The model checks this in the scenarios `local*` and `latched*`.
//!
//! A query at an optimistic snapshot does not know T. It needs a read index that was asked for after it began.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kotoba_state::ids::Timestamp;
use kotoba_state::kv as state;

use super::{PartitionLeader, failure};
use crate::latch::LatchedKeys;
use crate::message::Failure;
use crate::view::CompleteView;

/// The leader waits so long for commits, and a follower so long for log entries.
const MAX_WAIT: Duration = Duration::from_millis(10);

/// This orders the beginnings of queries and the requests for read indexes within the process.
static MOMENTS: AtomicU64 = AtomicU64::new(1);

/// The commits that a reader must see, or that a read index covers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Horizon {
    /// It includes all commits at or below this timestamp.
    pub at: Timestamp,
    /// It also includes all commits whose timestamps were issued before this moment.
    moment: u64,
}

impl Horizon {
    pub fn at(at: Timestamp) -> Self {
        Horizon { at, moment: 0 }
    }

    /// Returns the horizon of everything that was issued so far. The timestamp must be among that.
    pub fn now(at: Timestamp) -> Self {
        let moment = MOMENTS.fetch_add(1, Ordering::SeqCst);
        Horizon { at, moment }
    }

    pub fn covers(self, other: Horizon) -> bool {
        self.at >= other.at && self.moment >= other.moment
    }
}

/// A leader's applied index, and the keys whose commits it may lack.
#[derive(Clone, Debug, Default)]
pub struct ReadIndex {
    pub index: u64,
    pub latched: Arc<LatchedKeys>,
}

/// A read index and the horizon for which it holds. The parts of two answers must never be combined.
#[derive(Clone, Default)]
struct Answer {
    horizon: Horizon,
    read_index: ReadIndex,
}

/// The answers with the newest horizons.
///
/// An answer that comes with a timestamp can have a higher timestamp than one that was requested later. Neither covers the other,
/// and queries wait for each, so both are kept.
#[derive(Default)]
struct Newest {
    by_timestamp: Answer,
    by_moment: Answer,
}

impl Newest {
    fn add(&mut self, answer: &Answer) {
        let timestamp_first = |answer: &Answer| (answer.horizon.at, answer.horizon.moment);
        let moment_first = |answer: &Answer| (answer.horizon.moment, answer.horizon.at);
        if timestamp_first(answer) > timestamp_first(&self.by_timestamp) {
            self.by_timestamp.clone_from(answer);
        }
        if moment_first(answer) > moment_first(&self.by_moment) {
            self.by_moment.clone_from(answer);
        }
    }

    fn both(&self) -> impl Iterator<Item = &Answer> {
        [&self.by_moment, &self.by_timestamp].into_iter()
    }

    fn covering(&self, needed: Horizon) -> Option<&Answer> {
        self.both().find(|answer| answer.horizon.covers(needed))
    }
}

#[derive(Default)]
pub struct Completeness {
    /// This replica had not applied the indexes of these answers when they arrived.
    pending: Newest,
    /// This replica has applied the indexes of these answers.
    reached: Newest,
    /// These are applied too, and have no latched keys. They keep a long query from being delayed by later commits.
    reached_for_all_keys: Newest,
}

impl Completeness {
    fn note(&mut self, answer: &Answer, applied_index: u64) {
        if answer.read_index.index > applied_index {
            return self.pending.add(answer);
        }
        self.reached.add(answer);
        if answer.read_index.latched.is_empty() {
            self.reached_for_all_keys.add(answer);
        }
    }

    /// Returns a pending answer that no reached one covers, and whose index has been applied by now.
    fn newly_reached(&self, applied_index: impl Fn() -> u64) -> Option<Answer> {
        let is_new = |answer: &&Answer| {
            self.reached.covering(answer.horizon).is_none() && answer.read_index.index <= applied_index()
        };
        self.pending.both().find(is_new).cloned()
    }
}

impl PartitionLeader {
    /// Returns a read index for all timestamps that were issued before this call, or none if this replica does not lead.
    pub(super) async fn read_index(&self, at_least: Timestamp) -> Option<ReadIndex> {
        let term = self.leading_term().ok()?;
        let latched = self.latches.latched_keys(term).ok()?;
        self.group.lease_barrier().await.ok()?;
        self.finish_read_index(term, latched, at_least)
    }

    /// Does the same as `read_index` if that needs no message.
    pub fn read_index_by_lease(&self, at_least: Timestamp) -> Option<ReadIndex> {
        let term = self.leading_term().ok()?;
        let latched = self.latches.latched_keys(term).ok()?;
        self.group.is_covered_by_lease().then_some(())?;
        self.finish_read_index(term, latched, at_least)
    }

    /// Returns an index that holds for all keys, or none if the commits in flight take too long.
    pub(super) async fn read_index_after_commits(&self, at_least: Timestamp) -> Result<Option<u64>, Failure> {
        let term = self.leading_term()?;
        if self.latches.wait_for_all_earlier(term, MAX_WAIT).await.is_err() {
            return Ok(None);
        }
        self.group.lease_barrier().await.map_err(failure)?;
        let read_index = self.finish_read_index(term, Arc::default(), at_least);
        Ok(read_index.map(|read_index| read_index.index))
    }

    /// The latches must have been examined in this term, and the leadership must have been proven after that.
    fn finish_read_index(&self, term: u64, latched: Arc<LatchedKeys>, at_least: Timestamp) -> Option<ReadIndex> {
        self.note_seen(at_least);
        let index = self.group.applied_index();
        (self.leading_term() == Ok(term)).then_some(ReadIndex { index, latched })
    }

    fn completeness(&self) -> MutexGuard<'_, Completeness> {
        let mut known = self.completeness.lock().unwrap_or_else(PoisonError::into_inner);
        for _ in 0..2 {
            let Some(answer) = known.newly_reached(|| self.group.applied_index()) else {
                break;
            };
            known.note(&answer, answer.read_index.index);
        }
        known
    }

    /// The horizon must have been taken before the leader was asked.
    pub fn note_read_index(&self, horizon: Horizon, read_index: ReadIndex) {
        let answer = Answer { horizon, read_index };
        self.completeness().note(&answer, self.group.applied_index());
    }

    /// Returns whether a query has to ask for a read index before it can open this replica.
    pub(crate) fn needs_read_index(&self, needed: Horizon) -> bool {
        if self.group.leadership().leading && self.group.is_covered_by_lease() {
            return false;
        }
        let known = self.completeness();
        known.reached.covering(needed).is_none() && known.pending.covering(needed).is_none()
    }

    pub(crate) fn has_reached(&self, needed: Horizon) -> bool {
        self.completeness().reached.covering(needed).is_some()
    }

    /// Waits a moment until a read index that this replica has been told for this horizon is applied.
    pub(crate) async fn catch_up(&self, needed: Horizon) {
        let pending = self.completeness().pending.covering(needed).cloned();
        if let Some(pending) = pending {
            self.reach_read_index(pending.horizon, pending.read_index).await;
        }
    }

    /// Waits a moment until this read index is applied, and remembers it.
    pub(crate) async fn reach_read_index(&self, horizon: Horizon, read_index: ReadIndex) {
        let deadline = Instant::now() + MAX_WAIT;
        self.group.wait_applied(read_index.index, deadline).await;
        self.note_read_index(horizon, read_index);
    }

    /// Returns the keys for which this replica may be incomplete at a horizon, or none if nothing is known.
    fn incomplete_keys(&self, needed: Horizon) -> Option<Arc<LatchedKeys>> {
        let remembered = {
            let known = self.completeness();
            let answer = [&known.reached_for_all_keys, &known.reached]
                .into_iter()
                .filter_map(|newest| newest.covering(needed))
                .find(|answer| answer.read_index.index <= self.group.applied_index());
            answer.map(|answer| answer.read_index.latched.clone())
        };
        if remembered.as_ref().is_some_and(|latched| latched.is_empty()) {
            return remembered;
        }
        let Some(own) = self.read_index_by_lease(needed.at) else {
            return remembered;
        };
        let latched = own.latched.clone();
        self.note_read_index(needed, own);
        Some(latched)
    }

    /// Returns a view if this replica is known to be complete up to a horizon, and still has the versions there.
    pub(crate) fn open_complete(&self, needed: Horizon, may_be_closed: bool) -> Option<CompleteView> {
        let snapshot = needed.at;
        let incomplete = self.incomplete_keys(needed);
        if incomplete.is_none() && !may_be_closed {
            return None;
        }
        let view = self.group.view().ok()?;
        let is_complete = incomplete.as_ref().is_some_and(|latched| latched.is_empty());
        let is_closed = may_be_closed && !is_complete && state::closed_ts(view.as_ref()).ok()? >= snapshot;
        let latched = if is_closed { Arc::default() } else { incomplete? };
        let keeps_all = state::version_floor(view.as_ref()).ok()? <= snapshot;
        (keeps_all && state::closure(view.as_ref()).ok()?.is_none()).then(|| CompleteView::new(view, latched))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_index_that_comes_with_a_timestamp_and_one_that_was_requested_later_do_not_replace_each_other() {
        let with_timestamp = Horizon::now(Timestamp(100));
        let optimistic_query = Horizon::now(Timestamp(90));
        let requested = Horizon::now(Timestamp(90));
        for horizons in [[with_timestamp, requested], [requested, with_timestamp]] {
            let mut known = Completeness::default();
            for horizon in horizons {
                let read_index = ReadIndex::default();
                known.note(&Answer { horizon, read_index }, 0);
            }
            assert!(known.reached.covering(optimistic_query).is_some());
            assert!(known.reached.covering(Horizon::at(Timestamp(100))).is_some());
            assert!(known.reached.covering(Horizon::now(Timestamp(90))).is_none());
        }
    }
}
