//! The custom resource `KotobaUser`.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::database::DATABASE_NAME;

const OBJECT_NAME: &str = r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";

/// A user of a cluster, with its logins and its rights.
#[derive(CustomResource, KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[kube(
    group = "kotoba.dev",
    version = "v1alpha1",
    kind = "KotobaUser",
    namespaced,
    status = "KotobaUserStatus",
    shortname = "ku",
    category = "kotoba",
    derive = "PartialEq",
    doc = "A user of a KotobaCluster. Deleting it removes the user and its certificate, and keeps the Secret of its password.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Ready", type_ = "string", json_path = r#".status.conditions[?(@.type=="Ready")].status"#),
    printcolumn(name = "Status", type_ = "string", json_path = r#".status.conditions[?(@.type=="Ready")].message"#),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new("size(self.metadata.name) <= 63").message("the name must have at most 63 characters"),
    validation = Rule::new("self.spec.cluster == oldSelf.spec.cluster").message("spec.cluster cannot be changed: create another KotobaUser"),
    validation = Rule::new("has(self.spec.clusterNamespace) == has(oldSelf.spec.clusterNamespace) && (!has(self.spec.clusterNamespace) || self.spec.clusterNamespace == oldSelf.spec.clusterNamespace)")
        .message("spec.clusterNamespace cannot be changed: create another KotobaUser"),
    validation = Rule::new("(has(self.spec.name) ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) ? oldSelf.spec.name : oldSelf.metadata.name)")
        .message("a user cannot be renamed: create another KotobaUser")
)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = Rule::new("has(self.passwordSecret) || has(self.certificateSecret) || has(self.serviceAccount)")
    .message("a user needs passwordSecret, certificateSecret or serviceAccount"))]
#[x_kube(validation = Rule::new("!has(self.passwordSecret) || !has(self.certificateSecret) || self.passwordSecret != self.certificateSecret")
    .message("passwordSecret and certificateSecret must name different Secrets"))]
pub struct KotobaUserSpec {
    /// The name of a KotobaCluster. It cannot be changed.
    #[schemars(length(min = 1, max = 40), regex(pattern = r"^[a-z][-a-z0-9]*$"))]
    pub cluster: String,

    /// The namespace of the cluster, whose spec.access.namespaces must admit the namespace of this resource. It cannot be
    /// changed. In a cluster of another namespace, the user is named `NAME@NAMESPACE`. Default: the namespace of this
    /// resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63), regex(pattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster_namespace: Option<String>,

    /// The name of the user. It starts with a letter or digit, and may also contain the characters `-_.@`. It cannot be
    /// changed. Default: the name of this resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63), regex(pattern = "^[A-Za-z0-9][-A-Za-z0-9_.@]*$"))]
    pub name: Option<String>,

    /// Name of the Secret whose key `password` holds the password, which must have 8 to 256 characters. If the Secret does
    /// not appear within ten seconds, the operator creates it, and adds the address, the database and the CA.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253), regex(pattern = OBJECT_NAME))]
    pub password_secret: Option<String>,

    /// Name of the Secret into which the operator writes a certificate for this user, with the keys tls.crt, tls.key
    /// and ca.crt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253), regex(pattern = OBJECT_NAME))]
    pub certificate_secret: Option<String>,

    /// The pods of this service account log in as the user with their tokens. The cluster needs
    /// spec.access.serviceAccounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<ServiceAccountName>,

    /// The database of a client that chooses none. Default: the database of the first grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63), regex(pattern = DATABASE_NAME))]
    pub home_database: Option<String>,

    /// The databases that the user may use. The operator takes away all other rights.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["database".into()]))]
    pub grants: Vec<Grant>,

    /// Whether the user may read the cluster's import files and URLs, with LOAD CSV and apoc.load.json. All users who may do
    /// so see the same files. Default false, or true in a cluster that was created by version 0.4 or earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load: Option<bool>,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct ServiceAccountName {
    /// The namespace of the service account. Default: the namespace of this resource.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63), regex(pattern = OBJECT_NAME))]
    pub namespace: Option<String>,

    /// The name of the service account.
    #[schemars(length(max = 169), regex(pattern = OBJECT_NAME))]
    pub name: String,
}

#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct Grant {
    /// The name of the database.
    #[schemars(length(max = 63), regex(pattern = DATABASE_NAME))]
    pub database: String,

    /// What the user may do there. A Reader reads, an Editor also writes, and an Architect also manages indexes and
    /// constraints.
    pub role: GrantedRole,
}

#[derive(JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum GrantedRole {
    Reader,
    Editor,
    Architect,
}

/// Whether the user can log in.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KotobaUserStatus {
    /// The metadata.generation that this status describes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,

    /// The conditions Ready and Stalled.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 10))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".into()]))]
    pub conditions: Vec<Condition>,
}
