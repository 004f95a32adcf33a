//! Creates and deletes the job that copies a Neo4j, and its volume claim.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Client;

use super::{Error, apply_or_delete, create, delete_job};
use crate::build::Objects;
use crate::names::ClusterName;
use crate::observe::MigrationObjects;
use crate::plan::MigrationStep;

pub async fn apply_migration(
    client: &Client,
    name: &ClusterName,
    step: MigrationStep,
    objects: &Objects,
    seen: &MigrationObjects,
) -> Result<(), Error> {
    if let Some((claim, job)) = &objects.migration {
        if seen.claim_uid.is_none() {
            create(client, claim).await?;
        }
        create(client, job).await?;
    }
    if let (MigrationStep::DeleteJob | MigrationStep::DeleteBoth, Some(job)) = (step, &seen.job) {
        delete_job(client, &name.namespace, job).await?;
    }
    if step == MigrationStep::DeleteBoth {
        let claim = (name.namespace.as_str(), &*name.migrate_job(), seen.claim_uid.as_ref());
        apply_or_delete::<PersistentVolumeClaim>(client, None, claim).await?;
    }
    Ok(())
}
