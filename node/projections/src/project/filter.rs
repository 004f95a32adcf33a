//! `gds.graph.filter`, which copies the nodes and relationships of a projection that pass two conditions.

use kotoba_algorithms::Node;

use super::{add, copy, new_name};
use crate::condition::Subject;
use crate::context::Context;
use crate::fields::Fields;
use crate::memory::Reservation;
use crate::options::checked_name;
use crate::projection::Projection;
use crate::{Condition, Error, Page, Result};

pub fn from_projection(context: &Context) -> Result<Page> {
    let mut options = context.begin(context.argument(4), "concurrency")?;
    options.take_or("parameters", Fields::default());
    options.finish()?;
    let name = new_name(context)?;
    let (_, original) = context.get(&checked_name("fromGraphName", context.argument(1))?)?;
    let [of_nodes, of_relationships] = context.call.conditions.as_slice() else {
        return Err(Error::refused("The call lacks its filters."));
    };
    of_relationships.check(&original, false)?;
    let (nodes, _reservation) = passing_nodes(context, &original, of_nodes)?;
    let types = Vec::from_iter(original.types.keys().cloned());
    let projection = copy::part_of(context, &original, &nodes, &types, |name, of_type, position| {
        of_relationships.holds(&Subject::Relationship(name, of_type, position))
    })?;
    let with_filters = |fields: Fields| {
        fields
            .with("nodeFilter", context.argument(2).clone())
            .with("relationshipFilter", context.argument(3).clone())
    };
    let configuration = copy::inherited_configuration(&original, with_filters(options.shown));
    let result = with_filters(add(context, &name, projection, configuration)?);
    Ok(result.with("fromGraphName", context.argument(1).clone()).into_page())
}

/// Returns the nodes that pass a condition, with the reservation of their memory.
pub fn passing_nodes(
    context: &Context,
    projection: &Projection,
    condition: &Condition,
) -> Result<(Vec<Node>, Reservation)> {
    condition.check(projection, true)?;
    let count = projection.ids.len();
    let reservation = Reservation::of(context.host, 4 * count)?;
    let mut nodes = Vec::with_capacity(count);
    context.job().alone(|worker| {
        for node in 0..count as Node {
            worker.spend(16)?;
            nodes.extend(condition.holds(&Subject::Node(projection, node)).then_some(node));
        }
        Ok(())
    })?;
    Ok((nodes, reservation))
}
