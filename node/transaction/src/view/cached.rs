//! Reads the newest state of nodes and edges through the node cache, and fills that cache.
//!
//! A result is none if the keys have an intent, cannot be packed, or are damaged. An ordinary read then deals with them.

use std::sync::Arc;

use kotoba_cache::summary::{SLOTS_OF_A_REGION, counts_of_region, counts_of_slot};
use kotoba_graph::count::Counts;
use kotoba_graph::id::SLOTS;
use kotoba_graph::key;
use kotoba_graph::local::{CHUNKS, Halves, Ids, MAX_JOINED_HALVES, Wanted, WantedChunk};
use kotoba_graph::read::edge_of_half;
use kotoba_graph::sound;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, ReadAt, ScanLimits, ScanPage, read_at, scan_at};
use kotoba_state::store::{Admit, Extract, Read as View, Scope};

use super::fetch::{Kind, Want};
use crate::PATHS;

const NEWEST: Timestamp = Timestamp(u64::MAX);
/// One reader evicts other entries for so many of its own. After that it takes only free room, so a scan cannot empty the cache.
const MAX_EVICTIONS: usize = 2_048;
const MAX_IDS: usize = 16_384;
/// A reader of an index that is not unique may need only the first entries of a value.
const MAX_ENTRIES_OF_A_VALUE: usize = 256;
const MAX_TYPES: usize = 256;
/// A list may have so many bytes for each half that the reader is willing to load.
const BYTES_PER_HALF: usize = 512;
const MAX_LIST_BYTES: usize = 32 << 20;
/// A larger record is not cached, because a few of them would evict many nodes.
const MAX_RECORD_BYTES: usize = 64 << 10;
/// A longer list is also cached in chunks, by the first byte of the far ends. A write then drops the list, but only one chunk.
const MAX_UNCHUNKED_HALVES: usize = 1_024;
/// Every reader loads so many halves if that completes a list whose other chunks are cached.
const HALVES_TO_COMPLETE: usize = 8_192;
const HALVES_TO_COMPLETE_HUGE_LIST: usize = 65_536;
/// A seek costs about as much as reading so many keys in order.
const KEYS_PER_SEEK: usize = 6;

/// The state of one reader.
pub struct CacheReader {
    /// If this is false, only cached extracts are given.
    pub may_load: bool,
    pub loaded_keys: usize,
    pub has_met_full_cache: bool,
    /// A result was none only because the reader may not load.
    has_missed: bool,
    evictions: usize,
    /// The newest write of a label that the cached counts of the regions show.
    labels_since: Option<Timestamp>,
}

/// Tells that a list is cached in chunks. It is cached under the prefix of the list as a key, which no write has.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    /// The chunks are also joined, and cached as a whole.
    Long,
    Huge,
}

impl Mark {
    fn of(view: &dyn View, prefix: &[u8]) -> Option<Self> {
        let is_empty = view.extract(Scope::Key, prefix)?.bytes.is_empty();
        Some(if is_empty { Mark::Long } else { Mark::Huge })
    }

    fn bytes(self) -> Arc<[u8]> {
        match self {
            Mark::Long => Arc::default(),
            Mark::Huge => Arc::new([1]),
        }
    }
}

/// The outcome of loading a list. The timestamp is that of the newest write that was seen.
enum Loaded {
    Whole(Halves, Timestamp),
    TooLong(Timestamp),
}

fn limits_of_list(halves: usize) -> ScanLimits {
    ScanLimits {
        pairs: halves,
        bytes: MAX_LIST_BYTES.min(halves.saturating_mul(BYTES_PER_HALF)),
    }
}

/// In place of a list, the cache may hold the number of halves that the list is known to exceed. No packed list is that short.
fn exceeded_length(extract: &Extract) -> Option<usize> {
    Some(u32::from_le_bytes((*extract.bytes).try_into().ok()?) as usize)
}

pub fn is_long_list(bytes: &[u8]) -> bool {
    bytes.len() == size_of::<u32>()
}

/// Returns how many halves a reader may load to complete the chunks of a list.
///
/// Returns none if the list is not cached in chunks, or is known to lack too many of them.
pub fn halves_to_complete(view: &dyn View, prefix: &[u8]) -> Option<usize> {
    let whole = || view.extract(Scope::WithoutLastTwoIds, prefix);
    match Mark::of(view, prefix)? {
        Mark::Huge => Some(HALVES_TO_COMPLETE_HUGE_LIST),
        Mark::Long if whole().is_some_and(|whole| is_long_list(&whole.bytes)) => None,
        Mark::Long => Some(HALVES_TO_COMPLETE),
    }
}

pub fn is_worth_caching(scope: Scope, bytes: &[u8]) -> bool {
    scope != Scope::Key || bytes.len() <= MAX_RECORD_BYTES
}

impl CacheReader {
    pub fn new() -> Self {
        CacheReader {
            may_load: true,
            loaded_keys: 0,
            has_met_full_cache: false,
            has_missed: false,
            evictions: 0,
            labels_since: None,
        }
    }

    pub fn without_loads() -> Self {
        CacheReader {
            may_load: false,
            ..CacheReader::new()
        }
    }

    /// Returns whether a load might have given a result since the last call.
    pub fn take_miss(&mut self) -> bool {
        std::mem::take(&mut self.has_missed)
    }

    /// Returns whether a reader without loads lacks an extract.
    pub fn misses(&mut self, view: &dyn View, want: &Want) -> bool {
        self.extract(view, want);
        self.take_miss()
    }

    /// Returns the result of one of the other methods in the form in which it is cached.
    pub fn extract(&mut self, view: &dyn View, Want { subject, kind }: &Want) -> Option<Extract> {
        let (bytes, since) = match *kind {
            Kind::Node => return self.node(view, subject),
            Kind::Key => (Arc::default(), self.exists_since(view, subject)?),
            Kind::Halves { records, max_loaded } => {
                let (halves, since) = self.halves(view, subject, Wanted { records, max_loaded })?;
                (if records { halves.0 } else { halves.without_records().0 }, since)
            }
            Kind::Chunk(wanted) => {
                let (halves, since) = self.chunk(view, subject, wanted)?;
                (halves.0, since)
            }
            Kind::Types => {
                let (types, since) = self.edge_types(view, subject)?;
                (postcard::to_allocvec(&types).ok()?.into(), since)
            }
            Kind::Ids => self.ids(view, subject).map(|(ids, since)| (ids.0, since))?,
        };
        Some(Extract { bytes, since })
    }

    /// Returns a stored record, or what holds large values. A commit that only checks the node's existence caches an empty extract.
    pub fn node(&mut self, view: &dyn View, key: &[u8]) -> Option<Extract> {
        let cached = view
            .extract(Scope::Key, key)
            .filter(|extract| !extract.bytes.is_empty());
        cached.or_else(|| self.load_value(view, key))
    }

    /// Returns since when a key has had its value.
    pub fn exists_since(&mut self, view: &dyn View, key: &[u8]) -> Option<Timestamp> {
        let extract = view.extract(Scope::Key, key).or_else(|| self.load_value(view, key));
        Some(extract?.since)
    }

    fn load_value(&mut self, view: &dyn View, key: &[u8]) -> Option<Extract> {
        self.begin_seek()?;
        let ReadAt::Value { value, since } = read_at(view, key, NEWEST, &Known::new()).ok()? else {
            return None;
        };
        let value = value.filter(|value| sound::check_stored(key, value).is_ok())?;
        self.loaded_keys += KEYS_PER_SEEK + value.len() / 256;
        let bytes = Arc::from(&value[..]);
        if !is_worth_caching(Scope::Key, &bytes) {
            return Some(Extract { bytes, since });
        }
        Some(self.keep(view, Scope::Key, key, bytes, since))
    }

    /// Returns the [`Halves`] with a prefix that names a node, a direction and a type.
    pub fn halves(&mut self, view: &dyn View, prefix: &[u8], wanted: Wanted) -> Option<(Halves, Timestamp)> {
        let cached = view.extract(Scope::WithoutLastTwoIds, prefix);
        let has_list = cached.as_ref().is_some_and(|extract| !is_long_list(&extract.bytes));
        if let Some(extract) = cached {
            if let Some(exceeded) = exceeded_length(&extract) {
                (exceeded < wanted.max_loaded).then_some(())?;
            } else {
                let halves = Halves(extract.bytes);
                if halves.has_records() || !wanted.records {
                    return Some((halves, extract.since));
                }
                (halves.len() <= wanted.max_loaded).then_some(())?;
            }
        }
        (wanted.max_loaded > 0).then_some(())?;
        let whole = match wanted.records {
            true => self.load_halves(view, prefix, wanted)?,
            false => self.load_keys_of_halves(view, prefix, wanted.max_loaded)?,
        };
        match whole {
            Loaded::Whole(halves, since) => {
                self.keep(view, Scope::WithoutLastTwoIds, prefix, halves.0.clone(), since);
                Some((halves, since))
            }
            Loaded::TooLong(_) if has_list => None,
            Loaded::TooLong(since) => {
                let exceeded = u32::try_from(wanted.max_loaded).ok()?.to_le_bytes();
                self.keep(view, Scope::WithoutLastTwoIds, prefix, Arc::new(exceeded), since);
                None
            }
        }
    }

    fn load_keys_of_halves(&mut self, view: &dyn View, prefix: &[u8], max_loaded: usize) -> Option<Loaded> {
        match Mark::of(view, prefix) {
            Some(Mark::Huge) => return None,
            Some(Mark::Long) => {}
            None => {
                let short = Wanted {
                    records: false,
                    max_loaded: max_loaded.min(MAX_UNCHUNKED_HALVES),
                };
                match self.load_halves(view, prefix, short)? {
                    Loaded::TooLong(_) if max_loaded > MAX_UNCHUNKED_HALVES => self.mark(view, prefix, Mark::Long),
                    loaded => return Some(loaded),
                }
            }
        }
        self.join_chunks(view, prefix, max_loaded.max(HALVES_TO_COMPLETE))
    }

    fn mark(&mut self, view: &dyn View, prefix: &[u8], mark: Mark) {
        self.keep(view, Scope::Key, prefix, mark.bytes(), Timestamp(0));
    }

    fn join_chunks(&mut self, view: &dyn View, prefix: &[u8], mut halves_left: usize) -> Option<Loaded> {
        let (mut chunks, mut since) = (Vec::with_capacity(CHUNKS.into()), Timestamp(0));
        let mut subject = [prefix, &[0]].concat();
        let mut length = 0;
        for number in 0..CHUNKS {
            subject[prefix.len()] = number;
            match self.load_chunk(view, &subject, &mut halves_left)? {
                Loaded::Whole(chunk, own_since) => {
                    since = since.max(own_since);
                    length += chunk.len();
                    chunks.push(chunk);
                }
                Loaded::TooLong(own_since) => return Some(Loaded::TooLong(since.max(own_since))),
            }
            if length > MAX_JOINED_HALVES {
                self.mark(view, prefix, Mark::Huge);
                return None;
            }
        }
        Some(Loaded::Whole(Halves::join(&chunks)?, since))
    }

    /// Returns one chunk of a long list. The subject is the prefix of the list and the number of the chunk.
    pub fn chunk(&mut self, view: &dyn View, subject: &[u8], wanted: WantedChunk) -> Option<(Halves, Timestamp)> {
        let prefix = &subject[..subject.len() - 1];
        let evictions = self.evictions;
        // Only a long statement reads a huge list. If it took only free room, a full cache would never get the list.
        if wanted.is_of_huge_list && self.may_load {
            self.evictions = 0;
            self.mark(view, prefix, Mark::Huge);
        }
        let loaded = self.load_chunk(view, subject, &mut wanted.max_loaded.min(MAX_JOINED_HALVES));
        self.evictions = self.evictions.max(evictions);
        match loaded? {
            Loaded::Whole(halves, since) => Some((halves, since)),
            Loaded::TooLong(_) => None,
        }
    }

    fn load_chunk(&mut self, view: &dyn View, subject: &[u8], halves_left: &mut usize) -> Option<Loaded> {
        if let Some(chunk) = view.extract(Scope::Chunk, subject) {
            return Some(Loaded::Whole(Halves(chunk.bytes), chunk.since));
        }
        let page = self.load_range(view, subject, limits_of_list(*halves_left), true)?;
        if page.resume.is_some() {
            return Some(Loaded::TooLong(page.since));
        }
        *halves_left = halves_left.saturating_sub(page.pairs.len());
        let halves = Halves::pack(&subject[..subject.len() - 1], &page.pairs, false)?;
        tracing::trace!(target: PATHS, "chunks of long lists loaded");
        self.keep(view, Scope::Chunk, subject, halves.0.clone(), page.since);
        Some(Loaded::Whole(halves, page.since))
    }

    fn load_halves(&mut self, view: &dyn View, prefix: &[u8], wanted: Wanted) -> Option<Loaded> {
        let page = self.load_range(view, prefix, limits_of_list(wanted.max_loaded), !wanted.records)?;
        if page.resume.is_some() {
            return Some(Loaded::TooLong(page.since));
        }
        if wanted.records {
            self.loaded_keys += page.pairs.len() * KEYS_PER_SEEK / 2;
            let is_sound = page
                .pairs
                .iter()
                .all(|(key, record)| sound::check_stored(key, record).is_ok());
            is_sound.then_some(())?;
        }
        let halves = Halves::pack(prefix, &page.pairs, wanted.records)?;
        Some(Loaded::Whole(halves, page.since))
    }

    /// Returns the types of the halves with a prefix that names a node and a direction.
    ///
    /// The timestamp covers only the types that are missing. Later writes of a listed type cannot change that it is listed.
    pub fn edge_types(&mut self, view: &dyn View, head: &[u8]) -> Option<(Vec<String>, Timestamp)> {
        assert_eq!(Scope::Head.subject_of(head), Some(head));
        if let Some(extract) = view.extract(Scope::Head, head) {
            return Some((postcard::from_bytes(&extract.bytes).ok()?, extract.since));
        }
        let limits = ScanLimits {
            pairs: 1,
            bytes: usize::MAX,
        };
        let end = key::end_of(head);
        let mut types = Vec::new();
        let mut since = Timestamp(0);
        let mut next = Some(head.to_vec());
        while let Some(from) = next {
            self.begin_seek().filter(|()| types.len() < MAX_TYPES)?;
            let page = scan_at(view, &from, &end, NEWEST, limits, true, &Known::new()).ok()?;
            page.blocked.is_empty().then_some(())?;
            since = since.max(page.since);
            next = page.resume;
            if let Some((key, _)) = page.pairs.first() {
                types.push(edge_of_half(key).ok()?.1.edge_type);
                let end_of_type = key::end_of(Scope::WithoutLastTwoIds.subject_of(key)?);
                next = next.map(|_| end_of_type);
            }
        }
        self.keep(
            view,
            Scope::Head,
            head,
            postcard::to_allocvec(&types).ok()?.into(),
            since,
        );
        Some((types, since))
    }

    pub fn ids(&mut self, view: &dyn View, prefix: &[u8]) -> Option<(Ids, Timestamp)> {
        if let Some(extract) = view.extract(Scope::WithoutLastId, prefix) {
            return exceeded_length(&extract)
                .is_none()
                .then_some((Ids(extract.bytes), extract.since));
        }
        if let Some(since) = self.may_load.then(|| self.lacks_label_since(view, prefix)).flatten() {
            let extract = self.keep(view, Scope::WithoutLastId, prefix, Arc::default(), since);
            return Some((Ids(extract.bytes), since));
        }
        let limits = ScanLimits {
            pairs: match key::index::follows_its_entity(prefix) {
                true => MAX_ENTRIES_OF_A_VALUE,
                false => MAX_IDS,
            },
            bytes: MAX_LIST_BYTES / 8,
        };
        let page = self.load_range(view, prefix, limits, true)?;
        if page.resume.is_some() {
            self.keep(view, Scope::WithoutLastId, prefix, Arc::new([0; 4]), page.since);
            return None;
        }
        let ids = Ids::pack(prefix, &page.pairs)?;
        self.keep(view, Scope::WithoutLastId, prefix, ids.0.clone(), page.since);
        Some((ids, page.since))
    }

    /// The cached counts of a slot can show that no node there has a label. This saves most seeks in the first scan of a small label.
    ///
    /// All slots get the same timestamp if possible, because they can then share one entry of the cache.
    fn lacks_label_since(&mut self, view: &dyn View, prefix: &[u8]) -> Option<Timestamp> {
        let label = key::label_of_prefix(prefix)?;
        let counts = view.extract(Scope::Summary, &counts_of_slot(prefix))?;
        Counts::lacks(&counts.bytes, &label).then_some(())?;
        if self.labels_since.is_none_or(|since| since < counts.since) {
            let mut of_region = prefix.to_vec();
            let regions = (0..SLOTS / SLOTS_OF_A_REGION).filter_map(|region| {
                of_region[0] = region as u8;
                view.extract(Scope::Summary, &counts_of_region(&of_region))
            });
            self.labels_since = regions.map(|counts| counts.since).max();
        }
        self.labels_since.filter(|since| counts.since <= *since)
    }

    fn load_range(&mut self, view: &dyn View, prefix: &[u8], limits: ScanLimits, keys_only: bool) -> Option<ScanPage> {
        self.load_between(view, prefix, &key::end_of(prefix), limits, keys_only)
    }

    /// Loads one page of the keys from `from` up to but not including `to`.
    pub(super) fn load_between(
        &mut self,
        view: &dyn View,
        from: &[u8],
        to: &[u8],
        limits: ScanLimits,
        keys_only: bool,
    ) -> Option<ScanPage> {
        self.begin_seek()?;
        let page = scan_at(view, from, to, NEWEST, limits, keys_only, &Known::new()).ok()?;
        self.loaded_keys += page.pairs.len();
        page.blocked.is_empty().then_some(page)
    }

    fn begin_seek(&mut self) -> Option<()> {
        self.has_missed = !self.may_load;
        self.may_load.then(|| self.loaded_keys += KEYS_PER_SEEK)
    }

    pub(super) fn keep(
        &mut self,
        view: &dyn View,
        scope: Scope,
        subject: &[u8],
        bytes: Arc<[u8]>,
        since: Timestamp,
    ) -> Extract {
        let extract = Extract { bytes, since };
        if !view.keep_extract(scope, subject, extract.clone(), Admit::IfThereIsRoom) {
            self.evictions += 1;
            let is_kept = self.evictions <= MAX_EVICTIONS
                && view.keep_extract(scope, subject, extract.clone(), Admit::ByEvicting);
            self.has_met_full_cache |= !is_kept;
        }
        extract
    }

    /// Makes the reader take only free room.
    pub fn stop_evicting(&mut self) {
        self.evictions = MAX_EVICTIONS;
    }

    /// Lets the reader evict as much as a new one.
    pub fn resume_evicting(&mut self) {
        self.evictions = 0;
        self.has_met_full_cache = false;
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use kotoba_cache::{NodeCache, NodeCacheBudget};
    use kotoba_graph::id::EntityId;
    use kotoba_state::kv::{Command, LivePair, PartitionMachine};
    use kotoba_state::machine::{EntryPosition, StateMachine};
    use kotoba_state::store::{MemoryStore, Pairs, StoreError};

    use super::*;

    struct Replica {
        store: MemoryStore,
        cache: Arc<NodeCache>,
    }

    impl View for Replica {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
            self.store.get(key)
        }

        fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
            self.store.scan(from, to)
        }

        fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
            self.cache.get(scope, subject, 0)
        }

        fn keep_extract(&self, scope: Scope, subject: &[u8], extract: Extract, admit: Admit) -> bool {
            self.cache.put(scope, subject, extract, 0, admit)
        }
    }

    impl Replica {
        fn add_follower(&mut self, hub: EntityId, number: u64) {
            let follower = EntityId::for_node(number);
            let key = key::in_half(hub, "T", follower, EntityId::for_edge(number, follower.slot()));
            let (commit_ts, mut pairs) = (Timestamp(number), Vec::new());
            LivePair {
                key: &key,
                commit_ts,
                value: &[],
            }
            .put(&mut pairs);
            let at = EntryPosition { term: 1, index: number };
            PartitionMachine
                .apply(&mut self.store, at, &Command::Ingest(pairs).encode())
                .unwrap();
            self.cache.note_written(&key, 0);
        }
    }

    #[test]
    fn after_a_write_only_one_chunk_of_a_long_list_is_loaded_again() {
        let mut replica = Replica {
            store: MemoryStore::default(),
            cache: NodeCache::new(&NodeCacheBudget::new(16 << 20), 0),
        };
        let (hub, mut prefix) = (EntityId::for_node(0), Vec::new());
        key::put_halves_begin(&mut prefix, hub, false, Some("T"));
        let read = |replica: &Replica, max_loaded| {
            let (mut reader, records) = (CacheReader::new(), false);
            let list = reader.halves(replica, &prefix, Wanted { records, max_loaded });
            (list, reader.loaded_keys)
        };
        (1..=10_000).for_each(|number| replica.add_follower(hub, number));
        assert!(read(&replica, 1_024).0.is_none());
        assert_eq!(read(&replica, 11_000).0.unwrap().0.len(), 10_000);

        replica.add_follower(hub, 10_001);
        let (list, loaded_keys) = read(&replica, 1_024);
        let (halves, since) = list.unwrap();
        assert_eq!((halves.len(), since), (10_001, Timestamp(10_001)));
        assert!((1..halves.len()).all(|position| halves.get(position - 1) < halves.get(position)));
        assert!((1..200).contains(&loaded_keys), "{loaded_keys}");
    }

    #[test]
    fn the_counts_of_a_slot_spare_the_seek_for_a_label_that_it_lacks() {
        let replica = Replica {
            store: MemoryStore::default(),
            cache: NodeCache::new(&NodeCacheBudget::new(16 << 20), 0),
        };
        let prefix = |label| key::label_everywhere(label).in_slot(EntityId::for_node(1).slot()).0;
        let counts = Counts([("Present".to_owned(), 1)].into());
        for (subject, since) in [(counts_of_slot(&prefix("")), 5), (counts_of_region(&prefix("")), 9)] {
            let (bytes, since) = (counts.encode().into(), Timestamp(since));
            replica.keep_extract(Scope::Summary, &subject, Extract { bytes, since }, Admit::ByEvicting);
        }
        let mut reader = CacheReader::new();
        let (ids, since) = reader.ids(&replica, &prefix("Absent")).unwrap();
        assert_eq!((ids.iter().len(), since, reader.loaded_keys), (0, Timestamp(9), 0));
        reader.ids(&replica, &prefix("Present")).unwrap();
        assert_eq!(reader.loaded_keys, KEYS_PER_SEEK);
    }

    #[test]
    fn a_long_statement_caches_the_chunks_of_a_huge_list_in_a_full_cache() {
        let mut replica = Replica {
            store: MemoryStore::default(),
            cache: NodeCache::new(&NodeCacheBudget::new(1 << 20), 0),
        };
        let (hub, mut prefix) = (EntityId::for_node(0), Vec::new());
        key::put_halves_begin(&mut prefix, hub, false, Some("T"));
        (1..=2_000).for_each(|number| replica.add_follower(hub, number));
        let filler = |number: u32| {
            let (bytes, since) = (Arc::default(), Timestamp(0));
            replica.keep_extract(
                Scope::Key,
                &number.to_be_bytes(),
                Extract { bytes, since },
                Admit::IfThereIsRoom,
            )
        };
        assert!((0..).find(|number| !filler(*number)).is_some());

        // Returns the halves that were found, and the keys that were loaded for them.
        let read = |replica: &Replica, is_of_huge_list| {
            let mut reader = CacheReader::new();
            reader.stop_evicting();
            let wanted = WantedChunk {
                max_loaded: 1_000,
                is_of_huge_list,
            };
            let chunks = (0..CHUNKS).map(|number| reader.chunk(replica, &[&prefix[..], &[number]].concat(), wanted));
            let halves: usize = chunks.map(|chunk| chunk.unwrap().0.len()).sum();
            (halves, reader.loaded_keys)
        };
        assert_eq!(read(&replica, false).0, 2_000);
        assert_eq!(halves_to_complete(&replica, &prefix), None);
        read(&replica, true);
        assert!(halves_to_complete(&replica, &prefix).is_some());
        let (halves, loaded_keys) = read(&replica, false);
        assert!(
            halves == 2_000 && loaded_keys < 400,
            "{halves} halves, {loaded_keys} keys"
        );

        let whole = Wanted {
            records: false,
            max_loaded: 10_000,
        };
        assert!(CacheReader::new().halves(&replica, &prefix, whole).is_none());
    }
}
