//! Finds the ends of edges that a row has already.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::trail::{arrived, fits, is_used};
use crate::changes::Entity;
use crate::datum::{Datum, Edge, Kinds};
use crate::error::Result;
use crate::plan::{End, Hop};
use crate::run::Row;
use crate::run::context::Context;
use crate::syntax::tree::Direction;

/// One row for each way in which the row's edge, or its list of edges, lies in the pattern.
pub fn rows(context: &Context, left: End, hop: &Hop, row: &Row) -> Result<Vec<Row>> {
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
