//! HTTP/1 connections, and the routes of probes and metrics: `/livez`, `/readyz`, `/metrics`.
//!
//! `/livez` says the process runs its event loop; it never depends on a quorum, or a lost majority would restart
//! the members that are left. `/readyz` says this member serves clients, or which part is missing. `/readyz?in-sync` also
//! requires that its replicas have caught up. That is a parameter and not a route, because earlier releases ignore parameters.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, Request, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures::future::BoxFuture;
use futures::{Stream, StreamExt};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::transport::server::Connected;

use crate::listen::Connection;

/// A probe sends its few lines at once; also between two requests of one connection no client is waited for longer.
pub(crate) const HEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// Of a request's first line and headers. Where a route reads no body, a connection whose request has one is closed with the answer.
/// This has room for the largest token in base64.
const MAX_HEADER_BYTES: usize = 48 << 10;
const MAX_HEADERS: usize = 64;
/// It then takes no more requests. A client that reads its last answer by the byte is let go after twice that.
const MAX_CONNECTION_AGE: Duration = Duration::from_secs(10 * 60);

/// What the routes ask of the member.
pub trait Probes: Send + Sync + 'static {
    /// `Ok` when clients are served; else what is missing, in one line.
    fn ready(&self) -> Result<(), String>;
    /// Returns why the cluster cannot count on the replicas of this member.
    fn in_sync(&self) -> BoxFuture<'_, Result<(), String>>;
    /// What a ready member cannot do at present, in one line.
    fn restriction(&self) -> Option<String>;
    /// The metrics. May read files, and so block for a moment.
    fn metrics(&self, format: MetricsFormat, audience: Audience) -> String;
}

/// The reader of the metrics. Only an admin sees the names of databases, jobs, triggers and indexes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    Anyone,
    Admin,
}

/// How metrics are written: as OpenMetrics where the scraper asks for that, as Prometheus does, else in the older text format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricsFormat {
    OpenMetrics,
    Text,
}

impl MetricsFormat {
    fn asked_by(headers: &HeaderMap) -> Self {
        let accepted = headers.get_all(header::ACCEPT).into_iter();
        let mut accepted = accepted.filter_map(|value| value.to_str().ok());
        match accepted.any(|types| types.contains("application/openmetrics-text")) {
            true => MetricsFormat::OpenMetrics,
            false => MetricsFormat::Text,
        }
    }

    fn content_type(self) -> &'static str {
        match self {
            MetricsFormat::OpenMetrics => "application/openmetrics-text; version=1.0.0; charset=utf-8",
            MetricsFormat::Text => "text/plain; version=0.0.4; charset=utf-8",
        }
    }
}

pub fn probe_routes(probes: Arc<dyn Probes>) -> Router {
    Router::new()
        .route("/livez", get(|| async { "ok\n" }))
        .route("/readyz", get(ready))
        .route("/metrics", get(metrics))
        .with_state(probes)
}

/// Serves until cancelled.
pub async fn serve(connections: impl Stream<Item = io::Result<Connection>>, routes: Router, cancel: CancellationToken) {
    let tasks = TaskTracker::new();
    let mut connections = std::pin::pin!(connections);
    while let Some(Some(Ok(connection))) = cancel.run_until_cancelled(connections.next()).await {
        tasks.spawn(serve_connection(connection, routes.clone(), cancel.clone()));
    }
    tasks.close();
    tasks.wait().await;
}

/// Ends with the connection or its upgrade; what goes wrong on one is its client's affair.
pub async fn serve_connection(connection: Connection, routes: Router, cancel: CancellationToken) {
    let (handle, routes) = (connection.connect_info(), TowerToHyperService::new(routes));
    let service = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(handle.clone());
        routes.call(request)
    });
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .max_buf_size(MAX_HEADER_BYTES)
        .max_headers(MAX_HEADERS)
        .serve_connection(TokioIo::new(connection), service)
        .with_upgrades();
    let mut served = std::pin::pin!(served);
    tokio::select! {
        _ = served.as_mut() => return,
        _ = timeout(MAX_CONNECTION_AGE, cancel.cancelled()) => served.as_mut().graceful_shutdown(),
    }
    let _ = timeout(MAX_CONNECTION_AGE, served).await;
}

async fn ready(State(probes): State<Arc<dyn Probes>>, uri: Uri) -> Response {
    let mut verdict = probes.ready();
    if verdict.is_ok() && uri.query() == Some("in-sync") {
        verdict = probes.in_sync().await;
    }
    match verdict {
        Ok(()) => match probes.restriction() {
            // Still ready: taken out of service it would serve no reads either.
            Some(restriction) => format!("ok, but {restriction}\n").into_response(),
            None => "ok\n".into_response(),
        },
        Err(missing) => (StatusCode::SERVICE_UNAVAILABLE, format!("{missing}\n")).into_response(),
    }
}

async fn metrics(State(probes): State<Arc<dyn Probes>>, request: axum::extract::Request) -> Response {
    let format = MetricsFormat::asked_by(request.headers());
    let audience = request.extensions().get().copied().unwrap_or(Audience::Anyone);
    match tokio::task::spawn_blocking(move || probes.metrics(format, audience)).await {
        Ok(text) => ([(header::CONTENT_TYPE, format.content_type())], text).into_response(),
        Err(panic) => (StatusCode::INTERNAL_SERVER_ERROR, format!("{panic}\n")).into_response(),
    }
}
