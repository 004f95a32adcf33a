//! Counts the edges that a hop and its filter would give for each row. The count of a node is made once, and then remembered.

use kotoba_graph::id::EntityId;

use super::{Expansion, Found};
use crate::datum::Datum;
use crate::error::Result;
use crate::hashed::HashMap;
use crate::meter::Charge;
use crate::plan::Factor;
use crate::run::batch::{Batch, Position, Vector};
use crate::run::context::Context;
use crate::run::evaluate::filter;
use crate::run::join::Boxed;
use crate::run::packed_edge::{PackedEdge, TypeNumber};
use crate::run::pipeline::Pipeline;
use crate::syntax::tree::Direction;

/// The counts are forgotten when they take this part of the statement's memory.
const MEMORY_PART: usize = 16;
const COUNT_BYTES: usize = 40;
/// So many rows take one unit of fuel.
const ROWS_PER_UNIT: usize = 4;

pub struct Factors<'a> {
    context: &'a Context,
    plan: &'a Factor,
    types: Vec<TypeNumber>,
    /// For each node that was met, the position of its count.
    positions: HashMap<EntityId, Position>,
    counts: Vec<i64>,
    /// The rows before this one need no answer.
    next_row: usize,
    charge: Charge,
}

impl<'a> Factors<'a> {
    pub fn new(context: &'a Context, plan: &'a Factor) -> Self {
        let types = plan.hop().types.iter().map(|name| context.edge_types.number(name));
        Factors {
            context,
            plan,
            types: types.collect(),
            positions: HashMap::default(),
            counts: Vec::new(),
            next_row: 0,
            charge: context.meter.open(),
        }
    }

    async fn next_rows(&mut self, input: &Batch) -> Result<Option<Found>> {
        if self.next_row >= input.len() {
            return Ok(None);
        }
        let first_row = std::mem::replace(&mut self.next_row, input.len());
        self.context.work(1 + input.len() / ROWS_PER_UNIT).await;
        let mut counts = self.counts_of(input).await?;
        if !self.plan.unlike.is_empty() {
            self.subtract_used_edges(input, &mut counts).await?;
        }
        let (mut parents, mut factors) = (Vec::with_capacity(input.len()), Vec::with_capacity(input.len()));
        for (row, count) in (0..).zip(counts).skip(first_row) {
            let count = count - self.plan.taken as i64;
            if count > 0 || self.plan.is_optional {
                parents.push(row);
                factors.push(if count > 0 { Datum::Integer(count) } else { Datum::Null });
            }
        }
        let values = Batch::of_column(self.plan.column, factors);
        Ok((!parents.is_empty()).then_some(Found { parents, values }))
    }

    /// Returns the count of each row's node.
    async fn counts_of(&mut self, input: &Batch) -> Result<Vec<i64>> {
        let context = self.context;
        if self.plan.is_new_node || self.counts.len() * COUNT_BYTES > context.meter.limit() / MEMORY_PART {
            self.positions.clear();
            self.counts.clear();
        }
        let starts = input.get(self.plan.hop().from);
        let mut new_nodes = Vec::new();
        let position_of = |row| {
            let node = starts?.node(row)?;
            let next = (self.counts.len() + new_nodes.len()) as Position;
            let position = match self.positions.get(&node) {
                Some(position) => *position,
                None if self.plan.is_new_node => next,
                None => *self.positions.entry(node).or_insert(next),
            };
            new_nodes.extend((position == next).then_some(node));
            Some(position)
        };
        let positions = Vec::from_iter((0..input.len()).map(position_of));
        if !new_nodes.is_empty() {
            self.count(new_nodes).await?;
        }
        let count_at = |position: Option<Position>| position.map_or(0, |position| self.counts[position as usize]);
        Ok(positions.into_iter().map(count_at).collect())
    }

    /// Appends the counts of these nodes.
    async fn count(&mut self, nodes: Vec<EntityId>) -> Result<()> {
        let first = self.counts.len();
        self.counts.resize(first + nodes.len(), 0);
        self.charge.set(self.counts.len() * COUNT_BYTES)?;
        let (hop, counts) = (self.plan.hop(), &mut self.counts[first..]);
        let callers = Batch::of_nodes(hop.from, nodes);
        let mut pipeline = Pipeline::for_callers(self.context, &self.plan.operators, callers).at_full_size();
        while let Some(mut rows) = pipeline.next().await? {
            let Some(degrees) = self.plan.degree else {
                for same in rows.origins.chunk_by(|one, next| one == next) {
                    counts[same[0] as usize] += same.len() as i64;
                }
                continue;
            };
            for (degree, origin) in rows.take(degrees).iter().zip(&rows.origins) {
                counts[*origin as usize] += degree.as_integer().unwrap_or(0);
            }
        }
        Ok(())
    }

    /// A match must not use an edge twice. So each earlier edge of a row is subtracted if the count of its node includes it.
    async fn subtract_used_edges(&self, input: &Batch, counts: &mut [i64]) -> Result<()> {
        let (context, hop) = (self.context, self.plan.hop());
        let Some(starts) = input.get(hop.from) else {
            return Ok(());
        };
        let mut used = Vec::<(usize, EntityId, PackedEdge)>::new();
        for vector in self.plan.unlike.iter().filter_map(|column| input.get(*column)) {
            used.extend((0..input.len()).filter_map(|row| {
                let (node, edge) = starts.node(row).zip(vector.packed_edge(row, &context.edge_types))?;
                self.leads_away(hop.direction, edge, node).then_some((row, node, edge))
            }));
        }
        used.sort_by_key(|(row, _, edge)| (*row, edge.id));
        used.dedup_by_key(|(row, _, edge)| (*row, edge.id));
        let mut passing = Vec::from_iter(0..used.len() as Position);
        if let Some(condition) = self.plan.condition().filter(|_| !used.is_empty()) {
            let nodes = used.iter().map(|(_, node, _)| *node);
            let ends = used.iter().map(|(_, node, edge)| edge.other_end(*node));
            let edges = used.iter().map(|(_, _, edge)| *edge);
            let mut rows = Batch::of_nodes(hop.from, nodes.collect());
            rows.set(hop.to.column, Vector::Nodes(ends.collect()));
            rows.set(hop.edge, Vector::Edges(edges.collect(), context.edge_types.clone()));
            passing = filter(context, condition, &rows).await?;
        }
        for position in passing {
            counts[used[position as usize].0] -= 1;
        }
        Ok(())
    }

    /// Returns whether the hop would follow this edge from the node.
    #[inline]
    fn leads_away(&self, direction: Direction, edge: PackedEdge, node: EntityId) -> bool {
        let has_direction = match direction {
            Direction::Out => edge.source == node,
            Direction::In => edge.target == node,
            Direction::Both => edge.source == node || edge.target == node,
        };
        has_direction && (self.types.is_empty() || self.types.contains(&edge.edge_type))
    }
}

impl Expansion for Factors<'_> {
    fn start(&mut self) {
        self.next_row = 0;
    }

    fn next<'s>(&'s mut self, input: &'s Batch, _: usize) -> Boxed<'s, Result<Option<Found>>> {
        Box::pin(self.next_rows(input))
    }

    fn skip_to(&mut self, position: Position) -> bool {
        self.next_row = self.next_row.max(position as usize);
        false
    }
}
