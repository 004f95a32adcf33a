//! Tracks up to which timestamp a replica is complete, whether it leads or follows.
//!
//! A replica is complete at T if it has a version or an intent for every write that commits at or below T. Suppose that the
//! leader is asked after T was issued, and that the latches which it held then are gone. Its applied index is then a read index
//! for T: every replica that has applied that index is complete at T. The model checks this in the scenarios `local*`.
//!
//! A statement at an optimistic snapshot does not know T. It needs a read index that was asked for after it began.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kotoba_state::ids::Timestamp;
use kotoba_state::kv as state;
use kotoba_state::store::Read as View;

use super::{PartitionLeader, failure};
use crate::message::Failure;

/// The leader waits so long for commits, and a follower so long for log entries.
const MAX_WAIT: Duration = Duration::from_millis(10);

/// This orders the beginnings of statements and the requests for read indexes within the process.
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

#[derive(Clone, Copy, Default)]
struct ReadIndex {
    horizon: Horizon,
    index: u64,
}

impl ReadIndex {
    fn merge(&mut self, other: ReadIndex) {
        if !self.horizon.covers(other.horizon) {
            self.horizon.at = self.horizon.at.max(other.horizon.at);
            self.horizon.moment = self.horizon.moment.max(other.horizon.moment);
            self.index = self.index.max(other.index);
        }
    }
}

#[derive(Default)]
pub struct Completeness {
    /// The newest read index that this replica has applied.
    reached: ReadIndex,
    newest: ReadIndex,
}

impl PartitionLeader {
    pub(super) async fn read_index_after_commits(&self, at_least: Timestamp) -> Result<Option<u64>, Failure> {
        let term = self.leading_term()?;
        if self.latches.wait_for_all_earlier(term, MAX_WAIT).await.is_err() {
            return Ok(None);
        }
        self.group.lease_barrier().await.map_err(failure)?;
        self.note_seen(at_least);
        Ok((self.leading_term()? == term).then(|| self.group.applied_index()))
    }

    fn completeness(&self) -> MutexGuard<'_, Completeness> {
        let mut known = self.completeness.lock().unwrap_or_else(PoisonError::into_inner);
        if !known.reached.horizon.covers(known.newest.horizon) && known.newest.index <= self.group.applied_index() {
            known.reached = known.newest;
        }
        known
    }

    /// The horizon must have been taken before the leader was asked.
    pub(crate) fn note_read_index(&self, horizon: Horizon, index: u64) {
        self.completeness().newest.merge(ReadIndex { horizon, index });
    }

    pub(crate) fn has_read_index(&self, needed: Horizon) -> bool {
        self.completeness().newest.horizon.covers(needed)
    }

    /// Waits a moment until the newest read index is applied.
    pub(crate) async fn catch_up(&self) {
        let wanted = self.completeness().newest;
        self.group.wait_applied(wanted.index, Instant::now() + MAX_WAIT).await;
        let mut known = self.completeness();
        if wanted.index <= self.group.applied_index() {
            known.reached.merge(wanted);
        }
    }

    /// Returns a view if this replica is known to be complete up to a horizon, and still has the versions there.
    pub(crate) fn open_complete(&self, needed: Horizon, may_be_closed: bool) -> Option<Box<dyn View + Send + Sync>> {
        let snapshot = needed.at;
        let reached = self.completeness().reached;
        let mut is_complete = reached.horizon.covers(needed) && reached.index <= self.group.applied_index();
        if !is_complete
            && let Ok(term) = self.leading_term()
            && self.latches.are_free(term) == Ok(true)
            && self.group.is_covered_by_lease()
        {
            self.note_seen(snapshot);
            self.note_read_index(needed, self.group.applied_index());
            is_complete = true;
        }
        if !is_complete && !may_be_closed {
            return None;
        }
        let view = self.group.view().ok()?;
        let is_complete = is_complete || state::closed_ts(view.as_ref()).ok()? >= snapshot;
        let keeps_all = state::version_floor(view.as_ref()).ok()? <= snapshot;
        (is_complete && keeps_all && !state::has_ended(view.as_ref()).ok()?).then_some(view)
    }
}
