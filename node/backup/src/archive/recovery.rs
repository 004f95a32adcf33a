//! Point-in-time recovery: finds the backup and the objects that lead to a moment, and applies those objects.

use std::fmt;
use std::str::FromStr;

use kotoba_graph::change::{Batch, Moment, time_text};
use kotoba_proto::KotobaCluster;

use super::Archive;
use super::object::{self, Name};
use crate::databases::{decode_schema, last_schema};
use crate::transfer::apply_batch;
use crate::{Error, Head, Listed, Progress, State, Store, list};

/// The changes of an object are applied in transactions of about this size.
const BATCH_BYTES: usize = 1 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The end of the archive.
    Latest,
    At(Moment),
}

/// The way from a backup to a target. Every object on it has been read once.
pub(crate) struct Recovery {
    pub backup: Listed,
    /// The last timestamp whose changes are applied.
    pub until: u64,
    /// The databases, indexes and constraints of that moment.
    pub schema: Vec<u8>,
    /// The newest counters of the source that the archive knows, also after the target.
    pub last_timestamp: u64,
    pub next_sequence: u64,
    pub objects: Vec<Name>,
    /// The archive or some backup of the cluster says that it required a login.
    pub is_access_restricted: bool,
}

/// What the objects after one backup have shown.
struct Seen {
    objects: Vec<Name>,
    times: Vec<(u64, u64)>,
    schemas: Vec<(u64, serde_bytes::ByteBuf)>,
    next_sequence: u64,
}

impl FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "latest" => Ok(Target::Latest),
            _ => text
                .parse()
                .map(Target::At)
                .map_err(|expected| format!("{expected}; or `latest`")),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Latest => f.write_str("the end of the archive"),
            Target::At(moment) => moment.fmt(f),
        }
    }
}

impl Recovery {
    /// Uses the newest backup of a cluster that lies before the target, or else the one that is named.
    pub async fn plan(
        store: &Store,
        cluster_id: &str,
        backup_id: Option<&str>,
        target: Target,
        progress: &dyn Progress,
    ) -> Result<Self, Error> {
        let (backups, archive) = (
            list(store, Some(cluster_id)).await?,
            Archive::list(store, cluster_id).await?,
        );
        let unreachable = |reason: &str| {
            let periods = archive.periods(&backups);
            Error::Refused(format!("{target} cannot be restored, because {reason}; {periods}"))
        };
        for backup in backups.iter().rev().filter(|backup| backup.is_whole()) {
            let head = &backup.manifest(store)?.head;
            let is_early_enough = match target {
                Target::Latest => true,
                Target::At(Moment::Timestamp(at)) => head.snapshot <= at,
                Target::At(Moment::Time(time_ms)) => head.time_ms as u64 <= time_ms,
            };
            // The archive continues no rescue.
            let is_wanted = backup_id.map_or(!head.is_rescue(), |id| id == backup.id);
            if !is_early_enough || !is_wanted {
                continue;
            }
            if head.change_stream.is_none() {
                return Err(unreachable(&format!(
                    "the backup {} was not taken from a cluster that recorded its changes",
                    head.id
                )));
            }
            let (chain, gap) = (archive.chain(head), archive.gap_after(head));
            let needed = objects_to(target, head, &chain).filter(|_| target != Target::Latest || gap.is_none());
            let needed = needed.ok_or_else(|| unreachable(gap.as_deref().unwrap_or("the archive ends before it")))?;
            let mut seen = Seen::read(store, head, needed, progress).await?;
            let Some(until) = seen.timestamp_of(target, head) else {
                continue;
            };
            let newest = archive.newest(head.change_stream);
            if let Some(name) = newest.filter(|name| !needed.contains(name)) {
                // Without this object, the gap after the counters still covers a billion ids.
                let contents = object::read(store, cluster_id, name).await;
                seen.next_sequence = seen
                    .next_sequence
                    .max(contents.map_or(0, |newest| newest.batch.next_sequence));
            }
            let passed = seen.schemas.iter().filter(|(since, _)| *since <= until);
            let schema = last_schema(&head.schema, passed.map(|(_, schema)| schema.as_slice()))?;
            let mut heads = backups.iter().filter_map(Listed::head);
            return Ok(Recovery {
                is_access_restricted: archive.is_access_restricted
                    || heads.any(|head| head.is_access_restricted == Some(true)),
                backup: backup.clone(),
                until,
                schema,
                last_timestamp: newest.map_or(0, |name| name.through),
                next_sequence: seen.next_sequence,
                objects: seen.objects,
            });
        }
        Err(unreachable("no backup lies before it"))
    }

    /// Returns the changes of an object up to the target.
    pub async fn batches_of(&self, store: &Store, name: Name) -> Result<Vec<Batch>, Error> {
        let cluster_id = &self.backup.manifest(store)?.head.cluster_id;
        let whole = object::read(store, cluster_id, name).await?.batch;
        split(whole, self.until).map_err(|what| store.damaged(&name.path(cluster_id), what))
    }

    /// The cluster skips the changes that it already has, so this resumes by itself.
    pub async fn apply(&self, store: &Store, cluster: &KotobaCluster, progress: &dyn Progress) -> Result<(), Error> {
        let head = &self.backup.manifest(store)?.head;
        // An empty batch asks for the position. It also ends a recovery that needs no changes.
        let nothing = Batch {
            cluster_id: head.cluster_id.clone(),
            stream: head.change_stream.unwrap_or_default(),
            ..Batch::default()
        };
        let mut applied = apply_batch(cluster, nothing.encode().into(), progress).await?;
        let mut bytes = 0;
        for (done, name) in (1..).zip(&self.objects) {
            if applied >= name.through.min(self.until) {
                continue;
            }
            for batch in self.batches_of(store, *name).await? {
                applied = apply_batch(cluster, batch.encode().into(), progress).await?;
                bytes += batch.changes.len() as u64;
                progress.advance("applying changes", done, self.objects.len() as u64, bytes);
            }
        }
        Ok(())
    }
}

/// Returns the last timestamp at which the store holds a database, with the backup that leads there.
///
/// With `backup_id`, only that backup and the changes after it are searched.
pub(crate) async fn last_moment_of_database(
    store: &Store,
    cluster_id: &str,
    backup_id: Option<&str>,
    name: &str,
    progress: &dyn Progress,
) -> Result<Option<(Listed, u64)>, Error> {
    let archive = Archive::list(store, cluster_id).await?;
    let mut backups = list(store, Some(cluster_id)).await?;
    backups.retain(|backup| match backup_id {
        Some(id) => backup.id == id,
        None => !matches!(backup.state, State::Unfinished(_)) && !backup.is_partial(),
    });
    let is_listed_in = |schema: &[u8]| decode_schema(schema).map(|all| all.number_of(name).is_some());
    let mut searched_from = u64::MAX;
    for backup in backups.iter().rev() {
        let head = &backup.manifest(store)?.head;
        let mut chain = archive.chain(head);
        chain.retain(|object| object.from < searched_from);
        let mut exists = is_listed_in(&head.schema)?;
        let mut before_drop = None;
        for (since, schema) in Seen::read(store, head, &chain, progress).await?.schemas {
            let existed = std::mem::replace(&mut exists, is_listed_in(&schema)?);
            if existed && !exists {
                before_drop = Some(since.saturating_sub(1).max(head.snapshot));
            }
        }
        if exists {
            if let Some(gap) = archive.gap_after(head) {
                return Err(Error::Usage(format!(
                    "the last state of the database {name} cannot be restored, because {gap}. Name a time before the gap \
                     with --to, or restore only the backup with --backup {}",
                    backup.id
                )));
            }
            let end = chain.last().map_or(head.snapshot, |last| last.through);
            return Ok(Some((backup.clone(), end)));
        }
        if let Some(until) = before_drop {
            return Ok(Some((backup.clone(), until)));
        }
        if !head.is_rescue() {
            searched_from = head.snapshot;
        }
    }
    Ok(None)
}

/// Returns the beginning of a chain that reaches the target, if it does.
fn objects_to<'a>(target: Target, backup: &Head, chain: &'a [Name]) -> Option<&'a [Name]> {
    let last = match target {
        Target::Latest => return Some(chain),
        Target::At(Moment::Timestamp(at)) if at == backup.snapshot => return Some(&[]),
        Target::At(Moment::Timestamp(at)) => chain.iter().position(|name| name.through >= at),
        Target::At(Moment::Time(time_ms)) => chain.iter().position(|name| name.time_ms >= time_ms),
    };
    Some(&chain[..=last?])
}

impl Seen {
    async fn read(store: &Store, backup: &Head, objects: &[Name], progress: &dyn Progress) -> Result<Self, Error> {
        let mut seen = Seen {
            objects: Vec::new(),
            times: Vec::new(),
            schemas: Vec::new(),
            next_sequence: backup.next_sequence,
        };
        for name in objects {
            let contents = object::read(store, &backup.cluster_id, *name).await.map_err(|error| {
                let reached_ms = seen.objects.last().map_or(backup.time_ms as u64, |last| last.time_ms);
                match error {
                    Error::Damaged { place, what } => Error::Refused(format!(
                        "{place} is damaged: {what}; from the backup {}, a restore can reach the times from {} to {}",
                        backup.id,
                        backup.time(),
                        time_text(reached_ms)
                    )),
                    other => other,
                }
            })?;
            seen.objects.push(*name);
            seen.times.extend(contents.batch.times);
            seen.times.push((name.through, name.time_ms));
            seen.next_sequence = seen.next_sequence.max(contents.batch.next_sequence);
            for (since, schema) in contents.schemas {
                if since >= backup.snapshot && seen.schemas.last().is_none_or(|(_, last)| *last != schema) {
                    seen.schemas.push((since, schema));
                }
            }
            progress.advance(
                "checking the archive",
                seen.objects.len() as u64,
                objects.len() as u64,
                0,
            );
        }
        Ok(seen)
    }

    /// Returns none if the backup turns out to be later than the target. Its own time is only that of its client's clock.
    fn timestamp_of(&self, target: Target, backup: &Head) -> Option<u64> {
        match target {
            Target::Latest => Some(self.objects.last().map_or(backup.snapshot, |last| last.through)),
            Target::At(Moment::Timestamp(at)) => Some(at),
            Target::At(Moment::Time(time_ms)) => {
                let before = self
                    .times
                    .iter()
                    .filter(|(_, time)| *time <= time_ms)
                    .map(|(at, _)| *at)
                    .max();
                let is_backup_later = before < Some(backup.snapshot)
                    && self
                        .times
                        .iter()
                        .any(|(at, time)| *at < backup.snapshot && *time > time_ms);
                (!is_backup_later).then(|| before.unwrap_or_default().max(backup.snapshot))
            }
        }
    }
}

/// Cuts the changes up to a timestamp into batches of whole transactions.
fn split(mut whole: Batch, until: u64) -> Result<Vec<Batch>, String> {
    let all = Batch {
        changes: std::mem::take(&mut whole.changes),
        ..Batch::default()
    };
    let empty = Batch {
        through: whole.through.min(until),
        times: Vec::new(),
        schema: Vec::new(),
        has_exact_schema: false,
        ..whole
    };
    let (mut batches, mut open, mut last_ts) = (Vec::new(), empty.clone(), 0);
    for change in all.iter() {
        let change = change.map_err(|error| error.to_string())?;
        if change.commit_ts > until {
            break;
        }
        if open.changes.len() >= BATCH_BYTES && change.commit_ts != last_ts {
            let next = Batch {
                from: last_ts,
                ..empty.clone()
            };
            open.through = last_ts;
            batches.push(std::mem::replace(&mut open, next));
        }
        last_ts = change.commit_ts;
        change.put(&mut open.changes);
    }
    batches.push(open);
    Ok(batches)
}
