//! TLS for clients, users, and what the status says of both. TLS between members needs no field.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::JobOptions;
use super::database::DATABASE_NAME;

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Tls {
    /// The certificate that is presented to clients, and whether clients must use TLS.
    #[serde(default)]
    pub clients: ClientsTls,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClientsTls {
    /// Which requests must use TLS. With Offered, only requests with a password must. With Required, all requests must.
    /// With Insecure, none must, which is meant for a service mesh that encrypts the traffic itself. A port-forward
    /// never needs TLS. Default Offered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<ClientTlsMode>,

    /// Name of your own Secret with tls.crt and tls.key, as cert-manager writes it. By default, the operator issues the
    /// certificate and renews it every year.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,

    /// Host names and IP addresses that the operator adds to its certificate, in addition to those of the Services and
    /// pods.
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
#[serde(rename_all = "camelCase")]
pub struct Access {
    /// The role of clients that do not log in: None, Reader, Writer, Backup or Admin. Admin opens the cluster to
    /// everyone. Default None.
    #[serde(default)]
    pub anonymous: Role,

    /// Users in addition to admin, whose password is in the Secret NAME-admin. The operator does not change users that
    /// were created with `kotoba user`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub users: Vec<User>,

    /// If true, pods can log in with the tokens of their service accounts. A KotobaUser gives a service account its rights.
    /// The audience of the tokens is kotoba.dev/NAMESPACE/NAME of this cluster. Default false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub service_accounts: bool,

    /// The OpenID Connect providers whose tokens are accepted as logins. For each, a pod fetches the public keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub issuers: Vec<TokenIssuer>,

    /// The other namespaces in which a KotobaUser may name this cluster. By default there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256))]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["name".into()]))]
    pub namespaces: Vec<AdmittedNamespace>,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct AdmittedNamespace {
    /// The name of the namespace.
    #[schemars(length(max = 63), regex(pattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,

    /// The databases for which the KotobaUser resources of that namespace may have grants.
    #[schemars(length(min = 1, max = 64), inner(length(max = 63), pattern(DATABASE_NAME)))]
    pub databases: Vec<String>,

    /// Whether those resources may set spec.load to true, which lets their users read the import files of all namespaces.
    /// Default false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub load: bool,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = Rule::new("self.name != 'kubernetes'")
    .message("the issuer kubernetes is reserved for access.serviceAccounts: choose another name"))]
#[x_kube(validation = Rule::new("has(self.keysUrl) || self.url.startsWith('https://')")
    .message("url must begin with https://, unless keysUrl is set"))]
pub struct TokenIssuer {
    /// A name of at most 15 characters. The users of the issuer are called NAME:SUBJECT.
    #[schemars(length(max = 15), regex(pattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub name: String,

    /// The value of the claim `iss` in the tokens. Without keysUrl, the keys are found by OpenID Connect discovery at this URL.
    #[schemars(length(min = 1, max = 512))]
    pub url: String,

    /// The address of the issuer's JSON Web Key Set. Set it if the issuer has another address inside Kubernetes than in `iss`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 512), regex(pattern = "^https://"))]
    pub keys_url: Option<String>,

    /// The claim that names the user. Choose one that users cannot set themselves. Default sub.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub user_claim: Option<String>,

    /// The value that the claim `aud` of a token must contain.
    #[schemars(length(min = 1, max = 512))]
    pub audience: String,

    /// The claim that lists the groups of a token. Dots lead into nested claims. Default groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub groups_claim: Option<String>,

    /// The roles that the members of groups get.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub mappings: Vec<GroupMapping>,

    /// Name of a ConfigMap whose key ca.crt holds the CA of the issuer's server. By default, the public CAs are trusted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_config_map: Option<String>,

    /// Options for the pod that fetches the keys. By default, it requests 10m of CPU and 32Mi of memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<JobOptions>,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct GroupMapping {
    /// The name of a group in the tokens.
    #[schemars(length(min = 1, max = 512))]
    pub group: String,

    /// The name of a role as SHOW ROLES lists it, such as reader, editor, architect or admin.
    #[schemars(length(min = 1, max = 63))]
    pub role: String,
}

#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = Rule::new("has(self.passwordSecret) || has(self.certificateSecret)")
    .message("a user needs passwordSecret or certificateSecret"))]
pub struct User {
    /// Name of the user. It starts with a letter or digit, and may also contain the characters `-_.@`.
    #[schemars(length(max = 63), regex(pattern = "^[A-Za-z0-9][-A-Za-z0-9_.@]*$"))]
    pub name: String,

    /// Role of the user: Reader, Writer, Admin or Backup. None locks the user out.
    pub role: Role,

    /// Name of the Secret whose key `password` holds the password, which must have 8 to 256 characters. If the Secret of
    /// a new user does not appear within ten seconds, the operator creates it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub password_secret: Option<String>,

    /// Name of the Secret into which the operator writes a certificate for this user, with the keys tls.crt, tls.key
    /// and ca.crt.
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

/// The security settings that the database last reported.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SecuritySummary {
    /// Whether members require TLS from each other. Required means that they do. Offered means that they will after all
    /// members have certificates and the upgrade is finished. Pending means that the cluster is new and will require
    /// TLS.
    #[serde(default)]
    pub member_tls: MemberTls,

    /// The role of clients that do not log in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anonymous: Option<Role>,

    /// Name of the Secret whose key `password` holds the password of the user admin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin_secret: Option<String>,

    /// When the certificate that is presented to clients expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<Time>,

    /// Name of the ConfigMap whose key ca.crt holds the certificate authority that clients should trust.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_config_map: Option<String>,

    /// The Secrets that hold certificates of users, by the name of the user. The operator goes on renewing them after
    /// spec.access is removed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub certificate_secrets: BTreeMap<String, String>,

    /// Since when the operator waits for a missing password Secret, before it generates the password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passwords_awaited_since: Option<Time>,

    /// The last time that the operator generated passwords again because their Secrets were deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_password_change: Option<PasswordChange>,

    /// Since when the replacement of the CA waits for members to load their certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rotation_waits_since: Option<Time>,
}

/// Passwords that were generated again.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
pub struct PasswordChange {
    /// The names of their Secrets.
    pub secrets: Vec<String>,
    /// When they were generated.
    #[schemars(extend("description" = "When they were generated."))]
    pub time: Time,
}

#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum MemberTls {
    Pending,
    #[default]
    Offered,
    Required,
}
