//! A second cluster lives in a pool of two tainted Kubernetes nodes, one member on each. It asks for three at first.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{Node, PersistentVolumeClaim};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};

use super::life;
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::{self, Pods};
use crate::kubernetes::resource::{Resource, State};
use crate::say::say;
use crate::trial::{CLUSTER_LABEL, Trial};

const NAME: &str = "placed";
const POOL: &str = "example.com/pool";
const READY_LIMIT: Duration = Duration::from_secs(240);
const TOLD_LIMIT: Duration = Duration::from_secs(90);

pub async fn placed(trial: &mut Trial) -> Result<()> {
    if !trial.platform.is_ours() {
        kotoba_testing::unsupported("the nodes of this Kubernetes are not ours to taint");
        return Ok(());
    }
    let namespace = trial.installation.neighbour.context("no other namespace is watched")?;
    let nodes = Api::<Node>::all(trial.kube.clone())
        .list(&ListParams::default())
        .await?;
    let in_a_zone = nodes
        .iter()
        .filter(|node| node.labels().contains_key("topology.kubernetes.io/zone"));
    let pool: BTreeSet<String> = in_a_zone.map(ResourceExt::name_any).take(2).collect();
    let (kubectl, named) = (Kubectl::find(trial).await?, Vec::from_iter(pool.clone()).join(" "));
    kubectl
        .run(&format!("label --overwrite nodes {named} {POOL}=graphs"))
        .await?;
    kubectl
        .run(&format!("taint --overwrite nodes {named} {POOL}=graphs:NoSchedule"))
        .await?;
    let outcome = story(trial, namespace, &pool).await;
    kubectl.run(&format!("taint nodes {named} {POOL}-")).await?;
    kubectl.run(&format!("label nodes {named} {POOL}-")).await?;
    outcome?;
    life::delete_with_disks(&mut trial.neighbour(NAME)?).await
}

fn manifest() -> Value {
    let apart =
        json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {CLUSTER_LABEL: NAME}}});
    let of_team = json!({"labels": {"team": "graphs"}});
    json!({
        "apiVersion": "kotoba.dev/v1alpha1",
        "kind": "KotobaCluster",
        "metadata": {"name": NAME},
        "spec": {
            "replicas": 3,
            "access": {"anonymous": "Admin"},
            "partitions": 4,
            "update": {"minReadySeconds": 0},
            "storage": {"size": "256Mi", "claimTemplate": {"metadata": of_team}},
            "networkPolicy": {"clients": [{"podSelector": {"matchLabels": {"app": "shop"}}}]},
            "podTemplate": {
                "metadata": of_team,
                "spec": {
                    // As OpenShift would assign them.
                    "securityContext": {"runAsUser": 1_000_680_000, "runAsGroup": 0, "fsGroup": 1_000_680_000},
                    "imagePullSecrets": [{"name": "registry"}],
                    "nodeSelector": {POOL: "graphs"},
                    "tolerations": [{"key": POOL, "operator": "Exists"}],
                    "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}},
                },
            },
        },
    })
}

async fn story(trial: &Trial, namespace: &str, pool: &BTreeSet<String>) -> Result<()> {
    let resource = Resource::new(&trial.kube, namespace, NAME);
    let pods = Pods::new(&trial.kube, namespace, &format!("{CLUSTER_LABEL}={NAME}"));
    resource.apply(&manifest()).await?;
    let has_no_place = |state: &State| match state.blocked_by() {
        Some((_, message)) if message.contains("anti-affinity") => None,
        other => Some(format!("it waits for {other:?}")),
    };
    resource
        .wait_until("pod without a place", TOLD_LIMIT, has_no_place)
        .await?;
    resource.scale(2).await?;
    resource.wait_for("Ready", "True", READY_LIMIT).await?;

    let mut hosts = BTreeSet::new();
    for (name, pod) in pods.list().await? {
        let spec = pod.spec.clone().unwrap_or_default();
        let has_secret = spec
            .image_pull_secrets
            .iter()
            .flatten()
            .any(|secret| secret.name == "registry");
        let claims: Api<PersistentVolumeClaim> = Api::namespaced(trial.kube.clone(), namespace);
        let claim = claims.get(&format!("data-{name}")).await?;
        let has_labels = pod.labels().contains_key("team") && claim.labels().contains_key("team");
        ensure!(
            has_secret && has_labels,
            "{name} or its claim lacks the pull secret or the label"
        );
        hosts.extend(spec.node_name);
    }
    ensure!(hosts == *pool, "the members are on {hosts:?}, and the pool is {pool:?}");
    spared_what_is_refused(&resource, &pods).await
}

/// Admission and validation each have their say before a member is stopped; what they accept is rolled out.
async fn spared_what_is_refused(resource: &Resource, pods: &Pods) -> Result<()> {
    let before = uids(pods).await?;
    for (field, value, words) in [
        (
            "priorityClassName",
            json!("missing"),
            "no PriorityClass with name missing",
        ),
        ("hostPID", json!(true), "violates PodSecurity"),
        ("dnsPolicy", json!("Sometimes"), "Unsupported value"),
        ("nodeSelecter", json!({"a": "b"}), "nodeSelecter is not a field"),
    ] {
        resource
            .edit(&json!({"spec": {"podTemplate": {"spec": {field: value}}}}))
            .await?;
        let state = resource.wait_for("Stalled", "True", TOLD_LIMIT).await?;
        let told = state.condition("Stalled").map(|one| one.message).unwrap_or_default();
        say(&told);
        ensure!(told.contains(words), "it does not say {words:?}");
        resource
            .edit(&json!({"spec": {"podTemplate": {"spec": {field: null}}}}))
            .await?;
        resource.wait_for("Ready", "True", TOLD_LIMIT).await?;
    }
    ensure!(uids(pods).await? == before, "a member was stopped");
    let accepted = json!({"terminationGracePeriodSeconds": 120});
    resource
        .edit(&json!({"spec": {"podTemplate": {"spec": accepted}}}))
        .await?;
    pods.wait_for_successors(&before, READY_LIMIT).await?;
    resource.wait_for("Ready", "True", READY_LIMIT).await?;
    let mut graces = pods
        .list()
        .await?
        .into_values()
        .map(|pod| pod.spec?.termination_grace_period_seconds);
    ensure!(
        graces.all(|grace| grace == Some(120)),
        "the overlay has not reached all pods"
    );
    Ok(())
}

async fn uids(pods: &Pods) -> Result<BTreeMap<String, String>> {
    let listed = pods.list().await?.into_iter();
    Ok(listed.map(|(name, pod)| (name, pods::uid(&pod))).collect())
}
