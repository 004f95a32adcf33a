//! The graph over HTTP: the console's files, WebSockets for Bolt, and Neo4j's two HTTP APIs. `guard` says which requests are served.

mod console;
mod discovery;
mod guard;
pub(super) mod query;

use std::sync::Arc;

use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderName, Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use kotoba_gateway::admission::Client;
use kotoba_state::meta::MemberState;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_util::task::TaskTracker;

use self::guard::Guard;
use self::query::Transactions;
use super::authorized::refusal_failure;
use super::bolt::{Accepted, BOLT_CLIENTS, Bolt, Upgrade};
use crate::access::table::{self, Need};
use crate::access::{Authorizer, Login};
use crate::listen::ConnectionHandle;
use crate::listen::http::{Audience, probe_routes};
use crate::member::{Process, addresses};
use crate::metrics::Metrics;

/// Granted upgrades that Bolt has not taken yet; more wait.
const WAITING_UPGRADES: usize = 64;

/// What the routes of one port share.
#[derive(Clone)]
pub struct Web {
    process: Arc<Process>,
    authorizer: Arc<Authorizer>,
    metrics: Arc<Metrics>,
    transactions: Arc<Transactions>,
    /// Of the Query API, for which a member that stops waits.
    requests: TaskTracker,
    upgrades: mpsc::Sender<Upgrade>,
    /// Added to the number of a connection.
    clients: u64,
}

impl Web {
    /// For the HTTP port; and the task that serves Bolt, and ends transactions that their clients have left.
    pub fn new(
        authorizer: Arc<Authorizer>,
        metrics: Arc<Metrics>,
        bolt_port: Option<TcpListener>,
    ) -> (Self, impl Future<Output = anyhow::Result<()>>) {
        let process = authorizer.process.clone();
        let (upgrades, granted) = mpsc::channel(WAITING_UPGRADES);
        let web = Web {
            clients: Client::HTTP,
            transactions: Arc::default(),
            requests: TaskTracker::new(),
            process: process.clone(),
            authorizer: authorizer.clone(),
            metrics: metrics.clone(),
            upgrades,
        };
        let bolt_port = bolt_port.map(|listener| (listener, web.bolt_routes()));
        let transactions = web.transactions.clone();
        let requests = web.requests.clone();
        (web, async move {
            tokio::select! {
                served = Bolt { process, authorizer, metrics }.serve(bolt_port, granted) => served?,
                never = transactions.expire() => match never {},
            }
            requests.close();
            requests.wait().await;
            Ok(())
        })
    }

    pub fn routes(self) -> Router {
        let root = async |State(web): State<Web>, request: Request| match wants_websocket(&request) {
            true => web.upgrade(request).await,
            false if discovery::is_wanted(&request) => discovery::document(&web, &request),
            false => console::page(&web),
        };
        let routes = Router::new()
            .route("/", get(root))
            .merge(console::routes())
            .merge(query::routes());
        let authorize = from_fn_with_state(self.clone(), authorize);
        let probes = probe_routes(self.metrics.clone()).route_layer(authorize.clone());
        let routes = routes
            .route_layer(authorize)
            .route_layer(from_fn_with_state(self.clone(), admit));
        routes.with_state(self).merge(probes)
    }

    fn bolt_routes(&self) -> Router {
        let any = async |State(web): State<Web>, request: Request| match web.guard().check_origin(request.headers()) {
            _ if !wants_websocket(&request) => refusal(
                StatusCode::BAD_REQUEST,
                "This port speaks Bolt: connect with bolt:// or neo4j://. The console is on the HTTP port",
            ),
            Ok(()) => web.upgrade(request).await,
            Err(reason) => web.forbid(&request, &reason),
        };
        Router::new().fallback(any).with_state(Web {
            clients: BOLT_CLIENTS,
            ..self.clone()
        })
    }

    async fn upgrade(&self, mut request: Request) -> Response {
        let headers = request.headers();
        let key = headers.get(header::SEC_WEBSOCKET_KEY);
        let Some(key) = key.filter(|_| text(&request, header::SEC_WEBSOCKET_VERSION) == "13") else {
            return refusal(StatusCode::BAD_REQUEST, "a WebSocket needs a key, and version 13");
        };
        let accept = derive_accept_key(key.as_bytes());
        let Some(client) = self.client(&request) else {
            return refusal(StatusCode::SERVICE_UNAVAILABLE, TOO_MANY);
        };
        let handle = connection(&request).clone();
        let accepted = Accepted { handle, client };
        let connection = hyper::upgrade::on(&mut request);
        if self.upgrades.send(Upgrade { connection, accepted }).await.is_err() {
            return refusal(StatusCode::SERVICE_UNAVAILABLE, "this member is stopping");
        }
        let headers = [
            (header::CONNECTION, "upgrade"),
            (header::UPGRADE, "websocket"),
            (header::SEC_WEBSOCKET_ACCEPT, &accept),
        ];
        (StatusCode::SWITCHING_PROTOCOLS, headers).into_response()
    }

    /// Counts the connection among those of clients; none where there are too many.
    fn client(&self, request: &Request) -> Option<Client> {
        let connection = connection(request);
        let is_counted = self.clients == BOLT_CLIENTS || self.metrics.client_connections.adopt(connection);
        is_counted.then_some(Client::of_connection(self.clients | connection.id))
    }

    fn forbid(&self, request: &Request, reason: &str) -> Response {
        self.process
            .audit
            .write_refusal(connection(request).remote, "nothing", "HTTP", reason);
        refusal(StatusCode::FORBIDDEN, reason)
    }

    fn guard(&self) -> Guard<'_> {
        Guard {
            config: &self.process.config,
            members: self.members(),
        }
    }

    /// Their HTTP addresses, as far as they are known.
    fn members(&self) -> Vec<String> {
        let catalogue = self.process.running().map(|running| running.catalogue.get());
        let catalogue = catalogue.unwrap_or_default();
        let members = catalogue.members.values();
        members
            .filter(|member| member.state != MemberState::Removed)
            .filter_map(|member| addresses::http_of(&catalogue, member, &self.process.config))
            .collect()
    }
}

const TOO_MANY: &str = "too many connections: listen.max_connections";

/// Stands before every route of the HTTP port but probes and metrics.
async fn admit(State(web): State<Web>, request: Request, next: Next) -> Response {
    let guard = web.guard();
    let allowed = guard.check_remote(connection(&request).remote);
    if let Err(reason) = allowed.and_then(|()| guard.check_origin(request.headers())) {
        return web.forbid(&request, &reason);
    }
    let origin = request.headers().get(header::ORIGIN).cloned();
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.extend(origin.map(|origin| (header::ACCESS_CONTROL_ALLOW_ORIGIN, origin)));
    headers.insert(header::VARY, header::ORIGIN.into());
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, NO_SNIFFING);
    response
}

/// Stands before every route of the HTTP port. A browser asks with OPTIONS, and without a login, whether it may send one.
async fn authorize(State(web): State<Web>, route: MatchedPath, mut request: Request, next: Next) -> Response {
    // A proxy sends the requests of several users over one connection, so the previous user no longer owns it.
    connection(&request).note_user(None);
    let Some(call) = table::find(&table::HTTP, route.as_str()) else {
        return refusal(StatusCode::FORBIDDEN, "no role may use this path");
    };
    if call == table::METRICS {
        if let Err(reason) = web.guard().check_host(connection(&request).remote, request.headers()) {
            return web.forbid(&request, &reason);
        }
        let audience = audience_of(
            &web.authorizer,
            connection(&request).clone(),
            Login::of(request.headers()),
        )
        .await;
        request.extensions_mut().insert(audience);
    }
    if call.need != Need::Nothing && request.method() != Method::OPTIONS {
        match web
            .authorizer
            .admit(connection(&request).clone(), Login::of(request.headers()), call)
            .await
        {
            Ok(caller) => drop(request.extensions_mut().insert(caller)),
            Err(refusal) => return query::refuse(&web, &request, &refusal_failure(&web.process, &refusal)),
        }
    }
    next.run(request).await
}

/// A scraper needs no login, and gets the metrics even if its login is refused.
async fn audience_of(authorizer: &Arc<Authorizer>, connection: Arc<ConnectionHandle>, login: Login) -> Audience {
    let is_anonymous = matches!(login, Login::None) && connection.chain().is_none();
    let is_admin = if is_anonymous {
        authorizer.is_open()
    } else {
        let identified = authorizer.identify(connection, login, table::METRICS).await;
        identified.is_ok_and(|caller| caller.may(Need::Admin))
    };
    if is_admin { Audience::Admin } else { Audience::Anyone }
}

const NO_SNIFFING: header::HeaderValue = header::HeaderValue::from_static("nosniff");

fn connection(request: &Request) -> &Arc<ConnectionHandle> {
    let handle = request.extensions().get::<Arc<ConnectionHandle>>();
    handle.expect("the port adds it to every request")
}

fn text(request: &Request, name: HeaderName) -> &str {
    let value = request.headers().get(name);
    value.and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Returns the scheme and the authority by which the client has reached this port.
fn base_url(request: &Request) -> String {
    let scheme = if connection(request).has_tls() { "https" } else { "http" };
    format!("{scheme}://{}", text(request, header::HOST))
}

fn wants_websocket(request: &Request) -> bool {
    text(request, header::UPGRADE).eq_ignore_ascii_case("websocket")
}

fn refusal(status: StatusCode, reason: &str) -> Response {
    (
        status,
        [(header::X_CONTENT_TYPE_OPTIONS, NO_SNIFFING)],
        format!("{reason}\n"),
    )
        .into_response()
}
