//! Keeps what searches have built from the state of one replica, and notes the writes that outdate it.
//!
//! The memory comes out of the budget of the node cache, whose entries give way. A graph without searches pays nothing.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::{Duration, Instant};

use kotoba_cache::NodeCacheBudget;
use kotoba_state::kv::{kind_of, slot_of};
use kotoba_state::store::{self, Built, IndexPart, SEARCH_KIND};

use super::memtable::Step;
use crate::lock::lock;

const SLOTS: usize = 4_096;
/// An index that was not searched for so long gives its memory to another one.
const IDLE_AFTER: Duration = Duration::from_secs(60);

/// The memory of the node caches and the search caches of a member. Searches may take two thirds of it.
pub struct CacheBudget {
    nodes: Arc<NodeCacheBudget>,
    /// This and `used` count only the memory of searches.
    limit: usize,
    used: AtomicUsize,
    indexes: Mutex<Vec<Weak<Mutex<CachedIndex>>>>,
    last_refusal: Mutex<Option<Instant>>,
}

pub struct SearchCache {
    budget: Arc<CacheBudget>,
    /// This has the last step that wrote in each slot. It is allocated by the first such write.
    written: OnceLock<Box<[AtomicU64]>>,
    indexes: Mutex<BTreeMap<IndexPart, Arc<Mutex<CachedIndex>>>>,
}

struct CachedIndex {
    budget: Arc<CacheBudget>,
    built: Option<Built>,
    last_use: Instant,
}

impl CacheBudget {
    pub fn new(bytes: usize) -> Arc<Self> {
        Arc::new(CacheBudget {
            nodes: NodeCacheBudget::new(bytes),
            limit: bytes / 3 * 2,
            used: AtomicUsize::new(0),
            indexes: Mutex::default(),
            last_refusal: Mutex::default(),
        })
    }

    pub fn nodes(&self) -> &Arc<NodeCacheBudget> {
        &self.nodes
    }

    pub fn node_bytes(&self) -> usize {
        self.nodes.used_bytes().saturating_sub(self.search_bytes())
    }

    pub fn search_bytes(&self) -> usize {
        self.used.load(Relaxed)
    }

    /// Returns when a search last had to drop what it had built.
    pub fn last_refusal(&self) -> Option<Instant> {
        *lock(&self.last_refusal)
    }

    fn take(&self, bytes: usize, now: Instant) -> bool {
        if self.search_bytes() + bytes > self.limit {
            self.evict_idle(now);
        }
        let grown = |used: usize| (used + bytes <= self.limit).then_some(used + bytes);
        if self.used.fetch_update(Relaxed, Relaxed, grown).is_ok() {
            if self.nodes.take_by_evicting(bytes) {
                return true;
            }
            self.used.fetch_sub(bytes, Relaxed);
        }
        *lock(&self.last_refusal) = Some(now);
        false
    }

    fn release(&self, bytes: usize) {
        self.used.fetch_sub(bytes, Relaxed);
        self.nodes.give_back(bytes);
    }

    /// An index that is locked is in use, so this never waits.
    fn evict_idle(&self, now: Instant) {
        let all = Vec::from_iter(lock(&self.indexes).iter().filter_map(Weak::upgrade));
        for index in all {
            if let Ok(mut index) = index.try_lock()
                && now.saturating_duration_since(index.last_use) > IDLE_AFTER
            {
                self.release(index.bytes());
                index.built = None;
            }
        }
    }
}

impl SearchCache {
    pub fn new(budget: &Arc<CacheBudget>) -> Arc<Self> {
        Arc::new(SearchCache {
            budget: budget.clone(),
            written: OnceLock::new(),
            indexes: Mutex::default(),
        })
    }

    /// The step must not be published yet. Its publication then orders this mark before every view that shows the write.
    pub fn note_written(&self, key: &[u8], step: Step) {
        if kind_of(key) != Some(SEARCH_KIND) {
            return;
        }
        if let Some(mark) = self.marks().get(usize::from(slot_of(key))) {
            mark.store(step, Relaxed);
        }
    }

    /// Does the same for a step that may write any key.
    pub fn note_all_written(&self, step: Step) {
        self.marks().iter().for_each(|mark| mark.store(step, Relaxed));
    }

    fn marks(&self) -> &[AtomicU64] {
        self.written
            .get_or_init(|| (0..SLOTS).map(|_| AtomicU64::new(0)).collect())
    }

    fn index(&self, part: IndexPart, now: Instant) -> Arc<Mutex<CachedIndex>> {
        let register = || {
            let index = Arc::new(Mutex::new(CachedIndex {
                budget: self.budget.clone(),
                built: None,
                last_use: now,
            }));
            let mut all = lock(&self.budget.indexes);
            all.retain(|index| index.strong_count() > 0);
            all.push(Arc::downgrade(&index));
            index
        };
        lock(&self.indexes).entry(part).or_insert_with(register).clone()
    }

    fn update_at(&self, part: IndexPart, now: Instant, change: &mut dyn FnMut(Option<&Built>) -> Option<Built>) {
        let index = self.index(part, now);
        let mut index = lock(&index);
        index.last_use = now;
        let Some(new) = change(index.built.as_ref()) else {
            return;
        };
        let old_bytes = index.bytes();
        if new.bytes <= old_bytes || self.budget.take(new.bytes - old_bytes, now) {
            self.budget.release(old_bytes.saturating_sub(new.bytes));
            index.built = Some(new);
        }
    }
}

impl store::SearchCache for SearchCache {
    fn last_write(&self, slot: u16) -> u64 {
        let mark = self.written.get().and_then(|marks| marks.get(usize::from(slot)));
        mark.map_or(0, |mark| mark.load(Relaxed))
    }

    fn update(&self, part: IndexPart, change: &mut dyn FnMut(Option<&Built>) -> Option<Built>) {
        self.update_at(part, Instant::now(), change);
    }
}

impl CachedIndex {
    fn bytes(&self) -> usize {
        self.built.as_ref().map_or(0, |built| built.bytes)
    }
}

impl Drop for CachedIndex {
    fn drop(&mut self) {
        self.budget.release(self.bytes());
    }
}

#[cfg(test)]
mod tests {
    use kotoba_state::ids::Timestamp;
    use kotoba_state::store::{Admit, Extract, Scope, SearchCache as _};

    use kotoba_cache::NodeCache;

    use super::*;

    /// Offers a value of this size, and returns the size of what is kept afterwards.
    fn offer(cache: &SearchCache, index: u32, bytes: usize, now: Instant) -> usize {
        let value = Arc::new(());
        let mut offered = Some(Built { value, bytes });
        let part = IndexPart {
            database: 0,
            index,
            last_slot: 0,
        };
        cache.update_at(part, now, &mut |_| offered.take());
        lock(&cache.index(part, now)).bytes()
    }

    #[test]
    fn only_an_idle_index_gives_way_to_another() {
        let budget = CacheBudget::new(1_500);
        let (one, other) = (SearchCache::new(&budget), SearchCache::new(&budget));
        let began = Instant::now();
        assert_eq!(offer(&one, 1, 700, began), 700);
        assert_eq!(offer(&other, 1, 200, began), 200);
        assert_eq!(budget.last_refusal(), None);
        assert_eq!(offer(&other, 1, 400, began + IDLE_AFTER / 2), 200);
        assert!(budget.last_refusal().is_some());
        assert_eq!(offer(&other, 1, 400, began + IDLE_AFTER * 2), 400);
        assert_eq!(offer(&other, 1, 300, began + IDLE_AFTER * 2), 300);
        assert_eq!((budget.search_bytes(), budget.nodes.used_bytes()), (300, 300));
        drop((one, other));
        assert_eq!((budget.search_bytes(), budget.nodes.used_bytes()), (0, 0));
    }

    #[test]
    fn full_node_caches_give_way_to_a_search() {
        let budget = CacheBudget::new(90_000);
        let caches = [(); 5].map(|()| NodeCache::new(budget.nodes(), 0));
        for number in 0..1_000_usize {
            let extract = Extract {
                bytes: vec![0; 100].into(),
                since: Timestamp(1),
            };
            caches[number % 5].put(Scope::Key, &number.to_be_bytes(), extract, 0, Admit::IfThereIsRoom);
        }
        assert!(budget.nodes.used_bytes() > 89_000);
        let cache = SearchCache::new(&budget);
        assert_eq!(offer(&cache, 1, 60_000, Instant::now()), 60_000);
        assert!(budget.nodes.used_bytes() <= 90_000);
    }

    #[test]
    fn only_the_entries_of_search_indexes_mark_their_slot() {
        let cache = SearchCache::new(&CacheBudget::new(0));
        cache.note_written(&[0, 7, b'N', 1], 3);
        cache.note_written(&[0, 8, SEARCH_KIND, 1], 4);
        assert_eq!([7, 8, 9].map(|slot| cache.last_write(slot)), [0, 4, 0]);
    }
}
