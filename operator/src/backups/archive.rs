//! The job that archives a cluster's changes for a schedule with `continuous: true`.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;

use super::Source;
use super::first::last_backup;
use crate::apply::keep_job;
use crate::crd::{ConditionType, KotobaBackupSchedule, KotobaBackupScheduleStatus, condition_of};
use crate::observe::SeenJob;
use crate::reconcile::{Context, Error, still_leading};
use crate::status::{REFUSED, Verdict, failing_job};

/// An archiver reports only every five minutes while nothing is written.
const MAX_LAG: SignedDuration = SignedDuration::from_mins(10);

pub(super) const AWAITING_BACKUP: &str = "AwaitingBackup";
pub(super) const STARTING: &str = "Starting";
const LAGGING: &str = "Lagging";

/// Returns the condition `Archiving`, or none for a schedule without an archive.
pub(super) async fn keep_archiver(
    schedule: &KotobaBackupSchedule,
    source: Option<&Source>,
    seen: Option<&SeenJob>,
    context: &Context,
) -> Result<Option<Verdict>, Error> {
    let spec = &schedule.spec;
    let is_wanted = spec.continuous && !spec.suspend;
    if is_wanted && source.is_none() {
        // A running archiver waits for its cluster by itself.
        return Ok(Some(Verdict::no("WaitingForCluster", "the cluster does not serve yet")));
    }
    let source = source.filter(|_| is_wanted);
    let wanted = source.map(|source| source.jobs(context).archive(schedule));
    still_leading(context)?;
    let refusal = keep_job(
        &context.client,
        &schedule.namespace().unwrap_or_default(),
        wanted.as_ref(),
        seen,
    )
    .await?;
    Ok(match (source, refusal) {
        _ if !spec.continuous => None,
        (_, Some(refusal)) => Some(Verdict::no(REFUSED, refusal)),
        (None, None) => Some(Verdict::no(
            "Suspended",
            "nothing is archived while the schedule or its cluster is suspended",
        )),
        (Some(source), None) => Some(judge(schedule, source, seen)),
    })
}

/// Notes the newest backup while there is no archive that could continue it.
pub(super) fn note_backup_before_archive(status: &mut KotobaBackupScheduleStatus, source: &Source) {
    let is_new = condition_of(&status.conditions, ConditionType::Archiving).is_none();
    let has_lost_changes = source.archived_until.as_ref().is_none_or(|reached| {
        let retention = source
            .retention_s
            .map(|seconds| SignedDuration::from_secs(seconds.into()));
        retention.is_some_and(|retention| Timestamp::now().duration_since(reached.0) > retention.max(MAX_LAG))
    });
    if is_new || has_lost_changes {
        status.backup_before_archive = status.last_backup.as_ref().map(|last| last.id.clone());
    }
}

/// Returns whether nothing is known to keep the archiver from reaching the present.
pub(super) fn is_about_to_begin(archiving: &Verdict, source: &Source) -> bool {
    let recording = source.recording.as_ref();
    [STARTING, LAGGING].contains(&archiving.reason) || recording.is_some_and(|condition| condition.reason == "Pending")
}

fn lacks_backup(schedule: &KotobaBackupSchedule, source: &Source) -> bool {
    let status = schedule.status.as_ref();
    let before_archive = status.and_then(|status| status.backup_before_archive.as_ref());
    last_backup(schedule, source).is_none_or(|last| Some(&last.id) == before_archive)
}

fn judge(schedule: &KotobaBackupSchedule, source: &Source, seen: Option<&SeenJob>) -> Verdict {
    let before = schedule
        .status
        .as_ref()
        .and_then(|status| condition_of(&status.conditions, ConditionType::Archiving));
    let failing = failing_job(
        seen,
        before,
        "Check the cluster, the store, and the keys in the store's Secret",
    );
    let reached = source.archived_until.as_ref().map(|time| time.0);
    let is_recent = reached.is_some_and(|time| Timestamp::now().duration_since(time) < MAX_LAG);
    let not_recording = source
        .recording
        .as_ref()
        .filter(|condition| condition.status == "False");
    match (not_recording, seen, failing, reached) {
        (Some(condition), ..) => Verdict::no(
            "ChangesNotRecorded",
            format!("the cluster does not record its changes: {}", condition.message),
        ),
        (None, _, Some(failing), _) => failing,
        (None, Some(_), _, _) if is_recent && lacks_backup(schedule, source) => Verdict::no(
            AWAITING_BACKUP,
            "the changes are being archived, but a restore can use them only after the next backup of this schedule: \
             the condition BackupFresh says if that backup fails",
        ),
        (None, Some(_), _, _) if is_recent => Verdict::yes("Archiving", "the changes are being archived"),
        (None, Some(job), None, Some(time)) => Verdict::no(
            LAGGING,
            format!(
                "the archive reaches only {time}: `kubectl logs job/{}` shows what it waits for",
                job.name
            ),
        ),
        (None, _, None, _) => Verdict::no(STARTING, "the archiver has not written its first object yet"),
    }
}
