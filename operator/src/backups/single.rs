//! A `KotobaBackup`: one job, once.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::ResourceExt;
use kube::runtime::controller::Action;

use super::{RECHECK_WHILE_RUNNING, Source, WAITING, in_time, stalled_by_cluster};
use crate::apply::{create, delete_job, write_status_of};
use crate::crd::{
    BackupReport, ConditionStatus, ConditionType, KotobaBackup, KotobaBackupStatus, condition_of, set_conditions,
};
use crate::observe::{Run, SeenJob, get, read_jobs};
use crate::reconcile::{Context, Error, now, still_leading};
use crate::refusal::words;
use crate::status::{REFUSED, Verdict};

const COMPLETE: &str = "Complete";
const FAILED: &str = "Failed";

pub async fn reconcile_backup(backup: Arc<KotobaBackup>, context: Arc<Context>) -> Result<Action, Error> {
    in_time(pass(
        &backup.namespace().unwrap_or_default(),
        &backup.name_any(),
        &context,
    ))
    .await
}

async fn pass(namespace: &str, name: &str, context: &Context) -> Result<Action, Error> {
    let backup = get::<KotobaBackup>(&context.client, namespace, name).await?;
    let Some(backup) = backup.filter(|backup| backup.metadata.deletion_timestamp.is_none()) else {
        return Ok(Action::await_change());
    };
    let job = read_jobs(&context.client, namespace, &backup.uid().unwrap_or_default())
        .await?
        .pop();
    let mut status = backup.status.clone().unwrap_or_default();
    if !has_ended(&backup) {
        status = advance(&backup, job.as_ref(), namespace, context).await?;
    }
    add_aliases(&mut status.conditions);
    Box::pin(note_hopeless_wait(&backup, &mut status.conditions, context)).await?;
    if Some(&status) != backup.status.as_ref() {
        let version = backup.resource_version().unwrap_or_default();
        write_status_of::<KotobaBackup>(&context.client, (namespace, name), &version, &status).await?;
    }
    if let Some(job) = job.filter(|job| job.run.has_ended() && job.has_sidecar) {
        delete_job(&context.client, namespace, &job).await?;
    }
    Ok(if has_ended(&backup) {
        Action::await_change()
    } else {
        Action::requeue(RECHECK_WHILE_RUNNING)
    })
}

/// Flux and other tools that follow kstatus read only `Ready` and `Stalled`.
fn add_aliases(conditions: &mut Vec<Condition>) {
    for (original, alias) in [(COMPLETE, ConditionType::Ready), (FAILED, ConditionType::Stalled)] {
        conditions.retain(|condition| condition.type_ != alias.as_str());
        let original = conditions.iter().find(|condition| condition.type_ == original).cloned();
        conditions.extend(original.map(|original| Condition {
            type_: alias.as_str().to_owned(),
            ..original
        }));
    }
}

/// A backup that waits for its cluster in vain has not failed, but a tool should not wait for it.
async fn note_hopeless_wait(
    backup: &KotobaBackup,
    conditions: &mut Vec<Condition>,
    context: &Context,
) -> Result<(), Error> {
    let Some(waiting) = condition_of(conditions, ConditionType::Ready).filter(|ready| ready.reason == WAITING) else {
        return Ok(());
    };
    let ready = Verdict::no(WAITING, &waiting.message);
    let cluster = (&*backup.namespace().unwrap_or_default(), backup.spec.cluster.as_str());
    if let Some(stalled) = stalled_by_cluster(context, cluster, &ready, conditions).await? {
        let before = backup.status.as_ref().map_or(&[][..], |status| &status.conditions);
        let stalled = stalled.into_condition(ConditionType::Stalled, backup.metadata.generation.unwrap_or_default());
        conditions.retain(|condition| condition.type_ != stalled.type_);
        conditions.extend(set_conditions(before, vec![stalled], &now()));
    }
    Ok(())
}

async fn advance(
    backup: &KotobaBackup,
    job: Option<&SeenJob>,
    namespace: &str,
    context: &Context,
) -> Result<KotobaBackupStatus, Error> {
    let (complete, report) = match job {
        Some(job) => {
            delete_if_outdated(backup, job, namespace, context).await?;
            of_run(job.run.clone(), &job.name)
        }
        None => (begin(backup, namespace, context).await?, None),
    };
    let failed = match complete.reason {
        FAILED => Verdict::yes(FAILED, complete.message.clone()),
        _ => Verdict::no("NotFailed", "it has not failed"),
    };
    let (before, generation) = (
        backup.status.clone().unwrap_or_default(),
        backup.metadata.generation.unwrap_or_default(),
    );
    let conditions = vec![
        complete.into_condition_named(COMPLETE, generation),
        failed.into_condition_named(FAILED, generation),
    ];
    Ok(KotobaBackupStatus {
        observed_generation: Some(generation),
        backup: report,
        conditions: set_conditions(&before.conditions, conditions, &now()),
    })
}

/// Its job may be deleted then, and is not made again.
fn has_ended(backup: &KotobaBackup) -> bool {
    let mut conditions = backup.status.iter().flat_map(|status| &status.conditions);
    conditions.any(|condition| {
        [COMPLETE, FAILED].contains(&condition.type_.as_str()) && condition.status == ConditionStatus::True.as_str()
    })
}

/// Deletes a job that is stuck with an outdated pod. The next pass creates it again.
async fn delete_if_outdated(
    backup: &KotobaBackup,
    job: &SeenJob,
    namespace: &str,
    context: &Context,
) -> Result<(), Error> {
    if job.run.failure().is_none() {
        return Ok(());
    }
    let source = Source::read(context, namespace, &backup.spec.cluster).await?;
    if source.is_ok_and(|source| job.is_stuck_with_outdated_pod(&source.jobs(context).backup(backup))) {
        still_leading(context)?;
        delete_job(&context.client, namespace, job).await?;
    }
    Ok(())
}

async fn begin(backup: &KotobaBackup, namespace: &str, context: &Context) -> Result<Verdict, Error> {
    let source = match Source::read(context, namespace, &backup.spec.cluster).await? {
        Ok(source) if source.is_suspended => {
            return Ok(Verdict::no(
                "WaitingForCluster",
                "the backup begins when spec.suspend of the cluster is false",
            ));
        }
        Ok(source) => source,
        Err(missing) => return Ok(Verdict::no(WAITING, missing)),
    };
    still_leading(context)?;
    let job = source.jobs(context).backup(backup);
    match create(&context.client, &job).await {
        Ok(()) => Ok(of_run(Run::Running(None), &job.name_any()).0),
        Err(crate::apply::Error::Object {
            source: refusal @ kube::Error::Api(_),
            ..
        }) => Ok(Verdict::no(REFUSED, words(&refusal))),
        Err(error) => Err(error.into()),
    }
}

fn of_run(run: Run, job: &str) -> (Verdict, Option<BackupReport>) {
    let verdict = match &run {
        Run::Running(None) => Verdict::no("Running", format!("`kubectl logs job/{job}` shows how far it is")),
        Run::Running(Some(cause)) | Run::Stuck(cause) => Verdict::no("Failing", format!("it is tried again: {cause}")),
        Run::Failed(cause) => Verdict::no(FAILED, cause),
        Run::Succeeded(None) => Verdict::yes("Verified", "its pod is gone: `kotoba backup list` shows the backup"),
        Run::Succeeded(Some(report)) => Verdict::yes(
            "Verified",
            format!(
                "{}: {} nodes, {} relationships",
                report.id, report.nodes, report.relationships
            ),
        ),
    };
    (verdict, if let Run::Succeeded(report) = run { report } else { None })
}
