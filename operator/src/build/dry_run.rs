//! A pod that is never made: the API server is asked whether it would take it, before a member is stopped for it.
//!
//! A StatefulSet is no such test. Its template passes no admission of pods, and up to Kubernetes 1.33 hardly a validation.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaimVolumeSource, Pod, Volume};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::stateful_set::recipe;
use crate::names::DATA_VOLUME;
use crate::observe::Observed;
use crate::validate::ValidatedCluster;

/// A pod as the StatefulSet's controller would make it; none without an overlay, or where the StatefulSet has this recipe already.
pub(super) fn build(cluster: &ValidatedCluster, observed: &Observed, set: &StatefulSet) -> Option<Pod> {
    let present = observed.stateful_set.as_ref().and_then(|set| set.recipe.as_ref());
    if cluster.overlay.fields().is_empty() || present == Some(&recipe(cluster, observed)) {
        return None;
    }
    let template = set.spec.as_ref()?.template.clone();
    let mut spec = template.spec?;
    let volumes = spec.volumes.get_or_insert_default();
    volumes.retain(|volume| volume.name != DATA_VOLUME);
    volumes.push(Volume {
        name: DATA_VOLUME.to_owned(),
        persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
            claim_name: cluster.name.claim(0),
            read_only: None,
        }),
        ..Volume::default()
    });
    Some(Pod {
        metadata: ObjectMeta {
            name: Some(format!("{}-dry-run", cluster.name.name)),
            namespace: Some(cluster.name.namespace.clone()),
            owner_references: Some(vec![cluster.owner.clone()]),
            ..template.metadata?
        },
        spec: Some(spec),
        status: None,
    })
}
