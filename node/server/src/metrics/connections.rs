//! Connections of clients, and the certificate that they see.

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::registry::Registry;

use super::{as_gauge, gauge};
use crate::listen::{Certificates, Connections};

pub(super) fn register(registry: &mut Registry, clients: &Connections) {
    gauge(
        registry,
        "client_connections",
        "Number of open client connections",
        as_gauge(clients.open()),
    );
    gauge(
        registry,
        "client_connections_max",
        "Maximum number of client connections; further connections are refused",
        as_gauge(clients.max()),
    );
    registry.register(
        "client_connections_refused",
        "Number of client connections that were refused",
        ConstCounter::new(clients.refused()),
    );
}

pub(super) fn register_certificate(registry: &mut Registry, certificates: &Certificates) {
    let expires = certificates.loaded().and_then(|loaded| loaded.expires);
    let end = expires.and_then(|end| end.duration_since(std::time::UNIX_EPOCH).ok());
    let help = "Unix time at which the certificate presented to clients expires, or 0 if there is none";
    gauge(
        registry,
        "certificate_expiry_timestamp_seconds",
        help,
        as_gauge(end.unwrap_or_default().as_secs()),
    );
}
