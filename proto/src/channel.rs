//! Builds the gRPC channels of clients, members and the operator.
//!
//! tonic's functions are generic, so every crate that called them would compile its own copy of the HTTP/2 client.

use futures::future::BoxFuture;
use kotoba_tls::Connector;
use tonic::transport::{Channel, Endpoint, Error};

/// Opens a connection, and returns its channel.
pub fn connect(endpoint: Endpoint, connector: Connector) -> BoxFuture<'static, Result<Channel, Error>> {
    Box::pin(async move { endpoint.connect_with_connector(connector).await })
}

/// Returns a channel that connects at its first call.
#[inline(never)]
pub fn connect_lazily(endpoint: Endpoint, connector: Connector) -> Channel {
    endpoint.connect_with_connector_lazy(connector)
}
