//! What the searches for trails share: which edges a trail may take, and which row it gives.

use kotoba_graph::id::EntityId;

use crate::datum::Datum;
use crate::error::Result;
use crate::plan::{End, Hop};
use crate::run::Row;
use crate::run::batch::{Batch, Vector};
use crate::run::context::Context;
use crate::run::evaluate::filter;
use crate::run::packed_edge::PackedEdge;
use crate::run::sweep::Swept;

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
pub fn trail(context: &Context, hop: &Hop, edges: &[PackedEdge]) -> Datum {
    let mut edges = edges.iter().map(|edge| Datum::Edge(context.edge_types.unpack(*edge)));
    match (hop.length, hop.is_reversed) {
        (None, _) => edges.next_back().unwrap_or_default(),
        (Some(_), false) => edges.collect(),
        (Some(_), true) => edges.rev().collect(),
    }
}

/// Returns the edges that a trail may take.
pub async fn passable(context: &Context, hop: &Hop, row: &Row, mut edges: Vec<Swept>) -> Result<Vec<Swept>> {
    if !hop.unlike.is_empty() {
        edges.retain(|swept| !is_used(hop, row, swept.edge.id));
    }
    let Some(each) = &hop.each else {
        return Ok(edges);
    };
    let caller = Batch::of_row(row);
    let mut passing = Vec::new();
    for part in edges.chunks(context.batch_rows()) {
        let mut batch = caller.gather(&vec![0; part.len()], |_| true);
        let packed = part.iter().map(|swept| swept.edge).collect();
        batch.set(each.edge, Vector::Edges(packed, context.edge_types.clone()));
        batch.set(
            each.node,
            Vector::Data(part.iter().map(|swept| Datum::Node(swept.to())).collect()),
        );
        let positions = filter(context, &each.condition, &batch).await?;
        passing.extend(positions.into_iter().map(|position| part[position as usize]));
    }
    Ok(passing)
}
