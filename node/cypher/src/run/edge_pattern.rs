//! Says which edges of a node are wanted, and prepares the caches for reading those of many nodes.

use std::collections::BTreeSet;

use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::local::{MIN_PREFETCHED_NODES, Wanted};
use smallvec::SmallVec;

use super::adjacency::{SHORT_LIST, list_of};
use super::context::Context;
use super::local::Section;
use super::packed_edge::TypeNumber;
use crate::plan::Hop;
use crate::syntax::tree::Direction;

/// If the previous nodes had so many lists that were not cached, those of the next nodes are loaded in the order of their keys.
const MISSES_WORTH_SORTING: usize = 16;
/// Those loads end when their section has taken so much fuel. The remaining lists are loaded when they are opened.
const MAX_UNITS_OF_LOADS: usize = 16_384;

pub struct EdgePattern<'a> {
    pub(super) direction: Direction,
    /// An empty list allows all types.
    pub(super) types: SmallVec<[(&'a str, TypeNumber); 2]>,
    pub(super) uses_cache: bool,
}

impl<'a> EdgePattern<'a> {
    pub fn new(context: &Context, direction: Direction, types: &'a [String]) -> Self {
        let numbered = |name: &'a String| (name.as_str(), context.edge_types.number(name));
        EdgePattern {
            direction,
            types: types.iter().map(numbered).collect(),
            uses_cache: true,
        }
    }

    pub fn of(context: &Context, hop: &'a Hop) -> Self {
        EdgePattern::new(context, hop.direction, &hop.types)
    }

    /// Matches all edges of a node that is being deleted. Caching them would be of no use.
    pub fn of_deletion() -> Self {
        EdgePattern {
            direction: Direction::Both,
            types: SmallVec::new(),
            uses_cache: false,
        }
    }

    /// Tells that the edges of these nodes will be opened next.
    pub fn prefetch(&self, section: &mut Section, nodes: &[EntityId]) {
        if section.waits_for_disk() {
            self.read_ahead(section, nodes);
        }
        if nodes.len() < MIN_PREFETCHED_NODES || !self.uses_cache {
            return;
        }
        if section.take_loaded_lists() >= MISSES_WORTH_SORTING {
            if !section.waits_for_disk() {
                self.read_ahead(section, nodes);
            }
            return self.load_in_order(section, nodes);
        }
        let Some(graph) = section.graph() else {
            return;
        };
        for is_out in self.sides() {
            for (name, _) in &self.types {
                graph.prefetch_halves(nodes, is_out, name);
            }
        }
    }

    /// Returns whether the halves of each wanted direction are out halves. In halves come first, as their keys do.
    fn sides(&self) -> impl Iterator<Item = bool> {
        let sides = [(false, Direction::Out), (true, Direction::In)].into_iter();
        sides.filter_map(|(is_out, excluded)| (self.direction != excluded).then_some(is_out))
    }

    #[cold]
    fn read_ahead(&self, section: &mut Section, nodes: &[EntityId]) {
        let names = self.types.iter().map(|(name, _)| Some(*name));
        let names = names.chain(self.types.is_empty().then_some(None));
        let mut prefixes = BTreeSet::new();
        for node in nodes {
            for (is_out, name) in self
                .sides()
                .flat_map(|is_out| names.clone().map(move |name| (is_out, name)))
            {
                let mut prefix = Vec::new();
                key::put_halves_begin(&mut prefix, *node, is_out, name);
                prefixes.insert(prefix);
            }
        }
        section.read_ahead(prefixes.into_iter());
    }

    /// Neighbours in this order share their blocks of the state file.
    #[cold]
    fn load_in_order(&self, section: &mut Section, nodes: &[EntityId]) {
        let mut nodes = Vec::from_iter(nodes.iter().copied().filter(|node| node.virtual_number().is_none()));
        nodes.sort_unstable();
        nodes.dedup();
        for node in nodes {
            // A list that the cache does not keep would be loaded twice.
            let has_fuel = section.units < MAX_UNITS_OF_LOADS;
            let Some(graph) = section.graph().filter(|graph| has_fuel && graph.is_caching()) else {
                return;
            };
            if graph.has_slot(node.slot()) {
                self.sides().for_each(|is_out| self.load_lists(section, node, is_out));
            }
        }
    }

    fn load_lists(&self, section: &mut Section, node: EntityId, is_out: bool) {
        let stored_types = match section.graph() {
            Some(graph) if self.types.is_empty() => graph.edge_types(node, is_out).unwrap_or_default(),
            _ => Vec::new(),
        };
        let wanted = Wanted {
            records: false,
            max_loaded: SHORT_LIST,
        };
        let names = self.types.iter().map(|(name, _)| *name);
        for name in names.chain(stored_types.iter().map(String::as_str)) {
            section.load_halves(list_of(node, is_out, name), wanted);
        }
    }
}
