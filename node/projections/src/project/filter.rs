//! `gds.graph.filter`, which copies the nodes and relationships of a projection that pass two conditions.

use kotoba_algorithms::{NO_NODE, Node};
use kotoba_graph::value::Value;

use super::{add, new_name};
use crate::condition::Subject;
use crate::context::Context;
use crate::fields::Fields;
use crate::memory::{Part, Reservation};
use crate::options::checked_name;
use crate::projection::{Label, NodeProperty, Projection, RelationshipType};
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
    let mut projection = with_nodes(context, &original, &nodes)?;
    let mut numbers = vec![NO_NODE; original.ids.len()];
    (0..)
        .zip(&nodes)
        .for_each(|(number, node)| numbers[*node as usize] = number);
    for (name, of_type) in &original.types {
        let reservation = Reservation::of(context.host, of_type.relationships.bytes())?;
        let passes = |position| of_relationships.holds(&Subject::Relationship(name, of_type, position));
        let relationships = of_type.relationships.retain(&numbers, &context.job(), passes)?;
        let copy = RelationshipType::new(relationships, of_type.properties.clone(), reservation)?;
        if copy.count() > 0 {
            projection.types.insert(name.clone(), copy);
        }
    }
    let with_filters = |fields: Fields| {
        fields
            .with("nodeFilter", context.argument(2).clone())
            .with("relationshipFilter", context.argument(3).clone())
    };
    let mut configuration = with_filters(options.shown);
    if let Value::Map(inherited) = &*original.configuration {
        for (key, value) in inherited {
            configuration.0.entry(key.clone()).or_insert_with(|| value.clone());
        }
    }
    let result = with_filters(add(context, &name, projection, configuration)?);
    Ok(result.with("fromGraphName", context.argument(1).clone()).into_page())
}

/// The reservation also covers one more number for each node of the projection.
pub fn passing_nodes(
    context: &Context,
    projection: &Projection,
    condition: &Condition,
) -> Result<(Vec<Node>, Reservation)> {
    condition.check(projection, true)?;
    let count = projection.ids.len();
    let reservation = Reservation::of(context.host, 8 * count)?;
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

/// Returns a projection that has some nodes of another one, and no relationships.
fn with_nodes(context: &Context, original: &Projection, nodes: &[Node]) -> Result<Projection> {
    let host = context.host;
    let job = context.job();
    let mut projection = Projection::empty(host)?;
    projection.is_writable = original.is_writable;
    let reservation = Reservation::of(host, 8 * nodes.len())?;
    let ids = nodes.iter().map(|node| original.ids[*node as usize]).collect();
    projection.ids = Part::new(ids, 8 * nodes.len(), reservation)?;
    for (name, label) in &original.labels {
        let members = (0..nodes.len()).filter(|node| label.nodes.contains(nodes[*node] as usize));
        let copy = job.alone(|_| Ok(Label::new(host, nodes.len(), members, label.properties.clone())))??;
        projection.labels.insert(name.clone(), copy);
    }
    for (name, property) in &original.properties {
        let reservation = Reservation::of(host, property.column.bytes_for(nodes.len()))?;
        let sources = nodes.iter().map(|node| Some(*node as usize));
        let column = job.alone(|_| Ok(property.column.rearranged(sources)))?;
        let bytes = column.bytes();
        let copy = NodeProperty {
            column: Part::new(column, bytes, reservation)?,
            ..property.clone()
        };
        projection.properties.insert(name.clone(), copy);
    }
    Ok(projection)
}
