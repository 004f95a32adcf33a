//! A pod that is never made: the API server is asked whether it would take it, before a member is stopped for it.
//!
//! A StatefulSet is no such test. Its template passes no admission of pods, and up to Kubernetes 1.33 hardly a validation.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaimVolumeSource, Pod, Volume};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::ResourceExt;

use super::stateful_set::recipe;
use crate::names::DATA_VOLUME;
use crate::observe::Observed;
use crate::plan::{Plan, Step};
use crate::validate::ValidatedCluster;

/// A pod as the controller of a StatefulSet would make it.
#[derive(Clone, Debug, PartialEq)]
pub struct Successor {
    pub pod: Pod,
    /// The name of the StatefulSet.
    pub set: String,
    /// The name of the pod whose share of a quota becomes free for it.
    pub replaces: Option<String>,
}

/// What has to be checked for the voting members in this pass.
#[derive(Clone, Debug, PartialEq)]
pub struct DryRun {
    pub successor: Successor,
    /// The StatefulSet does not have this recipe yet, and keeps its own if the pod is refused.
    pub is_new_recipe: bool,
    /// The step stops a running pod, which keeps its volume.
    pub stops_member: bool,
}

/// Returns none unless the recipe changes or a running pod is to be stopped. Each pod of a roll has its own dry run, because a
/// policy may appear and a quota may fill up at any time.
pub(super) fn of_members(
    cluster: &ValidatedCluster,
    observed: &Observed,
    plan: &Plan,
    set: &StatefulSet,
) -> Option<DryRun> {
    let is_new_recipe = match &observed.stateful_set {
        Some(present) => present.recipe.as_ref() != Some(&recipe(cluster, observed)),
        None => !cluster.overlay.fields().is_empty(),
    };
    let stopped = if let Some(Step::DeletePod(step)) = &plan.step {
        Some(step.slot).filter(|slot| observed.pod(*slot).is_some_and(|pod| pod.running))
    } else {
        None
    };
    // A refusal must not keep a cluster from being suspended.
    if plan.replicas == 0 || (!is_new_recipe && stopped.is_none()) {
        return None;
    }
    let highest = (0..plan.slots).rfind(|slot| observed.pod(*slot).is_some());
    let replaces = stopped.or(highest).map(|slot| cluster.name.pod(slot));
    Some(DryRun {
        successor: successor(cluster, set, replaces)?,
        is_new_recipe,
        stops_member: stopped.is_some_and(|slot| observed.claim(slot).is_some_and(|claim| !claim.deleting)),
    })
}

pub(super) fn successor(cluster: &ValidatedCluster, set: &StatefulSet, replaces: Option<String>) -> Option<Successor> {
    let name = set.name_any();
    let template = set.spec.as_ref()?.template.clone();
    let mut spec = template.spec?;
    let volumes = spec.volumes.get_or_insert_default();
    volumes.retain(|volume| volume.name != DATA_VOLUME);
    volumes.push(Volume {
        name: DATA_VOLUME.to_owned(),
        persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
            claim_name: format!("{DATA_VOLUME}-{name}-0"),
            read_only: None,
        }),
        ..Volume::default()
    });
    let pod = Pod {
        metadata: ObjectMeta {
            name: Some(format!("{name}-dry-run")),
            namespace: Some(cluster.name.namespace.clone()),
            owner_references: Some(vec![cluster.owner.clone()]),
            ..template.metadata?
        },
        spec: Some(spec),
        status: None,
    };
    Some(Successor {
        pod,
        set: name,
        replaces,
    })
}
