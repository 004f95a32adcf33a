//! `kotoba load --initial`: builds a backup from the files, and restores it into a cluster that was never written.
//!
//! A cluster takes only one backup. All rows are therefore checked, and the backup is complete, before the restore begins.

mod folder;
mod pages;
mod pairs;

use std::io::Write;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use folder::{Folder, Prepared};
use kotoba_backup::{Choice, Progress as _, back_up_first_load};
use kotoba_proto::cluster::BackupCalls;
use kotoba_proto::v1::RestoreStatus;
use kotoba_proto::v1::restore_status::State;
use kotoba_proto::{ClusterError, KotobaCluster};
use pages::Pages;
use pairs::Pairs;

use super::pipeline::Pipeline;
use super::plan::Plan;
use super::progress::Progress;
use super::reader::BadRows;
use super::summary::Summary;
use super::{CONCURRENCY, LoadArgs};
use kotoba_terminal::output::{Format, Output, note};
use kotoba_terminal::shown::Shown;
use kotoba_terminal::{CliError, ClientArgs};

/// A new cluster gets its format level a moment after its founding.
const LEVEL_WITHIN: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(200);
const ORDINARY_LOAD: &str = "run the command without --initial for an ordinary load";

pub(super) async fn run(args: &LoadArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let (cluster, format) = (client.connect_with_patience(client.deadline())?, output.format);
    let path_for = |cluster_id: &str| {
        let default_path = || args.default_progress(cluster_id).with_extension("initial");
        args.progress.clone().unwrap_or_else(default_path)
    };
    let reading = || Ok((args.plan()?, args.bad_rows()));
    let (folder, summary, took) = fill(&cluster, path_for, reading, format).await?;
    folder.remove()?;
    Ok(output.either(&summary.to_json(took), &summary.to_text(took))?)
}

/// Begins or resumes a first load. Running it again does no harm until the returned folder is removed.
pub(super) async fn fill(
    cluster: &KotobaCluster,
    path_for: impl FnOnce(&str) -> PathBuf,
    reading: impl FnOnce() -> Result<(Plan, BadRows), CliError>,
    format: Format,
) -> Result<(Folder, Summary, Duration), CliError> {
    let is_written = match readiness(cluster).await? {
        Readiness::Unwritten => false,
        Readiness::Written => true,
        Readiness::OldLevel => {
            return Err(CliError::Refused(format!(
                "a first load needs a cluster whose upgrade to format level 3 is finished: see `kotoba upgrade status`, \
                 or {ORDINARY_LOAD}"
            )));
        }
        Readiness::Forbidden(cause) => {
            return Err(CliError::Refused(format!(
                "a first load needs the role backup or admin ({cause}): log in with it, or {ORDINARY_LOAD}"
            )));
        }
    };
    let status = cluster.get_status().await?;
    let folder = Folder::open(&path_for(&status.cluster_id))?;
    let earlier = folder.prepared()?;
    if let Some(other) = earlier
        .as_ref()
        .filter(|earlier| earlier.cluster_id != status.cluster_id)
    {
        return Err(CliError::Refused(format!(
            "{} holds an unfinished load of the cluster {}: finish that load, or name another folder with --progress",
            folder.path().display(),
            other.cluster_id
        )));
    }

    let has_begun = |earlier: &Prepared| {
        status
            .restore
            .as_ref()
            .is_some_and(|begun| begun.backup_id == earlier.backup_id)
    };
    let prepared = match earlier.filter(has_begun) {
        Some(earlier) => {
            note(
                "resuming with the graph that an earlier run has prepared; the files and the options are not read again",
            );
            Ok(earlier)
        }
        None if is_written => Err(already_written(status.restore.as_ref())),
        None => prepare(reading, &folder, status.cluster_id.clone(), format).await,
    };
    let prepared = match prepared {
        Ok(prepared) => prepared,
        // A member may have told an older status, so the backup of an earlier run stays.
        Err(error) if is_written && folder.prepared()?.is_some() => return Err(error),
        Err(error) => return folder.remove().and(Err(error)),
    };

    let began = Instant::now();
    restore(cluster, &folder, &prepared, format).await?;
    Ok((folder, prepared.summary, prepared.took + began.elapsed()))
}

/// Whether this user can make a first load into a cluster.
pub(super) enum Readiness {
    Unwritten,
    Written,
    OldLevel,
    Forbidden(String),
}

pub(super) async fn readiness(cluster: &KotobaCluster) -> Result<Readiness, ClusterError> {
    let (calls, began) = (BackupCalls(cluster.clone()), Instant::now());
    loop {
        match calls.check_restore().await {
            Ok(checked) if checked.is_written => return Ok(Readiness::Written),
            Ok(checked) if checked.has_blocks => return Ok(Readiness::Unwritten),
            Ok(_) if began.elapsed() < LEVEL_WITHIN => tokio::time::sleep(LOOK_EVERY).await,
            Ok(_) | Err(ClusterError::Unsupported { .. }) => return Ok(Readiness::OldLevel),
            Err(ClusterError::Refused(cause)) => return Ok(Readiness::Forbidden(cause)),
            Err(error) => return Err(error),
        }
    }
}

fn already_written(restore: Option<&RestoreStatus>) -> CliError {
    CliError::Refused(match restore.filter(|restore| restore.state() != State::Done) {
        Some(open) => format!(
            "{}; a first load can resume only with the folder that its first run has made, so use the same command, current \
             folder and --progress",
            open.message
        ),
        None => format!(
            "a first load needs a cluster that has never had a node, an index or a constraint: use a new cluster, or \
             {ORDINARY_LOAD}"
        ),
    })
}

/// Reads all files, and writes the backup.
async fn prepare(
    reading: impl FnOnce() -> Result<(Plan, BadRows), CliError>,
    folder: &Folder,
    cluster_id: String,
    format: Format,
) -> Result<Prepared, CliError> {
    let began = Instant::now();
    folder.clear()?;
    let (plan, bad_rows) = reading()?;
    let progress = Progress::start(format, plan.total_bytes(), false);
    let mut pipeline = Pipeline {
        bad_rows,
        ..Pipeline::new(Mutex::<Pairs>::default(), CONCURRENCY.into(), None, progress)
    };
    pipeline.run(plan).await?;
    drop(pipeline.progress);

    let pairs = pipeline.sender.sink.into_inner();
    let Pairs {
        sort, next_sequence, ..
    } = pairs.unwrap_or_else(PoisonError::into_inner);
    let sort = Arc::new(sort);
    let pages_of = |slots| Pages::new(sort.clone(), slots);
    let backup = back_up_first_load(pages_of, next_sequence, &folder.store()?, &Shown::new(format)).await?;
    let prepared = Prepared {
        cluster_id,
        backup_id: backup.id,
        summary: pipeline.summary,
        took: began.elapsed(),
    };
    folder.note_prepared(&prepared)?;
    Ok(prepared)
}

async fn restore(
    cluster: &KotobaCluster,
    folder: &Folder,
    prepared: &Prepared,
    format: Format,
) -> Result<(), CliError> {
    let choice = Choice {
        backup: Some(prepared.backup_id.clone()),
        cluster_id: None,
    };
    let shown = Shown::new(format);
    match kotoba_backup::restore(cluster, &folder.store()?, &choice, false, &shown).await {
        Ok(_) => Ok(()),
        Err(error) if error.is_resumable() => {
            shown.remark(&format!(
                "keep {}, which the load needs to resume",
                folder.path().display()
            ));
            Err(CliError::Interrupted(Box::new(error.into())))
        }
        Err(error) => Err(error.into()),
    }
}
