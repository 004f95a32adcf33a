//! Watches for Kubernetes nodes that are marked for removal or cordoned, because the disruption budget depends on both.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use futures::{Stream, StreamExt, stream};
use k8s_openapi::api::core::v1::{Node, Toleration};
use kube::runtime::reflector::ObjectRef;
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, ResourceExt};

use crate::crd::KotobaCluster;
use crate::names::{AUTOSCALER_TAINTS, ClusterName, REMOVAL_TAINT};
use crate::observe::Observed;
use crate::reconcile::Context;
use crate::run::PAUSE_FOR_OTHERS;

/// Small pages keep a list of many nodes from taking much memory.
const PAGE_ITEMS: u32 = 50;
const CORDON_TAINT: &str = "node.kubernetes.io/unschedulable";

/// The Kubernetes nodes on which each cluster had pods in its last pass.
#[derive(Debug, Default)]
pub struct UsedNodes(Mutex<BTreeMap<ClusterName, BTreeSet<String>>>);

impl UsedNodes {
    pub fn note(&self, cluster: &ClusterName, observed: &Observed) {
        let slots = observed.slots.values().chain(observed.read_replicas.slots.values());
        let nodes = slots.filter_map(|slot| Some(slot.pod.as_ref()?.host.as_ref()?.name.clone()));
        let mut used = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        used.insert(cluster.clone(), nodes.collect());
    }

    pub fn forget(&self, cluster: &ClusterName) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(cluster);
    }

    /// Returns the clusters of one namespace, or of all, that have a pod on a node.
    fn clusters_on(&self, node: &str, namespace: Option<&str>) -> Vec<ObjectRef<KotobaCluster>> {
        let used = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        used.iter()
            .filter(|(cluster, nodes)| nodes.contains(node) && namespace.is_none_or(|only| only == cluster.namespace))
            .map(|(cluster, _)| ObjectRef::new(&cluster.name).within(&cluster.namespace))
            .collect()
    }
}

/// Returns the keys of the taints that mark a node for removal and keep new pods off it.
pub fn removal_taints(node: &Node) -> Vec<String> {
    let taints = node.spec.iter().flat_map(|spec| &spec.taints).flatten();
    taints
        .filter(|taint| taint.key == REMOVAL_TAINT || AUTOSCALER_TAINTS.contains(&taint.key.as_str()))
        .filter(|taint| taint.effect != "PreferNoSchedule")
        .map(|taint| taint.key.clone())
        .collect()
}

/// Returns whether a node takes no new pods, as during a drain.
pub fn is_cordoned(node: &Node) -> bool {
    node.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true))
}

/// Returns the tolerations with which a pod can start on a node that is cordoned or marked for removal.
pub fn tolerations_of_retired_nodes() -> impl Iterator<Item = Toleration> {
    let keys = [CORDON_TAINT, REMOVAL_TAINT].into_iter().chain(AUTOSCALER_TAINTS);
    keys.map(|key| Toleration {
        key: Some(key.to_owned()),
        operator: Some("Exists".to_owned()),
        effect: Some("NoSchedule".to_owned()),
        ..Toleration::default()
    })
}

/// Yields the clusters that have a pod on a node whose mark or cordon has just been set or removed.
pub(crate) fn affected_clusters(
    context: Arc<Context>,
    namespace: Option<String>,
) -> impl Stream<Item = ObjectRef<KotobaCluster>> + Send {
    let config = watcher::Config::default().page_size(PAGE_ITEMS);
    let events = if context.platform.hides_nodes {
        stream::pending().boxed()
    } else {
        let nodes = Api::<Node>::all(context.client.clone());
        watcher(nodes, config).backoff(PAUSE_FOR_OTHERS).boxed()
    };
    let mut states = BTreeMap::new();
    events.flat_map(move |event| {
        let changed = match event {
            Ok(watcher::Event::Apply(node) | watcher::Event::InitApply(node)) => {
                let state = (!removal_taints(&node).is_empty(), is_cordoned(&node));
                (states.insert(node.name_any(), state).unwrap_or_default() != state).then_some(node)
            }
            Ok(watcher::Event::Delete(node)) => states.remove(&node.name_any()).map(|_| node),
            Ok(watcher::Event::Init | watcher::Event::InitDone) => None,
            Err(error) => {
                tracing::warn!(%error, "the watch of the nodes failed; it is opened again");
                None
            }
        };
        let clusters = changed.map(|node| context.used_nodes.clusters_on(&node.name_any(), namespace.as_deref()));
        stream::iter(clusters.unwrap_or_default())
    })
}
