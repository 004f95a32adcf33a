//! What scans have learnt about ranges of keys, so that later scans can pass over them.
//!
//! A deleted key stays in the store until its version is collected, and every scan would step over it. Likewise, every commit
//! would read a long range again to see that nothing there has changed. This memory is not part of the replicated state. Every
//! answer must be the same without it, and losing it costs only time.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use crate::ids::Timestamp;
use crate::kv::{Key, SLOT_BYTES, after, slot_of};

/// A joined range has the newer timestamp, so a transaction that began before that could pass over neither part. Neighbours
/// are therefore joined only after so many steps, unless they were found at about the same time.
const JOIN_AFTER_STEPS: u64 = if cfg!(test) { 4 } else { 256 };
/// The ranges of a slot are joined after at least so many were added.
const JOIN_EVERY: usize = if cfg!(test) { 2 } else { 64 };
/// After a reader has offered a range, so many written keys are remembered. They are cut out of the ranges of older views.
const WATCHED_WRITES: usize = if cfg!(test) { 8 } else { 4_096 };
/// An entry takes about this much beside its keys.
const ENTRY_BYTES: usize = 128;

/// What is known of the keys in a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RangeKind {
    /// The newest version of every key is a deletion.
    Dead,
    /// Only the timestamp is known.
    Unchanged,
}

/// The keys with `from <= key < to`. It says nothing about intents.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownRange {
    pub from: Key,
    pub to: Key,
    /// No version in the range is newer.
    pub since: Timestamp,
}

/// The known ranges of one replica. A *step* is the number of a view, and grows with each batch of applied entries.
#[derive(Clone, Debug)]
pub struct KnownRanges {
    slots: BTreeMap<(u16, RangeKind), Ranges>,
    bytes: usize,
    max_bytes: usize,
    /// Invariant: this has every version that was written after the step `unwatched_through`.
    written: VecDeque<(u64, Key)>,
    unwatched_through: u64,
    writes_to_watch: usize,
}

/// Disjoint ranges by their first keys.
#[derive(Clone, Debug, Default)]
struct Ranges {
    entries: BTreeMap<Key, Entry>,
    added_since_joining: usize,
}

#[derive(Clone, Debug)]
struct Entry {
    to: Key,
    since: Timestamp,
    /// It holds for the views of this step and of later ones.
    step: u64,
    /// The step at which its oldest part was found.
    first_step: u64,
}

impl KnownRanges {
    pub fn new(max_bytes: usize) -> Self {
        KnownRanges {
            slots: BTreeMap::new(),
            bytes: 0,
            max_bytes,
            written: VecDeque::new(),
            unwatched_through: 0,
            writes_to_watch: 0,
        }
    }

    /// See [`Read::next_known_range`](crate::store::Read::next_known_range).
    pub fn next(&self, kind: RangeKind, from: &[u8], to: &[u8], up_to: Timestamp, step: u64) -> Option<KnownRange> {
        let ranges = self.slots.get(&(slot_of(from), kind))?;
        let is_usable = |(_, entry): &(&Key, &Entry)| entry.step <= step && entry.since <= up_to;
        let mut usable = ranges.overlapping(from, to).filter(is_usable);
        let (mut first, entry) = usable.next()?;
        let (mut end, mut since) = (&entry.to, entry.since);
        // A descending scan asks for a key in the middle of a dead range, and needs its beginning.
        if kind == RangeKind::Dead {
            for (start, entry) in ranges.entries.range::<Key, _>(..first).rev().take_while(is_usable) {
                if entry.to != *first {
                    break;
                }
                (first, since) = (start, since.max(entry.since));
            }
        }
        while let Some((_, entry)) = usable.next().filter(|(start, _)| *start == end) {
            (end, since) = (&entry.to, since.max(entry.since));
        }
        Some(KnownRange {
            from: first.clone(),
            to: end.clone(),
            since,
        })
    }

    /// Keeps what a view of this step has shown, except for the keys that later steps have written.
    pub fn keep(&mut self, kind: RangeKind, KnownRange { from, to, since }: KnownRange, step: u64) {
        self.writes_to_watch = WATCHED_WRITES;
        let is_in_one_slot = from.len() >= SLOT_BYTES && to.starts_with(&from[..SLOT_BYTES]);
        if from >= to || !is_in_one_slot || step < self.unwatched_through {
            return;
        }
        let later = self.written.iter().rev().take_while(|(written, _)| *written > step);
        let overtaken = Vec::from_iter(later.filter(|(_, key)| from <= *key && *key < to));
        let ranges = self.slots.entry((slot_of(&from), kind)).or_default();
        ranges.cut(&from, &to, &mut self.bytes);
        ranges.insert(
            from,
            Entry {
                to,
                since,
                step,
                first_step: step,
            },
            &mut self.bytes,
        );
        for (_, key) in overtaken {
            ranges.cut(key, &after(key), &mut self.bytes);
        }
        ranges.added_since_joining += 1;
        if ranges.added_since_joining >= JOIN_EVERY.max(ranges.entries.len() / 8) {
            ranges.join(step, &mut self.bytes);
        }
        self.keep_within_limit();
    }

    /// Cuts a key out of all ranges. This must happen before any command or view can see its new version.
    pub fn note_version(&mut self, key: &[u8], step: u64) {
        let slot = slot_of(key);
        for (_, ranges) in self
            .slots
            .range_mut((slot, RangeKind::Dead)..=(slot, RangeKind::Unchanged))
        {
            if ranges.containing(key).is_some() {
                ranges.cut(key, &after(key), &mut self.bytes);
            }
        }
        self.keep_within_limit();
        if self.writes_to_watch == 0 {
            self.written = VecDeque::new();
            self.unwatched_through = step;
            return;
        }
        self.writes_to_watch -= 1;
        self.written.push_back((step, key.to_vec()));
        if self.written.len() > WATCHED_WRITES
            && let Some((step, _)) = self.written.pop_front()
        {
            self.unwatched_through = self.unwatched_through.max(step);
        }
    }

    /// Does the same for a step that may write any key.
    pub fn note_all_written(&mut self, step: u64) {
        *self = KnownRanges {
            unwatched_through: step,
            ..KnownRanges::new(self.max_bytes)
        };
    }

    fn keep_within_limit(&mut self) {
        if self.bytes <= self.max_bytes {
            return;
        }
        // Dead ranges are fewer, and each saves more.
        self.slots.retain(|(_, kind), _| *kind == RangeKind::Dead);
        let entries = self.slots.values().flat_map(|ranges| &ranges.entries);
        self.bytes = entries
            .map(|(from, entry)| ENTRY_BYTES + from.len() + entry.to.len())
            .sum();
        if self.bytes > self.max_bytes / 2 {
            self.slots.clear();
            self.bytes = 0;
        }
    }
}

impl Ranges {
    fn containing(&self, key: &[u8]) -> Option<&Key> {
        let mut up_to_key = self.entries.range::<[u8], _>((Bound::Unbounded, Bound::Included(key)));
        let (from, entry) = up_to_key.next_back()?;
        (key < entry.to.as_slice()).then_some(from)
    }

    fn overlapping<'a>(&'a self, from: &[u8], to: &'a [u8]) -> impl Iterator<Item = (&'a Key, &'a Entry)> + use<'a> {
        let first = self.containing(from).map_or(from, Vec::as_slice);
        let from_first = self
            .entries
            .range::<[u8], _>((Bound::Included(first), Bound::Unbounded));
        from_first.take_while(move |(start, _)| start.as_slice() < to)
    }

    fn insert(&mut self, from: Key, entry: Entry, bytes: &mut usize) {
        *bytes += ENTRY_BYTES + from.len() + entry.to.len();
        self.entries.insert(from, entry);
    }

    fn remove(&mut self, from: &[u8], bytes: &mut usize) -> Entry {
        let entry = self.entries.remove(from).expect("the key was just found in the map");
        *bytes -= ENTRY_BYTES + from.len() + entry.to.len();
        entry
    }

    /// Forgets the keys with `from <= key < to`.
    fn cut(&mut self, from: &[u8], to: &[u8], bytes: &mut usize) {
        let starts = Vec::from_iter(self.overlapping(from, to).map(|(start, _)| start.clone()));
        for start in starts {
            let entry = self.remove(&start, bytes);
            if start.as_slice() < from {
                let before = Entry {
                    to: from.to_vec(),
                    ..entry
                };
                self.insert(start, before, bytes);
            }
            if to < entry.to.as_slice() {
                self.insert(to.to_vec(), entry, bytes);
            }
        }
    }

    fn join(&mut self, now: u64, bytes: &mut usize) {
        self.added_since_joining = 0;
        let mut joined: Vec<(Key, Entry)> = Vec::new();
        for (from, entry) in std::mem::take(&mut self.entries) {
            *bytes -= ENTRY_BYTES + from.len() + entry.to.len();
            match joined.last_mut() {
                Some((_, last)) if last.to == from && last.may_join(&entry, now) => {
                    last.since = last.since.max(entry.since);
                    last.step = last.step.max(entry.step);
                    last.first_step = last.first_step.min(entry.first_step);
                    last.to = entry.to;
                }
                _ => joined.push((from, entry)),
            }
        }
        for (from, entry) in joined {
            self.insert(from, entry, bytes);
        }
    }
}

impl Entry {
    /// A transaction that is some steps behind then has to read the keys of at most about as many steps again.
    fn may_join(&self, other: &Entry, now: u64) -> bool {
        let (first, last) = (self.first_step.min(other.first_step), self.step.max(other.step));
        now.saturating_sub(last) >= JOIN_AFTER_STEPS.min(last - first)
    }
}
