//! Restores one database of a backup into a running cluster, under a name that is free there.
//!
//! The records go to a hidden database in batches of changes. Each batch ends at a position, which the database stores with it. The
//! blocks of the backup have the first positions, and the timestamps of the archive the later ones. Any process can thus resume a
//! restore, and no record is lost or written twice.

use kotoba_graph::change::{Batch, RawChange};
use kotoba_graph::key::{self, DatabaseId};
use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::{DatabaseCalls, RestoreSource};
use kotoba_proto::v1::BeginDatabaseRestoreRequest;
use kotoba_state::kv::LivePair;

use crate::archive::{Recovery, last_moment_of_database};
use crate::databases::{decode_schema, number_of, remark_on_jobs};
use crate::plan::Plan;
use crate::verify::blocks_of;
use crate::{Choice, Error, Goal, Listed, Progress, Store, Target, blocking, choose};

/// An object has fewer blocks.
const POSITIONS_OF_AN_OBJECT: u64 = 1 << 24;

/// Both names are normal ones.
pub struct DatabaseChoice {
    /// The name in the backup.
    pub saved_name: String,
    pub new_name: String,
    /// For the newest state, a dropped database is restored as it was just before its drop.
    pub goal: Goal,
    /// Data that needed a login may go into a cluster that needs none.
    pub allows_anonymous: bool,
}

impl DatabaseChoice {
    fn wants_newest_state(&self) -> bool {
        matches!(self.goal, Goal::Newest | Goal::At(Target::Latest))
    }
}

struct Sender<'a> {
    calls: DatabaseCalls,
    store: &'a Store,
    progress: &'a dyn Progress,
    saved: DatabaseId,
    /// The number of the hidden database.
    number: u32,
    position: u64,
    bytes: u64,
}

/// Returns the backup that the database has come from.
pub async fn restore_database(
    cluster: &KotobaCluster,
    store: &Store,
    choice: &Choice,
    database: &DatabaseChoice,
    progress: &dyn Progress,
) -> Result<Listed, Error> {
    let calls = DatabaseCalls(cluster.clone());
    let mut plan = plan(store, choice, database, progress).await?;
    if !database.allows_anonymous {
        plan.check_target(store, &cluster.get_status().await?)?;
    }
    let (mut saved, mut request) = beginning(store, &plan, database)?;
    request.accepts_other_source = database.wants_newest_state();
    let mut begun = calls.begin_restore(request.clone()).await?;
    if !begun.other_source.is_empty() {
        // A restore keeps the target that it has begun with. The cluster refuses the second request if that is another restore.
        let is_own = |source: &RestoreSource| {
            source.database == database.saved_name && choice.backup.as_ref().is_none_or(|id| *id == source.backup_id)
        };
        if let Some(source) = RestoreSource::parse(&begun.other_source).filter(is_own) {
            let choice = Choice {
                backup: Some(source.backup_id),
                cluster_id: choice.cluster_id.clone(),
            };
            let backup = choose(store, &choice, progress).await?;
            plan = Plan::until(store, backup, source.timestamp, progress).await?;
        }
        (saved, request) = beginning(store, &plan, database)?;
        begun = calls.begin_restore(request.clone()).await?;
    }
    let Plan { backup, recovery } = plan;
    let manifest = backup.manifest(store)?;
    manifest.remarks.iter().for_each(|remark| progress.remark(remark));
    let head = &manifest.head;
    let until = recovery.as_ref().map_or(head.snapshot, |recovery| recovery.until);
    progress.remark(&format!("restoring {}", request.source));
    if begun.position > 0 {
        progress.remark("resuming a restore that has begun before");
    }
    let mut sender = Sender {
        calls,
        store,
        progress,
        saved,
        number: begun.number,
        position: begun.position,
        bytes: 0,
    };
    sender.send_objects(&backup).await?;
    let end_of_objects = (manifest.objects.len() as u64 + 1) * POSITIONS_OF_AN_OBJECT;
    let position_of = |timestamp: u64| end_of_objects + timestamp.saturating_sub(head.snapshot);
    if let Some(recovery) = &recovery {
        sender.send(Vec::new(), position_of(head.snapshot)).await?;
        sender.send_changes(recovery, position_of).await?;
    }
    sender.send(Vec::new(), position_of(until)).await?;
    let finished = sender
        .calls
        .finish_restore_with_readers(sender.number, position_of(until));
    let readers = finished.await?;
    if database.new_name != database.saved_name && !readers.is_empty() {
        progress.remark(&format!(
            "these roles can read {}: {}",
            database.new_name,
            readers.join(", ")
        ));
    }
    remark_on_jobs(&database.new_name, &request.rules, progress);
    Ok(backup)
}

/// Goes back to the last moment of the database if it is missing from the newest state.
async fn plan(
    store: &Store,
    choice: &Choice,
    database: &DatabaseChoice,
    progress: &dyn Progress,
) -> Result<Plan, Error> {
    let plan = Plan::new(store, choice, database.goal, progress).await?;
    let head = &plan.backup.manifest(store)?.head;
    let name = &database.saved_name;
    if let Some(only) = head.database.as_ref().filter(|only| *only != name) {
        return Err(Error::Refused(format!(
            "the backup {} holds only the database {only}",
            head.id
        )));
    }
    if !database.wants_newest_state() || decode_schema(plan.schema(store)?)?.number_of(name).is_some() {
        return Ok(plan);
    }
    let found = last_moment_of_database(store, &head.cluster_id, choice.backup.as_deref(), name, progress).await?;
    let Some((backup, until)) = found else {
        return Ok(plan);
    };
    progress.remark(&format!(
        "the database {name} was dropped, so the last state that the store has of it is restored"
    ));
    Plan::until(store, backup, until, progress).await
}

/// Returns the number of the database in the backup, and the request that begins its restore.
fn beginning(
    store: &Store,
    plan: &Plan,
    database: &DatabaseChoice,
) -> Result<(DatabaseId, BeginDatabaseRestoreRequest), Error> {
    let head = &plan.backup.manifest(store)?.head;
    let (timestamp, next_sequence) = match &plan.recovery {
        Some(recovery) => (recovery.until, recovery.next_sequence),
        None => (head.snapshot, head.next_sequence),
    };
    let all = decode_schema(plan.schema(store)?)?;
    let place = format!("in the backup {} at timestamp {timestamp}", head.id);
    let saved = number_of(&all, &database.saved_name, &place)?;
    let source = RestoreSource {
        database: database.saved_name.clone(),
        backup_id: head.id.clone(),
        timestamp,
    };
    let request = BeginDatabaseRestoreRequest {
        name: database.new_name.clone(),
        source: source.to_string(),
        rules: all.rules_of(saved).unwrap_or_default().to_vec().into(),
        next_sequence,
        level: head.level,
        accepts_other_source: false,
    };
    Ok((DatabaseId(saved), request))
}

impl Sender<'_> {
    async fn send_objects(&mut self, backup: &Listed) -> Result<(), Error> {
        let objects = &backup.manifest(self.store)?.objects;
        for (done, entry) in (0..).zip(objects) {
            let first = done * POSITIONS_OF_AN_OBJECT;
            if self.position >= first + POSITIONS_OF_AN_OBJECT {
                continue;
            }
            for (position, block) in (first + 1..).zip(blocks_of(self.store, backup, entry).await?) {
                let saved = self.saved;
                let records = blocking(move || records_of(&block.pairs()?, saved, position)).await;
                let records = records.map_err(|what| self.store.damaged(&backup.path_of(&entry.name), what))?;
                if !records.is_empty() {
                    self.send(records, position).await?;
                }
            }
            self.progress
                .advance("restoring", done + 1, objects.len() as u64, self.bytes);
        }
        Ok(())
    }

    async fn send_changes(&mut self, recovery: &Recovery, position_of: impl Fn(u64) -> u64) -> Result<(), Error> {
        for (done, name) in (1..).zip(&recovery.objects) {
            if self.position >= position_of(name.through.min(recovery.until)) {
                continue;
            }
            for batch in recovery.batches_of(self.store, *name).await? {
                let mut changes = Vec::new();
                for change in batch.iter() {
                    let change = change.map_err(|error| Error::Refused(error.to_string()))?;
                    let commit_ts = position_of(change.commit_ts);
                    // The target does not keep authors, and an earlier release would refuse them.
                    let is_wanted = DatabaseId::of(change.key) == self.saved && !key::is_author(change.key);
                    if is_wanted && commit_ts > self.position {
                        let key = &self.saved.plain(change.key);
                        RawChange {
                            commit_ts,
                            key,
                            ..change
                        }
                        .put(&mut changes);
                    }
                }
                if !changes.is_empty() {
                    self.send(changes, position_of(batch.through)).await?;
                }
            }
            self.progress
                .advance("applying changes", done, recovery.objects.len() as u64, self.bytes);
        }
        Ok(())
    }

    /// Sends all changes between the present position and another one, unless the database has them already.
    async fn send(&mut self, changes: Vec<u8>, through: u64) -> Result<(), Error> {
        if through > self.position {
            self.bytes += changes.len() as u64;
            let batch = Batch {
                from: self.position,
                through,
                changes,
                ..Batch::default()
            };
            self.position = self.calls.restore_records(self.number, batch.encode().into()).await?;
        }
        Ok(())
    }
}

/// Returns the creations of the nodes and edges of one database in a block. The other keys follow from those.
fn records_of(pairs: &[u8], database: DatabaseId, position: u64) -> Result<Vec<u8>, String> {
    let mut changes = Vec::new();
    for pair in LivePair::all_in(pairs) {
        let pair = pair.map_err(|_| "a pair cannot be read")?;
        if DatabaseId::of(pair.key) == database && (key::is_node(pair.key) || key::is_out_half(pair.key)) {
            let creation = RawChange {
                commit_ts: position,
                key: &database.plain(pair.key),
                before: None,
                after: Some(pair.value),
            };
            creation.put(&mut changes);
        }
    }
    Ok(changes)
}
