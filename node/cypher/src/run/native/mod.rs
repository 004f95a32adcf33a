//! The code of the procedures in `builtin/procedures.cypher` that Cypher cannot express.

mod administration;
mod catalogue;
mod changes;
mod check;
mod code;
mod connections;
mod csv;
mod names;
mod rules;
pub mod transactions;
mod violations;

use std::collections::BTreeSet;
use std::time::Duration;

use kotoba_graph::count::Counted;
use kotoba_graph::value::Value;

pub use self::code::{Group, native_function, native_procedure};
pub use self::rules::creating_statement;
use super::context::lock;
use super::counts::counts;
use super::cursor::candidates;
use super::procedure::{Invocation, NativeProcedure};
use super::request::{Listing, Request};
use super::update::set_property;
use crate::changes::Entity;
use crate::command::Command;
use crate::datum::Datum;
use crate::error::Result;
use crate::function::{VECTOR_RULE, vector_elements};

type Rows = Vec<Vec<Datum>>;

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("db.awaitIndex", |call| Box::pin(await_indexes(call))),
    ("db.awaitIndexes", |call| Box::pin(await_indexes(call))),
    ("db.cdc.current", |call| {
        Box::pin(changes::give_row(call, Request::CurrentPosition))
    }),
    ("db.cdc.earliest", |call| {
        Box::pin(changes::give_row(call, Request::EarliestPosition))
    }),
    ("db.cdc.query", |call| Box::pin(changes::query(call))),
    ("db.clearQueryCaches", |call| Box::pin(clear_plans(call))),
    ("db.constraints", |call| {
        Box::pin(call.give_all(rules::constraints(&call.context.schema, call.context.ambient.language)))
    }),
    ("db.create.setNodeVectorProperty", |call| Box::pin(set_vector(call))),
    ("db.create.setRelationshipVectorProperty", |call| {
        Box::pin(set_vector(call))
    }),
    ("db.createLabel", |call| Box::pin(names::check_new(call))),
    ("db.createProperty", |call| Box::pin(names::check_new(call))),
    ("db.createRelationshipType", |call| Box::pin(names::check_new(call))),
    ("db.indexes", |call| {
        Box::pin(call.give_all(rules::indexes(&call.context.schema)))
    }),
    ("db.info", |call| {
        Box::pin(call.give([Datum::Null, (&*call.context.database).into(), Datum::Null]))
    }),
    ("db.resampleIndex", |call| Box::pin(names::check_index(call))),
    ("dbms.components", |call| Box::pin(components(call))),
    ("dbms.functions", |call| Box::pin(catalogue::functions(call))),
    ("dbms.killConnections", |call| Box::pin(connections::kill(call))),
    ("dbms.listConnections", |call| Box::pin(connections::list(call))),
    ("dbms.procedures", |call| Box::pin(catalogue::procedures(call))),
    ("dbms.routing.getRoutingTable", |call| {
        Box::pin(connections::routing_table(call))
    }),
    ("kotoba.candidates", |call| Box::pin(candidates(call))),
    ("kotoba.checkConstraints", |call| Box::pin(check_constraints(call))),
    ("kotoba.checkIndexes", |call| Box::pin(check_indexes(call))),
    ("kotoba.currentUser", |call| {
        Box::pin(administration::current_user(call))
    }),
    ("kotoba.databases", |call| {
        Box::pin(administration::list(call, Listing::Databases))
    }),
    ("kotoba.labelCounts", |call| {
        Box::pin(counts_by_name(call, Counted::Labels))
    }),
    ("kotoba.lastChange", |call| {
        Box::pin(changes::give_row(call, Request::LastCommitted))
    }),
    ("kotoba.privileges", |call| Box::pin(administration::privileges(call))),
    ("kotoba.readCsv", |call| Box::pin(csv::read(call))),
    ("kotoba.relationshipCounts", |call| {
        Box::pin(counts_by_name(call, Counted::EdgeTypes))
    }),
    ("kotoba.roles", |call| Box::pin(administration::roles(call))),
    ("kotoba.settings", |call| Box::pin(settings(call))),
    ("kotoba.statementStatistics", |call| {
        Box::pin(statement_statistics(call))
    }),
    ("kotoba.statisticsSection", |call| Box::pin(names::section(call))),
    ("kotoba.status", |call| Box::pin(status(call))),
    ("kotoba.terminateTransactions", |call| {
        Box::pin(transactions::terminate(call))
    }),
    ("kotoba.transactions", |call| Box::pin(transactions::show(call))),
    ("kotoba.users", |call| {
        Box::pin(administration::list(call, Listing::Users))
    }),
    ("tx.getMetaData", |call| Box::pin(get_metadata(call))),
    ("tx.setMetaData", |call| Box::pin(set_metadata(call))),
];

async fn await_indexes(call: &Invocation<'_>) -> Result<()> {
    let name = (call.arguments.len() > 1).then(|| call.text(0)).transpose()?;
    let seconds = call.arguments.last().and_then(Datum::as_integer).unwrap_or_default();
    let command = Command::Await {
        name: name.map(str::to_owned),
        within: Duration::from_secs(seconds.unsigned_abs()),
    };
    call.context.ask(Request::Command(Box::new(command))).await;
    Ok(())
}

/// Like `SET`, this does nothing to a null entity.
async fn set_vector(call: &Invocation<'_>) -> Result<()> {
    let Some(entity) = Entity::of(&call.arguments[0]) else {
        return Ok(());
    };
    let invalid = || call.failure(format!("the list is not a vector: {VECTOR_RULE}"));
    let elements = vector_elements(&call.arguments[2]).ok_or_else(invalid)?;
    let vector = elements
        .into_iter()
        .map(|element| Datum::Float(element.into()))
        .collect();
    set_property(call.context, &entity, call.text(1)?, &vector).await
}

/// Programs for Neo4j 5 may expect exactly one row.
async fn components(call: &Invocation<'_>) -> Result<()> {
    let row = |name: &str, versions: &[&str], edition: &str| -> [Datum; 3] {
        [
            name.into(),
            versions.iter().copied().map(Datum::from).collect(),
            edition.into(),
        ]
    };
    let version = call.context.neo4j_version;
    call.give(row("Neo4j Kernel", &[version], "community")).await?;
    if !version.starts_with("5.") {
        call.give(row("Cypher", &["5", "25"], "")).await?;
    }
    Ok(())
}

async fn clear_plans(call: &Invocation<'_>) -> Result<()> {
    call.context.ask(Request::ClearPlans).await;
    call.give(["The query cache of this member was cleared.".into()]).await
}

async fn get_metadata(call: &Invocation<'_>) -> Result<()> {
    let metadata = call.context.ask(Request::Metadata).await.into_maps().pop();
    call.give([Value::Map(metadata.unwrap_or_default()).into()]).await
}

async fn set_metadata(call: &Invocation<'_>) -> Result<()> {
    let Some(Value::Map(metadata)) = call.arguments[0].to_value() else {
        return Err(call.failure("the metadata must be a map without nodes, relationships or paths"));
    };
    metadata
        .values()
        .try_for_each(|value| call.context.check_level_of(value))?;
    call.context.ask(Request::SetMetadata(metadata)).await;
    Ok(())
}

async fn check_constraints(call: &Invocation<'_>) -> Result<()> {
    call.give_all(violations::all(call.context).await?).await
}

async fn check_indexes(call: &Invocation<'_>) -> Result<()> {
    call.give_all(check::all(call.context).await?).await
}

async fn counts_by_name(call: &Invocation<'_>, counted: Counted) -> Result<()> {
    let mut totals = lock(&call.context.changes).count_differences(counted)?;
    for (name, count) in counts(call.context, counted, &BTreeSet::new()).await?.0 {
        *totals.entry(name).or_default() += count.cast_signed();
    }
    for (name, count) in totals.into_iter().filter(|(_, count)| *count > 0) {
        call.give([name.into(), Datum::Integer(count)]).await?;
    }
    Ok(())
}

/// Gives the status of the cluster. All calls of one statement see the same status.
async fn status(call: &Invocation<'_>) -> Result<()> {
    let context = call.context;
    let status = match context.status.get() {
        Some(status) => status,
        None => {
            let mut maps = context.ask(Request::Status).await.into_maps();
            context.status.get_or_init(|| maps.pop().unwrap_or_default())
        }
    };
    let output = |name| status.get(name).cloned().map(Datum::from).unwrap_or_default();
    let row = Vec::from_iter(call.builtin.output_names().map(output));
    call.give(row).await
}

async fn statement_statistics(call: &Invocation<'_>) -> Result<()> {
    let resets = matches!(call.arguments[0], Datum::Boolean(true));
    let by_database = matches!(call.arguments[1], Datum::Boolean(true));
    let request = Request::StatementStatistics { resets, by_database };
    for row in call.context.ask(request).await.into_rows() {
        call.give(row.into_iter().map(Datum::from).collect::<Vec<_>>()).await?;
    }
    Ok(())
}

async fn settings(call: &Invocation<'_>) -> Result<()> {
    let names = call.arguments[0].as_elements();
    for setting in call.context.ask(Request::Settings).await.into_rows() {
        let row = Vec::from_iter(setting.into_iter().map(Datum::from));
        if names.is_empty() || names.iter().any(|name| name.as_str() == row[0].as_str()) {
            call.give(row).await?;
        }
    }
    Ok(())
}
