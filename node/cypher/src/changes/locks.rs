//! Tells the caller which keys a transaction has to lock.

use std::collections::BTreeSet;
use std::mem;

use bytes::Bytes;
use kotoba_graph::schema::Schema;
use kotoba_graph::{key, pick};

use super::{Changes, Entity, damaged};
use crate::error::Result;

impl Changes {
    /// Notes that the statement has asked for a lock on an entity.
    pub(crate) fn lock(&mut self, entity: &Entity) {
        self.explicit_locks.insert(entity.key());
    }

    /// Returns the keys of the entities on which a lock was asked for since the last call.
    pub fn take_explicit_locks(&mut self) -> Vec<Vec<u8>> {
        mem::take(&mut self.explicit_locks).into_iter().collect()
    }

    /// Returns the keys that were written since the last call. Labels and index entries are among them.
    pub fn take_written_keys(&mut self) -> Result<Vec<Vec<u8>>> {
        let mut written = Vec::new();
        for entity in mem::take(&mut self.unreported) {
            let change = match &entity {
                Entity::Node(id) => self.nodes.get_mut(id),
                Entity::Edge(edge) => self.edges.get_mut(&edge.id).map(|(_, change)| change),
            };
            let change = change.expect("no change is ever removed");
            change.is_reported = true;
            if change.is_void() {
                continue;
            }
            let before = keys_beside_record(&self.schema, &entity, &change.stored)?;
            let after = keys_beside_record(&self.schema, &entity, &change.current)?;
            written.extend(before.symmetric_difference(&after).map(|(key, _)| key.clone()));
            written.push(entity.key());
        }

        Ok(written)
    }
}

/// Each key comes with the part of its value that can change.
fn keys_beside_record(
    schema: &Schema,
    entity: &Entity,
    record: &Option<Bytes>,
) -> Result<BTreeSet<(Vec<u8>, Vec<u8>)>> {
    let Some(record) = record else {
        return Ok(BTreeSet::new());
    };
    let mut keys: BTreeSet<_> = match entity {
        Entity::Node(id) => pick::labels(record)
            .map_err(damaged)?
            .iter()
            .map(|label| (key::label(label, *id), Vec::new()))
            .collect(),
        Entity::Edge(edge) => [(edge.locator.in_half(edge.id), Vec::new())].into(),
    };
    if !record.is_empty() {
        let entries = schema.entries(&entity.key(), record)?.into_iter();
        for (_, entry) in entries {
            let Ok(Some(entry)) = entry else { continue };
            // The entry of a search index keeps its key when it changes, so its digest has to tell.
            let digest = if key::index::is_search_entry(&entry.key) {
                entry.value
            } else {
                Vec::new()
            };
            keys.insert((entry.key, digest));
        }
    }
    Ok(keys)
}
