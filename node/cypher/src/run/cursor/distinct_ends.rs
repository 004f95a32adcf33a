//! Finds the distinct ends of the trails from one node, breadth first.
//!
//! The start is an end only if a cycle without a repeated edge leads back to it. Without a direction, such a cycle exists if
//! two nodes that were reached through different edges of the start are connected.

use std::collections::VecDeque;
use std::mem;

use hashbrown::hash_map::Entry;
use kotoba_graph::id::EntityId;

use super::Cursor;
use super::hop::{arrived, passable_of_all};
use crate::datum::Datum;
use crate::error::Result;
use crate::hashed::HashMap;
use crate::meter::Charge;
use crate::plan::Hop;
use crate::run::Row;
use crate::run::adjacency::Adjacency;
use crate::run::context::Context;
use crate::run::join::Boxed;
use crate::syntax::tree::{Direction, Length};

const VISIT_BYTES: usize = 64;

pub struct DistinctEnds<'a> {
    context: &'a Context,
    hop: &'a Hop,
    row: Row,
    start: EntityId,
    max_length: usize,
    visited: HashMap<EntityId, Visit>,
    /// The distance of the nodes in `level` and `open`.
    depth: usize,
    level: VecDeque<EntityId>,
    open: Vec<(EntityId, Adjacency)>,
    next_level: VecDeque<EntityId>,
    /// The length of the shortest known trail from the start to itself.
    cycle: Option<usize>,
    has_given_start: bool,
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
            max_length: length.max,
            visited: HashMap::default(),
            depth: 0,
            level: (length.max > 0).then_some(start).into_iter().collect(),
            open: Vec::new(),
            next_level: VecDeque::new(),
            cycle: (length.min == 0).then_some(0),
            has_given_start: false,
            is_done: false,
            charge: context.meter.open(),
        }
    }

    fn row(&self, node: EntityId, length: usize) -> Option<Row> {
        arrived(self.hop, &self.row, node, || Datum::Integer(length as i64))
    }

    /// Notes an edge from the current level. Returns whether its far end is new.
    fn visit(&mut self, from: Option<Visit>, edge: EntityId, to: EntityId) -> bool {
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
            Entry::Vacant(place) => {
                place.insert(visit);
                return true;
            }
        };
        self.cycle = cycle
            .filter(|length| *length <= self.max_length)
            .into_iter()
            .chain(self.cycle)
            .min();
        false
    }

    async fn next_rows(&mut self, size: usize) -> Result<Vec<Row>> {
        let mut open = mem::take(&mut self.open);
        let nodes = self
            .level
            .drain(..size.saturating_sub(open.len()).min(self.level.len()));
        open.extend(nodes.map(|node| {
            (
                node,
                Adjacency::new(self.context, node, self.hop.direction, &self.hop.types, None),
            )
        }));
        let pages = passable_of_all(self.context, self.hop, &self.row, &mut open).await?;
        let mut rows = Vec::new();
        for ((node, _), edges) in open.iter().zip(pages) {
            let from = self.visited.get(node).copied();
            for edge in edges {
                let to = edge.other_end(*node);
                if self.visit(from, edge.id, to) {
                    self.next_level.push_back(to);
                    rows.extend(self.row(to, self.depth + 1));
                }
            }
        }
        self.charge.set(self.visited.len() * VISIT_BYTES)?;
        open.retain(|(_, adjacency)| !adjacency.is_done());
        self.open = open;

        if self.open.is_empty() && self.level.is_empty() {
            if let Some(length) = self.cycle
                && !mem::replace(&mut self.has_given_start, true)
            {
                rows.extend(self.row(self.start, length));
            }
            self.level = mem::take(&mut self.next_level);
            self.depth += 1;
            self.is_done = self.level.is_empty() || self.depth >= self.max_length;
        }
        self.is_done |= self.hop.to.is_bound && !rows.is_empty();
        Ok(rows)
    }
}

impl Cursor for DistinctEnds<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Vec<Row>>> {
        Box::pin(self.next_rows(size))
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
