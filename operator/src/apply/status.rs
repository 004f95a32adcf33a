//! Writes the status, on the condition that no other client wrote the resource since it was read.

use k8s_openapi::NamespaceResourceScope;
use kube::api::{Api, Patch, PatchParams};
use kube::{Client, Resource, ResourceExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::Error;
use crate::crd::{KotobaCluster, KotobaClusterStatus};
use crate::names::ClusterName;

/// Apart from the manager of the objects: a status field that is left out must go, and only that.
const STATUS_MANAGER: &str = "kotoba-operator-status";

/// Writes a status and gives the new resource version.
///
/// Fails with a conflict if the resource has another version than `version` by now: another operator, or an edit
/// of the spec that this status does not speak of.
pub async fn write_status(
    client: &Client,
    name: &ClusterName,
    version: &str,
    status: &KotobaClusterStatus,
) -> Result<String, Error> {
    write_status_of::<KotobaCluster>(client, (&name.namespace, &name.name), version, status).await
}

/// The same of any of the custom resources.
pub async fn write_status_of<K>(
    client: &Client,
    (namespace, name): (&str, &str),
    version: &str,
    status: &impl Serialize,
) -> Result<String, Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + DeserializeOwned,
{
    let api: Api<K> = Api::namespaced(client.clone(), namespace);
    let patch = json!({
        "apiVersion": K::api_version(&()),
        "kind": K::kind(&()),
        "metadata": { "name": name, "resourceVersion": version },
        "status": status,
    });
    let params = PatchParams::apply(STATUS_MANAGER).force();
    let written = api.patch_status(name, &params, &Patch::Apply(patch)).await;
    let written = written.map_err(|source| Error::Status {
        name: name.to_owned(),
        source,
    })?;
    Ok(written.resource_version().unwrap_or_default())
}
