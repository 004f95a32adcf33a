//! Reads from one view of a local replica, for participants and coordinators alike. Nothing here waits or sends.

pub mod cached;
mod columns;
pub mod evaluate;
pub mod fetch;
mod incidence;
pub mod large_values;
mod search;
mod summaries;

use std::sync::Arc;

use bytes::Bytes;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_state::store::{Extract, Pairs, Read as View, Scope, StoreError};

use crate::latch::LatchedKeys;
use crate::message::span_of;

/// A view of a local replica, or a cache of a remote one, that is complete at the snapshot of a query, except for some latched keys.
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

    /// See [`cached::halves_to_complete`]. This says nothing about the keys of the list, so latches do not matter.
    pub fn halves_to_complete(&self, prefix: &[u8]) -> Option<usize> {
        cached::halves_to_complete(self.view.as_ref(), prefix)
    }

    /// Makes later reads of these subjects faster.
    pub fn prefetch(&self, scope: Scope, subjects: &[u8], subject_bytes: usize) {
        self.view.prefetch_extracts(scope, subjects, subject_bytes);
    }
}

/// Holds extracts of partitions whose keys are on other members.
pub trait ExtractSource {
    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract>;

    fn prefetch(&self, _scope: Scope, _subjects: &[u8], _length: usize) {}
}

/// A view for a [`CacheReader`](cached::CacheReader) that loads nothing.
#[derive(Default)]
pub struct OnlyExtracts<S>(pub S);

const NO_KEYS: &str = "the keys of this partition are on other members";

impl<S: ExtractSource> View for OnlyExtracts<S> {
    fn get(&self, _: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Err(StoreError::new(NO_KEYS))
    }

    fn scan<'a>(&'a self, _: &[u8], _: &[u8]) -> Result<Pairs<'a>, StoreError> {
        Err(StoreError::new(NO_KEYS))
    }

    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
        self.0.extract(scope, subject)
    }

    fn prefetch_extracts(&self, scope: Scope, subjects: &[u8], length: usize) {
        self.0.prefetch(scope, subjects, length);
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
