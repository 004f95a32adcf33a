//! Neo4j's procedures for change data capture. The caller of the statement reads the changes.

use kotoba_graph::change::Selectors;

use crate::datum::Datum;
use crate::error::Result;
use crate::run::procedure::Invocation;
use crate::run::request::{Reply, Request};

/// Gives the one row with which the caller answers a request.
pub async fn give_row(call: &Invocation<'_>, request: Request) -> Result<()> {
    let row = call.context.ask(request).await.into_rows().concat();
    call.give(Vec::from_iter(row.into_iter().map(Datum::from))).await
}

pub async fn query(call: &Invocation<'_>) -> Result<()> {
    let from = call.arguments[0].as_str().unwrap_or_default().to_owned();
    call.context.meter.check(call.arguments[1].converted_bytes())?;
    let selectors: Option<Vec<_>> = call.arguments[1].as_elements().iter().map(Datum::to_value).collect();
    let selectors = selectors.ok_or_else(|| call.failure("a selector cannot hold a node, a relationship or a path"))?;
    let selectors = Selectors::parse(&selectors).map_err(|reason| call.failure(reason))?;
    let Reply::Opened { handle, .. } = call.context.ask(Request::OpenChanges { from, selectors }).await else {
        unreachable!("the reply fits its request")
    };
    while let Reply::Rows(rows) = call.context.ask(Request::ReadChanges(handle.clone())).await {
        for row in rows {
            call.give(Vec::from_iter(row.into_iter().map(Datum::from))).await?;
        }
    }
    Ok(())
}
