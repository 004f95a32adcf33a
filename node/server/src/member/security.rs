//! Keeps the certificates of a process current, and says how its cluster is secured.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use kotoba_graph::change::time_text;
use kotoba_proto::v1::{self, SecurityStatus};
use kotoba_state::meta::{Access, ClientTls, Role, SigningKeys};
use kotoba_tls::Clock;
use tracing::warn;

use super::Process;
use crate::audit::Audit;
use crate::config::{AnonymousRole, Config};
use crate::listen::Certificates;

/// The reason why logins do not protect a cluster whose members do not require TLS of each other.
pub const OPEN_PEER_PORT: &str = "the peer port gives all data to any program that reaches it, until members require TLS of \
    each other: give every member certificates (`kotoba cert member`, tls.dir), and wait until `kotoba access` shows MEMBER_TLS required";

const RELOAD_EVERY: Duration = Duration::from_secs(2);
const KEYS_OLD_AFTER: Duration = Duration::from_secs(60 * 60);
const EXPIRY_TOLD_BEFORE: Duration = Duration::from_secs(14 * 24 * 60 * 60);

pub(super) fn load_certificates(config: &Config, audit: Arc<Audit>) -> Result<Arc<Certificates>, kotoba_tls::Error> {
    let (clock, folder) = (config.clock.clone(), &config.security.tls_dir);
    let clock = Clock(Arc::new(move || Duration::from_millis(clock.now_ms())));
    let certificates = Certificates::load(folder.clone(), clock, audit)?;
    if config.security.requires_member_tls {
        certificates.require_tls_of_members();
    }
    match (certificates.loaded(), folder) {
        (None, Some(folder)) => warn!(folder = %folder.display(), "tls.dir has no member.crt yet: no TLS until it has"),
        (None, None) if !config.peer_listen.ip().is_loopback() => warn!(
            "any program that reaches the peer port can read and write the graph: make certificates with `kotoba cert`, and set tls.dir"
        ),
        _ => {}
    }
    Ok(Arc::new(certificates))
}

impl Process {
    /// Runs until it is dropped.
    pub async fn reload_certificates(self: Arc<Self>) {
        loop {
            tokio::time::sleep(RELOAD_EVERY).await;
            self.members_require_tls();
            let certificates = self.certificates.clone();
            let _ = tokio::task::spawn_blocking(move || certificates.reload()).await;
        }
    }

    /// Passes the catalogue's word on to the connector, too.
    pub fn members_require_tls(&self) -> bool {
        let by_catalogue = || {
            self.started()
                .is_some_and(|running| running.catalogue.get().access.members_require_tls)
        };
        if !self.certificates.members_require_tls() && by_catalogue() {
            self.certificates.require_tls_of_members();
        }
        self.certificates.members_require_tls()
    }

    /// What is wrong with this member's certificates, its audit log or the keys of issuers, with what to do.
    pub fn security_findings(&self) -> impl Iterator<Item = String> {
        let (address, now) = (
            &self.config.peer_advertise,
            Duration::from_millis(self.config.clock.now_ms()),
        );
        let expires = self.certificates.loaded().and_then(|loaded| loaded.expires);
        let ending = expires.filter(|end| *end < SystemTime::UNIX_EPOCH + now + EXPIRY_TOLD_BEFORE);
        let ending = ending.and_then(|end| jiff::Timestamp::try_from(end).ok());
        let ending =
            ending.map(|end| format!("clients trust the certificate of {address} only until {end}: renew tls.crt"));
        let fault = self.certificates.fault();
        let fault = fault.map(|fault| format!("{address} keeps its former certificates: {fault}"));
        let audit = self
            .audit
            .fault()
            .map(|fault| format!("{address} loses lines of its audit log ({fault}): make access.audit_file writable"));
        let catalogue = self.started().map(|running| running.catalogue.get());
        let issuers = catalogue.iter().flat_map(|catalogue| &catalogue.access.issuers);
        let keys = Vec::from_iter(issuers.filter_map(|(name, issuer)| finding_of_keys(name, &issuer.keys, now)));
        let openness = catalogue.and_then(|catalogue| finding_of_openness(&self.config, &catalogue.access));
        ending.into_iter().chain(fault).chain(audit).chain(keys).chain(openness)
    }
}

/// Reports a member that strangers can use, unless its owner has asked for that.
fn finding_of_openness(config: &Config, access: &Access) -> Option<String> {
    if !config.is_reachable() || config.security.is_meant_to_be_open || access.anonymous == Some(Role::Admin) {
        return None;
    }
    if access.anonymous.is_none() && config.security.anonymous == AnonymousRole::Admin {
        return Some(
            "every client that reaches this cluster is an administrator: require a login with `kotoba access --anonymous none` \
             or spec.access, or keep it open with `kotoba access --anonymous admin` or spec.access.anonymous: Admin"
                .to_owned(),
        );
    }
    (!access.members_require_tls && !config.peer_listen.ip().is_loopback()).then(|| OPEN_PEER_PORT.to_owned())
}

fn finding_of_keys(issuer: &str, keys: &SigningKeys, now: Duration) -> Option<String> {
    if keys.all.is_empty() {
        return Some(format!(
            "the issuer {issuer} has no keys: run `kotoba issuer sync {issuer}`"
        ));
    }
    let fetched_ms = keys
        .fetched_ms
        .filter(|fetched| Duration::from_millis(*fetched) + KEYS_OLD_AFTER < now)?;
    Some(format!(
        "the keys of the issuer {issuer} were last fetched at {}: keep `kotoba issuer sync {issuer}` running",
        time_text(fetched_ms)
    ))
}

pub(super) fn status(access: &Access, anonymous_by_settings: Role) -> SecurityStatus {
    SecurityStatus {
        anonymous: role_message(access.anonymous.unwrap_or(anonymous_by_settings)).into(),
        is_anonymous_set: access.anonymous.is_some(),
        members_require_tls: access.members_require_tls,
        client_tls: i32::from(match access.client_tls {
            ClientTls::Offered => v1::ClientTls::Offered,
            ClientTls::Required => v1::ClientTls::Required,
            ClientTls::Insecure => v1::ClientTls::Insecure,
        }),
    }
}

pub fn role_message(role: Role) -> v1::Role {
    match role {
        Role::None => v1::Role::None,
        Role::Reader => v1::Role::Reader,
        Role::Writer => v1::Role::Writer,
        Role::Admin => v1::Role::Admin,
        Role::Backup => v1::Role::Backup,
    }
}

#[cfg(test)]
mod tests {
    use kotoba_state::meta::{KeyMaterial, SigningKey};

    use super::*;

    #[test]
    fn only_fetched_keys_grow_old() {
        let key = SigningKey {
            id: None,
            material: KeyMaterial::P256(Vec::new()),
        };
        for (fetched_ms, minutes, is_old) in [(Some(0), 59, false), (Some(0), 61, true), (None, 61, false)] {
            let all = vec![key.clone()];
            let finding = finding_of_keys(
                "corp",
                &SigningKeys { all, fetched_ms },
                Duration::from_secs(minutes * 60),
            );
            assert_eq!(finding.is_some_and(|text| text.contains("were last fetched")), is_old);
        }
    }
}
