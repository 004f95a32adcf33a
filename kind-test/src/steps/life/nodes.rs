//! Kubernetes nodes with local volumes are deleted, or are marked for removal and drained. No person helps.

use anyhow::{Result, ensure};
use serde_json::json;

use super::maintenance::watch_copies;
use super::{LIMIT, WRITES_AFTER, create, expect, finish};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::say::{duration_text, say};
use crate::steps::node_loss::choose;
use crate::trial::{CLUSTER_LABEL, Trial};
use crate::wait::{until, when_none};

const MEMBERS: usize = 3;
const TAINT: &str = "kotoba.dev/remove";

pub async fn deleted(trial: &mut Trial) -> Result<()> {
    if !trial.platform.is_on_this_machine() {
        kotoba_testing::unsupported("a deleted node of this Kubernetes would not come back");
        return Ok(());
    }
    let replacement = json!({"mode": "Automatic", "afterSeconds": 60});
    create(trial, json!({"replicas": MEMBERS, "replacement": replacement})).await?;
    let (pod, node) = choose(trial).await?;
    let writer = trial.writer().await?;
    trial.platform.stop_node(&trial.settings, &node).await?;
    let outcome = replace_without_help(trial, &pod, &node).await;
    trial.platform.start_node(&trial.settings, &node).await?;
    outcome?;
    let kubectl = Kubectl::find(trial).await?;
    until("return of the node", LIMIT, || async {
        let waited = kubectl
            .run(&format!("wait node/{node} --for=condition=Ready --timeout=5s"))
            .await;
        Ok(when_none(waited.err().map(|error| error.to_string())))
    })
    .await?;
    writer.wait_for_more(WRITES_AFTER).await?;
    trial.finish(writer, "the deletion of a node").await?;
    trial.verify_writes().await
}

async fn replace_without_help(trial: &mut Trial, pod: &str, node: &str) -> Result<()> {
    let resource = trial.resource();
    let former = resource
        .state()
        .await?
        .member(pod)
        .map(|member| member["memberId"].clone());
    let began = std::time::Instant::now();
    Kubectl::find(trial).await?.run(&format!("delete node {node}")).await?;
    expect(
        &resource,
        ("Ready", "False", "LostVolume"),
        &[node, "takes its place in"],
    )
    .await?;
    resource.wait_for("Stalled", "False", LIMIT).await?;
    resource.wait_for("Ready", "True", LIMIT).await?;
    trial.wait_until_whole(MEMBERS, LIMIT).await?;
    let present = resource
        .state()
        .await?
        .member(pod)
        .map(|member| member["memberId"].clone());
    ensure!(present != former, "{pod} is still the member {former:?}");
    let took = duration_text(began.elapsed());
    trial.figures.push(format!(
        "three copies {took} after the deletion of a node, with a wait of 60 s"
    ));
    Ok(())
}

pub async fn marked(trial: &mut Trial) -> Result<()> {
    create(trial, json!({"replicas": MEMBERS})).await?;
    let (pod, node) = choose(trial).await?;
    let kubectl = Kubectl::find(trial).await?;
    let before = inventory::take(trial).await?;
    let (database, writer) = (trial.database().await?, trial.writer().await?);
    let selector = format!("{CLUSTER_LABEL}={}", trial.installation.cluster);
    let retired = async {
        kubectl.run(&format!("taint node {node} {TAINT}:NoSchedule")).await?;
        expect(&trial.resource(), ("VolumesHealthy", "False", "Moving"), &[&pod]).await?;
        kubectl
            .program(&format!("drain {node} --pod-selector {selector}"))
            .run(LIMIT)
            .await?;
        say(format!("{node} is drained"));
        trial.resource().wait_for("Ready", "True", LIMIT).await.map(drop)
    };
    let outcome = tokio::select! {
        retired = retired => retired,
        // The marked node is the only one of its zone.
        lost = watch_copies(&database, 2) => lost,
    };
    kubectl.run(&format!("taint node {node} {TAINT}-")).await?;
    kubectl.run(&format!("uncordon {node}")).await?;
    outcome?;
    trial.wait_until_whole(MEMBERS, LIMIT).await?;
    let after = inventory::take(trial).await?;
    ensure!(before.members[&pod] != after.members[&pod], "{pod} has not moved");
    finish(trial, writer).await
}
