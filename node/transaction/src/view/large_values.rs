//! Joins lean records with their [large values](kotoba_graph::large_values), so that an answer has whole records.
//!
//! A record whose value is missing stays lean. Its reader then counts it as damaged, and asks another copy.

use bytes::Bytes;
use kotoba_graph::large_values::{LeanRecord, bare_locator, is_lean_at};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, MetIntent, ReadAt, read_at};
use kotoba_state::store::{Read as View, StoreError};

/// Returns the value of a key as an answer has it: a record is whole, and a locator has no large values.
///
/// `read` gives the value of a stored key at the snapshot of the record.
#[inline]
pub fn joined(
    key: &[u8],
    value: Bytes,
    mut read: impl FnMut(&[u8]) -> Result<Option<Bytes>, StoreError>,
) -> Result<Bytes, StoreError> {
    if !is_lean_at(key, &value) {
        return Ok(bare_locator(key, &value).map_or(value, Bytes::from));
    }
    let Ok(record) = LeanRecord::of(&value) else {
        return Ok(value);
    };
    let mut values = Vec::with_capacity(record.references.len());
    for key in record.value_keys(key) {
        values.extend(read(&key)?);
    }
    Ok(record.join(&values).map_or_else(|_| value.clone(), Bytes::from))
}

/// Does the same without the node cache. The result is of no use if this has added an intent to `blocked`.
pub fn joined_at(
    view: &dyn View,
    (key, value): (&[u8], Bytes),
    snapshot: Timestamp,
    known: &Known,
    blocked: &mut Vec<MetIntent>,
) -> Result<Bytes, StoreError> {
    joined(key, value, |key| match read_at(view, key, snapshot, known)? {
        ReadAt::Value { value, .. } => Ok(value),
        ReadAt::Blocked(intent) => {
            blocked.push(intent);
            Ok(None)
        }
    })
}
