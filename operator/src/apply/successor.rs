//! Asks Kubernetes whether a pod could take the place of another, before that one is stopped. Nothing is changed.

use k8s_openapi::api::core::v1::{Node, PersistentVolume, PersistentVolumeClaim, Pod};
use kube::api::{Api, PostParams};
use kube::{Client, ResourceExt};

use super::{Error, Refusals, quota};
use crate::build::Successor;
use crate::names::{DATA_VOLUME, OPERATOR};
use crate::nodes::removal_taints;
use crate::refusal::refusal;

/// The taint that Kubernetes gives a cordoned node.
const CORDON_TAINT: &str = "node.kubernetes.io/unschedulable";
const HOSTNAME_LABEL: &str = "kubernetes.io/hostname";

/// Returns whether the API server would take the pod, and notes its refusal otherwise.
pub(super) async fn is_admitted(
    client: &Client,
    successor: &Successor,
    refusals: &mut Refusals,
) -> Result<bool, Error> {
    let admitted = dry_run(client, successor).await;
    let admitted = admitted.map_err(|source| failed(successor, source));
    Ok(refusals.note(admitted)?.is_some())
}

/// Returns false, and notes why, if the volume can be used only on a Kubernetes node that takes no new pods.
pub(super) async fn has_node(client: &Client, successor: &Successor, refusals: &mut Refusals) -> Result<bool, Error> {
    match closed_node(client, successor).await {
        Ok(Some(message)) => {
            refusals.told.push(message);
            Ok(false)
        }
        Ok(None) => Ok(true),
        // The operator may lack the right to read nodes and volumes.
        Err(error) if refusal(&error).is_some() => Ok(true),
        Err(source) => Err(failed(successor, source)),
    }
}

fn failed(successor: &Successor, source: kube::Error) -> Error {
    Error::Object {
        kind: "Pod".to_owned(),
        name: format!("of StatefulSet {}, in a dry run", successor.set),
        source,
    }
}

fn pods(client: &Client, successor: &Successor) -> Api<Pod> {
    Api::namespaced(client.clone(), &successor.pod.namespace().unwrap_or_default())
}

async fn predecessor(client: &Client, successor: &Successor) -> Result<Option<Pod>, kube::Error> {
    match &successor.replaces {
        Some(name) => pods(client, successor).get_opt(name).await,
        None => Ok(None),
    }
}

async fn dry_run(client: &Client, successor: &Successor) -> Result<(), kube::Error> {
    let params = PostParams {
        dry_run: true,
        field_manager: Some(OPERATOR.to_owned()),
    };
    match pods(client, successor).create(&params, &successor.pod).await {
        Ok(_) => Ok(()),
        // The quota is asked last, so all else has passed. It has counted both pods, which will never exist together.
        Err(kube::Error::Api(mut status)) if quota::is_exceeded(&status.message) => {
            match predecessor(client, successor).await? {
                Some(old) if !quota::has_room_without(&status.message, &old) => {
                    status.message = format!("{}; stopping {} would not free enough", status.message, old.name_any());
                    Err(kube::Error::Api(status))
                }
                Some(_) | None => Ok(()),
            }
        }
        Err(error) => Err(error),
    }
}

async fn closed_node(client: &Client, successor: &Successor) -> Result<Option<String>, kube::Error> {
    let Some(old) = predecessor(client, successor).await? else {
        return Ok(None);
    };
    let Some(host) = old.spec.as_ref().and_then(|spec| spec.node_name.as_ref()) else {
        return Ok(None);
    };
    let node = Api::<Node>::all(client.clone()).get_opt(host).await?;
    let Some(taint) = node.and_then(|node| closing_taint(&node, &successor.pod)) else {
        return Ok(None);
    };
    let pod = old.name_any();
    let claims = Api::<PersistentVolumeClaim>::namespaced(client.clone(), &old.namespace().unwrap_or_default());
    let claim = claims.get_opt(&format!("{DATA_VOLUME}-{pod}")).await?;
    let Some(volume) = claim.and_then(|claim| claim.spec?.volume_name) else {
        return Ok(None);
    };
    let volume = Api::<PersistentVolume>::all(client.clone()).get_opt(&volume).await?;
    Ok(volume.filter(|volume| is_tied_to(volume, host)).map(|_| {
        format!(
            "Pod {pod} would not be scheduled again: its volume is on the Kubernetes node {host}, which has the taint {taint}. \
             Let that node take pods again, or move the member with `kubectl kotoba move {pod}`"
        )
    }))
}

fn closing_taint(node: &Node, pod: &Pod) -> Option<String> {
    let is_cordoned = node.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true));
    let mut taints = removal_taints(node);
    taints.extend(is_cordoned.then(|| CORDON_TAINT.to_owned()));
    taints.into_iter().find(|taint| {
        let mut tolerations = pod.spec.iter().flat_map(|spec| &spec.tolerations).flatten();
        !tolerations.any(|toleration| {
            let key = toleration.key.as_deref();
            key.is_none_or(|key| key.is_empty() || key == taint)
                && matches!(toleration.effect.as_deref(), None | Some("" | "NoSchedule"))
        })
    })
}

/// Some storage drivers name the node with a label of their own.
fn is_tied_to(volume: &PersistentVolume, host: &str) -> bool {
    let spec = volume.spec.as_ref();
    let required = spec.and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
    let Some([term]) = required.map(|required| required.node_selector_terms.as_slice()) else {
        return false;
    };
    term.match_expressions.iter().flatten().any(|requirement| {
        requirement.operator == "In"
            && matches!(requirement.values.as_deref(), Some([value]) if requirement.key == HOSTNAME_LABEL || value == host)
    })
}
