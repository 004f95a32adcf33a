//! The procedures that run a statement which is given as a string.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::LazyLock;
use std::task::{Poll, ready};
use std::time::Duration;

use regex::Regex;

use super::options::Config;
use super::periodic::{elapsed, statistics};
use crate::builtin::Mode;
use crate::command::{Argument, Command};
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Boxed, Context, Invocation, NativeProcedure, Nested, Request, entries, lock};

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
    ("apoc.cypher.runSchema", |call| Box::pin(run_schema(call))),
    ("apoc.cypher.runTimeboxed", |call| Box::pin(run_timeboxed(call))),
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
    give_rows(call, &compile(call, text).await?).await
}

async fn give_rows(call: &Invocation<'_>, statement: &Nested) -> Result<()> {
    let mut rows = statement.rows(call.context);
    while let Some(rows) = rows.next().await? {
        for row in rows {
            call.give([row.into()]).await?;
        }
    }
    Ok(())
}

async fn run_schema(call: &Invocation<'_>) -> Result<()> {
    let given = entries(call.context, &call.arguments[1]).await?;
    let statement = Nested::compile_any(call, call.text(0)?, &given, &given).await?;
    // The caller of the statement would take the parameters of a command from the outer statement.
    let is_parameter = |name: &Argument| matches!(name, Argument::Parameter(_));
    let has_parameter = match &statement.plan.command {
        None => return give_rows(call, &permitted(call, statement)?).await,
        Some(Command::Administration(_) | Command::Repair { .. }) => {
            return Err(call.failure("a command must create, drop or await an index or a constraint"));
        }
        Some(Command::Create { name, options, .. }) => {
            name.as_ref().is_some_and(is_parameter) || options.as_ref().is_some_and(|text| text.contains('$'))
        }
        Some(Command::Drop { name, .. }) => is_parameter(name),
        Some(Command::CreateLookupIndex { options, .. }) => options.as_ref().is_some_and(|text| text.contains('$')),
        Some(Command::Await { .. }) => false,
    };
    if has_parameter {
        return Err(call.failure("a command cannot have parameters: write their values into its text"));
    }
    if let Some(command) = statement.plan.command {
        call.context.ask(Request::Command(Box::new(command))).await;
    }
    Ok(())
}

async fn run_timeboxed(call: &Invocation<'_>) -> Result<()> {
    let context = call.context;
    let timeout_ms = call.arguments[2].as_integer();
    let timeout_ms = timeout_ms.ok_or_else(|| call.failure("timeout must not be null"))?;
    let deadline = context.elapsed().await + Duration::from_millis(timeout_ms.try_into().unwrap_or(0));
    let given = entries(context, &call.arguments[1]).await?;
    let statement = permitted(call, Nested::compile(call, call.text(0)?, &given, &given).await?)?;
    let mut rows = statement.rows(context);
    while let Some(rows) = before_deadline(context, deadline, rows.next())
        .await
        .transpose()?
        .flatten()
    {
        for row in rows {
            call.give([row.into()]).await?;
        }
    }
    Ok(())
}

/// Returns none if the statement reaches an age before the work ends. The time is asked for whenever the work continues.
async fn before_deadline<T>(context: &Context, deadline: Duration, work: impl Future<Output = T>) -> Option<T> {
    let mut work = pin!(work);
    let mut question: Option<Boxed<Duration>> = None;
    poll_fn(|waker| {
        // The work rests during the question. If a request is open, it may be one that only the work can finish.
        if question.is_none() && !context.is_asking() {
            question = Some(Box::pin(context.elapsed()));
        }
        if let Some(open) = &mut question {
            let elapsed = ready!(open.as_mut().poll(waker));
            question = None;
            if elapsed >= deadline {
                return Poll::Ready(None);
            }
        }
        work.as_mut().poll(waker).map(Some)
    })
    .await
}

/// The last argument has the parameters.
async fn compile(call: &Invocation<'_>, text: &str) -> Result<Nested> {
    let given = entries(call.context, call.arguments.last().unwrap_or(&Datum::Null)).await?;
    permitted(call, Nested::compile(call, text, &given, &given).await?)
}

/// Refuses a statement that writes, unless the calling procedure may write.
pub(super) fn permitted(call: &Invocation<'_>, statement: Nested) -> Result<Nested> {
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
