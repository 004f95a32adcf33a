//! A cluster under deployment tools, autoscalers and policies. Flux's own library judges the resources.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::disasters::rows;
use super::logins::with_access;
use super::tenants::as_admin;
use super::{LIMIT, apply, create, expect, expect_stall, wait_until_ready, write_and_verify};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::kubernetes::resource::Resource;
use crate::process::{Program, last_lines};
use crate::say::say;
use crate::steps::backup;
use crate::steps::secure::password_in;
use crate::trial::{CLUSTER_LABEL, Trial};
use crate::wait::{until, when_none};

/// The first call builds the program from its Go module.
const BUILD_LIMIT: std::time::Duration = std::time::Duration::from_mins(15);

/// Requires Flux's library to give this verdict on an object, such as `Current`, `InProgress` or `Failed`.
async fn expect_verdict(trial: &Trial, object: &str, expected: &str) -> Result<()> {
    let build = Program::new(trial.settings.cluster_script("build-tool.sh")).arg("kstatus");
    let program = PathBuf::from(build.run(BUILD_LIMIT).await?.trim());
    let file = trial.scratch("object.json")?;
    let kubectl = Kubectl::find(trial).await?;
    std::fs::write(&file, kubectl.run(&format!("get {object} --output json")).await?)?;
    let verdict = Program::new(program).arg(file).run(LIMIT).await?;
    say(format!("Flux on {object}: {}", verdict.trim()));
    ensure!(verdict.starts_with(expected), "the verdict is not {expected}");
    Ok(())
}

pub async fn wrong_sidecar(trial: &mut Trial) -> Result<()> {
    let sidecar = json!({
        "name": "proxy", "image": "localhost/mistyped:1", "imagePullPolicy": "Never",
        "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
    });
    let resource = apply(
        trial,
        json!({"replicas": 3, "podTemplate": {"spec": {"containers": [sidecar]}}}),
    )
    .await?;
    let object = format!("kc/{}", resource.name);
    resource.wait_for("Initialized", "True", LIMIT).await?;
    expect_stall(&resource, "ImageMissing", &["spec.podTemplate"]).await?;
    expect(&resource, ("Available", "False", "NoEndpoints"), &[]).await?;
    expect_verdict(trial, &object, "Failed").await?;
    create(trial, json!({"replicas": 3})).await?;
    expect_verdict(trial, &object, "Current").await?;
    write_and_verify(trial).await
}

/// An autoscaler needs no metrics to enforce its maximum.
pub async fn autoscaled(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let resource = create(trial, json!({"replicas": 3})).await?;
    let object = format!("kc/{}", resource.name);
    write_and_verify(trial).await?;
    let before = inventory::take(trial).await?;
    kubectl.run(&format!("autoscale {object} --min 1 --max 1")).await?;
    expect(
        &resource,
        ("ReplicasFollowed", "False", "WouldDeleteCopies"),
        &["minimum to 3"],
    )
    .await?;
    kubectl.run(&format!("delete hpa {}", resource.name)).await?;
    expect_verdict(trial, &object, "Current").await?;

    resource.scale(0).await?;
    trial.pods().wait_for_none(LIMIT).await?;
    expect(&resource, ("Ready", "True", "Suspended"), &[]).await?;
    expect_verdict(trial, &object, "Current").await?;
    resource.scale(3).await?;
    trial.wait_until_whole(3, LIMIT).await?;
    inventory::take(trial).await?.has_members_of(&before)?;

    for (replicas, is_warned) in [(2, true), (0, false), (4, false)] {
        let scale = format!("scale {object} --replicas {replicas} --dry-run=server");
        let said = last_lines(&kubectl.program(&scale).output(LIMIT).await?);
        ensure!(said.contains("fewer than three copies") == is_warned, "{scale}: {said}");
    }
    write_and_verify(trial).await
}

pub async fn labels_databases_and_guests(trial: &mut Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let name = trial.installation.cluster;
    let guests = trial.installation.watched[0];
    let mut spec = with_access();
    spec["access"] = json!({"namespaces": [{"name": guests, "databases": ["neo4j"]}]});
    let resource = create(trial, spec.clone()).await?;
    spec["commonMetadata"] = json!({"labels": {"team": "graph"}});
    create(trial, spec).await?;
    let kinds = "statefulsets,pods,pvc,services,configmaps,secrets,serviceaccounts,pdb,networkpolicies";
    let unlabelled = kubectl
        .run(&format!(
            "get {kinds} --selector {CLUSTER_LABEL}={name},!team --output name"
        ))
        .await?;
    ensure!(unlabelled.is_empty(), "these objects lack the label: {unlabelled}");
    guest_keeps_its_password(trial, guests).await?;
    only_the_last_spec_drops(trial, &resource).await
}

async fn guest_keeps_its_password(trial: &mut Trial, namespace: &'static str) -> Result<()> {
    let application = trial.of(crate::settings::Installation {
        namespace,
        ..trial.installation
    });
    let spec = |database: &str| {
        json!({
            "cluster": trial.installation.cluster, "clusterNamespace": trial.installation.namespace,
            "passwordSecret": "guest-login", "grants": [{"database": database, "role": "Editor"}],
        })
    };
    let user = backup::apply(&application, "KotobaUser", "guest", spec("other")).await?;
    expect(&user, ("Ready", "False", "NotAdmitted"), &["spec.access.namespaces"]).await?;
    backup::apply(&application, "KotobaUser", "guest", spec("neo4j")).await?;
    wait_until_ready(&user).await?;
    let password = password_in(&application, "guest-login").await?;
    user.delete(LIMIT).await?;
    backup::apply(&application, "KotobaUser", "guest", spec("neo4j")).await?;
    wait_until_ready(&user).await?;
    expect_verdict(&application, "ku/guest", "Current").await?;
    let ca = crate::steps::secure::ca(trial).await?;
    trial.credentials = kotoba_proto::Credentials::default()
        .with_tls(Some(&ca), None)?
        .with_password(format!("guest@{namespace}"), &password);
    // The certificate of the members names localhost, but no address of the Service.
    trial.forward().await?;
    write_and_verify(trial).await?;
    user.delete(LIMIT).await
}

async fn only_the_last_spec_drops(trial: &mut Trial, cluster: &Resource) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let admin = as_admin(trial).await?;
    let spec: Value = json!({"cluster": cluster.name, "deletionPolicy": "Delete"});
    for name in ["retained", "orphaned", "dropped"] {
        wait_until_ready(&backup::apply(trial, "KotobaDatabase", name, spec.clone()).await?).await?;
    }
    let rival = backup::apply(
        trial,
        "KotobaDatabase",
        "rival",
        json!({"cluster": cluster.name, "name": "dropped"}),
    )
    .await?;
    expect_stall(&rival, "NameTaken", &[]).await?;
    expect_verdict(trial, "kdb/rival", "Failed").await?;
    rival.delete(LIMIT).await?;

    kubectl
        .run("annotate kdb dropped kotoba.dev/deletion-protection=true")
        .await?;
    kubectl
        .is_refused("delete kdb dropped", "is protected from deletion")
        .await?;
    kubectl
        .run("annotate kdb dropped kotoba.dev/deletion-protection-")
        .await?;
    cluster.annotate("kotoba.dev/paused", Some("true")).await?;
    expect_stall(cluster, "Paused", &[]).await?;
    kubectl
        .run(r#"patch kdb retained --type merge -p {"spec":{"deletionPolicy":"Retain"}}"#)
        .await?;
    kubectl.run("delete kdb orphaned --cascade=orphan").await?;
    kubectl.run("delete kdb retained dropped").await?;
    cluster.annotate("kotoba.dev/paused", None).await?;
    until("drop of the database", LIMIT, || async {
        let left = rows(&admin, "SHOW DATABASES WHERE name = 'dropped'").await?;
        Ok(when_none((!left.is_empty()).then(|| "it exists".to_owned())))
    })
    .await?;
    let kept = rows(&admin, "SHOW DATABASES WHERE name IN ['retained', 'orphaned']").await?;
    ensure!(kept.len() == 2, "only these databases are left: {kept:?}");
    Ok(())
}
