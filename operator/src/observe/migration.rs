//! The job that copies a Neo4j, and its volume claim.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{Client, ResourceExt};

use super::api::{Error, list_labelled};
use super::jobs::{SeenJob, read_jobs};
use crate::crd::MigrationState;
use crate::names::OWNER_LABEL;
use crate::validate::ValidatedCluster;

/// Objects that are being deleted count as absent.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MigrationObjects {
    pub job: Option<SeenJob>,
    pub claim_uid: Option<String>,
}

pub(super) async fn read(
    client: &Client,
    cluster: &ValidatedCluster,
    recorded: Option<MigrationState>,
) -> Result<MigrationObjects, Error> {
    let may_exist = recorded.map_or(cluster.neo4j.is_some(), |state| state != MigrationState::Done);
    if !may_exist {
        return Ok(MigrationObjects::default());
    }
    let (namespace, name) = (&cluster.name.namespace, cluster.name.migrate_job());
    let jobs = read_jobs(client, namespace, &cluster.uid).await?;
    let selector = format!("{OWNER_LABEL}={}", cluster.uid);
    let claims: Vec<PersistentVolumeClaim> = list_labelled(client, namespace, &selector).await?;
    let claim = claims
        .iter()
        .find(|claim| claim.name_any() == name && claim.metadata.deletion_timestamp.is_none());
    Ok(MigrationObjects {
        job: jobs.into_iter().find(|job| job.name == name),
        claim_uid: claim.and_then(ResourceExt::uid),
    })
}
