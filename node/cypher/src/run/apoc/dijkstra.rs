//! The search of `apoc.algo.dijkstra`. To find k paths, it lets each node be reached k times.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use super::edge_filter::EdgeFilter;
use super::path::Steps;
use crate::datum::{Datum, Ordered};
use crate::error::{Result, quoted};
use crate::run::{Invocation, prefetch, property};

pub async fn dijkstra(call: &Invocation<'_>) -> Result<()> {
    let (context, arguments) = (call.context, &call.arguments);
    let (Some(start), Some(end)) = (arguments[0].as_node(), arguments[1].as_node()) else {
        return Ok(());
    };
    let filter = EdgeFilter::parse(arguments[2].as_str().unwrap_or_default());
    let key = call.text(3)?;
    let default_weight = arguments[4].as_float().unwrap_or(f64::NAN);
    let wanted = arguments[5].as_integer().unwrap_or(1);

    let mut steps = Steps::new(context);
    let mut queue = BinaryHeap::from([Reverse((Ordered(Datum::Float(0.0)), steps.add(start, None)?))]);
    let mut arrivals = BTreeMap::new();
    while let Some(Reverse((Ordered(total), position))) = queue.pop() {
        let node = steps.get(position).node;
        let count = arrivals.entry(node).or_insert(0);
        *count += 1;
        if *count > wanted {
            continue;
        }
        if node == end {
            let is_last = *count == wanted;
            call.give([steps.path(position), total]).await?;
            if is_last {
                break;
            }
            continue;
        }
        let mut edges = filter.edges_of(context, node);
        while let Some(mut page) = edges.next().await? {
            page.retain(|(_, other)| arrivals.get(other).is_none_or(|count| *count < wanted));
            prefetch(
                context,
                &Vec::from_iter(page.iter().map(|(edge, _)| Datum::Edge(edge.clone()))),
            )
            .await?;
            for (edge, other) in page {
                if wanted > 1 {
                    context.work(steps.get(position).depth / 8).await;
                    if steps.back_from(position).any(|step| step.node == other) {
                        continue;
                    }
                }
                let weight = match property(context, &Datum::Edge(edge.clone()), key).await? {
                    Datum::Null => Some(default_weight),
                    value => value.as_float(),
                };
                let refusal = || {
                    call.failure(format!(
                        "the property {} must be a number that is not negative",
                        quoted(key)
                    ))
                };
                let weight = weight
                    .filter(|weight| weight.is_nan() || *weight >= 0.0)
                    .ok_or_else(refusal)?;
                let longer = Datum::Float(total.as_float().unwrap_or_default() + weight);
                queue.push(Reverse((Ordered(longer), steps.add(other, Some((position, edge)))?)));
            }
        }
    }
    Ok(())
}
