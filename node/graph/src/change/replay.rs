//! Turns a batch of another cluster's changes into writes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::batch::{Batch, BatchError, RawChange};
use super::digest_of;
use crate::key::{self, Key};
use crate::large_values::is_stored_lean;
use crate::operation::Write;
use crate::record::{Locator, RecordRef};
use crate::{read, sound};

/// What all changes of one record come to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NetChange<'a> {
    before: Option<[u8; 32]>,
    after: Option<&'a [u8]>,
}

#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    #[error(transparent)]
    Batch(#[from] BatchError),
    #[error("a change is damaged: {0}")]
    Damaged(#[from] read::Error),
    #[error("{0} is not in the state that its next change expects")]
    Differs(String),
}

/// Checks the changes above a timestamp, and combines them by their keys.
pub fn net_changes(batch: &Batch, after: u64) -> Result<BTreeMap<&[u8], NetChange<'_>>, ReplayError> {
    let (mut net, mut last_ts) = (BTreeMap::<_, NetChange>::new(), batch.from.saturating_add(1));
    for change in batch.iter() {
        let change: RawChange = change?;
        // A follower and a restored cluster have streams of their own.
        if key::is_author(change.key) {
            continue;
        }
        let is_record = key::is_node(change.key) || key::is_out_half(change.key);
        if !is_record || Key::decode(change.key).is_err() || !(last_ts..=batch.through).contains(&change.commit_ts) {
            return Err(BatchError::Malformed.into());
        }
        last_ts = change.commit_ts;
        if change.commit_ts <= after {
            continue;
        }
        if change.after.is_some_and(is_stored_lean) {
            return Err(BatchError::Malformed.into());
        }
        change
            .after
            .map(|record| sound::check(change.key, record))
            .transpose()?;
        let RawChange { before, after, .. } = change;
        match net.entry(change.key) {
            Entry::Vacant(first) => drop(first.insert(NetChange { before, after })),
            Entry::Occupied(mut earlier) if cid_of(change.key, earlier.get().after)? == before => {
                earlier.get_mut().after = after
            }
            Entry::Occupied(_) => return Err(differs(change.key)),
        }
    }
    Ok(net)
}

impl NetChange<'_> {
    /// Adds the write of the record, and those of the keys that follow from it. Index entries are not among them.
    pub fn add_writes(
        &self,
        key: &[u8],
        stored: Option<&[u8]>,
        writes: &mut BTreeMap<Vec<u8>, Write>,
    ) -> Result<(), ReplayError> {
        if cid_of(key, stored)? != self.before {
            return Err(differs(key));
        }
        let (before, after) = (derived(key, stored)?, derived(key, self.after)?);
        let gone = before.keys().filter(|key| !after.contains_key(*key));
        writes.extend(gone.map(|key| (key.clone(), Write::Delete)));
        let added = after.into_iter().filter(|(key, _)| !before.contains_key(key));
        writes.extend(added.map(|(key, value)| (key, Write::Put(value))));
        let write = match (stored, self.after) {
            (None, None) => return Ok(()),
            (None, Some(record)) => Write::Create(record.to_vec()),
            (Some(_), Some(record)) => Write::Put(record.to_vec()),
            (Some(_), None) => Write::Delete,
        };
        writes.insert(key.to_vec(), write);
        Ok(())
    }
}

/// Returns the pairs that follow from a record.
fn derived(key: &[u8], record: Option<&[u8]>) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, read::Error> {
    let Some(record) = record else {
        return Ok(BTreeMap::new());
    };
    Ok(match Key::decode(key)? {
        Key::Node(id) => {
            let record = RecordRef::of_node(record).map_err(|error| read::Error::record(key, error))?;
            let labels = record.labels.into_iter();
            labels.map(|label| (key::label(label, id), Vec::new())).collect()
        }
        Key::Out {
            source,
            edge_type,
            target,
            edge,
        } => {
            let locator = Locator {
                edge_type,
                source,
                target,
            };
            BTreeMap::from([
                (locator.in_half(edge), Vec::new()),
                (key::locator(edge), locator.encode()),
            ])
        }
        Key::Locator(_) | Key::In { .. } | Key::Label { .. } | Key::Receipt { .. } => BTreeMap::new(),
    })
}

fn cid_of(key: &[u8], record: Option<&[u8]>) -> Result<Option<[u8; 32]>, read::Error> {
    digest_of(key, record).map_err(|error| read::Error::record(key, error))
}

fn differs(key: &[u8]) -> ReplayError {
    ReplayError::Differs(match Key::decode(key) {
        Ok(Key::Node(id)) => format!("node {}", id.to_short()),
        Ok(Key::Out { edge, .. }) => format!("relationship {}", edge.to_short()),
        Ok(_) | Err(_) => key::printable(key),
    })
}
