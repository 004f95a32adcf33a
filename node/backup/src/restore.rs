//! Sends a backup to a cluster that was never written, whatever its partitions, and waits until that opens.
//!
//! The cluster knows how many objects it has, and takes a pair twice without harm. So any process can go on with a restore.

use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use kotoba_graph::change::Moment;
use kotoba_proto::cluster::{BackupCalls, ChangeCalls};
use kotoba_proto::v1::restore_status::State;
use kotoba_proto::v1::{BeginReplayRequest, BeginRestoreRequest, IngestRequest, NoteLoadedRequest, RestoreStatus};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_state::kv::{LivePair, slot_of};
use kotoba_state::meta::DEFAULT_DATABASE;
use kotoba_state::placement::{MAX_PARTITIONS, SLOTS, partition_of_slot};
use tokio::time::{Instant, sleep};

use crate::archive::Recovery;
use crate::databases::{decode_schema, remark_on_jobs};
use crate::manifest::ObjectEntry;
use crate::plan::Plan;
use crate::verify::{OBJECTS_AT_ONCE, blocks_of};
use crate::{Choice, Error, Goal, Listed, Manifest, Progress, Store, Target, blocking, users};

const LOOK_EVERY: Duration = Duration::from_millis(200);
const NEXT_SPLIT_WITHIN: Duration = Duration::from_secs(60);

/// What a restore does about the access to the cluster.
#[derive(Clone, Copy, Debug, Default)]
pub struct Logins {
    /// The users of the backup are restored.
    pub with_users: bool,
    /// Data that needed a login may go into a cluster that needs none.
    pub allows_anonymous: bool,
}

/// Gives the backup that the cluster now holds. Where none is named, that is the one which the cluster has begun with.
pub async fn restore(
    cluster: &KotobaCluster,
    store: &Store,
    choice: &Choice,
    with_users: bool,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    let logins = Logins {
        with_users,
        allows_anonymous: false,
    };
    restore_as(cluster, store, choice, Goal::Backup, logins, progress).await
}

/// Does the same as [`restore`] for any goal.
pub async fn restore_as(
    cluster: &KotobaCluster,
    store: &Store,
    choice: &Choice,
    goal: Goal,
    logins: Logins,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    let status = cluster.get_status().await?;
    let begun = status.restore.clone();
    let choice = match begun.as_ref().filter(|_| choice.backup.is_none()) {
        Some(begun) => &Choice {
            backup: Some(begun.backup_id.clone()),
            cluster_id: choice.cluster_id.clone(),
        },
        None => choice,
    };
    if let Some(done) = begun.as_ref().filter(|begun| begun.state() == State::Done) {
        progress.remark(&format!(
            "this cluster was {} before, and nothing is changed",
            done.message
        ));
    }
    let was_done = begun.as_ref().is_some_and(|begun| begun.state() == State::Done);
    let goal = begun.as_ref().map_or(goal, |begun| goal_after(begun, goal));
    let plan = Plan::new(store, choice, goal, progress).await?;
    if !logins.allows_anonymous {
        plan.check_target(store, &status)?;
    }
    let databases = decode_schema(plan.schema(store)?)?;
    let Plan { backup, recovery } = plan;
    if let Some(recovery) = &recovery {
        progress.remark(&format!(
            "restoring the backup {} and the changes up to timestamp {}",
            backup.id, recovery.until
        ));
    }
    let manifest = backup.manifest(store)?;
    manifest.remarks.iter().for_each(|remark| progress.remark(remark));
    if logins.with_users {
        users::check_restore(cluster, manifest).await?;
    }
    let calls = BackupCalls(cluster.clone());
    if begun.is_none() && status.growth.is_some_and(|growth| growth.is_automatic) {
        let target = calls.prepare_restore(manifest.totals.bytes).await?;
        wait_for_partitions(cluster, target, progress).await?;
    }
    let partition_count = begin(cluster, manifest, goal, recovery.as_ref(), begun.as_ref()).await?;
    if !(1..=MAX_PARTITIONS).contains(&partition_count) {
        return Err(ClusterError::Protocol(format!("a cluster of {partition_count} partitions")).into());
    }
    // The users come first, so that they exist when the cluster opens.
    if let Some(saved) = manifest.users.as_ref().filter(|_| logins.with_users) {
        users::restore(cluster, saved, &manifest.roles, progress).await?;
    }
    let sender = Sender {
        calls,
        store,
        backup: &backup,
        partition_count,
    };
    sender
        .send_all(begun.map_or(0, |begun| begun.objects_loaded), progress)
        .await?;
    let mut status = opened(cluster, manifest.totals.bytes, progress).await?;
    while status.is_replaying {
        let unplanned = || Error::Refused(status.message.clone());
        let recovery = recovery.as_ref().ok_or_else(unplanned)?;
        recovery.apply(store, cluster, progress).await?;
        status = opened(cluster, manifest.totals.bytes, progress).await?;
    }
    for broken in status.broken_constraints {
        progress.remark(&format!(
            "a constraint is not in force, since the data break it: {broken}"
        ));
    }
    if goal != Goal::Follower && !was_done {
        remark_on_jobs(DEFAULT_DATABASE, &databases.default_rules, progress);
        for database in databases.databases.values().filter(|database| !database.is_hidden) {
            remark_on_jobs(&database.name, &database.rules, progress);
        }
    }
    Ok(backup)
}

/// Returns the goal of a repeated command. A restore keeps the target that it has begun with, although the store may have grown.
fn goal_after(begun: &RestoreStatus, goal: Goal) -> Goal {
    match goal {
        Goal::Newest | Goal::At(Target::Latest) if begun.until > 0 => {
            Goal::At(Target::At(Moment::Timestamp(begun.until)))
        }
        Goal::Newest => Goal::Backup,
        Goal::Backup | Goal::Follower | Goal::At(_) => goal,
    }
}

/// Empty partitions are split in a moment, whereas a split after the restore would copy all data again.
async fn wait_for_partitions(cluster: &KotobaCluster, target: u32, progress: &dyn Progress) -> Result<(), Error> {
    let (mut count, mut grown_at) = (0, Instant::now());
    loop {
        let status = cluster.get_status().await?;
        if status.partitions.len() != count {
            (count, grown_at) = (status.partitions.len(), Instant::now());
        }
        if count >= target as usize {
            return Ok(());
        }
        if grown_at.elapsed() > NEXT_SPLIT_WITHIN {
            progress.remark(&format!(
                "the cluster has not reached {target} partitions, and will split the others after the restore"
            ));
            return Ok(());
        }
        progress.advance("splitting partitions", count as u64, target.into(), 0);
        sleep(LOOK_EVERY).await;
    }
}

/// Returns the cluster's number of partitions.
async fn begin(
    cluster: &KotobaCluster,
    manifest: &Manifest,
    goal: Goal,
    recovery: Option<&Recovery>,
    begun: Option<&RestoreStatus>,
) -> Result<u32, Error> {
    let head = &manifest.head;
    let restore = BeginRestoreRequest {
        snapshot: Some(head.to_snapshot()),
        digest: Bytes::copy_from_slice(&manifest.totals.digest.0),
        objects: manifest.objects.len() as u32,
        next_sequence: recovery.map_or(head.next_sequence, |recovery| recovery.next_sequence),
        schema: recovery
            .map_or(&head.schema, |recovery| &recovery.schema)
            .clone()
            .into(),
        level: head.level,
    };
    if goal != Goal::Follower && recovery.is_none() {
        return Ok(BackupCalls(cluster.clone())
            .begin_restore(restore)
            .await?
            .partition_count);
    }
    let stream = head.change_stream.ok_or_else(|| {
        Error::Refused(format!(
            "the backup {} was not taken from a cluster that recorded its changes: run `kotoba changes enable` at the source, \
             and then take a new backup",
            head.id
        ))
    })?;
    let until = recovery.map_or(0, |recovery| recovery.until);
    if begun.is_some_and(|begun| until > 0 && begun.until == until && begun.backup_id == head.id) {
        // The counters in the archive may have risen, which would make this another restore.
        return Ok(cluster.get_status().await?.partitions.len() as u32);
    }
    let request = BeginReplayRequest {
        restore: Some(restore),
        stream,
        until,
        last_timestamp: recovery.map_or(0, |recovery| recovery.last_timestamp),
    };
    Ok(ChangeCalls(cluster.clone())
        .begin_replay(request)
        .await?
        .partition_count)
}

struct Sender<'a> {
    calls: BackupCalls,
    store: &'a Store,
    backup: &'a Listed,
    partition_count: u32,
}

impl Sender<'_> {
    async fn send_all(&self, mut loaded: u32, progress: &dyn Progress) -> Result<(), Error> {
        let manifest = self.backup.manifest(self.store)?;
        let (before, rest) = manifest.objects.split_at(manifest.objects.len().min(loaded as usize));
        if !before.is_empty() && !rest.is_empty() {
            progress.remark(&format!(
                "resuming after {loaded} of {} objects",
                manifest.objects.len()
            ));
        }
        let (mut stored, all_stored): (u64, _) = (crate::manifest::bytes_of(before), manifest.stored_bytes());
        let mut sent = stream::iter(rest)
            .map(|entry| self.send(entry))
            .buffered(OBJECTS_AT_ONCE);
        let mut bytes = 0;
        while let Some((entry, of_object)) = sent.try_next().await? {
            (loaded, stored, bytes) = (loaded + 1, stored.saturating_add(entry.bytes), bytes + of_object);
            let request = NoteLoadedRequest {
                backup_id: self.backup.id.clone(),
                objects: loaded,
            };
            self.calls.note_loaded(request).await?;
            progress.advance("restoring", stored, all_stored, bytes);
        }
        Ok(())
    }

    /// Also gives the bytes of its pairs.
    async fn send<'e>(&self, entry: &'e ObjectEntry) -> Result<(&'e ObjectEntry, u64), Error> {
        let (partition_count, mut bytes) = (self.partition_count, 0);
        for block in blocks_of(self.store, self.backup, entry).await? {
            let pieces = blocking(move || by_partition(&block.pairs()?, partition_count)).await;
            for (slot, pairs) in pieces.map_err(|what| self.store.damaged(&self.backup.path_of(&entry.name), what))? {
                bytes += pairs.len() as u64;
                let (backup_id, pairs) = (self.backup.id.clone(), pairs.into());
                self.calls.ingest(slot, IngestRequest { backup_id, pairs }).await?;
            }
        }
        Ok((entry, bytes))
    }
}

/// Each piece with a slot of its partition.
pub(crate) fn by_partition(pairs: &[u8], partition_count: u32) -> Result<Vec<(u16, Vec<u8>)>, String> {
    let partition = |slot| partition_of_slot(slot, partition_count);
    let mut pieces: Vec<(u16, Vec<u8>)> = Vec::new();
    for pair in LivePair::all_in(pairs) {
        let pair = pair
            .ok()
            .filter(|pair| slot_of(pair.key) < SLOTS)
            .ok_or("a pair cannot be read")?;
        let slot = slot_of(pair.key);
        match pieces.last_mut() {
            Some((first, piece)) if *first == slot || partition(*first) == partition(slot) => pair.put(piece),
            _ => {
                // A block usually has one piece.
                let mut piece = Vec::with_capacity(if pieces.is_empty() { pairs.len() } else { 0 });
                pair.put(&mut piece);
                pieces.push((slot, piece));
            }
        }
    }
    Ok(pieces)
}

/// Also returns when the cluster waits for changes. Indexes take as long as they take; only a cluster without a leader is not waited for.
async fn opened(cluster: &KotobaCluster, bytes: u64, progress: &dyn Progress) -> Result<RestoreStatus, Error> {
    let mut led = Instant::now();
    loop {
        let status = cluster.get_status().await?;
        let restore = status.restore.unwrap_or_default();
        match restore.state() {
            State::Done => return Ok(restore),
            State::Loading if restore.is_replaying => return Ok(restore),
            State::Failed => return Err(Error::Refused(restore.message)),
            State::Indexing => progress.advance("building indexes", 1, 1, bytes),
            State::Loading | State::Unspecified => progress.advance("comparing digests", 1, 1, bytes),
        }
        if status.linearizable
            && status
                .partitions
                .iter()
                .all(|partition| partition.leader_member_id != 0)
        {
            led = Instant::now();
        } else if led.elapsed() > cluster.options().deadline {
            return Err(ClusterError::NoLeader(restore.message).into());
        }
        sleep(LOOK_EVERY).await;
    }
}
