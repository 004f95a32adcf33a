//! A local graph over the pairs of a [`Memory`](crate::memory::Memory). It can refuse a part of the reads, as a member does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_graph::columns::{Column, ColumnBuilder, ColumnName, Columns, Listed};
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key;
use kotoba_graph::local::{CHUNKS, Halves, HalvesOf, Ids, LocalGraph, NeedsLoad, Stretch, Wanted, WantedChunk};
use kotoba_graph::read::{Pair, edge_of_half};

/// Scans find only so many slots here.
const LOCAL_SLOTS: u16 = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Locality {
    /// Every read takes a round.
    Remote,
    /// Every third local read has no answer.
    Mixed,
    Local,
    /// A local read has an answer only after a round has fetched it. A round leaves out every third want.
    Fetched,
}

pub struct Local {
    pub pairs: Arc<BTreeMap<Vec<u8>, Vec<u8>>>,
    pub locality: Locality,
    pub reads: usize,
    pub fetches: Fetches,
}

#[derive(Default)]
pub struct Fetches {
    wanted: Vec<Vec<u8>>,
    fetched: BTreeSet<Vec<u8>>,
    is_fetching: bool,
}

impl Local {
    fn with_prefix(&mut self, prefix: &[u8]) -> Option<Vec<Pair>> {
        self.reads += 1;
        self.fetches.is_fetching = self.locality == Locality::Fetched && !self.fetches.fetched.contains(prefix);
        if self.fetches.is_fetching {
            self.fetches.wanted.push(prefix.to_vec());
            return None;
        }
        let pairs = self
            .pairs
            .range(prefix.to_vec()..)
            .take_while(|(key, _)| key.starts_with(prefix));
        let answers = self.locality != Locality::Mixed || !self.reads.is_multiple_of(3);
        answers.then(|| {
            pairs
                .map(|(key, value)| (key.clone().into(), value.clone().into()))
                .collect()
        })
    }
}

fn begin(node: EntityId, is_out: bool, edge_type: Option<&str>) -> Vec<u8> {
    let mut prefix = Vec::new();
    key::put_halves_begin(&mut prefix, node, is_out, edge_type);
    prefix
}

impl LocalGraph for Local {
    fn node(&mut self, id: EntityId) -> Option<Arc<[u8]>> {
        Some(Arc::from(&self.with_prefix(&key::node(id))?.pop()?.1[..]))
    }

    fn stored_value(&mut self, key: &[u8]) -> Option<Arc<[u8]>> {
        Some(Arc::from(&self.with_prefix(key)?.pop()?.1[..]))
    }

    fn cached_node(&mut self, id: EntityId) -> Result<Option<Arc<[u8]>>, NeedsLoad> {
        match self.locality != Locality::Fetched && id.sequence().is_multiple_of(2) {
            true => Err(NeedsLoad),
            false => Ok(self.node(id)),
        }
    }

    fn halves(&mut self, list: HalvesOf, wanted: Wanted) -> Option<Halves> {
        let prefix = begin(list.node, list.is_out, Some(list.edge_type));
        let pairs = self
            .with_prefix(&prefix)
            .filter(|pairs| pairs.len() <= wanted.max_loaded)?;
        Halves::pack(&prefix, &pairs, wanted.records)
    }

    /// Only the lists of every second node have chunks.
    fn stretches(&mut self, list: HalvesOf) -> Option<Vec<Stretch>> {
        (self.locality == Locality::Mixed && list.node.sequence().is_multiple_of(2)).then_some(())?;
        let prefix = begin(list.node, list.is_out, Some(list.edge_type));
        let chunks = (0..CHUNKS).map(|number| {
            let subject = [&prefix[..], &[number]].concat();
            let has_keys = self
                .pairs
                .range(subject.clone()..key::end_of(&subject))
                .next()
                .is_some();
            let pairs = if has_keys {
                self.with_prefix(&subject)?
            } else {
                Vec::new()
            };
            Halves::pack(&prefix, &pairs, false)
        });
        Some(Stretch::all_of(&Vec::from_iter(chunks)))
    }

    fn cache_chunk(&mut self, _: HalvesOf, _: u8, _: WantedChunk) {}

    fn edge_types(&mut self, node: EntityId, is_out: bool) -> Option<Vec<String>> {
        let pairs = self.with_prefix(&begin(node, is_out, None))?;
        let types = pairs.iter().map(|(key, _)| edge_of_half(key).unwrap().1.edge_type);
        Some(Vec::from_iter(BTreeSet::from_iter(types)))
    }

    fn ids(&mut self, prefix: &[u8]) -> Option<Ids> {
        // Going through thousands of empty slots would make the tests slow.
        if prefix[..2] >= LOCAL_SLOTS.to_be_bytes()[..] {
            self.fetches.is_fetching = false;
            return None;
        }
        Ids::pack(prefix, &self.with_prefix(prefix)?)
    }

    fn column(&mut self, slot: Slot, name: ColumnName) -> Option<Column> {
        self.fetches.is_fetching = false;
        self.has_slot(slot).then_some(())?;
        let mut builder = ColumnBuilder::default();
        match name {
            ColumnName::Property { label, property } => {
                for node in self.ids(&key::label_everywhere(label).in_slot(slot).0)?.iter() {
                    builder.add(node, &self.pairs[&key::node(node)], property);
                }
            }
            ColumnName::Degree { is_out, counts_loops } => {
                for node in self.ids(&key::nodes_everywhere().in_slot(slot).0)?.iter() {
                    let head = begin(node, is_out, None);
                    let edges = self.pairs.range(head.clone()..key::end_of(&head));
                    let locators = edges.map(|(key, _)| edge_of_half(key).unwrap().1);
                    let counted = locators.filter(|edge| counts_loops || edge.source != edge.target);
                    builder.add_degree(node, counted.count());
                }
            }
        }
        match Columns::default().with(name, Some(builder)).find(name) {
            Listed::Built(column) => Some(column),
            Listed::Absent | Listed::Wanted => unreachable!("the column was just built"),
        }
    }

    fn has_key(&mut self, key: &[u8]) -> bool {
        self.with_prefix(key).is_some_and(|pairs| !pairs.is_empty())
    }

    fn is_fetching(&self) -> bool {
        self.fetches.is_fetching
    }

    fn has_slot(&mut self, slot: Slot) -> bool {
        let local_slots = match self.locality {
            Locality::Local => LOCAL_SLOTS,
            Locality::Mixed => 2,
            Locality::Remote | Locality::Fetched => 0,
        };
        slot.number() < local_slots
    }

    fn is_caching(&self) -> bool {
        true
    }

    fn take_loaded_keys(&mut self) -> usize {
        0
    }

    fn retry_replicas(&mut self) {
        let wanted = self.fetches.wanted.drain(..).enumerate();
        let given = wanted.filter_map(|(position, prefix)| (position % 3 != 2).then_some(prefix));
        self.fetches.fetched.extend(given);
    }
}
