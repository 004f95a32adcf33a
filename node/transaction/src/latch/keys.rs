//! A compact copy of the keys that are latched at one moment. A reader uses it to find the reads that have to wait at the leader.
//!
//! The copy may contain keys that are not latched, but it never lacks one. Members send it to each other from format level 3 on.

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_state::kv::{Key, SLOT_BYTES, Span, slot_end, slot_key, slot_of};
use serde::{Deserialize, Serialize};

/// A commit with more keys is described by their slots and kinds.
const MAX_KEYS_OF_A_COMMIT: usize = 64;
/// A commit is also described in that way if it would bring the keys of all commits above this number.
const MAX_KEYS: usize = 512;
/// This is enough for the id of a node, and for the first 25 bytes of an indexed value.
const BEGINNING_BYTES: usize = 32;

/// The first bytes of a key. A larger key never has a smaller beginning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Beginning(u128, u128);

/// This has one bit for each slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct SlotSet(Vec<u64>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatchedKeys {
    /// Invariant: these are in ascending order.
    beginnings: Vec<Beginning>,
    /// All keys of a kind count as latched in these slots. The kind is the byte that follows the slot.
    slots_by_kind: BTreeMap<u8, SlotSet>,
}

/// Keeps the copy up to date while commits take and release their latches.
#[derive(Debug, Default)]
pub(super) struct LatchedCommits {
    /// The keys of each commit, by the number of its acquisition.
    commits: BTreeMap<u64, LatchedKeys>,
    /// The beginnings of all commits, in ascending order. They are kept sorted, because nearly every reader needs a new copy.
    beginnings: Vec<Beginning>,
    /// This is made for the first reader after a change.
    copy: Option<Arc<LatchedKeys>>,
}

impl LatchedCommits {
    pub fn add(&mut self, acquisition: u64, keys: &[Key]) {
        let mut commit = LatchedKeys::default();
        let beginnings = keys.iter().map(|key| Beginning::of(key, 0));
        if keys.len() <= MAX_KEYS_OF_A_COMMIT && self.beginnings.len() + keys.len() <= MAX_KEYS {
            commit.beginnings.extend(beginnings);
        } else {
            commit.add_slots_of(beginnings);
        }
        for beginning in &commit.beginnings {
            let position = self.beginnings.partition_point(|other| other < beginning);
            self.beginnings.insert(position, *beginning);
        }
        self.commits.insert(acquisition, commit);
        self.copy = None;
    }

    pub fn remove(&mut self, acquisition: u64) {
        for beginning in self.commits.remove(&acquisition).unwrap_or_default().beginnings {
            // Several keys can have the same beginning, so only one is removed.
            if let Ok(position) = self.beginnings.binary_search(&beginning) {
                self.beginnings.remove(position);
            }
        }
        self.copy = None;
    }

    pub fn keys(&mut self) -> Arc<LatchedKeys> {
        let copy = self.copy.get_or_insert_with(|| {
            let mut slots_by_kind = BTreeMap::<u8, SlotSet>::new();
            for (kind, slots) in self.commits.values().flat_map(|commit| &commit.slots_by_kind) {
                slots_by_kind.entry(*kind).or_default().add_all(slots);
            }
            Arc::new(LatchedKeys {
                beginnings: self.beginnings.clone(),
                slots_by_kind,
            })
        });
        copy.clone()
    }
}

impl LatchedKeys {
    fn add_slots_of(&mut self, beginnings: impl Iterator<Item = Beginning>) {
        for (slot, kind) in beginnings.map(Beginning::slot_and_kind) {
            self.slots_by_kind.entry(kind).or_default().add(slot);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.beginnings.is_empty() && self.slots_by_kind.is_empty()
    }

    /// Returns whether a key with this prefix may be latched.
    #[inline]
    pub(crate) fn overlaps_prefix(&self, prefix: &[u8]) -> bool {
        !self.is_empty() && self.has_between(Beginning::of(prefix, 0), Beginning::of(prefix, u8::MAX))
    }

    /// Returns whether a key of this span may be latched.
    pub(crate) fn overlaps(&self, span: &Span) -> bool {
        let overlaps_range = |from: &[u8], to: &[u8]| self.has_between(Beginning::of(from, 0), Beginning::of(to, 0));
        match span {
            Span::Key(key) => overlaps_range(key, key),
            Span::Range { from, to } => overlaps_range(from, to),
            Span::Slots {
                first,
                last,
                suffix_from,
                suffix_to,
            } => self
                .slots()
                .filter(|slot| (first..=last).contains(&slot))
                .any(|slot| overlaps_range(&slot_key(slot, suffix_from), &slot_end(slot, suffix_to))),
        }
    }

    /// Both bounds are included.
    fn has_between(&self, low: Beginning, high: Beginning) -> bool {
        let next = self.beginnings.partition_point(|beginning| *beginning < low);
        if self.beginnings.get(next).is_some_and(|beginning| *beginning <= high) {
            return true;
        }
        let (low, high) = (low.slot_and_kind(), high.slot_and_kind());
        self.slots_by_kind.iter().any(|(kind, slots)| {
            (low.0..=high.0).any(|slot| slots.contains(slot) && (low..=high).contains(&(slot, *kind)))
        })
    }

    /// Returns the slots that have a latched key. A slot can come more than once.
    fn slots(&self) -> impl Iterator<Item = u16> {
        let of_beginnings = self.beginnings.iter().map(|beginning| beginning.slot_and_kind().0);
        of_beginnings.chain(self.slots_by_kind.values().flat_map(SlotSet::iter))
    }
}

impl Beginning {
    /// A short key is filled up with the byte `padding`.
    #[inline]
    fn of(key: &[u8], padding: u8) -> Self {
        let mut halves = [[padding; BEGINNING_BYTES / 2]; 2];
        let length = key.len().min(BEGINNING_BYTES);
        halves.as_flattened_mut()[..length].copy_from_slice(&key[..length]);
        Beginning(u128::from_be_bytes(halves[0]), u128::from_be_bytes(halves[1]))
    }

    fn slot_and_kind(self) -> (u16, u8) {
        let bytes = self.0.to_be_bytes();
        (slot_of(&bytes), bytes[SLOT_BYTES])
    }
}

impl SlotSet {
    fn add(&mut self, slot: u16) {
        let word = usize::from(slot / 64);
        self.0.resize(self.0.len().max(word + 1), 0);
        self.0[word] |= 1 << (slot % 64);
    }

    fn add_all(&mut self, other: &SlotSet) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        for (word, added) in self.0.iter_mut().zip(&other.0) {
            *word |= added;
        }
    }

    fn contains(&self, slot: u16) -> bool {
        let word = self.0.get(usize::from(slot / 64));
        word.is_some_and(|word| word & (1 << (slot % 64)) != 0)
    }

    fn iter(&self) -> impl Iterator<Item = u16> {
        let possible = (0..=u16::MAX).take(self.0.len() * 64);
        possible.filter(|slot| self.contains(*slot))
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{Rng, SeedableRng};

    use super::*;
    use crate::message::{decode, encode};

    /// Few different bytes make keys share prefixes. The long run puts differences beyond the beginning.
    fn random_suffix(random: &mut StdRng) -> Vec<u8> {
        let mut suffix = Vec::new();
        for _ in 0..random.random_range(0..4) {
            let byte = [0, 1, u8::MAX][random.random_range(0..3)];
            let count = if random.random_ratio(1, 8) { BEGINNING_BYTES } else { 1 };
            suffix.extend(std::iter::repeat_n(byte, count));
        }
        suffix
    }

    fn random_key(random: &mut StdRng) -> Key {
        slot_key(random.random_range(60..70), &random_suffix(random))
    }

    fn random_span(random: &mut StdRng) -> Span {
        match random.random_range(0..3) {
            0 => Span::Key(random_key(random)),
            1 => Span::Range {
                from: random_key(random),
                to: random_key(random),
            },
            _ => Span::Slots {
                first: random.random_range(58..66),
                last: random.random_range(62..72),
                suffix_from: random_suffix(random),
                suffix_to: random_suffix(random),
            },
        }
    }

    fn of_commit(keys: &[Key]) -> Arc<LatchedKeys> {
        let mut commits = LatchedCommits::default();
        commits.add(0, keys);
        commits.keys()
    }

    #[test]
    fn every_read_of_a_latched_key_overlaps() {
        for seed in 0..300 {
            let random = &mut StdRng::seed_from_u64(seed);
            let (commits, keys_each) = [(1, 1), (3, 2), (1, 65), (9, 60)][seed as usize % 4];
            let mut keys = Vec::new();
            let mut all = LatchedCommits::default();
            for commit in 0..commits {
                let own = Vec::from_iter((0..keys_each).map(|_| random_key(random)));
                all.add(2 * commit, &own);
                // A commit with the same beginnings comes and goes.
                all.add(2 * commit + 1, &own);
                all.keys();
                all.remove(2 * commit + 1);
                keys.extend(own);
            }
            let latched: LatchedKeys = decode(&encode(&*all.keys())).unwrap();
            (0..commits).for_each(|commit| all.remove(2 * commit));
            assert!(all.keys().is_empty(), "seed {seed}");
            for _ in 0..100 {
                let (span, prefix) = (random_span(random), random_key(random));
                let is_in_span = keys.iter().any(|key| span.contains(key));
                assert!(!is_in_span || latched.overlaps(&span), "seed {seed}: {span:?}");
                let has_prefix = keys.iter().any(|key| key.starts_with(&prefix));
                assert!(
                    !has_prefix || latched.overlaps_prefix(&prefix),
                    "seed {seed}: {prefix:?}"
                );
            }
        }
    }

    #[test]
    fn a_small_commit_blocks_only_its_keys() {
        let latched = of_commit(&[slot_key(7, b"Nb")]);
        let blocks = |slot, suffix: &[u8]| latched.overlaps_prefix(&slot_key(slot, suffix));
        assert!(blocks(7, b"Nb") && blocks(7, b"N"));
        assert!(!blocks(7, b"Na") && !blocks(7, b"Nc") && !blocks(8, b"Nb"));
    }

    #[test]
    fn a_large_commit_blocks_only_its_kinds_in_its_slots() {
        let latched = of_commit(&Vec::from_iter((0..1_000).map(|slot| slot_key(slot, b"Ob"))));
        let blocks = |slot, suffix: &[u8]| latched.overlaps_prefix(&slot_key(slot, suffix));
        assert!(blocks(7, b"Oa"));
        assert!(!blocks(7, b"Nb") && !blocks(1_000, b"Ob"));
        let labels = Span::Slots {
            first: 0,
            last: 4_095,
            suffix_from: b"La".to_vec(),
            suffix_to: b"Lb".to_vec(),
        };
        assert!(!latched.overlaps(&labels));
        assert!(encode(&*latched).len() < 200);
    }
}
