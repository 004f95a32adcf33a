//! Reads and changes the objects of one namespace.

use std::fmt::Debug;

use k8s_openapi::NamespaceResourceScope;

use k8s_openapi::jiff::Timestamp;
use kotoba_operator::crd::KotobaCluster;
use kotoba_operator::names::RESTART_ANNOTATION;
use kube::api::{Api, ListParams, Patch, PatchParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config, Resource};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::args::Access;
use crate::error::Error;

/// An object in a namespace.
pub trait Object:
    Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned
{
}

impl<K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned>
    Object for K
{
}

/// A client, and the namespace it works in.
pub struct Kubernetes {
    pub client: Client,
    pub namespace: String,
}

/// By the kubeconfig as kubectl reads it, or by the account of the pod this runs in.
pub async fn connect(access: Access) -> Result<Kubernetes, Error> {
    let unread = |source| Error::Kubeconfig(Box::new(source));
    let options = KubeConfigOptions {
        context: access.context,
        ..KubeConfigOptions::default()
    };
    let mut config = match (access.kubeconfig, &options.context) {
        (Some(file), _) => {
            let read = Kubeconfig::read_from(file).map_err(unread)?;
            Config::from_custom_kubeconfig(read, &options).await.map_err(unread)?
        }
        (None, Some(_)) => Config::from_kubeconfig(&options).await.map_err(unread)?,
        (None, None) => {
            let inferred = Config::infer().await;
            inferred.map_err(|source| Error::Client(Box::new(kube::Error::InferConfig(source))))?
        }
    };
    if access.as_user.is_some() {
        config.auth_info.impersonate = access.as_user;
        config.auth_info.impersonate_groups = Some(access.as_group);
    }
    let namespace = access.namespace.unwrap_or_else(|| config.default_namespace.clone());
    let client = Client::try_from(config).map_err(|source| Error::Client(Box::new(source)))?;
    Ok(Kubernetes { client, namespace })
}

impl Kubernetes {
    pub async fn cluster(&self, name: &str) -> Result<KotobaCluster, Error> {
        let found = self.api().get_opt(name).await.map_err(|source| Error::Read {
            name: name.to_owned(),
            source: Box::new(source),
        })?;
        found.ok_or_else(|| Error::NotFound {
            namespace: self.namespace.clone(),
            name: name.to_owned(),
        })
    }

    /// Writes the time into the annotation that the operator puts into the pod template.
    pub async fn ask_for_restart(&self, name: &str, now: Timestamp) -> Result<(), Error> {
        let patch = json!({ "metadata": { "annotations": { RESTART_ANNOTATION: now.to_string() } } });
        self.patch::<KotobaCluster>(name, patch).await
    }

    pub async fn get<K: Object>(&self, name: &str) -> Result<Option<K>, Error> {
        self.api().get_opt(name).await.map_err(Error::api::<K>("read"))
    }

    /// An empty selector selects all objects.
    pub async fn list<K: Object>(&self, selector: &str) -> Result<Vec<K>, Error> {
        let listed = self.api().list(&ListParams::default().labels(selector)).await;
        Ok(listed.map_err(Error::api::<K>("list"))?.items)
    }

    pub async fn create<K: Object>(&self, object: &K) -> Result<K, Error> {
        self.api()
            .create(&PostParams::default(), object)
            .await
            .map_err(Error::api::<K>("create"))
    }

    pub async fn patch<K: Object>(&self, name: &str, patch: Value) -> Result<(), Error> {
        let patched = self
            .api::<K>()
            .patch(name, &PatchParams::default(), &Patch::Merge(patch))
            .await;
        patched.map(drop).map_err(Error::api::<K>("change"))
    }

    pub fn api<K: Object>(&self) -> Api<K> {
        Api::namespaced(self.client.clone(), &self.namespace)
    }
}
