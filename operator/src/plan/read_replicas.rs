//! What to do for the read replicas. None of these changes can harm the database, so a pass makes all of them, beside its step.

use super::storage::{MoveMark, Storage, StorageEdit};
use super::{Candidate, sure_catalogue, to_be_moved};
use crate::crd::{Metadata, ReplacementMode};
use crate::names::{CLIENT_PORT, DATA_VOLUME, PEER_PORT};
use crate::observe::{Catalogue, Observed, ReadReplica, Slot};
use crate::validate::{ReadGroup, ValidatedCluster, quantity};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadReplicaPlan {
    /// The StatefulSets and Services are made to match the spec.
    pub applies_objects: bool,
    pub changes: Vec<ReadReplicaChange>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum ReadReplicaChange {
    /// The member's pod is not wanted any more, or has another disk.
    Remove {
        member_id: u64,
    },
    Join(Candidate),
    /// The pod has a disk that cannot be used, or is to be replaced. The claim and the pod are deleted, and come back empty.
    Renew {
        pod: String,
        pod_uid: Option<String>,
        claim_uid: String,
    },
    Enlarge {
        pod: String,
        size: String,
    },
    Mark(MoveMark),
    /// The StatefulSet is deleted without its pods, so that it is created again with another claim template.
    RecreateSet {
        name: String,
        uid: String,
    },
}

/// `is_held` tells that no object may change, and `is_closed` that a backup is being restored.
pub(super) fn plan(cluster: &ValidatedCluster, observed: &Observed, is_held: bool, is_closed: bool) -> ReadReplicaPlan {
    let is_open = observed.recorded.cluster_id.is_some() && !is_closed;
    let applies_objects = is_open && !is_held && observed.read_replicas.taken_names.is_empty();
    let mut changes = Vec::new();
    if let Some(catalogue) = sure_catalogue(cluster, observed).filter(|_| applies_objects && !cluster.suspend) {
        // An address is free for a new disk only after its former member is removed.
        let obsolete = catalogue
            .read_replicas
            .iter()
            .filter(|replica| is_obsolete(cluster, observed, replica));
        changes.extend(obsolete.map(|replica| ReadReplicaChange::Remove {
            member_id: replica.member.id,
        }));
        for group in &cluster.read_groups {
            for pod in group.pods() {
                if let Some(slot) = observed.read_replicas.slots.get(&pod) {
                    changes.extend(join_or_renew(cluster, catalogue, group, &pod, slot));
                }
            }
            changes.extend(change_volumes(cluster, observed, group));
        }
    }
    ReadReplicaPlan {
        applies_objects,
        changes,
    }
}

/// A read replica that someone else has started, at an address of its own, is left alone.
fn is_obsolete(cluster: &ValidatedCluster, observed: &Observed, replica: &ReadReplica) -> bool {
    let pod = &replica.member.name;
    if replica.peer_address != cluster.name.read_replica_address(pod, PEER_PORT) {
        return false;
    }
    let is_wanted = cluster
        .read_groups
        .iter()
        .flat_map(ReadGroup::pods)
        .any(|wanted| wanted == *pod);
    let slot = observed.read_replicas.slots.get(pod);
    let identity = slot.and_then(|slot| slot.process.identity());
    !is_wanted || identity.is_some_and(|identity| identity.disk_id != replica.member.disk_id)
}

fn join_or_renew(
    cluster: &ValidatedCluster,
    catalogue: &Catalogue,
    group: &ReadGroup,
    name: &str,
    slot: &Slot,
) -> Option<ReadReplicaChange> {
    let (identity, pod) = (slot.process.identity()?, slot.pod.as_ref().filter(|pod| !pod.deleting)?);
    let was_removed = catalogue
        .removed
        .iter()
        .any(|member| member.disk_id == identity.disk_id);
    if was_removed || identity.is_foreign_to(&catalogue.cluster_id) || identity.refused.is_some() {
        return Some(ReadReplicaChange::Renew {
            pod: name.to_owned(),
            pod_uid: Some(pod.uid.clone()),
            claim_uid: slot.claim.as_ref()?.uid.clone(),
        });
    }
    let mut listed = catalogue.read_replicas.iter();
    if !catalogue.can_scale || listed.any(|replica| replica.member.disk_id == identity.disk_id) {
        return None;
    }
    let zone = pod.zone.clone()?;
    Some(ReadReplicaChange::Join(Candidate {
        name: name.to_owned(),
        peer_address: cluster.name.read_replica_address(name, PEER_PORT),
        client_address: cluster.name.read_replica_address(name, CLIENT_PORT),
        // In a cluster with regions, the zone of a pod already begins with the region of its Kubernetes node.
        zone: match group.region.as_ref().filter(|_| cluster.topology.regions.is_empty()) {
            Some(region) => format!("{region}/{zone}"),
            None => zone,
        },
        disk_id: identity.disk_id.clone(),
        version: identity.version.clone(),
    }))
}

fn change_volumes(cluster: &ValidatedCluster, observed: &Observed, group: &ReadGroup) -> Vec<ReadReplicaChange> {
    let Some(set) = observed.read_replicas.sets.get(&group.object_name) else {
        return Vec::new();
    };
    let edit = StorageEdit {
        wanted: Storage {
            size: &group.storage_size,
            class: group.storage_class.as_deref(),
        },
        template: Storage {
            size: set.claim_size.as_ref().unwrap_or(&group.storage_size),
            class: set.claim_class.as_deref(),
        },
        default_classes: &observed.default_classes,
    };
    let claimed = Vec::from_iter(group.pods().filter_map(|pod| {
        let slot = observed.read_replicas.slots.get(&pod)?;
        Some((pod, slot, slot.claim.as_ref()?))
    }));
    let marks = claimed
        .iter()
        .filter_map(|(pod, _, claim)| edit.mark(format!("{DATA_VOLUME}-{pod}"), claim));
    let marks = Vec::from_iter(marks.map(ReadReplicaChange::Mark));
    if !marks.is_empty() {
        return marks;
    }
    let mut templates = set.claim_templates.iter().flatten();
    let lacks_metadata =
        templates.any(|template| !Metadata::of(&template.metadata).contains(&cluster.common_claim_metadata()));
    if lacks_metadata || edit.needs_template(claimed.iter().map(|(_, _, claim)| *claim)) {
        return vec![ReadReplicaChange::RecreateSet {
            name: group.object_name.clone(),
            uid: set.uid.clone(),
        }];
    }
    // A class that the group inherits is tried by the voting members first.
    let mut may_stop_one = !is_waiting(cluster, observed) && to_be_moved(cluster, observed).is_empty();
    let mut changes = Vec::new();
    for (pod, slot, claim) in claimed {
        let is_lost = claim.is_stranded && cluster.replacement.mode == ReplacementMode::Automatic;
        if claim.move_cause.is_none() && !is_lost {
            changes.extend(enlarge(group, &pod, slot));
        } else if may_stop_one || slot.pod.as_ref().is_none_or(|pod| !pod.ready) {
            may_stop_one = false;
            changes.push(ReadReplicaChange::Renew {
                pod,
                pod_uid: slot.pod.as_ref().map(|pod| pod.uid.clone()),
                claim_uid: claim.uid.clone(),
            });
        }
    }
    changes
}

fn enlarge(group: &ReadGroup, pod: &str, slot: &Slot) -> Option<ReadReplicaChange> {
    let claim = slot.claim.as_ref().filter(|claim| claim.bound && !claim.deleting)?;
    (quantity(&claim.size) < quantity(&group.storage_size)).then(|| ReadReplicaChange::Enlarge {
        pod: pod.to_owned(),
        size: group.storage_size.clone(),
    })
}

/// Returns whether a pod of a read replica is not ready, so that the next look should come soon.
pub(super) fn is_waiting(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let is_ready = |pod: &String| {
        let slot = observed.read_replicas.slots.get(pod);
        slot.and_then(|slot| slot.pod.as_ref()).is_some_and(|pod| pod.ready)
    };
    !cluster
        .read_groups
        .iter()
        .flat_map(ReadGroup::pods)
        .all(|pod| is_ready(&pod))
}
