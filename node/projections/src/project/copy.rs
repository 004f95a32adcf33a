//! Copies a part of a projection into a new one.

use kotoba_algorithms::{NO_NODE, Node};
use kotoba_graph::value::Value;

use crate::Result;
use crate::context::Context;
use crate::fields::Fields;
use crate::memory::{Part, Reservation};
use crate::projection::{Label, NodeProperty, Projection, RelationshipType};

/// Returns a projection of some nodes, which are in ascending order, and of the relationships between them that pass a test.
///
/// The test gets the name of a type, the type, and the position of the relationship. Types without relationships are left out.
pub fn part_of(
    context: &Context,
    original: &Projection,
    nodes: &[Node],
    types: &[String],
    passes: impl Fn(&str, &RelationshipType, usize) -> bool,
) -> Result<Projection> {
    let mut projection = with_nodes(context, original, nodes)?;
    let _reservation = Reservation::of(context.host, 4 * original.ids.len())?;
    let mut numbers = vec![NO_NODE; original.ids.len()];
    for (number, node) in (0..).zip(nodes) {
        numbers[*node as usize] = number;
    }
    for name in types {
        let of_type = &original.types[name];
        let reservation = Reservation::of(context.host, of_type.relationships.bytes())?;
        let keeps = |position| passes(name, of_type, position);
        let relationships = of_type.relationships.retain(&numbers, &context.job(), keeps)?;
        let copy = RelationshipType::new(relationships, of_type.properties.clone(), reservation)?;
        if copy.count() > 0 {
            projection.types.insert(name.clone(), copy);
        }
    }
    Ok(projection)
}

/// Adds the options of the original to those of its copy.
pub fn inherited_configuration(original: &Projection, mut configuration: Fields) -> Fields {
    if let Value::Map(inherited) = &*original.configuration {
        for (key, value) in inherited {
            configuration.0.entry(key.clone()).or_insert_with(|| value.clone());
        }
    }
    configuration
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
