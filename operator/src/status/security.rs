//! Whether members and clients have TLS, and whether clients have to log in.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::View;
use super::conditions::listing;
use super::verdict::Verdict;
use crate::crd::{ConditionStatus, ConditionType, MemberTls, PasswordChange, Role, SecuritySummary, condition_of};
use crate::plan::{Activity, CertificateStep, SECURE_SCHEME, retired_authorities, users_certificate};

/// The reason of `AccessControlled` in a cluster whose owner has asked for it to be open.
pub const OPEN_ON_REQUEST: &str = "OpenOnRequest";

/// A kubelet brings a changed Secret to its pods in about a minute.
const ROTATION_PATIENCE: SignedDuration = SignedDuration::from_mins(5);

pub(super) fn summary(view: &View<'_>, now: &Time) -> SecuritySummary {
    let before = view.observed.recorded.security.clone().unwrap_or_default();
    let since = |recorded: Option<Time>| recorded.unwrap_or_else(|| now.clone());
    let is_rotation_waiting = matches!(view.plan.certificates, CertificateStep::Wait(_)) && !view.cluster.suspend;
    let has_map = !view.observed.secrets.ca_map_is_taken && expires(view).is_some();
    SecuritySummary {
        member_tls: view.plan.member_tls,
        anonymous: anonymous(view),
        admin_secret: (view.cluster.security.has_admin()).then(|| view.cluster.name.admin_secret()),
        certificate_expires: expires(view).map(Time),
        ca_config_map: has_map.then(|| view.cluster.name.ca_map()),
        certificate_secrets: view.cluster.security.certificate_secrets.clone(),
        passwords_awaited_since: view
            .plan
            .access
            .awaits_passwords
            .then(|| since(before.passwords_awaited_since)),
        last_password_change: password_change(view, now).or(before.last_password_change),
        rotation_waits_since: is_rotation_waiting.then(|| since(before.rotation_waits_since)),
    }
}

fn password_change(view: &View<'_>, now: &Time) -> Option<PasswordChange> {
    let replacing = view.plan.access.new_passwords.iter().filter(|new| new.replaces_one);
    let secrets = Vec::from_iter(replacing.map(|new| new.secret.clone()));
    let time = now.clone();
    (view.applied.wrote_secrets && !secrets.is_empty()).then_some(PasswordChange { secrets, time })
}

/// Returns whether the newest certificate for clients is valid for a host.
pub(super) fn is_certified(view: &View<'_>, host: &str) -> bool {
    let files = view.observed.secrets.files.as_ref();
    files.is_some_and(|files| kotoba_tls::covers(&files.clients.certificate, host))
}

/// Returns a trouble with certificates or passwords that only a person can end.
pub(super) fn stuck(view: &View<'_>) -> Option<Verdict> {
    if let Some(message) = blocked_rotation(view) {
        return Some(Verdict::yes("RotationBlocked", message));
    }
    let message = pending(view)?;
    if !view.plan.access.problems.is_empty() {
        return Some(Verdict::yes("SecretUnusable", message));
    }
    let is_too_old = view.current().is_some_and(|catalogue| {
        catalogue.policy.is_none() || catalogue.upgrade.as_ref().is_some_and(|upgrade| upgrade.can_go_back)
    });
    let is_impossible = matches!(view.plan.certificates, CertificateStep::Impossible(..));
    let is_at_rest = view.plan.activity == Activity::AtRest && !view.applied.set_is_unseen;
    (is_impossible || (is_too_old && is_at_rest)).then(|| Verdict::yes("AccessPending", message))
}

fn blocked_rotation(view: &View<'_>) -> Option<String> {
    let CertificateStep::Wait(slots) = &view.plan.certificates else {
        return None;
    };
    let since = view
        .observed
        .recorded
        .security
        .as_ref()?
        .rotation_waits_since
        .as_ref()?
        .0;
    let pods = listing(slots.iter().map(|slot| view.cluster.name.pod(*slot)).collect());
    (view.observed.now.duration_since(since) >= ROTATION_PATIENCE).then(|| {
        format!(
            "the old CA is still trusted, because the new certificates are not loaded in {pods} since {since}: bring back each \
             of these pods that is down, and delete each that runs"
        )
    })
}

/// The operator cannot add names to a certificate that the user brings.
fn uncertified_service(view: &View<'_>) -> String {
    let name = &view.cluster.name;
    let host = format!("{}.{}.svc", name.name, name.namespace);
    match view.plan.bolt_scheme == SECURE_SCHEME && !is_certified(view, &host) {
        true => format!(", but it is not valid for {host}: add that name to it, so that status.connection.bolt works"),
        false => String::new(),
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
    if let Some(message) = blocked_rotation(view) {
        return Verdict::no("RotationBlocked", message);
    }
    if let Some(message) = former_certificates(view) {
        return Verdict::no("Loading", message);
    }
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
        CertificateStep::None | CertificateStep::Impossible(..) if view.observed.secrets.ca_map_is_taken => {
            let message = format!(
                "the ConfigMap {} belongs to something else, so clients do not find the cluster's CA in it: delete or rename it",
                view.cluster.name.ca_map()
            );
            Verdict::no("ConfigMapTaken", message)
        }
        CertificateStep::None | CertificateStep::Impossible(..) => match unloaded(view) {
            pods if pods.is_empty() => Verdict::yes(
                "Valid",
                format!(
                    "{}; the certificate that clients see is valid until {end}{}",
                    verdict.message,
                    uncertified_service(view)
                ),
            ),
            pods => Verdict::yes(
                "Loading",
                format!("the newest certificates are not loaded yet in {}", listing(pods)),
            ),
        },
    }
}

/// Describes the members that still serve certificates of a CA whose Secrets were deleted. They do not answer the operator.
pub(super) fn former_certificates(view: &View<'_>) -> Option<String> {
    view.observed.secrets.files.as_ref()?;
    let slots = view.observed.slots.iter();
    let silent =
        slots.filter(|(_, seen)| seen.pod.as_ref().is_some_and(|pod| pod.running) && seen.process.identity().is_none());
    let pods = Vec::from_iter(silent.map(|(slot, _)| view.cluster.name.pod(*slot)));
    (!pods.is_empty() && !retired_authorities(view.cluster, view.observed).is_empty()).then(|| {
        format!(
            "the certificates of the new CA are not loaded in {} yet, which takes a kubelet about a minute; clients trust both CAs \
             until then",
            listing(pods)
        )
    })
}

pub(super) fn unloaded(view: &View<'_>) -> Vec<String> {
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
    let cause: &str = match (&view.applied.access_failure, access.problems.first()) {
        _ if !access.is_pending => return None,
        (Some(failure), _) => failure,
        (None, Some(problem)) => problem,
        (None, None) if members.status != ConditionStatus::True => &members.message,
        (None, None) if access.awaits_passwords => {
            "a password Secret is missing, and is generated unless it is created soon"
        }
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
        Some(Role::Admin) if is_open_on_request(view) => Verdict::no(
            OPEN_ON_REQUEST,
            with_remark("any client may read and write the graph and drain members, as the owner has asked"),
        ),
        Some(Role::Admin) if !view.cluster.security.has_admin() => Verdict::no(
            "OpenToAll",
            "any client may read and write the graph and drain members: set spec.access to require a login, or set \
             spec.access.anonymous to Admin to keep the cluster open",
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
        Some(Role::None) => Verdict::yes("LoginRequired", with_remark(&how_to_log_in(view))),
        Some(Role::Reader | Role::Backup) => Verdict::yes("OpenToRead", with_remark("any client may read the graph")),
        Some(Role::Writer) => Verdict::yes("OpenToWrite", with_remark("any client may read and write the graph")),
    }
}

/// Without `spec.access`, the owner asks with `kotoba access`, which stores the role.
fn is_open_on_request(view: &View<'_>) -> bool {
    if let Some(access) = &view.cluster.security.access {
        return access.anonymous == Role::Admin;
    }
    match view.current() {
        Some(catalogue) => catalogue.policy.is_some_and(|policy| policy.is_anonymous_set),
        None => condition_of(&view.observed.recorded.conditions, ConditionType::AccessControlled)
            .is_some_and(|before| before.reason == OPEN_ON_REQUEST),
    }
}

fn how_to_log_in(view: &View<'_>) -> String {
    let secret = view.cluster.name.admin_secret();
    if view.cluster.security.has_admin() {
        format!("every client logs in; the password of admin is in the Secret {secret}")
    } else {
        format!("every client logs in; with spec.access, the password of admin would be kept in the Secret {secret}")
    }
}
