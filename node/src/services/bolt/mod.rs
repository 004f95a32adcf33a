//! The Bolt port: each connection is a task that turns messages into calls of one session.

mod connection;
mod inbox;
mod metadata;
mod route;

use std::sync::Arc;

use futures::StreamExt;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use crate::listen;
use crate::member::Process;
use crate::metrics::Metrics;

/// Serves drivers until cancelled; each connection then ends behind the request that it is answering.
pub async fn serve_bolt(
    listener: TcpListener,
    process: Arc<Process>,
    metrics: Arc<Metrics>,
    cancel: CancellationToken,
) -> anyhow::Result<()> {
    let port = listener.local_addr()?.port();
    let incoming = listen::for_bolt(listener, metrics.client_connections.clone());
    let mut incoming = std::pin::pin!(incoming.take_until(cancel.cancelled()));
    let mut connections = JoinSet::new();
    while let Some(stream) = incoming.next().await {
        let served = connection::serve(stream?, port, process.clone(), metrics.requests.clone(), cancel.clone());
        connections.spawn(async {
            served
                .await
                .unwrap_or_else(|error| debug!(%error, "a Bolt connection has ended"))
        });
        while connections.try_join_next().is_some() {}
    }
    while connections.join_next().await.is_some() {}
    Ok(())
}
