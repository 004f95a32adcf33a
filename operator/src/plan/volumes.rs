//! Disks that grow: the claims first, whatever else is going on, because a full disk does not wait; then the template of
//! new ones, which Kubernetes does not let anyone change: the StatefulSet is made anew around its pods.

use k8s_openapi::jiff::SignedDuration;

use super::storage::{MoveMark, Storage, StorageEdit};
use super::{Activity, ClaimStep, Next, PodStep, SetStep, Step, has_foreign_disks};
use crate::names::DATA_VOLUME;
use crate::observe::{Claim, MoveCause, Observed, Slot, StatefulSet, has_few_copies};
use crate::validate::{ValidatedCluster, quantity};

/// Pods and claims are read separately, so a new pod may be seen before its claim.
const CLAIM_APPEARS_WITHIN: SignedDuration = SignedDuration::from_secs(5);

/// A claim that is to ask for more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimGrowth {
    pub slot: u32,
    pub uid: String,
    pub size: String,
}

pub(super) fn edit<'a>(cluster: &'a ValidatedCluster, observed: &'a Observed) -> StorageEdit<'a> {
    let wanted = Storage {
        size: &cluster.storage_size,
        class: cluster.storage_class.as_deref(),
    };
    let template = observed.stateful_set.as_ref().and_then(|set| {
        Some(Storage {
            size: set.claim_size.as_ref()?,
            class: set.claim_class.as_deref(),
        })
    });
    StorageEdit {
        wanted,
        template: template.unwrap_or(wanted),
        default_classes: &observed.default_classes,
    }
}

pub(super) fn move_marks(cluster: &ValidatedCluster, observed: &Observed) -> Vec<MoveMark> {
    let edit = edit(cluster, observed);
    let mark = |(slot, seen): (&u32, &Slot)| {
        let claim = seen.claim.as_ref()?;
        let mark = edit.mark(cluster.name.claim(*slot), claim)?;
        // The node of a claim is looked at only through its pod.
        let is_node_unknown = seen.pod.is_none() && claim.move_cause == Some(MoveCause::Node);
        (mark.cause.is_some() || !is_node_unknown).then_some(mark)
    };
    observed.slots.iter().filter_map(mark).collect()
}

/// Returns the wanted slots whose volumes are to be replaced.
pub fn to_be_moved(cluster: &ValidatedCluster, observed: &Observed) -> Vec<u32> {
    let edit = edit(cluster, observed);
    let is_marked = |slot: &u32| observed.claim(*slot).is_some_and(|claim| edit.cause(claim).is_some());
    (0..cluster.replicas).filter(is_marked).collect()
}

/// Returns the StatefulSet if it would create claims that have to be replaced at once, or that lack labels.
pub(super) fn outdated_set<'a>(cluster: &ValidatedCluster, observed: &'a Observed) -> Option<&'a StatefulSet> {
    let claims = (0..cluster.replicas).filter_map(|slot| observed.claim(slot));
    let set = observed.stateful_set.as_ref()?;
    let metadata = set.claim_metadata.as_ref();
    let lacks_metadata = metadata.is_some_and(|metadata| !metadata.contains(&cluster.common_claim_metadata()));
    (lacks_metadata || edit(cluster, observed).needs_template(claims)).then_some(set)
}

pub(super) fn unlabelled_claims(cluster: &ValidatedCluster, observed: &Observed) -> Vec<String> {
    let of_members = observed
        .slots
        .iter()
        .map(|(slot, seen)| (cluster.name.pod(*slot), seen));
    let of_read_replicas = observed
        .read_replicas
        .slots
        .iter()
        .map(|(pod, seen)| (pod.clone(), seen));
    of_members
        .chain(of_read_replicas)
        .filter(|(_, seen)| {
            seen.claim
                .as_ref()
                .is_some_and(|claim| claim.lacks_metadata && !claim.deleting)
        })
        .map(|(pod, _)| format!("{DATA_VOLUME}-{pod}"))
        .collect()
}

/// Returns the pods whose volumes Karpenter would delete with their nodes. It ignores the node affinity of local volumes.
pub(super) fn unprotected_pods(observed: &Observed) -> Vec<PodStep> {
    let pods = (observed.slots.iter()).filter_map(|(slot, seen)| Some((*slot, seen.pod.as_ref()?)));
    pods.filter(|(_, pod)| pod.lacks_protection && !pod.deleting)
        .map(|(slot, pod)| PodStep {
            slot,
            uid: pod.uid.clone(),
        })
        .collect()
}

/// Returns the pods that were evicted from a marked node although no other member can take over their copies.
///
/// That happens if the node was drained before it was marked. Their members can move only after they have run there again.
pub(super) fn returning_pods(cluster: &ValidatedCluster, observed: &Observed) -> Vec<PodStep> {
    let returning = |(slot, seen): (&u32, &Slot)| {
        let pod = seen.pod.as_ref().filter(|pod| pod.host.is_none() && !pod.deleting)?;
        let claim = seen.claim.as_ref().filter(|claim| claim.node_removal.is_some())?;
        let member_id = claim.disk.as_ref()?.member_id?;
        let was_removed = (observed.database.catalogue()).is_some_and(|catalogue| catalogue.was_removed(member_id));
        (!was_removed).then(|| PodStep {
            slot: *slot,
            uid: pod.uid.clone(),
        })
    };
    let slots = observed
        .slots
        .iter()
        .filter(|_| has_few_copies(cluster, &observed.recorded));
    slots.filter_map(returning).collect()
}

/// Claims that ask for less than is wanted, and are not about to be replaced.
pub(super) fn growth(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Vec<ClaimGrowth> {
    let wanted = quantity(&cluster.storage_size);
    let claims = observed.slots.range(..slots);
    claims
        .filter_map(|(slot, seen)| Some((slot, seen.claim.as_ref()?)))
        .filter(|(_, claim)| !claim.deleting && quantity(&claim.size) < wanted)
        .filter(|(_, claim)| edit(cluster, observed).cause(claim).is_none())
        .map(|(slot, claim)| ClaimGrowth {
            slot: *slot,
            uid: claim.uid.clone(),
            size: cluster.storage_size.clone(),
        })
        .collect()
}

/// The StatefulSet is made anew when every claim there is asks for the new size, so that new ones do as well.
pub(super) fn template(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Option<Next> {
    let set = observed.stateful_set.as_ref()?;
    let asked = set.claim_size.as_ref().map(|size| quantity(size));
    let is_smaller = asked.is_some_and(|asked| asked < quantity(&cluster.storage_size));
    let step = Step::RecreateStatefulSet(SetStep { uid: set.uid.clone() });
    (is_smaller && growth(cluster, observed, slots).is_empty()).then(|| Next::step(Activity::ResizingVolumes, step))
}

/// Makes sure that new pods get the wanted volumes. None of these steps touches data, so they need no word of the database.
pub(super) fn prepare(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Option<Next> {
    let step = outdated_set(cluster, observed)
        .map(|set| Step::RecreateStatefulSet(SetStep { uid: set.uid.clone() }))
        .or_else(|| wrong_unused_claim(cluster, observed, slots).map(Step::DeleteClaim))
        .or_else(|| {
            (0..slots)
                .find_map(|slot| pod_without_claim(observed, slot))
                .map(Step::DeletePod)
        })?;
    let activity = match observed.recorded.cluster_id {
        None => Activity::Bootstrapping,
        Some(_) => Activity::ScalingOut,
    };
    (!has_foreign_disks(observed)).then(|| Next::step(activity, step))
}

/// Finds a claim without a volume that an edit has outdated, or that an earlier cluster of this name left in a wrong class.
fn wrong_unused_claim(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Option<ClaimStep> {
    observed.slots.iter().find_map(|(slot, seen)| {
        let claim: &Claim = seen.claim.as_ref().filter(|claim| !claim.deleting)?;
        let has_other_class = cluster.storage_class.is_some() && claim.storage_class != cluster.storage_class;
        let is_wrong_leftover =
            *slot < slots && claim.is_unused_leftover && (has_other_class || claim.unbindable.is_some());
        let is_outdated = claim.is_unused && claim.move_cause.is_some();
        (is_wrong_leftover || is_outdated).then(|| ClaimStep::of(*slot, claim))
    })
}

/// The controller of a StatefulSet does not watch claims. It creates a missing one only when something happens to the pod.
fn pod_without_claim(observed: &Observed, slot: u32) -> Option<PodStep> {
    let pod = observed.pod(slot).filter(|pod| pod.host.is_none() && !pod.deleting)?;
    // After a stranded claim was deleted, the scheduler may repeat its former verdict for minutes.
    let waits_for_claim =
        pod.trouble.as_ref()?.to_lowercase().contains("persistentvolumeclaim") || !observed.recorded.leaving.is_empty();
    let has_waited = observed.now.duration_since(pod.created?) >= CLAIM_APPEARS_WITHIN;
    (observed.claim(slot).is_none() && waits_for_claim && has_waited).then(|| PodStep {
        slot,
        uid: pod.uid.clone(),
    })
}
