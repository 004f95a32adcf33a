//! `apoc.graph.from` and `apoc.graph.fromCypher`, which collect nodes and relationships into a map.

use super::cypher::permitted;
use super::document;
use super::subgraph::Subgraph;
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Nested, entries};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.graph.from", |call| Box::pin(from_value(call))),
    ("apoc.graph.fromCypher", |call| Box::pin(from_statement(call))),
    ("kotoba.documentParts", |call| Box::pin(document::give_parts(call))),
];

async fn from_value(call: &Invocation<'_>) -> Result<()> {
    let mut subgraph = Subgraph::new(call.context);
    call.context.work_on(call.arguments[0].size()).await;
    subgraph.add(&call.arguments[0])?;
    call.give([graph(subgraph, &call.arguments[1], call.arguments[2].clone())])
        .await
}

async fn from_statement(call: &Invocation<'_>) -> Result<()> {
    let context = call.context;
    let parameters = entries(context, &call.arguments[1]).await?;
    let statement = permitted(
        call,
        Nested::compile(call, call.text(0)?, &parameters, &parameters).await?,
    )?;
    let mut properties: Map = entries(context, &call.arguments[3]).await?.into_owned();
    let mut subgraph = Subgraph::new(context);
    let mut pages = statement.rows(context);
    while let Some(rows) = pages.next().await? {
        for (column, value) in rows.into_iter().flatten() {
            context.work_on(value.size()).await;
            if has_entity(&value) {
                subgraph.add(&value)?;
            } else {
                properties.insert(column, value);
            }
        }
    }
    call.give([graph(subgraph, &call.arguments[2], properties.into())])
        .await
}

fn has_entity(value: &Datum) -> bool {
    match value {
        Datum::Node(_) | Datum::Edge(_) | Datum::Path(_) => true,
        Datum::List(list) => list.iter().any(has_entity),
        Datum::Map(map) => map.values().any(has_entity),
        _ => false,
    }
}

fn graph(subgraph: Subgraph, name: &Datum, properties: Datum) -> Datum {
    Datum::map_of([
        ("name", name.clone()),
        ("nodes", subgraph.nodes.into()),
        ("properties", properties),
        ("relationships", subgraph.relationships.into()),
    ])
}
