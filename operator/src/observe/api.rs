//! Single reads of the API server, each with an error that names what was read.

use k8s_openapi::NamespaceResourceScope;
use kube::api::{Api, ListParams};
use kube::{Client, Resource};
use serde::de::DeserializeOwned;

use crate::names::ClusterName;
use crate::refusal::refusal;

/// More pods than a cluster may have members, so one page always holds them all.
const LIST_LIMIT: u32 = 500;

/// Which read failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("read {kind} {name}")]
    Get {
        kind: String,
        name: String,
        #[source]
        source: kube::Error,
    },
    #[error("ask what this Kubernetes can do")]
    Discover {
        #[source]
        source: kube::Error,
    },
    #[error("list the {kind} objects with the label {name}")]
    List {
        kind: String,
        name: String,
        #[source]
        source: kube::Error,
    },
}

impl Error {
    /// What the API server said to a read that it does not allow.
    pub fn refusal(&self) -> Option<String> {
        match self {
            Error::Get { source, .. } | Error::Discover { source } | Error::List { source, .. } => {
                refusal(source).map(|told| format!("{self}: {told}"))
            }
        }
    }
}

pub async fn get<K>(client: &Client, namespace: &str, name: &str) -> Result<Option<K>, Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + std::fmt::Debug + DeserializeOwned,
{
    let api: Api<K> = Api::namespaced(client.clone(), namespace);
    api.get_opt(name).await.map_err(|source| get_error::<K>(name, source))
}

pub async fn list<K>(client: &Client, name: &ClusterName) -> Result<Vec<K>, Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + std::fmt::Debug + DeserializeOwned,
{
    list_labelled(client, &name.namespace, &name.selector_text()).await
}

pub(super) async fn list_labelled<K>(client: &Client, namespace: &str, selector: &str) -> Result<Vec<K>, Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + std::fmt::Debug + DeserializeOwned,
{
    let api: Api<K> = Api::namespaced(client.clone(), namespace);
    let wanted = ListParams::default().labels(selector).limit(LIST_LIMIT);
    let found = api.list(&wanted).await.map_err(|source| Error::List {
        kind: K::kind(&()).into_owned(),
        name: selector.to_owned(),
        source,
    })?;
    Ok(found.items)
}

pub(super) fn get_error<K: Resource<DynamicType = ()>>(name: &str, source: kube::Error) -> Error {
    Error::Get {
        kind: K::kind(&()).into_owned(),
        name: name.to_owned(),
        source,
    }
}
