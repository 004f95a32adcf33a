//! Takes databases from phase to phase, on the member that leads the meta group.
//!
//! Every step can be repeated, and a tombstone stops those that come late. A new leader therefore continues from
//! the phase in the catalogue.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_graph::key::DatabaseId;
use kotoba_graph::key::index::{RULES, fence};
use kotoba_graph::read::{Read, SlotScan};
use kotoba_graph::schema::Schema;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Key, Op};
use kotoba_state::meta::{
    Catalogue, ClusterSchema, Database, DatabaseCommand, DatabasePhase, DatabaseSchema, LEVEL_OF_PURGES,
};
use kotoba_transaction::{CommitError, LocalViews, ReadFrom, Writes};
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use crate::Gateway;
use crate::failure::{Failure, code};

/// A member looks so often whether it has become the leader.
const LOOK_EVERY: Duration = Duration::from_millis(500);
const RETRY_AFTER: Duration = Duration::from_millis(200);
/// One transaction deletes so many keys of a partition, and keys of so many bytes in all.
const PAGE_KEYS: usize = 1_024;
const PAGE_BYTES: usize = 512 << 10;

/// The scans that remain for each database whose keys are being deleted. A new leader begins them again.
type Deletions = BTreeMap<u32, Vec<Read>>;

impl Gateway {
    /// Never returns.
    pub(crate) async fn manage_databases(&self) {
        let (mut deletions, mut said, mut closed_at) = (Deletions::new(), String::new(), 0);
        loop {
            let catalogue = self.schemas.catalogue();
            let revision = catalogue.databases.counters.revision;
            if std::mem::replace(&mut closed_at, revision) != revision {
                self.close_dropped_databases();
            }
            self.release_projections();
            match self.step_databases(&catalogue, &mut deletions).await {
                Ok(()) if !deletions.is_empty() => {}
                Ok(()) => {
                    let has_changed = |now: &Catalogue| now.databases.counters.revision != revision;
                    self.schemas.wait_for(Instant::now() + LOOK_EVERY, has_changed).await;
                }
                Err(failure) => {
                    deletions.clear();
                    if std::mem::replace(&mut said, failure.message) != said {
                        warn!(error = said, "the work on databases waits");
                    }
                    sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    /// Clients wait for the first two phases, so only one page is deleted between them.
    async fn step_databases(&self, catalogue: &Catalogue, deletions: &mut Deletions) -> Result<(), Failure> {
        let rows = &catalogue.databases.rows;
        let is_leader = self.schemas.meta().is_leader();
        deletions.retain(|number, _| is_leader && rows.contains_key(number));
        if !is_leader {
            return Ok(());
        }
        for (number, row) in rows {
            match row.phase {
                DatabasePhase::Recording => self.record_database(*number, row).await?,
                DatabasePhase::Dropping => self.write_tombstones(*number).await?,
                DatabasePhase::Ready | DatabasePhase::Deleting | DatabasePhase::Purging(_) => {}
            }
        }
        let Some((&number, row)) = rows.iter().find(|(_, row)| row.phase == DatabasePhase::Deleting) else {
            return self.forget_purged_databases(catalogue).await;
        };
        let scans = deletions.entry(number).or_insert_with(|| scans_of(number, PAGE_KEYS));
        match self.delete_page(scans).await {
            Err(failure) if failure.code == code::DISK_FULL && catalogue.level >= LEVEL_OF_PURGES => {
                deletions.remove(&number);
                self.begin_purge(number, row).await
            }
            Ok(()) if scans.is_empty() => {
                deletions.remove(&number);
                self.forget_database(number, row).await
            }
            outcome => outcome,
        }
    }

    /// Leaves the keys to the leaders of the partitions, which can remove them without room on the disks.
    async fn begin_purge(&self, number: u32, row: &Database) -> Result<(), Failure> {
        let floor = self.coordinator.take_snapshot().await?;
        self.note_step(DatabaseCommand::Purge { number, floor }).await?;
        warn!(
            name = row.name,
            "the disks are full, so a dropped database will be purged, and the history of all databases ends here"
        );
        Ok(())
    }

    async fn forget_purged_databases(&self, catalogue: &Catalogue) -> Result<(), Failure> {
        for (number, row) in &catalogue.databases.rows {
            if matches!(row.phase, DatabasePhase::Purging(_)) && !self.has_keys(*number).await? {
                self.forget_database(*number, row).await?;
            }
        }
        Ok(())
    }

    async fn has_keys(&self, number: u32) -> Result<bool, Failure> {
        let mut scans = scans_of(number, 1);
        while !scans.is_empty() {
            let (_, keys) = self.read_page(&mut scans).await?;
            if !keys.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn forget_database(&self, number: u32, row: &Database) -> Result<(), Failure> {
        self.note_step(DatabaseCommand::Forget { number }).await?;
        info!(name = row.name, "the data of a dropped database are deleted");
        Ok(())
    }

    /// Fails unless every partition would take a tombstone now. Otherwise a drop could hide its database and get no further.
    ///
    /// The trial deletes the tombstones of a database that never has any.
    pub(super) async fn try_tombstones(&self) -> Result<(), Failure> {
        let schema = self.schemas.get()?.newest;
        let tombstones = schema
            .first_slots()
            .map(|slot| DatabaseId::EMPTY.tombstone(slot.number()));
        let deletions = tombstones.map(|key| (key, Op::Delete)).collect();
        let snapshot = self.coordinator.take_snapshot().await?;
        let (code, error) = match self.commit_in(DatabaseId::DEFAULT, snapshot, deletions, None).await {
            // Only the trial of another drop writes these keys.
            Ok(()) | Err(CommitError::Conflict(_)) => return Ok(()),
            Err(error @ CommitError::DiskFull(_)) => (code::DISK_FULL, error),
            Err(error) => (code::UNAVAILABLE, error),
        };
        let message = format!("the database was not dropped, because a partition takes no writes: {error}");
        Err(Failure::new(code, message))
    }

    async fn record_database(&self, number: u32, row: &Database) -> Result<(), Failure> {
        let schema = Schema::decode(&row.schema.bytes, &[]).map_err(broken)?;
        let is_hidden = row.restore.is_some();
        let record = |all: &mut ClusterSchema| {
            let listed = all.databases.entry(number).or_insert_with(|| DatabaseSchema {
                name: row.name.clone(),
                rules: schema.for_followers().encode(),
                is_hidden,
            });
            listed.is_hidden &= is_hidden;
        };
        match self
            .commit_with_rules(number, BTreeMap::new(), Some(schema.version), record)
            .await
        {
            Err(failure) if failure.code == code::DATABASE_NOT_FOUND => Ok(()),
            Err(failure) => Err(failure),
            Ok(()) => {
                self.note_step(DatabaseCommand::NoteRecorded { number, is_hidden })
                    .await
            }
        }
    }

    /// The commit timestamp is the moment of the drop, for readers and writers as well as for followers and recoveries.
    async fn write_tombstones(&self, number: u32) -> Result<(), Failure> {
        let schema = self.schemas.get()?.newest;
        // The fence of version 0 is the plain form of a tombstone.
        let tombstones = schema
            .first_slots()
            .map(|slot| (fence(slot.number(), 0), Op::Put(Vec::new())));
        let forget = |all: &mut ClusterSchema| drop(all.databases.remove(&number));
        self.commit_with_rules(number, tombstones.collect(), None, forget)
            .await?;
        self.note_step(DatabaseCommand::NoteTombstones { number }).await
    }

    /// Commits some writes of a database together with a change of the history of the schema.
    async fn commit_with_rules(
        &self,
        number: u32,
        mut writes: BTreeMap<Key, Op>,
        schema_version: Option<u64>,
        change: impl FnOnce(&mut ClusterSchema),
    ) -> Result<(), Failure> {
        let _turn = self.rules_turn.lock().await;
        let snapshot = self.coordinator.take_snapshot().await?;
        let unknown = || Failure::new(code::OUTDATED, "the history of the schema has not begun yet");
        let before = self.rules_at(snapshot).await?.ok_or_else(unknown)?;
        let mut all = ClusterSchema::decode(&before).map_err(broken)?;
        change(&mut all);
        all.last_number = all.last_number.max(number);
        writes.extend(
            Some(all.encode())
                .filter(|after| *after != before)
                .map(|after| (RULES.to_vec(), Op::Put(after))),
        );
        Ok(self
            .commit_in(DatabaseId(number), snapshot, writes, schema_version)
            .await?)
    }

    async fn delete_page(&self, scans: &mut Vec<Read>) -> Result<(), Failure> {
        let (snapshot, keys) = self.read_page(scans).await?;
        let deletions = keys.into_iter().map(|key| (key, Op::Delete)).collect();
        Ok(self.commit_in(DatabaseId::DEFAULT, snapshot, deletions, None).await?)
    }

    /// Takes one step of the scans. They have stored keys, which the coordinator of the default database passes on as they are.
    async fn read_page(&self, scans: &mut Vec<Read>) -> Result<(Timestamp, Vec<Key>), Failure> {
        let snapshot = self.coordinator.take_snapshot().await?;
        let (mut views, scan) = (
            LocalViews::new(snapshot, ReadFrom::Leaders),
            Vec::from_iter(scans.pop()),
        );
        let step = self.coordinator.read_step(&mut views, scan, PAGE_BYTES, false).await?;
        drop(views);
        let mut keys = Vec::new();
        for answer in step.answers {
            let (pairs, more) = answer.into_pairs().map_err(broken)?;
            keys.extend(pairs.into_iter().map(|(key, _)| key.to_vec()));
            scans.extend(more);
        }
        Ok((snapshot, keys))
    }

    async fn commit_in(
        &self,
        database: DatabaseId,
        snapshot: Timestamp,
        writes: BTreeMap<Key, Op>,
        schema_version: Option<u64>,
    ) -> Result<(), CommitError> {
        if !writes.is_empty() {
            let writes = Writes {
                writes,
                conditions: Vec::new(),
                schema_version,
                author: None,
            };
            self.coordinator
                .in_database(database)
                .resume(snapshot, Vec::new())
                .commit(writes)
                .await?;
        }
        Ok(())
    }

    async fn note_step(&self, command: DatabaseCommand) -> Result<(), Failure> {
        self.change_databases(command)
            .await?
            .map_err(|reason| Failure::new(code::OUTDATED, reason))
    }
}

/// Returns the scans that find all keys of a database, so many of a partition at a time. The last one is due first.
fn scans_of(number: u32, page_keys: usize) -> Vec<Read> {
    let scan = |range| Read::ScanSlots(SlotScan::everywhere(range, page_keys, true));
    DatabaseId(number).all_keys().into_iter().rev().map(scan).collect()
}

fn broken(error: impl ToString) -> Failure {
    Failure::new(code::BROKEN, error)
}
