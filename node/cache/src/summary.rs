//! Names the extracts that sum up many keys, and says which of them a write outdates.
//!
//! A count is kept for each slot, and for each region of 256 slots. After a write, a reader loads one slot, and adds up one region.

use kotoba_state::kv::{SLOT_BYTES, kind_of, kind_position};
use kotoba_state::store::Scope;
use smallvec::SmallVec;

/// The slots of a region have the same first byte.
pub const SLOTS_OF_A_REGION: u16 = 256;
/// Outside the default database, the subject of a region begins with this byte. No slot does.
const REGION_MARK: u8 = 0xfe;
/// This tells the columns of a slot from its counts. No type of an edge is written so.
const COLUMNS_MARK: u8 = 0xff;

/// A subject in [`Scope::Summary`].
pub type SummarySubject = SmallVec<[u8; 32]>;

/// Returns the subject of the counts of all keys that have the slot, the database and the kind of this one.
pub fn counts_of_slot(key: &[u8]) -> SummarySubject {
    SmallVec::from_slice(&key[..=kind_position(key)])
}

/// Returns the subject of the counts of all keys that have the region, the database and the kind of this one.
pub fn counts_of_region(key: &[u8]) -> SummarySubject {
    if kind_position(key) == SLOT_BYTES {
        return SmallVec::from_slice(&[key[0], key[SLOT_BYTES]]);
    }
    let mut subject = counts_of_slot(key);
    subject[..SLOT_BYTES].copy_from_slice(&[REGION_MARK, key[0]]);
    subject
}

/// Returns the subject of the columns that come from all keys that have the slot, the database and the kind of this one.
pub fn columns_of_slot(key: &[u8]) -> SummarySubject {
    let mut subject = counts_of_slot(key);
    subject.push(COLUMNS_MARK);
    subject
}

/// Returns the position of the type in a half. It follows the kind and the node.
fn type_position(half: &[u8]) -> usize {
    kind_position(half) + 1 + size_of::<u64>()
}

/// Takes the prefix of a list of halves. Returns the subject of the lengths of all lists with its slot, direction and type.
pub fn degrees_of_slot(list: &[u8]) -> SummarySubject {
    let mut subject = counts_of_slot(list);
    subject.extend_from_slice(list.get(type_position(list)..).unwrap_or_default());
    subject
}

/// Gives the subject of every summary that covers a key.
pub(crate) fn for_each_subject(key: &[u8], mut visit: impl FnMut(&[u8])) {
    if matches!(kind_of(key), Some(b'N' | b'L' | b'O')) {
        visit(&counts_of_slot(key));
        visit(&counts_of_region(key));
    }
    if matches!(kind_of(key), Some(b'N' | b'O' | b'I')) {
        visit(&columns_of_slot(key));
    }
    if matches!(kind_of(key), Some(b'O' | b'I'))
        && let Some(list) = Scope::WithoutLastTwoIds
            .subject_of(key)
            .filter(|list| list.len() > type_position(list))
    {
        visit(&degrees_of_slot(list));
    }
}
