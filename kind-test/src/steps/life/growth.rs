//! Volumes grow before they are full. Each is a file system in memory, which this step enlarges in place of a storage driver.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kotoba_proto::KotobaCluster;
use kube::Api;
use serde_json::json;

use super::disasters::rows;
use super::{LIMIT, create, delete_with_disks, finish, wait_until_ready};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::process::Program;
use crate::steps::volumes::{asked_size, resize};
use crate::trial::Trial;

const MEMBERS: usize = 3;
const CLASS: &str = "kotoba-test-limited";
const SIZE_MIB: u64 = 512;
/// Each statement stores about 2 MiB that cannot be compressed much.
const FILLER: &str = "UNWIND range(1, 20) AS n CREATE (:Filler {ids: [i IN range(1, 2800) | randomUUID()]})";
const MAX_STATEMENTS: usize = 1_000;

pub async fn before_full(trial: &mut Trial) -> Result<()> {
    if !trial.platform.is_on_this_machine() {
        kotoba_testing::unsupported("the file systems of these nodes cannot be enlarged from here");
        return Ok(());
    }
    let folder = trial.scratch("volumes")?;
    let outcome = async {
        provide_volumes(trial, &folder).await?;
        fill(trial, &folder).await?;
        delete_with_disks(trial).await
    };
    let outcome = outcome.await;
    for slot in 0..MEMBERS {
        let unmount = Program::new("umount").arg("--lazy").arg(folder.join(volume_name(slot)));
        unmount.succeeds(LIMIT).await;
    }
    let removal = format!("delete pv,storageclass --selector {CLASS} --wait=false");
    Kubectl::find(trial).await?.run(&removal).await?;
    outcome
}

fn volume_name(slot: usize) -> String {
    format!("{CLASS}-{slot}")
}

async fn mount(path: PathBuf, options: &str) -> Result<()> {
    let program = Program::new("mount").args(["-t", "tmpfs", "-o", options, "tmpfs"]);
    program.arg(path).run(LIMIT).await.map(drop)
}

async fn provide_volumes(trial: &Trial, folder: &Path) -> Result<()> {
    let mut items = vec![json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": CLASS, "labels": {CLASS: ""}},
        "provisioner": "kubernetes.io/no-provisioner", "allowVolumeExpansion": true,
    })];
    for name in (0..MEMBERS).map(volume_name) {
        let path = folder.join(&name);
        std::fs::create_dir_all(&path)?;
        mount(path.clone(), &format!("size={SIZE_MIB}m,mode=0777")).await?;
        items.push(json!({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name, "labels": {CLASS: ""}},
            "spec": {
                "storageClassName": CLASS, "accessModes": ["ReadWriteOnce"],
                "capacity": {"storage": format!("{SIZE_MIB}Mi")}, "hostPath": {"path": path},
            },
        }));
    }
    let file = trial.scratch("volumes.json")?;
    std::fs::write(
        &file,
        json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string(),
    )?;
    let kubectl = Kubectl::find(trial).await?;
    kubectl.run(&format!("apply -f {}", file.display())).await.map(drop)
}

/// Writes until every member holds more than its first volume could. No write may be refused.
async fn fill(trial: &mut Trial, folder: &Path) -> Result<()> {
    let storage = json!({"size": format!("{SIZE_MIB}Mi"), "maxSize": "2Gi", "storageClassName": CLASS});
    let spec = json!({"replicas": MEMBERS, "partitions": 1, "storage": storage});
    let resource = create(trial, spec.clone()).await?;
    let before = inventory::take(trial).await?;
    let writer = trial.writer().await?;
    let database = KotobaCluster::connect(&trial.address().await?)?;
    // The operator looks every 30 s, and must find the volume between 70 % and its reserve.
    let mut pace = tokio::time::interval(std::time::Duration::from_millis(1_500));
    let mut statements = 0;
    while (database.get_status().await?.members.iter()).any(|member| member.data_bytes <= SIZE_MIB << 20) {
        ensure!(statements < MAX_STATEMENTS, "the members do not fill their volumes");
        rows(&database, FILLER).await?;
        statements += 1;
        enlarge_as_claimed(trial, folder).await?;
        pace.tick().await;
    }
    enlarge_as_claimed(trial, folder).await?;
    wait_until_ready(&resource).await?;
    let reached = resource.state().await?.status()["storageSize"].clone();
    trial
        .figures
        .push(format!("the volumes grew from {SIZE_MIB}Mi to {reached}"));
    // The manifest in Git still has the first size.
    create(trial, spec).await?;
    let after = inventory::take(trial).await?;
    ensure!(
        before.pods == after.pods && before.members == after.members,
        "a member was restarted or moved"
    );
    finish(trial, writer).await
}

async fn enlarge_as_claimed(trial: &Trial, folder: &Path) -> Result<()> {
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(trial.kube.clone(), trial.installation.namespace);
    for slot in 0..MEMBERS {
        let name = format!("data-{}-{slot}", trial.installation.cluster);
        let claim = claims.get(&name).await?;
        let (size, volume) = asked_size(&claim).context("the claim has no volume")?;
        let capacity = claim.status.and_then(|status| status.capacity?.remove("storage"));
        if capacity.is_none_or(|capacity| capacity.0 != size) {
            // Kubernetes writes 768Mi and 2Gi, and mount reads 768M and 2G.
            mount(
                folder.join(&volume),
                &format!("remount,size={}", size.trim_end_matches('i')),
            )
            .await?;
            resize(&trial.kube, &claims, (&name, &volume), &size).await?;
        }
    }
    Ok(())
}
