//! Restores one database of a backup into a running cluster, under a name that is free there.
//!
//! The records go to a hidden database in batches of changes. Each batch ends at a position, which the database stores with it. The
//! blocks of the backup have the first positions, and the timestamps of the archive the later ones. Any process can thus resume a
//! restore, and no record is lost or written twice.

use kotoba_graph::change::{Batch, RawChange};
use kotoba_graph::key::{self, DatabaseId};
use kotoba_proto::KotobaCluster;
use kotoba_proto::cluster::DatabaseCalls;
use kotoba_proto::v1::BeginDatabaseRestoreRequest;
use kotoba_state::kv::LivePair;

use crate::archive::Recovery;
use crate::databases::{decode_schema, number_of};
use crate::listing::choose_to_restore;
use crate::verify::blocks_of;
use crate::{Choice, Error, Listed, Progress, Store, Target, blocking};

/// An object has fewer blocks.
const POSITIONS_OF_AN_OBJECT: u64 = 1 << 24;

/// Both names are normal ones.
pub struct DatabaseChoice {
    /// The name in the backup.
    pub saved_name: String,
    pub new_name: String,
    /// The archived changes up to here are applied too.
    pub target: Option<Target>,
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
    let mut backup = choose_to_restore(store, choice, progress).await?;
    let mut recovery = None;
    if let Some(target) = database.target {
        let cluster_id = backup.head().map_or(&backup.cluster_id, |head| &head.cluster_id);
        let planned = Recovery::plan(store, cluster_id, choice.backup.as_deref(), target, progress).await?;
        backup = recovery.insert(planned).backup.clone();
    }
    let manifest = backup.manifest(store)?;
    manifest.remarks.iter().for_each(|remark| progress.remark(remark));
    let (head, name) = (&manifest.head, &database.saved_name);
    let (until, schema, next_sequence) = match &recovery {
        Some(recovery) => (recovery.until, &recovery.schema, recovery.next_sequence),
        None => (head.snapshot, &head.schema, head.next_sequence),
    };
    let place = format!("in the backup {} at timestamp {until}", head.id);
    if let Some(only) = head.database.as_ref().filter(|only| *only != name) {
        return Err(Error::Refused(format!(
            "the backup {} holds only the database {only}",
            head.id
        )));
    }
    let all = decode_schema(schema)?;
    let saved = number_of(&all, name, &place)?;

    let calls = DatabaseCalls(cluster.clone());
    let source = format!("the database {name} {place}");
    progress.remark(&format!("restoring {source}"));
    let request = BeginDatabaseRestoreRequest {
        name: database.new_name.clone(),
        source,
        rules: all.rules_of(saved).unwrap_or_default().to_vec().into(),
        next_sequence,
        level: head.level,
    };
    let begun = calls.begin_restore(request).await?;
    if begun.position > 0 {
        progress.remark("resuming a restore that has begun before");
    }
    let mut sender = Sender {
        calls,
        store,
        progress,
        saved: DatabaseId(saved),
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
            "these roles can read {}: {}; the denials for {} do not apply to it",
            database.new_name,
            readers.join(", "),
            database.saved_name
        ));
    }
    Ok(backup)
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
