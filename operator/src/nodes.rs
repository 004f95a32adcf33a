//! Watches for Kubernetes nodes that are marked for removal.
//!
//! A drain often follows the mark at once. The disruption budget can hold it back only if a pass has seen the mark by then.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use futures::{Stream, StreamExt, stream};
use k8s_openapi::api::core::v1::Node;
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

/// Yields the clusters that have a pod on a node whose mark has just been set or removed.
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
    let mut marked = BTreeSet::new();
    events.flat_map(move |event| {
        let changed = match event {
            Ok(watcher::Event::Apply(node) | watcher::Event::InitApply(node)) if !removal_taints(&node).is_empty() => {
                marked.insert(node.name_any()).then_some(node)
            }
            Ok(watcher::Event::Apply(node) | watcher::Event::InitApply(node) | watcher::Event::Delete(node)) => {
                marked.remove(&node.name_any()).then_some(node)
            }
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
