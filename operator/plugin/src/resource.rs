//! Reads and changes the objects of one namespace.

use std::fmt::Debug;

use k8s_openapi::NamespaceResourceScope;

use k8s_openapi::api::events::v1::Event;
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
use crate::explain::Told;

/// Events of one resource that are looked at. They live for an hour; more than this no person reads.
const EVENTS_LIMIT: u32 = 200;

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

    /// What was told of a cluster, the newest last. Events are a courtesy: without the right to read them there are none.
    pub async fn told(&self, name: &str) -> Vec<Told> {
        let api: Api<Event> = Api::namespaced(self.client.clone(), &self.namespace);
        let wanted = format!("regarding.kind=KotobaCluster,regarding.name={name}");
        let listed = api
            .list(&ListParams::default().fields(&wanted).limit(EVENTS_LIMIT))
            .await;
        let mut events = listed.map(|list| list.items).unwrap_or_default();
        events.sort_by_key(|event| event.event_time.as_ref().map(|time| time.0));
        let now = Timestamp::now();
        events.into_iter().map(|event| told(event, now)).collect()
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

fn told(event: Event, now: Timestamp) -> Told {
    let last = event.series.map(|series| series.last_observed_time.0);
    let last = last
        .or(event.event_time.map(|time| time.0))
        .or(event.deprecated_last_timestamp.map(|time| time.0));
    let minutes = last.map(|last| now.duration_since(last).as_mins());
    Told {
        minutes: minutes.map(|minutes| u64::try_from(minutes).unwrap_or(0)),
        warning: event.type_.as_deref() == Some("Warning"),
        reason: event.reason.unwrap_or_default(),
        note: event.note.unwrap_or_default(),
    }
}
