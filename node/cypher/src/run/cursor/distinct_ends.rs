//! Finds the distinct ends of the trails from one node, breadth first.
//!
//! The start is an end only if a cycle without a repeated edge leads back to it. Without a direction, such a cycle exists if
//! two nodes that were reached through different edges of the start are connected.
//!
//! If the least length is above one, the nodes that are nearer than that come last. [`NearEnds`] decides about them.

use std::mem;

use hashbrown::hash_map::Entry;
use kotoba_graph::id::EntityId;

use super::Cursor;
use super::near_ends::{Arrival, NearEnds};
use super::trail::{fits, passable};
use crate::datum::Datum;
use crate::error::Result;
use crate::hashed::HashMap;
use crate::meter::Charge;
use crate::plan::Hop;
use crate::run::Row;
use crate::run::batch::{Batch, Vector};
use crate::run::context::Context;
use crate::run::edge_pattern::EdgePattern;
use crate::run::join::Boxed;
use crate::run::sweep::{Sweep, Swept};
use crate::syntax::tree::{Direction, Length};

const VISIT_BYTES: usize = 64;
/// Most edges lead to known nodes, so a page looks at more edges than it needs rows.
const LEAST_EDGES: usize = 256;

pub struct DistinctEnds<'a> {
    context: &'a Context,
    hop: &'a Hop,
    row: Row,
    start: EntityId,
    length: Length,
    visited: HashMap<EntityId, Visit>,
    /// The distance of the nodes whose edges are being swept.
    depth: usize,
    /// The visits of those nodes. The start has none.
    level: Vec<Option<Visit>>,
    sweep: Sweep<'a>,
    next_level: Vec<(EntityId, Visit)>,
    /// The length of the shortest known trail from the start to itself.
    cycle: Option<usize>,
    has_given_start: bool,
    /// This is none if every node that is reached is an end.
    near_ends: Option<NearEnds>,
    near_nodes: Vec<EntityId>,
    is_done: bool,
    charge: Charge,
}

#[derive(Clone, Copy)]
struct Visit {
    depth: usize,
    first_edge: EntityId,
}

impl<'a> DistinctEnds<'a> {
    pub fn new(context: &'a Context, hop: &'a Hop, start: EntityId, length: Length, row: Row) -> Self {
        DistinctEnds {
            context,
            hop,
            row,
            start,
            length,
            visited: HashMap::default(),
            depth: 0,
            level: vec![None],
            sweep: Sweep::new(
                context,
                EdgePattern::of(context, hop),
                Vec::from_iter((length.max > 0).then_some(start)),
            ),
            next_level: Vec::new(),
            cycle: (length.min == 0).then_some(0),
            has_given_start: false,
            near_ends: (length.min > 1).then(|| NearEnds::new(length)),
            near_nodes: Vec::from_iter((length.min > 1).then_some(start)),
            is_done: false,
            charge: context.meter.open(),
        }
    }

    /// Notes an edge from the current level. Returns the visit of its far end if that is new.
    fn visit(&mut self, from: Option<Visit>, edge: EntityId, to: EntityId) -> Option<Visit> {
        let is_directed = self.hop.direction != Direction::Both;
        let visit = Visit {
            depth: self.depth + 1,
            first_edge: from.map_or(edge, |from| from.first_edge),
        };
        let cycle = match self.visited.entry(to) {
            _ if to == self.start => (is_directed || from.is_none()).then_some(visit.depth),
            Entry::Occupied(other) => {
                (!is_directed && other.get().first_edge != visit.first_edge).then_some(visit.depth + other.get().depth)
            }
            Entry::Vacant(place) => return Some(*place.insert(visit)),
        };
        self.cycle = cycle
            .filter(|length| *length <= self.length.max)
            .into_iter()
            .chain(self.cycle)
            .min();
        None
    }

    /// Keeps an edge from the current level, unless no trail over it can end at a near node.
    fn note_arrival(&mut self, swept: Swept) {
        let depth = self.visited.get(&swept.to()).map_or(0, |visit| visit.depth);
        let way_back = match self.hop.direction {
            Direction::Both => (depth + 1).saturating_sub(self.length.min),
            Direction::Out | Direction::In => usize::from(depth >= self.length.min),
        };
        let is_usable = self.depth + 1 + way_back <= self.length.max;
        if let Some(near_ends) = self.near_ends.as_mut().filter(|_| is_usable) {
            let arrival = Arrival {
                edge: swept.edge.id,
                from: swept.from,
                distance: self.depth,
            };
            near_ends.add(swept.to(), arrival);
        }
    }

    async fn next_rows(&mut self, size: usize) -> Result<Batch> {
        let swept = self.sweep.page(size.max(LEAST_EDGES)).await?;
        let edges = passable(self.context, self.hop, &self.row, swept).await?;
        self.context.work(edges.len() / 2).await;
        let mut found = Vec::new();
        for swept in edges {
            let from = self.level[swept.position];
            if let Some(visit) = self.visit(from, swept.edge.id, swept.to()) {
                self.next_level.push((swept.to(), visit));
                if visit.depth < self.length.min {
                    self.near_nodes.push(swept.to());
                } else {
                    found.push((swept.to(), visit.depth));
                }
            }
            if self.near_ends.is_some() {
                self.note_arrival(swept);
            }
        }
        let near_bytes = self.near_ends.as_ref().map_or(0, NearEnds::bytes);
        self.charge.set(self.visited.len() * VISIT_BYTES + near_bytes)?;

        if self.sweep.is_done() {
            if let Some(length) = self.cycle.filter(|_| self.near_ends.is_none())
                && !mem::replace(&mut self.has_given_start, true)
            {
                found.push((self.start, length));
            }
            let (nodes, visits) = self
                .next_level
                .drain(..)
                .map(|(node, visit)| (node, Some(visit)))
                .unzip();
            self.sweep = Sweep::new(self.context, EdgePattern::of(self.context, self.hop), nodes);
            self.level = visits;
            self.depth += 1;
            self.is_done = self.level.is_empty() || self.depth >= self.length.max;
        }
        if let Some(near_ends) = self.near_ends.as_ref().filter(|_| self.is_done) {
            for node in mem::take(&mut self.near_nodes) {
                // No plan reads the lengths of such a search.
                if fits(self.hop.to, &self.row, node) && near_ends.is_end(self.context, node).await {
                    found.push((node, self.length.min));
                }
            }
        }
        found.retain(|(node, _)| fits(self.hop.to, &self.row, *node));
        self.is_done |= self.hop.to.is_bound && !found.is_empty();
        let (ends, lengths) = found
            .into_iter()
            .map(|(node, length)| (Datum::Node(node), Datum::Integer(length as i64)))
            .unzip();
        let mut batch = Batch::of_column(self.hop.to.column, ends);
        batch.set(self.hop.edge, Vector::Data(lengths));
        Ok(batch)
    }
}

impl Cursor for DistinctEnds<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(self.next_rows(size))
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
