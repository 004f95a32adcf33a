//! Neo4j's transactional HTTP API, which its older clients use: a list of statements in a POST.
//!
//! As in Neo4j, a statement that fails does not change the status of the answer. It is reported in `errors`.

mod encode;
pub(super) mod request;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, post};
use kotoba_cypher::{Cell, Counters, Description};
use kotoba_gateway::cypher::{Failure, Options, Session, Statement, Summary, code};
use kotoba_graph::value::Value;
use kotoba_state::ids::Timestamp;
use serde_json::json;

use self::encode::{Datum, Graph, Nodes};
use self::request::Wanted;
use super::answer::notification;
use super::encode::Encoded;
use super::json::Format;
use super::media::Media;
use super::outbox::{Outbox, deliver};
use super::transactions::NOT_FOUND;
use super::{Action, Entered, Named, PAGE_ROWS, apply_options, enter, preflight};
use crate::access::Caller;
use crate::services::bolt::{Leaving, metadata};
use crate::services::web::{Web, base_url};

/// The label of its metrics.
const METHOD: &str = "TransactionalApi";
const MAX_NOTIFICATIONS: usize = 100;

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
        .route("/db/{database}/tx", route(Action::Begin))
        .route("/db/{database}/tx/commit", route(Action::Run))
        .route(
            "/db/{database}/tx/{transaction}",
            route(Action::Continue).delete(handler(Action::Rollback)),
        )
        .route("/db/{database}/tx/{transaction}/commit", route(Action::Commit))
}

/// Clients parse an id as a signed integer of 32 bits. The first is random, so that the ids of two members differ.
fn new_transaction_id() -> String {
    static NEXT: LazyLock<AtomicU32> = LazyLock::new(|| AtomicU32::new(uuid::Uuid::new_v4().as_fields().0));
    (NEXT.fetch_add(1, Ordering::Relaxed) & i32::MAX.cast_unsigned()).to_string()
}

async fn respond(web: Web, action: Action, named: Named, mut request: Request, mut outbox: Outbox) {
    let _under_way = web.metrics.requests.begin(METHOD);
    let Entered {
        caller,
        client,
        mut open,
    } = match enter(&web, &named, &mut request).await {
        Ok(entered) => entered,
        Err(failure) => return outbox.replace(refuse(&web, &failure)),
    };
    let id = named.transaction.unwrap_or_else(new_transaction_id);
    let url = format!("{}/db/{}/tx/{id}", base_url(&request), named.database);
    outbox.client = client;
    outbox
        .headers
        .insert(header::CONTENT_TYPE, HeaderValue::from_static(Media::PLAIN.name));
    if action == Action::Begin {
        outbox.status = StatusCode::CREATED;
        outbox
            .headers
            .extend(url.parse::<HeaderValue>().map(|url| (header::LOCATION, url)));
    }
    let mut results = Results::new(outbox);
    let options = request::options(&request);
    let performed = async {
        if action == Action::Rollback {
            return Ok(());
        }
        let options = options?;
        let mut asked = super::request::read(request, client, &web.process.admission, request::decode).await?;
        let (acting, options) = apply_options(&web, action, &caller, &mut open, options).await?;
        let mut runner = Runner {
            web: &web,
            acting: Arc::new(acting),
            session: &mut open.session,
            leaving: Leaving::new(&web.process),
            options,
        };
        runner
            .run_all(action, std::mem::take(&mut asked.statements), &mut results)
            .await
    };
    let failure = performed.await.err().map(|failure| open.session.reported(failure));
    let mut outbox = results.finish(&web, failure.as_ref());
    if !matches!(action, Action::Run | Action::Rollback) {
        add(&mut outbox, "commit", format!("{url}/commit").into());
    }
    if matches!(action, Action::Begin | Action::Continue) && failure.is_none() {
        let expires = web.transactions.keep(caller.name(), &id, open);
        let expires = expires.strftime("%a, %-d %b %Y %H:%M:%S GMT").to_string();
        add(&mut outbox, "transaction", json!({"expires": expires}));
    } else {
        // This rolls back what the session has not committed, before the client hears of it.
        drop(open);
    }
    outbox.push("}");
    outbox.finish().await;
}

/// Adds one of the entries that follow the results.
fn add(outbox: &mut Outbox, key: &str, value: serde_json::Value) {
    outbox.push(&format!(r#","{key}":{value}"#));
}

fn errors(web: &Web, failure: Option<&Failure>) -> serde_json::Value {
    let counted = failure.inspect(|failure| web.metrics.requests.failed_with(METHOD, failure.code.to_owned()));
    let error = |failure: &Failure| json!({"code": failure.code, "message": failure.message});
    counted.into_iter().map(error).collect()
}

fn refuse(web: &Web, failure: &Failure) -> Response {
    let status = match failure.code {
        code::DATABASE_NOT_FOUND | NOT_FOUND => StatusCode::NOT_FOUND,
        _ => StatusCode::SERVICE_UNAVAILABLE,
    };
    let body = json!({"results": [], "errors": errors(web, Some(failure))});
    (status, [(header::CONTENT_TYPE, Media::PLAIN.name)], body.to_string()).into_response()
}

/// An answer whose list of results is still open.
struct Results {
    outbox: Outbox,
    notifications: Vec<serde_json::Value>,
    bookmark: Option<Timestamp>,
}

impl Results {
    fn new(mut outbox: Outbox) -> Self {
        outbox.push(r#"{"results":["#);
        Results {
            outbox,
            notifications: Vec::new(),
            bookmark: None,
        }
    }

    async fn add_summary(&mut self, summary: Summary, wanted: Wanted) -> Result<(), Failure> {
        self.notifications
            .extend(summary.notifications.iter().map(notification));
        self.notifications.truncate(MAX_NOTIFICATIONS);
        self.bookmark = summary.bookmark;
        if wanted.stats {
            self.outbox
                .append(r#","stats":"#, &stats(&summary.counters), "")
                .await?;
        }
        if let Some(description) = &summary.description {
            let mut root = operator(description);
            root["string-representation"] = description.table().into();
            self.outbox.append(r#","plan":{"root":"#, &root, "}").await?;
        }
        Ok(())
    }

    fn finish(self, web: &Web, failure: Option<&Failure>) -> Outbox {
        let mut outbox = self.outbox;
        outbox.push("]");
        if !self.notifications.is_empty() {
            add(&mut outbox, "notifications", self.notifications.into());
        }
        add(&mut outbox, "errors", errors(web, failure));
        if let Some(at) = self.bookmark {
            let bookmark = metadata::bookmark(at);
            add(&mut outbox, "lastBookmarks", json!([Encoded(Format::Plain, &bookmark)]));
        }
        outbox
    }
}

struct Runner<'a> {
    web: &'a Web,
    acting: Arc<Caller>,
    session: &'a mut Session,
    leaving: Leaving,
    options: Options,
}

impl Runner<'_> {
    async fn run_all(
        &mut self,
        action: Action,
        statements: Vec<(Statement, Wanted)>,
        results: &mut Results,
    ) -> Result<(), Failure> {
        // A statement that is its own transaction is repeated after a conflict, and may have CALL IN TRANSACTIONS.
        let is_alone = action == Action::Run && matches!(statements.as_slice(), [(_, Wanted { graph: false, .. })]);
        if matches!(action, Action::Begin | Action::Run) && !is_alone {
            self.session.begin(self.options, &*self.acting)?;
        }
        for (statement, wanted) in statements {
            let (number, columns) = self.session.run(statement, self.options, self.acting.clone()).await?;
            let before = format!(r#"{}{{"columns":"#, results.outbox.separator());
            results.outbox.append(&before, &columns, r#","data":["#).await?;
            let summary = self.write_rows(number, wanted, &mut results.outbox).await;
            results.outbox.push("]");
            let added = match summary {
                Ok(summary) => results.add_summary(summary, wanted).await,
                Err(failure) => Err(failure),
            };
            results.outbox.push("}");
            added?;
        }
        if matches!(action, Action::Commit | Action::Run) && !is_alone {
            results.bookmark = Some(self.leaving.call(self.session, Session::commit).await?);
        }
        Ok(())
    }

    async fn write_rows(&mut self, number: u64, wanted: Wanted, outbox: &mut Outbox) -> Result<Summary, Failure> {
        loop {
            let page = self
                .leaving
                .call(self.session, |session| session.pull(Some(number), PAGE_ROWS))
                .await?;
            self.web.metrics.requests.query_rows.inc_by(page.rows.len() as u64);
            let ends = &self.missing_ends(if wanted.graph { &page.rows } else { &[] }).await?;
            for row in &page.rows {
                outbox
                    .append(outbox.separator(), &Datum { row, wanted, ends }, "")
                    .await?;
            }
            tokio::task::yield_now().await;
            if let Some(summary) = page.summary {
                return Ok(summary);
            }
        }
    }

    /// Reads the nodes at the ends of relationships that rows have without them.
    async fn missing_ends(&mut self, rows: &[Vec<Cell>]) -> Result<Nodes, Failure> {
        let ids = BTreeSet::from_iter(rows.iter().flat_map(|row| Graph::of(row).missing_ends()));
        let mut nodes = Nodes::new();
        if ids.is_empty() {
            return Ok(nodes);
        }
        let ids = Vec::from_iter(ids.into_iter().map(|id| Value::Integer(id.to_signed_short())));
        let statement = Statement {
            text: "MATCH (n) WHERE id(n) IN $ids RETURN n".to_owned(),
            bytes: size_of_val(ids.as_slice()),
            parameters: [("ids".to_owned(), Value::List(ids))].into(),
        };
        let (number, _) = self.session.run(statement, self.options, self.acting.clone()).await?;
        loop {
            let page = self.session.pull(Some(number), PAGE_ROWS).await?;
            for cell in page.rows.into_iter().flatten() {
                if let Cell::Node(node) = cell {
                    nodes.insert(node.id, node);
                }
            }
            if page.summary.is_some() {
                return Ok(nodes);
            }
        }
    }
}

fn stats(counters: &Counters) -> serde_json::Value {
    json!({
        "contains_updates": counters.named().next().is_some(),
        "nodes_created": counters.nodes_created,
        "nodes_deleted": counters.nodes_deleted,
        "properties_set": counters.properties_set,
        "relationships_created": counters.relationships_created,
        // Neo4j has the singular here.
        "relationship_deleted": counters.relationships_deleted,
        "labels_added": counters.labels_added,
        "labels_removed": counters.labels_removed,
        "indexes_added": counters.indexes_added,
        "indexes_removed": counters.indexes_removed,
        "constraints_added": counters.constraints_added,
        "constraints_removed": counters.constraints_removed,
        "contains_system_updates": false,
        "system_updates": 0,
    })
}

fn operator(description: &Description) -> serde_json::Value {
    let mut own = json!({
        "operatorType": description.operator,
        "Details": description.details,
        "identifiers": description.identifiers,
    });
    own["children"] = description.children.iter().map(operator).collect();
    if let Some(rows) = description.estimated_rows {
        own["EstimatedRows"] = (rows as f64).into();
    }
    if let Some(work) = description.work {
        (own["Rows"], own["DbHits"]) = (work.rows.into(), work.reads.into());
    }
    own
}
