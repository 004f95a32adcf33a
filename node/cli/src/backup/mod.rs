//! `kotoba backup` and `kotoba restore`.

mod args;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use args::{ArchiveArgs, CreateArgs, DrillArgs, StoreArgs};
pub use args::{BackupCommand, RestoreArgs};
use futures::future::LocalBoxFuture;
use indicatif::HumanBytes;
use kotoba_backup::{
    self as backup, ArchiveOptions, Choice, CreateOptions, Disks, Error, Goal, Listed, Logins, Manifest, Progress,
    Retention, Series, State, Store, StoreOptions, Target,
};
use kotoba_graph::change::time_text;
use kotoba_proto::{KotobaCluster, Options};
use kotoba_terminal::shown::Shown;
use tempfile::TempDir;
use tokio::signal::unix::{SignalKind, signal};

use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs};

/// What these commands need of the program around them, which knows how a member stores its data.
pub trait Host {
    /// Reads the data directories of stopped members; `scratch` is an empty folder.
    fn read_disks<'a>(
        &self,
        directories: &'a [PathBuf],
        scratch: &'a Path,
    ) -> LocalBoxFuture<'a, Result<Disks, String>>;
    /// Starts a cluster of one member in this process, and gives what stops it. Only the returned client has rights there.
    fn start_cluster<'a>(&self, directory: &'a Path, options: Options) -> LocalBoxFuture<'a, Result<Started, String>>;
}

pub type Started = (KotobaCluster, LocalBoxFuture<'static, ()>);

pub(super) async fn run(
    command: BackupCommand,
    client: &ClientArgs,
    host: &dyn Host,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let shown = match &command {
        BackupCommand::Archive(args) => Shown::endless(args.store.report.is_some()),
        _ => Shown::new(output.format),
    };
    let records = match &command {
        BackupCommand::Create(args) => {
            vec![reported(args.store.report.as_deref(), create(args, client, host, &shown)).await?]
        }
        BackupCommand::Drill(args) => {
            vec![reported(args.store.report.as_deref(), drill(args, client, host, &shown)).await?]
        }
        BackupCommand::Archive(args) => {
            vec![reported(args.store.report.as_deref(), archive(args, client, &shown)).await?]
        }
        BackupCommand::List(args) => {
            let store = open(&args.store, client, false, &shown).await?;
            let backups = backup::list(&store, args.of_cluster.as_deref()).await?;
            if backups.is_empty() {
                shown.remark(&format!("{} has no backup", args.store.store));
            }
            for backup in &backups {
                remarks(backup)
                    .iter()
                    .for_each(|remark| shown.remark(&format!("{}: {remark}", backup.id)));
            }
            let reach = backup::reach(&store, &backups).await?;
            let has_archive = reach.iter().any(Option::is_some);
            let listed = backups.iter().zip(reach);
            listed
                .map(|(backup, until_ms)| with_reach(record(backup), until_ms, has_archive))
                .collect()
        }
        BackupCommand::Verify(args) => {
            let verified = async {
                let store = open(&args.store, client, false, &shown).await?;
                let chosen = backup::choose(&store, &args.choice.to_choice(), &shown).await?;
                let verified = backup::verify(&store, &chosen, &shown).await?;
                let until_ms = backup::verify_archive(&store, &verified.manifest(&store)?.head, &shown).await?;
                shown.remark("every checksum and the digest are right");
                Ok(with_reach(record(&verified), until_ms, until_ms.is_some()))
            };
            vec![reported(args.store.report.as_deref(), verified).await?]
        }
        BackupCommand::Prune(args) => {
            let retention = args.keep.to_retention(args.dry_run);
            let retention = retention.ok_or_else(|| {
                CliError::Usage("specify which backups to keep, with --keep or --keep-days".to_owned())
            })?;
            let store = open(&args.store, client, false, &shown).await?;
            let series = Series {
                cluster_id: args.of_cluster.as_deref(),
                tag: args.tag.as_deref(),
                ..Series::default()
            };
            let deleted = backup::prune(&store, series, retention, &shown).await?;
            shown.remark(&deleted_text(deleted.len(), retention));
            deleted.iter().map(record).collect()
        }
        BackupCommand::Delete(args) => {
            let deleted = async {
                let store = open(&args.store, client, false, &shown).await?;
                let cluster_id = args.of_cluster.as_deref();
                let deleted = backup::delete(&store, &args.backup, cluster_id, args.force, &shown).await?;
                shown.remark(&format!("the backup {} is deleted", deleted.id));
                Ok(record(&deleted))
            };
            vec![reported(args.store.report.as_deref(), deleted).await?]
        }
    };
    drop(shown);
    Ok(output.records(records)?)
}

pub(super) async fn run_restore(
    args: RestoreArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let shown = Shown::new(output.format);
    let restored = async {
        kotoba_transfer::migrate::refuse_dump(Path::new(&args.store.store))?;
        let (store, cluster) = (
            open(&args.store, client, false, &shown).await?,
            connect(client, &args.store).await?,
        );
        if let Some(database) = args.database_choice(client.database.as_deref())? {
            let choice = args.choice.to_choice();
            let restored = backup::restore_database(&cluster, &store, &choice, &database, &shown).await;
            let record = Record::new().field("id", restored.map_err(resumable)?.id);
            return Ok(record
                .field("database", database.saved_name)
                .field("restored_as", database.new_name));
        }
        let restored = backup::restore_as(
            &cluster,
            &store,
            &args.choice.to_choice(),
            args.goal(),
            Logins {
                with_users: args.with_users,
                allows_anonymous: args.allow_anonymous,
            },
            &shown,
        )
        .await
        .map_err(resumable)?;
        if restored.manifest(&store)?.users.is_some() && !args.with_users && !args.follower {
            shown.remark(
                "the users of the backup were not restored; run the command again with --with-users to add them",
            );
        }
        Ok(record(&restored))
    };
    let record = reported(args.store.report.as_deref(), restored).await?;
    drop(shown);
    Ok(output.record(record)?)
}

async fn create(args: &CreateArgs, client: &ClientArgs, host: &dyn Host, shown: &Shown) -> Result<Record, CliError> {
    if client.as_of.is_some() {
        return Err(CliError::Usage(
            "a backup always contains the current graph: leave out --as-of".to_owned(),
        ));
    }
    let options = CreateOptions {
        parallel: args.parallel.map(usize::from),
        bytes_per_s: args.mib_per_s.map(|rate| u64::from(rate) << 20),
        tag: args.tag.clone(),
        anew: args.anew,
        with_users: args.with_users,
        database: client.database.clone(),
    };
    let (store, made) = if args.from_disk.is_empty() {
        let (cluster, store) = (
            connect(client, &args.store).await?,
            open(&args.store, client, true, shown).await?,
        );
        let made = backup::back_up_cluster(&cluster, &store, &options, shown).await;
        (store, made.map_err(resumable)?)
    } else {
        let scratch = scratch(None)?;
        shown.remark("reading the disks and their checksums; nothing on them is changed");
        let disks = host.read_disks(&args.from_disk, scratch.path()).await;
        let (disks, store) = (
            disks.map_err(CliError::Refused)?,
            open(&args.store, client, true, shown).await?,
        );
        let made = backup::back_up_disks(disks, args.partial, &store, &options, shown).await?;
        (store, made)
    };
    if args.verify {
        backup::verify(&store, &made, shown).await?;
    }
    if let Some(retention) = args.keep.to_retention(false) {
        let series = Series {
            cluster_id: Some(&made.cluster_id),
            tag: Some(&args.tag),
            verified: args.verify.then_some(&made.id),
            earlier_cluster_ids: &args.earlier_clusters,
        };
        match backup::prune(&store, series, retention, shown).await {
            Ok(deleted) => shown.remark(&deleted_text(deleted.len(), retention)),
            Err(error) => {
                let warning = format!(
                    "the backup {} was created, but older backups could not be deleted: {error}",
                    made.id
                );
                if args.store.report.is_none() || matches!(error, Error::Damaged { .. }) {
                    return Err(CliError::Refused(warning));
                }
                // Kubernetes would repeat a job that fails, and each attempt would make another backup.
                shown.remark(&warning);
                return Ok(record(&made).json_only("warning", warning));
            }
        }
    }
    Ok(record(&made))
}

async fn archive(args: &ArchiveArgs, client: &ClientArgs, shown: &Shown) -> Result<Record, CliError> {
    let (cluster, store) = (
        connect(client, &args.store).await?,
        open(&args.store, client, true, shown).await?,
    );
    let options = ArchiveOptions {
        interval: Duration::from_secs(args.interval_s.into()),
    };
    match backup::archive(&cluster, &store, options, shown).await? {}
}

/// Adds the last time that a restore can reach from a backup. A table has that column only if there is an archive.
fn with_reach(record: Record, until_ms: Option<u64>, is_shown: bool) -> Record {
    let until = until_ms.map(time_text);
    match is_shown {
        true => record.field_as("archived_until", until.clone(), until.unwrap_or_default()),
        false => record.json_only("archived_until", until),
    }
}

/// A backup whose constraints cannot be built does not pass.
async fn drill(args: &DrillArgs, client: &ClientArgs, host: &dyn Host, shown: &Shown) -> Result<Record, CliError> {
    let store = open(&args.store, client, false, shown).await?;
    let chosen = backup::choose(&store, &args.choice.to_choice(), shown).await?;
    let choice = Choice {
        backup: Some(chosen.manifest(&store)?.head.id.clone()),
        ..args.choice.to_choice()
    };
    let until_ms = backup::reach(&store, std::slice::from_ref(&chosen))
        .await?
        .pop()
        .flatten();
    let goal = until_ms.map_or(Goal::Backup, |_| Goal::At(Target::Latest));
    let scratch = scratch(args.dir.as_deref())?;
    let options = Options {
        deadline: client.deadline(),
        ..Options::default()
    };
    let (cluster, stop) = host
        .start_cluster(scratch.path(), options)
        .await
        .map_err(CliError::Refused)?;
    let restored = async {
        backup::restore_as(&cluster, &store, &choice, goal, Logins::default(), shown).await?;
        Ok::<_, Error>(
            cluster
                .get_status()
                .await?
                .restore
                .unwrap_or_default()
                .broken_constraints,
        )
    };
    let restored = restored.await;
    stop.await;
    match restored?.as_slice() {
        [] => {
            shown.remark("the scratch cluster had the same digest, built the indexes and opened");
            Ok(with_reach(record(&chosen), until_ms, until_ms.is_some()))
        }
        broken => Err(CliError::Refused(format!(
            "the backup {} can be restored, but its data violates constraints: {}",
            chosen.id,
            broken.join("; ")
        ))),
    }
}

/// A person hears soon that no member listens; a new pod may have to wait for its network. The work outlives a restart of members.
async fn connect(client: &ClientArgs, args: &StoreArgs) -> Result<KotobaCluster, CliError> {
    if args.report.is_none() {
        client.connect()?.get_cluster_config().await?;
    }
    Ok(client.connect_with_patience(client.deadline())?)
}

async fn open(args: &StoreArgs, client: &ClientArgs, may_create: bool, shown: &Shown) -> Result<Store, Error> {
    // The credentials of another cloud must not go to an S3 server that the environment happens to name.
    let is_foreign = !args.store.starts_with("s3://") && args.endpoint == std::env::var("AWS_ENDPOINT_URL").ok();
    let options = StoreOptions {
        endpoint: args
            .endpoint
            .as_ref()
            .filter(|_| !is_foreign)
            .map(|endpoint| endpoint.trim().to_owned())
            .filter(|endpoint| !endpoint.is_empty()),
        ca_file: args.store_ca.clone(),
        patience: client.deadline(),
        may_create,
    };
    let store = Store::open(&args.store, &options)?;
    store.probe(shown).await?;
    Ok(store)
}

fn scratch(within: Option<&Path>) -> Result<TempDir, CliError> {
    let within = within.map_or_else(std::env::temp_dir, Path::to_owned);
    tempfile::Builder::new()
        .prefix("kotoba-")
        .tempdir_in(&within)
        .map_err(|error| {
            CliError::Refused(format!(
                "cannot create a scratch folder in {}: {error}; set TMPDIR to use another folder",
                within.display()
            ))
        })
}

pub(crate) fn resumable(error: Error) -> CliError {
    match error.is_resumable() {
        true => CliError::Interrupted(Box::new(error.into())),
        false => error.into(),
    }
}

/// Times the work, and writes its result or its error where --report says. A signal ends it in order, with its scratch folder.
pub(crate) async fn reported(
    report: Option<&Path>,
    work: impl Future<Output = Result<Record, CliError>>,
) -> Result<Record, CliError> {
    let (began, mut terminated) = (Instant::now(), signal(SignalKind::terminate())?);
    let stopped = || Err(CliError::Refused("stopped by a signal".to_owned()));
    let done = tokio::select! {
        done = Box::pin(work) => done,
        _ = tokio::signal::ctrl_c() => stopped(),
        _ = terminated.recv() => stopped(),
    };
    let seconds = (began.elapsed().as_secs_f64() * 100.0).round() / 100.0;
    let done = done.map(|record| record.field("seconds", seconds));
    if let Some(file) = report {
        let text = done
            .as_ref()
            .map_or_else(ToString::to_string, |record| record.to_json().to_string());
        if let Err(error) = std::fs::write(file, text + "\n") {
            return done.and(Err(CliError::Refused(format!(
                "cannot write {}: {error}",
                file.display()
            ))));
        }
    }
    done
}

fn record(backup: &Listed) -> Record {
    let (state, head, manifest): (_, _, Option<&Manifest>) = match &backup.state {
        State::Complete(manifest) if backup.is_partial() => ("partial", Some(&manifest.head), Some(manifest)),
        State::Complete(manifest) => ("complete", Some(&manifest.head), Some(manifest)),
        State::Unfinished(head) => ("unfinished", head.as_ref(), None),
        State::Broken(manifest, _) => ("damaged", Some(&manifest.head), Some(manifest)),
        State::Unreadable(_) => ("unreadable", None, None),
        State::Damaged => ("damaged", None, None),
        State::OfLaterRelease => ("of a later release", None, None),
    };
    let (totals, stored) = (
        manifest.map(|manifest| manifest.totals),
        manifest.map(Manifest::stored_bytes),
    );
    let record = Record::new()
        .field("id", backup.id.as_str())
        .field(
            "cluster_id",
            head.map_or(&backup.cluster_id, |head| &head.cluster_id).as_str(),
        )
        .field("state", state)
        .field("nodes", totals.map(|totals| totals.nodes))
        .field("relationships", totals.map(|totals| totals.relationships))
        .field_as(
            "bytes",
            stored,
            stored.map(|bytes| HumanBytes(bytes).to_string()).unwrap_or_default(),
        );
    record
        .json_only("time", head.map(|head| head.time().to_string()))
        .json_only("tag", head.map(|head| head.tag.as_str()))
        .json_only("database", head.and_then(|head| head.database.as_deref()))
        .json_only("remarks", remarks(backup).to_vec())
        .json_only(
            "users",
            manifest.and_then(|manifest| manifest.users.as_ref()).map(Vec::len),
        )
        .json_only("snapshot", head.map(|head| head.snapshot))
        .json_only("uncompressed_bytes", totals.map(|totals| totals.bytes))
        .json_only("digest", totals.map(|totals| String::from(totals.digest)))
}

/// Returns what may be missing from a backup, or what is wrong with it.
fn remarks(backup: &Listed) -> &[String] {
    match &backup.state {
        State::Complete(manifest) => &manifest.remarks,
        State::Broken(_, what) | State::Unreadable(what) => std::slice::from_ref(what),
        State::Unfinished(_) | State::Damaged | State::OfLaterRelease => &[],
    }
}

fn deleted_text(count: usize, retention: Retention) -> String {
    let backups = if count == 1 { "backup" } else { "backups" };
    match retention.is_dry_run {
        true => format!("{count} {backups} would be deleted"),
        false => format!("{count} {backups} deleted"),
    }
}
