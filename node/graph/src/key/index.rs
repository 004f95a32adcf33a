//! The keys of indexes, from format level 1 on. [`super::Key`] does not know them: none stands for a part of the graph.
//!
//! | kind | slot | fields | value |
//! |---|---|---|---|
//! | `P` entry | the first of the founding partition of its entity | index, values, entity | empty; of an edge its locator |
//! | `U` entry of a unique index | by the hash of its values | the same | the same |
//! | `X` entry of a search index, from format level 2 on | that of its entity | index, entity | a digest of the indexed values; of an edge also its locator |
//! | `S` marker: the index is complete | the first of each founding partition; from format level 3 on, a unique index gets a copy in the first of each other partition | 0, index | empty |
//! | `S` fence: no writer with an older schema commits here | the first of each partition | 1, version | empty |
//! | `S` rules, from format level 3 on | 0 | 2 | the databases, indexes and constraints that are in force |

use super::database::{from_kind, split_suffix};
use super::{Error, ID_BYTES, SlotRange, end_of, kind_of, take_id};
use crate::id::{EntityId, Slot};
use crate::value::Value;

pub(super) const PROPERTY: u8 = b'P';
pub(super) const UNIQUE: u8 = b'U';
pub const SEARCH: u8 = b'X';
pub(super) const SCHEMA: u8 = b'S';

/// The versions of this key are the history of the schema.
pub const RULES: [u8; 4] = [0, 0, SCHEMA, 2];

/// The bytes of a longer value are cut here, and a hash of them all follows.
const VALUE_BYTES: usize = 512;
const HASH_BYTES: usize = 16;

/// What some entries of one index begin with, behind their slot.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Prefix(Vec<u8>);

impl Prefix {
    /// Of all its entries.
    pub fn of(index: u32, is_unique: bool) -> Self {
        let kind = if is_unique { UNIQUE } else { PROPERTY };
        Prefix([&[kind][..], &index.to_be_bytes()].concat())
    }

    /// Returns the prefix of all entries of a vector or full-text index.
    pub fn of_search(index: u32) -> Self {
        Prefix([&[SEARCH][..], &index.to_be_bytes()].concat())
    }

    /// Of those whose next property has this value.
    pub fn and(mut self, value: &Value) -> Self {
        let start = self.0.len();
        value.put_ordered(&mut self.0);
        if self.0.len() > start + VALUE_BYTES {
            let hash = blake3::hash(&self.0[start..]);
            self.0.truncate(start + VALUE_BYTES);
            self.0.extend(&hash.as_bytes()[..HASH_BYTES]);
        }
        self
    }

    /// The entries whose next value begins with these ordered bytes; of long values some more.
    pub fn range(&self, beginning: &[u8]) -> SlotRange {
        let suffix_from = [&self.0, &beginning[..beginning.len().min(VALUE_BYTES)]].concat();
        SlotRange {
            suffix_to: end_of(&suffix_from),
            suffix_from,
        }
    }

    /// Where a unique entry with all these values lies.
    pub fn hashed_slot(&self) -> Slot {
        let [high, low, ..] = *blake3::hash(&self.0).as_bytes();
        Slot::new(u16::from_be_bytes([high, low]) >> 4).expect("twelve bits are a slot")
    }

    pub fn entry(&self, slot: Slot, entity: EntityId) -> Vec<u8> {
        [
            &slot.number().to_be_bytes()[..],
            &self.0,
            &entity.number().to_be_bytes(),
        ]
        .concat()
    }
}

pub fn entity_of(entry: &[u8]) -> Result<EntityId, Error> {
    take_id(&mut entry.last_chunk::<ID_BYTES>().ok_or(Error::Malformed)?.as_slice())
}

/// What the entries with the same values in the same slot begin with.
pub fn without_entity(entry: &[u8]) -> &[u8] {
    &entry[..entry.len().saturating_sub(ID_BYTES)]
}

/// Returns the beginning of an entry that sorts as its values do. It ends before the hash of any truncated value.
pub fn ordered_part(entry: &[u8]) -> &[u8] {
    let values = without_entity(entry);
    &values[..values.len().min(VALUE_BYTES)]
}

/// An entry as a [`SlotRange`] has it.
pub fn without_slot(entry: &[u8]) -> &[u8] {
    entry.get(2..).unwrap_or_default()
}

/// Returns whether a key, or the beginning of a range, is of the kind `P`. Such an entry lies in the partition of its entity,
/// which after a split need not be the partition of the slot in its key.
pub fn follows_its_entity(key: &[u8]) -> bool {
    kind_of(key) == Some(PROPERTY)
}

/// Returns the slot that decides which partition has a key, given the slots of the founding partition of the key's own slot.
pub fn home_slot(key: &[u8], founding_slots: impl FnOnce(u16) -> (u16, u16)) -> u16 {
    let slot = u16::from_be_bytes([0, 1].map(|at| key.get(at).copied().unwrap_or(0)));
    if !follows_its_entity(key) {
        return slot;
    }
    // An entry under a wrong slot stays there, so that a repair finds it.
    let (first, last) = founding_slots(slot);
    let of_entity = entity_of(key).ok().map(|entity| entity.slot().number());
    of_entity.filter(|own| (first..=last).contains(own)).unwrap_or(slot)
}

/// Does the same as [`follows_its_entity`] for a range in many slots.
pub fn follow_their_entities(suffix_from: &[u8]) -> bool {
    split_suffix(suffix_from).1.first() == Some(&PROPERTY)
}

/// Returns whether a key or a prefix lies among the entries of unique indexes.
pub fn is_unique_entry(key: &[u8]) -> bool {
    kind_of(key) == Some(UNIQUE)
}

pub fn is_search_entry(key: &[u8]) -> bool {
    kind_of(key) == Some(SEARCH)
}

pub fn is_fence(key: &[u8]) -> bool {
    without_slot(key).starts_with(&[SCHEMA, 1])
}

/// Returns the index whose marker a key is.
pub fn index_of_marker(key: &[u8]) -> Option<u32> {
    let index = from_kind(key).strip_prefix(&[SCHEMA, 0])?;
    Some(u32::from_be_bytes(index.try_into().ok()?))
}

pub fn marker(slot: Slot, index: u32) -> Vec<u8> {
    [&slot.number().to_be_bytes()[..], &[SCHEMA, 0], &index.to_be_bytes()].concat()
}

/// Returns the bounds of the markers of all indexes in a slot. The upper bound is not included.
pub fn marker_range(slot: u16) -> (Vec<u8>, Vec<u8>) {
    let bound = |kind: u8| [&slot.to_be_bytes()[..], &[SCHEMA, kind]].concat();
    (bound(0), bound(1))
}

pub fn fence(slot: u16, version: u64) -> Vec<u8> {
    [&slot.to_be_bytes()[..], &[SCHEMA, 1], &version.to_be_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::printable;

    #[test]
    fn the_form_is_frozen() {
        let (slot, prefix) = (Slot::new(256).unwrap(), Prefix::of(7, true).and(&"a".into()));
        let long = Prefix::of(7, false).and(&Value::String("x".repeat(600)));
        let keys = [
            prefix.entry(slot, EntityId::for_node_in(slot, 9)),
            marker(slot, 7),
            fence(256, 3),
            long.0[515..].to_vec(),
        ];
        assert_eq!(
            (
                keys.map(|key| printable(&key)).join(" ").as_str(),
                prefix.hashed_slot().number()
            ),
            (
                "010055000000070a6100010800000000000009 0100530000000007 010053010000000000000003 7878ea785e4c0d1e98bab12c09d30fe17918",
                3363
            )
        );
    }
}
