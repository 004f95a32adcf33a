//! The search of `apoc.nodes.cycles`. One search backward from a node finds the shortest way back from each of its successors.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::id::EntityId;

use super::edge_filter::EdgeFilter;
use super::options::Config;
use super::path::Steps;
use crate::datum::{EDGE_BYTES, Path};
use crate::error::Result;
use crate::run::Invocation;
use crate::syntax::tree::Direction;

pub async fn cycles(call: &Invocation<'_>) -> Result<()> {
    let config = Config(call.arguments[1].as_entries());
    let types = config.list("relTypes")?.as_elements().iter().map(|name| name.as_str());
    let types = Option::<BTreeSet<&str>>::from_iter(types).ok_or_else(|| call.failure("relTypes must list strings"))?;
    let types = Vec::from_iter(types.into_iter().map(str::to_owned));
    let max_depth = usize::try_from(config.integer("maxDepth", i64::MAX)?).unwrap_or(0);
    for start in call.arguments[0].as_elements().iter().filter(|node| !node.is_null()) {
        let start = start
            .as_node()
            .ok_or_else(|| call.failure("it takes a list of nodes"))?;
        give_cycles_through(call, start, &types, max_depth).await?;
    }
    Ok(())
}

async fn give_cycles_through(call: &Invocation<'_>, start: EntityId, types: &[String], max_depth: usize) -> Result<()> {
    let context = call.context;
    let mut charge = context.meter.open();
    // Each successor whose cycle is not yet known has the edge that leads to it.
    let mut first_edges = BTreeMap::new();
    let outgoing = EdgeFilter::of_types(Direction::Out, types);
    let mut edges = outgoing.edges_of(context, start);
    while let Some(page) = edges.next().await? {
        charge.add(2 * EDGE_BYTES * page.len())?;
        first_edges.extend(page.into_iter().map(|(edge, successor)| (successor, edge)));
    }

    let incoming = EdgeFilter::of_types(Direction::In, types);
    let mut steps = Steps::new(context);
    let mut position = steps.add(start, None)?;
    // There is one step for each reached node, so the steps are the queue of the search.
    let mut reached = BTreeSet::from([start]);
    while position < reached.len() {
        context.work(1).await;
        let node = steps.get(position).node;
        if let Some(first) = first_edges.remove(&node) {
            let way_back = steps.back_from(position).filter_map(|step| step.previous.clone());
            let edges = std::iter::once(first).chain(way_back.map(|(_, edge)| edge)).collect();
            call.give([Path { start, edges }.into()]).await?;
        }
        if first_edges.is_empty() {
            break;
        }
        if steps.get(position).depth < max_depth {
            let mut edges = incoming.edges_of(context, node);
            while let Some(page) = edges.next().await? {
                for (edge, other) in page {
                    if reached.insert(other) {
                        steps.add(other, Some((position, edge)))?;
                    }
                }
            }
        }
        position += 1;
    }
    Ok(())
}
