//! Groups of read replicas in the spec.

use kube::KubeSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Resources;
use super::templates::free_object;

/// A group of read replicas. Each holds a copy of the whole graph, serves reads from it, and never votes.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadReplicas {
    /// Name of the group. Its pods and its Service are named CLUSTER-read-NAME.
    #[schemars(length(min = 1, max = 45), pattern(r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,

    /// Number of read replicas in the group. Lowering it deletes pods and their disks at once. Default 1.
    #[serde(default = "one")]
    #[schemars(range(min = 0, max = 16))]
    pub replicas: i32,

    /// If set, an autoscaler may scale the StatefulSet of the group between replicas and this number. By default, the
    /// operator takes such a change back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 16))]
    pub max_replicas: Option<i32>,

    /// Region in which the pods run, as the label topology.regionKey of the Kubernetes nodes names it. By default they
    /// may run in any region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), pattern(r"^[-_.A-Za-z0-9]+$"))]
    pub region: Option<String>,

    /// The disk of each read replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<ReadReplicaStorage>,

    /// CPU and memory of each read replica. Default: spec.resources.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    /// Additions to the pod of each read replica. If this field is set, it is used instead of spec.podTemplate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "free_object")]
    pub pod_template: Option<Map<String, Value>>,
}

/// The disk of each read replica.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReadReplicaStorage {
    /// Size of the disk, which has to hold the whole graph. Raising it enlarges the disks. Default: spec.storage.size.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32))]
    pub size: Option<String>,

    /// Storage class of the disk. Changing it, or lowering the size, replaces the disks one at a time. Default:
    /// spec.storage.storageClassName.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub storage_class_name: Option<String>,
}

fn one() -> i32 {
    1
}
