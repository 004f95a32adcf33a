//! Gives the database its issuers of tokens, and keeps the jobs that fetch their keys.

use k8s_openapi::api::batch::v1::Job;
use kotoba_proto::v1::RemoveIssuerRequest;
use kube::{Client, ResourceExt};

use super::{Error, keep_job};
use crate::admin::{Admin, CallError};
use crate::names::ClusterName;
use crate::observe::{Observed, SeenJob, target};
use crate::plan::IssuerPlan;

/// Returns the first failure. An issuer that is refused holds up no other.
pub async fn change_issuers(
    admin: &Admin,
    name: &ClusterName,
    observed: &Observed,
    plan: &IssuerPlan,
) -> Option<String> {
    let member = target(name, observed, observed.database.catalogue()?.answered_by).ok()?;
    let describe = |issuer: &str, error: CallError| format!("could not change the issuer {issuer}: {error}");
    let mut failure = None;
    for issuer in &plan.remove {
        let removed = admin
            .remove_issuer(&member, RemoveIssuerRequest { name: issuer.clone() })
            .await;
        failure = failure.or(removed.err().map(|error| describe(issuer, error)));
    }
    for (request, options) in &plan.set {
        let issuer = request.issuer.as_ref().map_or("", |issuer| &issuer.name);
        let set = admin.set_issuer(&member, request.clone(), options.clone()).await;
        failure = failure.or(set.err().map(|error| describe(issuer, error)));
    }
    failure
}

/// Returns what Kubernetes has refused.
pub async fn keep_jobs(
    client: &Client,
    namespace: &str,
    wanted: &[Job],
    seen: &[SeenJob],
) -> Result<Option<String>, Error> {
    let mut refusal = None;
    for job in wanted {
        let present = seen.iter().find(|seen| seen.name == job.name_any());
        refusal = refusal.or(keep_job(client, namespace, Some(job), present).await?);
    }
    let is_unwanted = |seen: &&SeenJob| wanted.iter().all(|job| job.name_any() != seen.name);
    for job in seen.iter().filter(is_unwanted) {
        refusal = refusal.or(keep_job(client, namespace, None, Some(job)).await?);
    }
    Ok(refusal)
}
