//! The node cache. It holds what readers derive from the newest versions of some keys, such as a node's record or its edges.
//!
//! An entry stays until one of its keys is written, or until it is evicted. The writer removes the entry before its step is
//! published. The cache stands above all layers of a state, so a hit reads nothing else.
//!
//! A member also has such a cache for each remote partition that it reads. The steps are then those of the leader's state.

use std::hash::BuildHasher;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, LazyLock, Mutex, RwLock, Weak};

use foldhash::SharedSeed;
use foldhash::fast::SeedableRandomState;
use hashbrown::HashTable;
use kotoba_state::ids::Timestamp;
use kotoba_state::store::{Admit, Extract, Scope};
use smallvec::SmallVec;

use crate::empty_slots::SlotBit;
use crate::{Step, lock, read, summary, write};

/// The last write of a subject is remembered by its hash in a table of this size. A collision only causes a miss.
const WRITE_MARKS: usize = 1_024;
/// An entry takes about this much beside its subject and its bytes, including its share of the free buckets.
const ENTRY_BYTES: usize = 128;
/// One entry may take at most this part of the budget.
const LARGEST_PART: usize = 16;
/// An eviction frees at least this part of the budget, so that few insertions have to evict.
const EVICTED_PART: usize = 1_024;
/// These bytes of an extract lie in the cache lines that follow its reference count.
const PREFETCHED_OFFSETS: [usize; 4] = [48, 112, 176, 240];

/// foldhash would derive its seed from memory addresses, which a simulation cannot repeat.
static HASH_SEED: LazyLock<SharedSeed> = LazyLock::new(|| SharedSeed::from_u64(rand::random()));

/// The memory that all node caches of a member share.
pub struct NodeCacheBudget {
    limit: usize,
    used: AtomicUsize,
    caches: Mutex<Vec<Weak<NodeCache>>>,
}

/// The entries of one replica's state.
pub struct NodeCache {
    budget: Arc<NodeCacheBudget>,
    hasher: SeedableRandomState,
    bytes: AtomicUsize,
    table: RwLock<Table>,
}

struct Table {
    entries: HashTable<Entry>,
    /// The last step that wrote a subject with each hash.
    written: Box<[Step]>,
    /// The bucket at which the CLOCK algorithm continues.
    hand: usize,
}

struct Entry {
    scope: Scope,
    subject: SmallVec<[u8; 24]>,
    extract: Extract,
    /// Views of this step and of later ones would give the same extract.
    valid_from: Step,
    is_used: AtomicBool,
}

impl NodeCacheBudget {
    pub fn new(limit: usize) -> Arc<Self> {
        Arc::new(NodeCacheBudget {
            limit,
            used: AtomicUsize::new(0),
            caches: Mutex::default(),
        })
    }

    pub fn limit(&self) -> usize {
        self.limit
    }

    pub fn used_bytes(&self) -> usize {
        self.used.load(Relaxed)
    }

    fn try_take(&self, bytes: usize) -> bool {
        let grown = |used: usize| (used + bytes <= self.limit).then_some(used + bytes);
        self.used.fetch_update(Relaxed, Relaxed, grown).is_ok()
    }

    /// Takes memory for another cache. Returns false if too little can be evicted.
    pub fn take_by_evicting(&self, bytes: usize) -> bool {
        // One eviction takes from one cache. A second round makes up for what readers have added meanwhile.
        let evictions = 2 * lock(&self.caches).len();
        for _ in 0..evictions {
            if self.try_take(bytes) {
                return true;
            }
            self.evict((self.used_bytes() + bytes).saturating_sub(self.limit));
        }
        self.try_take(bytes)
    }

    pub fn give_back(&self, bytes: usize) {
        self.used.fetch_sub(bytes, Relaxed);
    }

    /// The caller must hold no lock of a cache.
    fn evict(&self, bytes: usize) {
        let largest = {
            let caches = lock(&self.caches);
            let live = caches.iter().filter_map(Weak::upgrade);
            live.max_by_key(|cache| cache.bytes.load(Relaxed))
        };
        if let Some(cache) = largest {
            cache.evict(bytes + self.limit / EVICTED_PART);
        }
    }
}

impl NodeCache {
    /// The cache is told of no write up to `step`, so it refuses the extracts of earlier steps.
    pub fn new(budget: &Arc<NodeCacheBudget>, step: Step) -> Arc<Self> {
        let cache = Arc::new(NodeCache {
            budget: budget.clone(),
            hasher: SeedableRandomState::with_seed(rand::random(), &HASH_SEED),
            bytes: AtomicUsize::new(0),
            table: RwLock::new(Table {
                entries: HashTable::new(),
                written: vec![step; WRITE_MARKS].into(),
                hand: 0,
            }),
        });
        let mut caches = lock(&budget.caches);
        caches.retain(|cache| cache.strong_count() > 0);
        caches.push(Arc::downgrade(&cache));
        cache
    }

    /// Returns the extract that a view of this step would give.
    pub fn get(&self, scope: Scope, subject: &[u8], step: Step) -> Option<Extract> {
        let table = read(&self.table);
        if let Some(bit) = SlotBit::of(scope, subject)
            && let Some(shared) = self.find(&table, scope, &bit.subject, step)
            && bit.is_set(&shared.bytes)
        {
            return Some(Extract {
                bytes: Arc::default(),
                since: shared.since,
            });
        }
        self.find(&table, scope, subject, step).cloned()
    }

    #[inline]
    fn find<'t>(&self, table: &'t Table, scope: Scope, subject: &[u8], step: Step) -> Option<&'t Extract> {
        let hash = self.hash(scope, subject);
        let entry = table.entries.find(hash, |entry| entry.is_of(scope, subject))?;
        if !entry.is_used.load(Relaxed) {
            entry.is_used.store(true, Relaxed);
        }
        (entry.valid_from <= step).then_some(&entry.extract)
    }

    /// Brings entries into the processor's cache.
    ///
    /// A lookup waits for main memory three times in a row. Here each of these steps is a loop over all subjects, so that the
    /// processor waits for many of them at the same time.
    pub fn prefetch<'a>(&self, scope: Scope, subjects: impl Iterator<Item = &'a [u8]>) {
        let hashes = Vec::from_iter(subjects.map(|subject| self.hash(scope, subject)));
        let table = read(&self.table);
        let mut entries = Vec::with_capacity(hashes.len());
        entries.extend(hashes.iter().filter_map(|hash| table.entries.iter_hash(*hash).next()));
        let mut sum = 0;
        for entry in &entries {
            sum ^= entry.extract.bytes.len() ^ entry.subject.len() ^ usize::from(entry.is_used.load(Relaxed));
        }
        for entry in &entries {
            let bytes = &entry.extract.bytes;
            sum ^= Arc::strong_count(bytes);
            for offset in PREFETCHED_OFFSETS {
                sum ^= usize::from(*bytes.get(offset.min(bytes.len().wrapping_sub(1))).unwrap_or(&0));
            }
        }
        std::hint::black_box(sum);
    }

    /// Caches an extract of a view of this step, unless a later step has written one of its keys.
    pub fn put(&self, scope: Scope, subject: &[u8], extract: Extract, step: Step, admit: Admit) -> bool {
        if let Some(bit) = SlotBit::of(scope, subject).filter(|_| extract.bytes.is_empty()) {
            if self.find(&read(&self.table), scope, &bit.subject, Step::MAX).is_none() {
                let (bytes, since) = (SlotBit::none_set(), extract.since);
                // An entry without bits says nothing, so no write can have overtaken it.
                self.put_entry(scope, &bit.subject, Extract { bytes, since }, Step::MAX, admit);
            }
            if self.note_empty(scope, subject, &bit, extract.since, step) {
                return true;
            }
        }
        self.put_entry(scope, subject, extract, step, admit)
    }

    /// All slots of a shared entry report its timestamp. That never rises, or one deletion would make them all too new for a reader.
    fn note_empty(&self, scope: Scope, subject: &[u8], bit: &SlotBit, since: Timestamp, step: Step) -> bool {
        let mut table = write(&self.table);
        let written = table.written[mark_of(self.hash(scope, subject))];
        let shared = self.shared_entry(&mut table, scope, bit);
        let Some(shared) = shared.filter(|shared| written <= step && since <= shared.extract.since) else {
            return false;
        };
        shared.valid_from = shared.valid_from.max(written);
        bit.set(&mut shared.extract.bytes, true);
        true
    }

    fn shared_entry<'t>(&self, table: &'t mut Table, scope: Scope, bit: &SlotBit) -> Option<&'t mut Entry> {
        let hash = self.hash(scope, &bit.subject);
        table.entries.find_mut(hash, |entry| entry.is_of(scope, &bit.subject))
    }

    fn put_entry(&self, scope: Scope, subject: &[u8], extract: Extract, step: Step, admit: Admit) -> bool {
        let mut entry = Entry {
            scope,
            subject: SmallVec::from_slice(subject),
            extract,
            valid_from: step,
            is_used: AtomicBool::new(false),
        };
        let bytes = entry.bytes();
        if bytes > self.budget.limit / LARGEST_PART || !self.reserve(bytes, admit) {
            return false;
        }
        let hash = self.hash(scope, subject);
        // The check and the insertion need the lock that a removal takes. Otherwise a stale entry could stay.
        let mut table = write(&self.table);
        entry.valid_from = table.written[mark_of(hash)];
        if entry.valid_from > step {
            self.release(bytes);
            return false;
        }
        self.remove(&mut table, hash, scope, subject);
        let rehash = |entry: &Entry| self.hash(entry.scope, &entry.subject);
        table.entries.insert_unique(hash, entry, rehash);
        true
    }

    /// Removes the entries that cover a key. The step that writes it must not be published yet.
    pub fn note_written(&self, key: &[u8], step: Step) {
        let mut table = write(&self.table);
        for scope in Scope::ALL {
            if let Some(subject) = scope.subject_of(key) {
                self.outdate(&mut table, scope, subject, step);
            }
        }
        summary::for_each_subject(key, |subject| self.outdate(&mut table, Scope::Summary, subject, step));
    }

    fn outdate(&self, table: &mut Table, scope: Scope, subject: &[u8], step: Step) {
        let hash = self.hash(scope, subject);
        table.written[mark_of(hash)] = step;
        self.remove(table, hash, scope, subject);
        if let Some(bit) = SlotBit::of(scope, subject)
            && let Some(shared) = self.shared_entry(table, scope, &bit)
        {
            bit.set(&mut shared.extract.bytes, false);
        }
    }

    /// Does the same for a step that may write any key.
    pub fn note_all_written(&self, step: Step) {
        let mut table = write(&self.table);
        table.written.fill(step);
        self.release(table.entries.drain().map(|entry| entry.bytes()).sum());
    }

    fn remove(&self, table: &mut Table, hash: u64, scope: Scope, subject: &[u8]) {
        if let Ok(found) = table.entries.find_entry(hash, |entry| entry.is_of(scope, subject)) {
            self.release(found.remove().0.bytes());
        }
    }

    /// Evicts entries that were not used since the hand last passed them.
    fn evict(&self, bytes: usize) {
        let mut table = write(&self.table);
        let Table { entries, hand, .. } = &mut *table;
        let mut freed = 0;
        while freed < bytes && !entries.is_empty() {
            *hand = (*hand + 1) % entries.num_buckets();
            if let Ok(bucket) = entries.get_bucket_entry(*hand)
                && !bucket.get().is_used.swap(false, Relaxed)
            {
                freed += bucket.remove().0.bytes();
            }
        }
        if entries.len() < entries.num_buckets() / 4 {
            entries.shrink_to_fit(|entry| self.hash(entry.scope, &entry.subject));
        }
        self.release(freed);
    }

    fn reserve(&self, bytes: usize, admit: Admit) -> bool {
        let mut is_reserved = self.budget.try_take(bytes);
        if !is_reserved && admit == Admit::ByEvicting {
            self.budget.evict(bytes);
            is_reserved = self.budget.try_take(bytes);
        }
        if is_reserved {
            self.bytes.fetch_add(bytes, Relaxed);
        }
        is_reserved
    }

    fn release(&self, bytes: usize) {
        self.bytes.fetch_sub(bytes, Relaxed);
        self.budget.give_back(bytes);
    }

    fn hash(&self, scope: Scope, subject: &[u8]) -> u64 {
        self.hasher.hash_one((scope as u8, subject))
    }
}

impl Drop for NodeCache {
    fn drop(&mut self) {
        self.release(self.bytes.load(Relaxed));
    }
}

impl Entry {
    fn is_of(&self, scope: Scope, subject: &[u8]) -> bool {
        self.scope == scope && *self.subject == *subject
    }

    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.subject.len() + self.extract.bytes.len()
    }
}

/// The table of entries uses the lowest and the highest bits of a hash.
fn mark_of(hash: u64) -> usize {
    (hash >> 32) as usize % WRITE_MARKS
}

#[cfg(test)]
mod tests {
    use super::*;

    fn extract(bytes: usize) -> Extract {
        Extract {
            bytes: vec![0; bytes].into(),
            since: Timestamp(1),
        }
    }

    fn put(cache: &NodeCache, number: u32, admit: Admit) -> bool {
        cache.put(Scope::Key, &number.to_be_bytes(), extract(100), 0, admit)
    }

    fn has(cache: &NodeCache, number: u32) -> bool {
        cache.get(Scope::Key, &number.to_be_bytes(), 0).is_some()
    }

    #[test]
    fn an_entry_serves_all_steps_between_two_writes() {
        let cache = NodeCache::new(&NodeCacheBudget::new(1 << 20), 0);
        let known = |step| cache.get(Scope::Key, b"key", step).is_some();
        cache.note_written(b"key", 3);
        assert!(cache.put(Scope::Key, b"key", extract(1), 5, Admit::ByEvicting));
        assert_eq!([2, 3, 5, 9].map(known), [false, true, true, true]);
        cache.note_written(b"key", 10);
        assert_eq!([5, 9, 10].map(known), [false; 3]);
    }

    #[test]
    fn an_extract_of_a_view_from_before_a_write_is_refused() {
        let budget = NodeCacheBudget::new(1 << 20);
        let cache = NodeCache::new(&budget, 0);
        cache.note_written(b"key", 10);
        assert!(!cache.put(Scope::Key, b"key", extract(1), 9, Admit::ByEvicting));
        assert_eq!(cache.get(Scope::Key, b"key", 10), None);
        assert_eq!(budget.used_bytes(), 0);
    }

    #[test]
    fn a_write_of_any_keys_empties_the_cache_and_refuses_earlier_extracts() {
        let budget = NodeCacheBudget::new(1 << 20);
        let cache = NodeCache::new(&budget, 0);
        assert!(put(&cache, 1, Admit::ByEvicting));
        cache.note_all_written(1);
        assert!(!put(&cache, 2, Admit::ByEvicting));
        assert_eq!(cache.get(Scope::Key, &1_u32.to_be_bytes(), 1), None);
        assert_eq!(budget.used_bytes(), 0);
    }

    #[test]
    fn an_extract_from_before_the_cache_is_refused() {
        let cache = NodeCache::new(&NodeCacheBudget::new(1 << 20), 10);
        let is_kept = |step| cache.put(Scope::Key, b"key", extract(1), step, Admit::ByEvicting);
        assert_eq!([9, 10].map(is_kept), [false, true]);
    }

    #[test]
    fn a_write_removes_its_subject_in_every_scope_and_no_other() {
        let cache = NodeCache::new(&NodeCacheBudget::new(1 << 20), 0);
        let [written, other] = [[b'I'; 30], [b'O'; 30]];
        let scopes = || Scope::ALL.into_iter().filter(|scope| *scope != Scope::Summary);
        for scope in scopes() {
            for key in [&written, &other] {
                cache.put(scope, scope.subject_of(key).unwrap(), extract(1), 0, Admit::ByEvicting);
            }
        }
        cache.note_written(&written, 1);
        for scope in scopes() {
            let is_cached = |key: &[u8; 30]| cache.get(scope, scope.subject_of(key).unwrap(), 1).is_some();
            assert_eq!([&written, &other].map(is_cached), [false, true], "{scope:?}");
        }
    }

    #[test]
    fn a_half_outdates_the_counts_of_its_slot_and_its_region_and_the_degrees_of_its_type() {
        let cache = NodeCache::new(&NodeCacheBudget::new(1 << 20), 0);
        let list = |slot: u16, rest: &str| [&slot.to_be_bytes(), rest.as_bytes()].concat();
        let subjects = [
            summary::counts_of_slot(&list(300, "O")),
            summary::counts_of_region(&list(511, "O")),
            summary::degrees_of_slot(&list(300, "O-node-1-KNOWS")),
            summary::degrees_of_slot(&list(300, "O-node-1-LIKES")),
            summary::degrees_of_slot(&list(300, "I-node-1-KNOWS")),
            summary::counts_of_slot(&list(301, "O")),
            summary::counts_of_region(&list(255, "O")),
        ];
        for subject in &subjects {
            assert!(cache.put(Scope::Summary, subject, extract(1), 0, Admit::ByEvicting));
        }
        cache.note_written(&list(300, "O-node-2-KNOWS-node-3--edge-4-"), 1);
        let are_cached = subjects.map(|subject| cache.get(Scope::Summary, &subject, 1).is_some());
        assert_eq!(are_cached, [false, false, false, true, true, true, true]);
    }

    #[test]
    fn empty_slots_share_one_entry_and_follow_the_rules_of_the_others() {
        let budget = NodeCacheBudget::new(1 << 20);
        let cache = NodeCache::new(&budget, 0);
        let label = |slot: u16| [&slot.to_be_bytes()[..], b"LPerson"].concat();
        let put_empty = |slot, since, step| {
            let (bytes, since) = (Arc::default(), Timestamp(since));
            cache.put(
                Scope::WithoutLastId,
                &label(slot),
                Extract { bytes, since },
                step,
                Admit::ByEvicting,
            )
        };
        let since_of = |slot, step| Some(cache.get(Scope::WithoutLastId, &label(slot), step)?.since.0);
        assert!((0..4_000).all(|slot| put_empty(slot, 0, 0)));
        assert!(budget.used_bytes() < 1_000);
        assert_eq!(
            [0, 3_999, 4_000].map(|slot| since_of(slot, 0)),
            [Some(0), Some(0), None]
        );

        // A node is created in slot 7, and deleted at timestamp 9.
        cache.note_written(&[label(7), vec![1; 8]].concat(), 5);
        assert_eq!([6, 7, 8].map(|slot| since_of(slot, 5)), [Some(0), None, Some(0)]);
        assert!(!put_empty(7, 0, 4) && since_of(7, 5).is_none());
        assert!(put_empty(7, 9, 5));
        assert_eq!([6, 7].map(|slot| since_of(slot, 5)), [Some(0), Some(9)]);

        // The deletion is collected. An older view still has the node.
        cache.note_written(&[label(7), vec![1; 8]].concat(), 6);
        assert!(put_empty(7, 0, 6));
        assert_eq!([5, 6].map(|step| since_of(7, step)), [None, Some(0)]);
    }

    #[test]
    fn replicas_share_the_budget_and_used_entries_stay() {
        let budget = NodeCacheBudget::new(50_000);
        let caches = [NodeCache::new(&budget, 0), NodeCache::new(&budget, 0)];
        for cache in &caches {
            for number in 0..2_000 {
                assert!(put(cache, number, Admit::ByEvicting));
                assert!(has(cache, 0), "the first entry is used all the time");
                assert!(budget.used_bytes() <= 50_000);
            }
        }
        for cache in &caches {
            let kept = (0..2_000).filter(|number| has(cache, *number)).count();
            assert!(kept > 90, "{kept}");
        }
        drop(caches);
        assert_eq!(budget.used_bytes(), 0);
    }

    #[test]
    fn a_scan_evicts_nothing() {
        let cache = NodeCache::new(&NodeCacheBudget::new(50_000), 0);
        let kept = Vec::from_iter((0..2_000).filter(|number| put(&cache, *number, Admit::IfThereIsRoom)));
        assert_eq!(kept, Vec::from_iter(0..215));
        assert!(kept.iter().all(|number| has(&cache, *number)));
    }

    #[test]
    fn an_extract_that_would_evict_many_is_refused() {
        let cache = NodeCache::new(&NodeCacheBudget::new(16_000), 0);
        let is_kept = |bytes| cache.put(Scope::Key, b"key", extract(bytes), 0, Admit::ByEvicting);
        assert_eq!([500, 1_000].map(is_kept), [true, false]);
    }
}
