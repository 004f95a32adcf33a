//! Tells a hop which of its far ends are also neighbours of another node of the row.

use kotoba_graph::id::EntityId;
use kotoba_graph::local::Halves;
use smallvec::SmallVec;

use crate::plan::Intersection;
use crate::run::adjacency::Adjacency;
use crate::run::context::Context;
use crate::run::edge_pattern::EdgePattern;
use crate::run::local::Section;

/// The summary of a node's neighbours has so many words.
const SUMMARY_WORDS: usize = 64;
/// A summary of more neighbours would exclude too few nodes, and would take too long to make.
const MAX_SUMMARISED: usize = 1_024;

pub struct Neighbours<'a> {
    pattern: EdgePattern<'a>,
    node: Option<EntityId>,
    /// The sorted lists of the node. This is none if they are not all in a cache.
    lists: Option<SmallVec<[Halves; 2]>>,
    /// Each neighbour sets one bit, so that most other nodes need no search.
    summary: [u64; SUMMARY_WORDS],
}

/// Returns the word and the mask of a node's bit in a summary.
#[inline]
fn bit_of(node: EntityId) -> (usize, u64) {
    let hash = node.number().wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 52;
    ((hash / 64) as usize % SUMMARY_WORDS, 1 << (hash % 64))
}

impl<'a> Neighbours<'a> {
    pub fn new(context: &Context, plan: &'a Intersection) -> Self {
        Neighbours {
            pattern: EdgePattern::new(context, plan.direction, &plan.types),
            node: None,
            lists: None,
            summary: [0; SUMMARY_WORDS],
        }
    }

    /// Makes these the neighbours of a node.
    pub fn move_to(&mut self, context: &Context, section: &mut Section, node: Option<EntityId>) {
        if std::mem::replace(&mut self.node, node) == node {
            return;
        }
        let adjacency = node.map(|node| Adjacency::open(context, section, &self.pattern, node, None));
        self.lists = adjacency.and_then(|adjacency| adjacency.into_cached_lists(context, section));
        let lists = self.lists.as_deref().unwrap_or_default();
        let length: usize = lists.iter().map(Halves::len).sum();
        if length > MAX_SUMMARISED {
            return self.summary.fill(u64::MAX);
        }
        section.units += length / 32;
        self.summary.fill(0);
        for (word, mask) in lists.iter().flat_map(Halves::far_ends).map(bit_of) {
            self.summary[word] |= mask;
        }
    }

    /// Returns false only if the node is certainly no neighbour.
    #[inline]
    pub fn may_include(&self, node: EntityId) -> bool {
        let Some(lists) = &self.lists else {
            return true;
        };
        let (word, mask) = bit_of(node);
        self.summary[word] & mask != 0 && lists.iter().any(|list| !list.leading_to(node).is_empty())
    }
}
