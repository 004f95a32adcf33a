//! The backup that a schedule takes at once, because nothing could be recovered until its next time.

use kube::ResourceExt;

use super::Source;
use super::archive::{AWAITING_BACKUP, is_about_to_begin};
use crate::apply::{self, Refusals, create};
use crate::build::job::{BACKUP, immediate};
use crate::crd::{BackupReport, KotobaBackupSchedule};
use crate::observe::SeenJob;
use crate::reconcile::{Context, Error, still_leading};
use crate::status::Verdict;

/// Returns the newest backup that a schedule has made of the present cluster.
pub(super) fn last_backup<'a>(schedule: &'a KotobaBackupSchedule, source: &Source) -> Option<&'a BackupReport> {
    let last = schedule.status.as_ref()?.last_backup.as_ref();
    last.filter(|last| last.cluster_id == source.cluster_id)
}

/// Starts a backup if the cluster or its archive has none. Returns what Kubernetes has refused.
pub(super) async fn start_if_needed(
    schedule: &KotobaBackupSchedule,
    source: &Source,
    archiving: Option<&Verdict>,
    seen: &[SeenJob],
    context: &Context,
) -> Result<Option<String>, Error> {
    let last = last_backup(schedule, source);
    let is_needed = match archiving {
        Some(verdict) if verdict.reason == AWAITING_BACKUP => true,
        // A backup that begins just before the archive would not be continued by it.
        Some(verdict) if is_about_to_begin(verdict, source) => false,
        Some(_) | None => last.is_none(),
    };
    if !is_needed || schedule.spec.suspend || seen.iter().any(|job| job.task == BACKUP && !job.run.has_ended()) {
        return Ok(None);
    }
    let occasion = last.map_or(&source.cluster_id, |last| &last.id);
    let wanted = immediate(&source.jobs(context).scheduled_backups(schedule), occasion);
    if seen.iter().any(|job| job.name == wanted.name_any()) {
        return Ok(None);
    }
    still_leading(context)?;
    let mut refusals = Refusals::default();
    match create(&context.client, &wanted).await {
        // Its predecessor is being deleted.
        Err(apply::Error::Object {
            source: kube::Error::Api(status),
            ..
        }) if status.is_already_exists() => {}
        created => {
            refusals.note(created)?;
        }
    }
    Ok(refusals.told.pop())
}
