//! `make up` and `make down`: the tests' Kubernetes with the operator and one sample cluster, left for a person.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use crate::kubernetes::client;
use crate::platform::{self, Platform, Start};
use crate::process::Program;
use crate::say::headline;
use crate::settings::{SAMPLE, Settings};
use crate::steps;
use crate::trial::Trial;

const LOOKUP_LIMIT: Duration = Duration::from_secs(10);
const READY_LIMIT: Duration = Duration::from_secs(300);

pub async fn up(settings: &Settings) -> Result<ExitCode> {
    let platform = match Platform::start(settings).await? {
        Start::Up(platform) => platform,
        Start::Unavailable(reason) => bail!("no Kubernetes can be brought up: {reason}"),
    };
    let kube = client::connect(&platform.kubeconfig).await?;
    let mut trial = Trial::new(settings.clone(), SAMPLE, platform, kube);
    for name in ["kubernetes", "images", "install"] {
        let step = steps::named(name)?;
        headline(format!("== {}", step.about));
        (step.run)(&mut trial).await?;
    }
    headline("== the sample cluster becomes Ready");
    let manifest = read_manifest(&settings.repository.join("kind-test/sample.yaml"))?;
    trial.resource().apply(&manifest).await?;
    trial.resource().wait_for("Ready", "True", READY_LIMIT).await?;
    print_hints(settings, &trial.platform.kubeconfig).await;
    Ok(ExitCode::SUCCESS)
}

fn read_manifest(path: &Path) -> Result<Value> {
    let text = std::fs::read_to_string(path).with_context(|| format!("reading {}", path.display()))?;
    serde_yaml_ng::from_str(&text).with_context(|| format!("understanding {}", path.display()))
}

async fn print_hints(settings: &Settings, kubeconfig: &Path) {
    let namespace = SAMPLE.namespace;
    println!();
    println!("export KUBECONFIG={}", kubeconfig.display());
    // The Kubernetes of kind-test/cluster comes with its own kubectl and helm.
    let found = Program::new(settings.cluster_script("tool.sh")).args(["kubectl"]);
    if let Ok(kubectl) = found.run(LOOKUP_LIMIT).await
        && let Some(folder) = Path::new(kubectl.trim()).parent()
    {
        println!("export PATH={}:$PATH", folder.display());
    }
    println!();
    println!("  kubectl get kotobaclusters --namespace {namespace}    # is it fine?");
    println!(
        "  kubectl exec {}-0 --namespace {namespace} -- /kotoba status    # members, partitions, leaders",
        SAMPLE.cluster
    );
    println!(
        "  kubectl get secret {}-admin --namespace {namespace} -o jsonpath='{{.data.password}}' | base64 -d    # of admin",
        SAMPLE.cluster
    );
    println!(
        "  kubectl scale kotobacluster {} --namespace {namespace} --replicas 5",
        SAMPLE.cluster
    );
}

pub async fn down(settings: &Settings) -> Result<ExitCode> {
    platform::remove(settings).await?;
    headline("removed");
    Ok(ExitCode::SUCCESS)
}
