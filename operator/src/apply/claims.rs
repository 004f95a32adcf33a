//! What is written on claims: which disk is behind them, and how large it shall be.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

use super::{Error, Refusals};
use crate::crd::Metadata;
use crate::names::{
    BOOTSTRAP_ANNOTATION, ClusterName, DISK_ANNOTATION, FOUNDED_CLOSED_ANNOTATION, MEMBER_ANNOTATION, MOVE_ANNOTATION,
};
use crate::observe::MoveCause;
use crate::plan::{ClaimGrowth, ClaimMark, MoveMark};
use crate::refusal::refusal;

/// Notes the disk on each claim, if that is still the claim that was seen.
pub async fn mark_claims(
    client: &Client,
    name: &ClusterName,
    marks: &[ClaimMark],
    refusals: &mut Refusals,
) -> Result<(), Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &name.namespace);
    for mark in marks {
        let claim = name.claim(mark.slot);
        let mut patch = json!({ "metadata": {
            "uid": mark.uid,
            "resourceVersion": mark.version,
            "annotations": {
                DISK_ANNOTATION: mark.disk.disk_id,
                MEMBER_ANNOTATION: mark.disk.member_id.map(|id| id.to_string()),
            },
        }});
        if let Some(note) = &mark.bootstrapped {
            patch["metadata"]["annotations"][BOOTSTRAP_ANNOTATION] = json!(note);
        }
        if let Some(cluster_id) = &mark.founded_closed {
            patch["metadata"]["annotations"][FOUNDED_CLOSED_ANNOTATION] = json!(cluster_id);
        }
        let patched = api.patch(&claim, &PatchParams::default(), &Patch::Merge(patch)).await;
        let patched = patched.map_err(|source| Error::Object {
            kind: "PersistentVolumeClaim".to_owned(),
            name: claim,
            source,
        });
        refusals.of_marks |= refusals.note(patched)?.is_none();
    }
    Ok(())
}

pub async fn mark_move(client: &Client, namespace: &str, mark: &MoveMark) -> Result<(), Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), namespace);
    let annotations = json!({ MOVE_ANNOTATION: mark.cause.map(MoveCause::as_str) });
    let patch = json!({ "metadata": { "uid": mark.uid, "annotations": annotations } });
    let patched = api
        .patch(&mark.claim, &PatchParams::default(), &Patch::Merge(patch))
        .await;
    patched.map(drop).map_err(|source| Error::Object {
        kind: "PersistentVolumeClaim".to_owned(),
        name: mark.claim.clone(),
        source,
    })
}

/// Adds labels and annotations to a claim that was created without them.
pub async fn label_claim(client: &Client, namespace: &str, claim: &str, metadata: &Metadata) -> Result<(), Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), namespace);
    let patch = Patch::Merge(json!({ "metadata": metadata }));
    let patched = api.patch(claim, &PatchParams::default(), &patch).await;
    patched.map(drop).map_err(|source| Error::Object {
        kind: "PersistentVolumeClaim".to_owned(),
        name: claim.to_owned(),
        source,
    })
}

/// Asks for larger disks, of every claim that can be asked; gives what Kubernetes said to those it refused.
///
/// A storage class that cannot enlarge its volumes must not keep the rest of the cluster from being looked after.
pub async fn grow_claims(client: &Client, name: &ClusterName, growth: &[ClaimGrowth]) -> Vec<String> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &name.namespace);
    let mut refusals = Vec::new();
    for wanted in growth {
        let claim = name.claim(wanted.slot);
        let patch = json!({
            "metadata": { "uid": wanted.uid },
            "spec": { "resources": { "requests": { "storage": wanted.size } } },
        });
        let patched = api.patch(&claim, &PatchParams::default(), &Patch::Merge(patch)).await;
        if let Some(told) = patched.as_ref().err().and_then(refusal) {
            refusals.push(format!("{claim} is not enlarged: {told}"));
        }
    }
    refusals
}
