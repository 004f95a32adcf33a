//! The volume of a rescue. It holds the copies of the disks and the backup, and its claim records how far the rescue is.
//!
//! The claim has no owner, and not the label of the cluster's disks. So it stays when the cluster and those are deleted.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kotoba_operator::crd::{KotobaCluster, Recovery};
use kotoba_operator::validate::quantity;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::args::RescueArgs;
use crate::error::Error;
use crate::resource::Kubernetes;

const RECORD_ANNOTATION: &str = "kotoba.dev/rescue";

pub struct Volume {
    claim: PersistentVolumeClaim,
    pub record: Record,
}

/// The finished steps of a rescue.
#[derive(Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Record {
    /// The copies are current only while the resource has this uid and generation, because its members may have run otherwise.
    cluster_uid: Option<String>,
    generation: Option<i64>,
    /// The names of the claims that are copied.
    pub copied: Vec<String>,
    /// The id of the backup, and the copies that it was made from.
    pub backup: Option<String>,
    pub sources: Vec<String>,
    /// The planned replacement, which is recorded before anything is deleted, and removed when the new cluster serves.
    pub replacement: Option<Replacement>,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Replacement {
    pub successor: KotobaCluster,
    /// The uids of the old claims by their names. The new cluster has claims of the same names.
    pub claims: BTreeMap<String, String>,
    /// The field `bootstrap.recovery` of the old cluster, which the user's manifest may still have.
    pub former_recovery: Option<Recovery>,
}

impl Volume {
    pub async fn find(kubernetes: &Kubernetes, cluster: &str) -> Result<Option<Self>, Error> {
        let claim = kubernetes.get::<PersistentVolumeClaim>(&name_for(cluster)).await?;
        Ok(claim.map(|claim| {
            let text = claim.annotations().get(RECORD_ANNOTATION);
            let record = text
                .and_then(|text| serde_json::from_str(text).ok())
                .unwrap_or_default();
            Volume { claim, record }
        }))
    }

    /// Creates a claim with room for some disks, and for a backup of them.
    pub async fn create(
        kubernetes: &Kubernetes,
        cluster: &KotobaCluster,
        disks: &[PersistentVolumeClaim],
        args: &RescueArgs,
    ) -> Result<Self, Error> {
        let record = Record {
            cluster_uid: cluster.uid(),
            generation: cluster.metadata.generation,
            ..Record::default()
        };
        let bytes =
            |disk: &PersistentVolumeClaim| quantity(&disk.status.as_ref()?.capacity.as_ref()?.get("storage")?.0);
        let sizes = disks.iter().filter_map(bytes);
        let total = sizes.clone().sum::<f64>() + sizes.fold(1.0, f64::max);
        let size = (args.size.clone()).unwrap_or_else(|| format!("{}Mi", (total / f64::from(1 << 20)).ceil()));
        let class = args
            .storage_class
            .as_ref()
            .or(cluster.spec.storage.storage_class_name.as_ref());
        let mut claim = json!({
            "metadata": cluster.spec.common_metadata,
            "spec": {
                "accessModes": ["ReadWriteOnce"],
                "storageClassName": class,
                "resources": { "requests": { "storage": size } },
            },
        });
        claim["metadata"]["name"] = json!(name_for(&args.cluster));
        claim["metadata"]["annotations"][RECORD_ANNOTATION] = json!(json!(record).to_string());
        let claim = kubernetes.create(&super::pods::typed(claim)).await?;
        Ok(Volume { claim, record })
    }

    pub fn name(&self) -> String {
        self.claim.name_any()
    }

    pub fn uid(&self) -> String {
        self.claim.uid().unwrap_or_default()
    }

    pub fn has_copy(&self, claim: &str) -> bool {
        self.record.copied.iter().any(|copied| copied == claim)
    }

    /// Returns whether this is the resource that was stopped for the rescue, even if it has been changed since.
    pub fn has_stopped(&self, cluster: &KotobaCluster) -> bool {
        self.record.cluster_uid == cluster.uid()
    }

    /// Fails unless the cluster has been stopped ever since this rescue began.
    pub fn check_is_of(&self, cluster: &KotobaCluster) -> Result<(), Error> {
        if self.has_stopped(cluster) && self.record.generation == cluster.metadata.generation {
            return Ok(());
        }
        Err(Error::Refused(format!(
            "the volume claim {} is left from an earlier rescue, and {} has changed since: delete that claim, and run the command again",
            self.name(),
            cluster.name_any()
        )))
    }

    /// Writes the record. This fails if another run has changed it in the meantime.
    pub async fn save(&mut self, kubernetes: &Kubernetes) -> Result<(), Error> {
        let present = kubernetes.get::<PersistentVolumeClaim>(&self.name()).await?;
        let record_of =
            |claim: &PersistentVolumeClaim| (claim.uid(), claim.annotations().get(RECORD_ANNOTATION).cloned());
        let present = present.filter(|present| record_of(present) == record_of(&self.claim));
        let present = present.ok_or_else(|| Error::Refused(format!("another command has changed {}", self.name())))?;
        let text = json!(self.record).to_string();
        let metadata =
            json!({ "resourceVersion": present.resource_version(), "annotations": { RECORD_ANNOTATION: text } });
        (kubernetes.patch::<PersistentVolumeClaim>(&self.name(), json!({ "metadata": metadata }))).await?;
        self.claim.annotations_mut().insert(RECORD_ANNOTATION.to_owned(), text);
        Ok(())
    }
}

fn name_for(cluster: &str) -> String {
    format!("{cluster}-rescue")
}
