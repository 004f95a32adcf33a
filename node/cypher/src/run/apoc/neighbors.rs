//! `apoc.neighbors.*`, which search breadth first.

use std::collections::BTreeSet;

use kotoba_graph::id::EntityId;

use super::edge_filter::EdgeFilter;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

/// A node takes about so much in a level and in the set of visited nodes.
const NODE_BYTES: usize = 96;

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.neighbors.athop", |call| Box::pin(neighbors(call))),
    ("apoc.neighbors.athop.count", |call| Box::pin(neighbors(call))),
    ("apoc.neighbors.byhop", |call| Box::pin(neighbors(call))),
    ("apoc.neighbors.byhop.count", |call| Box::pin(neighbors(call))),
    ("apoc.neighbors.tohop", |call| Box::pin(neighbors(call))),
    ("apoc.neighbors.tohop.count", |call| Box::pin(neighbors(call))),
];

async fn neighbors(call: &Invocation<'_>) -> Result<()> {
    let filter = call.arguments[1].as_str().unwrap_or_default();
    let distance = usize::try_from(call.arguments[2].as_integer().unwrap_or(0)).unwrap_or(0);
    let Some(start) = call.arguments[0]
        .as_node()
        .filter(|_| distance > 0 && !filter.is_empty())
    else {
        return Ok(());
    };
    let levels = levels(call, start, &EdgeFilter::parse(filter), distance).await?;
    let level = |number: usize| levels.get(number).into_iter().flatten().copied();
    let name = call.builtin.name;
    let counts = name.ends_with(".count");
    if name.contains(".byhop") && counts {
        call.context.meter.check(distance.saturating_mul(size_of::<Datum>()))?;
        let sizes = (0..distance).map(|number| Datum::of_count(level(number).count()));
        return call.give([sizes.collect()]).await;
    }
    if name.contains(".byhop") {
        for number in 0..distance {
            call.give([level(number).map(Datum::Node).collect()]).await?;
        }
        return Ok(());
    }
    let nodes = if name.contains(".athop") {
        Vec::from_iter(level(distance - 1))
    } else {
        Vec::from_iter(levels.iter().flatten().copied().filter(|node| *node != start))
    };
    if counts {
        return call.give([Datum::of_count(nodes.len())]).await;
    }
    for node in nodes {
        call.give([Datum::Node(node)]).await?;
    }
    Ok(())
}

/// Returns the nodes at the distances 1, 2 and so on, as far as there are any. As in APOC, a loop puts the start at distance 1.
async fn levels(
    call: &Invocation<'_>,
    start: EntityId,
    filter: &EdgeFilter,
    distance: usize,
) -> Result<Vec<Vec<EntityId>>> {
    let mut charge = call.context.meter.open();
    let mut visited = BTreeSet::new();
    let mut levels = Vec::new();
    let mut frontier = vec![start];
    while levels.len() < distance && !frontier.is_empty() {
        let mut reached = Vec::new();
        for node in frontier {
            let mut edges = filter.edges_of(call.context, node);
            while let Some(page) = edges.next().await? {
                reached.extend(
                    page.into_iter()
                        .map(|(_, other)| other)
                        .filter(|other| visited.insert(*other)),
                );
                charge.set(visited.len() * NODE_BYTES)?;
            }
        }
        visited.insert(start);
        frontier = reached.clone();
        levels.push(reached);
    }
    Ok(levels)
}
