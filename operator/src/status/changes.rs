//! Whether the cluster records its changes, and whether it follows its source.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kotoba_proto::v1::FollowStatus;

use super::verdict::Verdict;
use super::{REFUSED, View};
use crate::crd::{ConditionType, Follow, condition_of};
use crate::observe::{Run, SeenJob};

/// A follower that is further behind is reported as lagging.
const MAX_LAG_MS: u64 = 30_000;
const FAILING: &str = "Failing";
/// The source says this, in every release, when it no longer has the next changes of a follower.
const CHANGES_ARE_GONE: &str = "the changes after this position are not kept";

/// Reports the failure of a job that runs without an end. The report stays while the job is replaced, until the new one settles.
pub fn failing_job(job: Option<&SeenJob>, before: Option<&Condition>, remedy: &str) -> Option<Verdict> {
    if job.is_some_and(|job| job.has_settled) {
        return None;
    }
    let message = match job.and_then(|job| Some((&job.name, job.run.failure()?))) {
        Some((name, cause)) => format!("the job {name} fails, and is tried again: {cause}. {remedy}"),
        None => {
            // Only an error of the command may come back a moment after its start.
            let is_over = |before: &Condition| job.is_some() && before.message.contains(Run::DOES_NOT_START);
            let before = before.filter(|before| before.reason == FAILING && !is_over(before))?;
            before.message.clone()
        }
    };
    Some(Verdict::no(FAILING, message))
}

pub(super) fn cannot_catch_up(view: &View<'_>) -> Option<Verdict> {
    let message = "this follower can never catch up, because its source no longer has the next changes: delete it with its \
                   volume claims, and create it again from a newer backup";
    following(view)?
        .message
        .contains(CHANGES_ARE_GONE)
        .then(|| Verdict::yes("ChangesGone", message))
}

pub(super) fn archived_until(view: &View<'_>) -> Option<Time> {
    match view.current() {
        Some(catalogue) => time_of(catalogue.changes?.archived_ms?).map(Time),
        None => view.observed.recorded.archived_until.clone(),
    }
}

/// Returns whole seconds, as the API server keeps times.
fn time_of(time_ms: u64) -> Option<Timestamp> {
    Timestamp::from_second((time_ms / 1_000).cast_signed())
        .ok()
        .filter(|_| time_ms > 0)
}

/// Returns none if the spec does not name the change stream.
pub(super) fn recorded(view: &View<'_>) -> Option<Verdict> {
    let wanted = view.cluster.changes?.retention_seconds.unsigned_abs();
    if let Some(failure) = &view.applied.retention_failure {
        return Some(Verdict::no(REFUSED, failure));
    }
    if view.cluster_id.is_none() || view.plan.is_closed {
        return Some(Verdict::no(
            "Pending",
            "the stream starts when the database is initialized",
        ));
    }
    Some(match view.current().map(|catalogue| catalogue.changes) {
        None => Verdict::unreachable(),
        Some(None) => Verdict::no(
            "UpgradeNeeded",
            "this database cannot record its changes yet: set spec.image to a release that can, and run `kotoba upgrade finish` \
             when all pods have that image",
        ),
        Some(Some(present)) if present.retention_s != wanted || (wanted > 0 && present.stream == 0) => {
            Verdict::no("Pending", "the partitions are being told of the setting")
        }
        Some(Some(_)) if wanted == 0 => Verdict::no("Disabled", "spec.changes.retentionSeconds is 0"),
        Some(Some(_)) => Verdict::yes("Recording", format!("changes are kept for {wanted} s")),
    })
}

/// Returns none for a cluster that neither is a follower nor is meant to be one.
pub(super) fn following(view: &View<'_>) -> Option<Verdict> {
    let told = view.current().map(|catalogue| catalogue.follow.as_ref());
    let Some(spec) = &view.cluster.follow else {
        let message = "this follower takes no writes, and nothing keeps it up to date: set spec.follow again, with promote to \
                       make it take writes";
        // The condition also says that a job has to be looked for.
        let is_needed = told.flatten().is_some_and(|follow| !follow.is_promoted) || view.observed.follow_job.is_some();
        return is_needed.then(|| Verdict::no("NotConfigured", message));
    };
    Some(match told {
        _ if view.cluster.suspend => Verdict::no("Suspended", "the pods are stopped, and no changes are applied"),
        _ if view.cluster_id.is_none() || view.plan.is_closed => {
            Verdict::no("Pending", "following begins when the backup is restored")
        }
        None => Verdict::unreachable(),
        Some(None) => Verdict::no(
            "NotAFollower",
            "this cluster was not created as a follower: create a new one with both spec.follow and spec.bootstrap.recovery",
        ),
        Some(Some(follow)) if follow.is_promoted && !follow.building.is_empty() => Verdict::no(
            "Promoting",
            format!(
                "this cluster takes writes when its constraints are built; it is building {}",
                follow.building
            ),
        ),
        Some(Some(follow)) if follow.is_promoted => {
            let time = time_of(follow.time_ms).map(|time| format!(", of {time}"));
            Verdict::no(
                "Promoted",
                format!(
                    "this cluster takes writes; it has the changes of cluster {} up to timestamp {}{}",
                    follow.source_cluster_id,
                    follow.timestamp,
                    time.unwrap_or_default()
                ),
            )
        }
        Some(Some(follow)) => of_follower(view, spec, follow),
    })
}

fn of_follower(view: &View<'_>, spec: &Follow, follow: &FollowStatus) -> Verdict {
    let (job, source) = (view.cluster.name.follow_job(), &follow.source_cluster_id);
    if let Some(refusal) = &view.applied.follow_job_failure {
        return Verdict::no(REFUSED, refusal);
    }
    let is_close = follow.lag_ms.is_some_and(|lag_ms| lag_ms <= MAX_LAG_MS);
    let seen = view.observed.follow_job.as_ref();
    let before = condition_of(&view.observed.recorded.conditions, ConditionType::Following);
    let failing = failing_job(
        seen,
        before,
        "Check the source, and the address and the Secret in spec.follow",
    );
    if let Some(failing) = failing.filter(|_| spec.promote.is_none() && !is_close) {
        return failing;
    }
    let failure = seen.and_then(|job| job.run.failure());
    match (spec.promote, failure) {
        (Some(_), Some(cause)) => Verdict::no("PromotionFailing", format!("the job {job} is tried again: {cause}")),
        (Some(_), None) if !follow.building.is_empty() => Verdict::no(
            "Promoting",
            format!("the job {job} waits until this cluster has built {}", follow.building),
        ),
        (Some(_), None) => Verdict::no("Promoting", format!("the job {job} promotes this cluster")),
        (None, _) if is_close => Verdict::yes(
            "Following",
            format!(
                "this cluster is at most {} s behind cluster {source}",
                MAX_LAG_MS / 1_000
            ),
        ),
        (None, _) => {
            let state = match follow.lag_ms {
                Some(lag_ms) if lag_ms >= 60_000 => format!("is {} min behind cluster {source}", lag_ms / 60_000),
                Some(_) => format!("is almost a minute behind cluster {source}"),
                None => format!("has not applied any changes of cluster {source} yet"),
            };
            Verdict::no(
                "Lagging",
                format!("this cluster {state}: `kubectl logs job/{job}` shows what it waits for"),
            )
        }
    }
}
