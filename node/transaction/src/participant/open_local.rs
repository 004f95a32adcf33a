//! Opens a local replica for one query, and gives followers their read index.
//! Why such reads are current: `coordinator/optimistic_snapshot.rs`.

use kotoba_state::ids::Timestamp;
use kotoba_state::kv as state;

use super::PartitionLeader;
use crate::view::{Freshness, ReplicaView};

impl PartitionLeader {
    /// Opens this replica to read at an issued timestamp, or the present; none where something would have to be waited for.
    pub fn open(&self, at: Timestamp) -> Option<ReplicaView> {
        let leadership = self.group.leadership();
        let freshness = match leadership.leading {
            // In this order: a commit that was in flight is in the view, as it is behind the latches.
            true => {
                let is_free = self.latches.are_free(leadership.term).unwrap_or(false);
                (is_free && self.group.is_covered_by_lease()).then_some(Freshness::Current)?
            }
            false => Freshness::AppliedTo(self.group.applied_index()),
        };
        let view = self.group.view().ok()?;
        if leadership.leading {
            self.note_seen(at);
        }
        let keeps_all = state::version_floor(view.as_ref()).ok()? <= at;
        (keeps_all && !state::has_ended(view.as_ref()).ok()?).then_some(ReplicaView { view, freshness })
    }

    /// The index up to which all is applied that was acknowledged before this call, or has a timestamp that was issued before; none
    /// where this replica does not lead. Nothing is said while a commit is under way, on whatever keys: the reader does not know
    /// yet which it will read.
    pub async fn read_index(&self, at_least: Timestamp) -> Option<u64> {
        let term = self.leading_term().ok()?;
        if !self.latches.are_free(term).ok()? {
            return None;
        }
        self.group.lease_barrier().await.ok()?;
        self.note_seen(at_least);
        Some(self.group.applied_index())
    }
}
