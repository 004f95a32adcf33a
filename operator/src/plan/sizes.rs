//! Settles the sizes that do not follow from the spec alone: those of the volumes, and those of autoscaled groups of read replicas.
//!
//! This precedes the plan, so that all later steps see one size.

use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::departure::gib;
use super::{founding, sure_catalogue};
use crate::crd::Health;
use crate::observe::{Catalogue, Claim, Member, Observed};
use crate::validate::{ReadGroup, ValidatedCluster, quantity};

/// A volume grows when less than this share of it is left.
const LEAST_FREE_SHARE: f64 = 0.3;
const GROWTH_FACTOR: f64 = 1.5;
/// The members have reported their new room by this time after an expansion.
const ROOM_IS_REPORTED_WITHIN: SignedDuration = SignedDuration::from_secs(30);
const MIB: f64 = (1 << 20) as f64;

/// Returns the cluster with the sizes that it is to have now.
pub(super) fn settle(spec: &ValidatedCluster, observed: &Observed) -> ValidatedCluster {
    let mut cluster = spec.clone();
    if let Some(limit) = &spec.storage_limit {
        cluster.storage_size = grown_size(spec, observed, limit);
    }
    hold_back_shrink(&mut cluster, observed);
    for group in &mut cluster.read_groups {
        if group.inherits_size {
            group.storage_size.clone_from(&cluster.storage_size);
        }
        group.replicas = present_replicas(group, observed).clamp(group.replicas, group.max_replicas);
    }
    cluster
}

/// The pods tell what an autoscaler has asked for while their StatefulSet is being created again.
fn present_replicas(group: &ReadGroup, observed: &Observed) -> u32 {
    let seen = &observed.read_replicas;
    if let Some(set) = seen.sets.get(&group.object_name) {
        return set.replicas;
    }
    let runs = |slot: &u32| {
        let slot = seen.slots.get(&format!("{}-{slot}", group.object_name));
        slot.and_then(|slot| slot.pod.as_ref()).is_some_and(|pod| !pod.deleting)
    };
    (0..group.max_replicas).rfind(runs).map_or(0, |slot| slot + 1)
}

/// The claims count beside the status, so that the reached size survives the loss of the resource.
fn grown_size(cluster: &ValidatedCluster, observed: &Observed, limit: &str) -> String {
    let of_claims = (0..cluster.replicas).filter_map(|slot| Some(&observed.claim(slot)?.size));
    let of_set = observed.stateful_set.as_ref().and_then(|set| set.claim_size.as_ref());
    let known = of_claims.chain(of_set).chain(&observed.recorded.storage_size);
    let larger = |size: String, other: &String| {
        if bytes(other) > bytes(&size) {
            other.clone()
        } else {
            size
        }
    };
    let mut size = known.fold(cluster.storage_size.clone(), larger);
    let is_cramped = sure_catalogue(cluster, observed).is_some_and(|catalogue| needs_room(catalogue, &size));
    if is_cramped && !cluster.paused && has_expansion_ended(cluster, observed, &size) {
        size = format!("{}Mi", (bytes(&size) * GROWTH_FACTOR / MIB).ceil());
    }
    if bytes(&size) > bytes(limit) {
        limit.to_owned()
    } else {
        size
    }
}

/// Returns whether volumes of this size should grow. A member reports no room if it is full, or if its room is not known.
pub fn needs_room(catalogue: &Catalogue, size: &str) -> bool {
    let least_bytes = (bytes(size) * LEAST_FREE_SHARE) as u64;
    let mut members = catalogue.members.iter();
    catalogue.growth.lacks_disk_room
        || members.any(|member| member.disk_full || (1..least_bytes).contains(&member.room_bytes))
}

fn has_expansion_ended(cluster: &ValidatedCluster, observed: &Observed, size: &str) -> bool {
    size_reached_at(cluster, observed, size)
        .is_some_and(|reached| observed.now.duration_since(reached) >= ROOM_IS_REPORTED_WITHIN)
}

/// Returns since when all volumes have had this size. It is none while one of them is smaller.
pub fn size_reached_at(cluster: &ValidatedCluster, observed: &Observed, size: &str) -> Option<Timestamp> {
    let has_size = |claim: &Claim| {
        let capacity = claim.capacity.as_ref().unwrap_or(&claim.size);
        claim.resizing.is_none() && bytes(&claim.size).min(bytes(capacity)) >= bytes(size)
    };
    let mut claims = (0..cluster.replicas).filter_map(|slot| observed.claim(slot));
    let recorded = &observed.recorded;
    let is_recorded_size = recorded.storage_size.as_deref().map(bytes) == Some(bytes(size));
    let since = recorded.storage_size_since.as_ref().filter(|_| is_recorded_size);
    claims.all(has_size).then(|| since.map_or(observed.now, |time| time.0))
}

/// Keeps the present size until all members are known to fill at most half of the smaller one.
fn hold_back_shrink(cluster: &mut ValidatedCluster, observed: &Observed) {
    // The StatefulSet is missing for a moment whenever its claim template is replaced.
    let of_set = observed.stateful_set.as_ref().and_then(|set| set.claim_size.as_ref());
    let present = of_set.or(observed.recorded.storage_size.as_ref());
    let Some(present) = present.filter(|present| bytes(present) > bytes(&cluster.storage_size)) else {
        return;
    };
    if cluster.forces_shrink || founding::has_not_begun(observed) {
        return;
    }
    let members = sure_catalogue(cluster, observed).map_or(&[][..], |catalogue| &catalogue.members);
    let fullest = members.iter().max_by_key(|member| member.data_bytes);
    match fullest.filter(|member| 2.0 * member.data_bytes as f64 > bytes(&cluster.storage_size)) {
        Some(member) => {
            cluster.refused_shrink = Some(format!(
                "{} holds {}, so a volume of {} would be more than half full. The volumes keep their size of {present}: raise \
                 spec.storage.{}, or set spec.storage.forceShrink to true",
                member.name,
                gib(member.data_bytes),
                cluster.storage_size,
                if cluster.storage_limit.is_some() {
                    "maxSize"
                } else {
                    "size"
                }
            ));
        }
        None if fullest.is_some_and(|fullest| members.iter().all(|member| has_reported(member, fullest))) => return,
        None => {}
    }
    cluster.storage_size.clone_from(present);
}

/// A member that has not answered just now has a size of 0. So have all members of a release that reports no sizes.
fn has_reported(member: &Member, fullest: &Member) -> bool {
    member.health == Health::Alive && (member.data_bytes > 0 || member.replicas == 0 || fullest.data_bytes == 0)
}

fn bytes(size: &str) -> f64 {
    quantity(size).unwrap_or_default()
}
