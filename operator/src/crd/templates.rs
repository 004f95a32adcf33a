//! What the author of a cluster adds to the objects that the operator makes.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::KubeSchema;
use schemars::{Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

/// Additional labels and annotations. If the operator sets the same key, its value takes precedence.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct Metadata {
    /// Labels that are added to the object. The operator's own labels take precedence.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,

    /// Annotations that are added to the object. The operator's own annotations take precedence.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

impl Metadata {
    pub fn is_empty(&self) -> bool {
        self.labels.is_empty() && self.annotations.is_empty()
    }

    pub fn of(object: &ObjectMeta) -> Self {
        Metadata {
            labels: object.labels.clone().unwrap_or_default(),
            annotations: object.annotations.clone().unwrap_or_default(),
        }
    }

    /// Returns whether this has all labels and annotations of `other`, with the same values.
    pub fn contains(&self, other: &Metadata) -> bool {
        let contains = |own: &BTreeMap<String, String>, other: &BTreeMap<String, String>| {
            other.iter().all(|(key, value)| own.get(key) == Some(value))
        };
        contains(&self.labels, &other.labels) && contains(&self.annotations, &other.annotations)
    }

    /// Returns the labels and annotations whose keys `other` does not have.
    pub fn without(&self, other: &Metadata) -> Metadata {
        let mut rest = self.clone();
        rest.labels.retain(|key, _| !other.labels.contains_key(key));
        rest.annotations.retain(|key, _| !other.annotations.contains_key(key));
        rest
    }
}

/// The ServiceAccount of the members.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct ServiceAccountOptions {
    /// Labels and annotations of the ServiceAccount, for example those of a cloud identity.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,
}

/// What the volume claim of each member is made with.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClaimTemplate {
    /// Labels and annotations of each volume claim.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,

    /// The VolumeAttributesClass of each volume claim. It requires Kubernetes 1.34 or newer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub volume_attributes_class_name: Option<String>,
}

/// The PodDisruptionBudget of the members.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct DisruptionBudgetOptions {
    /// If false, no PodDisruptionBudget is created, and draining Kubernetes nodes may stop a majority of the members at
    /// once. Default true.
    #[serde(default = "yes")]
    pub enabled: bool,
}

impl Default for DisruptionBudgetOptions {
    fn default() -> Self {
        DisruptionBudgetOptions { enabled: true }
    }
}

/// The schema of a pod is larger than `kubectl apply` can take in a CRD.
pub(super) fn free_object(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
}

pub(super) fn yes() -> bool {
    true
}
