//! A schedule backs the cluster up under a writer and proves it by a drill; a backup becomes a cluster of five, which is compared.

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::{Api, PostParams};
use serde_json::{Value, json};

use crate::database::Database;
use crate::database::member::Member;
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::{Pods, delete_volume_claim, volume_claims};
use crate::kubernetes::reach;
use crate::kubernetes::resource::Resource;
use crate::s3;
use crate::say::say;
use crate::trial::{CLUSTER_LABEL, Trial};
use crate::wait::{until, when_none};

const SCHEDULE: &str = "KotobaBackupSchedule";
const EVERY_MINUTE: &str = "* * * * *";
const SECRET: &str = "s3-keys";
pub(super) const VOLUME: &str = "backups";
const RECOVERED: &str = "recovered";
const MEMBERS: usize = 5;
const PARTITIONS: usize = 64;
/// The next full minute, the run, and the operator's next look.
const RUN_LIMIT: Duration = Duration::from_secs(300);
const GONE_LIMIT: Duration = Duration::from_secs(180);

pub async fn backup(trial: &mut Trial) -> Result<()> {
    let namespace = trial.installation.namespace;
    let (kubectl, server) = (Kubectl::find(trial).await?, s3::start(trial).await?);
    let claims_before = volume_claims(&trial.kube, namespace).await?;
    make_volume(trial, VOLUME).await?;
    let keys = format!(
        "--from-literal=AWS_ACCESS_KEY_ID={} --from-literal=AWS_SECRET_ACCESS_KEY={}",
        s3::KEY,
        s3::SECRET
    );
    kubectl.run(&format!("create secret generic {SECRET} {keys}")).await?;
    let volume = json!({"claimName": VOLUME, "secret": SECRET});
    let bucket = |server: &s3::S3| json!({"url": "s3://backups/graph", "endpoint": server.endpoint, "secret": SECRET});
    let store = server.as_ref().map_or(volume.clone(), bucket);

    let schedule = scheduled_under_a_writer(trial, &store).await?;
    once(trial, "to-a-volume", &volume).await?;
    let backup = once(trial, "last", &store).await?;
    recover(trial, json!({"store": store, "backup": backup})).await?;

    kubectl.run(&format!("delete secret {SECRET}")).await?;
    schedule
        .edit(&json!({"spec": {"suspend": false, "drill": null}}))
        .await?;
    let told = trial
        .resource()
        .wait_for_reason(("BackupFresh", "True", "Failing"), RUN_LIMIT)
        .await?;
    say(&told);
    ensure!(
        told.contains(&format!("secret \"{SECRET}\" not found")),
        "it does not say why"
    );
    say(kubectl.run("get kotobabackupschedules,kotobabackups").await?);
    kubectl.run("delete kotobabackupschedules,kotobabackups --all").await?;
    delete_volume_claim(&trial.kube, namespace, VOLUME).await?;
    trial
        .resource()
        .wait_for_reason(("BackupFresh", "False", "NotConfigured"), RUN_LIMIT)
        .await?;
    until("end of all other volumes", GONE_LIMIT, || async {
        let claims = volume_claims(&trial.kube, namespace).await?;
        Ok(when_none(
            (claims != claims_before).then(|| format!("{:?}", claims.keys())),
        ))
    })
    .await
}

/// Creates a claim for backups, and returns the store that names it.
pub(super) async fn make_volume(trial: &Trial, name: &str) -> Result<Value> {
    let spec = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let claim = serde_json::from_value(json!({"metadata": {"name": name}, "spec": spec}))?;
    Api::<PersistentVolumeClaim>::namespaced(trial.kube.clone(), trial.installation.namespace)
        .create(&PostParams::default(), &claim)
        .await?;
    Ok(json!({"claimName": name}))
}

pub(super) async fn apply(trial: &Trial, kind: &str, name: &str, spec: Value) -> Result<Resource> {
    let resource = Resource::of_kind(&trial.kube, kind, trial.installation.namespace, name);
    let manifest = json!({"apiVersion": "kotoba.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
    resource.apply(&manifest).await?;
    Ok(resource)
}

/// Leaves the schedule suspended.
async fn scheduled_under_a_writer(trial: &mut Trial, store: &Value) -> Result<Resource> {
    let writer = trial.writer().await?;
    let spec = json!({
        "cluster": trial.installation.cluster, "store": store, "schedule": "at night",
        "keep": {"count": 2}, "drill": {"schedule": EVERY_MINUTE},
    });
    let schedule = apply(trial, SCHEDULE, "often", spec).await?;
    say(schedule
        .wait_for_reason(("Ready", "False", "Refused"), RUN_LIMIT)
        .await?);
    schedule.edit(&json!({"spec": {"schedule": EVERY_MINUTE}})).await?;
    say(schedule
        .wait_for_reason(("BackupFresh", "True", "Fresh"), RUN_LIMIT)
        .await?);
    trial.finish_unharmed(writer, "a scheduled backup").await?;
    let drilled = schedule
        .wait_for_reason(("Restorable", "True", "Restored"), RUN_LIMIT)
        .await?;
    schedule.edit(&json!({"spec": {"suspend": true}})).await?;
    say(&drilled);
    trial.figures.push(format!("drill: {drilled}"));
    Ok(schedule)
}

/// Gives the id of the backup.
pub(super) async fn once(trial: &Trial, name: &str, store: &Value) -> Result<Value> {
    let backup = apply(
        trial,
        "KotobaBackup",
        name,
        json!({"cluster": trial.installation.cluster, "store": store}),
    )
    .await?;
    say(backup
        .wait_for_reason(("Complete", "True", "Verified"), RUN_LIMIT)
        .await?);
    Ok(backup.state().await?.status()["backup"]["id"].clone())
}

/// Then the cluster is made again on the disks that it has left.
async fn recover(trial: &mut Trial, recovery: Value) -> Result<()> {
    let namespace = trial.installation.namespace;
    let spec = json!({
        "replicas": MEMBERS, "partitions": PARTITIONS, "storage": {"size": "1Gi"},
        "access": {"anonymous": "Admin"}, "bootstrap": {"recovery": recovery},
    });
    let recovered = apply(trial, "KotobaCluster", RECOVERED, spec.clone()).await?;
    for condition in ["BackupFresh", "Restorable"] {
        trial.resource().wait_for(condition, "True", RUN_LIMIT).await?;
    }
    let state = recovered.wait_for("Ready", "True", RUN_LIMIT).await?;
    say(state.status()["recovery"].to_string());
    let service = reach::find_service(&trial.kube, namespace, RECOVERED).await?;
    let reach = reach::open(&trial.settings, &trial.platform.kubeconfig, namespace, &service).await?;
    let database = Member::connect(&reach.address)?;
    let status = database.status().await?;
    ensure!(
        (status.members.len(), status.partitions.len()) == (MEMBERS, PARTITIONS),
        "{status:?}"
    );
    trial.verify_in(&database).await?;

    let pods = Pods::new(&trial.kube, namespace, &format!("{CLUSTER_LABEL}={RECOVERED}"));
    recovered.delete(GONE_LIMIT).await?;
    pods.wait_for_none(GONE_LIMIT).await?;
    apply(trial, "KotobaCluster", RECOVERED, spec).await?;
    let reopened = recovered.wait_for("Ready", "True", RUN_LIMIT).await?;
    ensure!(
        reopened.status()["clusterId"] == state.status()["clusterId"],
        "the same manifest has not opened the disks that it left"
    );
    recovered.delete(GONE_LIMIT).await?;
    pods.wait_for_none(GONE_LIMIT).await?;
    for slot in 0..MEMBERS {
        delete_volume_claim(&trial.kube, namespace, &format!("data-{RECOVERED}-{slot}")).await?;
    }
    Ok(())
}
