//! A `KotobaBackupSchedule`: a CronJob for its backups and one for its drills, and a job for its archive.

use std::sync::Arc;

use k8s_openapi::api::batch::v1::CronJob;
use kube::runtime::controller::Action;
use kube::{Resource, ResourceExt};

use super::archive::{STARTING, keep_archiver, note_backup_before_archive};
use super::first::{self, last_backup};
use super::{RECHECK_AT_REST, RECHECK_WHILE_RUNNING, Source, WAITING, in_time, stalled_by_cluster};
use crate::apply::{Refusals, apply_or_delete, create, delete_job, write_status_of};
use crate::build::job::{ARCHIVE, BACKUP, DRILL, replacement};
use crate::crd::{
    BackupReport, ConditionStatus, ConditionType, KotobaBackupSchedule, KotobaBackupScheduleStatus, set_conditions,
};
use crate::names::JOB_OF_LABEL;
use crate::observe::{Backups, Run, SeenJob, get, is_orphan_of, read_jobs};
use crate::reconcile::{Context, Error, now, still_leading};
use crate::status::{Protection, REFUSED, Verdict, never_runs, next_run, recheck_when_idle};

const NEVER_RUNS: &str = "NeverRuns";
/// The CRD allows no more.
const MAX_EARLIER_CLUSTERS: usize = 16;

pub async fn reconcile_schedule(schedule: Arc<KotobaBackupSchedule>, context: Arc<Context>) -> Result<Action, Error> {
    in_time(pass(
        &schedule.namespace().unwrap_or_default(),
        &schedule.name_any(),
        &context,
    ))
    .await
}

async fn pass(namespace: &str, name: &str, context: &Context) -> Result<Action, Error> {
    let schedule = get::<KotobaBackupSchedule>(&context.client, namespace, name).await?;
    let Some(mut schedule) = schedule.filter(|schedule| schedule.metadata.deletion_timestamp.is_none()) else {
        return Ok(Action::await_change());
    };
    let (before, generation) = (
        schedule.status.clone().unwrap_or_default(),
        schedule.metadata.generation.unwrap_or_default(),
    );
    let mut jobs = read_jobs(&context.client, namespace, &schedule.uid().unwrap_or_default()).await?;
    let archiver = jobs.extract_if(.., |job| job.task == ARCHIVE).last();
    let source = Source::read(context, namespace, &schedule.spec.cluster).await?;
    let mut status = with_results(&schedule, &jobs, source.as_ref().ok());
    schedule.status = Some(status.clone());
    schedule.spec.suspend |= source.as_ref().is_ok_and(|source| source.is_suspended);
    let mut ready = match &source {
        Ok(source) => Box::pin(write_cron_jobs(&schedule, source, context)).await?,
        Err(missing) => Verdict::no(WAITING, missing),
    };
    let archiving = Box::pin(keep_archiver(
        &schedule,
        source.as_ref().ok(),
        archiver.as_ref(),
        context,
    ))
    .await?;
    if let Ok(source) = &source
        && ready.reason != REFUSED
    {
        let started = first::start_if_needed(&schedule, source, archiving.as_ref(), &jobs, context);
        if let Some(refusal) = Box::pin(started).await? {
            ready = Verdict::no(REFUSED, refusal);
        }
    }
    if ready.status == ConditionStatus::False {
        let is_of_drill = ready.reason == NEVER_RUNS && !never_runs(&schedule.spec.schedule);
        let failure = if is_of_drill {
            &mut status.drill_failure
        } else {
            &mut status.backup_failure
        };
        *failure = Some(ready.message.clone());
    }
    let is_archive_starting = archiving.as_ref().is_some_and(|verdict| verdict.reason == STARTING);
    let stalled = if [REFUSED, NEVER_RUNS].contains(&ready.reason) {
        Some(Verdict::yes(ready.reason, ready.message.clone()))
    } else {
        stalled_by_cluster(context, (namespace, &schedule.spec.cluster), &ready, &before.conditions).await?
    };
    let status = with_conditions(&schedule, status, (ready, archiving, stalled), source.as_ref().ok());
    if status != before {
        let version = schedule.resource_version().unwrap_or_default();
        write_status_of::<KotobaBackupSchedule>(&context.client, (namespace, name), &version, &status).await?;
    }
    // Behind the status, which alone remembers them. A drill's volume goes with its job.
    // A job whose sidecar outlives it would block all later runs. The older jobs go too, or their results would count again.
    let is_blocked = jobs.iter().any(|job| job.run.has_ended() && job.has_sidecar);
    let is_over = |job: &&SeenJob| match job.run.has_ended() {
        true => job.task == DRILL || is_blocked,
        false => job.is_superseded(generation),
    };
    for job in jobs.iter().filter(is_over) {
        delete_job(&context.client, namespace, job).await?;
    }
    if let Ok(source) = &source {
        let left = Vec::from_iter(jobs.iter().filter(|job| !is_over(job)));
        replace_outdated(&schedule, source, &left, context).await?;
    }
    let is_at_rest = source.is_ok() && !is_archive_starting && jobs.iter().all(|job| job.run.has_ended());
    Ok(Action::requeue(if is_at_rest {
        recheck_when_idle(&status.conditions, now().0, RECHECK_AT_REST)
    } else {
        RECHECK_WHILE_RUNNING
    }))
}

/// Returns the status with what the jobs and the cluster say now. Its conditions are still the former ones.
fn with_results(
    schedule: &KotobaBackupSchedule,
    jobs: &[SeenJob],
    source: Option<&Source>,
) -> KotobaBackupScheduleStatus {
    let mut status = schedule.status.clone().unwrap_or_default();
    // A failure that did not come from a job is checked again.
    for failure in [&mut status.backup_failure, &mut status.drill_failure] {
        failure.take_if(|failure| status.conditions.iter().any(|condition| condition.message == *failure));
    }
    let saved_before = status.last_backup.as_ref().map(|last| last.cluster_id.clone());
    for job in jobs {
        match job.task.as_str() {
            BACKUP => note(&job.run, &mut status.last_backup, &mut status.backup_failure),
            _ => note(&job.run, &mut status.last_drill, &mut status.drill_failure),
        }
    }
    status.drill_failure.take_if(|_| schedule.spec.drill.is_none());
    let Some(source) = source else {
        return status;
    };
    let saved_now = status.last_backup.as_ref().map(|last| last.cluster_id.clone());
    let earlier = &mut status.earlier_cluster_ids;
    for id in saved_before.into_iter().chain(saved_now) {
        earlier.retain(|other| *other != id);
        earlier.push(id);
    }
    earlier.retain(|id| *id != source.cluster_id);
    earlier.drain(..earlier.len().saturating_sub(MAX_EARLIER_CLUSTERS));
    if schedule.spec.continuous {
        note_backup_before_archive(&mut status, source);
    }
    status
}

/// Replaces jobs that are stuck with an outdated pod, which would block all later runs. A drill waits for its next turn.
async fn replace_outdated(
    schedule: &KotobaBackupSchedule,
    source: &Source,
    seen: &[&SeenJob],
    context: &Context,
) -> Result<(), Error> {
    let (jobs, namespace) = (source.jobs(context), &source.cluster.name.namespace);
    for job in seen {
        let wanted = match (job.task.as_str(), &schedule.spec.drill) {
            (BACKUP, _) => replacement(&jobs.scheduled_backups(schedule)),
            (_, Some(drill)) => replacement(&jobs.drills(schedule, drill, &source.cluster_id, true)),
            (_, None) => continue,
        };
        if !job.is_stuck_with_outdated_pod(&wanted) {
            continue;
        }
        still_leading(context)?;
        let is_created = seen.iter().any(|job| job.name == wanted.name_any());
        if job.task == BACKUP && !schedule.spec.suspend && !is_created {
            create(&context.client, &wanted).await?;
        }
        delete_job(&context.client, namespace, job).await?;
    }
    Ok(())
}

/// A run that has only begun says nothing yet.
fn note(run: &Run, last: &mut Option<BackupReport>, failure: &mut Option<String>) {
    if let Run::Succeeded(Some(report)) = run
        && last.as_ref().is_none_or(|last| last.finished_at <= report.finished_at)
    {
        *last = Some(report.clone());
    }
    match run {
        Run::Running(None) => {}
        Run::Succeeded(Some(report)) => failure.clone_from(&report.warning),
        _ => *failure = run.failure().map(str::to_owned),
    }
}

async fn write_cron_jobs(
    schedule: &KotobaBackupSchedule,
    source: &Source,
    context: &Context,
) -> Result<Verdict, Error> {
    let (jobs, namespace) = (source.jobs(context), &source.cluster.name.namespace);
    let has_backup = last_backup(schedule, source).is_some();
    let drills = schedule
        .spec
        .drill
        .as_ref()
        .map(|drill| jobs.drills(schedule, drill, &source.cluster_id, has_backup));
    let mut refusals = Refusals::default();
    for (task, wanted) in [(BACKUP, Some(jobs.scheduled_backups(schedule))), (DRILL, drills)] {
        let name = format!("{}-{task}", schedule.name_any());
        let present = get::<CronJob>(&context.client, namespace, &name).await?;
        let is_own = |cron_job: &CronJob| {
            let owner = schedule.controller_owner_ref(&()).unwrap_or_default();
            cron_job.owner_references().iter().any(|other| other.uid == owner.uid)
                || is_orphan_of(cron_job, &owner, (JOB_OF_LABEL, &schedule.spec.cluster))
        };
        if present.as_ref().is_none_or(is_own) {
            still_leading(context)?;
            let uid = present.as_ref().and_then(ResourceExt::uid);
            refusals.note(apply_or_delete(&context.client, wanted.as_ref(), (namespace, &name, uid.as_ref())).await)?;
            if let Some(late) = present.filter(|present| wanted.is_some() && has_missed_its_time(present)) {
                let refusal = SeenJob::refusal_for(&context.client, &late).await;
                refusals
                    .told
                    .extend(refusal.map(|refusal| format!("CronJob {name}: {refusal}")));
            }
        } else if wanted.is_some() {
            refusals.told.push(format!(
                "CronJob {name} belongs to something else: give the schedule another name"
            ));
        }
    }
    if refusals.told.is_empty() {
        Ok(judge_times(schedule))
    } else {
        Ok(Verdict::no(REFUSED, refusals.told.join("; ")))
    }
}

/// Returns whether a CronJob should have created a job by now, and has not.
fn has_missed_its_time(cron_job: &CronJob) -> bool {
    let spec = cron_job.spec.clone().unwrap_or_default();
    let status = cron_job.status.clone().unwrap_or_default();
    let last = status.last_schedule_time.or_else(|| cron_job.creation_timestamp());
    let next = last.and_then(|last| next_run(last.0, &spec.schedule, spec.time_zone.as_deref()));
    spec.suspend != Some(true)
        && status.active.unwrap_or_default().is_empty()
        && next.is_some_and(|next| next <= now().0)
}

/// Returns the condition `Ready` of a schedule whose CronJobs are in place.
fn judge_times(schedule: &KotobaBackupSchedule) -> Verdict {
    let spec = &schedule.spec;
    // Flux and Helm would take a schedule that is not ready for a failed one.
    if spec.suspend {
        return Verdict::yes(
            "Suspended",
            "no run begins while the schedule or its cluster is suspended",
        );
    }
    let drills = spec.drill.iter().map(|drill| ("spec.drill.schedule", &drill.schedule));
    let mut all = [("spec.schedule", &spec.schedule)].into_iter().chain(drills);
    match all.find(|(_, times)| never_runs(times)) {
        Some((field, times)) => Verdict::no(
            NEVER_RUNS,
            format!("{field} is {times:?}, but no such date exists: correct the day or the month"),
        ),
        None => Verdict::yes("Scheduled", format!("backups are made at {}", spec.schedule)),
    }
}

fn with_conditions(
    schedule: &KotobaBackupSchedule,
    status: KotobaBackupScheduleStatus,
    (ready, archiving, stalled): (Verdict, Option<Verdict>, Option<Verdict>),
    source: Option<&Source>,
) -> KotobaBackupScheduleStatus {
    let (now, generation) = (now(), schedule.metadata.generation.unwrap_or_default());
    let alone = Backups {
        schedules: vec![KotobaBackupSchedule {
            status: Some(status.clone()),
            ..schedule.clone()
        }],
        ..Backups::default()
    };
    // The backups of a cluster that is gone are still there.
    let cluster_id = source
        .map(|source| &source.cluster_id)
        .or(status.last_backup.as_ref().map(|last| &last.cluster_id));
    let protection = Protection {
        backups: &alone,
        cluster_id: cluster_id.map(String::as_str),
        now: now.0,
    };
    let conditions = [
        (ConditionType::Ready, ready),
        (ConditionType::BackupFresh, protection.fresh()),
        (ConditionType::Restorable, protection.restorable()),
    ];
    let conditions = conditions
        .into_iter()
        .chain(archiving.map(|verdict| (ConditionType::Archiving, verdict)))
        .chain(stalled.map(|verdict| (ConditionType::Stalled, verdict)));
    let conditions = conditions.map(|(type_, verdict)| verdict.into_condition(type_, generation));
    KotobaBackupScheduleStatus {
        observed_generation: Some(generation),
        conditions: set_conditions(&status.conditions, conditions.collect(), &now),
        ..status
    }
}
