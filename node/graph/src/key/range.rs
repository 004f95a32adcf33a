//! Ranges of keys: of one node, and of the same kind of key in every slot.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::{HEAD_BYTES, Kind, bytes, prefix};
use crate::id::{EntityId, Slot};

/// The range `from <= key < to`, within one slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Range {
    pub from: Vec<u8>,
    pub to: Vec<u8>,
}

impl Range {
    /// Of a node's halves of one type, those that lead to another node.
    pub fn leading_to(mut self, far_end: EntityId) -> Range {
        self.from.extend(far_end.number().to_be_bytes());
        all_with(self.from)
    }

    /// Narrows a node's halves of one type to some [chunks](crate::local::CHUNKS).
    pub fn in_chunks(self, chunks: RangeInclusive<u8>) -> Range {
        Range {
            to: [&self.from[..], &[chunks.end() + 1]].concat(),
            from: [&self.from[..], &[*chunks.start()]].concat(),
        }
    }
}

/// A range without its slot: in every slot of a partition, the keys `slot|suffix_from <= key < slot|suffix_to`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SlotRange {
    pub suffix_from: Vec<u8>,
    pub suffix_to: Vec<u8>,
}

impl SlotRange {
    /// The keys of this range in one slot: from, to.
    pub fn in_slot(&self, slot: Slot) -> (Vec<u8>, Vec<u8>) {
        let with_slot = |suffix: &[u8]| [&slot.number().to_be_bytes(), suffix].concat();
        (with_slot(&self.suffix_from), with_slot(&self.suffix_to))
    }
}

/// The out halves of a node's edges, of all types or of one.
pub fn out_halves(source: EntityId, edge_type: Option<&str>) -> Range {
    all_with(out_halves_begin(source, edge_type))
}

/// The in halves of a node's edges, of all types or of one.
pub fn in_halves(target: EntityId, edge_type: Option<&str>) -> Range {
    all_with(in_halves_begin(target, edge_type))
}

/// What the same out halves begin with, and no other key.
pub fn out_halves_begin(source: EntityId, edge_type: Option<&str>) -> Vec<u8> {
    halves_begin(Kind::Out, source, edge_type)
}

/// What the same in halves begin with, and no other key.
pub fn in_halves_begin(target: EntityId, edge_type: Option<&str>) -> Vec<u8> {
    halves_begin(Kind::In, target, edge_type)
}

fn all_with(beginning: Vec<u8>) -> Range {
    Range {
        to: end_of(&beginning),
        from: beginning,
    }
}

fn halves_begin(kind: Kind, node: EntityId, edge_type: Option<&str>) -> Vec<u8> {
    let type_bytes = edge_type.map_or(0, bytes::text_bytes);
    let mut beginning = Vec::with_capacity(HEAD_BYTES + type_bytes);
    put_halves_begin(&mut beginning, node, matches!(kind, Kind::Out), edge_type);
    beginning
}

/// Appends the beginning of a node's out halves or in halves to a buffer.
pub fn put_halves_begin(key: &mut Vec<u8>, node: EntityId, is_out: bool, edge_type: Option<&str>) {
    key.extend(node.slot().number().to_be_bytes());
    key.push(if is_out { Kind::Out } else { Kind::In }.byte());
    key.extend(node.number().to_be_bytes());
    if let Some(edge_type) = edge_type {
        bytes::put_text(key, edge_type);
    }
}

/// Narrows the beginning of all out halves or in halves of a node to those of one type.
pub fn with_type(beginning: &[u8], edge_type: &str) -> Vec<u8> {
    let mut key = beginning.to_vec();
    bytes::put_text(&mut key, edge_type);
    key
}

/// All nodes with a label.
pub fn label_everywhere(label: &str) -> SlotRange {
    let mut suffix = vec![Kind::Label.byte()];
    bytes::put_text(&mut suffix, label);
    of_suffix(suffix)
}

/// All labels of all nodes.
pub fn labels_everywhere() -> SlotRange {
    of_suffix(vec![Kind::Label.byte()])
}

/// All labels of all nodes in one slot.
pub fn labels_in(slot: Slot) -> Range {
    all_with(prefix(slot, Kind::Label, 0))
}

/// The in halves of all edges.
pub fn in_halves_everywhere() -> SlotRange {
    of_suffix(vec![Kind::In.byte()])
}

/// All node records.
pub fn nodes_everywhere() -> SlotRange {
    of_suffix(vec![Kind::Node.byte()])
}

/// All edges, by their out halves, which carry their records.
pub fn out_halves_everywhere() -> SlotRange {
    of_suffix(vec![Kind::Out.byte()])
}

fn of_suffix(suffix: Vec<u8>) -> SlotRange {
    SlotRange {
        suffix_to: end_of(&suffix),
        suffix_from: suffix,
    }
}

/// The first key after all keys with a beginning, which holds a kind at least.
pub fn end_of(beginning: &[u8]) -> Vec<u8> {
    let mut end = beginning.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            return end;
        }
    }
    unreachable!("every beginning holds a kind byte, which is an ASCII letter")
}

/// The smallest key above a key.
pub fn successor(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}
