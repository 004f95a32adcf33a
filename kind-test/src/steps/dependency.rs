//! The admin of one namespace installs a chart that has ours, packaged, as a dependency, and a cluster as its template.
//!
//! The package has a version with a `+`, as Flux gives it. The CRD and the roles for users are those of the tests' own release.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use crate::kubectl::Kubectl;
use crate::kubernetes::namespaces;
use crate::kubernetes::resource::Resource;
use crate::process::Program;
use crate::say::say;
use crate::tools;
use crate::trial::Trial;

const NAMESPACE: &str = "kotoba-test-shop";
const VERSION: &str = "0.0.1+4f2a9c";
const HELM_LIMIT: Duration = Duration::from_secs(120);
const READY_LIMIT: Duration = Duration::from_secs(240);

pub async fn install(trial: &mut Trial) -> Result<()> {
    namespaces::remove(&trial.kube, NAMESPACE).await?;
    namespaces::make_restricted(&trial.kube, NAMESPACE).await?;
    let kubectl = Kubectl::find(trial).await?;
    roles(&kubectl).await?;
    // No operator works here yet, and Flux must not take the cluster for ready.
    let unseen = Resource::new(&trial.kube, NAMESPACE, "graph")
        .try_apply(json!({}))
        .await?;
    ensure!(
        unseen["status"]["observedGeneration"] == -1,
        "a new resource is {unseen}"
    );

    let (helm, umbrella) = (tools::find(&trial.settings, "helm").await?, trial.scratch("shop")?);
    write_umbrella(trial, &umbrella)?;
    Program::new(&helm)
        .args(["package", "--version", VERSION, "--destination"])
        .args([
            umbrella.join("charts"),
            trial.settings.repository.join("charts/kotoba-operator"),
        ])
        .run(HELM_LIMIT)
        .await?;
    let as_admin = |words: &[&str]| {
        Program::new(&helm)
            .env("KUBECONFIG", &trial.platform.kubeconfig)
            .args(["--namespace", NAMESPACE, "--kube-as-user", "admin-user"])
            .args(words)
    };
    as_admin(&["install", "shop"]).arg(&umbrella).run(HELM_LIMIT).await?;
    let state = Resource::new(&trial.kube, NAMESPACE, "graph")
        .wait_for("Ready", "True", READY_LIMIT)
        .await?;
    say(state.status()["connection"].to_string());
    as_admin(&["test", "shop"]).run(HELM_LIMIT).await?;
    let shown = Kubectl::plugin(trial)?
        .run(&format!("status graph -n {NAMESPACE} --as view-user"))
        .await?;
    ensure!(
        shown.contains("neo4j+s://graph.kotoba-test-shop.svc:7687"),
        "the plugin shows {shown}"
    );
    as_admin(&["uninstall", "shop"]).run(HELM_LIMIT).await?;
    namespaces::remove(&trial.kube, NAMESPACE).await
}

/// Gives a user to each of Kubernetes' roles for people.
async fn roles(kubectl: &Kubectl) -> Result<()> {
    for role in ["view", "edit", "admin"] {
        let binding = format!("create rolebinding {role} --clusterrole={role} --user={role}-user -n {NAMESPACE}");
        kubectl.run(&binding).await?;
    }
    for (verb, role, may) in [
        ("list", "view", true),
        ("create", "view", false),
        ("create", "edit", true),
        ("delete", "admin", true),
    ] {
        let asked = format!("auth can-i {verb} kotobaclusters --as={role}-user -n {NAMESPACE}");
        let answer = kubectl.program(&asked).output(HELM_LIMIT).await?;
        ensure!(answer.status.success() == may, "`{asked}` says {answer:?}");
    }
    Ok(())
}

fn write_umbrella(trial: &Trial, folder: &Path) -> Result<()> {
    let images = trial.images()?;
    let chart = json!({
        "apiVersion": "v2", "name": "shop", "version": "1.0.0",
        "dependencies": [{"name": "kotoba-operator", "version": VERSION, "condition": "kotoba-operator.enabled"}],
    });
    let values = json!({"kotoba-operator": {
        "enabled": true,
        "replicaCount": 1,
        "rbac": {"clusterWide": false},
        "image": {"repository": images.operator.repository, "tag": images.operator.tag},
        "clusterImage": images.node.name(),
    }});
    let cluster = json!({
        "apiVersion": "kotoba.dev/v1alpha1", "kind": "KotobaCluster", "metadata": {"name": "graph"},
        "spec": {"replicas": 1, "partitions": 4, "storage": {"size": "256Mi"}},
    });
    std::fs::create_dir_all(folder.join("templates")).context("making the chart's folder")?;
    for (file, content) in [
        ("Chart.yaml", chart),
        ("values.yaml", values),
        ("templates/graph.yaml", cluster),
    ] {
        std::fs::write(folder.join(file), serde_yaml_ng::to_string(&content)?)
            .with_context(|| format!("writing {file}"))?;
    }
    Ok(())
}
