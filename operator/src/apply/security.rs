//! Writes the Secrets of a pass, and gives the database its users and its policy.

use k8s_openapi::api::core::v1::Secret;
use kotoba_proto::v1;
use kube::api::{Api, Patch, PatchParams, PostParams};
use kube::{Client, ResourceExt};
use serde_json::json;

use super::objects::apply;
use super::{Applier, Error, Refusals};
use crate::admin::{Admin, CallError, Target};
use crate::build::secrets::{NewOwners, Secrets};
use crate::crd::{ClientTlsMode, Role};
use crate::names::{ClusterName, OPERATOR, PASSWORD_KEY};
use crate::observe::{Observed, target};
use crate::plan::{AccessChange, Password};

/// Each hashes a password; the next pass goes on.
const CHANGES_A_PASS: usize = 8;

/// Ends at the first that is refused: certificates of a CA whose key is not stored must reach no member.
///
/// Returns whether the content of all Secrets was written.
pub async fn apply_secrets(applier: &Applier<'_>, built: &Secrets, refusals: &mut Refusals) -> Result<bool, Error> {
    let client = applier.client;
    for secret in &built.secrets {
        if refusals.note(write_secret(client, secret).await)?.is_none() {
            return Ok(false);
        }
    }
    if let Some(map) = &built.ca_map {
        refusals.note(applier.apply(map).await)?;
    }
    for change in &built.owners {
        refusals.note(set_owners(client, &applier.cluster.namespace, change).await)?;
    }
    Ok(true)
}

pub async fn set_owners(client: &Client, namespace: &str, change: &NewOwners) -> Result<Secret, Error> {
    let api: Api<Secret> = Api::namespaced(client.clone(), namespace);
    let mut patch = json!({ "metadata": change.metadata });
    patch["metadata"]["resourceVersion"] = json!(change.version);
    patch["metadata"]["ownerReferences"] = json!(change.owners);
    let patched = api
        .patch(&change.secret, &PatchParams::default(), &Patch::Merge(patch))
        .await;
    patched.map_err(|source| Error::Object {
        kind: "Secret".to_owned(),
        name: change.secret.clone(),
        source,
    })
}

/// Fails if another writer has created or changed the Secret since it was read.
pub async fn write_secret(client: &Client, secret: &Secret) -> Result<Secret, Error> {
    if secret.metadata.resource_version.is_some() {
        return apply(client, secret).await;
    }
    let api: Api<Secret> = Api::namespaced(client.clone(), &secret.namespace().unwrap_or_default());
    let params = PostParams {
        dry_run: false,
        field_manager: Some(OPERATOR.to_owned()),
    };
    api.create(&params, secret).await.map_err(|source| Error::Object {
        kind: "Secret".to_owned(),
        name: secret.name_any(),
        source,
    })
}

/// Gives why a change has failed; the next pass decides anew.
pub async fn change_access(
    admin: &Admin,
    name: &ClusterName,
    observed: &Observed,
    changes: &[AccessChange],
) -> Option<String> {
    let target = target(name, observed, observed.database.catalogue()?.answered_by).ok()?;
    for change in changes.iter().take(CHANGES_A_PASS) {
        if let Err(error) = perform(admin, &target, observed, change.clone()).await {
            return Some(error.to_string());
        }
    }
    None
}

async fn perform(admin: &Admin, target: &Target, observed: &Observed, change: AccessChange) -> Result<(), CallError> {
    match change {
        AccessChange::SetUser {
            name,
            role,
            password,
            source,
        } => {
            let password = match password {
                Password::None => Some(String::new()),
                Password::Stays => None,
                Password::InSecret(secret) => Some(observed.secrets.found[&secret].data[PASSWORD_KEY].clone()),
            };
            let role = number(role);
            admin
                .set_user(
                    target,
                    v1::SetUserRequest {
                        name,
                        role,
                        password,
                        source,
                    },
                )
                .await
        }
        AccessChange::RemoveUser(name) => admin.remove_user(target, name).await,
        AccessChange::SetPolicy { anonymous, client_tls } => {
            let request = v1::SetPolicyRequest {
                anonymous: anonymous.map_or(0, number),
                client_tls: i32::from(match client_tls {
                    ClientTlsMode::Offered => v1::ClientTls::Offered,
                    ClientTlsMode::Required => v1::ClientTls::Required,
                    ClientTlsMode::Insecure => v1::ClientTls::Insecure,
                }),
            };
            admin.set_policy(target, request).await
        }
    }
}

fn number(role: Role) -> i32 {
    i32::from(match role {
        Role::None => v1::Role::None,
        Role::Reader => v1::Role::Reader,
        Role::Writer => v1::Role::Writer,
        Role::Admin => v1::Role::Admin,
        Role::Backup => v1::Role::Backup,
    })
}
