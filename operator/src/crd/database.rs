//! The custom resource `KotobaDatabase`.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The rules are those of the database. Its names are not case-sensitive, so only lower case is accepted here.
pub(super) const DATABASE_NAME: &str = r"^[a-z0-9][-a-z0-9.]+[a-z0-9]$";

/// A database in a cluster.
#[derive(CustomResource, KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[kube(
    group = "kotoba.dev",
    version = "v1alpha1",
    kind = "KotobaDatabase",
    namespaced,
    status = "KotobaDatabaseStatus",
    shortname = "kdb",
    category = "kotoba",
    derive = "PartialEq",
    doc = "A database in a KotobaCluster. Deleting it deletes no data, unless spec.deletionPolicy is Delete.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Ready", type_ = "string", json_path = r#".status.conditions[?(@.type=="Ready")].status"#),
    printcolumn(name = "Status", type_ = "string", json_path = r#".status.conditions[?(@.type=="Ready")].message"#),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new("size(self.metadata.name) <= 63").message("the name must have at most 63 characters"),
    validation = Rule::new("self.spec.cluster == oldSelf.spec.cluster").message("spec.cluster cannot be changed: create another KotobaDatabase"),
    validation = Rule::new("(has(self.spec.name) ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) ? oldSelf.spec.name : oldSelf.metadata.name)")
        .message("a database cannot be renamed: create another KotobaDatabase"),
    validation = Rule::new("has(self.spec.copyOf) == has(oldSelf.spec.copyOf) && (!has(self.spec.copyOf) || self.spec.copyOf == oldSelf.spec.copyOf)")
        .message("spec.copyOf cannot be changed: create another KotobaDatabase"),
    validation = Rule::new("has(self.spec.placement) == has(oldSelf.spec.placement) && (!has(self.spec.placement) || self.spec.placement == oldSelf.spec.placement)")
        .message("spec.placement cannot be changed: create another KotobaDatabase with spec.copyOf")
)]
#[serde(rename_all = "camelCase")]
pub struct KotobaDatabaseSpec {
    /// The name of a KotobaCluster in this namespace. It cannot be changed.
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-z][-a-z0-9]*$"))]
    pub cluster: String,

    /// The name of the database, which has 3 to 63 lower-case letters, digits, dots and dashes. It cannot be changed.
    /// Default: the name of this resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63), regex(pattern = DATABASE_NAME))]
    pub name: Option<String>,

    /// What happens to the database when this resource is deleted. Retain keeps it, and Delete drops it. A database that
    /// this resource has not created is always kept, and so is one whose resource is deleted while no operator runs. Default Retain.
    #[serde(default)]
    pub deletion_policy: DeletionPolicy,

    /// The limits of the database, which replace those from ALTER DATABASE. If this field is removed, the limits stay as they
    /// are; set it to {} to remove them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<DatabaseLimits>,

    /// Another database of the cluster, of which this one begins as a copy. It has an effect only when the resource creates
    /// the database, and cannot be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_of: Option<CopySource>,

    /// Together keeps the database in one partition, which makes its writes cheaper on more than three members. Spread divides
    /// it among all partitions. It cannot be changed. Default: that of the source of a copy, or else the cluster's
    /// spec.config.defaultPlacement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placement: Option<DatabasePlacement>,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum DatabasePlacement {
    Spread,
    Together,
}

impl DatabasePlacement {
    /// Returns the word that the database uses.
    pub fn word(self) -> &'static str {
        match self {
            DatabasePlacement::Spread => "spread",
            DatabasePlacement::Together => "together",
        }
    }
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct CopySource {
    /// The name of the database that is copied.
    #[schemars(length(max = 63), regex(pattern = DATABASE_NAME))]
    pub database: String,

    /// The time whose state is copied, such as 2027-01-14T09:30:00Z. The cluster must still keep its history. Default: the present.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub as_of: Option<String>,
}

#[derive(KubeSchema, Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DatabaseLimits {
    /// The number of transactions that the database may have on each member at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub max_transactions: Option<i64>,

    /// The memory in MiB that the database's statements may hold together on each member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 16, max = 1_048_576))]
    pub max_memory_mib: Option<i64>,

    /// The time in milliseconds after which a transaction is ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 100, max = 1_000_000_000))]
    pub transaction_timeout_ms: Option<i64>,

    /// The number of nodes and relationships beyond which transactions cannot add any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub max_entities: Option<i64>,
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum DeletionPolicy {
    #[default]
    Retain,
    Delete,
}

/// Whether the database exists.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaDatabaseStatus {
    /// The metadata.generation that this status describes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The id of the cluster in which the database has existed. If it is dropped there, it is not created again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,

    /// The conditions Ready and Stalled.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}
