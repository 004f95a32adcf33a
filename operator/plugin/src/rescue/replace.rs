//! Replaces a stopped cluster by one of the same name and spec, which restores the backup of its disks.

use std::collections::BTreeMap;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kotoba_operator::crd::{ConditionStatus, ConditionType, KotobaCluster, Recovery, Role, condition_of, truth_of};
use kotoba_operator::names::{ClusterName, REPLACE_ANNOTATION};
use kube::ResourceExt;
use kube::api::{DeleteParams, Preconditions};
use serde_json::{Value, json};

use super::disks;
use super::pods::typed;
use super::volume::{Replacement, Volume};
use crate::args::RescueArgs;
use crate::error::Error;
use crate::resource::{Kubernetes, Object};
use crate::wait::{NOT_SEEN, Seen, until};

const DELETION_ANNOTATION: &str = "kotoba.dev/deletion-allowed";

pub async fn replace(kubernetes: &Kubernetes, args: &RescueArgs, volume: &mut Volume) -> Result<(), Error> {
    let name = &args.cluster;
    let Replacement {
        successor,
        claims,
        former_recovery,
    } = match volume.record.replacement.clone() {
        Some(recorded) => recorded,
        None => record(kubernetes, name, volume).await?,
    };
    delete_cluster(kubernetes, args, volume).await?;
    delete_claims(kubernetes, args, &claims).await?;
    let present = match kubernetes.get::<KotobaCluster>(name).await? {
        Some(present) => present,
        None => kubernetes.create(&successor).await?,
    };
    let has_backup = |cluster: &KotobaCluster| {
        let restored = cluster
            .status
            .as_ref()
            .and_then(|status| status.recovery.as_ref()?.backup.as_ref());
        cluster.spec.bootstrap == successor.spec.bootstrap || restored == volume.record.backup.as_ref()
    };
    if !has_backup(&present) {
        return Err(Error::Refused(format!(
            "something else has created {name} again, without the backup: stop that, delete the cluster and its new volume \
             claims, and run the command again"
        )));
    }
    wait_until_ready(kubernetes, args).await?;
    delete_restore_job(kubernetes, args).await?;
    let bootstrap = former_bootstrap(former_recovery);
    kubernetes
        .patch::<KotobaCluster>(name, json!({ "spec": { "bootstrap": bootstrap } }))
        .await?;
    volume.record.replacement = None;
    volume.save(kubernetes).await
}

/// Records what the next steps delete and create, so that they need nothing else.
async fn record(kubernetes: &Kubernetes, name: &str, volume: &mut Volume) -> Result<Replacement, Error> {
    let cluster = kubernetes.cluster(name).await?;
    volume.check_is_of(&cluster)?;
    let claims = disks::list(kubernetes, name).await?;
    let replacement = Replacement {
        former_recovery: cluster.spec.bootstrap.clone().and_then(|bootstrap| bootstrap.recovery),
        successor: successor(cluster, &volume.name(), volume.record.backup.as_deref()),
        claims: BTreeMap::from_iter(
            claims
                .iter()
                .map(|claim| (claim.name_any(), claim.uid().unwrap_or_default())),
        ),
    };
    volume.record.replacement = Some(replacement.clone());
    volume.save(kubernetes).await?;
    Ok(replacement)
}

fn successor(cluster: KotobaCluster, claim: &str, backup: Option<&str>) -> KotobaCluster {
    let KotobaCluster {
        metadata,
        mut spec,
        status,
    } = cluster;
    let recovery = json!({ "store": { "claimName": claim }, "backup": backup, "withUsers": true });
    spec.bootstrap = Some(typed(json!({ "recovery": recovery })));
    spec.suspend = false;
    spec.follow = None;
    // A new cluster without `spec.access` requires a login, which the clients of an open one do not have.
    let anonymous = status.and_then(|status| status.security?.anonymous);
    if let Some(role) = anonymous.filter(|role| *role != Role::None && spec.access.is_none()) {
        spec.access = Some(typed(json!({ "anonymous": role })));
    }
    let mut annotations = metadata.annotations.unwrap_or_default();
    // The new cluster numbers its members from the beginning.
    annotations.remove(REPLACE_ANNOTATION);
    KotobaCluster {
        metadata: ObjectMeta {
            name: metadata.name,
            labels: metadata.labels,
            annotations: Some(annotations),
            owner_references: metadata.owner_references,
            ..ObjectMeta::default()
        },
        spec,
        status: None,
    }
}

/// Deletes the stopped resource with all its objects, unless it has been changed since its disks were copied.
async fn delete_cluster(kubernetes: &Kubernetes, args: &RescueArgs, volume: &Volume) -> Result<(), Error> {
    until(args.wait, async || {
        let present = kubernetes.get::<KotobaCluster>(&args.cluster).await?;
        let Some(cluster) = present.filter(|cluster| volume.has_stopped(cluster)) else {
            return Ok(Seen::Done(()));
        };
        if cluster.metadata.deletion_timestamp.is_none() {
            volume.check_is_of(&cluster)?;
            delete_unchanged(kubernetes, &cluster).await?;
        }
        Ok(Seen::Waiting("deleting the old cluster".to_owned()))
    })
    .await
}

async fn delete_claims(
    kubernetes: &Kubernetes,
    args: &RescueArgs,
    claims: &BTreeMap<String, String>,
) -> Result<(), Error> {
    until(args.wait, async || {
        let mut seen = Seen::Done(());
        for (name, uid) in claims {
            let present = kubernetes.get::<PersistentVolumeClaim>(name).await?;
            let Some(claim) = present.filter(|claim| claim.uid().as_ref() == Some(uid)) else {
                continue;
            };
            if kubernetes.get::<KotobaCluster>(&args.cluster).await?.is_some() {
                return Err(Error::Refused(format!(
                    "something else has created {} again over its old volumes: stop that, delete the cluster, and run the \
                     command again",
                    args.cluster
                )));
            }
            if claim.annotations()
                .get(DELETION_ANNOTATION)
                .is_some_and(|allowed| allowed == "true")
            {
                delete_unchanged(kubernetes, &claim).await?;
            } else {
                let metadata = json!({ "uid": uid, "annotations": { DELETION_ANNOTATION: "true" } });
                kubernetes
                    .patch::<PersistentVolumeClaim>(name, json!({ "metadata": metadata }))
                    .await?;
            }
            seen = Seen::Waiting("deleting the old volume claims".to_owned());
        }
        Ok(seen)
    })
    .await
}

/// Asks for the deletion of an object as it was read. If it has changed or gone since, the caller has to look again.
async fn delete_unchanged<K: Object>(kubernetes: &Kubernetes, object: &K) -> Result<(), Error> {
    if object.meta().deletion_timestamp.is_some() {
        return Ok(());
    }
    let params = DeleteParams::foreground().preconditions(Preconditions {
        uid: object.uid(),
        resource_version: object.resource_version(),
    });
    match kubernetes.api::<K>().delete(&object.name_any(), &params).await {
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(()),
        deleted => deleted.map(drop).map_err(Error::api::<K>("delete")),
    }
}

/// Returns the merge patch that undoes the rescue's own `bootstrap`. A recovery cannot be added later, so a manifest that has one
/// could not be applied again if the field were removed.
fn former_bootstrap(recovery: Option<Recovery>) -> Value {
    let Some(recovery) = recovery else { return Value::Null };
    let mut patch = json!(recovery);
    patch["backup"] = json!(recovery.backup);
    patch["withUsers"] = json!(recovery.with_users.then_some(true));
    patch["store"]["claimName"] = json!(recovery.store.claim_name);
    json!({ "recovery": patch })
}

/// Deletes the job once it has ended. Its pod would keep the volume of the rescue from being deleted.
async fn delete_restore_job(kubernetes: &Kubernetes, args: &RescueArgs) -> Result<(), Error> {
    let cluster = ClusterName {
        namespace: kubernetes.namespace.clone(),
        name: args.cluster.clone(),
    };
    until(args.wait, async || {
        let Some(job) = kubernetes.get::<Job>(&cluster.restore_job()).await? else {
            return Ok(Seen::Done(()));
        };
        if job.status.as_ref().is_none_or(|status| status.active.unwrap_or(0) == 0) {
            delete_unchanged(kubernetes, &job).await?;
        }
        Ok(Seen::Waiting("deleting the job of the restore".to_owned()))
    })
    .await
}

async fn wait_until_ready(kubernetes: &Kubernetes, args: &RescueArgs) -> Result<(), Error> {
    until(args.wait, async || {
        let conditions = kubernetes
            .cluster(&args.cluster)
            .await?
            .status
            .unwrap_or_default()
            .conditions;
        if truth_of(&conditions, ConditionType::Ready) == ConditionStatus::True {
            return Ok(Seen::Done(()));
        }
        let ready = condition_of(&conditions, ConditionType::Ready);
        Ok(Seen::Waiting(ready.map_or(NOT_SEEN, |ready| &ready.message).to_owned()))
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_former_recovery_replaces_every_field_of_the_rescue() {
        assert_eq!(former_bootstrap(None), Value::Null);
        let patch = former_bootstrap(Some(typed(json!({ "store": { "url": "s3://backups/g" } }))));
        let recovery = &patch["recovery"];
        assert_eq!(recovery["store"]["url"], "s3://backups/g");
        for field in ["/backup", "/withUsers", "/store/claimName"] {
            assert_eq!(recovery.pointer(field), Some(&Value::Null), "{field}");
        }
    }

    #[test]
    fn the_successor_of_an_open_cluster_is_open_and_replaces_no_member() {
        let cluster = json!({
            "metadata": { "name": "g", "uid": "old", "annotations": { REPLACE_ANNOTATION: "2", "team": "shop" } },
            "spec": { "replicas": 5, "suspend": true },
            "status": { "security": { "anonymous": "Admin", "memberTls": "Required" } },
        });
        let successor = json!(successor(typed(cluster), "g-rescue", Some("b")));
        assert_eq!(
            successor["metadata"],
            json!({ "name": "g", "annotations": { "team": "shop" } })
        );
        let spec = &successor["spec"];
        assert_eq!(
            (&spec["replicas"], &spec["access"]["anonymous"]),
            (&json!(5), &json!("Admin"))
        );
        assert_eq!(spec["bootstrap"]["recovery"]["backup"], "b");
        assert_ne!(spec["suspend"], true);
    }
}
