//! A pinned view of a replica's state.

use std::sync::Arc;

use bytes::Bytes;
use kotoba_cache::JournalView;
use kotoba_state::ids::Timestamp;
use kotoba_state::known_ranges::{KnownRange, RangeKind};
use kotoba_state::store::{Admit, Extract, Pairs, Read, Scope, SearchCache, StoreError};

use super::file::Applied;
use super::layers::Layers;
use super::pins::Pin;

/// The state as of one applied entry, for as long as it is held; clones share it. Reads may block on the disk.
///
/// It costs pages of the file that cannot be reused and memtables that cannot be freed while the replica goes on, so hold it
/// for seconds, not for hours.
#[derive(Clone)]
pub struct StateView {
    layers: Layers,
    applied: Arc<Applied>,
    _pin: Arc<Pin>,
}

impl StateView {
    /// Of the newest step, before another one may be published.
    pub(super) fn new(layers: Layers, applied: Arc<Applied>) -> Self {
        StateView {
            _pin: Arc::new(layers.pin()),
            layers,
            applied,
        }
    }

    /// Index of the last entry that this view contains; 0 where there is none.
    pub fn applied_index(&self) -> u64 {
        self.applied.end().saturating_sub(1)
    }

    /// Returns the keys that the steps up to this view have written.
    pub fn journal(&self) -> JournalView {
        self.layers.journal()
    }

    pub(crate) fn applied(&self) -> &Applied {
        &self.applied
    }

    /// All pairs, in key order.
    pub(crate) fn all(&self) -> Result<Pairs<'_>, StoreError> {
        self.layers.all()
    }
}

impl Read for StateView {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.layers.get(key)
    }

    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
        self.layers.scan(from, to)
    }

    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
        self.layers.extract(scope, subject)
    }

    fn search_cache(&self) -> Option<(&dyn SearchCache, u64)> {
        self.layers.search_cache()
    }

    fn prefetch_extracts(&self, scope: Scope, subjects: &[u8], length: usize) {
        self.layers.prefetch_extracts(scope, subjects, length);
    }

    fn next_known_range(&self, kind: RangeKind, from: &[u8], to: &[u8], up_to: Timestamp) -> Option<KnownRange> {
        self.layers.next_known_range(kind, from, to, up_to)
    }

    fn keep_known_range(&self, kind: RangeKind, range: KnownRange) {
        self.layers.keep_known_range(kind, range);
    }

    fn keep_extract(&self, scope: Scope, subject: &[u8], extract: Extract, admit: Admit) -> bool {
        self.layers.keep_extract(scope, subject, extract, admit)
    }

    fn start_of_last(&self, from: &[u8], to: &[u8], count: usize) -> Result<Option<Bytes>, StoreError> {
        self.layers.start_of_last(from, to, count)
    }
}
