//! Gives the partitions that have come from splits their own markers of unique indexes.
//!
//! A lookup by a unique value asks one partition. Without a copy there, it would also ask the partition that has the first slot
//! of the founding one. A copy is written under the fence of the next version, and is deleted together with its original.
//!
//! A database that has a home gets copies for all its indexes, and only in the partitions of that home.

use kotoba_graph::key::index::marker;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::schema::{Rule, Schema};
use kotoba_state::kv::Op;
use kotoba_state::meta::{LEVEL_OF_ONE_PARTITION, LayoutVersion};
use kotoba_transaction::{CommitError, MAX_TRANSACTION_BYTES, ReadFrom, Writes};

use crate::Gateway;

/// The version of the schema, its number of partitions, and the layout for which all copies were last found or written.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Copied(u64, usize, LayoutVersion);

impl Gateway {
    pub(super) async fn copy_markers(&self, schema: &Schema, copied: &mut Copied) -> Result<(), CommitError> {
        let layout = self.schemas.catalogue().layout_version();
        let due = Copied(schema.version, schema.serving_slots().len(), layout);
        if due == *copied || schema.fenced < schema.version || self.schemas.level() < LEVEL_OF_ONE_PARTITION {
            return Ok(());
        }
        let has_home = schema.options.slots != DatabaseSlots::ALL;
        for rule in &schema.rules {
            if schema.is_usable(rule) && (rule.definition.kind.is_unique() || has_home && rule.is_searched()) {
                self.copy_marker(schema, rule).await?;
            }
        }
        *copied = due;
        Ok(())
    }

    /// Writes only the copies that are missing, because a write conflicts with the transactions that have read its key.
    async fn copy_marker(&self, schema: &Schema, rule: &Rule) -> Result<(), CommitError> {
        let slots = schema.serving_slots().iter().copied();
        let new_slots = slots.filter(|slot| schema.first_slot(*slot) != *slot);
        let copies = Vec::from_iter(new_slots.map(|slot| marker(slot, rule.id)));
        if copies.is_empty() {
            return Ok(());
        }
        let snapshot = self.coordinator.take_snapshot().await?;
        let reads = copies.iter().cloned().map(|key| Read::Get { key }).collect();
        let answers = self
            .coordinator
            .read_at(snapshot, ReadFrom::Leaders, reads, MAX_TRANSACTION_BYTES)
            .await?;
        let missing = copies
            .into_iter()
            .zip(answers)
            .filter(|(_, answer)| *answer == Answer::Value(None));
        let writes = Writes {
            writes: missing.map(|(key, _)| (key, Op::Put(Vec::new()))).collect(),
            conditions: Vec::new(),
            schema_version: Some(schema.version),
            author: None,
        };
        if !writes.writes.is_empty() {
            self.coordinator.resume(snapshot, Vec::new()).commit(writes).await?;
        }
        Ok(())
    }
}
