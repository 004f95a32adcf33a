//! Keeps Karpenter from removing the Kubernetes node of a member, by an annotation on the running pod.
//!
//! The pod template cannot have the annotation: it is not known before a pod has started whether its volume is tied to a node.

use k8s_openapi::api::core::v1::Pod;
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

use super::Error;
use crate::names::{ClusterName, DO_NOT_DISRUPT_ANNOTATION};
use crate::plan::PodStep;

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
