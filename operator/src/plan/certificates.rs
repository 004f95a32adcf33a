//! The next change of a cluster's certificates. It follows from the two Secrets alone, so the operator may die between any two.
//!
//! A new CA is trusted, then used, and then the old one is dropped. Each phase begins when every member has loaded the last.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use kotoba_tls::files::CLIENTS;
use kotoba_tls::{Authority, Files, Pair, YEAR, certificates_in, check_host, covers, expires, is_issued_by};

use crate::crd::{ExposeType, MemberTls};
use crate::observe::Observed;
use crate::validate::ValidatedCluster;

const RENEWED_BEFORE: Duration = Duration::from_secs(YEAR.as_secs() / 3);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CertificateStep {
    None,
    /// The operator cannot keep them: the reason of the condition, and its message.
    Impossible(&'static str, String),
    NewAuthority,
    /// The bundle gets the new CA.
    Trust,
    /// All certificates, by the present CA.
    Issue,
    /// The bundle loses all other CAs.
    Distrust,
    /// The certificate that clients see is renewed, or copied from the user's Secret.
    ForClients,
    /// Until the members in these slots have loaded the Secret.
    Wait(Vec<u32>),
}

pub(super) fn next(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> CertificateStep {
    let (name, secrets) = (&cluster.name, &observed.secrets);
    if let Some(refusal) = &secrets.unreadable {
        let message = format!("the operator needs the rights get, create and patch on Secrets: {refusal}");
        return CertificateStep::Impossible("Refused", message);
    }
    let is_foreign = |secret: &String| secrets.found.get(secret).is_some_and(|found| !found.is_own);
    if let Some(secret) = [name.authority_secret(), name.certificates_secret()]
        .into_iter()
        .find(is_foreign)
    {
        let message = format!("the Secret {secret} belongs to something else: rename that Secret");
        return CertificateStep::Impossible("NameTaken", message);
    }
    let made_for = secrets
        .own(&name.authority_secret())
        .and_then(|secret| secret.rotation.as_ref());
    let is_replaced = cluster
        .security
        .rotation
        .as_ref()
        .is_some_and(|asked| Some(asked) != made_for);
    let Some(authority) = secrets.authority.as_ref().filter(|_| !is_replaced) else {
        return CertificateStep::NewAuthority;
    };
    let Some(files) = &secrets.files else {
        return CertificateStep::Issue;
    };
    let (trusted, ca) = (certificates_in(&files.ca), authority.certificate());
    let when_loaded = |step| match not_loaded(observed, files, slots) {
        slots if slots.is_empty() => step,
        slots => CertificateStep::Wait(slots),
    };
    if !trusted.iter().any(|trusted| trusted == ca) {
        CertificateStep::Trust
    } else if is_outdated_for_clients(cluster, observed, files, authority) {
        CertificateStep::ForClients
    } else if !is_issued_by(&files.member.certificate, ca) {
        when_loaded(CertificateStep::Issue)
    } else if trusted.len() > 1 {
        when_loaded(CertificateStep::Distrust)
    } else {
        CertificateStep::None
    }
}

/// Returns the CAs that the Secrets no longer have, but that clients still need, because a member may serve their certificate.
pub fn retired_authorities(cluster: &ValidatedCluster, observed: &Observed) -> Vec<String> {
    let secrets = &observed.secrets;
    let mut running = (observed.slots.iter()).filter(|(_, seen)| seen.pod.as_ref().is_some_and(|pod| pod.running));
    let may_serve_former = running.any(|(slot, _)| {
        let files = secrets.files.as_ref();
        files.is_none_or(|files| not_loaded(observed, files, slot + 1).contains(slot))
    });
    let trusted = secrets.trusted_by_clients(cluster, secrets.files.as_ref().map_or("", |files| &files.ca));
    let mut retired = secrets.published.clone();
    retired.retain(|ca| may_serve_former && !trusted.contains(ca));
    retired
}

/// A member without any certificate loads the newest or none.
fn not_loaded(observed: &Observed, files: &Files, slots: u32) -> Vec<u32> {
    let has_loaded = |slot: &u32| {
        let identity = observed.process(*slot).identity();
        identity.is_some_and(|identity| {
            identity
                .certificates
                .as_ref()
                .is_none_or(|loaded| *loaded == files.digest())
        })
    };
    (0..slots).filter(|slot| !has_loaded(slot)).collect()
}

fn is_outdated_for_clients(
    cluster: &ValidatedCluster,
    observed: &Observed,
    files: &Files,
    authority: &Authority,
) -> bool {
    let certificate = &files.clients.certificate;
    match users_certificate(cluster, observed) {
        Some(own) => own.is_ok_and(|own| own != files.clients),
        // A rotation renews it in its turn.
        None if !is_issued_by(&files.member.certificate, authority.certificate()) => false,
        None => {
            is_due(certificate, authority, observed.now.into())
                || !hosts(cluster, observed).iter().all(|host| covers(certificate, host))
        }
    }
}

/// Whether a certificate of one year is to be issued anew.
pub fn is_due(certificate: &str, authority: &Authority, now: SystemTime) -> bool {
    !is_issued_by(certificate, authority.certificate())
        || expires(certificate).is_none_or(|end| end < now + RENEWED_BEFORE)
}

/// That of `spec.tls.clients.secretName`, or why it cannot be used; none where the spec names none.
pub fn users_certificate(cluster: &ValidatedCluster, observed: &Observed) -> Option<Result<Pair, String>> {
    let name = cluster.security.clients.secret_name.as_ref()?;
    let pair = match observed.secrets.found.get(name).map(|secret| secret.pair(CLIENTS)) {
        None => Err("does not exist".to_owned()),
        Some(None) => Err("lacks tls.crt or tls.key".to_owned()),
        Some(Some(pair)) => (pair.check(CLIENTS[0]).map(|()| pair)).map_err(|error| format!("is not usable: {error}")),
    };
    Some(pair.map_err(|problem| {
        format!("the Secret {name} of spec.tls.clients {problem}; clients still see the previous certificate")
    }))
}

/// What clients may dial. Loopback is for a port-forward.
pub fn hosts(cluster: &ValidatedCluster, observed: &Observed) -> Vec<String> {
    let (name, namespace) = (&cluster.name, &cluster.name.namespace);
    let services = [
        name.name.clone(),
        name.external_service(),
        format!("*.{}", name.peer_service()),
    ];
    let domains = [
        namespace.clone(),
        format!("{namespace}.svc"),
        format!("{namespace}.svc.cluster.local"),
    ];
    let inside = services
        .iter()
        .flat_map(|service| domains.iter().map(move |domain| format!("{service}.{domain}")));
    let mut hosts = Vec::from_iter([name.name.as_str(), "localhost", "127.0.0.1", "::1"].map(str::to_owned));
    hosts.extend(inside.chain(cluster.security.clients.names.iter().cloned()));
    for group in &cluster.read_groups {
        hosts.extend(name.hosts_of(&group.object_name));
    }
    if !cluster.read_groups.is_empty() {
        hosts.push(format!("*.{}.{namespace}.svc", name.read_peer_service()));
    }
    hosts.extend(cluster.expose.as_ref().and_then(|expose| expose.host.clone()));
    hosts.extend(
        observed
            .optional
            .external_service
            .as_ref()
            .and_then(|service| service.host.clone()),
    );
    hosts.extend(node_port_hosts(cluster, observed));
    hosts.retain(|host| check_host(host).is_ok());
    hosts
}

/// The status gives the address of a member's Kubernetes node for a NodePort, unless the spec names a host.
fn node_port_hosts(cluster: &ValidatedCluster, observed: &Observed) -> BTreeSet<String> {
    let expose = cluster.expose.as_ref();
    let is_used = expose.is_some_and(|expose| expose.type_ == ExposeType::NodePort && expose.host.is_none());
    let pods = observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    pods.filter_map(|pod| pod.host_ip.clone().filter(|_| is_used)).collect()
}

/// Pods that are made now require TLS of members from their start, unless it is only offered.
pub(super) fn member_tls(observed: &Observed, step: &CertificateStep) -> MemberTls {
    let recorded = observed.recorded.security.as_ref().map(|security| security.member_tls);
    let catalogue = observed.database.catalogue();
    let is_required = catalogue
        .and_then(|catalogue| catalogue.policy)
        .is_some_and(|policy| policy.members_require_tls);
    let is_too_old =
        catalogue.is_some_and(|catalogue| catalogue.upgrade.as_ref().is_some_and(|upgrade| upgrade.can_go_back));
    let cannot = is_too_old
        || matches!(step, CertificateStep::Impossible(..))
        || observed
            .identities()
            .any(|(_, identity)| identity.certificates.is_none());
    match recorded {
        _ if is_required => MemberTls::Required,
        Some(MemberTls::Required) => MemberTls::Required,
        Some(MemberTls::Pending) if !cannot => MemberTls::Pending,
        None if !cannot && observed.recorded.cluster_id.is_none() => MemberTls::Pending,
        Some(MemberTls::Pending | MemberTls::Offered) | None => MemberTls::Offered,
    }
}
