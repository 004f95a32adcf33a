//! The few deletions there are. Each names the very object that was seen: another one of the same name is kept.
//!
//! Nothing is ever deleted by force: a pod that Kubernetes cannot stop may still run, and write.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::Client;
use kube::api::{Api, DeleteParams, PostParams, Preconditions, PropagationPolicy};
use serde_json::{Value, json};

use super::{Done, Error, StepOutcome};
use crate::names::ClusterName;
use crate::observe::Observed;
use crate::plan::{ClaimStep, PodStep, SetStep};
use crate::refusal::words;

/// The client repeats a request that a budget refuses. A later pass has to decide again instead.
const EVICTED_WITHIN: Duration = Duration::from_secs(3);
const TOO_MANY_REQUESTS: u16 = 429;

pub(super) async fn delete_claim(client: &Client, name: &ClusterName, step: &ClaimStep) -> Result<StepOutcome, Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &name.namespace);
    let claim = name.claim(step.slot);
    let params = DeleteParams::default().preconditions(Preconditions {
        uid: Some(step.uid.clone()),
        resource_version: Some(step.version.clone()),
    });
    let deleted = api.delete(&claim, &params).await.map(drop);
    outcome(
        "PersistentVolumeClaim",
        claim,
        deleted,
        Done::ClaimDeleted { slot: step.slot },
    )
}

/// A member that serves is evicted, so that the budget decides if a Kubernetes node is being drained at the same moment.
pub(super) async fn delete_pod(
    client: &Client,
    name: &ClusterName,
    observed: &Observed,
    step: &PodStep,
) -> Result<StepOutcome, Error> {
    let api: Api<Pod> = Api::namespaced(client.clone(), &name.namespace);
    let pod = name.pod(step.slot);
    let params = DeleteParams::default().preconditions(Preconditions {
        uid: Some(step.uid.clone()),
        resource_version: None,
    });
    let is_ready = observed.pod(step.slot).is_some_and(|pod| pod.ready);
    let has_lost_claim = observed.claim(step.slot).is_some_and(|claim| claim.deleting);
    if is_ready && !has_lost_claim && observed.optional.disruption_budget.is_some() {
        let eviction = json!({ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod }, "deleteOptions": params });
        let post = PostParams::default();
        let evicted = api.create_subresource::<_, Value>("eviction", &pod, &post, &eviction);
        match tokio::time::timeout(EVICTED_WITHIN, evicted).await {
            Ok(Ok(_)) => return Ok(StepOutcome::Done(Done::PodDeleted { slot: step.slot })),
            // The operator may lack the right, or a second budget may select the pod. Neither must stop an update.
            Ok(Err(kube::Error::Api(status))) if status.code != TOO_MANY_REQUESTS => {}
            Ok(Err(_)) | Err(_) => {
                return Ok(StepOutcome::Failed(format!(
                    "the disruption budget has not allowed the eviction of pod {pod} yet"
                )));
            }
        }
    }
    let deleted = api.delete(&pod, &params).await.map(drop);
    outcome("Pod", pod, deleted, Done::PodDeleted { slot: step.slot })
}

/// The pods stay as they are; the next pass makes a StatefulSet that takes them over.
pub(super) async fn orphan_set(client: &Client, name: &ClusterName, step: &SetStep) -> Result<StepOutcome, Error> {
    let deleted = delete_without_pods(client, &name.namespace, &name.name, &step.uid).await;
    outcome("StatefulSet", name.name.clone(), deleted, Done::StatefulSetDeleted)
}

pub(super) async fn delete_without_pods(
    client: &Client,
    namespace: &str,
    set: &str,
    uid: &str,
) -> Result<(), kube::Error> {
    let api: Api<StatefulSet> = Api::namespaced(client.clone(), namespace);
    let params = DeleteParams {
        propagation_policy: Some(PropagationPolicy::Orphan),
        preconditions: Some(Preconditions {
            uid: Some(uid.to_owned()),
            resource_version: None,
        }),
        ..DeleteParams::default()
    };
    api.delete(set, &params).await.map(drop)
}

/// Gone already is done; changed since it was seen is looked at again; any other refusal is told in the status.
fn outcome(kind: &str, name: String, deleted: Result<(), kube::Error>, done: Done) -> Result<StepOutcome, Error> {
    match deleted {
        Ok(()) => Ok(StepOutcome::Done(done)),
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(StepOutcome::Done(done)),
        Err(kube::Error::Api(status)) if status.is_conflict() => Err(Error::Object {
            kind: kind.to_owned(),
            name,
            source: kube::Error::Api(status),
        }),
        Err(error) => Ok(StepOutcome::Failed(format!(
            "could not delete {kind} {name}: {}",
            words(&error)
        ))),
    }
}
