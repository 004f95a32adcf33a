//! Settles the sizes that do not follow from the spec alone: those of the volumes, and those of autoscaled groups of read replicas.
//!
//! This precedes the plan, so that all later steps see one size.

use k8s_openapi::jiff::SignedDuration;

use super::departure::gib;
use super::{founding, sure_catalogue};
use crate::crd::{ConditionType, Health, condition_of};
use crate::observe::{Catalogue, Observed};
use crate::validate::{ValidatedCluster, quantity};

/// A volume grows when less than this share of it is left.
const LEAST_FREE_SHARE: f64 = 0.3;
const GROWTH_FACTOR: f64 = 1.5;
/// The members have reported their new room by this time after an expansion. Some clouds allow only one expansion in six hours.
const ROOM_IS_REPORTED_WITHIN: SignedDuration = SignedDuration::from_secs(30);
const MIB: f64 = (1 << 20) as f64;

/// Returns the cluster with the sizes that it is to have now.
pub fn settle(spec: &ValidatedCluster, observed: &Observed) -> ValidatedCluster {
    let mut cluster = spec.clone();
    if let Some(limit) = &spec.storage_limit {
        cluster.storage_size = grown_size(spec, observed, limit);
    }
    hold_back_shrink(&mut cluster, observed);
    for group in &mut cluster.read_groups {
        if group.inherits_size {
            group.storage_size.clone_from(&cluster.storage_size);
        }
        if let Some(set) = observed.read_replicas.sets.get(&group.object_name) {
            group.replicas = set.replicas.clamp(group.replicas, group.max_replicas);
        }
    }
    cluster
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
    if is_cramped && !cluster.paused && has_expansion_ended(observed) {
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

fn has_expansion_ended(observed: &Observed) -> bool {
    condition_of(&observed.recorded.conditions, ConditionType::VolumesHealthy).is_some_and(|healthy| {
        let lasted = observed.now.duration_since(healthy.last_transition_time.0);
        !healthy.reason.starts_with("Resiz") && lasted >= ROOM_IS_REPORTED_WITHIN
    })
}

/// Keeps the present size until all members are known to fill at most half of the smaller one.
fn hold_back_shrink(cluster: &mut ValidatedCluster, observed: &Observed) {
    let present = observed.stateful_set.as_ref().and_then(|set| set.claim_size.as_ref());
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
        None if !members.is_empty() && members.iter().all(|member| member.health == Health::Alive) => return,
        None => {}
    }
    cluster.storage_size.clone_from(present);
}

fn bytes(size: &str) -> f64 {
    quantity(size).unwrap_or_default()
}
