//! `apoc.create.*` and `apoc.merge.*`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::record::Locator;
use kotoba_graph::value::Value;

use crate::changes::Entity;
use crate::datum::{Datum, Edge, Kinds};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Context, Invocation, NativeProcedure, create_edge, lock, properties_of};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.create.relationship", |call| Box::pin(relationship(call))),
    ("apoc.create.vNode", |call| Box::pin(virtual_node(call))),
    ("apoc.create.vRelationship", |call| Box::pin(virtual_edge(call))),
];

async fn relationship(call: &Invocation<'_>) -> Result<()> {
    let [source, edge_type, properties, target] = &call.arguments[..] else {
        unreachable!("the arguments are complete")
    };
    let edge_type = name(edge_type, "a relationship's type")?;
    let properties = properties_of(call.context, properties).await?;
    call.give([create_edge(call.context, &edge_type, [source, target], properties).await?])
        .await
}

async fn virtual_node(call: &Invocation<'_>) -> Result<()> {
    let labels = call.arguments[0]
        .as_elements()
        .iter()
        .filter(|label| !label.is_null())
        .map(|label| name(label, "a label"));
    let labels = labels.collect::<Result<_>>()?;
    call.give([add(call.context, labels, &call.arguments[1], Entity::Node).await?])
        .await
}

async fn virtual_edge(call: &Invocation<'_>) -> Result<()> {
    let [source, edge_type, properties, target] = &call.arguments[..] else {
        unreachable!("the arguments are complete")
    };
    let locator = Locator {
        edge_type: name(edge_type, "a relationship's type")?,
        source: end(source)?,
        target: end(target)?,
    };
    let entity = |id| Entity::Edge(Arc::new(Edge { id, locator }));
    call.give([add(call.context, BTreeSet::new(), properties, entity).await?])
        .await
}

async fn add(
    context: &Context,
    labels: BTreeSet<String>,
    properties: &Datum,
    entity: impl FnOnce(EntityId) -> Entity,
) -> Result<Datum> {
    let mut properties = properties_of(context, properties).await?;
    properties.retain(|_, value| *value != Value::Null);
    let mut graph = lock(&context.virtual_graph);
    let entity = entity(graph.next_id());
    graph.add(entity.encode(labels, properties)?)?;
    Ok(entity.into_datum())
}

fn name(value: &Datum, place: &str) -> Result<String> {
    let text = value.as_str().ok_or_else(|| value.mismatch(place, Kinds::STRING))?;
    Ok(text.to_owned())
}

fn end(value: &Datum) -> Result<EntityId> {
    match value {
        Datum::Node(id) => Ok(*id),
        other => Err(other.mismatch("the end of a relationship", Kinds::NODE)),
    }
}
