//! Finds out which volumes are tied to a Kubernetes node that is gone or may be removed, and which classes are the default.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Node, PersistentVolume, PersistentVolumeClaim, Pod as KubePod};
use k8s_openapi::api::storage::v1::StorageClass;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt};

use super::api::{Error, get_error};
use super::read::SELECTED_NODE;
use super::{HostState, MoveCause, Observed, Slot};
use crate::crd::KotobaClusterStatus;
use crate::names::{DATA_VOLUME, DO_NOT_DISRUPT_ANNOTATION, HANDS_OVER_ANNOTATION, REMOVAL_TAINT};
use crate::nodes::removal_taints;
use crate::validate::{SAFE_COPIES, ValidatedCluster};

const HOSTNAME_LABEL: &str = "kubernetes.io/hostname";
const DEFAULT_CLASS_ANNOTATION: &str = "storageclass.kubernetes.io/is-default-class";

/// Notes on a slot whether its pod and its volume have to leave their Kubernetes node, have lost it, or may lose it.
///
/// A pod on an ordinary node costs no request, unless its cluster has few copies. Nothing is noted if the operator lacks a right.
pub(super) async fn locate(
    client: &Client,
    pod: &KubePod,
    claims: &[PersistentVolumeClaim],
    slot: &mut Slot,
    has_few_copies: bool,
) -> Result<(), Error> {
    let claim_name = format!("{DATA_VOLUME}-{}", pod.name_any());
    let found = claims.iter().find(|claim| claim.name_any() == claim_name);
    let (Some(kube_claim), Some(seen_pod), Some(claim)) = (found, &mut slot.pod, &mut slot.claim) else {
        return Ok(());
    };
    let host = seen_pod.host.as_ref().filter(|host| host.state != HostState::Gone);
    let has_host = host.is_some();
    let removal = host.and_then(|host| removal_cause(pod, &host.removal_taints));
    let may_be_disrupted = host.is_some_and(|host| host.is_managed_by_karpenter)
        && !pod.annotations().contains_key(DO_NOT_DISRUPT_ANNOTATION);
    let is_ordinary = host.is_some_and(|host| !host.is_cordoned) && removal.is_none() && !may_be_disrupted;
    if (is_ordinary && !has_few_copies) || !claim.bound || claim.deleting {
        return Ok(());
    }
    let Some(volume) = unless_refused(read_volume(client, kube_claim).await)?.flatten() else {
        return Ok(());
    };
    let Some((label, node_name)) = tied_node(&volume, kube_claim) else {
        seen_pod.must_leave_node = removal.is_some();
        return Ok(());
    };
    claim.is_local = true;
    if has_host {
        seen_pod.lacks_protection = may_be_disrupted;
        claim.node_removal = removal;
        return Ok(());
    }
    match unless_refused(find_node(client, label, node_name).await)? {
        Some(Some(node)) => claim.node_removal = removal_cause(pod, &removal_taints(&node)),
        Some(None) => {
            claim.is_stranded = true;
            claim.lost_host = Some(node_name.to_owned());
        }
        None => {}
    }
    Ok(())
}

/// Returns whether a partition may stop or be lost with one member.
pub fn has_few_copies(cluster: &ValidatedCluster, recorded: &KotobaClusterStatus) -> bool {
    let present = recorded
        .partitions
        .as_ref()
        .and_then(|partitions| partitions.replication_factor);
    let wanted = match cluster.replication_factor {
        0 => cluster.replicas,
        factor => factor,
    };
    present.map_or(wanted, i32::unsigned_abs) < SAFE_COPIES
}

/// Returns whether the volume of a claim is tied to a Kubernetes node that is gone. Without the rights to tell, it is not.
pub async fn is_stranded(client: &Client, claim: &PersistentVolumeClaim) -> Result<bool, Error> {
    let volume = unless_refused(read_volume(client, claim).await)?.flatten();
    let Some((label, node_name)) = volume.as_ref().and_then(|volume| tied_node(volume, claim)) else {
        return Ok(false);
    };
    Ok(matches!(
        unless_refused(find_node(client, label, node_name).await)?,
        Some(None)
    ))
}

/// Returns why a pod must leave its node. A pod that tolerates the taint could be scheduled there again, so it stays.
fn removal_cause(pod: &KubePod, taints: &[String]) -> Option<MoveCause> {
    let is_tolerated = |taint: &str| {
        let mut tolerations = pod.spec.iter().flat_map(|spec| &spec.tolerations).flatten();
        tolerations.any(|toleration| {
            let is_for_scheduling = matches!(toleration.effect.as_deref(), None | Some("" | "NoSchedule"));
            is_for_scheduling
                && toleration
                    .key
                    .as_deref()
                    .is_none_or(|key| key.is_empty() || key == taint)
        })
    };
    let hands_over = pod.annotations().contains_key(HANDS_OVER_ANNOTATION);
    let taint = taints.iter().find(|taint| hands_over || !is_tolerated(taint))?;
    Some(if taint == REMOVAL_TAINT {
        MoveCause::Node
    } else {
        MoveCause::Autoscaler
    })
}

async fn read_volume(client: &Client, claim: &PersistentVolumeClaim) -> Result<Option<PersistentVolume>, Error> {
    let Some(name) = claim.spec.as_ref().and_then(|spec| spec.volume_name.as_ref()) else {
        return Ok(None);
    };
    let found = Api::all(client.clone()).get_opt(name).await;
    found.map_err(|source| get_error::<PersistentVolume>(name, source))
}

/// Returns the label and its value by which a volume requires one single node. Some storage drivers have a label of their own.
fn tied_node<'a>(volume: &'a PersistentVolume, claim: &PersistentVolumeClaim) -> Option<(&'a str, &'a str)> {
    let required = volume.spec.as_ref()?.node_affinity.as_ref()?.required.as_ref()?;
    let [term] = required.node_selector_terms.as_slice() else {
        return None;
    };
    term.match_expressions.iter().flatten().find_map(|requirement| {
        let [value] = requirement.values.as_deref()? else {
            return None;
        };
        let names_node = requirement.key == HOSTNAME_LABEL || claim.annotations().get(SELECTED_NODE) == Some(value);
        (requirement.operator == "In" && names_node).then_some((requirement.key.as_str(), value.as_str()))
    })
}

async fn find_node(client: &Client, label: &str, value: &str) -> Result<Option<Node>, Error> {
    let wanted = ListParams::default().labels(&format!("{label}={value}"));
    let listed = Api::<Node>::all(client.clone()).list(&wanted).await;
    let listed = listed.map_err(|source| get_error::<Node>(value, source))?;
    Ok(listed.items.into_iter().next())
}

/// Returns the default classes among those that a StatefulSet still names and the spec no longer does.
pub(super) async fn default_classes(
    client: &Client,
    cluster: &ValidatedCluster,
    observed: &Observed,
) -> Result<BTreeSet<String>, Error> {
    let of_members = observed
        .stateful_set
        .as_ref()
        .filter(|_| cluster.storage_class.is_none());
    let groups = cluster.read_groups.iter().filter(|group| group.storage_class.is_none());
    let of_groups = groups.filter_map(|group| {
        observed
            .read_replicas
            .sets
            .get(&group.object_name)?
            .claim_class
            .as_ref()
    });
    let mut defaults = BTreeSet::new();
    for name in BTreeSet::from_iter(of_groups.chain(of_members.and_then(|set| set.claim_class.as_ref()))) {
        let found = Api::<StorageClass>::all(client.clone()).get_metadata_opt(name).await;
        let class = unless_refused(found.map_err(|source| get_error::<StorageClass>(name, source)))?.flatten();
        if class.is_some_and(|class| {
            class
                .annotations()
                .get(DEFAULT_CLASS_ANNOTATION)
                .is_some_and(|is| is == "true")
        }) {
            defaults.insert(name.clone());
        }
    }
    Ok(defaults)
}

fn unless_refused<T>(read: Result<T, Error>) -> Result<Option<T>, Error> {
    match read {
        Err(error) if error.refusal().is_some() => Ok(None),
        other => other.map(Some),
    }
}
