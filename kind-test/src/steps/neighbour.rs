//! A second cluster, of one member, in a namespace of its own: a quota refuses its pod at first; made again under its name it
//! opens the data it left; its disk goes with it only where its last word says so; then its namespace is deleted, and made again
//! with another such cluster.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, ResourceQuota};
use kotoba_proto::v1::CreateNode;
use kube::api::{Api, DeleteParams, LogParams, Patch, PatchParams, PostParams};
use kube::{Resource as _, ResourceExt};
use serde_json::{Value, json};

use super::{life, operator};
use crate::database::member::Member;
use crate::database::{Database, nodes_by_id};
use crate::kubernetes::namespaces;
use crate::kubernetes::pods::{Pods, volume_claims};
use crate::kubernetes::reach::{self, Reach};
use crate::kubernetes::resource::Resource;
use crate::say::say;
use crate::trial::{CLUSTER_LABEL, Trial};
use crate::wait::{Seen, until};

const NAME: &str = "small";
const CLAIM: &str = "data-small-0";
/// The StatefulSet's controller tries at once, and tells it.
const REFUSED_LIMIT: Duration = Duration::from_secs(60);
/// The operator hears of a claim that changes.
const OWNED_LIMIT: Duration = Duration::from_secs(60);
/// A volume, one start, the founding, a few elections.
const READY_LIMIT: Duration = Duration::from_secs(240);
const GONE_LIMIT: Duration = Duration::from_secs(180);
/// The warnings of the passes that have met the end of a namespace.
const MOST_WARNINGS: usize = 10;

pub async fn namespace_deleted(trial: &mut Trial) -> Result<()> {
    let namespace = trial.installation.neighbour.context("no other namespace is watched")?;
    let resource = Resource::new(&trial.kube, namespace, NAME);
    // The cluster in the first namespace shows that the operator continues to work while the second namespace is gone.
    let (_, first) = tokio::try_join!(
        life::create(trial, json!({})),
        refused_by_a_quota(trial, &resource, namespace)
    )?;
    made_again_on_its_disk(trial, &resource, namespace, &first).await?;
    gone_with_its_disk(trial, &resource, namespace).await?;
    create(&resource, namespace).await?;
    namespaces::remove(&trial.kube, namespace).await?;
    say(format!("the namespace {namespace} is gone"));
    few_warnings(trial, namespace).await?;
    namespaces::make_restricted(&trial.kube, namespace).await?;
    // The rights that the chart gave in that namespace went with it.
    trial.helm().install(trial.images()?).await?;
    let third = create(&resource, namespace).await?;
    ensure!(first != third, "another cluster has the id {first} of the first one");
    namespaces::remove(&trial.kube, namespace).await?;
    namespaces::make_restricted(&trial.kube, namespace).await?;
    trial.helm().install(trial.images()?).await?;
    life::delete_with_disks(trial).await
}

fn manifest(namespace: &str) -> Value {
    json!({
        "apiVersion": "kotoba.dev/v1alpha1",
        "kind": "KotobaCluster",
        "metadata": {"name": NAME, "namespace": namespace},
        "spec": {"replicas": 1, "partitions": 4, "access": {"anonymous": "Admin"}, "storage": {"size": "256Mi"}},
    })
}

/// Gives the id of the cluster that was made.
async fn create(resource: &Resource, namespace: &str) -> Result<String> {
    resource.apply(&manifest(namespace)).await?;
    let state = resource.wait_for("Ready", "True", READY_LIMIT).await?;
    state.cluster_id().context("it is Ready and has no id")
}

/// Only an event of the StatefulSet tells it, and the status repeats that.
async fn refused_by_a_quota(trial: &Trial, resource: &Resource, namespace: &str) -> Result<String> {
    let quotas: Api<ResourceQuota> = Api::namespaced(trial.kube.clone(), namespace);
    let quota = json!({"metadata": {"name": "no-pods"}, "spec": {"hard": {"pods": "0"}}});
    let quota = serde_json::from_value(quota).context("making a quota")?;
    quotas
        .create(&PostParams::default(), &quota)
        .await
        .context("setting a quota")?;
    resource.apply(&manifest(namespace)).await?;
    let refused = resource
        .wait_for_reason(("Ready", "False", "Refused"), REFUSED_LIMIT)
        .await;
    quotas
        .delete("no-pods", &DeleteParams::default())
        .await
        .context("lifting the quota")?;
    let message = refused?;
    say(&message);
    ensure!(
        message.contains("exceeded quota: no-pods"),
        "it does not say why: {message}"
    );
    create(resource, namespace).await
}

/// Deleted while it is suspended: its last word on its disk counts, and not what an earlier one has left on the claim.
async fn made_again_on_its_disk(trial: &Trial, resource: &Resource, namespace: &str, first: &str) -> Result<()> {
    let node = write_a_node(trial, namespace).await?;
    let suspended = json!({"spec": {"suspend": true, "storage": {"reclaim": {"onClusterDelete": "Delete"}}}});
    resource.edit(&suspended).await?;
    let pods = Pods::new(&trial.kube, namespace, &format!("{CLUSTER_LABEL}={NAME}"));
    pods.wait_for_none(GONE_LIMIT).await?;
    let retained = json!({"spec": {"storage": {"reclaim": {"onClusterDelete": "Retain"}}}});
    resource.edit(&retained).await?;
    own_the_disk(trial, namespace).await?;
    let before = volume_claims(&trial.kube, namespace).await?;
    delete(resource, &pods).await?;
    resource.apply(&manifest(namespace)).await?;
    let reopened = ("Initialized", "True", "Reopened");
    say(resource.wait_for_reason(reopened, READY_LIMIT).await?);
    let again = create(resource, namespace).await?;
    ensure!(again == first, "cluster {first} is now {again}");
    let after = volume_claims(&trial.kube, namespace).await?;
    ensure!(before == after, "the disks were {before:?} and are {after:?}");
    let (_reach, database) = small_database(trial, namespace).await?;
    let found = database.count(nodes_by_id(vec![node])).await?;
    ensure!(found == 1, "the node {node} is gone");
    Ok(())
}

/// The claim is given the owner that the StatefulSet of an earlier operator gave it, and gets rid of it though no pod is there.
async fn own_the_disk(trial: &Trial, namespace: &str) -> Result<()> {
    let sets: Api<StatefulSet> = Api::namespaced(trial.kube.clone(), namespace);
    let set = sets.get(NAME).await.context("reading the StatefulSet")?;
    let owner = set.owner_ref(&()).context("a StatefulSet without a uid")?;
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(trial.kube.clone(), namespace);
    let owned = json!({"metadata": {"ownerReferences": [owner]}});
    let owned = claims.patch(CLAIM, &PatchParams::default(), &Patch::Merge(owned)).await;
    let owned = owned.context("giving the claim an owner")?;
    ensure!(!owned.owner_references().is_empty(), "the claim took no owner");
    until("disk without an owner", OWNED_LIMIT, || async {
        let claim = claims.get(CLAIM).await?;
        Ok(match claim.owner_references() {
            [] => Seen::Done(()),
            owners => Seen::Waiting(format!("it goes with {owners:?}")),
        })
    })
    .await
}

async fn write_a_node(trial: &Trial, namespace: &str) -> Result<u64> {
    let (_reach, database) = small_database(trial, namespace).await?;
    let node = CreateNode {
        labels: vec!["Kept".to_owned()],
        ..CreateNode::default()
    };
    let outcomes = database.execute(vec![node.into()]).await?;
    Ok(outcomes.first().context("a write without an outcome")?.id)
}

async fn small_database(trial: &Trial, namespace: &str) -> Result<(Reach, Member)> {
    let service = reach::find_service(&trial.kube, namespace, NAME).await?;
    let reach = reach::open(&trial.settings, &trial.platform.kubeconfig, namespace, &service).await?;
    let database = Member::connect(&reach.address)?;
    Ok((reach, database))
}

/// The operator deletes the disk when it sees that the cluster is gone.
async fn gone_with_its_disk(trial: &Trial, resource: &Resource, namespace: &str) -> Result<()> {
    let reclaim = json!({"spec": {"storage": {"reclaim": {"onClusterDelete": "Delete"}}}});
    resource.edit(&reclaim).await?;
    let pods = Pods::new(&trial.kube, namespace, &format!("{CLUSTER_LABEL}={NAME}"));
    delete(resource, &pods).await?;
    until("end of the disk", GONE_LIMIT, || async {
        let left = volume_claims(&trial.kube, namespace).await?;
        Ok(match left.is_empty() {
            true => Seen::Done(()),
            false => Seen::Waiting(format!("there are {left:?}")),
        })
    })
    .await
}

async fn delete(resource: &Resource, pods: &Pods) -> Result<()> {
    resource.delete(GONE_LIMIT).await?;
    pods.wait_for_none(GONE_LIMIT).await
}

/// The operator may complain of a namespace that goes, but not for ever.
async fn few_warnings(trial: &Trial, namespace: &str) -> Result<()> {
    operator::wait_for_another_look(&trial.resource()).await?;
    let before = warnings(trial, namespace).await?;
    before.iter().for_each(say);
    // Earlier steps have deleted this namespace too, with other clusters in it.
    let name = format!("name=\"{NAME}\"");
    let is_of_another = |line: &str| line.contains(" name=\"") && !line.contains(&name);
    let own = before.iter().filter(|line| !is_of_another(line)).count();
    ensure!(own <= MOST_WARNINGS, "{own} warnings of a namespace that is gone");
    // From one to the next is half a minute.
    operator::wait_for_another_look(&trial.resource()).await?;
    let after = warnings(trial, namespace).await?;
    ensure!(
        after.len() <= before.len() + 1,
        "warnings go on though {namespace} is gone: {} came in half a minute",
        after.len() - before.len()
    );
    Ok(())
}

async fn warnings(trial: &Trial, namespace: &str) -> Result<Vec<String>> {
    let pods: Api<Pod> = Api::namespaced(trial.kube.clone(), trial.installation.operator_namespace);
    let mut warnings = Vec::new();
    for name in trial.operator_pods().list().await?.keys() {
        let log = pods.logs(name, &LogParams::default()).await;
        let log = log.with_context(|| format!("reading the log of {name}"))?;
        let of_it = |line: &&str| (line.contains("WARN") || line.contains("ERROR")) && line.contains(namespace);
        // Kubernetes ends each watch after five minutes. The operator is right to report that it cannot open the next one.
        let is_of_watch = |line: &&str| line.contains("cannot watch resource");
        let lines = log.lines().filter(of_it).filter(|line| !is_of_watch(line));
        warnings.extend(lines.map(str::to_owned));
    }
    Ok(warnings)
}
