//! Caches what readers derive from all keys with one prefix, such as a node's neighbours, until one of those keys is written.
//! It stands above all layers: a hit reads nothing else.
//!
//! Which keys were written is known by their heads ([`head_of`]), and of these by their hashes: where two share one, what is
//! kept of the one is taken out anew when the other is written. A prefix of [`GROUP_BYTES`] has a table of its own.
//! An extract was made at a step, and is good for readers at
//! another one, earlier or later, where nothing has been written since the earlier of the two.

use std::hash::BuildHasher;
use std::iter::repeat_with;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use foldhash::fast::RandomState;
use kotoba_state::kv::{HEAD_BYTES, head_of};
use kotoba_state::store::Extract;

use super::memtable::Step;
use super::two_generation_cache::TwoGenerationCache;
use crate::lock::lock;

/// Heads that are told apart, about.
const HEADS: usize = 4_096;
/// In the graph the slot and the kind, whose keys are counted together.
const GROUP_BYTES: usize = 3;
/// What an extract takes besides its bytes and its key: places in the map and in the heap; an estimate.
const OVERHEAD_BYTES: usize = 160;
/// The part of the room that one may take: it would drive out as many others.
const LARGEST_PART: usize = 8;

/// The extracts of one state.
pub struct AdjacencyCache {
    hasher: RandomState,
    /// The last step that wrote a key with such a head.
    written: Box<[AtomicU64]>,
    /// The same for groups.
    groups_written: Box<[AtomicU64]>,
    /// By the beginning of all keys that they are of, each with the step at which it was made.
    known: Mutex<TwoGenerationCache<(Extract, Step)>>,
    max_bytes: usize,
}

impl AdjacencyCache {
    /// Keeps about so many bytes.
    pub fn new(bytes: usize) -> Self {
        AdjacencyCache {
            hasher: RandomState::default(),
            written: repeat_with(AtomicU64::default).take(HEADS).collect(),
            groups_written: repeat_with(AtomicU64::default).take(HEADS).collect(),
            known: Mutex::new(TwoGenerationCache::new(bytes)),
            max_bytes: bytes / LARGEST_PART,
        }
    }

    /// Notes that a step is about to write a key; it is not published yet.
    pub fn note_written(&self, place: &[u8], step: Step) {
        if let Some(head) = head_of(place) {
            for written in [&head[..], &head[..GROUP_BYTES]].map(|prefix| self.written_with(prefix)) {
                written.inspect(|written| written.store(step, Ordering::Release));
            }
        }
    }

    pub fn get(&self, prefix: &[u8], step: Step) -> Option<Extract> {
        let written = self.written_with(prefix)?;
        let (extract, made) = lock(&self.known).read(prefix, Clone::clone)?;
        (written.load(Ordering::Acquire) <= made.min(step)).then_some(extract)
    }

    /// Keeps what was made of the state as of a step.
    pub fn put(&self, prefix: &[u8], extract: Extract, made: Step) {
        let bytes = OVERHEAD_BYTES + prefix.len() + extract.bytes.len();
        let is_new = |written: &AtomicU64| written.load(Ordering::Acquire) <= made;
        if bytes <= self.max_bytes && self.written_with(prefix).is_some_and(is_new) {
            lock(&self.known).put(prefix, (extract, made), bytes);
        }
    }

    /// None of a prefix that is neither a group nor has a head.
    fn written_with(&self, prefix: &[u8]) -> Option<&AtomicU64> {
        let (table, name) = match prefix.len() {
            GROUP_BYTES => (&self.groups_written, prefix),
            _ => (&self.written, prefix.get(..HEAD_BYTES)?),
        };
        Some(&table[self.hasher.hash_one(name) as usize % HEADS])
    }
}

#[cfg(test)]
mod tests {
    use kotoba_state::ids::Timestamp;

    use super::*;

    fn prefix(number: u8) -> Vec<u8> {
        vec![number; HEAD_BYTES + 2]
    }

    fn extract(byte: u8) -> Extract {
        Extract {
            bytes: vec![byte].into(),
            since: Timestamp(1),
        }
    }

    /// As the key-value store of a partition places an intent.
    fn place(number: u8) -> Vec<u8> {
        let place = [vec![3], prefix(number), vec![9]].concat();
        assert_eq!(head_of(&place), Some([number; HEAD_BYTES]));
        place
    }

    #[test]
    fn an_extract_is_good_at_all_steps_between_two_that_write_there() {
        let adjacency = AdjacencyCache::new(1 << 20);
        adjacency.note_written(&place(1), 3);
        adjacency.put(&prefix(1), extract(1), 5);
        let known = |step| adjacency.get(&prefix(1), step).map(|extract| extract.bytes[0]);
        assert_eq!([2, 3, 5, 9].map(known), [None, Some(1), Some(1), Some(1)]);
        adjacency.note_written(&place(1), 10);
        assert_eq!(
            [5, 9, 10].map(known),
            [None; 3],
            "whether it was good before is forgotten"
        );
        adjacency.put(&prefix(1), extract(2), 9);
        assert_eq!(known(9), None, "made before what was written");
        adjacency.put(&prefix(1), extract(2), 10);
        assert_eq!([9, 10].map(known), [None, Some(2)]);
    }

    #[test]
    fn an_extract_of_a_group_ends_with_any_write_in_the_group() {
        let (adjacency, group) = (AdjacencyCache::new(1 << 20), [1; GROUP_BYTES]);
        adjacency.put(&group, extract(1), 5);
        assert_eq!(adjacency.get(&group, 9), Some(extract(1)));
        adjacency.note_written(&[&[3], &group[..], &[7; HEAD_BYTES]].concat(), 10);
        assert_eq!(adjacency.get(&group, 10), None);
    }

    #[test]
    fn one_that_would_drive_out_many_is_not_kept() {
        let adjacency = AdjacencyCache::new(8_000);
        for (number, bytes, is_kept) in [(1, 500, true), (2, 1_000, false)] {
            let since = Timestamp(1);
            let bytes = vec![0; bytes].into();
            adjacency.put(&prefix(number), Extract { bytes, since }, 1);
            assert_eq!(adjacency.get(&prefix(number), 1).is_some(), is_kept);
        }
    }

    #[test]
    fn what_is_too_short_to_have_a_head_is_not_kept() {
        let adjacency = AdjacencyCache::new(1 << 20);
        let short = [1; HEAD_BYTES - 1];
        adjacency.put(&short, extract(1), 1);
        assert_eq!(adjacency.get(&short, 1), None);
    }
}
