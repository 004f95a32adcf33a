//! Connections of clients, and the certificate that they see.

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::registry::Registry;

use super::{as_gauge, gauge};
use crate::listen::{Certificates, Connections};

pub(super) fn register(registry: &mut Registry, clients: &Connections) {
    gauge(
        registry,
        "client_connections",
        "Connections of clients",
        as_gauge(clients.open()),
    );
    gauge(
        registry,
        "client_connections_max",
        "Connections of clients that are taken; more are refused",
        as_gauge(clients.max()),
    );
    registry.register(
        "client_connections_refused",
        "Connections of clients that were refused since the start",
        ConstCounter::new(clients.refused()),
    );
}

pub(super) fn register_certificate(registry: &mut Registry, certificates: &Certificates) {
    let expires = certificates.loaded().and_then(|loaded| loaded.expires);
    let end = expires.and_then(|end| end.duration_since(std::time::UNIX_EPOCH).ok());
    let help = "When the certificate that clients see expires; 0 without one";
    gauge(
        registry,
        "certificate_expiry_timestamp_seconds",
        help,
        as_gauge(end.unwrap_or_default().as_secs()),
    );
}
