//! Reads the Kubernetes objects of one cluster, uncached: a decision that rests on a stale cache is how operators
//! remove the wrong thing.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt};
use k8s_openapi::api::apps::v1::StatefulSet as KubeStatefulSet;
use k8s_openapi::api::core::v1::{Namespace, Node, PersistentVolumeClaim, Pod as KubePod};
use k8s_openapi::jiff::Timestamp;
use kube::api::Api;
use kube::{Client, ResourceExt};

use super::api::{Error, get, get_error, list};
use super::issuers::{Issuers, has_issuer_condition, read_kubernetes_issuer};
use super::jobs::{read_backups, read_jobs};
use super::objects;
use super::owners::{owns_claims, takes_along};
use super::pod::{of_pod, recipe};
use super::refused::refused_pods;
use super::{Claim, Host, HostState, MoveCause, NotedDisk, Observed, Slot, StatefulSet};
use crate::crd::{ConditionType, KotobaClusterStatus, Metadata, RecoveryState, Topology};
use crate::names::{
    BOOTSTRAP_ANNOTATION, CLOSED_BY_DEFAULT_ANNOTATION, ClusterName, DATA_VOLUME, DISK_ANNOTATION,
    FOUNDED_CLOSED_ANNOTATION, ISSUER_TASK, MEMBER_ANNOTATION, MOVE_ANNOTATION, NODE_POOL_LABEL, PROTECTION_ANNOTATION,
};
use crate::nodes::{is_cordoned, removal_taints};
use crate::platform::Platform;
use crate::recipe::Recipe;
use crate::validate::ValidatedCluster;

/// On a claim: the Kubernetes node that its volume was made for, where volumes belong to one.
pub(super) const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
/// On a claim: the provisioner of its volume, where it is made for the claim. Not on one that was given a volume that was there
/// before.
const PROVISIONER: [&str; 2] = [
    "volume.kubernetes.io/storage-provisioner",
    "volume.beta.kubernetes.io/storage-provisioner",
];
/// Kubernetes nodes that are read at the same time.
const NODES_AT_ONCE: usize = 8;

/// Reads everything but what only the database knows.
pub async fn read_kubernetes(
    client: &Client,
    cluster: &ValidatedCluster,
    platform: &Platform,
    recorded: KotobaClusterStatus,
) -> Result<Observed, Error> {
    let name = &cluster.name;
    let (stateful_set, pods, claims) = futures::try_join!(
        get::<KubeStatefulSet>(client, &name.namespace, &name.name),
        list::<KubePod>(client, name),
        list::<PersistentVolumeClaim>(client, name),
    )?;
    let (taken_names, optional) = Box::pin(objects::read(client, cluster, stateful_set.as_ref())).await?;
    let hosts = match platform.hides_nodes {
        true => hosts_by_pods(&pods, &cluster.topology),
        false => hosts(client, &pods, &claims, &cluster.topology).await?,
    };
    let stateful_set = stateful_set.as_ref().map(of_stateful_set);
    let mut slots = slots(cluster, &pods, &claims, &hosts);
    let has_few_copies = super::has_few_copies(cluster, &recorded);
    for pod in pods.iter().filter(|_| !platform.hides_nodes) {
        if let Some(slot) = name.slot_of(&pod.name_any()).and_then(|slot| slots.get_mut(&slot)) {
            Box::pin(super::volumes::locate(client, pod, &claims, slot, has_few_copies)).await?;
        }
    }
    Box::pin(super::unbound::explain(client, name, &mut slots)).await;
    let refused_pods = refused_pods(client, name, &recorded, (stateful_set.as_ref(), &slots)).await;
    let was_recovering = recorded
        .recovery
        .as_ref()
        .map(|recovery| recovery.state != RecoveryState::Done);
    // The job reports after the cluster has opened.
    let is_recovering = was_recovering == Some(true) || cluster.recovery.is_some();
    let mut conditions = recorded.conditions.iter();
    let may_follow =
        cluster.follow.is_some() || conditions.any(|condition| condition.type_ == ConditionType::Following.as_str());
    let jobs = match is_recovering || may_follow || has_issuer_condition(&recorded) {
        true => Box::pin(read_jobs(client, &name.namespace, &cluster.uid)).await?,
        false => Vec::new(),
    };
    let job = |wanted: String| jobs.iter().find(|job| job.name == wanted).cloned();
    let restore_job = job(name.restore_job()).filter(|_| is_recovering);
    let mut observed = Observed {
        secrets: Box::pin(super::secrets::read(client, cluster)).await?,
        backups: Box::pin(read_backups(client, name)).await,
        issuers: Issuers {
            listed: None,
            kubernetes: Box::pin(read_kubernetes_issuer(client, cluster)).await,
            jobs: jobs.iter().filter(|job| job.task == ISSUER_TASK).cloned().collect(),
        },
        restore_job,
        migration: Box::pin(super::migration::read(client, cluster, recorded.migration)).await?,
        follow_job: job(name.follow_job()),
        read_replicas: Box::pin(super::read_replicas::read(client, cluster, platform)).await?,
        resizes_pods: could_resize(stateful_set.as_ref(), &slots) && resizes_pods(client).await?,
        is_namespace_protected: match cluster.is_protected {
            true => is_namespace_protected(client, &name.namespace).await,
            false => None,
        },
        recorded,
        stateful_set,
        slots,
        now: Timestamp::now(),
        taken_names,
        optional,
        refused_pods,
        ..Observed::default()
    };
    observed.default_classes = Box::pin(super::volumes::default_classes(client, cluster, &observed)).await?;
    if let Some(version) = observed.secrets.ca_map_version.clone() {
        observed
            .optional
            .versions
            .insert(format!("ConfigMap {}", name.ca_map()), version);
    }
    Ok(observed)
}

/// Returns the recipe of the oldest pod that is ready, which is known to work. Without such a pod it is that of the StatefulSet.
pub async fn serving_recipe(client: &Client, name: &ClusterName) -> Result<Option<Recipe>, Error> {
    let pods = list::<KubePod>(client, name).await?;
    let members = pods.iter().filter(|pod| name.slot_of(&pod.name_any()).is_some());
    let ready = members.map(|pod| of_pod(pod, &BTreeMap::new())).filter(|pod| pod.ready);
    if let Some(recipe) = ready.min_by_key(|pod| pod.created).and_then(|pod| pod.recipe) {
        return Ok(Some(recipe));
    }
    let set = get::<KubeStatefulSet>(client, &name.namespace, &name.name).await?;
    Ok(set.and_then(|set| of_stateful_set(&set).recipe))
}

async fn is_namespace_protected(client: &Client, namespace: &str) -> Option<bool> {
    let namespace = Api::<Namespace>::all(client.clone())
        .get_metadata(namespace)
        .await
        .ok()?;
    Some(
        namespace
            .annotations()
            .get(PROTECTION_ANNOTATION)
            .is_some_and(|value| value == "true"),
    )
}

/// Some pod has other CPU and memory than it would be made with now.
fn could_resize(set: Option<&StatefulSet>, slots: &BTreeMap<u32, Slot>) -> bool {
    let Some(wanted) = set.and_then(StatefulSet::present_recipe) else {
        return false;
    };
    let mut pods = slots.values().filter_map(|slot| slot.pod.as_ref());
    pods.any(|pod| !pod.compute.holds(&wanted.compute))
}

/// Whether this Kubernetes has the subresource: from 1.33 on, unless an administrator has switched it off.
async fn resizes_pods(client: &Client) -> Result<bool, Error> {
    let known = client.list_core_api_resources("v1").await;
    let known = known.map_err(|source| Error::Discover { source })?;
    Ok(known.resources.iter().any(|resource| resource.name == "pods/resize"))
}

/// Every Kubernetes node that runs one of the pods, or has one of the volumes.
pub(super) async fn hosts(
    client: &Client,
    pods: &[KubePod],
    claims: &[PersistentVolumeClaim],
    topology: &Topology,
) -> Result<BTreeMap<String, Host>, Error> {
    let of_pod = |pod: &KubePod| pod.spec.as_ref()?.node_name.clone();
    let of_claim = |claim: &PersistentVolumeClaim| claim.annotations().get(SELECTED_NODE).cloned();
    let names: BTreeSet<String> = pods
        .iter()
        .filter_map(of_pod)
        .chain(claims.iter().filter_map(of_claim))
        .collect();
    let api: &Api<Node> = &Api::all(client.clone());
    let read = futures::stream::iter(names).map(|name| async move {
        let found = api
            .get_opt(&name)
            .await
            .map_err(|source| get_error::<Node>(&name, source))?;
        let host = of_node(&name, found.as_ref(), topology);
        Ok::<_, Error>((name, host))
    });
    read.buffer_unordered(NODES_AT_ONCE).try_collect().await
}

/// Without the right to read Kubernetes nodes each counts as ready, and its zone is known only where Kubernetes copies that label
/// to the pods.
pub(super) fn hosts_by_pods(pods: &[KubePod], topology: &Topology) -> BTreeMap<String, Host> {
    let host = |pod: &KubePod| {
        Some(Host {
            name: pod.spec.as_ref()?.node_name.clone()?,
            zone: topology.zone_of(pod.labels()),
            state: HostState::Ready,
            removal_taints: Vec::new(),
            is_cordoned: false,
            is_managed_by_karpenter: false,
        })
    };
    pods.iter()
        .filter_map(host)
        .map(|host| (host.name.clone(), host))
        .collect()
}

fn of_node(name: &str, node: Option<&Node>, topology: &Topology) -> Host {
    let conditions = node
        .and_then(|node| node.status.as_ref()?.conditions.as_deref())
        .unwrap_or_default();
    let ready = conditions.iter().find(|condition| condition.type_ == "Ready");
    Host {
        name: name.to_owned(),
        zone: node.map(|node| topology.zone_of(node.labels())).unwrap_or_default(),
        removal_taints: node.map(removal_taints).unwrap_or_default(),
        is_cordoned: node.is_some_and(is_cordoned),
        is_managed_by_karpenter: node.is_some_and(|node| node.labels().contains_key(NODE_POOL_LABEL)),
        state: node.map_or(HostState::Gone, |node| {
            state_of_node(node, ready.map(|condition| condition.status.as_str()))
        }),
    }
}

/// What a person said of it first, then what the node controller did, then its own word.
fn state_of_node(node: &Node, ready: Option<&str>) -> HostState {
    let taints = node
        .spec
        .as_ref()
        .and_then(|spec| spec.taints.as_deref())
        .unwrap_or_default();
    let has = |key: &str| taints.iter().any(|taint| taint.key == key);
    match ready {
        _ if has("node.kubernetes.io/out-of-service") => HostState::OutOfService,
        _ if has("node.kubernetes.io/unreachable") => HostState::Unreachable,
        Some("Unknown") => HostState::Unreachable,
        None | Some("True") => HostState::Ready,
        Some(_) => HostState::NotReady,
    }
}

fn of_stateful_set(set: &KubeStatefulSet) -> StatefulSet {
    let spec = set.spec.as_ref();
    let status = set.status.as_ref();
    let seen = status.and_then(|status| status.observed_generation) >= set.metadata.generation;
    let template = spec
        .and_then(|spec| spec.volume_claim_templates.as_ref())
        .and_then(|claims| {
            let mut claims = claims.iter();
            claims.find(|claim| claim.metadata.name.as_deref() == Some(DATA_VOLUME))
        });
    let containers = spec.and_then(|spec| Some(spec.template.spec.as_ref()?.containers.as_slice()));
    let annotations = spec.and_then(|spec| spec.template.metadata.as_ref()?.annotations.as_ref());
    StatefulSet {
        uid: set.uid().unwrap_or_default(),
        image: containers.and_then(|containers| containers.first()?.image.clone()),
        replicas: spec
            .and_then(|spec| spec.replicas)
            .and_then(|replicas| u32::try_from(replicas).ok())
            .unwrap_or(0),
        claim_size: template.and_then(size),
        claim_class: template.and_then(class),
        claim_metadata: template.map(|template| Metadata::of(&template.metadata)),
        seen: seen && status.is_some_and(|status| status.update_revision.is_some()),
        recipe: annotations.and_then(recipe),
        owns_claims: owns_claims(set),
        is_closed_by_default: annotations.is_some_and(|all| all.contains_key(CLOSED_BY_DEFAULT_ANNOTATION)),
    }
}

fn slots(
    cluster: &ValidatedCluster,
    pods: &[KubePod],
    claims: &[PersistentVolumeClaim],
    hosts: &BTreeMap<String, Host>,
) -> BTreeMap<u32, Slot> {
    let name = &cluster.name;
    let mut slots: BTreeMap<u32, Slot> = BTreeMap::new();
    for pod in pods {
        if let Some(slot) = name.slot_of(&pod.name_any()) {
            slots.entry(slot).or_default().pod = Some(of_pod(pod, hosts));
        }
    }
    for claim in claims {
        if let Some(slot) = name.slot_of_claim(&claim.name_any()) {
            slots.entry(slot).or_default().claim = Some(of_claim(claim, cluster, hosts));
        }
    }
    slots
}

pub(super) fn of_claim(
    claim: &PersistentVolumeClaim,
    cluster: &ValidatedCluster,
    hosts: &BTreeMap<String, Host>,
) -> Claim {
    let status = claim.status.as_ref();
    let phase = status.and_then(|status| status.phase.as_deref());
    let selected = claim.annotations().get(SELECTED_NODE).and_then(|name| hosts.get(name));
    let is_unused = phase == Some("Pending") && asks_for_empty_volume(claim) && noted_disk(claim).is_none();
    let is_older = claim
        .creation_timestamp()
        .is_some_and(|time| Some(time.0) < cluster.created);
    Claim {
        uid: claim.uid().unwrap_or_default(),
        version: claim.resource_version().unwrap_or_default(),
        bound: phase == Some("Bound"),
        deleting: claim.metadata.deletion_timestamp.is_some(),
        size: size(claim).unwrap_or_default(),
        capacity: status.and_then(|status| Some(status.capacity.as_ref()?.get("storage")?.0.clone())),
        resizing: resizing(claim),
        file_system_waits_since: file_system_waits_since(claim),
        lost_host: selected
            .filter(|host| host.state == HostState::Gone)
            .map(|host| host.name.clone()),
        is_stranded: false,
        is_local: false,
        node_removal: None,
        founded_closed: claim.annotations().get(FOUNDED_CLOSED_ANNOTATION).cloned(),
        bootstrapped: claim.annotations().get(BOOTSTRAP_ANNOTATION).cloned(),
        lacks_metadata: !Metadata::of(&claim.metadata).contains(&cluster.common_claim_metadata()),
        disk: noted_disk(claim),
        began_empty: began_empty(claim, cluster.created),
        is_owned: claim.owner_references().iter().any(takes_along),
        storage_class: class(claim),
        move_cause: claim
            .annotations()
            .get(MOVE_ANNOTATION)
            .and_then(|text| MoveCause::parse(text)),
        is_unused,
        is_unused_leftover: is_unused && is_older,
        unbindable: None,
    }
}

fn asks_for_empty_volume(claim: &PersistentVolumeClaim) -> bool {
    claim.spec.as_ref().is_some_and(|spec| {
        spec.volume_name.is_none()
            && spec.selector.is_none()
            && spec.data_source.is_none()
            && spec.data_source_ref.is_none()
    })
}

/// Made since there is this cluster, from nothing, with a volume that was made for it, or none yet.
fn began_empty(claim: &PersistentVolumeClaim, cluster: Option<Timestamp>) -> bool {
    let is_younger = claim.creation_timestamp().map(|time| time.0) >= cluster && cluster.is_some();
    let spec = claim.spec.as_ref();
    let is_copy = spec.is_some_and(|spec| spec.data_source.is_some() || spec.data_source_ref.is_some());
    let has_volume = spec.is_some_and(|spec| spec.volume_name.is_some());
    let is_provisioned = PROVISIONER.iter().any(|key| claim.annotations().contains_key(*key));
    is_younger && !is_copy && (is_provisioned || !has_volume)
}

/// The enlargement that is under way, or has failed, in Kubernetes' words.
fn resizing(claim: &PersistentVolumeClaim) -> Option<String> {
    let conditions = claim.status.as_ref()?.conditions.as_ref()?;
    let told = [
        "Resizing",
        "FileSystemResizePending",
        "ControllerResizeError",
        "NodeResizeError",
    ];
    let condition = conditions
        .iter()
        .find(|condition| told.contains(&condition.type_.as_str()) && condition.status == "True")?;
    let message = condition.message.clone().unwrap_or_default();
    Some(format!("{} {message}", condition.type_).trim_end().to_owned())
}

fn file_system_waits_since(claim: &PersistentVolumeClaim) -> Option<Timestamp> {
    let mut conditions = claim.status.as_ref()?.conditions.as_ref()?.iter();
    let pending = conditions.find(|one| one.type_ == "FileSystemResizePending" && one.status == "True")?;
    Some(pending.last_transition_time.as_ref()?.0)
}

fn noted_disk(claim: &PersistentVolumeClaim) -> Option<NotedDisk> {
    let annotations = claim.annotations();
    Some(NotedDisk {
        disk_id: annotations.get(DISK_ANNOTATION)?.clone(),
        member_id: annotations.get(MEMBER_ANNOTATION).and_then(|id| id.parse().ok()),
    })
}

pub(super) fn class(claim: &PersistentVolumeClaim) -> Option<String> {
    claim.spec.as_ref()?.storage_class_name.clone()
}

pub(super) fn size(claim: &PersistentVolumeClaim) -> Option<String> {
    let requests = claim.spec.as_ref()?.resources.as_ref()?.requests.as_ref()?;
    Some(requests.get("storage")?.0.clone())
}
