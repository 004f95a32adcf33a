//! `apoc.create.vNode` and `apoc.create.vRelationship`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::record::Locator;
use kotoba_graph::value::Value;

use crate::changes::Entity;
use crate::datum::{Datum, Edge, Kinds};
use crate::error::Result;
use crate::run::context::{Context, lock};
use crate::run::update::properties_of;

pub async fn node(context: &Context, labels: &Datum, properties: &Datum) -> Result<Datum> {
    let labels = labels.as_elements().iter().map(|label| name(label, "a label"));
    let labels = labels.collect::<Result<_>>()?;
    add(context, labels, properties, Entity::Node).await
}

pub async fn edge(
    context: &Context,
    edge_type: &Datum,
    [source, target]: [&Datum; 2],
    properties: &Datum,
) -> Result<Datum> {
    let locator = Locator {
        edge_type: name(edge_type, "a relationship's type")?,
        source: end(source)?,
        target: end(target)?,
    };
    let entity = |id| Entity::Edge(Arc::new(Edge { id, locator }));
    add(context, BTreeSet::new(), properties, entity).await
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
