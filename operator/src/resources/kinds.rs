//! What the two kinds of resources have in common: how they are listed, and how their status is written.

use std::fmt::Debug;

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::api::{Api, ListParams};
use kube::{Client, Resource, ResourceExt};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::database_name;
use crate::apply::write_status_of;
use crate::crd::{
    ConditionStatus, ConditionType, KotobaDatabase, KotobaDatabaseStatus, KotobaUser, KotobaUserStatus, condition_of,
    set_conditions, truth_of,
};
use crate::names::ClusterName;
use crate::observe;
use crate::reconcile::{Context, Error, now, still_leading};
use crate::status::Verdict;

const PAGE_ITEMS: u32 = 500;
/// The API server answers with this code if a CRD is missing.
pub(super) const NOT_FOUND: u16 = 404;

pub(super) trait Managed:
    Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync + 'static
{
    type Status: Serialize + PartialEq + Sync;

    fn cluster(&self) -> &str;

    /// Returns the name of the database or of the user.
    fn target(&self) -> &str;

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

    fn cluster(&self) -> &str {
        &self.spec.cluster
    }

    fn target(&self) -> &str {
        let name = self.spec.name.as_ref().or(self.metadata.name.as_ref());
        database_name(name.map_or("", String::as_str))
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

    fn cluster(&self) -> &str {
        &self.spec.cluster
    }

    fn target(&self) -> &str {
        let name = self.spec.name.as_ref().or(self.metadata.name.as_ref());
        name.map_or("", String::as_str)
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
        items.any(|item| item.target() == target && item.meta().name.as_deref() == Some(resource))
    }

    /// Returns the name of another resource that has the right to the same database or user. That is the one which the
    /// database has noted, or else the oldest.
    pub fn rival_of(&self, resource: &K, noted: Option<&str>) -> Option<String> {
        let target = resource.target();
        let holder = noted.filter(|noted| self.has(noted, target)).map(str::to_owned);
        let oldest = || self.items.iter().find(|item| item.target() == target).map(K::name_any);
        holder.or_else(oldest).filter(|name| *name != resource.name_any())
    }
}

/// Asks the API server itself, so that a resource which is missing from the list is certainly gone.
pub(super) async fn list_resources<K: Managed>(client: &Client, cluster: &ClusterName) -> Result<Listed<K>, Error> {
    let api: Api<K> = Api::namespaced(client.clone(), &cluster.namespace);
    let mut items = Vec::new();
    let mut next = ListParams::default().limit(PAGE_ITEMS);
    let is_defined = loop {
        let page = match api.list(&next).await {
            Ok(page) => page,
            Err(kube::Error::Api(status)) if status.code == NOT_FOUND => break false,
            Err(source) => {
                let kind = K::plural(&()).into_owned();
                let name = format!("of the cluster {}", cluster.name);
                return Err(observe::Error::Get { kind, name, source }.into());
            }
        };
        items.extend(page.items.into_iter().filter(|item| item.cluster() == cluster.name));
        next.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if next.continue_token.is_none() {
            break true;
        }
    };
    items.sort_by_cached_key(|item| (item.creation_timestamp(), item.name_any()));
    Ok(Listed { items, is_defined })
}

/// Writes the condition `Ready`, unless the status says the same already.
pub(super) async fn report<K: Managed>(
    context: &Context,
    resource: &K,
    verdict: Verdict,
    seen_in: Option<&str>,
) -> Result<(), Error> {
    let ready = verdict.into_condition(ConditionType::Ready, resource.meta().generation.unwrap_or_default());
    let status = resource.new_status(set_conditions(resource.conditions(), vec![ready], &now()), seen_in);
    if resource.status() != Some(&status) {
        still_leading(context)?;
        let namespace = resource.namespace().unwrap_or_default();
        let name = resource.name_any();
        let version = resource.resource_version().unwrap_or_default();
        write_status_of::<K>(&context.client, (&namespace, &name), &version, &status).await?;
    }
    Ok(())
}
