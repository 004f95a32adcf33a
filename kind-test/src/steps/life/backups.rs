//! Backups continue while the spec is wrong, and a repeated recovery does not bring back old data.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{LIMIT, apply, create, delete_with_disks, expect_stall, finish, wait_until_ready, write_and_verify};
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::delete_volume_claim;
use crate::steps::backup;
use crate::trial::Trial;

pub async fn wrong_image(trial: &mut Trial) -> Result<()> {
    let name = trial.installation.cluster;
    let resource = create(trial, json!({"replicas": 3})).await?;
    let store = backup::make_volume(trial, name).await?;
    let writer = trial.writer().await?;
    resource
        .edit(&json!({"spec": {"image": "localhost/kotoba:mistyped"}}))
        .await?;
    let spec = json!({"cluster": name, "store": store, "schedule": "* * * * *"});
    let schedule = backup::apply(trial, "KotobaBackupSchedule", name, spec).await?;
    schedule
        .wait_for_reason(("BackupFresh", "True", "Fresh"), LIMIT)
        .await?;
    schedule.delete(LIMIT).await?;
    expect_stall(&resource, "ImageMissing", &["mistyped", "Correct spec.image"]).await?;
    resource
        .edit(&json!({"spec": {"image": trial.images()?.node.name()}}))
        .await?;
    wait_until_ready(&resource).await?;
    finish(trial, writer).await?;
    delete_volume_claim(&trial.kube, trial.installation.namespace, name).await
}

pub async fn invalid_spec(trial: &mut Trial) -> Result<()> {
    let name = trial.installation.cluster;
    let resource = create(trial, json!({})).await?;
    let store = backup::make_volume(trial, name).await?;
    let writer = trial.writer().await?;
    resource
        .edit(&json!({"spec": {"podTemplate": {"spec": {"nodeSelecter": {"a": "b"}}}}}))
        .await?;
    resource.wait_for("Stalled", "True", LIMIT).await?;
    backup::once(trial, name, &store).await?;
    finish(trial, writer).await?;
    Kubectl::find(trial)
        .await?
        .run(&format!("delete kotobabackup {name}"))
        .await?;
    delete_volume_claim(&trial.kube, trial.installation.namespace, name).await
}

pub async fn second_recovery(trial: &mut Trial) -> Result<()> {
    let store = backup::make_volume(trial, trial.installation.cluster).await?;
    let recovery_of = |id: &str| json!({"bootstrap": {"recovery": {"store": store, "clusterId": id}}});
    create(trial, json!({})).await?;
    let first = write_back_up_and_lose(trial).await?;
    create(trial, recovery_of(&first)).await?;
    let second = write_back_up_and_lose(trial).await?;

    let resource = apply(trial, recovery_of(&first)).await?;
    expect_stall(
        &resource,
        "RestoreFailed",
        &[&second, "spec.bootstrap.recovery.clusterId"],
    )
    .await?;
    create(trial, recovery_of(&second)).await?;
    write_and_verify(trial).await?;
    delete_volume_claim(&trial.kube, trial.installation.namespace, &resource.name).await
}

pub async fn with_users(trial: &mut Trial) -> Result<()> {
    let (kubectl, name) = (Kubectl::find(trial).await?, trial.installation.cluster);
    let store = backup::make_volume(trial, name).await?;
    create(trial, json!({"access": {}})).await?;
    kubectl
        .run(&format!("exec {name}-0 -- /kotoba user set etl --role reader"))
        .await?;
    let spec = json!({"cluster": name, "store": store, "withUsers": true});
    let saved = backup::apply(trial, "KotobaBackup", name, spec).await?;
    saved.wait_for("Complete", "True", LIMIT).await?;
    saved.delete(LIMIT).await?;
    delete_with_disks(trial).await?;

    let recovery = json!({"store": store, "withUsers": true});
    create(trial, json!({"access": {}, "bootstrap": {"recovery": recovery}})).await?;
    let users = kubectl.run(&format!("exec {name}-0 -- /kotoba user list")).await?;
    ensure!(users.contains("etl"), "the user is not restored: {users}");
    super::logins::log_in_as_admin(trial).await?;
    delete_volume_claim(&trial.kube, trial.installation.namespace, name).await
}

/// Returns the id of the cluster that was lost.
async fn write_back_up_and_lose(trial: &mut Trial) -> Result<String> {
    let name = trial.installation.cluster;
    let id = trial
        .resource()
        .state()
        .await?
        .cluster_id()
        .context("the cluster has no id")?;
    write_and_verify(trial).await?;
    backup::once(trial, name, &json!({"claimName": name})).await?;
    Kubectl::find(trial)
        .await?
        .run(&format!("delete kotobabackup {name}"))
        .await?;
    delete_with_disks(trial).await?;
    Ok(id)
}
