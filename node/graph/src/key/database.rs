//! The database of a key. Databases other than the default one need format level 3.
//!
//! Statements and queries use *plain* keys, which name no database. The *stored* form of a key has the byte `D` and the number of
//! the database between its slot and its kind. In the default database the two forms are the same.
//!
//! Two kinds of keys are stored without this prefix. The [rules](super::index::RULES) describe the whole cluster. A fence has the
//! number of its database in the upper half of its version, so commits and splits treat the fences of all databases alike.

use std::borrow::Cow;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::index::{self, RULES};
use super::{HEAD_BYTES, SlotRange, end_of, node_inline, out_halves_everywhere};
use crate::id::EntityId;
use crate::read::{Answer, Read, SlotScan};

const MARK: u8 = b'D';
const SLOT_BYTES: usize = 2;
const PREFIX_BYTES: usize = 1 + size_of::<u32>();
/// In a fence, the upper half of the version begins here.
const VERSION_POSITION: usize = SLOT_BYTES + 2;

/// The number of a database. It is never used again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DatabaseId(pub u32);

/// Takes what follows the slot in a stored key. Returns its database, and the kind with the fields.
#[inline]
pub fn split_suffix(suffix: &[u8]) -> (DatabaseId, &[u8]) {
    match suffix.split_first_chunk::<PREFIX_BYTES>() {
        Some((&[MARK, ref number @ ..], rest)) if *number != [0; 4] => (DatabaseId(u32::from_be_bytes(*number)), rest),
        _ => (DatabaseId::DEFAULT, suffix),
    }
}

/// Returns the kind and the fields of a key in either form.
#[inline]
pub fn from_kind(key: &[u8]) -> &[u8] {
    split_suffix(index::without_slot(key)).1
}

impl DatabaseId {
    pub const DEFAULT: DatabaseId = DatabaseId(0);
    /// No database gets this number, so it has no keys.
    pub const EMPTY: DatabaseId = DatabaseId(u32::MAX);

    /// Returns the database of a stored key that is not a fence.
    pub fn of(key: &[u8]) -> Self {
        split_suffix(index::without_slot(key)).0
    }

    #[inline]
    pub fn is_default(self) -> bool {
        self == DatabaseId::DEFAULT
    }

    /// Returns the bytes that follow the slot. They are used only outside the default database.
    #[inline]
    pub fn prefix(self) -> [u8; PREFIX_BYTES] {
        let [a, b, c, d] = self.0.to_be_bytes();
        [MARK, a, b, c, d]
    }

    /// Returns the stored key that says that this database was dropped. Each partition has one in its first slot.
    pub fn tombstone(self, slot: u16) -> Vec<u8> {
        self.stored(index::fence(slot, 0))
    }

    /// Returns the stored form of a plain key, or of the beginning of one.
    pub fn stored(self, mut key: Vec<u8>) -> Vec<u8> {
        if self.is_default() || key == RULES {
            return key;
        }
        match key.get(VERSION_POSITION..).map(<[u8]>::len) {
            Some(8) if index::is_fence(&key) => key[VERSION_POSITION..][..4].copy_from_slice(&self.0.to_be_bytes()),
            _ => self.insert_prefix(&mut key, 0),
        }
        key
    }

    /// Gives its stored form to the key of a node or a half that begins at a position of a buffer.
    #[inline]
    pub fn insert_prefix(self, buffer: &mut Vec<u8>, start: usize) {
        if !self.is_default() {
            let position = buffer.len().min(start + SLOT_BYTES);
            let end = buffer.len();
            buffer.extend_from_slice(&self.prefix());
            buffer.copy_within(position..end, position + PREFIX_BYTES);
            buffer[position..][..PREFIX_BYTES].copy_from_slice(&self.prefix());
        }
    }

    /// Returns the stored key of a node outside the default database. Its fixed length keeps a scan from copying each key.
    #[inline]
    pub fn node_key(self, id: EntityId) -> [u8; HEAD_BYTES + PREFIX_BYTES] {
        let plain = node_inline(id);
        let mut key = [0; HEAD_BYTES + PREFIX_BYTES];
        key[..SLOT_BYTES].copy_from_slice(&plain[..SLOT_BYTES]);
        key[SLOT_BYTES..][..PREFIX_BYTES].copy_from_slice(&self.prefix());
        key[SLOT_BYTES + PREFIX_BYTES..].copy_from_slice(&plain[SLOT_BYTES..]);
        key
    }

    /// Returns the plain form of a stored key of this database. Any other key is returned as it is.
    pub fn plain(self, key: &[u8]) -> Cow<'_, [u8]> {
        if self.is_default() || DatabaseId::of(key) != self {
            return Cow::Borrowed(key);
        }
        Cow::Owned([&key[..SLOT_BYTES], from_kind(key)].concat())
    }

    /// Returns the stored form of a range. An empty upper bound stands for the end of the database.
    pub fn stored_range(self, range: SlotRange) -> SlotRange {
        if self.is_default() {
            return range;
        }
        let prefixed = |suffix: &[u8]| [&self.prefix(), suffix].concat();
        SlotRange {
            suffix_from: prefixed(&range.suffix_from),
            suffix_to: match range.suffix_to.is_empty() {
                true => end_of(&self.prefix()),
                false => prefixed(&range.suffix_to),
            },
        }
    }

    /// Returns the stored ranges that hold all keys of a database other than the default one.
    ///
    /// The entries of plain indexes have a range of their own, because they do not lie in the partition of their slot.
    ///
    /// A deletion must follow the order of the ranges and of their keys, so that no record outlasts its large values. Those of a
    /// relationship are in its locator, which sorts before its record.
    pub fn all_keys(self) -> [SlotRange; 3] {
        let range = |from: &[u8], to: &[u8]| SlotRange {
            suffix_from: from.to_vec(),
            suffix_to: to.to_vec(),
        };
        [
            out_halves_everywhere(),
            range(&[], &[]),
            range(&[index::PROPERTY], &[index::PROPERTY + 1]),
        ]
        .map(|range| self.stored_range(range))
    }

    pub fn stored_read(self, read: Read) -> Read {
        map_read(read, &|key| self.stored(key), &|range| self.stored_range(range))
    }

    pub fn plain_read(self, read: Read) -> Read {
        let plain_range = |range: SlotRange| SlotRange {
            suffix_from: split_suffix(&range.suffix_from).1.to_vec(),
            suffix_to: split_suffix(&range.suffix_to).1.to_vec(),
        };
        map_read(read, &|key| self.plain(&key).into_owned(), &plain_range)
    }

    /// Gives their plain form to the keys in an answer. `has_keys` is [`Read::is_answered_by_keys`] of its read.
    pub fn make_plain(self, answer: &mut Answer, has_keys: bool) {
        let Answer::Pairs { pairs, more } = answer else {
            return;
        };
        *more = more.drain(..).map(|read| self.plain_read(read)).collect();
        if has_keys {
            pairs.retain(|(key, _)| DatabaseId::of(key) == self);
            // The keys of a page share one allocation.
            let mut all = Vec::with_capacity(pairs.iter().map(|(key, _)| key.len()).sum());
            for (key, _) in pairs.iter() {
                all.extend_from_slice(&key[..SLOT_BYTES]);
                all.extend_from_slice(from_kind(key));
            }
            let mut all = Bytes::from(all);
            for (key, _) in pairs {
                *key = all.split_to(key.len() - PREFIX_BYTES);
            }
        }
    }
}

fn map_read(read: Read, key: &dyn Fn(Vec<u8>) -> Vec<u8>, range: &dyn Fn(SlotRange) -> SlotRange) -> Read {
    let slots = |scan: SlotScan| SlotScan {
        range: range(scan.range),
        after: scan.after.map(key),
        ..scan
    };
    match read {
        Read::Get { key: own } => Read::Get { key: key(own) },
        Read::Scan {
            from,
            to,
            limit,
            keys_only,
        } => Read::Scan {
            from: key(from),
            to: key(to),
            limit,
            keys_only,
        },
        Read::ScanBack { from, to, limit } => Read::ScanBack {
            from: key(from),
            to: key(to),
            limit,
        },
        Read::Ends { of, limit } => Read::Ends { of: key(of), limit },
        Read::ScanSlots(scan) => Read::ScanSlots(slots(scan)),
        Read::Count(scan) => Read::Count(slots(scan)),
        Read::Search { entries, question } => Read::Search {
            entries: slots(entries),
            question,
        },
        Read::IncidentNodes { scan, question } => Read::IncidentNodes {
            scan: slots(scan),
            question,
        },
        Read::Within { first, last, scan } => Read::Within {
            first,
            last,
            scan: Box::new(map_read(*scan, key, range)),
        },
    }
}
