//! The job that archives a cluster's changes for a schedule with `continuous: true`.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;

use super::Source;
use crate::apply::keep_job;
use crate::crd::{ConditionType, KotobaBackupSchedule, condition_of};
use crate::observe::SeenJob;
use crate::reconcile::{Context, Error, still_leading};
use crate::status::{REFUSED, Verdict, failing_job};

/// An archiver reports only every five minutes while nothing is written.
const MAX_LAG: SignedDuration = SignedDuration::from_mins(10);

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
        (None, Some(_), _, _) if is_recent => Verdict::yes("Archiving", "the changes are being archived"),
        (None, Some(job), None, Some(time)) => Verdict::no(
            "Lagging",
            format!(
                "the archive reaches only {time}: `kubectl logs job/{}` shows what it waits for",
                job.name
            ),
        ),
        (None, _, None, _) => Verdict::no("Starting", "the archiver has not written its first object yet"),
    }
}
