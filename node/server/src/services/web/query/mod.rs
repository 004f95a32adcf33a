//! Neo4j's HTTP Query API: a statement in a POST, alone or in a transaction that spans requests.
//!
//! An answer is put together whole before it is sent, so its status tells the outcome. `transactional` is the older API.

mod answer;
mod encode;
pub mod fuzz;
mod json;
mod request;
mod transactional;
mod transactions;

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, post};
use kotoba_gateway::admission::Client;
use kotoba_gateway::cypher::{Failure, Session, code};
use kotoba_state::meta::normal_database_name;
use serde::Deserialize;
use serde_json::json;

use self::answer::Answer;
use self::json::Format;
use self::request::Asked;
use self::transactions::Open;
pub use self::transactions::Transactions;
use super::{TOO_MANY, Web, text};
use crate::access::Caller;
use crate::access::table::STATEMENT;
use crate::services::authorized::refusal_failure;
use crate::services::bolt::{Leaving, open_session, refuse_transaction};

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
        .merge(transactional::routes())
}

/// The guard has allowed the origin.
async fn preflight() -> impl IntoResponse {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, "POST, DELETE"),
        (
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            "authorization, content-type, neo4j-cluster-affinity, access-mode, bookmarks, max-execution-time, x-stream",
        ),
    ];
    (StatusCode::NO_CONTENT, headers)
}

async fn respond(web: Web, action: Action, named: Named, request: Request) -> Response {
    let _under_way = (web.metrics.requests.begin(METHOD), web.requests.token());
    let Some(format) = Format::accepted_by(text(&request, header::ACCEPT)) else {
        let message = "the header Accept must allow application/json or application/vnd.neo4j.query";
        return (
            StatusCode::NOT_ACCEPTABLE,
            failed(&web, &Failure::new(code::INVALID_REQUEST, message)),
        )
            .into_response();
    };
    match perform(&web, action, named, format, request).await {
        Ok(answer) => answer.into_response(),
        Err(failure) => failed(&web, &failure),
    }
}

pub fn failed(web: &Web, failure: &Failure) -> Response {
    let own_failure = Leaving::new(&web.process).instead_of(failure);
    let failure = own_failure.as_ref().unwrap_or(failure);
    web.metrics.requests.failed_with(METHOD, failure.code.to_owned());
    let mut response = answer::of_failure(failure);
    // A client behind a load balancer reaches another member only on a new connection.
    if web.process.has_substitute() {
        response
            .headers_mut()
            .insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

/// The caller of a request, and the session that it continues or begins.
struct Entered {
    caller: Caller,
    client: Client,
    open: Open,
}

async fn enter(web: &Web, named: &Named, request: &mut Request) -> Result<Entered, Failure> {
    let caller = request.extensions().get::<Caller>().cloned();
    let caller = caller.ok_or_else(|| Failure::new(code::BROKEN, "the request has not been authorised"))?;
    let client = web.client(request).ok_or_else(|| Failure::new(code::BUSY, TOO_MANY))?;
    if web.process.clients_cancel.is_cancelled() {
        return Err(Failure::new(code::UNAVAILABLE, "this member is stopping"));
    }
    let database = normal_database_name(&named.database);
    let client = caller.client_in(client.connection, &database);
    let open = match &named.transaction {
        Some(id) => web.transactions.take(caller.name(), &database, id)?,
        None => {
            web.process
                .fitness
                .refusal()
                .as_ref()
                .map_or(Ok(()), refuse_transaction)?;
            let mut session = open_session(&web.process, client)?;
            session.use_database(&database, &caller).await?;
            Open {
                session,
                database,
                impersonated: None,
            }
        }
    };
    Ok(Entered { caller, client, open })
}

/// Returns the user whose rights the statements have.
fn acting_user(web: &Web, caller: &Caller, impersonated: Option<&str>) -> Result<Caller, Failure> {
    caller
        .clone()
        .impersonating(impersonated)
        .and_then(|acting| acting.require(STATEMENT).map(|()| acting))
        .map_err(|refusal| refusal_failure(&web.process, &refusal))
}

/// A failure drops the session, and so rolls its transaction back.
async fn perform(
    web: &Web,
    action: Action,
    named: Named,
    format: Format,
    mut request: Request,
) -> Result<Answer, Failure> {
    let Entered { caller, client, open } = enter(web, &named, &mut request).await?;
    let Open {
        mut session,
        database,
        mut impersonated,
    } = open;
    let admission = &web.process.admission;
    let mut answer = Answer::new(format, client, admission.buffers.clone());
    if action == Action::Rollback {
        return Ok(answer);
    }
    let mut asked = request::read(request, client, admission, request::decode).await?;
    asked.options.wants_notifications = true;
    if named.transaction.is_none() {
        impersonated.clone_from(&asked.impersonated);
    } else if asked.impersonated.is_some() && asked.impersonated != impersonated {
        return Err(Failure::new(
            code::INVALID_REQUEST,
            "impersonatedUser can be chosen only when a transaction begins",
        ));
    }
    let acting = acting_user(web, &caller, impersonated.as_deref())?;
    if named.transaction.is_none() && impersonated.is_some() {
        // What `system` shows depends on the user.
        session.use_database(&database, &acting).await?;
    }
    if action == Action::Begin {
        web.transactions.check_room(caller.name())?;
        session.begin(asked.options, &acting)?;
    }
    if asked.statement.text.trim().is_empty() && action == Action::Run {
        return Err(Failure::new(
            code::INVALID_REQUEST,
            r#"the body has no statement: send {"statement": "RETURN 1"}"#,
        ));
    } else if !asked.statement.text.trim().is_empty() {
        run(web, acting, &mut session, asked, &mut answer).await?;
    }
    match action {
        Action::Run | Action::Rollback => {}
        Action::Commit => answer.bookmark(session.commit().await?),
        Action::Begin | Action::Continue => {
            let id = named
                .transaction
                .unwrap_or_else(|| uuid::Uuid::new_v4().simple().to_string());
            let expires = web.transactions.keep(
                caller.name(),
                &id,
                Open {
                    session,
                    database,
                    impersonated,
                },
            );
            answer.add("transaction", json!({"id": id, "expires": format!("{expires:.0}")}));
        }
    }
    Ok(answer)
}

async fn run(
    web: &Web,
    caller: Caller,
    session: &mut Session,
    asked: Asked,
    answer: &mut Answer,
) -> Result<(), Failure> {
    let (_, names) = session.run(asked.statement, asked.options, Arc::new(caller)).await?;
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
