//! A cluster over the three Kubernetes nodes, each of which is a region.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Node;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::json;

use super::{LIMIT, WRITES_AFTER, apply, create, expect, finish, wait_until_ready};
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::{Pods, uid};
use crate::kubernetes::reach;
use crate::process::{Program, last_lines};
use crate::say::say;
use crate::trial::Trial;
use crate::wait::{until, when_none};

const REGION_LABEL: &str = "topology.kubernetes.io/region";
const READ_REPLICA_LABEL: &str = "kotoba.dev/read-replica-of";
const SURVIVES: &str = "SurvivesRegionLoss";
/// This includes the installation of the driver.
const DRIVER_LIMIT: Duration = Duration::from_secs(240);
const NO_DRIVER: i32 = 77;

/// A Kubernetes node and its region.
struct Place {
    node: String,
    region: String,
}

pub async fn loss_and_read_replica(trial: &mut Trial) -> Result<()> {
    let Some([home, next, last]) = places(trial).await? else {
        return Ok(());
    };
    let order = json!({"regions": [home.region, next.region, last.region]});
    let resource = create(trial, json!({"replicas": 3, "topology": order})).await?;
    wait_until_led_in(trial, &home.region).await?;
    lose_home(trial, &home, &next).await?;

    let members = pod_uids(trial).await?;
    let writer = trial.writer().await?;
    let order = json!({"regions": [next.region, home.region, last.region]});
    let group = json!({"name": "far", "region": last.region});
    resource
        .edit(&json!({"spec": {"topology": order, "readReplicas": [group]}}))
        .await?;
    wait_until_led_in(trial, &next.region).await?;
    expect(&resource, ("ReadReplicasReady", "True", "Serving"), &["1 of 1"]).await?;
    read_by_driver(trial, &next).await?;
    resource.edit(&json!({"spec": {"readReplicas": null}})).await?;
    wait_for_no_read_replica(trial).await?;
    ensure!(pod_uids(trial).await? == members, "a voting member was restarted");
    finish(trial, writer).await
}

pub async fn wrong_region(trial: &mut Trial) -> Result<()> {
    let Some([one, two, _]) = places(trial).await? else {
        return Ok(());
    };
    let spec = |regions: &[&str]| json!({"replicas": 3, "topology": {"regions": regions}});
    let refusal = apply(trial, spec(&[&one.region, &two.region])).await.err();
    let refusal = format!("{:#}", refusal.context("two regions were accepted")?);
    ensure!(
        refusal.contains("spec.readReplicas"),
        "the refusal gives no advice: {refusal}"
    );
    let resource = apply(trial, spec(&[&one.region, &two.region, "regoin-c"])).await?;
    resource
        .wait_until("advice on the misspelt region", LIMIT, |state| {
            let message = state
                .condition("Initialized")
                .map(|condition| condition.message)
                .unwrap_or_default();
            (!message.contains("No pod runs in region regoin-c")).then_some(message)
        })
        .await
        .map(drop)
}

/// Returns three nodes in three regions. No operator runs on the first, because its end would be another test.
async fn places(trial: &Trial) -> Result<Option<[Place; 3]>> {
    let nodes = Api::<Node>::all(trial.kube.clone())
        .list(&ListParams::default())
        .await?;
    let mut places = Vec::from_iter(nodes.iter().filter_map(|node| {
        let region = node.labels().get(REGION_LABEL)?.clone();
        Some(Place {
            node: node.name_any(),
            region,
        })
    }));
    let operators = trial.operator_pods().list().await?;
    let taken: BTreeSet<String> = operators.into_values().filter_map(|pod| pod.spec?.node_name).collect();
    places.sort_by_key(|place| taken.contains(&place.node));
    let regions = BTreeSet::from_iter(places.iter().map(|place| &place.region)).len();
    if !trial.platform.is_ours() || regions != 3 {
        kotoba_testing::unsupported("this Kubernetes does not have three nodes in three regions that may be stopped");
        return Ok(None);
    }
    Ok(places.try_into().ok())
}

async fn pod_uids(trial: &Trial) -> Result<Vec<String>> {
    Ok(trial.pods().list().await?.values().map(uid).collect())
}

async fn wait_until_led_in(trial: &Trial, region: &str) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let command = format!("exec {}-0 -- /kotoba region list -o json", trial.installation.cluster);
    until(&format!("all leaders in {region}"), LIMIT, || async {
        let listed = kubectl.run(&command).await.unwrap_or_else(|error| error.to_string());
        let mut rows = listed
            .lines()
            .filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok());
        let is_home = rows.any(|row| row["name"] == region && row["is_home"] == true && row["leaders"] == 4);
        Ok(when_none((!is_home).then_some(listed)))
    })
    .await
}

async fn lose_home(trial: &mut Trial, home: &Place, next: &Place) -> Result<()> {
    let resource = trial.resource();
    let writer = trial.writer().await?;
    trial.platform.stop_node(&trial.settings, &home.node).await?;
    say(format!("the node of region {} is lost", home.region));
    let words = [
        format!("region {} is lost", home.region),
        format!("the leaders are in {}", next.region),
    ];
    let told = resource
        .wait_until("the loss of the region", LIMIT, |state| {
            let message = state
                .condition(SURVIVES)
                .map(|condition| condition.message)
                .unwrap_or_default();
            (!words.iter().all(|words| message.contains(words))).then_some(message)
        })
        .await;
    let went_on = writer.wait_for_more(WRITES_AFTER).await;
    trial.platform.start_node(&trial.settings, &home.node).await?;
    told?;
    went_on?;
    expect(&resource, (SURVIVES, "True", "Safe"), &[]).await?;
    wait_until_led_in(trial, &home.region).await?;
    wait_until_ready(&resource).await?;
    writer.wait_for_more(WRITES_AFTER).await?;
    trial.finish(writer, "the loss of a region").await?;
    trial.verify_writes().await
}

/// The driver dials the Service of the group. It has to write at home, and to read at the read replica.
async fn read_by_driver(trial: &Trial, home: &Place) -> Result<()> {
    if trial.platform.host_address()?.is_none() {
        kotoba_testing::unsupported("the addresses of pods are not routed to this machine");
        return Ok(());
    }
    let (name, namespace) = (trial.installation.cluster, trial.installation.namespace);
    let service = format!("{name}-read-far.{namespace}.svc");
    let service_ip = reach::find_service(&trial.kube, namespace, &format!("{name}-read-far"))
        .await?
        .address;
    let mut arguments = vec![
        "python==6.*".to_owned(),
        service.clone(),
        format!("{service}={service_ip}"),
    ];
    let mut writer = String::new();
    let read_replicas = Pods::new(&trial.kube, namespace, &format!("{READ_REPLICA_LABEL}={name}"));
    for (pod_name, pod) in trial
        .pods()
        .list()
        .await?
        .into_iter()
        .chain(read_replicas.list().await?)
    {
        let spec = pod.spec.unwrap_or_default();
        let host = format!("{pod_name}.{}.{namespace}.svc", spec.subdomain.unwrap_or_default());
        arguments.push(format!(
            "{host}={}",
            pod.status.and_then(|status| status.pod_ip).unwrap_or_default()
        ));
        if spec.node_name.as_ref() == Some(&home.node) {
            writer = host;
        }
    }
    let program = Program::new(trial.settings.repository.join("node/tests/drivers/run.sh")).env("PROGRAM", "nearby.py");
    let output = program.args(arguments).output(DRIVER_LIMIT).await?;
    if output.status.code() == Some(NO_DRIVER) {
        kotoba_testing::missing("the Python driver could not be installed");
        return Ok(());
    }
    let expected = format!("{writer} {name}-read-far-0.{name}-read.{namespace}.svc 1\n");
    ensure!(
        output.stdout == expected.as_bytes(),
        "the driver should have printed {expected:?}:{}",
        last_lines(&output)
    );
    say(format!("the driver wrote and read at {}", expected.trim_end()));
    Ok(())
}

async fn wait_for_no_read_replica(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    until("the end of the read replica's objects", LIMIT, || async {
        let all = kubectl
            .run("get statefulsets,pods,pvc,services,networkpolicies --output name")
            .await?;
        Ok(when_none(
            all.lines().find(|line| line.contains("-read")).map(str::to_owned),
        ))
    })
    .await?;
    let status = trial.status().await?;
    let states = Vec::from_iter(
        status
            .read_replicas
            .iter()
            .flat_map(|replica| &replica.member)
            .map(|member| member.state()),
    );
    ensure!(
        states == [kotoba_proto::v1::MemberState::Removed],
        "the read replicas are {states:?}"
    );
    Ok(())
}
