//! Routine maintenance under a writer that must see no failure: drains of nodes, scaling both ways, and moves to new volumes.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::storage::v1::StorageClass;
use kotoba_proto::KotobaCluster;
use kube::api::{Api, ObjectMeta, Patch, PatchParams};
use serde_json::json;

use super::disasters::rows;
use super::{LIMIT, create, expect, expect_stall, finish, wait_until_ready};
use crate::database::status::voters;
use crate::database::{Database, member::Member};
use crate::kubectl::Kubectl;
use crate::say::say;
use crate::steps::{operator, volumes};
use crate::trial::{CLUSTER_LABEL, Trial};
use crate::wait::{until, when_none};

const MOVE_LIMIT: Duration = Duration::from_mins(15);
const OTHER_CLASS: &str = "kotoba-test-other";
/// An absent member misses this many transactions of about 2 MiB, which is more than a copy in sync may lack.
const MISSED_WRITES: usize = 50;
/// A member that had to catch up before the next write would take longer.
const MAX_GAP: Duration = Duration::from_secs(8);

/// The low rate of snapshots stands for a large graph. The second round runs without the operator.
pub async fn drains(trial: &mut Trial) -> Result<()> {
    create(
        trial,
        json!({"replicas": 3, "partitions": 1, "config": {"snapshotMibPerS": 2}}),
    )
    .await?;
    let writer = trial.writer().await?;
    drain_all(trial).await?;
    trial.wait_until_whole(3, LIMIT).await?;
    let operators = operator::stop(trial).await?;
    let drained = drain_all(trial).await;
    operator::start(trial, operators).await?;
    drained?;
    trial.wait_until_whole(3, LIMIT).await?;
    let gap = trial.ledger.report().longest_gap;
    ensure!(gap < MAX_GAP, "writes stopped for {gap:?}");
    finish(trial, writer).await
}

/// Each drain begins as soon as the one before has ended, and only the budget delays it.
async fn drain_all(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let database = KotobaCluster::connect(&trial.address().await?)?;
    for (number, node) in nodes_of_members(trial).await?.iter().enumerate() {
        let command = format!("drain {node} --ignore-daemonsets --delete-emptydir-data --force");
        let drained = async {
            kubectl.program(&command).run(LIMIT).await?;
            say(format!("{node} is drained"));
            let status = database.get_status().await?;
            ensure!(
                status.partitions.iter().all(|partition| partition.voters_in_sync >= 2),
                "a member was evicted while another was catching up: {:?}",
                status.partitions
            );
            for _ in 0..if number == 0 { MISSED_WRITES } else { 0 } {
                let write = "UNWIND range(1, 20) AS n CREATE (:Missed {ids: [i IN range(1, 2800) | randomUUID()]})";
                rows(&database, write).await?;
            }
            Ok(())
        };
        let drained = drained.await;
        kubectl.run(&format!("uncordon {node}")).await?;
        drained?;
    }
    Ok(())
}

async fn nodes_of_members(trial: &Trial) -> Result<BTreeSet<String>> {
    let pods = trial.pods().list().await?;
    let nodes = BTreeSet::from_iter(pods.into_values().filter_map(|pod| pod.spec?.node_name));
    ensure!(nodes.len() == 3, "the members run only on {nodes:?}");
    Ok(nodes)
}

pub async fn scale_both_ways(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, json!({"replicas": 3, "partitions": 16})).await?;
    let writer = trial.writer().await?;
    for members in [5, 3, 5] {
        resource.scale(members).await?;
        trial.wait_until_whole(members as usize, LIMIT).await?;
    }
    finish(trial, writer).await
}

pub async fn other_class(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let resource = create(trial, json!({"replicas": 3, "readReplicas": [{"name": "a"}]})).await?;
    let name = &resource.name;
    let writer = trial.writer().await?;
    if trial.platform.is_ours() {
        let _expansion = volumes::EXPANSION.lock().await;
        resource.edit(&json!({"spec": {"storage": {"size": "2Gi"}}})).await?;
        expect_stall(&resource, "ResizeFailed", &["Set spec.storage.size back"]).await?;
        resource.edit(&json!({"spec": {"storage": {"size": "1Gi"}}})).await?;
        wait_until_ready(&resource).await?;
    }
    resource.wait_for("ReadReplicasReady", "True", LIMIT).await?;
    resource
        .edit(&json!({"spec": {"storage": {"storageClassName": "mistyped"}}}))
        .await?;
    expect_stall(&resource, "StorageClassMissing", &["mistyped"]).await?;

    copy_class(
        trial,
        &kubectl
            .run(&format!("get pvc data-{name}-0 -o jsonpath={{.spec.storageClassName}}"))
            .await?,
    )
    .await?;
    resource
        .edit(&json!({"spec": {"storage": {"storageClassName": OTHER_CLASS, "size": "900Mi"}}}))
        .await?;
    let database = trial.database().await?;
    tokio::select! {
        moved = resource.wait_for("Ready", "True", MOVE_LIMIT) => drop(moved?),
        lost = watch_copies(&database, 3) => lost?,
    }
    for pod in ["0", "1", "2", "read-a-0"] {
        let fields = "jsonpath={.spec.storageClassName},{.status.capacity.storage}";
        let command = format!("get pvc data-{name}-{pod} --ignore-not-found -o {fields}");
        until("a claim of the new class", LIMIT, || async {
            let found = kubectl.run(&command).await?;
            Ok(when_none((found != format!("{OTHER_CLASS},900Mi")).then_some(found)))
        })
        .await?;
    }
    resource.wait_for("ReadReplicasReady", "True", LIMIT).await?;
    trial.wait_until_whole(3, LIMIT).await?;
    nodes_of_members(trial).await?;
    finish(trial, writer).await
}

/// The class stays after the step, because the provisioner needs it to delete the volumes.
async fn copy_class(trial: &Trial, name: &str) -> Result<()> {
    let classes: Api<StorageClass> = Api::all(trial.kube.clone());
    let copy = StorageClass {
        metadata: ObjectMeta {
            name: Some(OTHER_CLASS.to_owned()),
            ..ObjectMeta::default()
        },
        ..classes.get(name).await?
    };
    classes
        .patch(OTHER_CLASS, &PatchParams::apply("kind-test"), &Patch::Apply(copy))
        .await?;
    Ok(())
}

/// Returns only if a partition has fewer than three voters, or has them in too few zones.
pub(super) async fn watch_copies(database: &Member, least_zones: usize) -> Result<()> {
    let mut looks = tokio::time::interval(Duration::from_millis(500));
    loop {
        looks.tick().await;
        let status = database.status().await?;
        for partition in &status.partitions {
            let holders = status
                .members
                .iter()
                .filter(|member| voters(partition).any(|voter| voter == member.id));
            ensure!(holders.clone().count() >= 3, "partition {} lacks a copy", partition.id);
            let zones = BTreeSet::from_iter(holders.map(|member| &member.zone));
            ensure!(
                zones.len() >= least_zones,
                "partition {} has copies only in {zones:?}",
                partition.id
            );
        }
    }
}

/// One node has no room at the founding, so two members share another.
pub async fn shared_node(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    kubectl
        .run("cordon --selector topology.kubernetes.io/zone=zone-a")
        .await?;
    let created = create(trial, json!({"replicas": 3})).await;
    kubectl
        .run("uncordon --selector topology.kubernetes.io/zone=zone-a")
        .await?;
    let resource = created?;
    let writer = trial.writer().await?;
    let advice = expect(
        &resource,
        ("QuorumAtRisk", "True", "SharedNode"),
        &["`kubectl kotoba move "],
    )
    .await?;
    let command = advice
        .rsplit("`kubectl kotoba ")
        .next()
        .unwrap_or_default()
        .trim_end_matches('`');
    let plugin = Kubectl::plugin(trial)?;
    plugin.is_refused("move nobody-0", "not the pod of a member").await?;
    plugin.is_refused(&format!("{command} --cancel"), "no move").await?;
    plugin.run(command).await?;
    expect(&resource, ("VolumesHealthy", "False", "Moving"), &[]).await?;
    resource.wait_for("Ready", "True", MOVE_LIMIT).await?;
    expect(&resource, ("QuorumAtRisk", "False", "Safe"), &[]).await?;
    expect(&resource, ("SurvivesZoneLoss", "True", "Spread"), &[]).await?;
    say(kubectl
        .run(&format!(
            "get pods --selector {CLUSTER_LABEL}={} -o wide",
            resource.name
        ))
        .await?);
    finish(trial, writer).await
}
