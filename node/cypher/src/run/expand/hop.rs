//! Follows one edge of a pattern from the nodes of a batch.

use kotoba_graph::id::EntityId;
use kotoba_graph::local::{MIN_PREFETCHED_NODES, PREFETCHED_NODES};

use super::intersection::Neighbours;
use super::{Expansion, Found};
use crate::error::Result;
use crate::plan::{Hop, Live};
use crate::run::adjacency::Adjacency;
use crate::run::batch::{Batch, Position, Vector};
use crate::run::context::Context;
use crate::run::edge_pattern::EdgePattern;
use crate::run::join::Boxed;
use crate::run::local::Section;
use crate::run::packed_edge::PackedEdge;
use crate::run::sweep::Frontier;

pub struct Hops<'a> {
    context: &'a Context,
    hop: &'a Hop,
    pattern: EdgePattern<'a>,
    /// The far ends must also be among these.
    neighbours: Option<Box<Neighbours<'a>>>,
    keeps_edges: bool,
    keeps_ends: bool,
    /// The first input row that has not been opened.
    next_row: usize,
    /// The lists of the input rows before this one have been prefetched.
    prefetched: usize,
    frontier: Frontier<Position>,
}

#[derive(Default)]
struct Output {
    parents: Vec<Position>,
    edges: Vec<PackedEdge>,
    ends: Vec<EntityId>,
}

impl<'a> Hops<'a> {
    pub fn new(context: &'a Context, hop: &'a Hop, live: Live) -> Self {
        Hops {
            context,
            hop,
            pattern: EdgePattern::of(context, hop),
            neighbours: hop
                .intersection
                .as_ref()
                .map(|other| Box::new(Neighbours::new(context, other))),
            keeps_edges: live.has(hop.edge),
            keeps_ends: live.has(hop.to.column) && !hop.to.is_bound,
            next_row: 0,
            prefetched: 0,
            frontier: Frontier::default(),
        }
    }

    /// Adds rows until there are enough, a read is needed, or the section is spent.
    fn fill(&mut self, section: &mut Section, input: &Batch, wanted: usize, output: &mut Output) {
        let hop = self.hop;
        let starts = input.get(hop.from);
        let targets = input.get(hop.to.column).filter(|_| hop.to.is_bound);
        let target_of = |row: usize| targets.and_then(|targets| targets.node(row));
        let unlike = Vec::from_iter(hop.unlike.iter().filter_map(|column| input.get(*column)));
        let mut used = Vec::<EntityId>::new();
        let (keeps_edges, keeps_ends) = (self.keeps_edges, self.keeps_ends);
        let context = self.context;
        let others = hop.intersection.as_ref().and_then(|other| input.get(other.node));
        let mut neighbours = self.neighbours.as_deref_mut();
        let mut drain = |section: &mut Section, row: Position, adjacency: &mut Adjacency, output: &mut Output| {
            let (from, to) = (adjacency.node(), target_of(row as usize));
            used.clear();
            unlike.iter().for_each(|edges| edges.edge_ids(row as usize, &mut used));
            section.units += used.len() / 4;
            if let Some(neighbours) = &mut neighbours {
                neighbours.move_to(context, section, others.and_then(|others| others.node(row as usize)));
            }
            let neighbours = neighbours.as_deref();
            adjacency.drain(context, section, wanted - output.parents.len(), |edge| {
                let end = edge.other_end(from);
                let is_excluded = neighbours.is_some_and(|neighbours| !neighbours.may_include(end));
                if is_excluded || to.is_some_and(|to| to != end) || used.contains(&edge.id) {
                    return;
                }
                output.parents.push(row);
                if keeps_edges {
                    output.edges.push(edge);
                }
                if keeps_ends {
                    output.ends.push(end);
                }
            });
        };
        while output.parents.len() < wanted && !section.is_spent() {
            if let Some((row, adjacency)) = self.frontier.front()
                && !adjacency.must_read()
            {
                drain(section, *row, adjacency, output);
                if adjacency.is_done() {
                    self.frontier.pop();
                }
                continue;
            }
            if self.next_row == input.len() || self.frontier.len() >= wanted {
                return;
            }
            let row = self.next_row;
            self.next_row += 1;
            if row >= self.prefetched && (input.len() - row >= MIN_PREFETCHED_NODES || section.waits_for_disk()) {
                self.prefetched = input.len().min(row + PREFETCHED_NODES);
                let mut nodes = Vec::from_iter((row..self.prefetched).filter_map(|row| starts?.node(row)));
                nodes.dedup();
                self.pattern.prefetch(section, &nodes);
            }
            let to = target_of(row);
            let Some(from) = starts
                .and_then(|starts| starts.node(row))
                .filter(|_| to.is_some() == hop.to.is_bound)
            else {
                continue;
            };
            let mut adjacency = Adjacency::open(context, section, &self.pattern, from, to);
            if self.frontier.is_empty() {
                drain(section, row as Position, &mut adjacency, output);
            }
            if !adjacency.is_done() {
                self.frontier.push(row as Position, adjacency);
            }
        }
    }

    async fn next_rows(&mut self, input: &Batch, wanted: usize) -> Result<Option<Found>> {
        let context = self.context;
        let mut output = Output::default();
        while output.parents.len() < wanted && !(self.frontier.is_empty() && self.next_row == input.len()) {
            let is_spent = context.locally(|section| {
                self.fill(section, input, wanted, &mut output);
                section.is_spent()
            });
            if !is_spent.await && output.parents.len() < wanted && self.frontier.must_read() {
                self.frontier.read(context, wanted).await?;
            }
        }
        let Output { parents, edges, ends } = output;
        let mut values = Batch::of_nulls(parents.len());
        if self.keeps_edges {
            values.set(self.hop.edge, Vector::Edges(edges, context.edge_types.clone()));
        }
        if self.keeps_ends {
            values.set(self.hop.to.column, Vector::Nodes(ends));
        }
        Ok((!parents.is_empty()).then_some(Found { parents, values }))
    }
}

impl Expansion for Hops<'_> {
    fn start(&mut self) {
        self.next_row = 0;
        self.prefetched = 0;
    }

    fn next<'s>(&'s mut self, input: &'s Batch, wanted: usize) -> Boxed<'s, Result<Option<Found>>> {
        Box::pin(self.next_rows(input, wanted))
    }

    fn skip_to(&mut self, position: Position) -> bool {
        let open = self.frontier.len();
        while self.frontier.front().is_some_and(|(row, _)| *row < position) {
            self.frontier.pop();
        }
        self.next_row = self.next_row.max(position as usize);
        self.frontier.len() < open
    }
}
