//! One edge of a pattern: from a node to its edges, or from edges that the row has to their ends.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::Cursor;
use crate::changes::Entity;
use crate::datum::{Datum, Edge, Kinds};
use crate::error::Result;
use crate::plan::{End, Hop};
use crate::run::Row;
use crate::run::adjacency::Adjacency;
use crate::run::context::{Context, MAX_BATCH_ROWS};
use crate::run::evaluate::holds;
use crate::run::join::{Boxed, join};
use crate::syntax::tree::Direction;

pub struct Edges<'a> {
    context: &'a Context,
    hop: &'a Hop,
    from: EntityId,
    adjacency: Adjacency,
    row: Row,
}

impl<'a> Edges<'a> {
    pub fn new(context: &'a Context, hop: &'a Hop, from: EntityId, row: Row) -> Self {
        let to = match row.get(hop.to.column) {
            Datum::Node(to) if hop.to.is_bound => Some(*to),
            _ => None,
        };
        Edges {
            context,
            hop,
            from,
            adjacency: Adjacency::new(context, from, hop.direction, &hop.types, to),
            row,
        }
    }
}

impl Cursor for Edges<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Vec<Row>>> {
        Box::pin(async move {
            let edges = self.adjacency.page(self.context, size).await?;
            self.context.meter.check(edges.len() * self.row.bytes())?;
            let unused = edges.into_iter().filter(|edge| !is_used(self.hop, &self.row, edge.id));
            Ok(unused
                .filter_map(|edge| arrived(self.hop, &self.row, edge.other_end(self.from), || Datum::Edge(edge)))
                .collect())
        })
    }

    fn is_done(&self) -> bool {
        self.adjacency.is_done()
    }
}

/// Whether another part of the same MATCH has the edge.
pub fn is_used(hop: &Hop, row: &Row, id: EntityId) -> bool {
    row.has_edge(&hop.unlike, id)
}

pub fn fits(end: End, row: &Row, node: EntityId) -> bool {
    !end.is_bound || matches!(row.get(end.column), Datum::Node(bound) if *bound == node)
}

/// The row of a hop that has come to a node; none where it has to end at another.
pub fn arrived(hop: &Hop, row: &Row, node: EntityId, edges: impl FnOnce() -> Datum) -> Option<Row> {
    fits(hop.to, row, node).then(|| {
        let mut row = row.with(hop.edge, edges());
        row.set(hop.to.column, Datum::Node(node));
        row
    })
}

/// Edges in the order of their walk, as the hop's column holds them.
pub fn trail(hop: &Hop, edges: &[Arc<Edge>]) -> Datum {
    let mut edges = edges.iter().cloned().map(Datum::Edge);
    match (hop.length, hop.is_reversed) {
        (None, _) => edges.next_back().unwrap_or_default(),
        (Some(_), false) => edges.collect(),
        (Some(_), true) => edges.rev().collect(),
    }
}

/// The edges that a trail may take.
pub async fn passable(
    context: &Context,
    hop: &Hop,
    row: &Row,
    from: EntityId,
    mut edges: Vec<Arc<Edge>>,
) -> Result<Vec<Arc<Edge>>> {
    edges.retain(|edge| !is_used(hop, row, edge.id));
    let Some(each) = &hop.each else {
        return Ok(edges);
    };
    let mut rows = Vec::from_iter(edges.iter().map(|edge| {
        let mut row = row.with(each.edge, Datum::Edge(edge.clone()));
        row.set(each.node, Datum::Node(edge.other_end(from)));
        row
    }));
    let passes = join(rows.iter_mut().map(|row| holds(context, &each.condition, row))).await?;
    Ok(edges
        .into_iter()
        .zip(passes)
        .filter_map(|(edge, passes)| passes.then_some(edge))
        .collect())
}

/// Returns the edges that a trail may take from each of some nodes, in the order of the nodes.
pub async fn passable_of_all(
    context: &Context,
    hop: &Hop,
    row: &Row,
    open: &mut [(EntityId, Adjacency)],
) -> Result<Vec<Vec<Arc<Edge>>>> {
    let size = 4 * MAX_BATCH_ROWS / open.len().max(1);
    join(
        open.iter_mut()
            .map(|(node, adjacency)| next_passable(context, hop, row, *node, adjacency, size)),
    )
    .await
}

async fn next_passable(
    context: &Context,
    hop: &Hop,
    row: &Row,
    node: EntityId,
    adjacency: &mut Adjacency,
    size: usize,
) -> Result<Vec<Arc<Edge>>> {
    passable(context, hop, row, node, adjacency.page(context, size).await?).await
}

pub async fn degree(context: &Context, hop: &Hop, node: EntityId) -> Result<usize> {
    let mut adjacency = Adjacency::new(context, node, hop.direction, &hop.types, None);
    let mut degree = 0;
    while !adjacency.is_done() {
        degree += adjacency.page(context, degree.min(4 * MAX_BATCH_ROWS)).await?.len();
    }
    Ok(degree)
}

/// One row for each way in which the row's edge, or its list of edges, lies in the pattern.
pub fn ends(context: &Context, left: End, hop: &Hop, row: &Row) -> Result<Vec<Row>> {
    let values = match (row.get(hop.edge), hop.length) {
        (Datum::Null, _) => return Ok(Vec::new()),
        (Datum::List(list), Some(length)) if !(length.min..=length.max).contains(&list.len()) => return Ok(Vec::new()),
        (Datum::List(list), Some(_)) => list.as_slice(),
        (other, Some(_)) => return Err(other.mismatch("a pattern of variable length", Kinds::LIST)),
        (one, None) => std::slice::from_ref(one),
    };
    let (mut edges, mut seen) = (Vec::new(), BTreeSet::new());
    for value in values {
        match value {
            Datum::Edge(edge)
                if seen.insert(edge.id)
                    && (hop.types.is_empty() || hop.types.contains(&edge.locator.edge_type))
                    && !is_used(hop, row, edge.id)
                    && !context.is_deleted(&Entity::Edge(edge.clone())) =>
            {
                edges.push(edge);
            }
            Datum::Edge(_) | Datum::Null => return Ok(Vec::new()),
            other => return Err(other.mismatch("a relationship of a pattern", Kinds::EDGE)),
        }
    }
    let starts = match (edges.first(), row.get(left.column), row.get(hop.to.column)) {
        (Some(first), ..) => BTreeSet::from([first.locator.source, first.locator.target]),
        (None, Datum::Node(node), _) | (None, _, Datum::Node(node)) => BTreeSet::from([*node]),
        (None, ..) => BTreeSet::new(),
    };
    let step = |node: EntityId, edge: &&Arc<Edge>| {
        let leaves = hop.direction != Direction::In && edge.locator.source == node;
        (leaves || (hop.direction != Direction::Out && edge.locator.target == node)).then(|| edge.other_end(node))
    };
    let walk = |start: EntityId| {
        let row = row.with(left.column, Datum::Node(start));
        arrived(hop, &row, edges.iter().try_fold(start, step)?, || {
            row.get(hop.edge).clone()
        })
    };
    Ok(starts
        .into_iter()
        .filter(|start| fits(left, row, *start))
        .filter_map(walk)
        .collect())
}
