//! Gives a statement direct access to the node caches of its member, which hold its replicas and remote partitions.
//!
//! A cache is read only if it is known to be complete for the statement. Nothing here waits for that or asks a leader.
//! The next round of the statement does so, and the cache is tried again afterwards.

use std::mem;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use kotoba_graph::columns::{Column, ColumnName};
use kotoba_graph::id::{EntityId, SLOTS, Slot};
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::local::{CHUNKS, Halves, HalvesOf, Ids, LocalGraph, NeedsLoad, Stretch, Wanted, WantedChunk};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Known, ReadAt, SLOT_BYTES, read_at, slot_of};
use kotoba_state::store::{Read as View, Scope};
use smallvec::SmallVec;
use tokio::time::Instant;

use super::local_reads::SLOW;
use super::local_views::COOLDOWN;
use super::remote_source::{Outcome, RemoteSource};
use super::{Coordinator, Fetched, LocalViews, ReadFrom};
use crate::disk_reads::has_read_disk;
use crate::participant::Horizon;
use crate::read_ahead;
use crate::view::CompleteView;
use crate::view::cached::CacheReader;
use crate::view::fetch::Kind;

/// A long statement opens its replicas again after each pause. It may evict cached entries only in its first turns.
const EVICTING_TURNS: usize = 16;
/// After a read of the disk, statements look for so long which of their lists are missing before they open them.
const DISK_READS_REMEMBERED: Duration = Duration::from_secs(10);

struct LocalReplicas {
    coordinator: Arc<Coordinator>,
    database: DatabaseId,
    /// See [`LocalViews::exists`].
    exists: Arc<AtomicBool>,
    horizon: Horizon,
    from: ReadFrom,
    /// Whether the statement has a thread of its own, on which it may wait for the disk.
    may_block: bool,
    waits_for_disk: bool,
    /// For each slot, the position of its partition in `sources` plus one. It is zero if the partition has not been tried.
    positions: Vec<u16>,
    sources: Vec<(PartitionId, Source)>,
    fetched: Option<Fetched>,
    is_fetching: bool,
    reader: CacheReader,
    prefix: Vec<u8>,
    /// For each source, the subjects to prefetch. Only the buffers are kept between calls.
    prefetched: Vec<Vec<u8>>,
}

enum Source {
    Replica(CompleteView),
    Remote(RemoteSource),
    /// Only ordinary reads can answer.
    Closed,
}

impl Source {
    fn view(&self) -> Option<&CompleteView> {
        match self {
            Source::Replica(view) => Some(view),
            Source::Remote(remote) => remote.view(),
            Source::Closed => None,
        }
    }
}

impl Coordinator {
    /// Returns the graph at the snapshot of a statement. It pins views, so it must not outlive a pause of the statement.
    pub fn local_graph(
        self: &Arc<Self>,
        views: &LocalViews,
        may_block: bool,
        earlier_turns: usize,
    ) -> Box<dyn LocalGraph> {
        let mut reader = CacheReader::new();
        let now = Instant::now();
        reader.may_load = may_block || !self.slow_local.at(now);
        if earlier_turns >= EVICTING_TURNS {
            reader.stop_evicting();
        }
        Box::new(LocalReplicas {
            coordinator: self.clone(),
            database: self.database,
            exists: views.exists.clone(),
            horizon: views.horizon,
            from: views.from,
            may_block,
            waits_for_disk: self.reads_disk.at(now),
            positions: vec![0; SLOTS.into()],
            sources: Vec::new(),
            fetched: views.fetched.clone(),
            is_fetching: false,
            reader,
            prefix: Vec::new(),
            prefetched: Vec::new(),
        })
    }
}

impl LocalReplicas {
    fn position_of(&mut self, slot: u16) -> usize {
        if self.positions[usize::from(slot)] == 0 {
            self.open(slot);
        }
        usize::from(self.positions[usize::from(slot)]) - 1
    }

    #[cold]
    fn open(&mut self, slot: u16) {
        let partitions = self.coordinator.partitions();
        let partition = partitions.partition_of(slot);
        self.sources.push((partition, self.source_of(partition)));
        let (first, last) = partitions.slots_of(partition);
        self.positions[usize::from(first)..=usize::from(last)].fill(self.sources.len() as u16);
    }

    fn source_of(&self, partition: PartitionId) -> Source {
        let coordinator = &self.coordinator;
        if let Some(replica) = coordinator.partitions.local_replica(partition) {
            let view = replica.open_complete(self.horizon, self.from == ReadFrom::Replicas);
            let view = view.filter(|view| self.is_known_to_exist() || self.shows_no_tombstone(partition, view));
            return view.map_or(Source::Closed, Source::Replica);
        }
        if !self.is_known_to_exist() {
            return Source::Closed;
        }
        let Some(fetched) = self.fetched.clone().filter(|_| coordinator.may_fetch(self.from)) else {
            return Source::Closed;
        };
        let mut remote = RemoteSource::new(partition, coordinator.remote_caches.clone(), fetched);
        remote.try_open(self.horizon);
        Source::Remote(remote)
    }

    fn is_known_to_exist(&self) -> bool {
        self.database.is_default() || self.exists.load(Relaxed)
    }

    /// If this returns false, an ordinary read finds out whether the database was dropped.
    fn shows_no_tombstone(&self, partition: PartitionId, view: &CompleteView) -> bool {
        let key = self
            .database
            .tombstone(self.coordinator.partitions.slots_of(partition).0);
        let found = view
            .for_prefix(&key)
            .map(|view| read_at(view, &key, Timestamp(u64::MAX), &Known::new()));
        let is_absent = matches!(found, Some(Ok(ReadAt::Value { value: None, .. })));
        self.exists.fetch_or(is_absent, Relaxed);
        is_absent
    }

    /// Appends the stored beginning of a node's halves.
    fn put_halves_begin(&self, buffer: &mut Vec<u8>, node: EntityId, is_out: bool, edge_type: Option<&str>) {
        let start = buffer.len();
        key::put_halves_begin(buffer, node, is_out, edge_type);
        self.database.insert_prefix(buffer, start);
    }

    /// `put_subject` must append a stored key of the same length for every node.
    fn prefetch(&mut self, scope: Scope, nodes: &[EntityId], put_subject: impl Fn(&mut Vec<u8>, EntityId)) {
        let mut length = 0;
        for node in nodes.iter().filter(|node| node.virtual_number().is_none()) {
            let position = self.position_of(node.slot().number());
            self.prefetched.resize_with(self.sources.len(), Vec::new);
            let subjects = &mut self.prefetched[position];
            let before = subjects.len();
            put_subject(subjects, *node);
            length = subjects.len() - before;
        }
        for ((_, source), subjects) in self.sources.iter().zip(&mut self.prefetched) {
            if let Some(view) = source.view().filter(|_| !subjects.is_empty()) {
                view.prefetch(scope, subjects, length);
            }
            subjects.clear();
        }
    }

    /// Returns what a reader finds under a key or a prefix, if nothing there is latched or newer than the snapshot.
    fn read<T>(
        &mut self,
        key: &[u8],
        kind: Kind,
        read: impl Fn(&mut CacheReader, &dyn View) -> Option<(T, Timestamp)>,
    ) -> Option<T> {
        let position = self.position_of(slot_of(key));
        self.read_from(position, key, kind, read)
    }

    #[inline]
    fn read_from<T>(
        &mut self,
        position: usize,
        key: &[u8],
        kind: Kind,
        read: impl Fn(&mut CacheReader, &dyn View) -> Option<(T, Timestamp)>,
    ) -> Option<T> {
        self.is_fetching = false;
        let view = match &mut self.sources[position].1 {
            Source::Replica(view) => view.for_prefix(key)?,
            Source::Remote(remote) => {
                let outcome = remote.read(key, kind, read);
                self.is_fetching = matches!(outcome, Outcome::Fetching);
                return match outcome {
                    Outcome::Found((found, since)) if since <= self.horizon.at => Some(found),
                    _ => None,
                };
            }
            Source::Closed => return None,
        };
        let found = if self.may_block || !self.reader.may_load {
            read(&mut self.reader, view)
        } else {
            // Only a load is timed, because reading the clock costs as much as a hit.
            self.reader.may_load = false;
            let cached = read(&mut self.reader, view);
            self.reader.may_load = true;
            cached.or_else(|| {
                let began = Instant::now();
                let loaded = read(&mut self.reader, view);
                if began.elapsed() > SLOW && has_read_disk() {
                    self.coordinator.slow_local.until(Instant::now() + COOLDOWN);
                    self.reader.may_load = false;
                }
                loaded
            })
        };
        found
            .filter(|(_, since)| *since <= self.horizon.at)
            .map(|(found, _)| found)
    }

    fn chunk(&mut self, subject: &[u8], wanted: WantedChunk) -> Option<Halves> {
        self.read(subject, Kind::Chunk(wanted), |reader, view| {
            reader.chunk(view, subject, wanted)
        })
    }

    /// Returns the entities with one value of an index that is not unique. After a split, several partitions have such entries.
    fn entries_of_value(&mut self, prefix: &[u8]) -> Option<Ids> {
        let layout = self.coordinator.partitions.layout();
        let (first, last) = layout.founding_slots(slot_of(prefix));
        let (own_first, own_last) = self.coordinator.slots.bounds();
        let mut next = first.max(layout.slots_of(layout.partition_of(own_first.number())).0);
        let mut all = Vec::new();
        while next <= last.min(own_last.number()) {
            let position = self.position_of(next);
            let (partition, source) = &self.sources[position];
            let own_slots = layout.slots_of(*partition);
            // A statement keeps one fetched extract for each prefix, so it cannot fetch those of several partitions.
            let is_one_of_several_remote = own_slots != (first, last) && !matches!(source, Source::Replica(_));
            // The child of a merge would repeat the entries of a parent that the statement has opened before.
            if is_one_of_several_remote || own_slots.0 != next {
                self.is_fetching = false;
                return None;
            }
            let ids = self.read_from(position, prefix, Kind::Ids, |reader, view| reader.ids(view, prefix))?;
            all.extend_from_slice(&ids.0);
            next = own_slots.1 + 1;
        }
        Some(Ids(all.into()))
    }
}

/// Returns the stored form of a key. A short key needs no allocation, and one of the default database no copy.
#[inline]
fn stored<'k>(database: DatabaseId, key: &'k [u8], buffer: &'k mut SmallVec<[u8; 64]>) -> &'k [u8] {
    if database.is_default() {
        return key;
    }
    let (slot, rest) = key.split_at(SLOT_BYTES);
    for part in [slot, &database.prefix(), rest] {
        buffer.extend_from_slice(part);
    }
    buffer
}

impl LocalGraph for LocalReplicas {
    fn node(&mut self, id: EntityId) -> Option<Arc<[u8]>> {
        let key: &[u8] = if self.database.is_default() {
            &key::node_inline(id)
        } else {
            &self.database.node_key(id)
        };
        self.read(key, Kind::Node, |reader, view| {
            reader.node(view, key).map(|extract| (extract.bytes, extract.since))
        })
    }

    fn stored_value(&mut self, key: &[u8]) -> Option<Arc<[u8]>> {
        let mut buffer = SmallVec::new();
        let key = stored(self.database, key, &mut buffer);
        self.read(key, Kind::Node, |reader, view| {
            reader.node(view, key).map(|extract| (extract.bytes, extract.since))
        })
    }

    fn cached_node(&mut self, id: EntityId) -> Result<Option<Arc<[u8]>>, NeedsLoad> {
        let may_load = mem::replace(&mut self.reader.may_load, false);
        self.reader.take_miss();
        let record = self.node(id);
        self.reader.may_load = may_load;
        match record.is_none() && may_load && self.reader.take_miss() {
            true => Err(NeedsLoad),
            false => Ok(record),
        }
    }

    fn halves(&mut self, list: HalvesOf, wanted: Wanted) -> Option<Halves> {
        let mut prefix = mem::take(&mut self.prefix);
        prefix.clear();
        self.put_halves_begin(&mut prefix, list.node, list.is_out, Some(list.edge_type));
        let Wanted { records, max_loaded } = wanted;
        let kind = Kind::Halves { records, max_loaded };
        let halves = self.read(&prefix, kind, |reader, view| reader.halves(view, &prefix, wanted));
        self.prefix = prefix;
        halves
    }

    fn stretches(&mut self, list: HalvesOf) -> Option<Vec<Stretch>> {
        let mut subject = Vec::new();
        self.put_halves_begin(&mut subject, list.node, list.is_out, Some(list.edge_type));
        let position = self.position_of(slot_of(&subject));
        let halves_to_complete = match &self.sources[position].1 {
            Source::Replica(view) => view.halves_to_complete(&subject),
            Source::Remote(remote) => remote.halves_to_complete(&subject),
            Source::Closed => None,
        };
        let last_loaded_key = self.reader.loaded_keys + halves_to_complete?;
        let (mut chunks, mut is_fetching) = (Vec::with_capacity(CHUNKS.into()), false);
        for number in 0..CHUNKS {
            subject.push(number);
            let wanted = WantedChunk {
                max_loaded: last_loaded_key.saturating_sub(self.reader.loaded_keys),
                is_of_huge_list: false,
            };
            chunks.push(self.chunk(&subject, wanted));
            is_fetching |= self.is_fetching;
            subject.pop();
        }
        self.is_fetching = is_fetching;
        Some(Stretch::all_of(&chunks))
    }

    fn cache_chunk(&mut self, list: HalvesOf, number: u8, wanted: WantedChunk) {
        let mut subject = Vec::new();
        self.put_halves_begin(&mut subject, list.node, list.is_out, Some(list.edge_type));
        subject.push(number);
        self.chunk(&subject, wanted);
    }

    fn prefetch_nodes(&mut self, nodes: &[EntityId]) {
        let database = self.database;
        self.prefetch(Scope::Key, nodes, |subjects, node| {
            if database.is_default() {
                subjects.extend(key::node_inline(node));
            } else {
                subjects.extend(database.node_key(node));
            }
        });
    }

    fn prefetch_halves(&mut self, nodes: &[EntityId], is_out: bool, edge_type: &str) {
        let database = self.database;
        self.prefetch(Scope::WithoutLastTwoIds, nodes, |subjects, node| {
            let start = subjects.len();
            key::put_halves_begin(subjects, node, is_out, Some(edge_type));
            database.insert_prefix(subjects, start);
        });
    }

    fn read_ahead(&mut self, mut prefixes: Vec<Vec<u8>>) {
        if !self.reader.may_load || prefixes.len() < read_ahead::MIN_KEYS {
            return;
        }
        prefixes
            .iter_mut()
            .for_each(|prefix| self.database.insert_prefix(prefix, 0));
        let positions = Vec::from_iter(prefixes.iter().map(|prefix| self.position_of(slot_of(prefix))));
        let is_cached = |view: &dyn View, prefix| {
            [Scope::Key, Scope::WithoutLastTwoIds, Scope::Head]
                .into_iter()
                .any(|scope| view.extract(scope, prefix).is_some())
        };
        let missing = positions.into_iter().zip(&prefixes).filter_map(|(position, prefix)| {
            let Source::Replica(view) = &self.sources[position].1 else {
                return None;
            };
            (!is_cached(view.for_prefix(prefix)?, prefix)).then_some((view, prefix.as_slice()))
        });
        let began = Instant::now();
        if read_ahead::read_ahead(&Vec::from_iter(missing)) {
            self.waits_for_disk = true;
            self.coordinator.reads_disk.until(began + DISK_READS_REMEMBERED);
            if !self.may_block && began.elapsed() > SLOW {
                self.coordinator.slow_local.until(Instant::now() + COOLDOWN);
            }
        }
    }

    fn waits_for_disk(&self) -> bool {
        self.waits_for_disk
    }

    fn edge_types(&mut self, node: EntityId, is_out: bool) -> Option<Vec<String>> {
        let mut head = Vec::with_capacity(key::HEAD_BYTES);
        self.put_halves_begin(&mut head, node, is_out, None);
        self.read(&head, Kind::Types, |reader, view| reader.edge_types(view, &head))
    }

    fn ids(&mut self, prefix: &[u8]) -> Option<Ids> {
        let mut buffer = SmallVec::new();
        let prefix = stored(self.database, prefix, &mut buffer);
        if key::index::follows_its_entity(prefix) {
            return self.entries_of_value(prefix);
        }
        self.read(prefix, Kind::Ids, |reader, view| reader.ids(view, prefix))
    }

    fn column(&mut self, slot: Slot, name: ColumnName) -> Option<Column> {
        self.is_fetching = false;
        self.has_slot(slot).then_some(())?;
        let node = EntityId::for_node_in(slot, 0);
        let mut source = mem::take(&mut self.prefix);
        source.clear();
        match name {
            ColumnName::Property { .. } => source.extend(key::node_inline(node)),
            ColumnName::Degree { is_out, .. } => key::put_halves_begin(&mut source, node, is_out, None),
        }
        source.truncate(source.len() - size_of::<u64>());
        self.database.insert_prefix(&mut source, 0);
        // Only a remote partition looks at the kind.
        let column = self.read(&source, Kind::Ids, |reader, view| {
            reader.column(view, slot, &source, name)
        });
        self.prefix = source;
        column
    }

    fn has_key(&mut self, key: &[u8]) -> bool {
        let mut buffer = SmallVec::new();
        let key = stored(self.database, key, &mut buffer);
        let found = self.read(key, Kind::Key, |reader, view| {
            Some(((), reader.exists_since(view, key)?))
        });
        found.is_some()
    }

    fn is_fetching(&self) -> bool {
        self.is_fetching
    }

    fn has_slot(&mut self, slot: Slot) -> bool {
        let position = self.position_of(slot.number());
        matches!(self.sources[position].1, Source::Replica(_))
    }

    fn is_caching(&self) -> bool {
        !self.reader.has_met_full_cache
    }

    fn resume_evicting(&mut self) {
        self.reader.resume_evicting();
    }

    fn take_loaded_keys(&mut self) -> usize {
        mem::take(&mut self.reader.loaded_keys)
    }

    fn retry_replicas(&mut self) {
        let layout = self.coordinator.partitions.layout();
        for position in 0..self.sources.len() {
            match &mut self.sources[position] {
                (_, Source::Replica(_)) => {}
                (partition, _) if layout.has_ended(*partition) => {
                    self.sources.clear();
                    return self.positions.fill(0);
                }
                (_, Source::Remote(remote)) => remote.try_open(self.horizon),
                &mut (partition, Source::Closed) => self.sources[position].1 = self.source_of(partition),
            }
        }
    }
}
