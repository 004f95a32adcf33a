//! Whether members and clients have TLS, and whether clients have to log in.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;

use super::View;
use super::conditions::listing;
use super::verdict::Verdict;
use crate::crd::{ConditionStatus, MemberTls, Role, SecuritySummary};
use crate::plan::{CertificateStep, users_certificate};

pub(super) fn summary(view: &View<'_>) -> SecuritySummary {
    let has_map = !view.observed.secrets.ca_map_is_taken && expires(view).is_some();
    SecuritySummary {
        member_tls: view.plan.member_tls,
        anonymous: anonymous(view),
        certificate_expires: expires(view).map(Time),
        ca_config_map: has_map.then(|| view.cluster.name.ca_map()),
    }
}

fn expires(view: &View<'_>) -> Option<Timestamp> {
    let files = view.observed.secrets.files.as_ref()?;
    kotoba_tls::expires(&files.clients.certificate)?.try_into().ok()
}

/// What the database said last. In a release without users every client is admin.
pub(super) fn anonymous(view: &View<'_>) -> Option<Role> {
    match view.current() {
        Some(catalogue) => Some(catalogue.policy.map_or(Role::Admin, |policy| policy.anonymous)),
        None => view.observed.recorded.security.as_ref()?.anonymous,
    }
}

pub(super) fn tls_ready(view: &View<'_>) -> Verdict {
    let verdict = between_members(view);
    if verdict.status != ConditionStatus::True {
        return verdict;
    }
    if let Some(Err(problem)) = users_certificate(view.cluster, view.observed) {
        return Verdict::no("SecretUnusable", problem);
    }
    let Some(end) = expires(view) else {
        return Verdict::no(
            "Issuing",
            "the Secret of the certificates is being recreated; members keep their current certificates",
        );
    };
    match &view.plan.certificates {
        _ if end < view.observed.now => Verdict::no(
            "Expired",
            format!(
                "the certificate that clients see has expired at {end}: renew its Secret; members are not affected"
            ),
        ),
        CertificateStep::Wait(slots) => {
            let pods = listing(slots.iter().map(|slot| view.cluster.name.pod(*slot)).collect());
            let message = format!(
                "a new CA comes into use; the next phase begins when the Secret is loaded in {pods}, which takes a kubelet about a minute"
            );
            Verdict::yes("Rotating", message)
        }
        CertificateStep::NewAuthority | CertificateStep::Trust | CertificateStep::Issue | CertificateStep::Distrust => {
            Verdict::yes("Rotating", "a new CA comes into use")
        }
        CertificateStep::ForClients => Verdict::yes("Loading", "members get another certificate for clients"),
        CertificateStep::None | CertificateStep::Impossible(..) => match unloaded(view) {
            pods if pods.is_empty() => Verdict::yes(
                "Valid",
                format!(
                    "{}; the certificate that clients see is valid until {end}",
                    verdict.message
                ),
            ),
            pods => Verdict::yes(
                "Loading",
                format!("the newest certificates are not loaded yet in {}", listing(pods)),
            ),
        },
    }
}

fn unloaded(view: &View<'_>) -> Vec<String> {
    let digest = view.observed.secrets.files.as_ref().map(|files| files.digest());
    let behind = view
        .observed
        .identities()
        .filter(|(_, identity)| identity.certificates != digest);
    behind.map(|(slot, _)| view.cluster.name.pod(slot)).collect()
}

fn between_members(view: &View<'_>) -> Verdict {
    if let CertificateStep::Impossible(reason, message) = &view.plan.certificates {
        return Verdict::no(reason, message);
    }
    let without = view
        .observed
        .identities()
        .filter(|(_, identity)| identity.certificates.is_none());
    let without = Vec::from_iter(without.map(|(slot, _)| view.cluster.name.pod(slot)));
    let can_go_back = view
        .current()
        .and_then(|catalogue| catalogue.upgrade.as_ref())
        .is_some_and(|upgrade| upgrade.can_go_back);
    match view.plan.member_tls {
        _ if !without.is_empty() => Verdict::no(
            "NoCertificates",
            format!(
                "no certificate in {}: pods get one when they are upgraded to an image of this release; if they already run that image, run `kubectl kotoba restart`",
                listing(without)
            ),
        ),
        MemberTls::Required => Verdict::yes("Valid", "members speak only TLS with each other"),
        _ if view.cluster_id.is_none() => Verdict::not_initialized(),
        _ if view.current().is_none() => Verdict::unreachable(),
        MemberTls::Offered if can_go_back => Verdict::no(
            "PeerPortOpen",
            "members use TLS, but take calls without it until the upgrade is finished: see status.upgrade, or run `kotoba upgrade finish`",
        ),
        MemberTls::Offered | MemberTls::Pending => Verdict::no(
            "PeerPortOpen",
            "members will require TLS of each other as soon as all of them answer",
        ),
    }
}

/// Why the database does not have what `spec.access` and `spec.tls` say; none where it has.
pub(super) fn pending(view: &View<'_>) -> Option<String> {
    let (access, members) = (&view.plan.access, between_members(view));
    let cause = match (&view.applied.access_failure, access.problems.first()) {
        _ if !access.is_pending => return None,
        (Some(failure), _) => failure,
        (None, Some(problem)) => problem,
        (None, None) if members.status != ConditionStatus::True => &members.message,
        (None, None) => return Some("users and policy are being set".to_owned()),
    };
    Some(format!("users and policy are not set yet: {cause}"))
}

pub(super) fn access_controlled(view: &View<'_>) -> Verdict {
    let pending = pending(view);
    let remark = pending.clone().or_else(|| view.plan.access.problems.first().cloned());
    let with_remark = |text: &str| {
        remark
            .as_ref()
            .map_or(text.to_owned(), |remark| format!("{text}; {remark}"))
    };
    match anonymous(view) {
        None if view.cluster_id.is_none() => Verdict::not_initialized(),
        None => Verdict::unreachable(),
        Some(Role::Admin) if view.cluster.security.access.is_none() => Verdict::no(
            "OpenToAll",
            "any client may read and write the graph and drain members: set spec.access",
        ),
        Some(Role::Admin) => Verdict::no(
            "OpenToAll",
            with_remark("any client may read and write the graph and drain members"),
        ),
        Some(_) if view.plan.member_tls != MemberTls::Required => {
            Verdict::no("PeerPortOpen", between_members(view).message)
        }
        Some(_) if pending.is_none() && remark.is_some() => {
            Verdict::yes("SecretUnusable", with_remark("clients log in"))
        }
        Some(Role::None) => Verdict::yes("LoginRequired", with_remark("every client logs in")),
        Some(Role::Reader | Role::Backup) => Verdict::yes("OpenToRead", with_remark("any client may read the graph")),
        Some(Role::Writer) => Verdict::yes("OpenToWrite", with_remark("any client may read and write the graph")),
    }
}
