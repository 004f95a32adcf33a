//! Names the extracts that sum up many keys, and says which of them a write outdates.
//!
//! A count is kept for each slot, and for each region of 256 slots. After a write, a reader loads one slot, and adds up one region.

use kotoba_state::store::Scope;
use smallvec::SmallVec;

/// The slots of a region have the same first byte.
pub const SLOTS_OF_A_REGION: u16 = 256;
/// The slot and the kind of a key.
const GROUP_BYTES: usize = 3;
/// A half has its type behind these and its node.
const HEAD_BYTES: usize = GROUP_BYTES + 8;

/// A subject in [`Scope::Summary`].
pub type SummarySubject = SmallVec<[u8; 32]>;

/// Returns the subject of the counts of all keys that have the slot and the kind of this one.
pub fn counts_of_slot(key: &[u8]) -> SummarySubject {
    SmallVec::from_slice(&key[..GROUP_BYTES])
}

/// Returns the subject of the counts of all keys that have the region and the kind of this one.
pub fn counts_of_region(key: &[u8]) -> SummarySubject {
    SmallVec::from_slice(&[key[0], key[2]])
}

/// Takes the prefix of a list of halves. Returns the subject of the lengths of all lists with its slot, direction and type.
pub fn degrees_of_slot(list: &[u8]) -> SummarySubject {
    let mut subject = counts_of_slot(list);
    subject.extend_from_slice(list.get(HEAD_BYTES..).unwrap_or_default());
    subject
}

/// Gives the subject of every summary that covers a key.
pub(crate) fn for_each_subject(key: &[u8], mut visit: impl FnMut(&[u8])) {
    if matches!(key.get(2), Some(b'N' | b'L' | b'O')) {
        visit(&counts_of_slot(key));
        visit(&counts_of_region(key));
    }
    if matches!(key.get(2), Some(b'O' | b'I'))
        && let Some(list) = Scope::WithoutLastTwoIds
            .subject_of(key)
            .filter(|list| list.len() > HEAD_BYTES)
    {
        visit(&degrees_of_slot(list));
    }
}
