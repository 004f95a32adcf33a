//! The statement's access to the replicas and caches of its own member. Such reads are answered at once, so they need no round.
//!
//! If a read of a remote partition misses, the next round fetches what it lacked, and the read is tried again.
//!
//! The caller of the statement does not see them. If its transaction may write, the statement therefore lists what it has used.

use std::mem;
use std::sync::{Arc, MutexGuard};

use kotoba_graph::columns::{Column, ColumnName};
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key;
use kotoba_graph::large_values::referenced_bytes;
use kotoba_graph::local::{CHUNKS, Halves, HalvesOf, Ids, LocalGraph, NeedsLoad, Stretch, Wanted, WantedChunk};
use kotoba_graph::read::Read;

use super::context::{Context, lock};
use super::deferred_reads::{ListRead, PlainReads};
use super::join::until;
use crate::changes::Changes;
use crate::error::Result;

/// Reading one key from the store takes about so many units of fuel.
const UNITS_OF_A_LOADED_KEY: usize = 2;
/// A statement checks its fuel after about so many units.
const UNITS_OF_A_SECTION: usize = 4_096;
/// A round may fetch only a part of what was missed. After so many rounds, the rest is left to ordinary reads.
pub const MAX_FETCHES: u8 = 8;
/// So many long lists of a statement may evict other entries. A scan that meets many hubs thus cannot empty the cache.
const MAX_EVICTING_LISTS: usize = 16;

/// A read that the statement has made locally.
#[derive(Debug)]
pub struct LocalRead {
    pub read: Read,
    /// The part of the read that was not used.
    pub rest: Option<Read>,
    pub keys: usize,
}

impl LocalRead {
    pub(super) fn whole(read: Read, keys: usize) -> Self {
        LocalRead { read, rest: None, keys }
    }
}

#[derive(Default)]
pub struct Local {
    pub graph: Option<Box<dyn LocalGraph>>,
    /// The caller has answered [`Step::OpenLocal`](super::Step::OpenLocal) since the last pause, possibly without a graph.
    pub is_open: bool,
    pub is_wanted: bool,
    pub lists_reads: bool,
    pub reads: Vec<LocalRead>,
    pub plain_reads: PlainReads,
    /// The number of reads that had an answer.
    pub read_count: usize,
    /// The number of lists that had to be loaded since the last prefetch of lists.
    loaded_lists: usize,
    /// The number of long lists that the statement has offered to the cache.
    long_lists: usize,
    rounds: usize,
}

/// A stretch of work without any wait, during which the local graph and the transaction's changes are locked.
pub struct Section<'a> {
    context: &'a Context,
    local: MutexGuard<'a, Local>,
    pub changes: MutexGuard<'a, Changes>,
    /// The fuel that the section has used.
    pub units: usize,
    reads: usize,
    /// Whether the next round fetches what any read of this section has missed.
    pub awaits_round: bool,
}

impl Context {
    /// Runs work that does not wait, and then takes its fuel.
    pub async fn locally<T>(&self, work: impl FnOnce(&mut Section) -> T) -> T {
        let mut work = Some(work);
        let (result, units) = until(|| {
            let mut local = lock(&self.local);
            // A statement that only creates must not take a snapshot, because it could then share no commit.
            local.is_wanted = self.plan.reads && !local.is_open;
            if local.is_wanted {
                return None;
            }
            let mut section = Section {
                context: self,
                local,
                changes: lock(&self.changes),
                units: 0,
                reads: 0,
                awaits_round: false,
            };
            let result = work.take()?(&mut section);
            section.count_loads();
            section.local.read_count += section.reads;
            if let Some(profile) = &self.profile {
                profile.note_reads(section.reads);
            }
            Some((result, section.units))
        })
        .await;
        self.work(units).await;
        result
    }

    /// Does the same as [`Context::locally`], and repeats the work after each round that fetches what it has missed.
    pub async fn with_fetches<T>(&self, mut work: impl FnMut(&mut Section) -> T) -> T {
        let mut fetches = 0;
        loop {
            let (result, awaits_round) = self.locally(|section| (work(section), section.awaits_round)).await;
            if !awaits_round || fetches == MAX_FETCHES {
                return result;
            }
            fetches += 1;
            self.next_round().await;
        }
    }

    pub async fn next_round(&self) {
        let rounds = lock(&self.local).rounds;
        until(|| (lock(&self.local).rounds > rounds).then_some(())).await;
    }

    /// Returns whether a stored key exists.
    pub async fn has_key(&self, key: &[u8]) -> Result<bool> {
        Ok(self.with_fetches(|section| section.has_key(key)).await || self.get(key.to_vec()).await?.is_some())
    }

    /// Returns whether the snapshot has all entries of an index. One transaction writes the markers of all partitions.
    pub async fn is_complete(&self, index: u32) -> Result<bool> {
        for key in self.schema.marker_near(None, index).keys() {
            if self.has_key(&key).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Section<'_> {
    /// Returns whether the section should end, so that the statement can pause.
    #[inline]
    pub fn is_spent(&self) -> bool {
        self.units >= UNITS_OF_A_SECTION
    }

    pub fn graph(&mut self) -> Option<&mut Box<dyn LocalGraph>> {
        self.local.graph.as_mut()
    }

    #[inline]
    fn count_loads(&mut self) {
        self.units += UNITS_OF_A_LOADED_KEY * self.graph().map_or(0, |graph| graph.take_loaded_keys());
    }

    #[inline]
    fn read<T>(&mut self, slot: Slot, read: impl FnOnce(&mut dyn LocalGraph) -> Option<T>) -> Option<T> {
        let found = read(self.graph()?.as_mut());
        self.units += 1;
        self.reads += usize::from(found.is_some());
        self.count_loads();
        if found.is_none() && self.is_fetching() {
            self.awaits_round = true;
            if let Some(profile) = &self.context.profile {
                profile.note_messages(slot, slot, &self.context.schema);
            }
        }
        found
    }

    /// Returns whether the next round fetches what the last read has missed.
    pub fn is_fetching(&self) -> bool {
        self.local.graph.as_ref().is_some_and(|graph| graph.is_fetching())
    }

    /// Returns whether the cache would keep a long list that is loaded next.
    ///
    /// Reading such a list takes so many turns that the statement has usually stopped evicting by its end.
    pub fn may_cache_long_list(&mut self) -> bool {
        self.local.long_lists += 1;
        let may_evict = self.local.long_lists <= MAX_EVICTING_LISTS;
        self.graph().is_some_and(|graph| {
            if may_evict {
                graph.resume_evicting();
            }
            graph.is_caching()
        })
    }

    pub fn waits_for_disk(&self) -> bool {
        self.local.graph.as_ref().is_some_and(|graph| graph.waits_for_disk())
    }

    /// See [`LocalGraph::read_ahead`].
    pub fn read_ahead(&mut self, prefixes: impl Iterator<Item = Vec<u8>>) {
        if let Some(graph) = self.graph() {
            graph.read_ahead(prefixes.collect());
        }
    }

    pub fn lists_reads(&self) -> bool {
        self.local.lists_reads
    }

    /// Lists a read for the commit to check.
    #[inline]
    pub fn list(&mut self, keys: usize, read: impl FnOnce() -> (Read, Option<Read>)) {
        if self.local.lists_reads {
            let (read, rest) = read();
            self.units += 2;
            self.local.reads.push(LocalRead { read, rest, keys });
        }
    }

    #[inline]
    pub fn list_halves(&mut self, list: ListRead) {
        if self.local.lists_reads {
            self.local.plain_reads.lists.push(list);
        }
    }

    /// Returns the stored record of a node, and lists the read.
    #[inline]
    pub fn node(&mut self, id: EntityId) -> Option<Arc<[u8]>> {
        self.read_node(id, |graph| graph.node(id))
    }

    /// Does the same as [`Section::node`], unless the record would have to be loaded.
    #[inline]
    pub fn cached_node(&mut self, id: EntityId) -> std::result::Result<Option<Arc<[u8]>>, NeedsLoad> {
        let mut outcome = Ok(());
        let record = self.read_node(id, |graph| {
            let cached = graph.cached_node(id);
            cached.map_err(|needs_load| outcome = Err(needs_load)).ok()?
        });
        outcome.map(|()| record)
    }

    #[inline]
    fn read_node(
        &mut self,
        id: EntityId,
        read: impl FnOnce(&mut dyn LocalGraph) -> Option<Arc<[u8]>>,
    ) -> Option<Arc<[u8]>> {
        if id.virtual_number().is_some() {
            return None;
        }
        let record = self.read(id.slot(), read)?;
        // A later operator may need the whole record.
        self.context.note_record(record.len() + referenced_bytes(&record));
        self.list_node(id);
        Some(record)
    }

    /// Lists a read of a node's record.
    #[inline]
    pub fn list_node(&mut self, id: EntityId) {
        if self.local.lists_reads {
            self.local.plain_reads.nodes.push(id);
        }
    }

    /// The caller lists the nodes whose values it uses.
    pub fn column(&mut self, slot: Slot, name: ColumnName) -> Option<Column> {
        self.read(slot, |graph| graph.column(slot, name))
    }

    /// The read is not listed. A large value needs no entry, because each of its writes also writes its record.
    pub fn stored_value(&mut self, key: &[u8]) -> Option<Arc<[u8]>> {
        self.read(slot_of(key), |graph| graph.stored_value(key))
    }

    /// Returns true if a key is known to exist, and lists the read.
    pub fn has_key(&mut self, key: &[u8]) -> bool {
        let exists = self
            .read(slot_of(key), |graph| graph.has_key(key).then_some(()))
            .is_some();
        if exists {
            self.list(1, || (Read::Get { key: key.to_vec() }, None));
        }
        exists
    }

    /// The caller lists the part that it uses.
    #[inline]
    pub fn halves(&mut self, list: HalvesOf, wanted: Wanted) -> Option<Halves> {
        let units = self.units;
        let halves = self.read(list.node.slot(), |graph| graph.halves(list, wanted));
        // A hit takes one unit.
        self.local.loaded_lists += usize::from(self.units > units + 1);
        halves
    }

    /// Returns how many lists had to be loaded since the last call.
    pub fn take_loaded_lists(&mut self) -> usize {
        mem::take(&mut self.local.loaded_lists)
    }

    /// Brings a list into the cache. This does not count as a read of the statement.
    pub fn load_halves(&mut self, list: HalvesOf, wanted: Wanted) {
        let reads = self.reads;
        self.halves(list, wanted);
        self.reads = reads;
    }

    pub fn cache_chunk(&mut self, list: HalvesOf, number: u8, wanted: WantedChunk) {
        if let Some(graph) = self.graph() {
            graph.cache_chunk(list, number, wanted);
        }
        self.count_loads();
        self.awaits_round |= self.is_fetching();
    }

    /// The caller lists the part that it uses.
    pub fn stretches(&mut self, list: HalvesOf) -> Option<Vec<Stretch>> {
        let stretches = self.graph()?.stretches(list)?;
        self.units += usize::from(CHUNKS);
        self.reads += 1;
        self.count_loads();
        self.awaits_round |= self.is_fetching();
        Some(stretches)
    }

    /// The caller lists the part that it uses.
    pub fn ids(&mut self, prefix: &[u8]) -> Option<Ids> {
        self.read(slot_of(prefix), |graph| graph.ids(prefix))
    }

    /// Does the same for a scan. The empty slots that it passes do not count as reads.
    pub fn scanned_ids(&mut self, prefix: &[u8]) -> Option<Ids> {
        let ids = self.ids(prefix)?;
        self.reads -= usize::from(ids.0.is_empty());
        Some(ids)
    }

    /// The caller lists the keys between the types as read.
    pub fn edge_types(&mut self, node: EntityId, is_out: bool) -> Option<Vec<String>> {
        self.read(node.slot(), |graph| graph.edge_types(node, is_out))
    }
}

impl Local {
    pub fn close(&mut self) {
        self.graph = None;
        self.is_open = false;
    }

    pub fn end_round(&mut self) {
        self.rounds += 1;
        if let Some(graph) = &mut self.graph {
            graph.retry_replicas();
        }
    }

    pub fn take_reads(&mut self) -> Vec<LocalRead> {
        mem::take(&mut self.reads)
    }
}

#[inline]
fn slot_of(key: &[u8]) -> Slot {
    let number = key.first_chunk().map(|number| u16::from_be_bytes(*number));
    number.and_then(Slot::new).unwrap_or(Slot::FIRST)
}

pub fn keys_in(key::Range { from, to }: key::Range) -> Read {
    Read::Scan {
        from,
        to,
        limit: None,
        keys_only: true,
    }
}
