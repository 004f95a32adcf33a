//! The ordinary events of a cluster's life. Each step has a cluster of its own, so it can run alone after `install`.
//!
//! Where the cluster reports a stall, the step does what the message advises and expects that to help.

mod application;
pub mod backups;
pub mod closing;
pub mod copies;
pub mod daily_work;
pub mod disasters;
pub mod founding;
pub mod gitops;
pub mod growth;
pub mod import;
pub mod isolation;
pub mod limits;
pub mod logins;
pub mod long_waits;
pub mod lost_cluster;
pub mod maintenance;
pub mod migration;
pub mod nodes;
pub mod older_operator;
pub mod regions;
pub mod resource;
pub mod tenants;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use crate::kubectl::Kubectl;
use crate::kubernetes::resource::Resource;
use crate::say::say;
use crate::trial::{CLUSTER_LABEL, Trial};
use crate::writer::Writer;

/// This is above the two minutes that the operator waits before it reports a missing image.
const LIMIT: Duration = Duration::from_secs(240);
const WRITES_AFTER: usize = 40;

/// Runs a step with a cluster of this name in the second namespace, and removes that cluster afterwards.
pub async fn with_own_cluster(
    main: &mut Trial,
    name: &'static str,
    step: impl AsyncFnOnce(&mut Trial) -> Result<()>,
) -> Result<()> {
    let mut trial = main.neighbour(name)?;
    let outcome = step(&mut trial).await;
    main.figures.append(&mut trial.figures);
    if let (Err(_), Ok(state)) = (&outcome, trial.resource().state().await) {
        state
            .conditions()
            .iter()
            .for_each(|condition| say(condition.to_string()));
    }
    outcome?;
    delete_with_disks(&mut trial).await
}

/// Applies a small cluster that needs no login. The given fields replace those of its spec, and null removes one.
async fn apply(trial: &Trial, fields: Value) -> Result<Resource> {
    let mut spec = json!({
        "replicas": 1,
        "partitions": 4,
        "access": {"anonymous": "Admin"},
        "storage": {"size": "1Gi"},
        "resources": {"requests": {"cpu": "10m"}},
        "update": {"minReadySeconds": 0},
    });
    for (field, value) in fields.as_object().context("the fields are no object")? {
        spec[field] = value.clone();
    }
    if let Some(fields) = spec.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    super::backup::apply(trial, "KotobaCluster", trial.installation.cluster, spec).await
}

/// Applies a small cluster, and waits until it is ready.
pub(super) async fn create(trial: &Trial, fields: Value) -> Result<Resource> {
    let resource = apply(trial, fields).await?;
    wait_until_ready(&resource).await?;
    Ok(resource)
}

async fn wait_until_ready(resource: &Resource) -> Result<()> {
    resource
        .wait_until("ready cluster", LIMIT, |state| {
            state
                .missing("Ready", "True")
                .or_else(|| state.missing("Stalled", "False"))
        })
        .await
        .map(drop)
}

/// Waits for a condition with this status and reason, and requires its message to contain the words.
async fn expect(resource: &Resource, condition: (&str, &str, &str), words: &[&str]) -> Result<String> {
    let message = resource.wait_for_reason(condition, LIMIT).await?;
    say(&message);
    for word in words {
        ensure!(message.contains(word), "the message lacks {word:?}: {message}");
    }
    Ok(message)
}

async fn expect_stall(resource: &Resource, reason: &str, words: &[&str]) -> Result<String> {
    expect(resource, ("Stalled", "True", reason), words).await
}

/// Ends a writer that must have seen no failure, and checks every write that was ever acknowledged.
async fn finish(trial: &mut Trial, writer: Writer) -> Result<()> {
    writer.wait_for_more(WRITES_AFTER).await?;
    trial.finish_unharmed(writer, trial.installation.cluster).await?;
    trial.verify_writes().await
}

pub(super) async fn write_and_verify(trial: &mut Trial) -> Result<()> {
    let writer = trial.writer().await?;
    finish(trial, writer).await
}

async fn delete(trial: &Trial) -> Result<()> {
    trial.resource().delete(LIMIT).await?;
    trial.pods().wait_for_none(LIMIT).await
}

/// Deletes the cluster, its disks and its Secrets, as the manual describes.
pub(super) async fn delete_with_disks(trial: &mut Trial) -> Result<()> {
    trial.close_reach();
    let (kubectl, name) = (Kubectl::find(trial).await?, trial.installation.cluster);
    let selector = format!("--selector {CLUSTER_LABEL}={name}");
    kubectl.run(&format!("delete kc {name} --ignore-not-found")).await?;
    trial.pods().wait_for_none(LIMIT).await?;
    kubectl
        .run(&format!("annotate pvc {selector} kotoba.dev/deletion-allowed=true"))
        .await?;
    kubectl.run(&format!("delete pvc {selector}")).await?;
    kubectl.run(&format!("delete secret {selector}")).await.map(drop)
}
