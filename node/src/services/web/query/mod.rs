//! Neo4j's HTTP Query API: a statement in a POST, alone or in a transaction that spans requests.
//!
//! An answer is put together whole before it is sent, so its status tells the outcome.

mod answer;
mod json;
mod request;
mod transactions;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, post};
use kotoba_gateway::cypher::{Failure, Session, code};
use serde::Deserialize;

use self::answer::Answer;
use self::json::Format;
use self::request::Asked;
pub use self::transactions::Transactions;
use super::{TOO_MANY, Web, text};
use crate::access::Caller;
use crate::services::authorized::may_write;
use crate::services::bolt::{metadata, open_session};

/// The label of its metrics.
const METHOD: &str = "QueryApi";
const PAGE_ROWS: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Action {
    /// A statement that is its own transaction.
    Run,
    Begin,
    Continue,
    Commit,
    Rollback,
}

#[derive(Deserialize)]
struct Named {
    database: String,
    transaction: Option<String>,
}

pub fn routes() -> Router<Web> {
    let handler = |action| move |State(web), Path(named), request| respond(web, action, named, request);
    let route = |action| -> MethodRouter<Web> { post(handler(action)).options(preflight) };
    Router::new()
        .route("/db/{database}/query/v2", route(Action::Run))
        .route("/db/{database}/query/v2/tx", route(Action::Begin))
        .route(
            "/db/{database}/query/v2/tx/{transaction}",
            route(Action::Continue).delete(handler(Action::Rollback)),
        )
        .route("/db/{database}/query/v2/tx/{transaction}/commit", route(Action::Commit))
}

/// The guard has allowed the origin.
async fn preflight() -> impl IntoResponse {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, "POST, DELETE"),
        (
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            "authorization, content-type, neo4j-cluster-affinity",
        ),
    ];
    (StatusCode::NO_CONTENT, headers)
}

async fn respond(web: Web, action: Action, named: Named, request: Request) -> Response {
    let _under_way = (web.metrics.requests.begin(METHOD), web.requests.token());
    match perform(&web, action, named, request).await {
        Ok(answer) => answer.into_response(),
        Err(failure) => failed(&web, &failure),
    }
}

pub fn failed(web: &Web, failure: &Failure) -> Response {
    web.metrics.requests.failed_with(METHOD, failure.code.to_owned());
    answer::of_failure(failure)
}

/// A failure drops the session, and so rolls its transaction back.
async fn perform(web: &Web, action: Action, named: Named, request: Request) -> Result<Answer, Failure> {
    let caller = request.extensions().get::<Caller>().cloned();
    let caller = caller.ok_or_else(|| Failure::new(code::BROKEN, "the request has not been authorised"))?;
    let client = web.client(&request).ok_or_else(|| Failure::new(code::BUSY, TOO_MANY))?;
    if web.process.clients_cancel.is_cancelled() {
        return Err(Failure::new(code::UNAVAILABLE, "this member is stopping"));
    }
    metadata::database(&metadata::of([("db", named.database.as_str().into())]))?;
    let mut session = match &named.transaction {
        Some(id) => web.transactions.take(caller.name(), id)?,
        None => open_session(&web.process, client)?,
    };
    let admission = &web.process.admission;
    let mut answer = Answer::new(
        Format::of(text(&request, header::ACCEPT)),
        client,
        admission.buffers.clone(),
    );
    if action == Action::Rollback {
        return Ok(answer);
    }
    let asked = request::read(request, client, admission).await?;
    if action == Action::Begin {
        session.begin(asked.options)?;
    }
    if asked.statement.text.trim().is_empty() && action == Action::Run {
        return Err(Failure::new(
            code::INVALID_REQUEST,
            r#"the body has no statement: send {"statement": "RETURN 1"}"#,
        ));
    } else if !asked.statement.text.trim().is_empty() {
        run(web, &caller, &mut session, asked, &mut answer).await?;
    }
    match action {
        Action::Run | Action::Rollback => {}
        Action::Commit => answer.bookmark(session.commit().await?),
        Action::Begin | Action::Continue => answer.add(
            "transaction",
            web.transactions.keep(caller.name(), named.transaction, session),
        ),
    }
    Ok(answer)
}

async fn run(
    web: &Web,
    caller: &Caller,
    session: &mut Session,
    asked: Asked,
    answer: &mut Answer,
) -> Result<(), Failure> {
    let (_, names) = session
        .run(asked.statement, asked.options, caller.user(), || may_write(caller))
        .await?;
    answer.fields(&names);
    loop {
        let page = session.pull(None, PAGE_ROWS).await?;
        web.metrics.requests.query_rows.inc_by(page.rows.len() as u64);
        answer.rows(&page.rows)?;
        if let Some(summary) = page.summary {
            answer.summary(summary, asked.wants_counters);
            return Ok(());
        }
        tokio::task::yield_now().await;
    }
}
