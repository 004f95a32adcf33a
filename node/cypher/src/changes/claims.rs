//! Checks the unique values that one statement has written, so that the statement fails instead of the commit.
//!
//! The commit still checks all constraints. Required properties are checked only there, because a later statement may add them.

use std::collections::BTreeSet;

use bytes::Bytes;
use kotoba_graph::id::EntityId;
use kotoba_graph::key::end_of;
use kotoba_graph::key::index::{entity_of, without_entity, without_slot};
use kotoba_graph::read::{self, Answer, Read};
use kotoba_graph::schema::{Entry, Rule, State, Violation};

use super::{Changes, Entity};
use crate::error::{ErrorKind, Result};

/// Lookups note no further values as free, because a statement may never write them.
const MAX_FREE_VALUES: usize = 4_096;

/// A new entry of a unique index.
pub struct Claim {
    rule: u32,
    entry: Entry,
}

/// At the transaction's snapshot, another entity has the value of a claim.
pub struct Taken {
    pub violation: Violation,
    /// The key of that entity's entry.
    pub stored_entry: Vec<u8>,
}

impl Claim {
    /// Returns the read whose answer [`Changes::check_claim`] needs.
    pub fn rivals(&self) -> Read {
        self.entry.rivals()
    }
}

impl Changes {
    /// Returns the claims that were made since the last call. Fails if two entities of this transaction have the same value.
    pub fn take_claims(&mut self) -> Result<Vec<Claim>> {
        let mut claims = Vec::new();
        for (id, entity) in std::mem::take(&mut self.unchecked) {
            let change = match &entity {
                Entity::Node(_) => &self.nodes[&id],
                Entity::Edge(_) => &self.edges[&id].1,
            };
            let stored = self.unique_entries(&entity, &change.stored)?;
            let stored = BTreeSet::from_iter(stored.into_iter().map(|(_, entry)| entry.key));
            for (rule, entry) in self.unique_entries(&entity, &change.current)? {
                if let Some(holder) = self.own_rival(&entry, id) {
                    return Err(ErrorKind::Constraint.error(rule.is_taken(&entry, holder).to_string()));
                }
                if !stored.contains(&entry.key) && !self.free_values.contains(without_entity(&entry.key)) {
                    claims.push(Claim { rule: rule.id, entry });
                }
            }
        }
        Ok(claims)
    }

    /// Compares a claim with the stored entries that have its value.
    pub fn check_claim(&mut self, claim: Claim, rivals: Answer) -> Result<Option<Taken>> {
        let (pairs, more) = rivals.into_pairs()?;
        for (key, _) in &pairs {
            let holder = entity_of(key).map_err(read::Error::from)?;
            // `take_claims` has compared the claim with the current values of the entities that this transaction has changed.
            let is_changed = self.nodes.contains_key(&holder) || self.edges.contains_key(&holder);
            if !is_changed && let Some(rule) = self.schema.rule(claim.rule) {
                return Ok(Some(Taken {
                    violation: rule.is_taken(&claim.entry, holder),
                    stored_entry: key.to_vec(),
                }));
            }
        }
        if pairs.is_empty() && more.is_empty() {
            self.bytes += claim.entry.key.len();
            self.free_values.insert(without_entity(&claim.entry.key).to_vec());
        }
        Ok(None)
    }

    /// Notes that a lookup has found no entry of a unique value, so that a claim of it needs no further read.
    ///
    /// The lookup must be among the reads that the commit checks.
    pub(crate) fn note_free_value(&mut self, value: &[u8]) {
        if self.free_values.len() < MAX_FREE_VALUES {
            self.free_values.insert(value.to_vec());
        }
    }

    /// Constraints that are still being built are left to the commit.
    fn unique_entries(&self, entity: &Entity, record: &Option<Bytes>) -> Result<Vec<(&Rule, Entry)>> {
        let Some(record) = record.as_ref().filter(|record| !record.is_empty()) else {
            return Ok(Vec::new());
        };
        let verdicts = self.schema.entries(&entity.key(), record)?.into_iter();
        let unique = verdicts.filter(|(rule, _)| rule.definition.kind.is_unique() && rule.state == State::Online);
        Ok(unique.filter_map(|(rule, entry)| Some((rule, entry.ok()??))).collect())
    }

    /// Finds another entity of this transaction that has the values of an entry.
    fn own_rival(&self, entry: &Entry, owner: EntityId) -> Option<EntityId> {
        let values = without_slot(without_entity(&entry.key));
        let holders = self.entries.range(values.to_vec()..end_of(values));
        holders.map(|(_, holder)| holder.id()).find(|holder| *holder != owner)
    }
}
