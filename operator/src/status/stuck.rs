//! Troubles that waiting does not end and that the plan does not wait for by name. Each message says what to do.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::SignedDuration;

use super::conditions::listing;
use super::progress::STALLED_AFTER;
use super::verdict::Verdict;
use super::{View, security};
use crate::build;
use crate::crd::{ConditionStatus, ConditionType, MemberState, MemberSummary, OperationType, condition_of};
use crate::observe::Pod;
use crate::plan::{Drift, drift};
use crate::validate::quantity;

const NOT_READY: &str = "NotReady";
/// The first attempts of a founding fail until the names of new pods can be resolved.
const FOUNDING_PATIENCE: SignedDuration = SignedDuration::from_mins(1);
/// A registry may be unreachable for a moment.
const IMAGE_PATIENCE: SignedDuration = SignedDuration::from_mins(2);
/// Members may take this long to start.
const OUTAGE_PATIENCE: SignedDuration = SignedDuration::from_mins(10);

/// Returns the first trouble of any kind.
pub(super) fn any(view: &View<'_>) -> Option<Verdict> {
    old_image(view)
        .or_else(|| of_resources(view))
        .or_else(|| super::changes::cannot_catch_up(view))
        .or_else(|| image(view))
        .or_else(|| security::stuck(view))
        .or_else(|| founding(view))
        .or_else(|| outage(view))
}

pub(super) fn old_image(view: &View<'_>) -> Option<Verdict> {
    let message = build::image::refusal(view.cluster, view.observed)?;
    Some(Verdict::yes("ImageTooOld", message))
}

/// Returns the verdict on a cluster that cannot replace its lost members, because that takes the majority which they were part of.
pub(super) fn lost_majority(view: &View<'_>) -> Option<Verdict> {
    if view.cluster.suspend || view.current().is_some_and(|catalogue| catalogue.leaderless == 0) {
        return None;
    }
    let id = |member: &MemberSummary| u64::try_from(member.member_id?).ok();
    let members = (view.members.iter()).filter(|member| member.state != MemberState::Removed);
    let lost = Vec::from_iter(members.clone().filter(|member| has_lost_disk(view, member)));
    let lost_ids = BTreeSet::from_iter(lost.iter().copied().filter_map(id));
    let catalogue = view.observed.database.catalogue();
    let mut groups = catalogue.map(|known| known.voter_sets.clone()).unwrap_or_default();
    if groups.is_empty() {
        groups.insert(members.filter_map(id).collect());
    }
    let fewest_left = groups
        .iter()
        .map(|voters| (voters.difference(&lost_ids).count(), voters.len()))
        .filter(|(left, all)| left < all && 2 * left <= *all)
        .map(|(left, _)| left)
        .min()?;
    let remedy = if fewest_left == 0 {
        "restore a backup, because some data has no other copy".to_owned()
    } else {
        format!(
            "run `kubectl kotoba rescue {}`, which saves the graph from the remaining disks",
            view.cluster.name.name
        )
    };
    let message = format!(
        "the disks of {} are lost, and without them there is no majority, so no member can be replaced. Put those volumes back. \
         If they are gone for good, {remedy} (docs/lost-cluster.md)",
        listing(lost.iter().map(|member| member.slot.clone()).collect())
    );
    Some(Verdict::yes("MajorityLost", message))
}

/// While no member answers, the state is unknown, but the pod and its claim still tell.
fn has_lost_disk(view: &View<'_>, member: &MemberSummary) -> bool {
    let slot = view.cluster.name.slot_of(&member.slot);
    let is_gone = slot
        .and_then(|slot| view.observed.slots.get(&slot))
        .is_some_and(|seen| {
            let is_stranded = seen.claim.as_ref().is_some_and(|claim| claim.is_stranded);
            (seen.process.identity()).map_or(is_stranded, |identity| identity.membership.is_none())
        });
    member.state == MemberState::Lost || (member.state == MemberState::Unknown && member.member_id.is_some() && is_gone)
}

/// Returns a trouble with the disk or the memory of a pod. Nothing else in the status would name it.
pub(super) fn of_resources(view: &View<'_>) -> Option<Verdict> {
    storage(view).or_else(|| expansion(view)).or_else(|| memory(view))
}

fn expansion(view: &View<'_>) -> Option<Verdict> {
    let failed = super::volumes::sizes(view).filter(|verdict| verdict.reason == "ResizeFailed")?;
    let claims = (0..view.plan.slots).filter_map(|slot| view.observed.claim(slot));
    let smallest = claims
        .filter_map(|claim| claim.capacity.as_deref())
        .min_by_key(|capacity| quantity(capacity).unwrap_or_default() as u64);
    // Without `maxSize`, volumes that have grown before would shrink to their first size.
    let remedy = match smallest.filter(|_| view.cluster.storage_limit.is_some()) {
        Some(size) => format!("Lower spec.storage.maxSize to {size}"),
        None => "Set spec.storage.size back".to_owned(),
    };
    let message = format!(
        "{}. {remedy}, or give each member a new volume with `kubectl kotoba move POD`",
        failed.message
    );
    Some(Verdict::yes(failed.reason, message))
}

pub(super) fn storage(view: &View<'_>) -> Option<Verdict> {
    view.observed.slots.range(..view.plan.slots).find_map(|(slot, seen)| {
        let claim = seen
            .claim
            .as_ref()
            .filter(|claim| !claim.is_unused_leftover && claim.move_cause.is_none())?;
        let message = format!(
            "the claim {} gets no volume: {}. Create that storage class, or correct spec.storage.storageClassName",
            view.cluster.name.claim(*slot),
            claim.unbindable.as_ref()?
        );
        Some(Verdict::yes("StorageClassMissing", message))
    })
}

fn memory(view: &View<'_>) -> Option<Verdict> {
    let (name, pod) = current_pods(view).find(|(_, pod)| pod.is_out_of_memory)?;
    let what_to_do = match pod.compute.limits.get("memory") {
        Some(limit) => format!("raise spec.resources.limits.memory, which is {limit}"),
        None => "its Kubernetes node has too little, so raise spec.resources.requests.memory".to_owned(),
    };
    let message = format!("pod {name} keeps being killed for lack of memory (OOMKilled): {what_to_do}");
    Some(Verdict::yes("OutOfMemory", message))
}

fn image(view: &View<'_>) -> Option<Verdict> {
    let is_late = |pod: &Pod| {
        pod.created
            .is_some_and(|created| view.observed.now.duration_since(created) >= IMAGE_PATIENCE)
    };
    let (name, pod) = current_pods(view).find(|(_, pod)| pod.lacks_image && is_late(pod))?;
    let message = format!(
        "pod {name} gets no image: {}. Correct spec.image, or the images and pull secrets in spec.podTemplate",
        pod.trouble.as_deref().unwrap_or_default()
    );
    Some(Verdict::yes("ImageMissing", message))
}

/// The pods that match the spec. The trouble of an outdated pod may end with that pod.
fn current_pods<'a>(view: &'a View<'_>) -> impl Iterator<Item = (String, &'a Pod)> {
    let is_current = |slot: &u32| !view.applied.set_is_unseen && drift(view.observed, *slot) == Some(Drift::Fits);
    let slots = (0..view.plan.slots).filter(is_current);
    slots.filter_map(|slot| Some((view.cluster.name.pod(slot), view.observed.pod(slot)?)))
}

pub(super) fn founding(view: &View<'_>) -> Option<Verdict> {
    let operation = view.operation.as_ref()?;
    let waited = view.observed.now.duration_since(operation.progressed_at.as_ref()?.0);
    let message = format!(
        "{}. The pods must resolve each other's names and reach each other on port 7600: check the DNS settings in \
         spec.podTemplate, and the network policies of the namespace",
        view.failure()?
    );
    let is_founding = operation.type_ == OperationType::Bootstrap && view.cluster_id.is_none();
    (is_founding && waited >= FOUNDING_PATIENCE).then(|| Verdict::yes("BootstrapFailed", message))
}

/// Returns the advice for a long wait that has no rule of its own. It includes what Kubernetes says about a waiting pod.
fn what_to_check(view: &View<'_>) -> String {
    let advice = format!("`kubectl kotoba explain {}` says what to check", view.cluster.name.name);
    match waiting_pod(view) {
        Some(waiting) => format!("{waiting}. {advice}"),
        None => advice,
    }
}

/// Returns a sentence about the first pod that does not run, with the last words of a member that has failed.
pub(super) fn waiting_pod(view: &View<'_>) -> Option<String> {
    (0..view.plan.slots).find_map(|slot| {
        let trouble = view.observed.pod(slot)?.trouble.as_ref()?;
        Some(format!("Pod {} is not running: {trouble}", view.cluster.name.pod(slot)))
    })
}

/// Adds the advice for a long wait to a message. A pod that the message describes already is not described again.
pub(super) fn with_advice(view: &View<'_>, message: &str) -> String {
    let described = waiting_pod(view).map(|waiting| format!(". {waiting}"));
    let message = described.and_then(|end| message.strip_suffix(&end)).unwrap_or(message);
    format!("{message}. {}", what_to_check(view))
}

/// Returns the verdict on a cluster that stays unready although nothing is being done, for example because a member is down.
pub(super) fn unready(view: &View<'_>, ready: Verdict) -> Option<Verdict> {
    let before = &view.observed.recorded;
    let is_old = |time: &Time| view.observed.now.duration_since(time.0) >= STALLED_AFTER;
    let has_lasted = |type_, status: ConditionStatus| {
        let condition = condition_of(&before.conditions, type_);
        condition
            .is_some_and(|condition| condition.status != status.as_str() && is_old(&condition.last_transition_time))
    };
    // After a suspension or an operation, the wait begins again.
    let was_resumed = condition_of(&before.conditions, ConditionType::Stalled)
        .is_some_and(|stalled| stalled.reason != NOT_READY && !is_old(&stalled.last_transition_time))
        || before.observed_generation != Some(view.cluster.generation);
    let is_idle = view.operation.is_none()
        && has_lasted(ConditionType::Progressing, ConditionStatus::True)
        && view.work_advanced_at().is_none_or(is_old)
        && !view.awaits_automatic_replacement();
    let stays_unready =
        ready.status != ConditionStatus::True && has_lasted(ConditionType::Ready, ConditionStatus::True);
    (is_idle && stays_unready && !was_resumed).then(|| Verdict::yes(NOT_READY, with_advice(view, &ready.message)))
}

/// An operation has its own check for progress.
fn outage(view: &View<'_>) -> Option<Verdict> {
    let mut conditions = view.observed.recorded.conditions.iter();
    let before = conditions.find(|condition| condition.type_ == ConditionType::Available.as_str())?;
    let available = super::conditions::available(view);
    let is_long = view.observed.now.duration_since(before.last_transition_time.0) >= OUTAGE_PATIENCE;
    let was_down = before.status == ConditionStatus::False.as_str();
    let message = format!(
        "the cluster has not served since {}: {}",
        before.last_transition_time.0, available.message
    );
    let is_down = available.status == ConditionStatus::False && view.operation.is_none();
    // `Available` is false during a suspension too, so the pods must have had the same time to start.
    let mut pods = view
        .observed
        .slots
        .values()
        .filter_map(|slot| slot.pod.as_ref()?.created);
    let had_time = pods.any(|created| view.observed.now.duration_since(created) >= OUTAGE_PATIENCE);
    (was_down && is_down && is_long && had_time).then(|| Verdict::yes("NotAvailable", message))
}
