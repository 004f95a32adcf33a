//! A partition's part in the change stream.

use kotoba_graph::sound;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{
    ChangePlace, Known, Recording, Span, changes_at, last_change, slot_key, unrecorded, version_floor,
};
use kotoba_state::store::{Read as View, StoreError};

use super::small::Size;
use super::{PartitionLeader, failure};
use crate::message::{Failure, Reply};
use crate::view::evaluate::Evaluated;
use crate::view::large_values::joined_at;

const MAX_PAGE_BYTES: usize = 1 << 20;

impl PartitionLeader {
    pub(super) async fn read_changes(
        &self,
        stream: u64,
        from: ChangePlace,
        snapshot: Timestamp,
        max_bytes: usize,
    ) -> Result<Reply, Failure> {
        // A stale read is wrong once, but a change that is missed is missed for ever. So the lease is not trusted here.
        self.group.read_barrier().await.map_err(failure)?;
        let look = move |view: &dyn View, known: &Known| {
            if Recording::load(view)?.stream != stream {
                return Ok(Evaluated::Answers(None));
            }
            if from.commit_ts <= version_floor(view)? {
                return Ok(Evaluated::TooOld);
            }
            // Asking about a decided transaction also resolves it, which gives it its change rows.
            let unrecorded = unrecorded(view, snapshot, known)?;
            if !unrecorded.is_empty() {
                return Ok(Evaluated::Blocked(unrecorded));
            }
            // No intent is in the way any more.
            let join = |key: &[u8], at, record| joined_at(view, (key, record), at, known, &mut Vec::new());
            let page = changes_at(view, &from, snapshot, max_bytes.min(MAX_PAGE_BYTES), join)?;
            for change in &page.changes {
                for record in [&change.before, &change.after].into_iter().flatten() {
                    sound::check(change.place.key(), record).map_err(StoreError::new)?;
                }
            }
            Ok(Evaluated::Answers(Some(page)))
        };
        self.look(snapshot, &[self.all_keys()], Size::Large, look)
            .await
            .map(Reply::Changes)
    }

    /// Follows the rules of a page of changes, because a consumer that continues from too early a position repeats changes.
    pub(super) async fn read_last_change(&self, snapshot: Timestamp) -> Result<Reply, Failure> {
        self.group.read_barrier().await.map_err(failure)?;
        let look = move |view: &dyn View, known: &Known| {
            let unrecorded = unrecorded(view, snapshot, known)?;
            if !unrecorded.is_empty() {
                return Ok(Evaluated::Blocked(unrecorded));
            }
            last_change(view, snapshot).map(Evaluated::Answers)
        };
        self.look(snapshot, &[self.all_keys()], Size::Large, look)
            .await
            .map(Reply::LastChange)
    }

    fn all_keys(&self) -> Span {
        let (first, last) = self.partitions.slots_of(self.partition);
        Span::Range {
            from: slot_key(first, &[]),
            to: slot_key(last + 1, &[]),
        }
    }

    pub(super) async fn read_floor(&self) -> Result<Reply, Failure> {
        self.leading_term()?;
        let view = self.group.view().map_err(failure)?;
        let floor = self.look_at(Size::Small, move || version_floor(view.as_ref())).await?;
        Ok(Reply::Floor(floor))
    }
}
