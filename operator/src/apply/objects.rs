//! Server-side apply of a cluster's objects, what pods need first: a pod must not start without its settings.

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use kube::api::{Api, DeleteParams, Patch, PatchParams, PostParams, Preconditions};
use kube::{Client, Resource, ResourceExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;

use super::{Applier, Error, Refusals, successor};
use crate::build::Objects;
use crate::names::OPERATOR;
use crate::observe::{Observed, SeenJob};

/// Applies all objects in order, and notes what Kubernetes refuses; the first that fails otherwise ends it.
///
/// Gives whether the controller of the StatefulSet has yet to see a change. While something is refused that pods start with, the
/// StatefulSet is left as it is: a pod would have the recipe of settings that it did not get.
pub async fn apply_objects(
    applier: &Applier<'_>,
    objects: &Objects,
    observed: &Observed,
    refusals: &mut Refusals,
) -> Result<bool, Error> {
    let Applier { client, cluster, .. } = *applier;
    let present = &observed.optional;
    let account = refusals.note(applier.apply(&objects.service_account).await)?;
    let settings = refusals.note(applier.apply(&objects.config_map).await)?;
    let peers = refusals.note(applier.apply(&objects.peer_service).await)?;
    refusals.note(applier.apply(&objects.client_service).await)?;
    if let Some(map) = &objects.connection_map {
        refusals.note(applier.apply(map).await)?;
    }
    let policy = applier.apply_or_delete(
        objects.network_policy.as_ref(),
        &cluster.name,
        present.network_policy.as_ref(),
    );
    refusals.note(policy.await)?;
    let budget_uid = present.disruption_budget.as_ref();
    refusals.note(
        applier
            .apply_or_delete(objects.disruption_budget.as_ref(), &cluster.name, budget_uid)
            .await,
    )?;
    let external = cluster.external_service();
    let service_uid = present.external_service.as_ref().map(|service| &service.uid);
    refusals.note(
        applier
            .apply_or_delete(objects.external_service.as_ref(), &external, service_uid)
            .await,
    )?;
    if let Some(job) = &objects.restore_job {
        refusals.note(create(client, job).await)?;
    }
    let mut may_change_set = account.is_some() && settings.is_some() && peers.is_some();
    let mut has_successor = true;
    if let Some(dry_run) = objects.dry_run.as_ref().filter(|_| may_change_set) {
        has_successor = successor::is_admitted(client, &dry_run.successor, refusals).await?;
        may_change_set = has_successor || !dry_run.is_new_recipe;
        if has_successor && dry_run.stops_member {
            has_successor = successor::has_node(client, &dry_run.successor, refusals).await?;
        }
    }
    let mut set = None;
    if may_change_set {
        set = refusals.note(applier.apply(&objects.stateful_set).await)?;
    }
    refusals.of_pods = set.is_none() || !has_successor;
    let is_unseen = |set: StatefulSet| {
        let seen = set.status.as_ref().and_then(|status| status.observed_generation);
        seen < set.metadata.generation
    };
    let was_unseen = observed.stateful_set.as_ref().is_none_or(|set| !set.seen);
    Ok(set.is_none_or(|applied| applied.map_or(was_unseen, is_unseen)))
}

/// Creates and never applies: the pod of a job cannot be changed, and an object of another owner is not taken over.
pub async fn create<K>(client: &Client, object: &K) -> Result<(), Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned,
{
    let api: Api<K> = Api::namespaced(client.clone(), &object.namespace().unwrap_or_default());
    let created = api.create(&PostParams::default(), object).await;
    created.map(drop).map_err(|source| Error::Object {
        kind: K::kind(&()).into_owned(),
        name: object.name_any(),
        source,
    })
}

pub async fn delete_job(client: &Client, namespace: &str, job: &SeenJob) -> Result<(), Error> {
    apply_or_delete::<Job>(client, None, (namespace, &job.name, Some(&job.uid))).await
}

/// An object that is not wanted is deleted, if the cluster has one: the very one that was seen.
pub async fn apply_or_delete<K>(
    client: &Client,
    wanted: Option<&K>,
    (namespace, name, uid): (&str, &str, Option<&String>),
) -> Result<(), Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned,
{
    let uid = match (wanted, uid) {
        (Some(object), _) => return apply(client, object).await.map(drop),
        (None, None) => return Ok(()),
        (None, Some(uid)) => uid,
    };
    // In the background, or the pods of a job would stay.
    let params = DeleteParams::background().preconditions(Preconditions {
        uid: Some(uid.clone()),
        resource_version: None,
    });
    match Api::<K>::namespaced(client.clone(), namespace)
        .delete(name, &params)
        .await
    {
        Ok(_) => Ok(()),
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
        Err(source) => Err(Error::Object {
            kind: K::kind(&()).into_owned(),
            name: name.to_owned(),
            source,
        }),
    }
}

/// Forced: every field in these objects is the operator's, and an edit of one by hand is taken back.
pub(super) async fn apply<K>(client: &Client, object: &K) -> Result<K, Error>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned,
{
    let name = object.name_any();
    let namespace = object
        .namespace()
        .expect("build gives every object the cluster's namespace");
    let api: Api<K> = Api::namespaced(client.clone(), &namespace);
    let params = PatchParams::apply(OPERATOR).force();
    let applied = api.patch(&name, &params, &Patch::Apply(object)).await;
    applied.map_err(|source| Error::Object {
        kind: K::kind(&()).into_owned(),
        name,
        source,
    })
}
