//! Bolt: each connection is a task that turns messages into calls of one session. It comes over TCP on the Bolt port, or over a
//! WebSocket on that port or the HTTP port.

mod connection;
pub(super) mod consistency;
pub(super) mod fields;
mod inbox;
mod leaving;
pub(super) mod metadata;
pub(super) mod notifications;
pub(super) mod options;
mod outbox;
pub(super) mod route;
mod websocket;

use std::io;
use std::sync::Arc;

use axum::Router;
use futures::StreamExt;
use futures::future::BoxFuture;
use kotoba_gateway::admission::Client;
use kotoba_gateway::cypher::{Failure, Session, code};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tonic::transport::server::Connected;
use tracing::debug;

pub use self::connection::Accepted;
use self::connection::LOGIN_WITHIN;
pub use self::leaving::{DRIVERS_END_WITHIN, Leaving, refuse_transaction};
pub use self::websocket::Upgrade;
use crate::access::Authorizer;
use crate::listen::{self, Connection};
use crate::member::{NO_MAJORITY, Process};
use crate::metrics::Metrics;

/// The connections of each port are numbered by themselves.
pub(super) const BOLT_CLIENTS: u64 = Client::BOLT;

/// What all Bolt connections of a process share.
#[derive(Clone)]
pub struct Bolt {
    pub process: Arc<Process>,
    pub authorizer: Arc<Authorizer>,
    pub metrics: Arc<Metrics>,
}

impl Bolt {
    /// Serves drivers until clients are no longer served; each connection then ends after its open transaction.
    /// `routes` answer HTTP on the Bolt port.
    pub async fn serve(
        self,
        port: Option<(TcpListener, Router)>,
        mut upgrades: mpsc::Receiver<Upgrade>,
    ) -> anyhow::Result<()> {
        let mut accepted = match port {
            Some((listener, routes)) => {
                let this = self.clone();
                let incoming = listen::for_bolt(
                    listener,
                    self.metrics.client_connections.clone(),
                    self.process.certificates.clone(),
                );
                incoming
                    .map(move |stream| this.clone().serve_socket(stream, routes.clone()))
                    .boxed()
            }
            None => futures::stream::pending().boxed(),
        };
        let mut connections = JoinSet::new();
        loop {
            let served = tokio::select! {
                () = self.process.clients_cancel.cancelled() => break,
                Some(served) = accepted.next() => served,
                Some(upgrade) = upgrades.recv() => self.clone().serve_websocket(upgrade),
            };
            connections.spawn(async {
                if let Err(error) = served.await {
                    debug!(%error, "a Bolt connection has ended");
                }
            });
            while connections.try_join_next().is_some() {}
        }
        drop((accepted, upgrades));
        while connections.join_next().await.is_some() {}
        Ok(())
    }

    fn serve_socket(self, stream: io::Result<Connection>, routes: Router) -> BoxFuture<'static, io::Result<()>> {
        Box::pin(async move {
            let (mut stream, cancel) = (stream?, self.process.clients_cancel.clone());
            let Some(first) = cancel.run_until_cancelled(timeout(LOGIN_WITHIN, stream.peek())).await else {
                return Ok(());
            };
            // A WebSocket begins with GET.
            if first?? == b'G' {
                listen::http::serve_connection(stream, routes, cancel).await;
                return Ok(());
            }
            let handle = stream.connect_info();
            let client = Client::of_connection(BOLT_CLIENTS | handle.id);
            connection::serve(Box::new(stream), Accepted { handle, client }, self).await
        })
    }

    fn serve_websocket(self, upgrade: Upgrade) -> BoxFuture<'static, io::Result<()>> {
        Box::pin(async move {
            let socket = timeout(LOGIN_WITHIN, websocket::open(upgrade.connection)).await??;
            connection::serve(Box::new(socket), upgrade.accepted, self).await
        })
    }
}

/// Fails while the member starts.
pub(super) fn open_session(process: &Process, client: Client) -> Result<Session, Failure> {
    let running = process
        .running()
        .ok_or_else(|| Failure::new(code::UNAVAILABLE, process.why_not_running()))?;
    let gateway = running
        .gateway()
        .ok_or_else(|| Failure::new(code::UNAVAILABLE, NO_MAJORITY))?;
    Ok(Session::new(gateway, client))
}
