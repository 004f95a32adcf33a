//! The resource is deleted and applied again, or is protected from deletion.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::logins::{log_in_as_admin, with_access};
use super::{WRITES_AFTER, create, delete, expect, finish, write_and_verify};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::trial::Trial;

const PROTECTION: &str = "kotoba.dev/deletion-protection";

pub async fn orphaned(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, with_access()).await?;
    log_in_as_admin(trial).await?;
    let (before, writer) = (inventory::take(trial).await?, trial.writer().await?);
    let command = format!("delete kc {} --cascade=orphan", resource.name);
    Kubectl::find(trial).await?.run(&command).await?;
    create(trial, with_access()).await?;
    finish(trial, writer).await?;
    let after = inventory::take(trial).await?;
    ensure!(before == after, "there was {before:?} and is {after:?}");
    Ok(())
}

/// The writer keeps the CA and the password that it began with.
pub async fn applied_again(trial: &mut Trial) -> Result<()> {
    let resource = create(trial, with_access()).await?;
    log_in_as_admin(trial).await?;
    let writer = trial.writer().await?;
    delete(trial).await?;
    create(trial, with_access()).await?;
    writer.wait_for_more(WRITES_AFTER).await?;
    trial.finish(writer, &resource.name).await?;
    write_and_verify(trial).await
}

pub async fn protected(trial: &mut Trial) -> Result<()> {
    let (kubectl, namespace) = (Kubectl::find(trial).await?, trial.installation.namespace);
    let resource = create(trial, json!({})).await?;
    let writer = trial.writer().await?;
    resource.annotate(PROTECTION, Some("true")).await?;
    let advice = expect(&resource, ("DeletionProtected", "False", "NamespaceUnprotected"), &[]).await?;
    let (_, command) = advice
        .split_once("run kubectl ")
        .context("the message has no command")?;
    kubectl.run(command).await?;
    expect(&resource, ("DeletionProtected", "True", "Protected"), &[]).await?;
    for object in [format!("namespace/{namespace}"), format!("kc/{}", resource.name)] {
        kubectl
            .is_refused(&format!("delete {object}"), "is protected from deletion")
            .await?;
        kubectl.run(&format!("annotate {object} {PROTECTION}-")).await?;
    }
    finish(trial, writer).await
}
