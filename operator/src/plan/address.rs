//! Decides whether drivers are told to connect with TLS.
//!
//! The database keeps its policy when `spec.access` is removed, so the address cannot follow from the spec alone.

use crate::crd::{ClientTlsMode, Role};
use crate::names::ADMIN;
use crate::observe::Observed;
use crate::validate::ValidatedCluster;

pub const SECURE_SCHEME: &str = "neo4j+s";
const PLAIN_SCHEME: &str = "neo4j";

/// Drivers need TLS where it is required, and for their passwords.
pub(super) fn bolt_scheme(cluster: &ValidatedCluster, observed: &Observed) -> &'static str {
    let policy = observed.database.catalogue().and_then(|catalogue| catalogue.policy);
    let recorded = observed.recorded.connection.as_ref();
    let was_secure = recorded.is_some_and(|connection| connection.bolt.starts_with(SECURE_SCHEME));
    let has_logins = match policy.map(|policy| policy.anonymous) {
        // The clients of an open cluster may not trust its CA, so asking for it to stay open changes no address.
        _ if only_asks_to_be_open(cluster) => was_secure,
        _ if cluster.security.has_admin() => true,
        Some(Role::None) => true,
        Some(Role::Admin) => false,
        // The first release has no policy and no TLS.
        None if observed.database.catalogue().is_some() => false,
        // Anonymous clients may depend on the plain address, and others on the secure one.
        Some(Role::Reader | Role::Writer | Role::Backup) | None => was_secure,
    };
    match cluster.security.client_tls().or(policy.map(|policy| policy.client_tls)) {
        Some(ClientTlsMode::Required) => SECURE_SCHEME,
        Some(ClientTlsMode::Offered) | None if has_logins => SECURE_SCHEME,
        Some(ClientTlsMode::Offered | ClientTlsMode::Insecure) | None => PLAIN_SCHEME,
    }
}

/// Returns whether `spec.access` opens the cluster, and names no login of an application.
fn only_asks_to_be_open(cluster: &ValidatedCluster) -> bool {
    let security = &cluster.security;
    let has_users = security.users().iter().any(|user| user.name != ADMIN);
    security.anonymous() == Some(Role::Admin) && !has_users && !security.accepts_tokens()
}
