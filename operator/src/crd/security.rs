//! TLS for clients, users, and what the status says of both. TLS between members needs no field.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Tls {
    /// The certificate that clients see, and whether they have to use TLS.
    #[serde(default)]
    pub clients: ClientsTls,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClientsTls {
    /// Offered: only passwords need TLS. Required: every request does. Insecure: nothing does, for a mesh that encrypts by
    /// itself. A port-forward never needs it. Default Offered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<ClientTlsMode>,

    /// A Secret of your own with tls.crt and tls.key, as cert-manager writes it. Default: the operator issues the certificate,
    /// and renews it yearly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,

    /// Host names and IP addresses for the operator's certificate, beside those of the services and pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 1, max = 253)))]
    pub names: Vec<String>,
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum ClientTlsMode {
    #[default]
    Offered,
    Required,
    Insecure,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Access {
    /// The role of clients that do not log in: None, Reader, Writer, Backup, or Admin, which opens the cluster to all. Default None.
    #[serde(default)]
    pub anonymous: Role,

    /// Beside admin, whose password is in the Secret NAME-admin. Users that were made with `kotoba user` are left alone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub users: Vec<User>,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = Rule::new("has(self.passwordSecret) || has(self.certificateSecret)")
    .message("a user needs passwordSecret or certificateSecret"))]
pub struct User {
    /// Letters, digits and -_.@
    #[schemars(length(max = 63), regex(pattern = "^[A-Za-z0-9][-A-Za-z0-9_.@]*$"))]
    pub name: String,

    /// Reader, Writer, Admin or Backup; None locks the user out.
    pub role: Role,

    /// The Secret whose key `password` has the password, of 8 to 256 characters. For a new user the operator makes it if it is missing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub password_secret: Option<String>,

    /// The Secret into which the operator writes a certificate for this user: tls.crt, tls.key, ca.crt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub certificate_secret: Option<String>,
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum Role {
    #[default]
    None,
    Reader,
    Writer,
    Admin,
    Backup,
}

/// How the cluster is secured, as the database said last.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SecuritySummary {
    /// Required: members speak only TLS with each other. Offered: not before all have certificates and the upgrade is finished.
    /// Pending: a new cluster, which will require it.
    #[serde(default)]
    pub member_tls: MemberTls,

    /// The role of clients that do not log in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anonymous: Option<Role>,

    /// When the certificate that clients see expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<Time>,

    /// The ConfigMap whose ca.crt clients trust.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_config_map: Option<String>,
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum MemberTls {
    Pending,
    #[default]
    Offered,
    Required,
}
