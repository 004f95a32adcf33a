//! Reads from one view of a local replica, for participants and coordinators alike. Nothing here waits or sends.

pub mod cached;
pub mod evaluate;
mod search;

use std::sync::Arc;

use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_state::store::{Read as View, Scope};

use crate::latch::LatchedKeys;
use crate::message::span_of;

/// A view of a local replica that is complete at the snapshot of a query, except for some latched keys.
///
/// The view and its node cache can be reached only by naming the keys, so that no read can forget the exception.
pub struct CompleteView {
    view: Box<dyn View + Send + Sync>,
    latched: Arc<LatchedKeys>,
}

impl CompleteView {
    pub fn new(view: Box<dyn View + Send + Sync>, latched: Arc<LatchedKeys>) -> Self {
        CompleteView { view, latched }
    }

    /// Returns none if the leader has to answer this read.
    pub fn for_read(&self, read: &Read) -> Option<&dyn View> {
        let is_complete = self.latched.is_empty() || !self.latched.overlaps(&span_of(read));
        is_complete.then_some(self.view.as_ref() as &dyn View)
    }

    /// Returns none if the leader has to answer a read of the keys with this prefix.
    pub fn for_prefix(&self, prefix: &[u8]) -> Option<&dyn View> {
        (!self.latched.overlaps_prefix(prefix)).then_some(self.view.as_ref() as &dyn View)
    }

    /// Makes later reads of these subjects faster.
    pub fn prefetch(&self, scope: Scope, subjects: &[u8], subject_bytes: usize) {
        self.view.prefetch_extracts(scope, subjects, subject_bytes);
    }
}

/// What a read found.
pub struct Found {
    pub answer: Answer,
    /// When the newest of all that was looked at was committed, deletions included.
    pub since: Timestamp,
    /// An undecided transaction is in the way, so the answer is none.
    pub is_blocked: bool,
    /// Pages that were read for what could have been kept and was not: each took as long as a range.
    pub cold_pages: usize,
}
