//! Before the cluster id is latched: open the data that is on the disks, or found the database, once, where all are empty.
//!
//! A resource made again under its name finds the disks it left, as the pods of a StatefulSet do. Its author wants their data:
//! to start empty is to delete the claims.
//!
//! The database is never left to found itself: a seed that decides by "my disk is empty" founds a second
//! cluster when its volume is lost (openraft#1535, bitnami/charts#901).

use super::growth::{copied_disk, identity_conflict};
use super::{Activity, BootstrapStep, Candidate, Next, Predicate, Step, candidate, closing, regions, scale};
use crate::observe::{Claim, Observed, Process};
use crate::validate::ValidatedCluster;

/// The pod that is asked. Any would do; a fixed one makes a repeated call reach the same process.
const SEED_SLOT: u32 = 0;

pub(super) fn next(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Next {
    if let Some(wait) = copied_disk(cluster, observed) {
        return founding_held(wait);
    }
    let mut on_disks = observed.clusters_on_disks().into_iter();
    match (on_disks.next(), on_disks.next()) {
        (None, _) => found_when_all_answer(cluster, observed, slots),
        (Some((cluster_id, _)), None) if cluster_id == cluster.uid && may_be_cut_short(cluster, observed) => {
            found_when_all_answer(cluster, observed, slots)
        }
        (Some((cluster_id, _)), None) => open(cluster, observed, cluster_id, slots),
        (Some(one), Some(other)) => two_clusters(cluster, one, other),
    }
}

/// The seed gives the other first members their identities before it takes its own, so their disks prove no founding: it may
/// have reached only some, and has to be asked again. Its disk tells that, whichever pod has it. Another empty disk in its
/// slot may follow one that was lost after the founding.
fn may_be_cut_short(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let is_seed_without_identity = match observed.process(SEED_SLOT).identity() {
        Some(seed) => seed.membership.is_none() && is_seed_recorded(cluster, observed),
        None => founding_began(cluster, observed),
    };
    is_seed_without_identity && !observed.identities().any(|(_, identity)| identity.ready)
}

/// An earlier operator recorded only the pod of the seed.
fn is_seed_recorded(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let record = observed.recorded.bootstrap.as_ref();
    let Some(record) = record.filter(|record| record.cluster_id == cluster.uid) else {
        return false;
    };
    match (&record.seed_disk_id, observed.process(SEED_SLOT).identity()) {
        (Some(disk_id), Some(seed)) => *disk_id == seed.disk_id,
        _ => observed
            .pod(SEED_SLOT)
            .is_some_and(|pod| pod.uid == record.seed_pod_uid),
    }
}

/// The same wait, as what the founding is at.
fn founding_held(wait: Next) -> Next {
    Next {
        activity: Activity::Bootstrapping,
        ..wait
    }
}

/// Slots up to the last disk that is known to have been a member's, where such disks are opened again: the data may have had
/// more members than are wanted now.
pub(super) fn kept_slots(observed: &Observed) -> u32 {
    if observed.recorded.cluster_id.is_some() || observed.clusters_on_disks().is_empty() {
        return 0;
    }
    let was_used = |claim: &Claim| claim.disk.as_ref().is_some_and(|disk| disk.member_id.is_some());
    let mut kept = observed.slots.iter().rev();
    let last = kept.find(|(_, seen)| seen.claim.as_ref().is_some_and(was_used));
    last.map_or(0, |(slot, _)| slot + 1)
}

/// No founding was asked for and no disk is known to hold a member: pods may go, for example those that found no place.
pub(super) fn has_not_begun(observed: &Observed) -> bool {
    let mut noted = observed
        .slots
        .values()
        .filter_map(|seen| seen.claim.as_ref()?.disk.as_ref());
    observed.recorded.cluster_id.is_none()
        && observed.recorded.bootstrap.is_none()
        && observed.clusters_on_disks().is_empty()
        && noted.all(|disk| disk.member_id.is_none())
}

/// The members have started by themselves. Whose they are is written down for good, so every disk has its say first; only of a
/// founding that this resource began it is known already.
fn open(cluster: &ValidatedCluster, observed: &Observed, cluster_id: &str, slots: u32) -> Next {
    if let Some(conflict) = identity_conflict(cluster, observed, cluster_id) {
        return founding_held(conflict);
    }
    let silent = (0..slots).filter(|slot| observed.process(*slot).identity().is_none());
    let silent: Vec<String> = silent
        .map(|slot| format!("{} {}", cluster.name.pod(slot), why_missing(observed, slot)))
        .collect();
    if silent.is_empty() || (cluster_id == cluster.uid && founding_began(cluster, observed)) {
        return closing::before_opening(cluster, observed).unwrap_or_else(|| Next {
            activity: Activity::Bootstrapping,
            step: None,
            waits: None,
            latch: Some(cluster_id.to_owned()),
        });
    }
    let message = format!(
        "the disks hold the data of cluster {cluster_id}, which is opened when all {slots} pods answer: {}. If a disk is lost for \
         good, delete its claim and then the pod; to start empty, delete this cluster and all its volume claims",
        silent.join("; ")
    );
    Next::wait(Activity::Bootstrapping, Predicate::PodsStarting, message)
}

pub(super) fn founding_began(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let record = observed.recorded.bootstrap.as_ref();
    record.is_some_and(|record| record.cluster_id == cluster.uid)
}

fn two_clusters(cluster: &ValidatedCluster, (one, slot): (&str, u32), (other, other_slot): (&str, u32)) -> Next {
    let (pod, other_pod) = (cluster.name.pod(slot), cluster.name.pod(other_slot));
    let message = format!(
        "the disk of pod {pod} holds a member of cluster {one}, and that of pod {other_pod} one of cluster {other}: to open \
         either, delete the volume claims of the other's disks and then their pods; to start empty, delete this cluster and all \
         its volume claims"
    );
    Next::wait(Activity::Bootstrapping, Predicate::ForeignData, message)
}

fn found_when_all_answer(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Next {
    match first_members(cluster, observed, slots) {
        Ok(members) => closing::before_founding(cluster, observed).unwrap_or_else(|| found(cluster, observed, members)),
        Err(missing) => Next::wait(
            Activity::Bootstrapping,
            Predicate::PodsStarting,
            format!(
                "the database is founded when all {slots} pods answer: {}{}",
                missing.join("; "),
                regions::founding_advice(cluster, observed)
            ),
        ),
    }
}

/// Every slot as a first member, so that the first membership already has its full voter set; or the slots that are missing.
fn first_members(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> Result<Vec<Candidate>, Vec<String>> {
    let mut members = Vec::new();
    let mut missing = Vec::new();
    for slot in 0..slots {
        match candidate(cluster, observed, slot) {
            Some(member) => members.push(member),
            None => missing.push(format!("{} {}", cluster.name.pod(slot), why_missing(observed, slot))),
        }
    }
    if missing.is_empty() { Ok(members) } else { Err(missing) }
}

fn why_missing(observed: &Observed, slot: u32) -> &str {
    match observed.process(slot) {
        Process::NoPod => "has no pod yet",
        Process::Silent(why) => why,
        Process::Answered(_) => "has no Kubernetes node that could be read",
    }
}

fn found(cluster: &ValidatedCluster, observed: &Observed, members: Vec<Candidate>) -> Next {
    let seed_pod_uid = observed
        .pod(SEED_SLOT)
        .map(|pod| pod.uid.clone())
        .expect("every slot is a candidate, and a candidate has a pod");
    let step = BootstrapStep {
        cluster_id: cluster.uid.clone(),
        seed_slot: SEED_SLOT,
        seed_pod_uid,
        seed_disk_id: members[SEED_SLOT as usize].disk_id.clone(),
        recorded: is_seed_recorded(cluster, observed),
        members,
        replication_factor: scale::first_factor(cluster),
        partition_count: scale::first_partition_count(cluster),
    };
    Next::step(Activity::Bootstrapping, Step::Bootstrap(step))
}
