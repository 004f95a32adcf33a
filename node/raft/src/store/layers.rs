//! The layers of a state, newest first: the memtable that is written to, the one on its way into the file, and the file.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::Peekable;
use std::ops::Bound;
use std::sync::{Arc, RwLock};

use bytes::Bytes;
use kotoba_cache::{Journal, JournalView, NodeCache};
use kotoba_state::ids::Timestamp;
use kotoba_state::known_ranges::{KnownRange, KnownRanges, RangeKind};
use kotoba_state::kv::{is_version, user_key_of};
use kotoba_state::store::{self, Admit, Extract, Pair, Pairs, Read, Scope, StoreError};

use super::error::StateError;
use super::file::StateFile;
use super::keys::PinnedKeys;
use super::memtable::{Below, Change, Memtable, Scan, Step};
use super::pins::Pin;
use super::search_cache::SearchCache;

/// The known ranges of a replica take at most this part of the size of the node cache, and at most so many bytes.
const KNOWN_RANGES_PART: usize = 64;
const MAX_KNOWN_RANGES_BYTES: usize = 8 << 20;
/// A panic could have left a range that a write should have cut.
const UNPOISONED: &str = "nothing panics while it holds the known ranges";

/// The state as of one step; clones share it.
#[derive(Clone)]
pub struct Layers {
    recent: Arc<Memtable>,
    /// Complete: nothing is written to it any more.
    frozen: Option<Arc<Memtable>>,
    base: Arc<Base>,
    cache: Arc<NodeCache>,
    journal: Arc<Journal>,
    search_cache: Arc<SearchCache>,
    known_ranges: Arc<RwLock<KnownRanges>>,
    step: Step,
}

/// The file as of its last checkpoint.
pub struct Base {
    // Before the file: a table of a closed database reads nothing.
    keys: PinnedKeys,
    spaces: Keyspaces,
    file: Arc<StateFile>,
}

/// What of a space is known without the file. Most spaces hold what lives for moments only, so that little of it ever comes to
/// the file, and what is not there need not be looked for.
enum Keyspace {
    /// All its keys.
    Few(BTreeSet<Vec<u8>>),
    Many,
}

/// Keys of a space that are kept in mind. In tests few, so that random ones meet spaces of both kinds.
const MANY: usize = if cfg!(test) { 4 } else { 4_096 };
/// What is read of a space to know whether it has few: a start would read megabytes of each, where values are long.
const MANY_BYTES: usize = 256 << 10;

/// By the first byte of a key; none holds nothing.
struct Keyspaces(BTreeMap<u8, Keyspace>);

impl Keyspaces {
    /// Those that had many keys have many still where none was deleted since, and are not counted anew.
    fn of(keys: &PinnedKeys, before: Option<(&Self, BTreeSet<u8>)>) -> Result<Self, StoreError> {
        let has_many_still = |space: u8| {
            before.as_ref().is_some_and(|(before, deleted_in)| {
                matches!(before.0.get(&space), Some(Keyspace::Many)) && !deleted_in.contains(&space)
            })
        };
        let mut spaces = BTreeMap::new();
        let mut from = Some(0);
        while let Some(first) = from
            && let Some(item) = keys.scan(&[first], Bound::Unbounded)?.next()
        {
            let found = item?.0.first().copied();
            let Some(space) = found else { break };
            let found = match has_many_still(space) {
                true => Keyspace::Many,
                false => Keyspace::of(keys, space)?,
            };
            spaces.insert(space, found);
            from = space.checked_add(1);
        }
        Ok(Keyspaces(spaces))
    }

    /// Whether the file may have a key.
    fn may_have(&self, key: &[u8]) -> bool {
        let Some(space) = key.first() else { return true };
        match self.0.get(space) {
            None => false,
            Some(Keyspace::Few(keys)) => keys.contains(key),
            Some(Keyspace::Many) => true,
        }
    }

    /// Whether the file may have a key in a range.
    fn may_have_any(&self, from: &[u8], to: Bound<&[u8]>) -> bool {
        let first = from.first().copied().unwrap_or(0);
        let last = match to {
            Bound::Included(to) | Bound::Excluded(to) => to.first().copied().unwrap_or(0),
            Bound::Unbounded => u8::MAX,
        };
        self.0.range(first..=last).any(|(_, space)| match space {
            Keyspace::Few(keys) => keys.range::<[u8], _>((Bound::Included(from), to)).next().is_some(),
            Keyspace::Many => true,
        })
    }
}

impl Keyspace {
    fn of(keys: &PinnedKeys, space: u8) -> Result<Self, StoreError> {
        let (mut few, mut bytes) = (BTreeSet::new(), 0);
        for item in keys.scan(&[space], Bound::Unbounded)? {
            let (key, value) = item?;
            let key = key.to_vec();
            if key.first() != Some(&space) {
                break;
            }
            bytes += key.len() + value.len();
            few.insert(key);
            if few.len() > MANY || bytes > MANY_BYTES {
                return Ok(Keyspace::Many);
            }
        }
        Ok(Keyspace::Few(few))
    }
}

impl Base {
    pub fn pin(file: Arc<StateFile>) -> Result<Arc<Self>, StateError> {
        Self::pin_with(None, file)
    }

    /// The same file behind a checkpoint of these changes.
    pub fn next(&self, changes: &Memtable, step: Step) -> Result<Arc<Self>, StateError> {
        let mut deleted_in = BTreeSet::new();
        changes.with_all(step, |changes| {
            for (key, change) in changes {
                if change.is_none() {
                    deleted_in.extend(key.first());
                }
            }
        });
        Self::pin_with(Some((&self.spaces, deleted_in)), self.file.clone())
    }

    fn pin_with(before: Option<(&Keyspaces, BTreeSet<u8>)>, file: Arc<StateFile>) -> Result<Arc<Self>, StateError> {
        let keys = file.keys()?;
        let spaces = Keyspaces::of(&keys, before).map_err(|source| StateError::of_read(&file.path(), source))?;
        Ok(Arc::new(Base { keys, spaces, file }))
    }

    pub fn file(&self) -> &Arc<StateFile> {
        &self.file
    }

    /// All pairs, in key order.
    pub fn all(&self) -> Result<Pairs<'_>, StoreError> {
        self.scan(&[], Bound::Unbounded)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        if !self.spaces.may_have(key) {
            return Ok(None);
        }
        self.keys.get(key)
    }

    fn scan(&self, from: &[u8], to: Bound<&[u8]>) -> Result<Pairs<'_>, StoreError> {
        if !self.spaces.may_have_any(from, to) {
            return Ok(Box::new(std::iter::empty()));
        }
        self.keys.scan(from, to)
    }
}

impl Layers {
    pub fn of_file(base: Arc<Base>) -> Self {
        let ranges_bytes = base.file.cache_budget().nodes().limit() / KNOWN_RANGES_PART;
        let known_ranges = KnownRanges::new(ranges_bytes.min(MAX_KNOWN_RANGES_BYTES));
        Layers {
            known_ranges: Arc::new(RwLock::new(known_ranges)),
            recent: Arc::default(),
            frozen: None,
            cache: NodeCache::new(base.file.cache_budget().nodes(), 0),
            journal: Journal::new(base.file.cache_budget().nodes()),
            search_cache: SearchCache::new(base.file.cache_budget()),
            base,
            step: 0,
        }
    }

    pub fn file(&self) -> &Arc<StateFile> {
        &self.base.file
    }

    pub fn base(&self) -> &Arc<Base> {
        &self.base
    }

    pub fn step(&self) -> Step {
        self.step
    }

    pub fn journal(&self) -> JournalView {
        self.journal.at(self.step)
    }

    /// The same at another step.
    pub fn at(&self, step: Step) -> Self {
        Layers { step, ..self.clone() }
    }

    pub fn put(&self, key: &[u8], change: Change, below: Below) {
        if let Some(user_key) = user_key_of(key) {
            self.cache.note_written(&user_key, self.step);
            self.search_cache.note_written(&user_key, self.step);
            // Removing a version leaves every range true, because the newest version of a key is removed last.
            if change.is_some() && is_version(key) {
                let mut ranges = self.known_ranges.write().expect(UNPOISONED);
                ranges.note_version(&user_key, self.step);
            }
            self.journal.note_written(user_key, self.step);
        }
        self.recent.put(self.step, key, change, below);
    }

    /// Empties the caches, which is cheaper than telling them of each key.
    pub fn put_all(&self, pairs: &[(&[u8], Bytes)]) {
        self.cache.note_all_written(self.step);
        self.search_cache.note_all_written(self.step);
        self.journal.note_all_written(self.step);
        self.known_ranges.write().expect(UNPOISONED).note_all_written(self.step);
        self.recent.put_all(self.step, pairs);
    }

    /// For the writer of this step: what it has written there already is not kept, and what it writes there later ends it.
    pub fn keep_extract_of_step_before(&self, scope: Scope, subject: &[u8], extract: Extract, admit: Admit) -> bool {
        self.cache.put(scope, subject, extract, self.step - 1, admit)
    }

    /// Whether only the file can tell that it does not have a key.
    pub fn must_look_for(&self, key: &[u8]) -> bool {
        self.base.spaces.may_have(key)
    }

    /// Keeps what is seen at this step from being forgotten.
    pub fn pin(&self) -> Pin {
        Pin::new(self.recent.clone(), self.step)
    }

    /// Lets go of changes that no reader sees at this step, at later ones, or where a view is pinned.
    pub fn forget_unseen(&self) {
        let frozen = self.frozen.as_deref();
        self.recent.forget_unseen(self.step, |key| {
            self.base.spaces.may_have(key) || frozen.is_some_and(|frozen| frozen.has(key))
        });
    }

    /// About how many bytes are not in the file.
    pub fn dirty_bytes(&self) -> usize {
        self.recent.bytes() + self.frozen.as_ref().map_or(0, |frozen| frozen.bytes())
    }

    /// Begins a memtable; the one before is complete and given back, to be written to the file.
    pub fn freeze(&mut self) -> Arc<Memtable> {
        let frozen = std::mem::take(&mut self.recent);
        self.frozen = Some(frozen.clone());
        frozen
    }

    /// The file has what was frozen; it may be another one.
    pub fn rebase(&mut self, base: Arc<Base>) {
        self.base = base;
        self.frozen = None;
    }

    /// All pairs, in key order.
    pub fn all(&self) -> Result<Pairs<'_>, StoreError> {
        self.merge(&[], Bound::Unbounded)
    }

    fn merge(&self, from: &[u8], to: Bound<&[u8]>) -> Result<Pairs<'_>, StoreError> {
        let mut pairs = self.base.scan(from, to)?;
        for table in self.frozen.iter().chain([&self.recent]) {
            if let Some(changes) = table.scan(self.step, from, to) {
                pairs = Box::new(Merged {
                    changes: changes.peekable(),
                    below: pairs.peekable(),
                });
            }
        }
        Ok(pairs)
    }

    fn memtables(&self) -> impl Iterator<Item = &Memtable> {
        let newest_first = std::iter::once(&self.recent).chain(&self.frozen);
        newest_first.map(|table| &**table)
    }
}

impl Read for Layers {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        match self.memtables().find_map(|table| table.get(self.step, key)) {
            Some(change) => Ok(change),
            None => self.base.get(key),
        }
    }

    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
        if from >= to {
            return Ok(Box::new(std::iter::empty()));
        }
        self.merge(from, Bound::Excluded(to))
    }

    /// No layer has more than `count` keys from there on.
    fn start_of_last(&self, from: &[u8], to: &[u8], count: usize) -> Result<Option<Bytes>, StoreError> {
        if from >= to {
            return Ok(None);
        }
        let skipped = count.saturating_sub(1);
        let in_file = self.base.keys.nth_key_back(from, to, skipped)?;
        Ok(self
            .memtables()
            .filter_map(|table| table.nth_key_back(from, to, skipped))
            .chain(in_file)
            .max())
    }

    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
        self.cache.get(scope, subject, self.step)
    }

    fn search_cache(&self) -> Option<(&dyn store::SearchCache, u64)> {
        Some((&*self.search_cache, self.step))
    }

    fn prefetch_extracts(&self, scope: Scope, subjects: &[u8], length: usize) {
        self.cache.prefetch(scope, subjects.chunks_exact(length));
    }

    fn next_known_range(&self, kind: RangeKind, from: &[u8], to: &[u8], up_to: Timestamp) -> Option<KnownRange> {
        let ranges = self.known_ranges.read().expect(UNPOISONED);
        ranges.next(kind, from, to, up_to, self.step)
    }

    fn keep_known_range(&self, kind: RangeKind, range: KnownRange) {
        let mut ranges = self.known_ranges.write().expect(UNPOISONED);
        ranges.keep(kind, range, self.step);
    }

    fn keep_extract(&self, scope: Scope, subject: &[u8], extract: Extract, admit: Admit) -> bool {
        self.cache.put(scope, subject, extract, self.step, admit)
    }
}

/// Changes laid over the pairs below them.
struct Merged<'a> {
    changes: Peekable<Scan<'a>>,
    below: Peekable<Pairs<'a>>,
}

impl Iterator for Merged<'_> {
    type Item = Result<Pair, StoreError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let changed = match (self.changes.peek(), self.below.peek()) {
                (Some((key, _)), Some(Ok((below, _)))) if below < key => None,
                (Some((key, _)), Some(Ok((below, _)))) if below == key => {
                    self.below.next();
                    self.changes.next()
                }
                (_, Some(Err(_))) => None,
                (Some(_), _) => self.changes.next(),
                (None, _) => None,
            };
            match changed {
                None => return self.below.next(),
                Some((key, Some(value))) => return Some(Ok((key, value))),
                // Deleted.
                Some((_, None)) => {}
            }
        }
    }
}
