//! One pass over one cluster, in its six steps, and what comes after it.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use kotoba_proto::error::error_chain;
use kube::api::Api;
use kube::runtime::controller::Action;
use kube::runtime::events::{Event, EventType, Recorder};
use kube::{Client, Resource, ResourceExt};

use crate::admin::{Admin, CallError};
use crate::apply::{
    self, Applied, Applier, ApplyHistory, Refusals, StepOutcome, apply_objects, apply_read_replicas, apply_secrets,
    change_access, disown_claims, grow_claims, mark_claims, perform, write_status,
};
use crate::build::{build, follow_job, issuer_jobs, read_replicas, secrets};
use crate::crd::{KotobaCluster, KotobaClusterStatus};
use crate::lease::{self, Leadership};
use crate::metrics::{Metrics, PassResult};
use crate::names::ClusterName;
use crate::nodes::UsedNodes;
use crate::observe::{self, Observed, ask_database, read_kubernetes};
use crate::plan::{FollowJob, Plan, RECHECK_AT_REST, ReadReplicaChange, RestoreJob, plan, settle};
use crate::platform::Platform;
use crate::refusal::is_namespace_ending;
use crate::resources::WatchedResources;
use crate::status::{self, Notice, Severity, notices};
use crate::validate::{self, Invalid, ValidatedCluster, validate};

/// A pass that takes longer is given up: a call that hangs must not keep a cluster from being looked at.
pub(crate) const PASS_DEADLINE: Duration = Duration::from_secs(60);
/// After a pass that failed. The cause is mostly an API server that is busy.
pub(crate) const RETRY_AFTER_ERROR: Duration = Duration::from_secs(10);
/// After another writer wrote first, or a step failed: the next look may already see it done.
const RETRY_SOON: Duration = Duration::from_secs(2);
/// After the database or Kubernetes said no by a rule. Every request to the database is an entry in its log.
const RECHECK_REFUSED: Duration = Duration::from_secs(30);
/// For a resource that only its author can mend; the watch brings the edit at once.
const RECHECK_INVALID: Duration = Duration::from_secs(300);
/// Characters of an event's note. The API refuses notes above a kibibyte, and a character may take four bytes.
const MAX_NOTE_LENGTH: usize = 250;

/// What every pass needs from outside.
pub struct Context {
    pub client: Client,
    pub admin: Admin,
    pub recorder: Recorder,
    pub metrics: Arc<Metrics>,
    pub leadership: Leadership,
    pub ending: Ending,
    pub apply_history: ApplyHistory,
    pub used_nodes: UsedNodes,
    pub watched: WatchedResources,
    /// Image of clusters that name none.
    pub cluster_image: Option<String>,
    pub platform: Platform,
}

impl Context {
    /// Drops what this process remembers of a cluster that is gone.
    pub fn forget(&self, name: &ClusterName) {
        self.metrics.forget(name);
        self.ending.forget(name);
        self.apply_history.forget(name);
        self.used_nodes.forget(name);
    }
}

/// Clusters whose namespace is being deleted, by uid. That is never taken back, so nothing is done for them any more.
///
/// Bounded by the clusters there are: one that is gone is forgotten.
#[derive(Debug, Default)]
pub struct Ending(Mutex<BTreeSet<(ClusterName, String)>>);

impl Ending {
    fn has(&self, name: &ClusterName, uid: &str) -> bool {
        let ending = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        ending.contains(&(name.clone(), uid.to_owned()))
    }

    /// Tells it, once for each cluster.
    fn note(&self, name: &ClusterName, uid: &str) {
        let mut ending = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if ending.insert((name.clone(), uid.to_owned())) {
            let (namespace, name) = (&name.namespace, &name.name);
            tracing::info!(
                namespace,
                name,
                "the namespace is being deleted; nothing is done in it any more"
            );
        }
    }

    pub fn forget(&self, name: &ClusterName) {
        let mut ending = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        ending.retain(|(ending, _)| ending != name);
    }
}

/// Why a pass was not finished.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("read cluster {name}")]
    ReadCluster {
        name: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error(transparent)]
    Observe(Box<observe::Error>),
    #[error(transparent)]
    Apply(Box<apply::Error>),
    #[error("{what}")]
    Database {
        what: String,
        #[source]
        source: Box<CallError>,
    },
    #[error("make the certificates")]
    Certificates(#[from] kotoba_tls::Error),
    #[error("this process does not hold the lease any more")]
    NotLeading,
    #[error("the pass took longer than {} s", PASS_DEADLINE.as_secs())]
    Deadline,
}

impl From<observe::Error> for Error {
    fn from(error: observe::Error) -> Self {
        Error::Observe(Box::new(error))
    }
}

impl From<apply::Error> for Error {
    fn from(error: apply::Error) -> Self {
        Error::Apply(Box::new(error))
    }
}

/// What the controller calls. The object that it hands over only names the cluster: a pass reads everything anew.
pub async fn reconcile(cluster: Arc<KotobaCluster>, context: Arc<Context>) -> Result<Action, Error> {
    let name = ClusterName {
        namespace: cluster.namespace().unwrap_or_default(),
        name: cluster.name_any(),
    };
    let started = Timestamp::now();
    context.metrics.pass_started(&name, started.as_second());
    // On the heap: a pass holds all objects of a cluster, and each caller would copy it on its stack.
    let outcome = tokio::time::timeout(PASS_DEADLINE, Box::pin(pass(&name, &context)))
        .await
        .unwrap_or(Err(Error::Deadline));
    let seconds = Timestamp::now().duration_since(started).as_secs_f64();
    let result = match &outcome {
        Ok(passed) => passed.result,
        Err(error) if is_conflict(error) => PassResult::Conflict,
        Err(_) => PassResult::Error,
    };
    context.metrics.pass_ended(&name, result, seconds);
    outcome.map(|passed| passed.action)
}

/// When a failed pass is tried again; the one place where its error is logged.
pub fn error_policy<K: Resource>(resource: Arc<K>, error: &Error, _context: Arc<Context>) -> Action {
    let (namespace, name) = (resource.namespace().unwrap_or_default(), resource.name_any());
    if is_conflict(error) {
        tracing::debug!(namespace, name, "somebody else wrote first; looking again");
        return Action::requeue(RETRY_SOON);
    }
    let causes = error_chain(error);
    tracing::warn!(namespace, name, error = causes, "the pass failed; it is tried again");
    Action::requeue(RETRY_AFTER_ERROR)
}

pub(crate) fn is_conflict(error: &Error) -> bool {
    matches!(error, Error::Apply(error) if error.is_conflict())
}

pub(crate) fn is_ending(error: &Error) -> bool {
    matches!(error, Error::Apply(error) if error.is_namespace_ending())
}

/// A pass that came to its end.
struct Passed {
    action: Action,
    result: PassResult,
}

async fn pass(name: &ClusterName, context: &Context) -> Result<Passed, Error> {
    let nothing_to_do = Passed {
        action: Action::await_change(),
        result: PassResult::Done,
    };
    let Some(cluster) = read(name, context).await? else {
        context.forget(name);
        return Ok(nothing_to_do);
    };
    let uid = cluster.uid().unwrap_or_default();
    if cluster.metadata.deletion_timestamp.is_some() || context.ending.has(name, &uid) {
        return Ok(nothing_to_do);
    }
    let now = now();
    let passed = match validate(&cluster, context.cluster_image.as_deref()) {
        Ok(valid) => pass_valid(&cluster, &valid, context, &now).await,
        Err(reason) => pass_invalid(&cluster, name, &reason, context, &now).await,
    };
    match passed {
        Err(error) if is_ending(&error) => {
            context.ending.note(name, &uid);
            Ok(nothing_to_do)
        }
        Err(error) => {
            if let Some(refusal) = refusal(&error) {
                tell_refusal(&cluster, name, refusal, context, &now).await?;
            }
            Err(error)
        }
        Ok(passed) => Ok(passed),
    }
}

/// What the API server said where it did not let the operator even look.
pub(crate) fn refusal(error: &Error) -> Option<String> {
    match error {
        Error::Observe(error) => error.refusal(),
        Error::Apply(error) => error.refusal(),
        Error::ReadCluster { .. }
        | Error::Database { .. }
        | Error::Certificates(_)
        | Error::NotLeading
        | Error::Deadline => None,
    }
}

async fn tell_refusal(
    cluster: &KotobaCluster,
    name: &ClusterName,
    refusal: String,
    context: &Context,
    now: &Time,
) -> Result<(), Error> {
    let before = cluster.status.clone().unwrap_or_default();
    let generation = cluster.metadata.generation.unwrap_or_default();
    let status = status::refused(&before, generation, refusal, now);
    let version = cluster.resource_version().unwrap_or_default();
    report(cluster, name, &version, &status, context).await
}

async fn pass_valid(
    cluster: &KotobaCluster,
    valid: &ValidatedCluster,
    context: &Context,
    now: &Time,
) -> Result<Passed, Error> {
    let observed = observe(cluster, valid, context).await?;
    context.used_nodes.note(&valid.name, &observed);
    let valid = &settle(valid, &observed);
    let mut plan = plan(valid, &observed);
    let version = cluster.resource_version().unwrap_or_default();
    let (applied, version) = apply(valid, &observed, &plan, version, context).await?;
    let status = status::derive(valid, &observed, &plan, &applied, now);
    report(cluster, &valid.name, &version, &status, context).await?;
    // Volumes that grow by themselves have to be looked at before they are full.
    if plan.recheck_after == RECHECK_AT_REST && valid.storage_limit.is_none() {
        plan.recheck_after = status::recheck_when_idle(&status.conditions, now.0, RECHECK_AT_REST);
    }
    Ok(passed(&plan, &applied))
}

async fn pass_invalid(
    cluster: &KotobaCluster,
    name: &ClusterName,
    reason: &Invalid,
    context: &Context,
    now: &Time,
) -> Result<Passed, Error> {
    let mut refusals = Refusals::default();
    if validate::name_of(cluster).is_ok() {
        let uid = cluster.uid().unwrap_or_default();
        refusals.note(disown_claims(&context.client, name, &uid).await)?;
    }
    let before = cluster.status.clone().unwrap_or_default();
    let generation = cluster.metadata.generation.unwrap_or_default();
    let status = status::invalid(&before, generation, (reason, &refusals), now);
    let version = cluster.resource_version().unwrap_or_default();
    report(cluster, name, &version, &status, context).await?;
    Ok(Passed {
        action: Action::requeue(RECHECK_INVALID),
        result: PassResult::Invalid,
    })
}

async fn read(name: &ClusterName, context: &Context) -> Result<Option<KotobaCluster>, Error> {
    let api: Api<KotobaCluster> = Api::namespaced(context.client.clone(), &name.namespace);
    api.get_opt(&name.name).await.map_err(|source| Error::ReadCluster {
        name: name.name.clone(),
        source: Box::new(source),
    })
}

async fn observe(cluster: &KotobaCluster, valid: &ValidatedCluster, context: &Context) -> Result<Observed, Error> {
    let recorded = cluster.status.clone().unwrap_or_default();
    let observed = read_kubernetes(&context.client, valid, &context.platform, recorded).await?;
    Ok(ask_database(&context.admin, valid, observed).await)
}

async fn apply(
    valid: &ValidatedCluster,
    observed: &Observed,
    plan: &Plan,
    version: String,
    context: &Context,
) -> Result<(Applied, String), Error> {
    let client = &context.client;
    let applier = Applier {
        client,
        cluster: &valid.name,
        history: &context.apply_history,
        versions: &observed.optional.versions,
    };
    let mut refusals = Refusals::default();
    let mut growth_refusals = Vec::new();
    let (mut set_is_unseen, mut wrote_secrets, mut access_failure) = (false, false, None);
    still_leading(context)?;
    Box::pin(apply::tell_last_resorts(
        &context.admin,
        &valid.name,
        observed,
        &plan.last_resorts,
    ))
    .await;
    Box::pin(apply::tell_locations(
        &context.admin,
        &valid.name,
        observed,
        &plan.locations,
    ))
    .await;
    if plan.disown_claims {
        refusals.note(disown_claims(client, &valid.name, &valid.uid).await)?;
    }
    if !plan.hold_objects {
        let objects = build(valid, observed, plan, &context.platform);
        let secrets = secrets::build(valid, observed, plan)?;
        wrote_secrets = apply_secrets(&applier, &secrets, &mut refusals).await?;
        access_failure = change_access(&context.admin, &valid.name, observed, &plan.access.changes).await;
        mark_claims(client, &valid.name, &plan.marks, &mut refusals).await?;
        for mark in &plan.move_marks {
            let marked = apply::mark_move(client, &valid.name.namespace, mark).await;
            refusals.of_marks |= refusals.note(marked)?.is_none();
        }
        for claim in &plan.unlabelled_claims {
            let metadata = valid.common_claim_metadata();
            refusals.note(apply::label_claim(client, &valid.name.namespace, claim, &metadata).await)?;
        }
        for pod in &plan.unprotected_pods {
            refusals.note(apply::protect_pod(client, &valid.name, pod).await)?;
        }
        for pod in &plan.returning_pods {
            refusals.note(apply::return_pod(client, &valid.name, pod).await)?;
        }
        growth_refusals = grow_claims(client, &valid.name, &plan.growth).await;
        set_is_unseen = Box::pin(apply_objects(&applier, &objects, observed, &mut refusals)).await?;
        if let Some(job) = observed
            .restore_job
            .as_ref()
            .filter(|_| plan.restore_job == RestoreJob::Delete)
        {
            refusals.note(apply::delete_job(client, &valid.name.namespace, job).await)?;
        }
        let migrating = apply::apply_migration(client, &valid.name, plan.migration, &objects, &observed.migration);
        refusals.note(Box::pin(migrating).await)?;
    }
    still_leading(context)?;
    let step = plan.step.as_ref().filter(|step| refusals.allow(step, observed));
    let performed = perform(client, &context.admin, &valid.name, observed, version, step).await?;
    let (applied, version) = performed;
    let mut read_replica_failures = Vec::new();
    if plan.read_replicas.applies_objects {
        still_leading(context)?;
        let objects = read_replicas::build(valid, observed, plan, &context.platform);
        // A StatefulSet whose pods Kubernetes refuses could not be created again.
        let is_safe =
            |change: &&ReadReplicaChange| !refusals.of_pods || !matches!(change, ReadReplicaChange::RecreateSet { .. });
        let changes = &Vec::from_iter(plan.read_replicas.changes.iter().filter(is_safe).cloned());
        let applying = apply_read_replicas(&applier, &context.admin, observed, &objects, changes);
        read_replica_failures = Box::pin(applying).await?;
    }
    let (retention_failure, follow_job_failure) = Box::pin(apply_changes(valid, observed, plan, context)).await?;
    let applied = Applied {
        refusals,
        retention_failure,
        follow_job_failure,
        issuer_failure: Box::pin(apply_issuers(valid, observed, plan, context)).await?,
        read_replica_failures,
        growth_refusals,
        set_is_unseen,
        wrote_secrets,
        access_failure,
        ..applied
    };
    Ok((applied, version))
}

/// Returns what the database or Kubernetes has refused.
async fn apply_issuers(
    valid: &ValidatedCluster,
    observed: &Observed,
    plan: &Plan,
    context: &Context,
) -> Result<Option<String>, Error> {
    still_leading(context)?;
    let failure = apply::change_issuers(&context.admin, &valid.name, observed, &plan.issuers).await;
    let Some(jobs) = issuer_jobs(valid, observed, plan, &context.platform) else {
        return Ok(failure);
    };
    let refusal = apply::keep_jobs(&context.client, &valid.name.namespace, &jobs, &observed.issuers.jobs).await?;
    Ok(failure.or(refusal))
}

/// Returns what the database has refused of the change stream, and what Kubernetes has refused of a follower's job.
async fn apply_changes(
    valid: &ValidatedCluster,
    observed: &Observed,
    plan: &Plan,
    context: &Context,
) -> Result<(Option<String>, Option<String>), Error> {
    still_leading(context)?;
    let retention_failure = match plan.changes.retention_s {
        Some(retention_s) => apply::set_retention(&context.admin, &valid.name, observed, retention_s).await,
        None => None,
    };
    let wanted = match plan.changes.follow_job {
        FollowJob::Leave => return Ok((retention_failure, None)),
        FollowJob::Keep => follow_job(valid, observed, plan, &context.platform),
        FollowJob::Delete => None,
    };
    let kept = apply::keep_job(
        &context.client,
        &valid.name.namespace,
        wanted.as_ref(),
        observed.follow_job.as_ref(),
    );
    Ok((retention_failure, kept.await?))
}

pub(crate) fn still_leading(context: &Context) -> Result<(), Error> {
    lease::held(&context.leadership).then_some(()).ok_or(Error::NotLeading)
}

/// Writes the status if it says something new, and then tells what changed.
async fn report(
    cluster: &KotobaCluster,
    name: &ClusterName,
    version: &str,
    status: &KotobaClusterStatus,
    context: &Context,
) -> Result<(), Error> {
    let before = cluster.status.clone().unwrap_or_default();
    context.metrics.set_status(name, status);
    if !status::worth_writing(&before, status) {
        return Ok(());
    }
    write_status(&context.client, name, version, status).await?;
    for notice in notices(&before, status) {
        tracing::info!(
            namespace = name.namespace,
            name = name.name,
            reason = notice.reason,
            note = notice.note,
            "the status changed"
        );
        if publish(cluster, &notice, context).await == Published::NamespaceEnds {
            context.ending.note(name, &cluster.uid().unwrap_or_default());
        }
    }
    Ok(())
}

#[derive(PartialEq, Eq)]
pub(crate) enum Published {
    Tried,
    NamespaceEnds,
}

/// An event is a courtesy: where it cannot be written, the status still tells.
pub(crate) async fn publish(
    resource: &impl Resource<DynamicType = ()>,
    notice: &Notice,
    context: &Context,
) -> Published {
    let event = Event {
        type_: match notice.severity {
            Severity::Normal => EventType::Normal,
            Severity::Warning => EventType::Warning,
        },
        reason: notice.reason.to_owned(),
        note: Some(notice.note.chars().take(MAX_NOTE_LENGTH).collect()),
        action: "Reconcile".to_owned(),
        secondary: None,
    };
    match context.recorder.publish(&event, &resource.object_ref(&())).await {
        Ok(()) => {}
        Err(error) if is_namespace_ending(&error) => return Published::NamespaceEnds,
        Err(error) => tracing::warn!(%error, reason = notice.reason, "the event is not published"),
    }
    Published::Tried
}

fn passed(plan: &Plan, applied: &Applied) -> Passed {
    let is_withheld = plan.step.is_some() && applied.step == StepOutcome::None;
    let (after, result) = match applied.step {
        StepOutcome::None if is_withheld => (RECHECK_REFUSED, PassResult::StepFailed),
        StepOutcome::None if applied.access_failure.is_some() => (RETRY_AFTER_ERROR, PassResult::StepFailed),
        StepOutcome::None | StepOutcome::Done(_) => (plan.recheck_after, PassResult::Done),
        StepOutcome::Refused(_) => (RECHECK_REFUSED, PassResult::StepFailed),
        StepOutcome::Failed(_) => (RETRY_SOON, PassResult::StepFailed),
    };
    Passed {
        action: Action::requeue(after),
        result: match applied.refusals.told.is_empty() {
            true => result,
            false => PassResult::Error,
        },
    }
}

/// Whole seconds, as the API server keeps times: else a status read back would differ from the one written.
pub(crate) fn now() -> Time {
    let now = Timestamp::now();
    Time(Timestamp::from_second(now.as_second()).unwrap_or(now))
}
