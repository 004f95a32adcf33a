//! What the two kinds of resources have in common: how they are named and listed.

use std::collections::BTreeSet;
use std::fmt::Debug;

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::api::{Api, ListParams};
use kube::{Client, Resource, ResourceExt};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::database_name;
use crate::crd::{
    ConditionStatus, ConditionType, KotobaDatabase, KotobaDatabaseStatus, KotobaUser, KotobaUserStatus, condition_of,
    truth_of,
};
use crate::names::ClusterName;
use crate::observe;
use crate::reconcile::Error;
use crate::refusal::refusal;

const PAGE_ITEMS: u32 = 500;
/// The API server answers with this code if a CRD is missing.
pub(super) const NOT_FOUND: u16 = 404;

pub(super) trait Managed:
    Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static
{
    type Status: Serialize + PartialEq + Sync;

    fn cluster(&self) -> ClusterName;

    /// Returns whether the resource is in another namespace than its cluster.
    fn is_guest(&self) -> bool {
        self.meta().namespace.as_ref() != Some(&self.cluster().namespace)
    }

    /// Returns the name by which the database notes the resource. That of a guest begins with its namespace.
    fn qualified_name(&self) -> String {
        match self.namespace().filter(|_| self.is_guest()) {
            Some(namespace) => format!("{namespace}/{}", self.name_any()),
            None => self.name_any(),
        }
    }

    /// Returns the name of the database or of the user.
    fn target(&self) -> String;

    fn status(&self) -> Option<&Self::Status>;

    fn conditions(&self) -> &[Condition];

    /// `seen_in` is the id of the cluster, if the database is known to exist there.
    fn new_status(&self, conditions: Vec<Condition>, seen_in: Option<&str>) -> Self::Status;

    /// It is unknown if the spec has changed since the status was written.
    fn readiness(&self) -> ConditionStatus {
        let ready = condition_of(self.conditions(), ConditionType::Ready);
        if ready.is_some_and(|ready| ready.observed_generation == self.meta().generation) {
            truth_of(self.conditions(), ConditionType::Ready)
        } else {
            ConditionStatus::Unknown
        }
    }
}

impl Managed for KotobaDatabase {
    type Status = KotobaDatabaseStatus;

    fn cluster(&self) -> ClusterName {
        ClusterName {
            namespace: self.namespace().unwrap_or_default(),
            name: self.spec.cluster.clone(),
        }
    }

    fn target(&self) -> String {
        let name = self.spec.name.as_ref().or(self.metadata.name.as_ref());
        database_name(name.map_or("", String::as_str)).to_owned()
    }

    fn status(&self) -> Option<&Self::Status> {
        self.status.as_ref()
    }

    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn new_status(&self, conditions: Vec<Condition>, seen_in: Option<&str>) -> Self::Status {
        let recorded = || self.status.as_ref()?.cluster_id.clone();
        KotobaDatabaseStatus {
            observed_generation: self.metadata.generation,
            cluster_id: seen_in.map(str::to_owned).or_else(recorded),
            conditions,
        }
    }
}

impl Managed for KotobaUser {
    type Status = KotobaUserStatus;

    fn cluster(&self) -> ClusterName {
        ClusterName {
            namespace: self
                .spec
                .cluster_namespace
                .clone()
                .or(self.namespace())
                .unwrap_or_default(),
            name: self.spec.cluster.clone(),
        }
    }

    fn target(&self) -> String {
        let name = self.spec.name.as_ref().or(self.metadata.name.as_ref());
        let name = name.cloned().unwrap_or_default();
        // A certificate or a restored user is bound to the name alone, so no guest may choose the name of another user.
        match self.namespace().filter(|_| self.is_guest()) {
            Some(namespace) => format!("{name}@{namespace}"),
            None => name,
        }
    }

    fn status(&self) -> Option<&Self::Status> {
        self.status.as_ref()
    }

    fn conditions(&self) -> &[Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn new_status(&self, conditions: Vec<Condition>, _: Option<&str>) -> Self::Status {
        KotobaUserStatus {
            observed_generation: self.metadata.generation,
            conditions,
        }
    }
}

/// The resources of one kind that name a cluster.
pub(super) struct Listed<K> {
    /// The oldest comes first.
    pub items: Vec<K>,
    /// If the CRD is missing, the empty list does not prove that anyone wanted a resource gone.
    pub is_defined: bool,
    pub unreadable_namespaces: BTreeSet<String>,
}

impl<K: Managed> Listed<K> {
    /// A resource that is being deleted is left as it is until it is gone.
    pub fn living(&self) -> impl Iterator<Item = &K> {
        self.items
            .iter()
            .filter(|item| item.meta().deletion_timestamp.is_none())
    }

    /// Returns whether there is a resource with this name for this database or user.
    pub fn has(&self, resource: &str, target: &str) -> bool {
        let mut items = self.items.iter();
        items.any(|item| item.target() == target && item.qualified_name() == resource)
    }

    /// Returns whether it is certain that no resource with this name stands for this database or user.
    pub fn lacks(&self, resource: &str, target: &str) -> bool {
        let namespace = resource.split_once('/').map(|(namespace, _)| namespace);
        let is_unreadable = namespace.is_some_and(|namespace| self.unreadable_namespaces.contains(namespace));
        self.is_defined && !is_unreadable && !self.has(resource, target)
    }

    /// Returns the name of another resource that has the right to the same database or user. That is the one which the
    /// database has noted, or else the oldest.
    pub fn rival_of(&self, resource: &K, noted: Option<&str>) -> Option<String> {
        let target = resource.target();
        let holder = noted.filter(|noted| self.has(noted, &target)).map(str::to_owned);
        let oldest = || {
            self.items
                .iter()
                .find(|item| item.target() == target)
                .map(K::qualified_name)
        };
        holder.or_else(oldest).filter(|name| *name != resource.qualified_name())
    }
}

/// Asks the API server itself, so that a resource which is missing from the list is certainly gone.
pub(super) async fn list_resources<K: Managed>(
    client: &Client,
    cluster: &ClusterName,
    namespaces: &BTreeSet<String>,
) -> Result<Listed<K>, Error> {
    let mut listed = Listed {
        items: Vec::new(),
        is_defined: true,
        unreadable_namespaces: BTreeSet::new(),
    };
    for namespace in namespaces {
        match list_in::<K>(client, cluster, namespace).await {
            Ok(items) => listed.items.extend(items),
            Err(kube::Error::Api(status)) if status.code == NOT_FOUND => listed.is_defined = false,
            // The operator may have been installed for other namespaces.
            Err(error) if *namespace != cluster.namespace && refusal(&error).is_some() => {
                listed.unreadable_namespaces.insert(namespace.clone());
            }
            Err(source) => {
                let kind = K::plural(&()).into_owned();
                let name = format!("of the cluster {}", cluster.name);
                return Err(observe::Error::Get { kind, name, source }.into());
            }
        }
    }
    listed
        .items
        .sort_by_cached_key(|item| (item.creation_timestamp(), item.qualified_name()));
    Ok(listed)
}

async fn list_in<K: Managed>(client: &Client, cluster: &ClusterName, namespace: &str) -> Result<Vec<K>, kube::Error> {
    let api: Api<K> = Api::namespaced(client.clone(), namespace);
    let mut items = Vec::new();
    let mut next = ListParams::default().limit(PAGE_ITEMS);
    loop {
        let page = api.list(&next).await?;
        items.extend(page.items.into_iter().filter(|item| item.cluster() == *cluster));
        next.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if next.continue_token.is_none() {
            return Ok(items);
        }
    }
}
