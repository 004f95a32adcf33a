//! Notes the records and the lists that a transaction has read from the caches, without building their keys.
//!
//! Most transactions that may write never do, and then nobody asks for the keys.

use std::mem;

use kotoba_graph::id::{EntityId, SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::read::Read;

use super::adjacency::range_of;
use super::local::{LocalRead, keys_in};
use super::packed_edge::{EdgeTypes, TypeNumber};

/// Beyond so many different reads, only their slots and their kinds of key are kept.
const MAX_READS: usize = 32_768;

/// The keys that count as read with a cached list. A pattern without types also depends on the absence of other types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    OwnType,
    EarlierTypes,
    /// This holds once the list is used up.
    AllTypes,
}

/// Some halves of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListRead {
    pub node: EntityId,
    pub is_out: bool,
    pub edge_type: TypeNumber,
    pub reach: Reach,
    /// If this is set, only the halves that lead to this node were read.
    pub to: Option<EntityId>,
    pub keys: u32,
}

#[derive(Debug, Default)]
pub struct PlainReads {
    pub nodes: Vec<EntityId>,
    pub lists: Vec<ListRead>,
}

/// The plain reads of all statements of a transaction.
#[derive(Default)]
pub struct DeferredReads {
    exact: PlainReads,
    /// The lists have the numbers of these types.
    types: EdgeTypes,
    coarse: Option<CoarseReads>,
}

struct CoarseReads {
    /// For each slot, whether its records, its in halves and its out halves were read.
    slots: Vec<[bool; 3]>,
    keys: usize,
}

impl ListRead {
    pub fn range(&self, type_name: &str) -> key::Range {
        let mut range = range_of(self.node, self.is_out, Some(type_name), self.to);
        if self.reach != Reach::OwnType {
            let all = range_of(self.node, self.is_out, None, None);
            range.from = all.from;
            if self.reach == Reach::AllTypes {
                range.to = all.to;
            }
        }
        range
    }
}

impl PlainReads {
    fn len(&self) -> usize {
        self.nodes.len() + self.lists.len()
    }

    fn remove_duplicates(&mut self) {
        self.nodes.sort_unstable();
        self.nodes.dedup();
        self.lists.sort_unstable();
        self.lists.dedup();
    }
}

impl CoarseReads {
    fn take_from(&mut self, reads: &mut PlainReads) {
        self.keys += reads.nodes.len();
        for node in reads.nodes.drain(..) {
            self.slots[usize::from(node.slot().number())][0] = true;
        }
        for list in reads.lists.drain(..) {
            self.slots[usize::from(list.node.slot().number())][1 + usize::from(list.is_out)] = true;
            self.keys += list.keys as usize;
        }
    }

    fn give(mut self, mut add: impl FnMut(LocalRead)) {
        let kinds = [
            key::nodes_everywhere(),
            key::in_halves_everywhere(),
            key::out_halves_everywhere(),
        ];
        for (slot, were_read) in (0..SLOTS).filter_map(Slot::new).zip(self.slots) {
            for (kind, _) in kinds.iter().zip(were_read).filter(|(_, was_read)| *was_read) {
                let (from, to) = kind.in_slot(slot);
                add(LocalRead::whole(
                    keys_in(key::Range { from, to }),
                    mem::take(&mut self.keys),
                ));
            }
        }
    }
}

impl DeferredReads {
    /// Empties the reads of a statement, whose lists have the numbers of `types`.
    pub(super) fn take_from(&mut self, reads: &mut PlainReads, types: &EdgeTypes) {
        if let Some(coarse) = &mut self.coarse {
            return coarse.take_from(reads);
        }
        self.exact.nodes.append(&mut reads.nodes);
        for same_type in reads.lists.chunk_by(|one, next| one.edge_type == next.edge_type) {
            let edge_type = self.types.number(&types.name(same_type[0].edge_type));
            self.exact
                .lists
                .extend(same_type.iter().map(|list| ListRead { edge_type, ..*list }));
        }
        reads.lists.clear();
        if self.exact.len() > 2 * MAX_READS {
            self.exact.remove_duplicates();
            if self.exact.len() > MAX_READS {
                let slots = vec![[false; 3]; SLOTS.into()];
                let coarse = self.coarse.insert(CoarseReads { slots, keys: 0 });
                coarse.take_from(&mut mem::take(&mut self.exact));
            }
        }
    }

    /// Gives reads that cover all that was noted, and forgets it.
    pub fn drain(&mut self, mut add: impl FnMut(LocalRead)) {
        self.exact.remove_duplicates();
        for node in self.exact.nodes.drain(..) {
            add(LocalRead::whole(Read::Get { key: key::node(node) }, 1));
        }
        for list in self.exact.lists.drain(..) {
            let range = list.range(&self.types.name(list.edge_type));
            add(LocalRead::whole(keys_in(range), list.keys as usize));
        }
        if let Some(coarse) = self.coarse.take() {
            coarse.give(add);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn covers(read: &Read, key: &Vec<u8>) -> bool {
        match read {
            Read::Get { key: own } => own == key,
            Read::Scan { from, to, .. } => (from..to).contains(&key),
            other => panic!("{other:?}"),
        }
    }

    /// Each statement numbers its types by itself.
    fn read_by_statement(deferred: &mut DeferredReads, nodes: impl Iterator<Item = EntityId>, type_name: &str) {
        let (types, mut reads) = (EdgeTypes::default(), PlainReads::default());
        for node in nodes {
            reads.nodes.push(node);
            reads.lists.push(ListRead {
                node,
                is_out: false,
                edge_type: types.number(type_name),
                reach: Reach::OwnType,
                to: None,
                keys: 2,
            });
        }
        deferred.take_from(&mut reads, &types);
    }

    fn drained(deferred: &mut DeferredReads) -> Vec<Read> {
        let mut reads = Vec::new();
        deferred.drain(|local| reads.push(local.read));
        reads
    }

    fn node(slot: u16, sequence: u64) -> EntityId {
        EntityId::for_node_in(Slot::new(slot).unwrap(), sequence)
    }

    #[test]
    fn repeated_reads_stay_exact_and_keep_their_types() {
        let mut deferred = DeferredReads::default();
        read_by_statement(&mut deferred, std::iter::repeat_n(node(1, 1), 3 * MAX_READS), "A");
        read_by_statement(&mut deferred, [node(1, 2)].into_iter(), "B");
        let reads = drained(&mut deferred);
        let is_read = |key| reads.iter().any(|read| covers(read, &key));
        let half = |sequence, name| key::in_half(node(1, sequence), name, node(0, 9), node(0, 10));
        assert_eq!(
            [half(1, "A"), half(1, "B"), half(2, "A"), half(2, "B")].map(is_read),
            [true, false, false, true]
        );
        assert_eq!(
            [1, 2, 3].map(|sequence| is_read(key::node(node(1, sequence)))),
            [true, true, false]
        );
        assert_eq!(drained(&mut deferred), []);
    }

    #[test]
    fn many_reads_cover_their_kinds_of_key_in_their_slots() {
        let mut deferred = DeferredReads::default();
        read_by_statement(
            &mut deferred,
            (0..2 * MAX_READS as u64).map(|sequence| node(1, sequence)),
            "A",
        );
        read_by_statement(&mut deferred, [node(7, 1)].into_iter(), "B");
        let reads = drained(&mut deferred);
        assert_eq!(reads.len(), 4);
        for (slot, is_expected) in [(1, true), (2, false), (7, true)] {
            let (near, far) = (node(slot, 1), node(0, 9));
            let keys = [
                key::node(near),
                key::in_half(near, "A", far, far),
                key::out_half(near, "A", far, far),
            ];
            let are_read = keys.map(|key| reads.iter().any(|read| covers(read, &key)));
            assert_eq!(are_read, [is_expected, is_expected, false]);
        }
    }
}
