//! Whether the cluster accepts the tokens that its spec names.

use kotoba_proto::v1::ListedIssuer;

use super::verdict::Verdict;
use super::{REFUSED, View, failing_job};
use crate::crd::{ConditionType, TokenIssuer, condition_of};
use crate::observe::has_issuer_condition;
use crate::plan::listed_issuer;

const PENDING: &str = "Pending";
/// The job fetches the keys every minute, and does not exit while the cluster has older ones.
const OUTDATED_AFTER_MS: i64 = 10 * 60 * 1_000;

/// Returns none if the spec names no issuer, and nothing is left of an earlier one.
pub(super) fn tokens_accepted(view: &View<'_>) -> Option<Verdict> {
    let security = &view.cluster.security;
    let seen = &view.observed.issuers;
    let is_settled = seen.listed.is_some() && view.plan.issuers.jobs.is_some() && !view.plan.issuers.has_changes();
    let is_removed = !has_issuer_condition(&view.observed.recorded) || (is_settled && seen.jobs.is_empty());
    if !security.accepts_tokens() && is_removed {
        return None;
    }
    if let Some(failure) = &view.applied.issuer_failure {
        return Some(Verdict::no(REFUSED, failure));
    }
    if let Some(Err(cause)) = &seen.kubernetes {
        return Some(Verdict::no("KeysUnavailable", cause));
    }
    Some(match &seen.listed {
        _ if view.cluster.suspend => Verdict::no("Suspended", "the pods are stopped"),
        Some(Err(cause)) => Verdict::no("UpgradeNeeded", cause),
        None if view.cluster_id.is_some() && view.current().is_none() => Verdict::unreachable(),
        Some(Ok(listed)) if is_settled && security.accepts_tokens() => {
            let mut issuers = security.issuers().iter();
            let trouble = issuers.find_map(|issuer| trouble_of(view, issuer, listed_issuer(listed, &issuer.name)));
            trouble.unwrap_or_else(|| accepted(view))
        }
        Some(Ok(_)) | None => Verdict::no(PENDING, "the issuers are changed when the database serves"),
    })
}

fn trouble_of(view: &View<'_>, issuer: &TokenIssuer, listed: Option<&ListedIssuer>) -> Option<Verdict> {
    let observed = view.observed;
    let name = view.cluster.name.issuer_job(&issuer.name);
    if observed.secrets.found.get(&name).is_some_and(|secret| !secret.is_own) {
        let message = format!("the Secret {name} belongs to something else: give the issuer another name");
        return Some(Verdict::no("SecretUnusable", message));
    }
    let job = observed.issuers.jobs.iter().find(|job| job.name == name);
    let before = condition_of(&observed.recorded.conditions, ConditionType::TokensAccepted);
    let before = before.filter(|before| before.message.contains(&format!("job {name} ")));
    let remedy = "Keys that were fetched earlier stay valid. Check the issuer, and its url and caConfigMap in spec.access.issuers";
    let fetching = || Verdict::no(PENDING, format!("the job {name} has not fetched the keys yet"));
    let has_keys = listed.is_some_and(|listed| listed.key_count > 0);
    let is_outdated = listed
        .and_then(|listed| listed.keys_fetched_ms)
        .is_some_and(|fetched_ms| observed.now.as_millisecond() - fetched_ms.cast_signed() > OUTDATED_AFTER_MS);
    let outdated = || {
        let message = format!("the job {name} has fetched no keys for ten minutes, and its log says why. {remedy}");
        Verdict::no("KeysOutdated", message)
    };
    failing_job(job, before, remedy)
        .or_else(|| (!has_keys).then(fetching))
        .or_else(|| is_outdated.then(outdated))
}

fn accepted(view: &View<'_>) -> Verdict {
    let security = &view.cluster.security;
    let mut kinds = Vec::from_iter(
        security
            .issuers()
            .iter()
            .map(|issuer| format!("the issuer {}", issuer.name)),
    );
    if security.accepts_service_accounts() {
        kinds.push(format!(
            "service accounts with the audience {}",
            view.cluster.name.audience()
        ));
    }
    Verdict::yes(
        "Accepted",
        format!("tokens are accepted from {}", kinds.join(", and from ")),
    )
}
