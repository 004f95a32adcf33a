//! Neo4j's HTTP Query API: a statement in a POST, alone or in a transaction that spans requests.
//!
//! `outbox` holds an answer back or streams it. `transactional` is the older API.

mod answer;
mod encode;
pub mod fuzz;
mod json;
mod media;
mod outbox;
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
use kotoba_gateway::cypher::{Failure, Options, Session, Statement, code};
use kotoba_state::meta::normal_database_name;
use serde::Deserialize;
use serde_json::json;
use tokio::time::Instant;

use self::answer::Answer;
use self::media::Media;
use self::outbox::{Outbox, deliver};
use self::transactions::Open;
pub use self::transactions::Transactions;
use super::{TOO_MANY, Web, connection, text};
use crate::access::Caller;
use crate::access::table::STATEMENT;
use crate::services::authorized::refusal_failure;
use crate::services::bolt::consistency::Choice;
use crate::services::bolt::fields::invalid;
use crate::services::bolt::options::TransactionOptions;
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
    let handler = |action| {
        move |State(web), Path(named), request| {
            deliver(web, request, move |web, request, outbox| {
                respond(web, action, named, request, outbox)
            })
        }
    };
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

async fn respond(web: Web, action: Action, named: Named, request: Request, outbox: Outbox) {
    let _under_way = web.metrics.requests.begin(METHOD);
    let Some(media) = Media::accepted_by(text(&request, header::ACCEPT)) else {
        let failure = invalid(
            "the header Accept must allow application/json, application/jsonl, or a type of typed JSON up to v1.2",
        );
        let response = (StatusCode::NOT_ACCEPTABLE, failed(&web, &failure, Media::PLAIN));
        return outbox.replace(response.into_response());
    };
    let status = if action == Action::Rollback {
        StatusCode::OK
    } else {
        StatusCode::ACCEPTED
    };
    let mut answer = Answer::new(media, status, outbox);
    match perform(&web, action, named, request, &mut answer).await {
        Ok(()) => answer.finish().await,
        Err(failure) if answer.outbox.is_held() => answer.outbox.replace(failed(&web, &failure, media)),
        Err(failure) => answer.finish_with(&reported(&web, &failure)).await,
    }
}

/// Returns the response to a request that was not admitted.
pub fn refuse(web: &Web, request: &Request, failure: &Failure) -> Response {
    let media = Media::accepted_by(text(request, header::ACCEPT));
    let failure = web.transactions.reported(request.uri().path(), failure.clone());
    failed(web, &failure, media.unwrap_or(Media::PLAIN))
}

/// Counts a failure, and returns it as the client is to hear it.
fn reported(web: &Web, failure: &Failure) -> Failure {
    let own_failure = Leaving::new(&web.process).instead_of(failure);
    let failure = own_failure.unwrap_or_else(|| failure.clone());
    web.metrics.requests.failed_with(METHOD, failure.code.to_owned());
    failure
}

fn failed(web: &Web, failure: &Failure, media: Media) -> Response {
    let mut response = answer::of_failure(&reported(web, failure), media);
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
    let Some(client) = web.client(request) else {
        let failure = Failure::new(code::BUSY, TOO_MANY);
        return Err(web.transactions.reported(request.uri().path(), failure));
    };
    if web.process.clients_cancel.is_cancelled() {
        let failure = Failure::new(code::UNAVAILABLE, "this member is stopping");
        return Err(web.transactions.reported(request.uri().path(), failure));
    }
    web.process
        .connections
        .add(client, connection(request), text(request, header::USER_AGENT));
    connection(request).note_user(caller.user_name());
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
                options: TransactionOptions::default(),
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

/// Applies the options of a request. Returns the acting user, and the options for a transaction that the request begins.
async fn apply_options(
    web: &Web,
    action: Action,
    caller: &Caller,
    open: &mut Open,
    asked: TransactionOptions,
) -> Result<(Caller, Options), Failure> {
    if matches!(action, Action::Continue | Action::Commit) {
        open.options.check_unchanged(&asked)?;
        let acting = acting_user(web, caller, open.options.impersonated.as_deref())?;
        return Ok((acting, Options::default()));
    }
    open.options = asked;
    let acting = acting_user(web, caller, open.options.impersonated.as_deref())?;
    if open.options.impersonated.is_some() {
        // What `system` shows depends on the user.
        open.session.use_database(&open.database, &acting).await?;
    }
    if action == Action::Begin {
        web.transactions.check_room(caller.name())?;
    }
    let options = open.options.prepare(&mut open.session, Choice::default()).await?;
    Ok((acting, options))
}

/// A failure drops the session, and so rolls its transaction back.
async fn perform(
    web: &Web,
    action: Action,
    named: Named,
    mut request: Request,
    answer: &mut Answer,
) -> Result<(), Failure> {
    let Entered {
        caller,
        client,
        mut open,
    } = enter(web, &named, &mut request).await?;
    if action == Action::Rollback {
        return Ok(());
    }
    answer.outbox.client = client;
    let performed = perform_in(web, action, &caller, &mut open, request, answer).await;
    performed.map_err(|failure| open.session.reported(failure))?;
    if matches!(action, Action::Begin | Action::Continue) {
        let id = named
            .transaction
            .unwrap_or_else(|| uuid::Uuid::new_v4().simple().to_string());
        let expires = web.transactions.keep(caller.name(), &id, open);
        answer.add("transaction", json!({"id": id, "expires": format!("{expires:.0}")}));
    }
    Ok(())
}

/// Does what a request asks of its session.
async fn perform_in(
    web: &Web,
    action: Action,
    caller: &Caller,
    open: &mut Open,
    request: Request,
    answer: &mut Answer,
) -> Result<(), Failure> {
    let asked = request::read(request, answer.outbox.client, &web.process.admission, request::decode).await?;
    let has_statement = !asked.statement.text.trim().is_empty();
    if action == Action::Run {
        asked.options.check_implicit()?;
        if !has_statement {
            return Err(invalid(r#"the body has no statement: send {"statement": "RETURN 1"}"#));
        }
    }
    let (acting, options) = apply_options(web, action, caller, open, asked.options).await?;
    if action == Action::Begin {
        open.session.begin(options, &acting)?;
    }
    if has_statement {
        run(
            web,
            acting,
            open,
            asked.statement,
            options,
            asked.wants_counters,
            answer,
        )
        .await?;
    }
    if action == Action::Commit {
        let leaving = Leaving::new(&web.process);
        answer.bookmark(leaving.call(&mut open.session, Session::commit).await?);
    }
    Ok(())
}

async fn run(
    web: &Web,
    caller: Caller,
    open: &mut Open,
    statement: Statement,
    options: Options,
    wants_counters: bool,
    answer: &mut Answer,
) -> Result<(), Failure> {
    let began = Instant::now();
    let elapsed_ms = || json!(began.elapsed().as_millis() as u64);
    let (_, names) = open.session.run(statement, options, Arc::new(caller)).await?;
    answer.add("resultAvailableAfter", elapsed_ms());
    answer.fields(&names).await?;
    let leaving = Leaving::new(&web.process);
    loop {
        let page = leaving
            .call(&mut open.session, |session| session.pull(None, PAGE_ROWS))
            .await?;
        web.metrics.requests.query_rows.inc_by(page.rows.len() as u64);
        answer.rows(&page.rows).await?;
        if let Some(mut summary) = page.summary {
            answer.add("resultConsumedAfter", elapsed_ms());
            summary
                .notifications
                .retain(|notification| open.options.filter.allows(notification));
            answer.summary(summary, wants_counters);
            return Ok(());
        }
        tokio::task::yield_now().await;
    }
}
