//! Converts the records that were stored with [large values](kotoba_graph::large_values) in them, before format level 4.
//!
//! The meta leader reads all records of each database once. A key of the database holds the progress. No backup has that key, so
//! the records are read again after a restore or a first load.

use std::time::Duration;

use kotoba_graph::id::{SLOTS, Slot};
use kotoba_graph::key::{self, SEPARATED_SLOTS};
use kotoba_graph::large_values::is_worth_separating;
use kotoba_graph::operation::{Mutation, Write};
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_graph::record::Format;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::DatabasePhase;
use kotoba_transaction::{CommitError, LocalViews, ReadFrom};
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use crate::Gateway;
use crate::operations::{Commit, to_write};

/// The first look comes late too, because a member that has just started needs its processors.
const LOOK_EVERY: Duration = Duration::from_secs(600);
/// The progress is stored after so many slots.
const SLOTS_AT_ONCE: u16 = 64;
const PAGE_RECORDS: usize = 1_024;
const PAGE_BYTES: usize = 1 << 20;
/// After each page, the job rests so many times as long as it has worked.
const REST_FACTOR: u32 = 4;
/// A writer that causes a conflict converts the record itself, so a page rarely meets several.
const MAX_CONFLICTS: usize = 8;

impl Gateway {
    /// Never returns.
    pub(crate) async fn separate_in_background(&self) {
        loop {
            sleep(LOOK_EVERY).await;
            if let Err(error) = self.separate_large_values().await {
                warn!(%error, "the conversion of records with large values waits");
            }
        }
    }

    /// Converts what is left in all databases, if this member leads the meta group.
    pub async fn separate_large_values(&self) -> Result<(), CommitError> {
        self.separate_in_database().await?;
        let catalogue = self.schemas.catalogue();
        for (number, row) in catalogue.databases.existing() {
            if row.phase == DatabasePhase::Ready && self.may_separate() {
                match self.other_database(number)?.separate_in_database().await {
                    Ok(()) | Err(CommitError::Dropped) => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(())
    }

    fn may_separate(&self) -> bool {
        let is_open = self.closed_because().is_none() && self.check_writable().is_ok();
        self.schemas.meta().is_leader() && self.schemas.record_format() == Format::Lean && is_open
    }

    async fn separate_in_database(&self) -> Result<(), CommitError> {
        if !self.may_separate() {
            return Ok(());
        }
        let (key, mut converted) = (SEPARATED_SLOTS.to_vec(), 0);
        let (_, stored) = self.read_newest(Read::Get { key: key.clone() }).await?;
        let stored = stored.into_value().map_err(broken)?;
        let mut next = stored
            .and_then(|bytes| bytes.first_chunk().copied())
            .map_or(0, u16::from_be_bytes);
        // Nothing is written into a graph without nodes, because it may still receive a backup.
        let mut has_nodes = next > 0;
        while let Some(first) = Slot::new(next).filter(|_| self.may_separate()) {
            next = SLOTS.min(next + SLOTS_AT_ONCE);
            let last = Slot::new(next - 1).unwrap_or(Slot::LAST);
            let (read, written) = self.separate_in_slots(first, last).await?;
            converted += written;
            has_nodes |= read > 0;
            if has_nodes {
                let progress = (key.clone(), Write::Put(next.to_be_bytes().to_vec()));
                self.commit_converted(self.coordinator.take_snapshot().await?, vec![progress])
                    .await?;
            }
        }
        if converted > 0 {
            info!(records = converted, "large values are now stored beside their records");
        }
        Ok(())
    }

    /// Returns the number of records that were read, and of those that were converted.
    async fn separate_in_slots(&self, first: Slot, last: Slot) -> Result<(usize, usize), CommitError> {
        let scan_of = |range| {
            Read::ScanSlots(SlotScan {
                first,
                last,
                ..SlotScan::everywhere(range, PAGE_RECORDS, false)
            })
        };
        let mut scans = vec![scan_of(key::out_halves_everywhere()), scan_of(key::nodes_everywhere())];
        let (mut read, mut converted, mut conflicts) = (0, 0, 0);
        while let Some(scan) = scans.pop() {
            let began = Instant::now();
            let (snapshot, answer) = self.read_newest(scan.clone()).await?;
            let (records, more) = answer.into_pairs().map_err(broken)?;
            let large = records.iter().filter(|(key, record)| is_worth_separating(key, record));
            let writes = Vec::from_iter(large.map(|(key, record): &Pair| (key.to_vec(), Write::Put(record.to_vec()))));
            let count = writes.len();
            match self.commit_converted(snapshot, writes).await {
                Ok(()) => {
                    (read, converted, conflicts) = (read + records.len(), converted + count, 0);
                    scans.extend(more);
                }
                Err(CommitError::Conflict(_) | CommitError::Locked) if conflicts < MAX_CONFLICTS => {
                    conflicts += 1;
                    scans.push(scan);
                }
                Err(error) => return Err(error),
            }
            sleep(REST_FACTOR * began.elapsed()).await;
        }
        Ok((read, converted))
    }

    async fn read_newest(&self, read: Read) -> Result<(Timestamp, Answer), CommitError> {
        let snapshot = self.coordinator.take_snapshot().await?;
        let mut views = LocalViews::new(snapshot, ReadFrom::Leaders);
        let mut step = self
            .coordinator
            .read_step(&mut views, vec![read], PAGE_BYTES, false)
            .await?;
        let answer = step.answers.pop().ok_or_else(|| broken("a read has no answer"))?;
        Ok((snapshot, answer))
    }

    /// The commit conflicts with every write of these keys since the snapshot. It changes no content, and so no index entry.
    async fn commit_converted(&self, snapshot: Timestamp, writes: Vec<(Vec<u8>, Write)>) -> Result<(), CommitError> {
        if writes.is_empty() {
            return Ok(());
        }
        let mutation = Mutation {
            writes: writes.into_iter().collect(),
            ..Mutation::default()
        };
        let commit = Commit {
            slot: None,
            place: None,
            schema_version: self.schemas.get()?.for_writers.version,
            format: Format::Lean,
        };
        let (writes, ..) = to_write(mutation, commit).map_err(broken)?;
        self.coordinator.resume(snapshot, Vec::new()).commit(writes).await?;
        Ok(())
    }
}

fn broken(error: impl std::fmt::Display) -> CommitError {
    CommitError::Broken(error.to_string())
}
