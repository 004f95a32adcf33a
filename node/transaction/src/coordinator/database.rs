//! Keeps a coordinator inside its database. Keys get their stored form on the way to the partitions, and lose it on the way back.
//!
//! A drop writes a tombstone into every partition, in one transaction. A commit requires that its primary has none. The first
//! round of reads at a snapshot also reads one tombstone. So a member whose catalogue lags never serves a dropped database, and no
//! reader sees one that is partly deleted.
//!
//! A database that has a home reads and locks only in the partitions of that home. So a commit must not write a record elsewhere.

use std::sync::atomic::Ordering::Relaxed;

use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Condition, ConditionKind, Op};
use kotoba_state::placement::Layout;

use super::local_reads::Step;
use super::read::Routed;
use super::{CommitError, Coordinator, LocalViews, ReadError, ReadFrom, Writes};

/// The value of a tombstone is empty.
const TOMBSTONE_BYTES: usize = 1 << 10;

impl Coordinator {
    /// Returns the coordinator of another database on the same member. It reads all slots, which is correct for any database.
    pub fn in_database(&self, database: DatabaseId) -> Self {
        Coordinator {
            database,
            slots: DatabaseSlots::ALL,
            common: self.common.clone(),
        }
    }

    /// Confines this coordinator to the slots of its database.
    pub fn with_slots(self, slots: DatabaseSlots) -> Self {
        Coordinator { slots, ..self }
    }

    pub fn slots(&self) -> DatabaseSlots {
        self.slots
    }

    /// Returns the partitions in which the database has slots, in the order of their slots.
    pub fn own_partitions(&self) -> Vec<PartitionId> {
        let (first, last) = self.slots.bounds();
        self.partitions.layout().within(first.number(), last.number()).collect()
    }

    /// Refuses a record or a unique entry outside the database's slots, because no scan would find it.
    pub(super) fn check_slots(&self, writes: &Writes) -> Result<(), CommitError> {
        if self.slots == DatabaseSlots::ALL {
            return Ok(());
        }
        let is_outside = |key: &[u8]| !key::slot_of(key).is_ok_and(|slot| self.slots.contains(slot));
        // A client can ask for a relationship from an id at which no node can exist.
        let required = writes
            .conditions
            .iter()
            .filter(|condition| condition.kind == ConditionKind::Exists);
        let mut required = required.map(|condition| &condition.key);
        if let Some(node) = required.find(|key| key::is_node(key) && is_outside(key)) {
            return Err(CommitError::ConditionFailed(node.clone()));
        }
        let mut stored = writes
            .writes
            .iter()
            .filter(|(_, op)| **op != Op::Delete)
            .map(|(key, _)| key);
        match stored.find(|key| is_outside(key) && (key::is_record(key) || key::index::is_unique_entry(key))) {
            None => Ok(()),
            Some(key) => Err(CommitError::Broken(format!(
                "the key {} lies outside the slots of its database",
                key::printable(key)
            ))),
        }
    }

    pub fn database(&self) -> DatabaseId {
        self.database
    }

    /// Fails if the database was dropped at a snapshot. Reads at a snapshot check this by themselves.
    pub async fn check_exists(&self, snapshot: Timestamp) -> Result<(), ReadError> {
        if !self.database.is_default() {
            self.read_at(snapshot, ReadFrom::Leaders, Vec::new(), TOMBSTONE_BYTES)
                .await?;
        }
        Ok(())
    }

    pub(super) fn stored_writes(&self, writes: Writes) -> Writes {
        let database = self.database;
        if database.is_default() {
            return writes;
        }
        let stored = |condition: Condition| Condition {
            key: database.stored(condition.key),
            ..condition
        };
        Writes {
            writes: writes
                .writes
                .into_iter()
                .map(|(key, op)| (database.stored(key), op))
                .collect(),
            conditions: writes.conditions.into_iter().map(stored).collect(),
            ..writes
        }
    }

    /// Does the same as [`Coordinator::read_most`] outside the default database.
    pub(super) async fn read_in_database(
        &self,
        views: &mut LocalViews,
        reads: Vec<Read>,
        max_bytes: usize,
        may_block: bool,
    ) -> Result<Step, ReadError> {
        let database = self.database;
        let have_keys = Vec::from_iter(reads.iter().map(Read::is_answered_by_keys));
        let reads = reads.into_iter().map(|read| database.stored_read(read)).collect();
        let reads_tombstone = !views.exists.load(Relaxed);
        let mut step = self
            .read_stored(views, reads, reads_tombstone, max_bytes, may_block)
            .await?;
        if reads_tombstone {
            let mut tombstone = step.answers.pop();
            if take_out(&mut step.left, have_keys.len()) {
                let alone = self.read_stored(views, Vec::new(), true, TOMBSTONE_BYTES, may_block);
                tombstone = alone.await?.answers.pop();
            }
            if tombstone != Some(Answer::Value(None)) {
                return Err(ReadError::Dropped);
            }
            views.exists.store(true, Relaxed);
        }
        for (answer, has_keys) in step.answers.iter_mut().zip(have_keys) {
            database.make_plain(answer, has_keys);
        }
        for reads in step.left.values_mut() {
            *reads = reads
                .drain(..)
                .map(|(position, read)| (position, database.plain_read(read)))
                .collect();
        }
        Ok(step)
    }

    /// Adds the read of a tombstone. It goes first to a partition that is asked anyway, and so needs no message of its own.
    pub(super) fn route_tombstone(&self, layout: &Layout, position: usize, routed: &mut Routed) {
        let first_own = || layout.partition_of(self.slots.bounds().0.number());
        let partition = routed.keys().next().copied().unwrap_or_else(first_own);
        let key = self.database.tombstone(layout.slots_of(partition).0);
        routed
            .entry(partition)
            .or_default()
            .insert(0, (position, Read::Get { key }));
    }
}

/// Removes the read with this position from those that are unanswered. Returns whether it was among them.
fn take_out(left: &mut Routed, position: usize) -> bool {
    let is_left = left.values().flatten().any(|(own, _)| *own == position);
    left.retain(|_, reads| {
        reads.retain(|(own, _)| *own != position);
        !reads.is_empty()
    });
    is_left
}
