//! Runs quantified path patterns and patterns with a selector. A path is a sequence of repetitions of its segments.

mod product_graph;
mod repeat;
mod selected;

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::trail::fits;
use super::{Opened, given, given_counted, shortest};
use crate::datum::{Datum, EDGE_BYTES, Edge};
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Column, PathSearch};
use crate::run::Row;
use crate::run::batch::{Batch, Vector};
use crate::run::context::Context;
use crate::run::pipeline::Pipeline;
use crate::syntax::tree::Shortest;

/// One repetition of a segment.
struct Repetition {
    segment: usize,
    edges: Vec<Arc<Edge>>,
    end: EntityId,
    /// There is one value for each group variable.
    values: Vec<Datum>,
    _charge: Charge,
}

/// The search for one input row.
struct Search<'a> {
    context: &'a Context,
    plan: &'a PathSearch,
    start: EntityId,
    row: Row,
}

pub async fn open<'a>(context: &'a Context, plan: &'a PathSearch, row: Row) -> Result<Opened<'a>> {
    let &Datum::Node(start) = row.get(plan.from) else {
        return Ok(given([]));
    };
    // The search from both ends finds no cycles.
    if let Some((hop, selector)) = plan.bidirectional.as_ref().zip(plan.selector)
        && !fits(hop.to, &row, start)
        && plan.filter.is_none()
    {
        let kind = if selector.of_groups {
            Shortest::All
        } else {
            Shortest::One
        };
        let search = shortest::Search {
            context,
            hop,
            kind,
            path: plan.path.as_ref(),
            filter: None,
            row,
        };
        return given_counted(context, search.paths().await?);
    }
    let search = Search {
        context,
        plan,
        start,
        row,
    };
    Ok(match plan.selector {
        Some(selector) => Box::new(selected::Selected::new(search, selector)),
        None => Box::new(repeat::Repeat::new(search)),
    })
}

impl Repetition {
    fn shares_edge_with(&self, other: &Repetition) -> bool {
        self.edges
            .iter()
            .any(|own| other.edges.iter().any(|edge| edge.id == own.id))
    }
}

impl Search<'_> {
    /// Returns the input row once for each of these nodes.
    fn batch_of(&self, column: Column, nodes: impl Iterator<Item = EntityId>) -> Batch {
        let nodes = Vec::from_iter(nodes.map(Datum::Node));
        let mut batch = Batch::of_row(&self.row).gather(&vec![0; nodes.len()], |_| true);
        batch.set(column, Vector::Data(nodes));
        batch
    }

    /// Finds the repetitions of a segment that begin at each of these nodes.
    async fn repetitions(
        &self,
        position: usize,
        nodes: Vec<EntityId>,
    ) -> Result<BTreeMap<EntityId, Vec<Arc<Repetition>>>> {
        let segment = &self.plan.segments[position];
        let mut found = BTreeMap::from_iter(nodes.into_iter().map(|node| (node, Vec::new())));
        let entries = self.batch_of(segment.entry, found.keys().copied());
        let mut pipeline = Pipeline::over(self.context, &segment.body, entries).at_full_size();
        while let Some(batch) = pipeline.next().await? {
            for row in batch.rows() {
                let (&Datum::Node(entry), &Datum::Node(end)) = (row.get(segment.entry), row.get(segment.exit)) else {
                    continue;
                };
                if row
                    .edges(&segment.edges)
                    .any(|id| self.row.has_edge(&self.plan.unlike, id))
                {
                    continue;
                }
                let edges = segment.edges.iter().filter_map(|column| match row.get(*column) {
                    Datum::Edge(edge) => Some(edge.clone()),
                    _ => None,
                });
                let mut charge = self.context.meter.open();
                charge.add(
                    size_of::<Repetition>()
                        + segment.edges.len() * EDGE_BYTES
                        + segment.groups.len() * size_of::<Datum>(),
                )?;
                found.entry(entry).or_default().push(Arc::new(Repetition {
                    segment: position,
                    edges: edges.collect(),
                    end,
                    values: segment.groups.iter().map(|(one, _)| row.get(*one).clone()).collect(),
                    _charge: charge,
                }));
            }
        }
        Ok(found)
    }

    /// Returns the row of a whole path.
    fn row_of(&self, mut path: &[Arc<Repetition>]) -> Row {
        let list = |mut values: Vec<Datum>| {
            if self.plan.is_reversed {
                values.reverse();
            }
            Datum::from(values)
        };
        let mut row = self.row.clone();
        let mut node = self.start;
        for (position, segment) in self.plan.segments.iter().enumerate() {
            let (own, rest) = path.split_at(path.partition_point(|repetition| repetition.segment == position));
            path = rest;
            node = own.last().map_or(node, |last| last.end);
            row.set(segment.end.column, Datum::Node(node));
            let mut edges = own
                .iter()
                .flat_map(|repetition| &repetition.edges)
                .cloned()
                .map(Datum::Edge);
            row.set(
                segment.column,
                if segment.repetitions.is_some() {
                    list(edges.collect())
                } else {
                    edges.next().unwrap_or_default()
                },
            );
            for (group, (_, column)) in segment.groups.iter().enumerate() {
                row.set(
                    *column,
                    list(own.iter().map(|repetition| repetition.values[group].clone()).collect()),
                );
            }
        }
        row
    }
}
