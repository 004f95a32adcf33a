//! The procedures that run a statement which is given as a string.

use std::sync::LazyLock;

use regex::Regex;

use super::options::Config;
use super::periodic::{elapsed, statistics};
use crate::builtin::Mode;
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Nested, entries, lock};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.case", |call| Box::pin(case(call))),
    ("apoc.cypher.doIt", |call| Box::pin(run_first(call))),
    ("apoc.cypher.run", |call| Box::pin(run_first(call))),
    ("apoc.cypher.runMany", |call| Box::pin(run_many(call))),
    ("apoc.cypher.runManyReadOnly", |call| Box::pin(run_many(call))),
    ("apoc.cypher.runWrite", |call| Box::pin(run_first(call))),
    ("apoc.do.case", |call| Box::pin(case(call))),
    ("apoc.do.when", |call| Box::pin(when(call))),
    ("apoc.when", |call| Box::pin(when(call))),
    ("kotoba.firstColumn", |call| Box::pin(first_column(call))),
];

async fn run_first(call: &Invocation<'_>) -> Result<()> {
    run(call, call.text(0)?).await
}

async fn when(call: &Invocation<'_>) -> Result<()> {
    let chosen = if call.arguments[0].truth()? == Some(true) { 1 } else { 2 };
    run(call, call.arguments[chosen].as_str().unwrap_or_default()).await
}

async fn case(call: &Invocation<'_>) -> Result<()> {
    let (pairs, []) = call.arguments[0].as_elements().as_chunks::<2>() else {
        return Err(call.failure("conditions and statements must alternate in the list"));
    };
    for [condition, statement] in pairs {
        if condition.truth()? == Some(true) {
            let text = statement
                .as_str()
                .ok_or_else(|| call.failure("a statement must be a string"))?;
            return run(call, text).await;
        }
    }
    run(call, call.arguments[1].as_str().unwrap_or_default()).await
}

async fn run(call: &Invocation<'_>, text: &str) -> Result<()> {
    if text.is_empty() {
        return call.give([Map::new().into()]).await;
    }
    let statement = compile(call, text).await?;
    let mut rows = statement.rows(call.context);
    while let Some(rows) = rows.next().await? {
        for row in rows {
            call.give([row.into()]).await?;
        }
    }
    Ok(())
}

/// The last argument has the parameters.
async fn compile(call: &Invocation<'_>, text: &str) -> Result<Nested> {
    let given = entries(call.context, call.arguments.last().unwrap_or(&Datum::Null)).await?;
    permitted(call, Nested::compile(call, text, &given, &given).await?)
}

fn permitted(call: &Invocation<'_>, statement: Nested) -> Result<Nested> {
    // The caller's rights were checked for the mode of this procedure, before the statement was known.
    if statement.plan.writes && call.builtin.mode != Mode::Write {
        let refusal = call.failure("the statement writes: use apoc.cypher.doIt, apoc.do.when or apoc.do.case");
        return Err(refusal.with_code("Neo.ClientError.Security.Forbidden"));
    }
    Ok(statement)
}

async fn first_column(call: &Invocation<'_>) -> Result<()> {
    let statement = compile(call, call.text(0)?).await?;
    let mut rows = statement.rows(call.context);
    while let Some(rows) = rows.next().await? {
        for row in rows {
            call.give([row.get(&statement.plan.names[0]).cloned().unwrap_or_default()])
                .await?;
        }
    }
    Ok(())
}

async fn run_many(call: &Invocation<'_>) -> Result<()> {
    static END_OF_STATEMENT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r";[ \t\r]*(?:\n|\z)").expect("the pattern is valid"));
    let context = call.context;
    let parameters = entries(context, &call.arguments[1]).await?;
    let gives_counters = Config(call.arguments[2].as_entries()).flag("statistics", true)?;
    for text in END_OF_STATEMENT
        .split(call.text(0)?)
        .filter(|text| !text.trim().is_empty())
    {
        let statement = permitted(call, Nested::compile(call, text, &Map::new(), &parameters).await?)?;
        let before = *lock(&context.counters);
        let began = elapsed(call).await;
        let mut count = 0;
        let mut rows = statement.rows(context);
        while let Some(rows) = rows.next().await? {
            for row in rows {
                call.give([Datum::of_count(count), row.into()]).await?;
                count += 1;
            }
        }
        if gives_counters {
            let mut counters = statistics(before, *lock(&context.counters)).as_entries().clone();
            let of_schema = [
                "constraintsAdded",
                "constraintsRemoved",
                "indexesAdded",
                "indexesRemoved",
            ];
            counters.extend(of_schema.map(|name| (name.to_owned(), Datum::Integer(0))));
            counters.insert("rows".to_owned(), Datum::of_count(count));
            counters.insert(
                "time".to_owned(),
                Datum::Integer((elapsed(call).await - began).cast_signed()),
            );
            call.give([Datum::Integer(-1), counters.into()]).await?;
        }
    }
    Ok(())
}
