//! Runs quantified path patterns and patterns with a selector. A path is a sequence of repetitions of its segments.

mod product_graph;
mod repeat;
mod selected;

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::trail::fits;
use super::{Opened, given, given_counted, shortest};
use crate::datum::{Datum, EDGE_BYTES, Edge, Kinds};
use crate::error::{ErrorKind, Result};
use crate::meter::Charge;
use crate::plan::{Column, Expr, PathSearch};
use crate::run::Row;
use crate::run::batch::{Batch, Vector};
use crate::run::context::Context;
use crate::run::evaluate::evaluate;
use crate::run::pipeline::Pipeline;
use crate::syntax::tree::{PathMode, Selector, Shortest};

/// One repetition of a segment.
struct Repetition {
    segment: usize,
    mode: PathMode,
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
    let selector = match &plan.selector {
        Some(selector) => Some(with_count(context, selector).await?),
        None => None,
    };
    // The search from both ends finds no cycles.
    if let Some((hop, selector)) = plan.bidirectional.as_ref().zip(selector)
        && selector.count == 1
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
    Ok(match selector {
        Some(selector) => Box::new(selected::Selected::new(search, selector)),
        None => Box::new(repeat::Repeat::new(search)),
    })
}

async fn with_count(context: &Context, selector: &Selector<Expr>) -> Result<Selector> {
    match evaluate(context, &selector.count, &mut Row::default()).await? {
        Datum::Integer(count @ 1..) => Ok(Selector {
            count: count as usize,
            of_groups: selector.of_groups,
        }),
        Datum::Integer(_) => Err(ErrorKind::Argument
            .error("NumberOutOfRange: the count of SHORTEST or ANY must be at least 1")
            .with_code("Neo.ClientError.General.InvalidArguments")),
        other => Err(other.mismatch("the count of SHORTEST or ANY", Kinds::INTEGER)),
    }
}

impl Repetition {
    /// Returns the ids that a path may have only once: the edges of a trail, or the nodes that an acyclic path reaches.
    fn exclusive(&self) -> impl Iterator<Item = EntityId> {
        self.edges.iter().rev().scan(self.end, |node, edge| match self.mode {
            PathMode::Walk => None,
            PathMode::Trail => Some(edge.id),
            PathMode::Acyclic => Some(std::mem::replace(node, edge.other_end(*node))),
        })
    }

    fn excludes(&self, other: &Repetition) -> bool {
        self.exclusive().any(|own| other.exclusive().any(|id| id == own))
    }

    /// Returns whether the repetition alone gives a cycle to an acyclic path that begins at `start`.
    fn closes_cycle(&self, start: EntityId) -> bool {
        let is_repeated = |node| node == start || self.exclusive().filter(|other| *other == node).count() > 1;
        self.mode == PathMode::Acyclic && self.exclusive().any(is_repeated)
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
                let repetition = Repetition {
                    segment: position,
                    mode: self.plan.mode,
                    edges: edges.collect(),
                    end,
                    values: segment.groups.iter().map(|(one, _)| row.get(*one).clone()).collect(),
                    _charge: charge,
                };
                if !repetition.closes_cycle(self.start) {
                    found.entry(entry).or_default().push(Arc::new(repetition));
                }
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
