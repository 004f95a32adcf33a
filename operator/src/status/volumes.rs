//! Whether the volumes are there, are those they should be, and have the size that is wanted.

use super::View;
use super::conditions::listing;
use super::verdict::Verdict;
use crate::crd::MemberState;
use crate::observe::Claim;
use crate::plan::{Predicate, needs_room, to_be_moved};
use crate::validate::quantity;

/// The words, in lower case, by which providers refuse an expansion that follows the last one too soon. Kubernetes reports that
/// like any other error, and keeps trying. Amazon EBS, for example, makes a volume wait for hours.
const WAITING_TIME_WORDS: [&str; 5] = [
    "rateexceeded",
    "rate limit",
    "ratelimit",
    "requestlimitexceeded",
    "optimizing",
];

pub(super) fn healthy(view: &View<'_>) -> Verdict {
    if view.observed.stateful_set.is_none() {
        return Verdict::unknown("NotObserved", "no volume is claimed yet");
    }
    if let Some(lost) = super::stuck::lost_majority(view) {
        return Verdict::no("LostVolume", lost.message);
    }
    if let Some(lost) = view.members.iter().find(|member| member.state == MemberState::Lost) {
        let what_to_do = view.waits_for(Predicate::LostVolume).map_or_else(
            || format!("pod {} has lost the disk of its member", lost.slot),
            str::to_owned,
        );
        return Verdict::no("LostVolume", what_to_do);
    }
    if let Some(stuck) = super::stuck::storage(view) {
        return Verdict::no("Unbound", stuck.message);
    }
    let unbound = claims_with(view, |claim| claim.is_none_or(|claim| !claim.bound));
    if !unbound.is_empty() {
        return Verdict::no("Unbound", format!("the claims {} have no volume", listing(unbound)));
    }
    sizes(view)
        .or_else(|| other_class(view))
        .or_else(|| limit_reached(view))
        .unwrap_or_else(|| Verdict::yes("Ok", "all volumes are bound at their size"))
}

fn limit_reached(view: &View<'_>) -> Option<Verdict> {
    let size = &view.cluster.storage_size;
    let limit = view
        .cluster
        .storage_limit
        .as_ref()
        .filter(|limit| quantity(limit) <= quantity(size))?;
    let message = format!("the volumes are filling up, and cannot grow beyond {limit}: raise spec.storage.maxSize");
    needs_room(view.current()?, size).then(|| Verdict::no("LimitReached", message))
}

/// Only an edit moves members, so a resource that was created over old disks can name a class that they do not have.
fn other_class(view: &View<'_>) -> Option<Verdict> {
    let wanted = view.cluster.storage_class.as_ref()?;
    let others = claims_with(view, |claim| {
        claim.is_some_and(|claim| claim.storage_class.as_ref() != Some(wanted))
    });
    (!others.is_empty()).then(|| {
        let message = format!(
            "the claims {} are not of the class {wanted}: give each member a new volume with `kubectl kotoba move POD`",
            listing(others)
        );
        Verdict::no("OtherClass", message)
    })
}

/// What is wrong with the sizes of the volumes; none where they are as wanted.
pub(super) fn sizes(view: &View<'_>) -> Option<Verdict> {
    let moving = to_be_moved(view.cluster, view.observed);
    if !moving.is_empty() {
        let pods = listing(moving.into_iter().map(|slot| view.cluster.name.pod(slot)).collect());
        return Some(Verdict::no(
            "Moving",
            format!("these members are moved to new volumes, one at a time: {pods}"),
        ));
    }
    if let Some(refusal) = view.applied.growth_refusals.first() {
        return Some(Verdict::no("ResizeFailed", refusal.clone()));
    }
    let wanted = quantity(&view.cluster.storage_size);
    let told = (0..view.plan.slots).find_map(|slot| {
        let claim = view.observed.slots.get(&slot)?.claim.as_ref()?;
        Some((view.cluster.name.claim(slot), claim.resizing.clone()?))
    });
    if let Some((claim, told)) = told {
        let in_lower_case = told.to_lowercase();
        if WAITING_TIME_WORDS.iter().any(|word| in_lower_case.contains(word)) {
            let message = format!(
                "{claim} grows when the provider's waiting time between two expansions is over; Kubernetes keeps trying: {told}"
            );
            return Some(Verdict::no("ResizeDeferred", message));
        }
        let reason = match told.as_str() {
            told if told.starts_with("FileSystemResizePending") => "ResizeNeedsPod",
            told if told.contains("ResizeError") => "ResizeFailed",
            _ => "Resizing",
        };
        return Some(Verdict::no(reason, format!("{claim}: {told}")));
    }
    let is_below = |size: &str| quantity(size) < wanted;
    let growing = claims_with(view, |claim| {
        claim.is_some_and(|claim| is_below(&claim.size) || claim.capacity.as_deref().is_some_and(is_below))
    });
    if !growing.is_empty() {
        let (growing, size) = (listing(growing), &view.cluster.storage_size);
        return Some(Verdict::no("Resizing", format!("the claims {growing} grow to {size}")));
    }
    let larger = claims_with(view, |claim| claim.is_some_and(|claim| quantity(&claim.size) > wanted));
    (!larger.is_empty()).then(|| {
        let message = format!(
            "the claims {} ask for more than {}, and a disk cannot be made smaller: raise spec.storage.size, or give each \
             member a new volume with `kubectl kotoba move POD`",
            listing(larger),
            view.cluster.storage_size
        );
        Verdict::no("ShrinkRefused", message)
    })
}

fn claims_with(view: &View<'_>, picks: impl Fn(Option<&Claim>) -> bool) -> Vec<String> {
    let claim = |slot: &u32| view.observed.slots.get(slot).and_then(|slot| slot.claim.as_ref());
    let slots = (0..view.plan.slots).filter(|slot| picks(claim(slot)));
    slots.map(|slot| view.cluster.name.claim(slot)).collect()
}
