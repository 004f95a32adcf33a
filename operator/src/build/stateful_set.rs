//! The maker of pods and disks. It is used for nothing else: it neither updates, removes nor orders pods.
//!
//! `Parallel`, because a quorum system that is started one by one never becomes ready (rabbitmq/cluster-operator#609);
//! `OnDelete`, because a rolling update does not see whether the database can spare a pod (kubernetes#67250);
//! claims are retained whatever becomes of it: a StatefulSet that may delete them makes itself their owner, and its controller
//! takes that back only where there is a pod, so that disks went although the resource said Retain
//! (kubernetes/enhancements#2440). Deleting a disk is the operator's decision alone.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{
    StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy, StatefulSetSpec, StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::{image, metadata, pod, selector, with};
use crate::crd::{Config, MemberTls, Role};
use crate::names::{CLOSED_BY_DEFAULT_ANNOTATION, DATA_VOLUME, TLS_DIRECTORY};
use crate::observe::Observed;
use crate::plan::Plan;
use crate::platform::Platform;
use crate::recipe::{Compute, Recipe};
use crate::validate::{FIRST_DEFAULT_MEMORY, PLANNED_MEMORY_MIB, ValidatedCluster, former_default_memory, quantity};

pub(super) fn build(cluster: &ValidatedCluster, observed: &Observed, plan: &Plan, platform: &Platform) -> StatefulSet {
    let mut spec = StatefulSetSpec {
        replicas: Some(i32::try_from(plan.replicas).expect("the spec allows at most 100 members")),
        service_name: Some(cluster.name.peer_service()),
        selector: selector(cluster),
        pod_management_policy: Some("Parallel".to_owned()),
        update_strategy: Some(StatefulSetUpdateStrategy {
            type_: Some("OnDelete".to_owned()),
            ..StatefulSetUpdateStrategy::default()
        }),
        persistent_volume_claim_retention_policy: Some(StatefulSetPersistentVolumeClaimRetentionPolicy {
            when_deleted: Some("Retain".to_owned()),
            when_scaled: Some("Retain".to_owned()),
        }),
        template: pod::template(
            cluster,
            &pod::PodGroup::of_members(cluster, observed, &plan.uncounted_slots),
            &recipe(cluster, observed),
            platform,
            Vec::from_iter(
                security(cluster, observed, plan)
                    .into_iter()
                    .chain(planned_memory(cluster)),
            ),
        ),
        volume_claim_templates: Some(vec![claim_template(cluster, observed)]),
        ..StatefulSetSpec::default()
    };
    if cluster.security.is_closed_by_default() {
        let metadata = spec.template.metadata.get_or_insert_default();
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(CLOSED_BY_DEFAULT_ANNOTATION.to_owned(), "true".to_owned());
    }
    let seen = observed.stateful_set.as_ref();
    StatefulSet {
        // One that was seen is changed and never made anew: it may end between the look and this write, as when it is to
        // get larger claims, and with the template that was seen it would have to go again at once.
        metadata: ObjectMeta {
            uid: seen.map(|set| set.uid.clone()),
            ..metadata(cluster, &cluster.name.name)
        },
        spec: Some(spec),
        ..StatefulSet::default()
    }
}

/// What a member goes by until it has the catalogue, which holds these things from then on: so they are not in the recipe.
pub(super) fn security(cluster: &ValidatedCluster, observed: &Observed, plan: &Plan) -> Vec<(&'static str, String)> {
    let is_required = plan.member_tls != MemberTls::Offered;
    // A cluster that cannot have users yet would refuse all its clients, unless it has never had any.
    let may_refuse = is_required || observed.recorded.cluster_id.is_none() || cluster.security.is_closed_by_default();
    let anonymous = cluster.security.anonymous().filter(|_| may_refuse);
    let is_in_force = |role: &Role| {
        let recorded = observed
            .recorded
            .security
            .as_ref()
            .and_then(|security| security.anonymous);
        recorded.is_none_or(|recorded| recorded == *role)
    };
    let anonymous = anonymous.filter(is_in_force).map(|role| match role {
        Role::None => "none",
        Role::Reader | Role::Backup => "reader",
        Role::Writer => "writer",
        Role::Admin => "admin",
    });
    let variables = [
        ("KOTOBA_TLS_DIR", Some(TLS_DIRECTORY)),
        ("KOTOBA_REQUIRE_MEMBER_TLS", is_required.then_some("true")),
        ("KOTOBA_ANONYMOUS_ROLE", anonymous),
    ];
    variables
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?.to_owned())))
        .collect()
}

pub(super) fn recipe(cluster: &ValidatedCluster, observed: &Observed) -> Recipe {
    Recipe::of(cluster, image::of_pods(cluster, observed), compute(cluster, observed))
}

/// A member without a limit cannot see its request. It plans with three quarters of a large one, from its next start on.
fn planned_memory(cluster: &ValidatedCluster) -> Option<(&'static str, String)> {
    let request_bytes = quantity(cluster.compute.requests.get("memory")?)?;
    let planned_mib = (request_bytes * 0.75 / f64::from(1 << 20)) as i64;
    let is_decided = cluster.memory_is_default
        || cluster.compute.limits.contains_key("memory")
        || cluster.config.memory_mib.is_some();
    (!is_decided && planned_mib > PLANNED_MEMORY_MIB).then(|| ("KOTOBA_MEMORY_MIB", planned_mib.to_string()))
}

fn compute(cluster: &ValidatedCluster, observed: &Observed) -> Compute {
    let of_set = observed.stateful_set.as_ref().and_then(|set| set.recipe.as_ref());
    let of_pod = || {
        observed
            .slots
            .values()
            .find_map(|slot| slot.pod.as_ref()?.recipe.as_ref())
    };
    let running = of_set.or_else(of_pod).filter(|_| cluster.memory_is_default);
    with_former_memory(&cluster.compute, &cluster.config, running)
}

/// Pods that run with the default request of an earlier release keep it until the spec names one. More might not fit their
/// Kubernetes nodes, and a newer operator changes no pod.
pub(super) fn with_former_memory(wanted: &Compute, config: &Config, running: Option<&Recipe>) -> Compute {
    let kept = running.and_then(|recipe| match recipe.compute.requests.get("memory")? {
        memory if memory == FIRST_DEFAULT_MEMORY => Some(memory.clone()),
        memory => (*memory == former_default_memory(&recipe.config)).then(|| former_default_memory(config)),
    });
    let mut compute = wanted.clone();
    compute
        .requests
        .extend(kept.map(|memory| ("memory".to_owned(), memory)));
    compute
}

/// The claim template as it was made: Kubernetes refuses any change of it, and with it of the whole StatefulSet.
fn claim_template(cluster: &ValidatedCluster, observed: &Observed) -> PersistentVolumeClaim {
    let existing = observed.stateful_set.as_ref().and_then(|set| set.claim_size.clone());
    let size = existing.unwrap_or_else(|| cluster.storage_size.clone());
    let class = observed
        .stateful_set
        .as_ref()
        .map_or(&cluster.storage_class, |set| &set.claim_class);
    let mut template = claim(cluster, cluster.name.selector(), size, class.clone());
    if let Some(present) = observed
        .stateful_set
        .as_ref()
        .and_then(|set| set.claim_metadata.as_ref())
    {
        let name = ObjectMeta {
            name: template.metadata.name,
            ..ObjectMeta::default()
        };
        template.metadata = with(name, present);
    }
    template
}

pub(super) fn claim(
    cluster: &ValidatedCluster,
    labels: BTreeMap<String, String>,
    size: String,
    class: Option<String>,
) -> PersistentVolumeClaim {
    let own = ObjectMeta {
        name: Some(DATA_VOLUME.to_owned()),
        labels: Some(labels),
        ..ObjectMeta::default()
    };
    PersistentVolumeClaim {
        metadata: with(with(own, &cluster.claim_template.metadata), &cluster.common_metadata),
        spec: Some(PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
            storage_class_name: class,
            volume_attributes_class_name: cluster.claim_template.volume_attributes_class_name.clone(),
            resources: Some(VolumeResourceRequirements {
                requests: Some([("storage".to_owned(), Quantity(size))].into()),
                ..VolumeResourceRequirements::default()
            }),
            ..PersistentVolumeClaimSpec::default()
        }),
        ..PersistentVolumeClaim::default()
    }
}
