//! Skips an apply that would change nothing: the object has the version that the last apply of the same content left.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Mutex, MutexGuard, PoisonError};

use k8s_openapi::NamespaceResourceScope;
use kube::{Client, Resource, ResourceExt};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Error;
use super::objects::{apply, apply_or_delete};
use crate::names::ClusterName;

/// The digest of the content that was applied, and the resource version afterwards, by `Kind name`.
type LastApplies = BTreeMap<String, (blake3::Hash, String)>;

/// What this process has last applied for each cluster.
#[derive(Debug, Default)]
pub struct ApplyHistory(Mutex<BTreeMap<ClusterName, LastApplies>>);

impl ApplyHistory {
    pub fn forget(&self, cluster: &ClusterName) {
        self.lock().remove(cluster);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<ClusterName, LastApplies>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Applies the objects of one cluster in one pass.
pub struct Applier<'a> {
    pub client: &'a Client,
    pub cluster: &'a ClusterName,
    pub history: &'a ApplyHistory,
    /// The resource versions that this pass has read, by `Kind name`.
    pub versions: &'a BTreeMap<String, String>,
}

impl Applier<'_> {
    /// Returns the object afterwards, or none if the apply was skipped.
    pub(super) async fn apply<K>(&self, object: &K) -> Result<Option<K>, Error>
    where
        K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned,
    {
        let (key, digest) = identify(object);
        let last = self.last_apply(&key);
        if last.is_some_and(|(content, version)| content == digest && self.versions.get(&key) == Some(&version)) {
            return Ok(None);
        }
        let applied = apply(self.client, object).await?;
        let version = applied.resource_version().unwrap_or_default();
        let mut history = self.history.lock();
        history
            .entry(self.cluster.clone())
            .or_default()
            .insert(key, (digest, version));
        Ok(Some(applied))
    }

    /// Returns whether this process has last applied the object with the same content.
    pub(super) fn has_applied<K: Resource<DynamicType = ()> + Serialize>(&self, object: &K) -> bool {
        let (key, digest) = identify(object);
        self.last_apply(&key).is_some_and(|(content, _)| content == digest)
    }

    fn last_apply(&self, key: &str) -> Option<(blake3::Hash, String)> {
        self.history.lock().get(self.cluster)?.get(key).cloned()
    }

    pub(super) async fn apply_or_delete<K>(
        &self,
        wanted: Option<&K>,
        name: &str,
        uid: Option<&String>,
    ) -> Result<(), Error>
    where
        K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned,
    {
        match wanted {
            Some(object) => self.apply(object).await.map(drop),
            None => apply_or_delete::<K>(self.client, None, (&self.cluster.namespace, name, uid)).await,
        }
    }
}

/// Returns `Kind name` and the digest of the content.
fn identify<K: Resource<DynamicType = ()> + Serialize>(object: &K) -> (String, blake3::Hash) {
    let key = format!("{} {}", K::kind(&()), object.name_any());
    let content = serde_json::to_vec(object).expect("an object has a JSON form");
    (key, blake3::hash(&content))
}
