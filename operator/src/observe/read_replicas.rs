//! The Kubernetes objects of a cluster's read replicas.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod as KubePod, Service};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::core::{Selector, SelectorExt};
use kube::{Client, ResourceExt};

use super::Slot;
use super::api::{Error, list_labelled};
use super::objects::{Bearer, bearer};
use super::pod::{of_pod, recipe};
use super::read::{class, hosts, hosts_by_pods, of_claim, size};
use crate::names::{DATA_VOLUME, READ_REPLICA_OF_LABEL};
use crate::platform::Platform;
use crate::recipe::Recipe;
use crate::validate::ValidatedCluster;

/// All of this is empty in a cluster that has no read replicas and wants none.
#[derive(Clone, Debug, Default)]
pub struct ReadReplicaObjects {
    /// The StatefulSets by their names, including those that are no longer wanted.
    pub sets: BTreeMap<String, ReadSet>,
    /// The uids of the Services by their names.
    pub services: BTreeMap<String, String>,
    /// The uids of the disruption budgets by their names.
    pub budgets: BTreeMap<String, String>,
    /// The groups whose name or pods a user's budget has. They get no other, because two budgets block every eviction.
    pub budgets_of_users: BTreeSet<String>,
    /// The uid of the NetworkPolicy.
    pub network_policy: Option<String>,
    /// By the names of the pods. A process is asked only while its pod is not ready.
    pub slots: BTreeMap<String, Slot>,
    /// Objects that have a needed name and belong to something else, as `Kind name`.
    pub taken_names: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub struct ReadSet {
    pub uid: String,
    pub replicas: u32,
    pub recipe: Option<Recipe>,
    /// Kubernetes refuses any change of these.
    pub claim_templates: Option<Vec<PersistentVolumeClaim>>,
    pub claim_size: Option<String>,
    pub claim_class: Option<String>,
    /// Some of its pods were made from an earlier template.
    pub is_rolling: bool,
}

pub(super) async fn read(
    client: &Client,
    cluster: &ValidatedCluster,
    platform: &Platform,
) -> Result<ReadReplicaObjects, Error> {
    let name = &cluster.name;
    let selector = format!("{READ_REPLICA_OF_LABEL}={}", name.name);
    let sets = list_labelled::<StatefulSet>(client, &name.namespace, &selector).await?;
    let own = sets
        .iter()
        .filter(|set| Bearer::of::<StatefulSet>(Some(*set), cluster).own().is_some());
    let mut objects = ReadReplicaObjects {
        sets: own.map(|set| (set.name_any(), of_set(set))).collect(),
        ..ReadReplicaObjects::default()
    };
    if objects.sets.is_empty() && cluster.read_groups.is_empty() {
        return Ok(objects);
    }
    read_names(client, cluster, &mut objects).await?;
    for budget in list_labelled::<PodDisruptionBudget>(client, &name.namespace, "").await? {
        if let Some(uid) = Bearer::of::<PodDisruptionBudget>(Some(&budget), cluster).own() {
            objects.budgets.insert(budget.name_any(), uid);
        } else {
            let covered = sets.iter().filter(|set| covers(&budget, set));
            objects.budgets_of_users.extend(covered.map(ResourceExt::name_any));
            objects.budgets_of_users.insert(budget.name_any());
        }
    }
    let (pods, claims) = futures::try_join!(
        list_labelled::<KubePod>(client, &name.namespace, &selector),
        list_labelled::<PersistentVolumeClaim>(client, &name.namespace, &selector),
    )?;
    let hosts = match platform.hides_nodes {
        true => hosts_by_pods(&pods, &cluster.topology),
        false => hosts(client, &pods, &claims, &cluster.topology).await?,
    };
    for pod in &pods {
        objects.slots.entry(pod.name_any()).or_default().pod = Some(of_pod(pod, &hosts));
    }
    for claim in &claims {
        if let Some(pod) = claim.name_any().strip_prefix(&format!("{DATA_VOLUME}-")) {
            objects.slots.entry(pod.to_owned()).or_default().claim = Some(of_claim(claim, cluster, &hosts));
        }
    }
    for pod in pods.iter().filter(|_| !platform.hides_nodes) {
        let slot = objects.slots.entry(pod.name_any()).or_default();
        Box::pin(super::volumes::locate(client, pod, &claims, slot, false)).await?;
    }
    Ok(objects)
}

fn covers(budget: &PodDisruptionBudget, set: &StatefulSet) -> bool {
    let selector = budget
        .spec
        .clone()
        .and_then(|spec| Selector::try_from(spec.selector?).ok());
    let labels = set
        .spec
        .as_ref()
        .and_then(|spec| spec.template.metadata.as_ref()?.labels.as_ref());
    selector
        .zip(labels)
        .is_some_and(|(selector, labels)| selector.matches(labels))
}

/// Finds the Services and the NetworkPolicy, and the needed names that something else has.
async fn read_names(
    client: &Client,
    cluster: &ValidatedCluster,
    objects: &mut ReadReplicaObjects,
) -> Result<(), Error> {
    let peers = cluster.name.read_peer_service();
    let wanted = || cluster.read_groups.iter().map(|group| group.object_name.clone());
    let services: BTreeSet<String> = wanted()
        .chain(objects.sets.keys().cloned())
        .chain([peers.clone()])
        .collect();
    for name in services {
        let service = bearer::<Service>(client, cluster, &name).await?;
        objects.taken_names.extend(service.other());
        objects.services.extend(service.own().map(|uid| (name, uid)));
    }
    for name in wanted().filter(|name| !objects.sets.contains_key(name)) {
        objects
            .taken_names
            .extend(bearer::<StatefulSet>(client, cluster, &name).await?.other());
    }
    let policy = bearer::<NetworkPolicy>(client, cluster, &peers).await?;
    objects
        .taken_names
        .extend(policy.other().filter(|_| cluster.network_policy.enabled));
    objects.network_policy = policy.own();
    Ok(())
}

fn of_set(set: &StatefulSet) -> ReadSet {
    let status = set.status.as_ref();
    let claim_templates = set.spec.as_ref().and_then(|spec| spec.volume_claim_templates.clone());
    ReadSet {
        uid: set.uid().unwrap_or_default(),
        replicas: set
            .spec
            .as_ref()
            .and_then(|spec| spec.replicas)
            .map_or(0, i32::unsigned_abs),
        recipe: set
            .spec
            .as_ref()
            .and_then(|spec| recipe(spec.template.metadata.as_ref()?.annotations.as_ref()?)),
        claim_size: claim_templates.iter().flatten().find_map(size),
        claim_class: claim_templates.iter().flatten().find_map(class),
        claim_templates,
        is_rolling: status.is_some_and(|status| status.updated_replicas.unwrap_or(0) < status.replicas),
    }
}
