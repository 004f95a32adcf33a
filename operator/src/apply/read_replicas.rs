//! Applies the objects of the read replicas, and makes the planned changes.
//!
//! What is refused here is told only in the condition of the read replicas, and holds up nothing else.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::{Api, Patch, PatchParams};
use kube::{Client, ResourceExt};
use serde_json::json;

use super::claims::mark_move;
use super::deletions::delete_without_pods;
use super::objects::{apply, apply_or_delete};
use super::step::join_request;
use super::{Applier, Error, Refusals, successor};
use crate::admin::{Admin, Target};
use crate::build::read_replicas::{GroupObjects, ReadObjects};
use crate::names::DATA_VOLUME;
use crate::observe::{Observed, target};
use crate::plan::ReadReplicaChange;

/// Returns what Kubernetes or the database did not accept.
pub async fn apply_read_replicas(
    applier: &Applier<'_>,
    admin: &Admin,
    observed: &Observed,
    objects: &ReadObjects,
    changes: &[ReadReplicaChange],
) -> Result<Vec<String>, Error> {
    let (client, name) = (applier.client, applier.cluster);
    let mut refusals = Refusals::default();
    let held = groups_without_successor(applier, objects, &mut refusals).await?;
    let catalogue = observed.database.catalogue();
    if let Some(member) = catalogue.and_then(|catalogue| target(name, observed, catalogue.answered_by).ok()) {
        for change in changes.iter().filter(|change| !stops_held_pod(change, &held, observed)) {
            make(client, admin, &member, change, &mut refusals).await?;
        }
    }
    if !changes
        .iter()
        .any(|change| matches!(change, ReadReplicaChange::RecreateSet { .. }))
    {
        apply_objects(applier, observed, objects, &held, &mut refusals).await?;
    }
    Ok(refusals.told)
}

/// Returns the names of the StatefulSets whose next pod Kubernetes would refuse.
async fn groups_without_successor(
    applier: &Applier<'_>,
    objects: &ReadObjects,
    refusals: &mut Refusals,
) -> Result<BTreeSet<String>, Error> {
    let mut held = BTreeSet::new();
    for group in &objects.groups {
        // Kubernetes also replaces pods for a change of the template that is not in the recipe. The next pass sees that.
        let may_replace_pods = group.replaces_pods || !applier.has_applied(&group.set);
        let Some(next) = group.successor.as_ref().filter(|_| may_replace_pods) else {
            continue;
        };
        let mut of_group = Refusals::default();
        if !successor::is_admitted(applier.client, next, &mut of_group).await? {
            held.insert(next.set.clone());
        }
        if group.replaces_pods {
            refusals.told.extend(of_group.told);
        }
    }
    Ok(held)
}

fn stops_held_pod(change: &ReadReplicaChange, held: &BTreeSet<String>, observed: &Observed) -> bool {
    let ReadReplicaChange::Renew { pod, .. } = change else {
        return false;
    };
    let slot = observed.read_replicas.slots.get(pod);
    slot.and_then(|slot| slot.pod.as_ref()).is_some_and(|pod| pod.running)
        && pod.rsplit_once('-').is_some_and(|(set, _)| held.contains(set))
}

/// Kubernetes updates only the pods from the number in `partition` on.
fn hold_pods(set: &mut StatefulSet) {
    let spec = set.spec.get_or_insert_default();
    let strategy = spec.update_strategy.get_or_insert_default();
    strategy.rolling_update.get_or_insert_default().partition = spec.replicas;
}

/// The other objects are looked for only while a StatefulSet exists. So those are created first and deleted last.
async fn apply_objects(
    applier: &Applier<'_>,
    observed: &Observed,
    objects: &ReadObjects,
    held: &BTreeSet<String>,
    refusals: &mut Refusals,
) -> Result<(), Error> {
    let (client, name) = (applier.client, applier.cluster);
    let (seen, namespace) = (&observed.read_replicas, name.namespace.as_str());
    for GroupObjects {
        set, service, budget, ..
    } in &objects.groups
    {
        let mut set = set.clone();
        if held.contains(&set.name_any()) {
            hold_pods(&mut set);
        }
        if refusals.note(applier.apply(&set).await)?.is_some() {
            refusals.note(apply(client, service).await)?;
            let group = set.name_any();
            let place = (namespace, group.as_str(), seen.budgets.get(&group));
            refusals.note(apply_or_delete(client, budget.as_ref(), place).await)?;
        }
    }
    let shared = name.read_peer_service();
    let policy = (namespace, shared.as_str(), seen.network_policy.as_ref());
    refusals.note(apply_or_delete(client, objects.network_policy.as_ref(), policy).await)?;
    let service = (namespace, shared.as_str(), seen.services.get(&shared));
    refusals.note(apply_or_delete(client, objects.peer_service.as_ref(), service).await)?;
    let is_wanted = |name: &String| {
        objects
            .groups
            .iter()
            .any(|group| group.set.metadata.name.as_ref() == Some(name))
    };
    for (group, set) in seen.sets.iter().filter(|(name, _)| !is_wanted(name)) {
        let service = (namespace, group.as_str(), seen.services.get(group));
        refusals.note(apply_or_delete::<Service>(client, None, service).await)?;
        let budget = (namespace, group.as_str(), seen.budgets.get(group));
        refusals.note(apply_or_delete::<PodDisruptionBudget>(client, None, budget).await)?;
        refusals.note(apply_or_delete::<StatefulSet>(client, None, (namespace, group, Some(&set.uid))).await)?;
    }
    Ok(())
}

/// `member` is the voting member through which the database is changed.
async fn make(
    client: &Client,
    admin: &Admin,
    member: &Target,
    change: &ReadReplicaChange,
    refusals: &mut Refusals,
) -> Result<(), Error> {
    let namespace = member.namespace.as_str();
    match change {
        ReadReplicaChange::Remove { member_id } => {
            if let Err(error) = admin.remove_member(member, *member_id).await {
                refusals
                    .told
                    .push(format!("could not remove member {member_id}: {error}"));
            }
        }
        ReadReplicaChange::Join(candidate) => {
            if let Err(error) = admin.join_as_read_replica(member, join_request(candidate)).await {
                refusals
                    .told
                    .push(format!("could not take {} in: {error}", candidate.name));
            }
        }
        ReadReplicaChange::Renew {
            pod,
            pod_uid,
            claim_uid,
        } => {
            let claim = format!("{DATA_VOLUME}-{pod}");
            let deleted =
                apply_or_delete::<PersistentVolumeClaim>(client, None, (namespace, &claim, Some(claim_uid))).await;
            if refusals.note(deleted)?.is_some() {
                refusals.note(apply_or_delete::<Pod>(client, None, (namespace, pod, pod_uid.as_ref())).await)?;
            }
        }
        ReadReplicaChange::Mark(mark) => {
            refusals.note(mark_move(client, namespace, mark).await)?;
        }
        ReadReplicaChange::RecreateSet { name, uid } => {
            let deleted = delete_without_pods(client, namespace, name, uid).await;
            refusals.note(deleted.map_err(|source| Error::Object {
                kind: "StatefulSet".to_owned(),
                name: name.clone(),
                source,
            }))?;
        }
        ReadReplicaChange::Enlarge { pod, size } => {
            refusals.note(enlarge(client, namespace, format!("{DATA_VOLUME}-{pod}"), size).await)?;
        }
    }
    Ok(())
}

async fn enlarge(client: &Client, namespace: &str, claim: String, size: &str) -> Result<(), Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), namespace);
    let patch = json!({ "spec": { "resources": { "requests": { "storage": size } } } });
    let patched = api.patch(&claim, &PatchParams::default(), &Patch::Merge(patch)).await;
    patched.map(drop).map_err(|source| Error::Object {
        kind: "PersistentVolumeClaim".to_owned(),
        name: claim,
        source,
    })
}
