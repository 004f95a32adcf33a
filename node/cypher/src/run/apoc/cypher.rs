//! The procedures that run a statement which is given as a string.

use crate::builtin::Mode;
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Nested, entries};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.case", |call| Box::pin(case(call))),
    ("apoc.cypher.doIt", |call| Box::pin(run_first(call))),
    ("apoc.cypher.run", |call| Box::pin(run_first(call))),
    ("apoc.cypher.runWrite", |call| Box::pin(run_first(call))),
    ("apoc.do.case", |call| Box::pin(case(call))),
    ("apoc.do.when", |call| Box::pin(when(call))),
    ("apoc.when", |call| Box::pin(when(call))),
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

/// The last argument has the parameters.
async fn run(call: &Invocation<'_>, text: &str) -> Result<()> {
    if text.is_empty() {
        return call.give([Map::new().into()]).await;
    }
    let given = entries(call.context, call.arguments.last().unwrap_or(&Datum::Null)).await?;
    let statement = Nested::compile(call, text, &given, &given).await?;
    // The caller's rights were checked for the mode of this procedure, before the statement was known.
    if statement.plan.writes && call.builtin.mode != Mode::Write {
        let refusal = call.failure("the statement writes: use apoc.cypher.doIt, apoc.do.when or apoc.do.case");
        return Err(refusal.with_code("Neo.ClientError.Security.Forbidden"));
    }
    let mut rows = statement.rows(call.context);
    while let Some(rows) = rows.next().await? {
        for row in rows {
            call.give([row.into()]).await?;
        }
    }
    Ok(())
}
