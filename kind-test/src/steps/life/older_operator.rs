//! An upgrade of the operator restarts no member, no read replica and no archiver.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{LIMIT, create, delete_with_disks, wait_until_ready, write_and_verify};
use crate::images::{self, Release};
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::delete_volume_claim;
use crate::steps::absence::replace_operator;
use crate::steps::{backup, operator};
use crate::trial::Trial;

pub async fn of_fourth_release(main: &mut Trial) -> Result<()> {
    take_over(main, Release::Fourth, "fourth-operator").await
}

pub async fn of_fifth_release(main: &mut Trial) -> Result<()> {
    take_over(main, Release::Fifth, "fifth-operator").await
}

async fn take_over(main: &mut Trial, release: Release, name: &'static str) -> Result<()> {
    let Some(released) = images::provide_released_with_operator(&main.settings, &main.platform, release).await? else {
        return Ok(());
    };
    replace_operator(main, &released).await?;
    let mut trial = main.neighbour(name)?;
    let spec = json!({"replicas": 3, "access": null, "changes": {}, "readReplicas": [{"name": "a"}]});
    let cluster = create(&trial, spec).await?;
    let store = backup::make_volume(&trial, name).await?;
    let spec = json!({"cluster": name, "store": store, "schedule": "0 3 1 1 *", "continuous": true});
    let schedule = backup::apply(&trial, "KotobaBackupSchedule", name, spec).await?;
    cluster.wait_for("ReadReplicasReady", "True", LIMIT).await?;
    schedule.wait_for("Archiving", "True", LIMIT).await?;
    let before = pods(&trial).await?;
    ensure!(before.len() == 5, "the pods are {before:?}");

    replace_operator(main, main.images()?).await?;
    operator::wait_for_another_look(&cluster).await?;
    wait_until_ready(&cluster).await?;
    write_and_verify(&mut trial).await?;
    let after = pods(&trial).await?;
    ensure!(before == after, "the pods were {before:?} and are {after:?}");

    schedule.delete(LIMIT).await?;
    delete_with_disks(&mut trial).await?;
    delete_volume_claim(&trial.kube, trial.installation.namespace, name).await
}

/// Returns the name of each pod, with the id of its container.
async fn pods(trial: &Trial) -> Result<Vec<String>> {
    let command = "get pods -o custom-columns=NAME:.metadata.name,CONTAINER:.status.containerStatuses[0].containerID";
    let listed = Kubectl::find(trial).await?.run(command).await?;
    let own = listed
        .lines()
        // The new operator starts the schedule's first backup.
        .filter(|line| line.starts_with(trial.installation.cluster) && !line.contains("-backup-"));
    Ok(own
        .map(|line| Vec::from_iter(line.split_whitespace()).join(" "))
        .collect())
}
