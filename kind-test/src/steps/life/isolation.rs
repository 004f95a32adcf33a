//! Members are cut off from each other, while clients, the kubelets and the operator still reach them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use serde_json::json;

use super::{LIMIT, WRITES_AFTER, create, expect, wait_until_ready, write_and_verify};
use crate::database::status::{active, pod_of};
use crate::kubernetes::pods::{is_ready, restarts, uid};
use crate::say::{duration_text, say};
use crate::steps::operator::wait_for_another_look;
use crate::trial::Trial;
use crate::wait::{until, when_none};
use crate::writer::Writer;

const MEMBERS: usize = 3;
/// The manual promises these two limits.
const SERVED_WITHIN: Duration = Duration::from_secs(20);
const REPORTED_WITHIN: Duration = Duration::from_secs(30);

type PodsByName = BTreeMap<String, Pod>;

pub async fn cut_off(trial: &mut Trial) -> Result<()> {
    if !trial.platform.can_cut_links() {
        say("the network of this Kubernetes cannot be cut, so nothing is tested");
        return Ok(());
    }
    let resource = create(trial, json!({"replicas": MEMBERS, "partitions": 1})).await?;
    let status = trial.status().await?;
    let leader = active(&status).find(|member| member.id == status.leader_member_id);
    let leader = pod_of(leader.context("the meta group has no leader")?);
    let pods = trial.pods().list().await?;
    let writer = trial.writer().await?;
    set_links(trial, &pods, &[&leader], false).await?;
    let outcome = leader_steps_aside(trial, &pods, &leader, writer).await;
    set_links(trial, &pods, &[&leader], true).await?;
    outcome?;
    resource.wait_for("MembersUpToDate", "True", LIMIT).await?;
    trial.wait_until_whole(MEMBERS, LIMIT).await?;

    let pods = trial.pods().list().await?;
    let two = Vec::from_iter(pods.keys().take(2).map(String::as_str));
    set_links(trial, &pods, &two, false).await?;
    let outcome = all_stay(trial, &pods).await;
    set_links(trial, &pods, &two, true).await?;
    outcome?;
    wait_until_ready(&resource).await?;
    write_and_verify(trial).await
}

/// Stops or resumes the traffic between the named pods and all other members.
async fn set_links(trial: &Trial, pods: &PodsByName, names: &[&str], is_up: bool) -> Result<()> {
    fn address(pod: &Pod) -> Result<&str> {
        let address = pod.status.as_ref().and_then(|status| status.pod_ip.as_deref());
        address.context("a pod has no address")
    }
    for name in names {
        let pod = &pods[*name];
        let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
        let node = node.context("a pod has no node")?;
        for (_, other) in pods.iter().filter(|(other, _)| other != name) {
            let ends = [address(pod)?, address(other)?];
            trial.platform.set_link(&trial.settings, node, ends, is_up).await?;
        }
    }
    Ok(())
}

async fn leader_steps_aside(trial: &mut Trial, before: &PodsByName, leader: &str, writer: Writer) -> Result<()> {
    let began = Instant::now();
    let resource = trial.resource();
    let others = Vec::from_iter(before.keys().map(String::as_str).filter(|name| *name != leader));
    wait_for_ready_pods(trial, &others).await?;
    let words = [leader, "cannot reach a majority"];
    expect(&resource, ("Degraded", "True", "MemberImpaired"), &words).await?;
    let took = began.elapsed();
    let figure = format!("the isolation was reported after {}", duration_text(took));
    ensure!(took <= REPORTED_WITHIN, "{figure}");
    trial.figures.push(figure);

    // A writer that had stayed with the leader would use up its retries, and be refused.
    writer.wait_for_more(WRITES_AFTER).await?;
    let report = trial.finish(writer, "the leader is cut off").await?;
    let is_served = report.longest_gap <= SERVED_WITHIN && report.not_applied == 0;
    ensure!(is_served, "{report}");

    let edit = json!({"spec": {"resources": {"requests": {"cpu": "11m"}}}});
    resource.edit(&edit).await?;
    resource.wait_for("MembersUpToDate", "False", LIMIT).await?;
    wait_for_another_look(&resource).await?;
    expect_no_restart(trial, before, &others).await
}

/// Without a majority, every member is isolated. All of them must stay in the Service, for Eventual reads.
async fn all_stay(trial: &Trial, before: &PodsByName) -> Result<()> {
    let resource = trial.resource();
    let all = Vec::from_iter(before.keys().map(String::as_str));
    expect(&resource, ("Available", "False", "NoQuorum"), &[]).await?;
    // The pods are still ready at first, because their probes have not failed often enough yet.
    let lost_at = Instant::now();
    until(
        "pods that are ready although the probes have had time",
        LIMIT,
        || async {
            wait_for_ready_pods(trial, &all).await?;
            let is_early = lost_at.elapsed() < REPORTED_WITHIN;
            Ok(when_none(is_early.then(|| "the probes may still fail".to_owned())))
        },
    )
    .await?;
    expect_no_restart(trial, before, &all).await
}

/// Waits until exactly these pods are ready.
async fn wait_for_ready_pods(trial: &Trial, names: &[&str]) -> Result<()> {
    until(&format!("state in which {names:?} are ready"), LIMIT, || async {
        let pods = trial.pods().list().await?;
        let ready = Vec::from_iter(
            pods.iter()
                .filter(|(_, pod)| is_ready(pod))
                .map(|(name, _)| name.as_str()),
        );
        Ok(when_none((ready != names).then(|| format!("{ready:?} are ready"))))
    })
    .await
}

async fn expect_no_restart(trial: &Trial, before: &PodsByName, names: &[&str]) -> Result<()> {
    let now = trial.pods().list().await?;
    let life = |pod: &Pod| (uid(pod), restarts(pod), pod.metadata.deletion_timestamp.is_some());
    for name in names {
        let is_same = now.get(*name).map(life) == before.get(*name).map(life);
        ensure!(is_same, "{name} has been restarted");
    }
    Ok(())
}
