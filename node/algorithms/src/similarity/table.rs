//! The best few nodes for each node.

use fixedbitset::FixedBitSet;

use crate::{NO_NODE, Node};

/// A missing set admits every node.
#[derive(Clone, Copy, Default)]
pub struct Filters<'a> {
    pub sources: Option<&'a FixedBitSet>,
    pub targets: Option<&'a FixedBitSet>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pair {
    pub source: Node,
    pub target: Node,
    pub similarity: f64,
}

#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub node: Node,
    pub score: f64,
    /// The entry was added in the latest round.
    pub is_new: bool,
}

pub struct SimilarNodes {
    /// Each node has a row of `width` entries. The best comes first, and the empty ones come last.
    pub(super) entries: Vec<Entry>,
    pub(super) width: usize,
}

impl Filters<'_> {
    pub fn is_source(&self, node: Node) -> bool {
        self.sources.is_none_or(|sources| sources.contains(node as usize))
    }

    pub(super) fn is_target(&self, node: Node) -> bool {
        self.targets.is_none_or(|targets| targets.contains(node as usize))
    }
}

impl Entry {
    pub const EMPTY: Entry = Entry {
        node: NO_NODE,
        score: f64::NEG_INFINITY,
        is_new: false,
    };

    pub fn is_empty(&self) -> bool {
        self.node == NO_NODE
    }
}

/// Puts a node into a row if it is better than the last entry. The lesser node wins a tie. The node must not be in the row.
#[inline]
pub(super) fn offer(row: &mut [Entry], node: Node, score: f64) -> bool {
    let beats = |entry: &Entry| score > entry.score || (score == entry.score && node < entry.node);
    if !row.last().is_some_and(beats) {
        return false;
    }
    let place = row.partition_point(|entry| !beats(entry));
    row[place..].rotate_right(1);
    row[place] = Entry {
        node,
        score,
        is_new: true,
    };
    true
}

impl SimilarNodes {
    pub(super) fn width(nodes: usize, k: usize) -> usize {
        k.min(nodes.saturating_sub(1)).max(1)
    }

    pub(super) fn bytes(nodes: usize, k: usize) -> usize {
        (size_of::<Entry>() * nodes).saturating_mul(Self::width(nodes, k))
    }

    pub(super) fn new(nodes: usize, k: usize) -> Self {
        let width = Self::width(nodes, k);
        SimilarNodes {
            entries: vec![Entry::EMPTY; nodes * width],
            width,
        }
    }

    pub(super) fn row(&self, node: Node) -> &[Entry] {
        &self.entries[node as usize * self.width..][..self.width]
    }

    /// The pairs come by their sources, and the best of a source comes first.
    pub fn pairs(&self) -> impl Iterator<Item = Pair> {
        let entries = self.entries.iter().enumerate().filter(|(_, entry)| !entry.is_empty());
        entries.map(|(position, entry)| Pair {
            source: (position / self.width) as Node,
            target: entry.node,
            similarity: entry.score,
        })
    }
}
