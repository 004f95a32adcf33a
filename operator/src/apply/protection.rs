//! Changes the pods whose volumes are tied to a Kubernetes node, so that their data does not go with that node.
//!
//! The pod template cannot have these changes: it is not known before a pod has started whether its volume is tied to a node.

use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, Patch, PatchParams};
use kube::{Client, ResourceExt};
use serde_json::json;

use super::Error;
use crate::names::{ClusterName, DO_NOT_DISRUPT_ANNOTATION, HANDS_OVER_ANNOTATION};
use crate::nodes::tolerations_of_retired_nodes;
use crate::plan::PodStep;

/// Keeps Karpenter from removing the node of a pod.
pub async fn protect_pod(client: &Client, name: &ClusterName, pod: &PodStep) -> Result<(), Error> {
    let api: Api<Pod> = Api::namespaced(client.clone(), &name.namespace);
    let pod_name = name.pod(pod.slot);
    let patch = json!({ "metadata": { "uid": pod.uid, "annotations": { DO_NOT_DISRUPT_ANNOTATION: "true" } } });
    let patched = api
        .patch(&pod_name, &PatchParams::default(), &Patch::Merge(patch))
        .await;
    patched.map(drop).map_err(|source| Error::Object {
        kind: "Pod".to_owned(),
        name: pod_name,
        source,
    })
}

/// Lets a pending pod start on its node, although that is cordoned and marked for removal.
pub async fn return_pod(client: &Client, name: &ClusterName, pod: &PodStep) -> Result<(), Error> {
    let api: Api<Pod> = Api::namespaced(client.clone(), &name.namespace);
    let pod_name = name.pod(pod.slot);
    let returned = async {
        let present = api.get(&pod_name).await?;
        if present.annotations().contains_key(HANDS_OVER_ANNOTATION) {
            return Ok(());
        }
        let mut tolerations = present.spec.and_then(|spec| spec.tolerations).unwrap_or_default();
        tolerations.extend(tolerations_of_retired_nodes());
        let patch = json!({
            "metadata": { "uid": pod.uid, "annotations": { HANDS_OVER_ANNOTATION: "true" } },
            "spec": { "tolerations": tolerations },
        });
        api.patch(&pod_name, &PatchParams::default(), &Patch::Merge(patch))
            .await
            .map(drop)
    };
    returned.await.map_err(|source| Error::Object {
        kind: "Pod".to_owned(),
        name: pod_name.clone(),
        source,
    })
}
