//! Kubernetes nodes with local volumes are deleted, or are marked for removal and drained. No person helps.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::maintenance::watch_copies;
use super::{LIMIT, WRITES_AFTER, create, expect, finish, write_and_verify};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::manual::Section;
use crate::say::duration_text;
use crate::steps::node_loss::choose;
use crate::trial::Trial;
use crate::wait::{until, when_none};

const MEMBERS: usize = 3;
const TAINT: &str = "kotoba.dev/remove";
/// This variable can raise the number of retirements in a row.
const RETIREMENTS_VARIABLE: &str = "KOTOBA_TEST_RETIREMENTS";
const RETIREMENTS: u32 = 3;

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
    let retired = async {
        retire(trial, &node).await?;
        wait_until_left(trial, &node).await
    };
    let outcome = tokio::select! {
        retired = retired => retired,
        // The marked node is the only one of its zone.
        lost = watch_copies(&database, 2) => lost,
    };
    reopen(&kubectl, &node).await?;
    outcome?;
    trial.wait_until_whole(MEMBERS, LIMIT).await?;
    let after = inventory::take(trial).await?;
    ensure!(before.members[&pod] != after.members[&pod], "{pod} has not moved");
    finish(trial, writer).await
}

/// The node of a single member is retired again and again. The last one was drained before it was tainted.
pub async fn only_copy(trial: &mut Trial) -> Result<()> {
    create(trial, json!({})).await?;
    write_and_verify(trial).await?;
    let kubectl = Kubectl::find(trial).await?;
    let rounds = std::env::var(RETIREMENTS_VARIABLE).map_or(Ok(RETIREMENTS), |text| text.parse())?;
    for round in 0..=rounds {
        let pod = trial
            .pods()
            .list()
            .await?
            .into_values()
            .next()
            .context("there is no pod")?;
        let node = pod
            .spec
            .and_then(|spec| spec.node_name)
            .context("the pod has no node")?;
        let former = trial.status().await?.member_id;
        let retired = async {
            if round == rounds {
                let drain = format!("drain {node} --ignore-daemonsets --delete-emptydir-data");
                kubectl.program(&drain).run(LIMIT).await?;
            }
            retire(trial, &node).await?;
            if round < rounds {
                let members = trial.status().await?.members;
                let has_data = members.iter().any(|member| member.id == former && member.replicas > 0);
                ensure!(!has_data, "{node} is drained, and has the only copy");
            }
            wait_until_left(trial, &node).await
        };
        let retired = retired.await;
        reopen(&kubectl, &node).await?;
        retired?;
        trial.verify_writes().await?;
    }
    trial
        .figures
        .push(format!("{rounds} retirements in a row kept the only copy"));
    Ok(())
}

async fn retire(trial: &Trial, node: &str) -> Result<()> {
    let section = Section::read(trial, "maintenance.md", "Retiring a node")?;
    section.replace("$NODE", node).run(trial, 0, LIMIT).await.map(drop)
}

/// Waits until the cluster is ready with as many pods as it wants, of which none is on the node.
async fn wait_until_left(trial: &Trial, node: &str) -> Result<()> {
    until("end of the move", 2 * LIMIT, || async {
        let pods = trial.pods().list().await?;
        let nodes = Vec::from_iter(pods.into_values().map(|pod| pod.spec?.node_name));
        let state = trial.resource().state().await?;
        let is_elsewhere = |own: &Option<String>| own.as_ref().is_some_and(|own| own != node);
        let has_left = state.spec()["replicas"] == nodes.len() && nodes.iter().all(is_elsewhere);
        let waits = (!has_left).then(|| format!("the pods are on {nodes:?}"));
        Ok(when_none(state.missing("Ready", "True").or(waits)))
    })
    .await
}

async fn reopen(kubectl: &Kubectl, node: &str) -> Result<()> {
    kubectl.run(&format!("uncordon {node}")).await?;
    kubectl.run(&format!("taint node {node} {TAINT}-")).await.map(drop)
}
