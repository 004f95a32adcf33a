//! Mistakes in the first manifest, and pods that are recreated during the founding.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{LIMIT, apply, create, delete_with_disks, expect_stall, wait_until_ready, write_and_verify};
use crate::kubectl::Kubectl;
use crate::kubernetes::pods::ABRUPT_SECONDS;
use crate::trial::Trial;
use crate::writer::Ledger;

pub async fn wrong_dns(trial: &mut Trial) -> Result<()> {
    // No name server listens on the loopback address of a pod.
    let template = json!({"spec": {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["127.0.0.1"]}}});
    let resource = apply(trial, json!({"replicas": 3, "podTemplate": template})).await?;
    expect_stall(&resource, "BootstrapFailed", &["DNS settings in spec.podTemplate"]).await?;
    create(trial, json!({"replicas": 3})).await?;
    write_and_verify(trial).await
}

pub async fn wrong_storage_class(trial: &mut Trial) -> Result<()> {
    let storage = json!({"size": "1Gi", "storageClassName": "standrad"});
    let resource = apply(trial, json!({"replicas": 3, "storage": storage})).await?;
    expect_stall(
        &resource,
        "StorageClassMissing",
        &["\"standrad\"", "correct spec.storage"],
    )
    .await?;
    create(trial, json!({"replicas": 3})).await?;
    write_and_verify(trial).await
}

pub async fn low_memory(trial: &mut Trial) -> Result<()> {
    let limited = |memory: &str| json!({"resources": {"requests": {"cpu": "10m"}, "limits": {"memory": memory}}});
    let resource = apply(trial, limited("6Mi")).await?;
    expect_stall(&resource, "OutOfMemory", &["OOMKilled", "spec.resources.limits.memory"]).await?;
    create(trial, limited("1Gi")).await?;
    write_and_verify(trial).await
}

pub async fn name_taken(trial: &mut Trial) -> Result<()> {
    let (kubectl, name) = (Kubectl::find(trial).await?, trial.installation.cluster);
    kubectl
        .run(&format!("create service clusterip {name} --tcp=80"))
        .await?;
    let resource = apply(trial, json!({})).await?;
    expect_stall(&resource, "NameTaken", &[&format!("Service {name}")]).await?;
    kubectl.run(&format!("delete service {name}")).await?;
    wait_until_ready(&resource).await?;
    write_and_verify(trial).await
}

/// The operator records the bootstrap in the status just before it asks the seed, which is the pod with the number 0.
pub async fn pods_recreated(trial: &mut Trial) -> Result<()> {
    for slots in [&[0][..], &[2], &[0, 1, 2]] {
        let resource = apply(trial, json!({"replicas": 3})).await?;
        let begun = resource
            .wait_until("bootstrap", LIMIT, |state| {
                state.status()["bootstrap"]
                    .is_null()
                    .then(|| "none is recorded".to_owned())
            })
            .await?;
        let mut deleted = std::collections::BTreeMap::new();
        for slot in slots {
            let pod = format!("{}-{slot}", resource.name);
            deleted.insert(pod.clone(), trial.pods().delete(&pod, Some(ABRUPT_SECONDS)).await?);
        }
        trial.pods().wait_for_successors(&deleted, LIMIT).await?;
        let status = trial.wait_until_whole(3, LIMIT).await?;
        ensure!(
            begun.status()["bootstrap"]["clusterId"] == status.cluster_id,
            "another cluster was founded"
        );
        write_and_verify(trial).await?;
        delete_with_disks(trial).await?;
        trial.ledger = Ledger::default();
    }
    Ok(())
}
