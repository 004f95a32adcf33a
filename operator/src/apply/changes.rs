//! Sets the retention of the change stream, and keeps the jobs that run without an end.

use k8s_openapi::api::batch::v1::Job;
use kube::Client;

use super::{Error, Refusals, create, delete_job};
use crate::admin::Admin;
use crate::names::ClusterName;
use crate::observe::{Observed, Run, SeenJob, target};

/// Returns why the database has not taken the retention.
pub async fn set_retention(admin: &Admin, name: &ClusterName, observed: &Observed, retention_s: u32) -> Option<String> {
    let member = target(name, observed, observed.database.catalogue()?.answered_by).ok()?;
    let failure = admin.set_changes(&member, retention_s).await.err()?;
    Some(format!("could not set the retention of changes: {failure}"))
}

/// Makes a job match what is wanted. One that has failed is deleted, so that the next pass creates it again. Returns what
/// Kubernetes has refused.
pub async fn keep_job(
    client: &Client,
    namespace: &str,
    wanted: Option<&Job>,
    seen: Option<&SeenJob>,
) -> Result<Option<String>, Error> {
    let mut refusals = Refusals::default();
    match (wanted, seen) {
        (Some(wanted), None) => match create(client, wanted).await {
            Err(Error::Object {
                source: kube::Error::Api(status),
                name,
                ..
            }) if status.is_already_exists() => {
                let text =
                    format!("the job {name} is being replaced; if this lasts, that name belongs to something else");
                return Ok(Some(text));
            }
            created => drop(refusals.note(created)?),
        },
        (Some(wanted), Some(seen)) if !seen.is_outdated(wanted) && !matches!(seen.run, Run::Failed(_)) => {}
        (_, Some(seen)) => drop(refusals.note(delete_job(client, namespace, seen).await)?),
        (None, None) => {}
    }
    Ok(refusals.told.pop())
}
