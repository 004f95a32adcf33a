//! The procedures behind `SHOW TRANSACTIONS` and `TERMINATE TRANSACTIONS`. The caller of the statement asks the members.

use kotoba_graph::value::{Properties, Value};

use super::Rows;
use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};
use crate::language::Language;
use crate::run::Request;
use crate::run::context::Context;
use crate::run::procedure::Invocation;
use crate::temporal::{self, Form};

const MAX_IDS: usize = 1_000;
const MAX_ID_BYTES: usize = 256;

pub async fn show(call: &Invocation<'_>) -> Result<()> {
    let ids = ids_of(&call.arguments[0])?;
    let mut rows = ask(call.context, Vec::new()).await;
    rows.retain(|row| {
        ids.is_empty()
            || ids
                .iter()
                .any(|id| row.get("transactionId") == Some(&id.as_str().into()))
    });
    if call.context.ambient.language == Language::Cypher25 {
        rows.iter_mut().try_for_each(parse_times)?;
    }
    call.give_all(columns(rows, call)).await
}

/// Members send the times as strings, which is their type in Cypher 5.
fn parse_times(row: &mut Properties) -> Result<()> {
    for column in ["startTime", "currentQueryStartTime"] {
        if let Some(time) = row.get_mut(column)
            && let Value::String(text) = time
        {
            *time = temporal::parse(Form::DateTime, text, 0)?;
        }
    }
    Ok(())
}

pub async fn terminate(call: &Invocation<'_>) -> Result<()> {
    let ids = ids_of(&call.arguments[0])?;
    if ids.is_empty() {
        return Err(ErrorKind::Semantic.error("name a transaction to terminate: SHOW TRANSACTIONS lists their ids"));
    }
    call.give_all(columns(ask(call.context, ids).await, call)).await
}

fn ids_of(value: &Datum) -> Result<Vec<String>> {
    if value.is_null() {
        return Ok(Vec::new());
    }
    let ids = value.as_list().unwrap_or(std::slice::from_ref(value));
    if ids.len() > MAX_IDS || value.size() > MAX_IDS * MAX_ID_BYTES {
        return Err(ErrorKind::Argument.error(format!("name at most {MAX_IDS} transactions, by their ids")));
    }
    let text = |id: &Datum| {
        id.as_str()
            .map(str::to_owned)
            .ok_or_else(|| id.mismatch("a transaction id", Kinds::STRING))
    };
    ids.iter().map(text).collect()
}

async fn ask(context: &Context, terminate: Vec<String>) -> Vec<Properties> {
    context.ask(Request::Transactions { terminate }).await.into_maps()
}

fn columns(rows: Vec<Properties>, call: &Invocation) -> Rows {
    let cells = |mut row: Properties| {
        call.builtin
            .output_names()
            .map(|name| row.remove(name).map(Datum::from).unwrap_or_default())
            .collect()
    };
    rows.into_iter().map(cells).collect()
}
