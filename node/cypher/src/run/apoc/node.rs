//! `apoc.node.*`, `apoc.nodes.*` and other functions of single entities.

use super::edge_filter::EdgeFilter;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("kotoba.relationships", |call| Box::pin(relationships(call))),
    ("kotoba.someRelationships", |call| Box::pin(relationships(call))),
];

async fn relationships(call: &Invocation<'_>) -> Result<()> {
    let Some(node) = call.arguments[0].as_node() else {
        return Ok(());
    };
    let filter = EdgeFilter::parse(call.arguments[1].as_str().unwrap_or_default());
    let mut edges = filter.edges_of(call.context, node);
    let limit = call.arguments.get(2).and_then(Datum::as_integer);
    let mut left = limit
        .and_then(|limit| usize::try_from(limit).ok())
        .unwrap_or(usize::MAX);
    while left > 0
        && let Some(page) = edges.next().await?
    {
        for (edge, other) in page.into_iter().take(left) {
            left -= 1;
            call.give([Datum::Edge(edge), Datum::Node(other)]).await?;
        }
    }
    Ok(())
}
