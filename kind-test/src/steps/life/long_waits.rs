//! A pod cannot start for a reason that the operator has no rule for. Each case takes more than ten minutes.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{apply, create, expect_stall, wait_until_ready, write_and_verify};
use crate::kubectl::Kubectl;
use crate::trial::Trial;

const STALL_LIMIT: Duration = Duration::from_secs(780);

pub async fn side_by_side(main: &mut Trial) -> Result<()> {
    let mut second = main.neighbour("long-outage")?;
    tokio::try_join!(
        Box::pin(super::with_own_cluster(main, "no-progress", no_progress)),
        Box::pin(super::with_own_cluster(&mut second, "long-outage", long_outage)),
    )?;
    main.figures.append(&mut second.figures);
    Ok(())
}

async fn no_progress(trial: &mut Trial) -> Result<()> {
    apply(trial, with_config_map(trial)).await?;
    follow_advice(trial, "NoProgress").await
}

async fn long_outage(trial: &mut Trial) -> Result<()> {
    let (kubectl, config_map) = (Kubectl::find(trial).await?, config_map(trial));
    kubectl.run(&format!("create configmap {config_map}")).await?;
    let resource = create(trial, with_config_map(trial)).await?;
    write_and_verify(trial).await?;
    kubectl.run(&format!("delete configmap {config_map}")).await?;
    trial.pods().delete(&format!("{}-0", resource.name), None).await?;
    follow_advice(trial, "NotAvailable").await
}

fn config_map(trial: &Trial) -> String {
    format!("{}-variables", trial.installation.cluster)
}

fn with_config_map(trial: &Trial) -> Value {
    let container = json!({"name": "kotoba", "envFrom": [{"configMapRef": {"name": config_map(trial)}}]});
    json!({"podTemplate": {"spec": {"containers": [container]}}})
}

/// The condition names the missing ConfigMap. Its advice leads through the plugin to the description of the pod.
async fn follow_advice(trial: &mut Trial, reason: &str) -> Result<()> {
    let (resource, config_map) = (trial.resource(), config_map(trial));
    let command = format!("explain {}", resource.name);
    resource.wait_for("Stalled", "True", STALL_LIMIT).await?;
    expect_stall(&resource, reason, &[&config_map, &format!("kubectl kotoba {command}")]).await?;
    let explanation = Kubectl::plugin(trial)?.run(&command).await?;
    ensure!(explanation.contains("kubectl describe pod"), "{explanation}");
    let kubectl = Kubectl::find(trial).await?;
    let description = kubectl.run(&format!("describe pod {}-0", resource.name)).await?;
    ensure!(
        description.contains(&format!("{config_map}\" not found")),
        "{description}"
    );

    kubectl.run(&format!("create configmap {config_map}")).await?;
    wait_until_ready(&resource).await?;
    write_and_verify(trial).await?;
    kubectl.run(&format!("delete configmap {config_map}")).await.map(drop)
}
