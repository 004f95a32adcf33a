//! The procedures of `builtin/connections.cypher`. The member that runs the statement answers them.

use kotoba_graph::value::{Properties, Value};

use crate::datum::Datum;
use crate::error::Result;
use crate::run::procedure::Invocation;
use crate::run::request::{ConnectionRequest, Request};

const MAX_IDS: usize = 1_000;
const MAX_ID_BYTES: usize = 256;

pub async fn list(call: &Invocation<'_>) -> Result<()> {
    give_reply(call, ConnectionRequest::List).await
}

pub async fn kill(call: &Invocation<'_>) -> Result<()> {
    let argument = &call.arguments[0];
    let invalid = || {
        call.failure(format!(
            "name at most {MAX_IDS} connections, by the ids that dbms.listConnections shows"
        ))
    };
    let is_bounded = |ids: &&[Datum]| ids.len() <= MAX_IDS && argument.size() <= MAX_IDS * MAX_ID_BYTES;
    let ids = argument.as_list().filter(is_bounded).ok_or_else(invalid)?;
    let ids: Option<Vec<String>> = ids.iter().map(|id| id.as_str().map(str::to_owned)).collect();
    let ids = ids.ok_or_else(|| call.failure("an id must be a string that dbms.listConnections shows"))?;
    if ids.is_empty() {
        return Ok(());
    }
    give_reply(call, ConnectionRequest::Kill(ids)).await
}

pub async fn routing_table(call: &Invocation<'_>) -> Result<()> {
    let context = match call.arguments[0].to_value() {
        Some(Value::Map(context)) => context,
        Some(Value::Null) => Properties::new(),
        _ => return Err(call.failure("the context must be a map without nodes, relationships or paths")),
    };
    let database = call.arguments[1].as_str().map(str::to_owned);
    give_reply(call, ConnectionRequest::RoutingTable { context, database }).await
}

async fn give_reply(call: &Invocation<'_>, request: ConnectionRequest) -> Result<()> {
    let reply = call.context.ask(Request::Connections(Box::new(request))).await;
    for row in reply.into_rows() {
        call.give(Vec::from_iter(row.into_iter().map(Datum::from))).await?;
    }
    Ok(())
}
