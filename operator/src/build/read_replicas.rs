//! The objects of the read replicas: a StatefulSet, a Service and a disruption budget for each group, and a headless Service and
//! a NetworkPolicy for all.
//!
//! The database can spare a read replica at any time. So Kubernetes itself updates these pods, and deletes their disks with them.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{
    RollingUpdateStatefulSetStrategy, StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy, StatefulSetSpec,
    StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::pod::{self, PodGroup};
use super::{Successor, client_service, dry_run, image, metadata, network_policy, peer_service, stateful_set};
use crate::crd::ReclaimPolicy;
use crate::names::{CLUSTER_LABEL, READ_GROUP_LABEL, RECIPE_ANNOTATION};
use crate::observe::Observed;
use crate::plan::{Plan, ReadReplicaChange};
use crate::platform::Platform;
use crate::recipe::Recipe;
use crate::validate::{ReadGroup, ValidatedCluster};

/// The two shared objects are none where the spec has no group.
#[derive(Clone, Debug, PartialEq)]
pub struct ReadObjects {
    pub groups: Vec<GroupObjects>,
    pub peer_service: Option<Service>,
    pub network_policy: Option<NetworkPolicy>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct GroupObjects {
    pub set: StatefulSet,
    pub service: Service,
    pub budget: Option<PodDisruptionBudget>,
    /// None if no pod of the group runs.
    pub successor: Option<Successor>,
    /// A running pod is due to be stopped, by Kubernetes or by this pass.
    pub replaces_pods: bool,
}

pub fn build(cluster: &ValidatedCluster, observed: &Observed, plan: &Plan, platform: &Platform) -> ReadObjects {
    let (name, is_wanted) = (cluster.name.read_peer_service(), !cluster.read_groups.is_empty());
    let of_group = |group: &ReadGroup| {
        let service = client_service::build(cluster, false);
        let service = selecting(cluster, service, &group.object_name, selector(cluster, group));
        let has_budget =
            cluster.has_disruption_budget && !observed.read_replicas.budgets_of_users.contains(&group.object_name);
        let set = set(cluster, group, observed, plan, platform);
        let running = running_pods(group, observed);
        let due = running.iter().rfind(|pod| is_due(pod, &set, observed, plan));
        let seen = observed.read_replicas.sets.get(&group.object_name);
        let replaced = due.or(running.last()).filter(|_| !cluster.suspend);
        GroupObjects {
            successor: replaced.and_then(|pod| dry_run::successor(cluster, &set, Some(pod.clone()))),
            replaces_pods: due.is_some() || seen.is_some_and(|set| set.is_rolling),
            set,
            service,
            budget: has_budget.then(|| budget(cluster, group)),
        }
    };
    let policy = || {
        let mut policy = network_policy::build(cluster, platform.namespace.as_deref());
        policy.metadata = metadata(cluster, &name);
        policy.spec.get_or_insert_default().pod_selector = Some(matching(cluster.name.read_selector()));
        policy
    };
    ReadObjects {
        groups: cluster.read_groups.iter().map(of_group).collect(),
        peer_service: is_wanted.then(|| {
            selecting(
                cluster,
                peer_service::build(cluster),
                &name,
                cluster.name.read_selector(),
            )
        }),
        network_policy: (is_wanted && cluster.network_policy.enabled).then(policy),
    }
}

fn running_pods(group: &ReadGroup, observed: &Observed) -> Vec<String> {
    let runs = |name: &String| {
        let slot = observed.read_replicas.slots.get(name);
        slot.and_then(|slot| slot.pod.as_ref()).is_some_and(|pod| pod.running)
    };
    group.pods().filter(runs).collect()
}

/// Returns whether a pod has another recipe than its StatefulSet, or is to get a new disk.
fn is_due(name: &str, set: &StatefulSet, observed: &Observed, plan: &Plan) -> bool {
    let metadata = set.spec.as_ref().and_then(|spec| spec.template.metadata.as_ref());
    let wanted =
        metadata.and_then(|metadata| Recipe::from_text(metadata.annotations.as_ref()?.get(RECIPE_ANNOTATION)?));
    let slot = observed.read_replicas.slots.get(name);
    let mut changes = plan.read_replicas.changes.iter();
    slot.and_then(|slot| slot.pod.as_ref()?.recipe.as_ref()) != wanted.as_ref()
        || changes.any(|change| matches!(change, ReadReplicaChange::Renew { pod, .. } if pod == name))
}

fn budget(cluster: &ValidatedCluster, group: &ReadGroup) -> PodDisruptionBudget {
    PodDisruptionBudget {
        metadata: metadata(cluster, &group.object_name),
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(1)),
            selector: Some(matching(selector(cluster, group))),
            unhealthy_pod_eviction_policy: Some("AlwaysAllow".to_owned()),
            ..PodDisruptionBudgetSpec::default()
        }),
        status: None,
    }
}

/// Returns whether a voting member serves with the image and the settings of the spec.
fn is_spec_proven(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let wanted = stateful_set::recipe(cluster, observed);
    let pods = observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    let mut recipes = pods.filter(|pod| pod.ready).filter_map(|pod| pod.recipe.as_ref());
    recipes.any(|recipe| recipe.differs_only_in_compute(&wanted))
}

/// Turns a Service of the voting members into one of read replicas.
fn selecting(
    cluster: &ValidatedCluster,
    mut service: Service,
    name: &str,
    selector: BTreeMap<String, String>,
) -> Service {
    service.metadata = metadata(cluster, name);
    service.spec.get_or_insert_default().selector = Some(selector);
    service
}

fn selector(cluster: &ValidatedCluster, group: &ReadGroup) -> BTreeMap<String, String> {
    let mut labels = cluster.name.read_selector();
    labels.insert(READ_GROUP_LABEL.to_owned(), group.name.clone());
    labels
}

fn matching(labels: BTreeMap<String, String>) -> LabelSelector {
    LabelSelector {
        match_labels: Some(labels),
        ..LabelSelector::default()
    }
}

fn set(
    cluster: &ValidatedCluster,
    group: &ReadGroup,
    observed: &Observed,
    plan: &Plan,
    platform: &Platform,
) -> StatefulSet {
    let as_group = &ValidatedCluster {
        overlay: group.overlay.clone(),
        ..cluster.clone()
    };
    let seen = observed.read_replicas.sets.get(&group.object_name);
    let of_pod =
        || (group.pods()).find_map(|pod| observed.read_replicas.slots.get(&pod)?.pod.as_ref()?.recipe.as_ref());
    let running = seen.and_then(|set| set.recipe.as_ref()).or_else(of_pod);
    let running = running.filter(|_| group.memory_is_default);
    let compute = stateful_set::with_former_memory(&group.compute, &cluster.config, running);
    let recipe = Recipe::of(as_group, image::of_pods(cluster, observed), compute);
    let mut variables = stateful_set::security(cluster, observed, plan);
    variables.push(("KOTOBA_READ_REPLICA", "true".to_owned()));
    let claim = || {
        vec![stateful_set::claim(
            as_group,
            selector(cluster, group),
            group.storage_size.clone(),
            group.storage_class.clone(),
        )]
    };
    let replicas = i32::try_from(group.replicas).expect("a cluster has at most 16 read replicas");
    let when_scaled = if cluster.suspend {
        ReclaimPolicy::Retain
    } else {
        ReclaimPolicy::Delete
    };
    let is_held = cluster.update.paused || !is_spec_proven(cluster, observed);
    let spec = StatefulSetSpec {
        replicas: Some(if cluster.suspend { 0 } else { replicas }),
        service_name: Some(cluster.name.read_peer_service()),
        selector: matching(selector(cluster, group)),
        pod_management_policy: Some("Parallel".to_owned()),
        min_ready_seconds: Some(cluster.update.min_ready_seconds),
        update_strategy: Some(StatefulSetUpdateStrategy {
            type_: Some("RollingUpdate".to_owned()),
            rolling_update: Some(RollingUpdateStatefulSetStrategy {
                // Kubernetes updates only the pods from this number on.
                partition: Some(if is_held { replicas } else { 0 }),
                max_unavailable: None,
            }),
        }),
        persistent_volume_claim_retention_policy: Some(StatefulSetPersistentVolumeClaimRetentionPolicy {
            when_deleted: Some(ReclaimPolicy::Delete.as_str().to_owned()),
            when_scaled: Some(when_scaled.as_str().to_owned()),
        }),
        template: pod::template(as_group, &pod_group(cluster, group), &recipe, platform, variables),
        volume_claim_templates: Some(seen.and_then(|set| set.claim_templates.clone()).unwrap_or_else(claim)),
        ..StatefulSetSpec::default()
    };
    let mut metadata = ObjectMeta {
        uid: seen.map(|set| set.uid.clone()),
        ..metadata(cluster, &group.object_name)
    };
    metadata.labels.get_or_insert_default().extend(selector(cluster, group));
    StatefulSet {
        metadata,
        spec: Some(spec),
        status: None,
    }
}

fn pod_group(cluster: &ValidatedCluster, group: &ReadGroup) -> PodGroup {
    let mut labels = cluster.name.labels();
    labels.remove(CLUSTER_LABEL);
    labels.extend(selector(cluster, group));
    PodGroup {
        labels,
        selector: matching(selector(cluster, group)),
        peer_service: cluster.name.read_peer_service(),
        regions: Vec::from_iter(group.region.clone()),
        // Kubernetes restarts these pods whenever their template changes, so a newer operator must keep these two fields.
        readiness_probe: pod::probe("/readyz", 5, 2),
        keeps_last_words: false,
        inside_service: Some(group.object_name.clone()),
    }
}
