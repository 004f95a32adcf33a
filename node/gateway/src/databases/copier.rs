//! Copies the records of databases into their hidden copies, on the member that leads the meta group.
//!
//! The source is read in *chunks* of slots, first its nodes and then its relationships. Each page is one transaction, which also
//! writes the position. A new leader reads the chunk of that position again, and leaves out the records that the copy has.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use kotoba_graph::change::{Batch, RawChange};
use kotoba_graph::id::Slot;
use kotoba_graph::key;
use kotoba_graph::large_values::unseparated;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::{Pair, Read, SlotScan};
use kotoba_state::meta::{AccessChange, Actions, Catalogue, Command, DatabasePhase, Hold, Privileges, RoleChange};
use kotoba_transaction::{LocalViews, ReadError, ReadFrom};
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::copy::Origin;
use super::relocation::relocate;
use crate::Gateway;
use crate::admission::on_own_thread;
use crate::failure::{Failure, code};

const LOOK_EVERY: Duration = Duration::from_millis(500);
const SLOTS_OF_A_CHUNK: u16 = 64;
const CHUNKS_OF_NODES: u64 = 64;
const CHUNKS: u64 = 2 * CHUNKS_OF_NODES;
/// A position has the number of its chunk above these bits, which count the pages.
const PAGE_BITS: u32 = 32;
const PAGE_RECORDS: usize = 2_048;
const PAGE_BYTES: usize = 512 << 10;
/// One hold keeps the oldest snapshot of all copies. It outlasts a change of the leader.
const HOLD: &str = "(copies)";
const HOLD_MS: u64 = 10 * 60 * 1_000;

/// How far this member has got with one copy.
struct Progress {
    position: u64,
    chunk: u64,
    scans: Vec<Read>,
    /// The copy may have some records of this chunk already.
    is_resumed: bool,
}

impl Gateway {
    /// Never returns. The copies take turns, one page at a time.
    pub(crate) async fn copy_databases(self: &Arc<Self>) {
        let mut all = BTreeMap::new();
        let mut said = String::new();
        loop {
            let catalogue = self.schemas.catalogue();
            let is_leader = self.schemas.meta().is_leader();
            let origins = if is_leader {
                origins(&catalogue)
            } else {
                BTreeMap::new()
            };
            all.retain(|number, _| origins.contains_key(number));
            let mut stepped = if is_leader {
                self.hold_snapshots(&catalogue, &origins).await
            } else {
                Ok(())
            };
            for (number, origin) in &origins {
                let outcome = self.step_copy(*number, *origin, &mut all).await;
                if outcome.is_err() {
                    all.remove(number);
                }
                stepped = stepped.and(outcome);
            }
            if let Err(failure) = stepped
                && std::mem::replace(&mut said, failure.message) != said
            {
                warn!(error = said, "the copy of a database waits");
            }
            if all.is_empty() {
                let revision = catalogue.databases.counters.revision;
                let has_changed = |now: &Catalogue| now.databases.counters.revision != revision;
                self.schemas.wait_for(Instant::now() + LOOK_EVERY, has_changed).await;
            }
        }
    }

    async fn hold_snapshots(&self, catalogue: &Catalogue, origins: &BTreeMap<u32, Origin>) -> Result<(), Failure> {
        let meta = self.schemas.meta();
        let now_ms = meta.now_ms();
        let oldest = origins.values().map(|origin| origin.snapshot).min();
        let backup = HOLD.to_owned();
        let command = match (oldest, catalogue.holds.get(HOLD)) {
            (None, None) => return Ok(()),
            (None, Some(_)) => Command::Release { backup },
            (Some(snapshot), Some(held)) if held.snapshot == snapshot && held.until_ms > now_ms + HOLD_MS / 2 => {
                return Ok(());
            }
            (Some(snapshot), _) => {
                let until_ms = now_ms + HOLD_MS;
                let hold = Hold { snapshot, until_ms };
                Command::Hold { backup, hold, now_ms }
            }
        };
        let committed = meta.propose_and_follow(&command, self.request_timeout).await;
        committed
            .map(drop)
            .map_err(|error| Failure::new(code::UNAVAILABLE, error))
    }

    /// Copies one page, or ends the copy.
    async fn step_copy(
        self: &Arc<Self>,
        number: u32,
        origin: Origin,
        all: &mut BTreeMap<u32, Progress>,
    ) -> Result<(), Failure> {
        let target = self.other_database(number)?;
        let progress = match all.entry(number) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                target.await_indexes(None, self.request_timeout).await?;
                let position = target.applied().await?.through;
                let chunk = position >> PAGE_BITS;
                entry.insert(Progress {
                    position,
                    chunk,
                    scans: scan_of(chunk),
                    is_resumed: true,
                })
            }
        };
        let began = Instant::now();
        let Some(scan) = progress.scans.pop() else {
            return self.finish_copy(&target, origin, progress).await;
        };
        let (mut records, more, source_slots) = match self.read_page_of(origin, scan).await {
            Err(cause @ (ReadError::Dropped | ReadError::TooOld | ReadError::Lost(_))) => {
                warn!(name = &*target.name, %cause, "a copy is dropped, because its source cannot be read any more");
                return self.drop_numbered_database(number).await;
            }
            page => page?,
        };
        if source_slots != target.slots() {
            let relocated = records.into_iter().map(|record| relocate(record, target.slots()));
            records = match relocated.collect() {
                Ok(records) => records,
                // A longer id can make a record of the largest size too large.
                Err(Failure { message, .. }) => {
                    warn!(
                        name = &*target.name,
                        cause = message,
                        "a copy is dropped, because a record cannot get a new id"
                    );
                    return self.drop_numbered_database(number).await;
                }
            };
        }
        if progress.is_resumed {
            records = target.missing_records(records).await?;
        }
        if !records.is_empty() {
            let through = (progress.position + 1).max(progress.chunk << PAGE_BITS);
            on_own_thread(target.add_records(progress.position, through, records)).await?;
            progress.position = through;
            // A copy takes at most half of the time of the log that it shares with the clients.
            sleep(began.elapsed()).await;
        }
        progress.scans.extend(more);
        if progress.scans.is_empty() {
            progress.chunk += 1;
            progress.scans = scan_of(progress.chunk);
            progress.is_resumed = false;
        }
        Ok(())
    }

    /// Returns some records, the scans for the rest, and the slots of the source.
    async fn read_page_of(
        &self,
        origin: Origin,
        scan: Read,
    ) -> Result<(Vec<Pair>, Vec<Read>, DatabaseSlots), ReadError> {
        let source = match origin.number {
            0 => self.coordinator.clone(),
            number => self.other_database(number)?.coordinator.clone(),
        };
        let mut views = LocalViews::new(origin.snapshot, ReadFrom::Leaders);
        let mut step = source.read_step(&mut views, vec![scan], PAGE_BYTES, false).await?;
        if let Some(lost) = step.lost.pop() {
            return Err(ReadError::Lost(lost));
        }
        let answer = step
            .answers
            .pop()
            .ok_or_else(|| ReadError::Broken("a read has no answer".to_owned()))?;
        let (records, more) = answer
            .into_pairs()
            .map_err(|error| ReadError::Broken(error.to_string()))?;
        Ok((records, more, source.slots()))
    }

    /// Returns those of the records that this database does not have.
    async fn missing_records(&self, records: Vec<Pair>) -> Result<Vec<Pair>, Failure> {
        let snapshot = self.coordinator.take_snapshot().await?;
        let keys = Vec::from_iter(records.iter().map(|(key, _)| &key[..]));
        let stored = self.read_records(snapshot, &keys).await?;
        let missing = records.into_iter().zip(stored).filter(|(_, stored)| stored.is_none());
        Ok(missing.map(|(record, _)| record).collect())
    }

    async fn add_records(self: Arc<Self>, from: u64, through: u64, records: Vec<Pair>) -> Result<(), Failure> {
        let mut batch = Batch {
            from,
            through,
            ..Batch::default()
        };
        for (key, record) in records {
            let record = unseparated(record.into());
            let creation = RawChange {
                commit_ts: through,
                key: &key,
                before: None,
                after: Some(&record),
            };
            creation.put(&mut batch.changes);
        }
        self.apply_page_of_copy(&batch).await
    }

    /// Gives the copy the denials of its source, and opens it for clients.
    async fn finish_copy(&self, target: &Arc<Gateway>, origin: Origin, progress: &mut Progress) -> Result<(), Failure> {
        let number = target.database().0;
        let end = CHUNKS << PAGE_BITS;
        if progress.position < end {
            target.clone().add_records(progress.position, end, Vec::new()).await?;
            progress.position = end;
        }
        let catalogue = self.refresh_catalogue().await?;
        let source = match catalogue.databases.get(origin.number) {
            Some(row) => row.name.as_str(),
            None if origin.number == self.database().0 => &self.name,
            None => return self.drop_numbered_database(number).await,
        };
        self.copy_denials(source, &target.name).await?;
        self.finish_database_restore(number, end).await?;
        info!(name = &*target.name, source, "a database is copied");
        Ok(())
    }

    /// Denies in one database what is denied in another. The source need not exist, because its denials outlast it.
    pub async fn copy_denials(&self, source: &str, target: &str) -> Result<(), Failure> {
        let denials = copied_denials(&*self.refresh_catalogue().await?, source, target);
        if denials.is_empty() {
            return Ok(());
        }
        self.propose(Command::ChangeAccess(AccessChange::All(denials))).await
    }
}

/// Returns the unfinished copies that can take records, by their numbers.
fn origins(catalogue: &Catalogue) -> BTreeMap<u32, Origin> {
    let ready = catalogue
        .databases
        .existing()
        .filter(|(_, row)| row.phase == DatabasePhase::Ready);
    let origins = ready.filter_map(|(number, row)| Some((number, Origin::parse(row.restore.as_ref()?)?)));
    origins.collect()
}

/// Returns no scan after the last chunk.
fn scan_of(chunk: u64) -> Vec<Read> {
    let range = match chunk {
        ..CHUNKS_OF_NODES => key::nodes_everywhere(),
        CHUNKS_OF_NODES..CHUNKS => key::out_halves_everywhere(),
        CHUNKS.. => return Vec::new(),
    };
    let first = (chunk % CHUNKS_OF_NODES) as u16 * SLOTS_OF_A_CHUNK;
    let slot = |number| Slot::new(number).expect("the chunks cover the slots exactly");
    vec![Read::ScanSlots(SlotScan {
        first: slot(first),
        last: slot(first + SLOTS_OF_A_CHUNK - 1),
        ..SlotScan::everywhere(range, PAGE_RECORDS, false)
    })]
}

fn copied_denials(catalogue: &Catalogue, source: &str, target: &str) -> Vec<AccessChange> {
    let mut changes = Vec::new();
    for (role, of_role) in &catalogue.access.roles.roles {
        let denied = of_role
            .get(source)
            .map_or(Actions::NONE, |privileges| privileges.denied);
        if denied != Actions::NONE {
            changes.push(AccessChange::Role(RoleChange::SetPrivileges {
                roles: vec![role.clone()],
                databases: vec![target.to_owned()],
                added: Privileges {
                    granted: Actions::NONE,
                    denied,
                },
                removed: Privileges::default(),
            }));
        }
    }
    changes
}
