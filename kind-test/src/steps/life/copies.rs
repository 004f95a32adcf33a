//! The number of copies follows the resource, and growing a cluster raises no alarm.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{LIMIT, create, expect, expect_stall, finish, wait_until_ready};
use crate::images;
use crate::kubectl::Kubectl;
use crate::steps::volumes;
use crate::trial::Trial;

const TOO_FEW_COPIES: (&str, &str, &str) = ("QuorumAtRisk", "True", "TooFewCopies");

pub async fn one_to_three(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, json!({})).await?;
    let writer = trial.writer().await?;
    expect(&resource, TOO_FEW_COPIES, &["one copy", "set spec.replicas to 3"]).await?;
    let command = format!("exec {}-0 -- /kotoba health", resource.name);
    let health = Kubectl::find(trial).await?.run(&command).await?;
    ensure!(health.contains("one copy"), "`kotoba health` gives no advice: {health}");

    resource.scale(3).await?;
    expect_copies(trial, 3, 3).await?;
    expect(&resource, ("QuorumAtRisk", "False", "Safe"), &[]).await?;
    expect_no_warning(trial).await?;
    volumes::lose_and_replace(trial, 0).await?;
    resource.scale(1).await?;
    expect_copies(trial, 1, 1).await?;
    finish(trial, writer).await
}

pub async fn named_factor(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, json!({"replicas": 3, "replicationFactor": 1})).await?;
    let writer = trial.writer().await?;
    expect(&resource, TOO_FEW_COPIES, &["set spec.replicationFactor to 3"]).await?;
    resource.edit(&json!({"spec": {"replicationFactor": 3}})).await?;
    expect_copies(trial, 3, 3).await?;

    let scale_in = format!("scale kc {} --replicas 1", resource.name);
    Kubectl::find(trial)
        .await?
        .is_refused(&scale_in, "lower replicationFactor first")
        .await?;
    let fixed = json!({"spec": {"replicationFactor": null, "autoScale": false, "replicas": 1}});
    resource.edit(&fixed).await?;
    expect_stall(&resource, "ScaleInRefused", &["set spec.replicationFactor to 1"]).await?;
    resource.edit(&json!({"spec": {"replicationFactor": 1}})).await?;
    expect_copies(trial, 1, 1).await?;
    finish(trial, writer).await
}

pub async fn older_cluster(trial: &mut Trial) -> Result<()> {
    let Some(released) = images::provide_released(&trial.settings, &trial.platform, images::Release::Second).await?
    else {
        return Ok(());
    };
    let resource = create(trial, json!({"image": released.name()})).await?;
    let writer = trial.writer().await?;
    resource.scale(3).await?;
    expect_copies(trial, 3, 1).await?;
    expect(&resource, TOO_FEW_COPIES, &["upgrade", "set spec.autoScale to true"]).await?;

    resource.edit(&json!({"spec": {"autoScale": true}})).await?;
    expect_stall(&resource, "CopiesRefused", &["spec.image", "kotoba upgrade finish"]).await?;
    let before = crate::inventory::take(trial).await?;
    resource
        .edit(&json!({"spec": {"image": trial.images()?.node.name()}}))
        .await?;
    trial.pods().wait_for_successors(&before.pods, LIMIT).await?;
    resource.wait_for("MembersUpToDate", "True", LIMIT).await?;
    let command = format!("exec {}-0 -- /kotoba upgrade finish", resource.name);
    Kubectl::find(trial).await?.run(&command).await?;
    expect_copies(trial, 3, 3).await?;
    // A partition with one copy is unavailable while its pod is replaced, so requests may have failed.
    trial.finish(writer, &resource.name).await?;
    trial.verify_writes().await
}

pub async fn quiet_growth(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, json!({"replicas": 3, "partitions": 16})).await?;
    let writer = trial.writer().await?;
    resource.scale(5).await?;
    expect_copies(trial, 5, 3).await?;
    finish(trial, writer).await?;
    expect_no_warning(trial).await
}

pub async fn automatic_growth(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, json!({"replicas": 1, "partitions": 2, "autoScale": true})).await?;
    let writer = trial.writer().await?;
    expect_partitions(trial, 2).await?;
    resource.scale(5).await?;
    expect_copies(trial, 5, 3).await?;
    expect_partitions(trial, 8).await?;

    resource
        .edit(&json!({"spec": {"autoScale": null, "partitions": 24}}))
        .await?;
    expect_stall(
        &resource,
        "PartitionsRefused",
        &["can only have 2 times a power of two"],
    )
    .await?;
    resource.edit(&json!({"spec": {"partitions": 32}})).await?;
    expect_copies(trial, 5, 3).await?;
    expect_partitions(trial, 32).await?;
    resource.edit(&json!({"spec": {"partitions": 4}})).await?;
    expect_copies(trial, 5, 3).await?;
    expect_partitions(trial, 4).await?;
    finish(trial, writer).await
}

async fn expect_partitions(trial: &mut Trial, wanted: usize) -> Result<()> {
    let count = trial.status().await?.partitions.len();
    ensure!(
        count == wanted,
        "the cluster is ready with {count} partitions instead of {wanted}"
    );
    Ok(())
}

/// The copies must be in place at the moment when the resource is ready.
async fn expect_copies(trial: &mut Trial, members: usize, copies: usize) -> Result<()> {
    wait_until_ready(&trial.resource()).await?;
    for partition in trial.status().await?.partitions {
        let voters = crate::database::status::voters(&partition).count();
        ensure!(
            voters == copies,
            "partition {} has {voters} copies instead of {copies}",
            partition.id
        );
    }
    trial.wait_until_whole(members, LIMIT).await.map(drop)
}

/// The operator records a warning whenever `Degraded` becomes true, so the events also show a short degradation.
async fn expect_no_warning(trial: &Trial) -> Result<()> {
    let name = trial.installation.cluster;
    let fields = format!("involvedObject.kind=KotobaCluster,involvedObject.name={name},type=Warning");
    let warnings = Kubectl::find(trial)
        .await?
        .run(&format!("get events --field-selector {fields}"))
        .await?;
    ensure!(
        warnings.is_empty(),
        "nothing failed, but there are warnings:\n{warnings}"
    );
    Ok(())
}
