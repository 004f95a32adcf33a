//! What is applied and not in the state file yet: the memtable of a log-structured store.
//!
//! One writer, any number of readers. Each change bears the step that made it, and a reader sees none above its own step: so
//! a view stays as it is while the replica goes on, and costs nothing to take.
//!
//! Keys with the same first bytes form a group, which has a map of its own. A search then mostly compares small numbers, and
//! touches few keys. The first bytes are the space and the slot, so there are at most a few thousand groups.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::ops::{Bound, RangeBounds};
use std::sync::RwLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
pub use kotoba_cache::Step;
use smallvec::SmallVec;

use super::pins::Pins;
use crate::lock::{read, write};

/// What a change takes in memory beyond its bytes; an estimate.
const CHANGE_OVERHEAD_BYTES: usize = 128;
/// Changes that a scan takes out under the lock at once: one at first, since most scans want no more.
const FIRST_CHUNK: usize = 1;
const LAST_CHUNK: usize = 256;

/// Keys that are looked at under the lock at once, for what no reader sees any more.
const FORGOTTEN_AT_ONCE: usize = 256;
/// Appending keys to a group rebuilds it. That pays only if the group has at most so many times their number.
const MAX_REBUILT_PER_APPENDED: usize = 8;

/// A new value; none where the key is deleted.
pub type Change = Option<Bytes>;
/// A key and its new value, lent.
pub type Changed<'a> = (&'a [u8], Option<&'a [u8]>);
/// Most keys are short enough to lie in the map itself, where comparing them needs no further access to memory.
type Key = SmallVec<[u8; 48]>;

/// What the layers below a memtable show of a key when it is first changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Below {
    Nothing,
    Unknown,
}

/// Changes by key.
#[derive(Default)]
pub struct Memtable {
    table: RwLock<Table>,
    pins: Pins,
    /// Only the table's writer changes it.
    bytes: AtomicUsize,
}

#[derive(Default)]
struct Table {
    groups: Groups,
    /// Keys with something that no later reader sees, each with the step since when; oldest first.
    superseded: VecDeque<(Step, Key)>,
}

/// The first three bytes of a key, filled up with zeros. A larger key is never in a smaller group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Group(u32);

impl Group {
    fn of(key: &[u8]) -> Self {
        let byte = |position: usize| key.get(position).copied().unwrap_or(0);
        Group(u32::from_be_bytes([0, byte(0), byte(1), byte(2)]))
    }

    fn bound(of_keys: Bound<&[u8]>) -> Bound<Self> {
        match of_keys {
            Bound::Included(key) | Bound::Excluded(key) => Bound::Included(Group::of(key)),
            Bound::Unbounded => Bound::Unbounded,
        }
    }
}

/// Invariant: no group is empty, so that a scan does not have to step over those of forgotten keys.
#[derive(Default)]
struct Groups(BTreeMap<Group, BTreeMap<Key, Changes>>);

impl Groups {
    fn get(&self, key: &[u8]) -> Option<&Changes> {
        self.0.get(&Group::of(key))?.get(key)
    }

    fn get_mut(&mut self, key: &[u8]) -> Option<&mut Changes> {
        self.0.get_mut(&Group::of(key))?.get_mut(key)
    }

    /// The caller must fill a vacant entry.
    fn entry(&mut self, key: Key) -> Entry<'_, Key, Changes> {
        self.0.entry(Group::of(&key)).or_default().entry(key)
    }

    fn remove(&mut self, key: &[u8]) {
        if let Entry::Occupied(mut group) = self.0.entry(Group::of(key)) {
            group.get_mut().remove(key);
            if group.get().is_empty() {
                group.remove();
            }
        }
    }

    /// In key order. The range must not be reversed.
    fn range<'a>(
        &'a self,
        bounds: (Bound<&'a [u8]>, Bound<&'a [u8]>),
    ) -> impl DoubleEndedIterator<Item = (&'a Key, &'a Changes)> {
        self.0
            .range((Group::bound(bounds.0), Group::bound(bounds.1)))
            .flat_map(move |(_, keys)| keys.range::<[u8], _>(bounds))
    }

    /// Does the same as [`Groups::range`] for a reader that wants only the first keys. It does not search for the end.
    fn ascending<'a>(
        &'a self,
        (from, to): (Bound<&'a [u8]>, Bound<&'a [u8]>),
    ) -> impl Iterator<Item = (&'a Key, &'a Changes)> {
        let is_before_end = move |key: &[u8]| RangeBounds::<[u8]>::contains(&(Bound::Unbounded, to), key);
        let groups = self.0.range((Group::bound(from), Bound::Unbounded));
        groups
            .take_while(move |(group, _)| (Bound::Unbounded, Group::bound(to)).contains(*group))
            .flat_map(move |(_, keys)| keys.range::<[u8], _>((from, Bound::Unbounded)))
            .take_while(move |(key, _)| is_before_end(key))
    }

    fn iter(&self) -> impl Iterator<Item = (&Key, &Changes)> {
        self.0.values().flatten()
    }
}

/// The changes of one key.
struct Changes {
    newest: Made,
    below: Below,
}

/// A change, the step that made it, and what it was before, for readers at an earlier step.
struct Made {
    step: Step,
    change: Change,
    before: Option<Box<Made>>,
}

impl Changes {
    fn at(&self, step: Step) -> Option<&Change> {
        let mut made = Some(&self.newest);
        while let Some(newer) = made.filter(|made| made.step > step) {
            made = newer.before.as_deref();
        }
        made.map(|made| &made.change)
    }

    /// Gives back what it replaces, if that was made in the same step.
    fn put(&mut self, step: Step, change: Change) -> Option<Change> {
        if self.newest.step == step {
            return Some(mem::replace(&mut self.newest.change, change));
        }
        let newest = Made {
            step,
            change,
            before: None,
        };
        self.newest.before = Some(Box::new(mem::replace(&mut self.newest, newest)));
        None
    }

    /// Drops what no reader sees at `oldest` or later; gives the bytes of it.
    fn forget_unseen(&mut self, oldest: Step) -> usize {
        let mut seen = &mut self.newest;
        while seen.step > oldest {
            match &mut seen.before {
                Some(before) => seen = before,
                None => return 0,
            }
        }
        let (mut unseen, mut bytes) = (seen.before.take(), 0);
        while let Some(made) = unseen {
            bytes += bytes_of(&made.change);
            unseen = made.before;
        }
        bytes
    }
}

impl Drop for Changes {
    /// One by one: there may be too many for the stack.
    fn drop(&mut self) {
        let mut before = self.newest.before.take();
        while let Some(made) = before {
            before = made.before;
        }
    }
}

fn bytes_of(change: &Change) -> usize {
    CHANGE_OVERHEAD_BYTES + change.as_ref().map_or(0, Bytes::len)
}

impl Memtable {
    /// About how much memory it takes, and how much its checkpoint writes.
    pub fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    pub fn pins(&self) -> &Pins {
        &self.pins
    }

    /// Steps never go down from call to call.
    pub fn put(&self, step: Step, key: &[u8], change: Change, below: Below) {
        let is_deleted = change.is_none();
        let mut table = write(&self.table);
        let mut bytes = self.bytes() + bytes_of(&change);
        let supersedes = match table.groups.entry(Key::from_slice(key)) {
            Entry::Occupied(mut changes) => match changes.get_mut().put(step, change) {
                Some(before) => {
                    bytes -= bytes_of(&before);
                    is_deleted
                }
                None => true,
            },
            Entry::Vacant(place) => {
                bytes += key.len();
                let newest = Made {
                    step,
                    change,
                    before: None,
                };
                place.insert(Changes { newest, below });
                is_deleted
            }
        };
        if supersedes {
            table.superseded.push_back((step, Key::from_slice(key)));
        }
        self.bytes.store(bytes, Ordering::Relaxed);
    }

    /// Does the same for many pairs. Ascending keys at the end of their group need no search.
    pub fn put_all(&self, step: Step, pairs: &[(&[u8], Bytes)]) {
        for run in pairs.chunk_by(|(one, _), (next, _)| Group::of(one) == Group::of(next) && one < next) {
            if !self.append(step, run) {
                for (key, value) in run {
                    self.put(step, key, Some(value.clone()), Below::Unknown);
                }
            }
        }
    }

    /// Adds ascending pairs of one group. Returns false, and changes nothing, if they have to be put one by one.
    fn append(&self, step: Step, run: &[(&[u8], Bytes)]) -> bool {
        let first = run[0].0;
        let mut table = write(&self.table);
        let group = table.groups.0.entry(Group::of(first)).or_default();
        let overlaps = group.last_key_value().is_some_and(|(last, _)| last.as_slice() >= first);
        if overlaps || group.len() > MAX_REBUILT_PER_APPENDED * run.len() {
            return false;
        }
        let mut bytes = self.bytes();
        let added = run.iter().map(|(key, value)| {
            let newest = Made {
                step,
                change: Some(value.clone()),
                before: None,
            };
            bytes += key.len() + bytes_of(&newest.change);
            let below = Below::Unknown;
            (Key::from_slice(key), Changes { newest, below })
        });
        group.append(&mut BTreeMap::from_iter(added));
        self.bytes.store(bytes, Ordering::Relaxed);
        true
    }

    /// Drops what no reader sees at a pinned step or from `published` on, and deletions of what is not below: what lived for
    /// moments only never comes to the file.
    pub fn forget_unseen(&self, published: Step, is_below: impl Fn(&[u8]) -> bool) {
        let oldest = self.pins.oldest().map_or(published, |pinned| pinned.min(published));
        while self.forget_some(oldest, &is_below) {}
    }

    /// Whether there may be more. Readers wait meanwhile, so it is not for long.
    fn forget_some(&self, oldest: Step, is_below: impl Fn(&[u8]) -> bool) -> bool {
        let mut table = write(&self.table);
        let Table { groups, superseded } = &mut *table;
        let mut dropped = 0;
        let mut left = FORGOTTEN_AT_ONCE;
        while left > 0
            && superseded.front().is_some_and(|(step, _)| *step <= oldest)
            && let Some((_, key)) = superseded.pop_front()
        {
            left -= 1;
            let Some(changes) = groups.get_mut(&key) else {
                continue;
            };
            dropped += changes.forget_unseen(oldest);
            let Made { step, change, before } = &changes.newest;
            let is_gone = change.is_none() && *step <= oldest && before.is_none();
            if is_gone && (changes.below == Below::Nothing || !is_below(&key)) {
                dropped += bytes_of(&None) + key.len();
                groups.remove(&key);
            }
        }
        self.bytes.store(self.bytes() - dropped, Ordering::Relaxed);
        left == 0
    }

    /// Whether it says anything of a key.
    pub fn has(&self, key: &[u8]) -> bool {
        read(&self.table).groups.get(key).is_some()
    }

    /// Counts the keys of all steps. The range must not be reversed.
    pub fn nth_key_back(&self, from: &[u8], to: &[u8], skipped: usize) -> Option<Bytes> {
        let bounds = (Bound::Included(from), Bound::Excluded(to));
        read(&self.table)
            .groups
            .range(bounds)
            .nth_back(skipped)
            .map(|(key, _)| Bytes::copy_from_slice(key))
    }

    /// What became of a key by a step; none where nothing here changed it.
    pub fn get(&self, step: Step, key: &[u8]) -> Option<Change> {
        read(&self.table).groups.get(key)?.at(step).cloned()
    }

    /// Lends what each key is by a step, in key order. Nothing is written to it meanwhile.
    pub fn with_all<T>(&self, step: Step, take: impl FnOnce(&mut dyn Iterator<Item = Changed<'_>>) -> T) -> T {
        let table = read(&self.table);
        let changed = |(key, changes)| Some((Key::as_slice(key), Changes::at(changes, step)?.as_deref()));
        take(&mut table.groups.iter().filter_map(changed))
    }

    /// The changes of a range by a step, in key order; none where there is no change. The range must not be reversed.
    pub fn scan(&self, step: Step, from: &[u8], to: Bound<&[u8]>) -> Option<Scan<'_>> {
        let taken = self.chunk(step, (Bound::Included(from), to), FIRST_CHUNK);
        if taken.is_empty() {
            return None;
        }
        let mut scan = Scan {
            table: self,
            step,
            rest: None,
            taken,
            chunk: FIRST_CHUNK,
        };
        scan.go_on_to(|| to.map(<[u8]>::to_vec));
        Some(scan)
    }

    fn chunk(&self, step: Step, bounds: (Bound<&[u8]>, Bound<&[u8]>), limit: usize) -> VecDeque<(Bytes, Change)> {
        read(&self.table)
            .groups
            .ascending(bounds)
            .filter_map(|(key, changes)| Some((key, changes.at(step)?)))
            .take(limit)
            .map(|(key, change)| (Bytes::copy_from_slice(key), change.clone()))
            .collect()
    }
}

/// Walks a range, a chunk at a time, so that the lock is never held for long.
pub struct Scan<'a> {
    table: &'a Memtable,
    step: Step,
    /// Behind which key to go on, and to where; none at the end.
    rest: Option<(Bytes, Bound<Vec<u8>>)>,
    taken: VecDeque<(Bytes, Change)>,
    chunk: usize,
}

impl Scan<'_> {
    /// A chunk that is not full was the last.
    fn go_on_to(&mut self, to: impl FnOnce() -> Bound<Vec<u8>>) {
        if self.taken.len() == self.chunk {
            self.rest = self.taken.back().map(|(last, _)| (last.clone(), to()));
        }
    }

    fn take_chunk(&mut self) {
        let Some((last, to)) = self.rest.take() else { return };
        self.chunk = (self.chunk * 8).min(LAST_CHUNK);
        let bounds = (Bound::Excluded(last.as_ref()), to.as_ref().map(Vec::as_slice));
        self.taken = self.table.chunk(self.step, bounds, self.chunk);
        self.go_on_to(|| to);
    }
}

impl Iterator for Scan<'_> {
    type Item = (Bytes, Change);

    fn next(&mut self) -> Option<Self::Item> {
        if self.taken.is_empty() {
            self.take_chunk();
        }
        self.taken.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use proptest::prelude::*;

    use super::*;
    use crate::store::pins::Pin;

    fn scan(table: &Memtable, step: Step, from: u16, to: u16) -> Vec<(u16, Option<u8>)> {
        let number = |key: Bytes| u16::from_be_bytes(key.as_ref().try_into().unwrap());
        let (from, to) = (from.to_be_bytes(), to.to_be_bytes());
        let scan = table.scan(step, &from, Bound::Excluded(&to));
        scan.into_iter()
            .flatten()
            .map(|(key, change)| (number(key), change.map(|value| value[0])))
            .collect()
    }

    #[test]
    fn a_reader_sees_each_key_as_it_was_at_its_step() {
        let table = Memtable::default();
        table.put(1, b"a", Some(vec![1].into()), Below::Unknown);
        table.put(1, b"a", Some(vec![2].into()), Below::Unknown);
        table.put(3, b"a", None, Below::Unknown);
        table.put(4, b"a", Some(vec![4].into()), Below::Unknown);
        let seen: Vec<_> = (0..6).map(|step| table.get(step, b"a")).collect();
        let known = |value: u8| Some(Some(vec![value].into()));
        assert_eq!(seen, [None, known(2), known(2), Some(None), known(4), known(4)]);
        assert_eq!(table.get(9, b"b"), None);
    }

    #[test]
    fn a_scan_goes_on_over_chunks_while_the_writer_goes_on() {
        let table = Memtable::default();
        for key in 0..2_000_u16 {
            table.put(
                1,
                &key.to_be_bytes(),
                (key % 3 != 0).then(|| vec![1].into()),
                Below::Unknown,
            );
        }
        let end = 1_500_u16.to_be_bytes();
        let mut begun = table.scan(1, &[], Bound::Excluded(&end)).unwrap();
        assert_eq!(begun.next(), Some((vec![0, 0].into(), None)));
        for key in (0..3_000_u16).rev() {
            table.put(2, &key.to_be_bytes(), Some(vec![2].into()), Below::Unknown);
        }
        let rest: Vec<_> = begun.collect();
        assert_eq!(rest.len(), 1_499);
        assert!(rest.iter().all(|(_, change)| *change != Some(vec![2].into())));
        assert_eq!(scan(&table, 2, 0, 3_000).len(), 3_000);
        assert_eq!(scan(&table, 1, 1_999, 3_000), [(1_999, Some(1))]);
        assert!(table.scan(1, &2_000_u16.to_be_bytes(), Bound::Unbounded).is_none());
        assert_eq!(
            table
                .scan(2, &2_000_u16.to_be_bytes(), Bound::Unbounded)
                .unwrap()
                .count(),
            1_000
        );
    }

    #[test]
    fn what_nobody_sees_any_more_is_forgotten_and_a_deletion_of_what_is_below_is_not() {
        let table = Arc::new(Memtable::default());
        for key in [b"brief", b"below"] {
            table.put(1, key, Some(vec![1; 100].into()), Below::Unknown);
            table.put(2, key, Some(vec![2; 100].into()), Below::Unknown);
            table.put(4, key, None, Below::Unknown);
        }
        table.put(4, b"other", Some(vec![4].into()), Below::Unknown);
        let is_below = |key: &[u8]| key == b"below";
        let full = table.bytes();
        let (reader, other) = (Pin::new(table.clone(), 3), Pin::new(table.clone(), 3));
        drop(other);
        table.forget_unseen(4, is_below);
        assert_eq!(
            table.get(3, b"brief"),
            Some(Some(vec![2; 100].into())),
            "it is seen at 3"
        );
        assert_eq!(table.get(1, b"brief"), None);
        assert!(table.bytes() < full);
        drop(reader);
        table.forget_unseen(4, is_below);
        assert_eq!((table.get(4, b"brief"), table.get(4, b"below")), (None, Some(None)));
        assert_eq!(table.get(4, b"other"), Some(Some(vec![4].into())));
        assert_eq!(table.bytes(), b"belowother".len() + 1 + 2 * CHANGE_OVERHEAD_BYTES);
    }

    /// The keys are shorter and longer than the name of a group, and have the zeros with which short ones are filled up.
    fn key() -> impl Strategy<Value = Vec<u8>> {
        prop::collection::vec(prop::sample::select(vec![0, 1, u8::MAX]), 0..5)
    }

    proptest! {
        #[test]
        fn putting_all_equals_putting_each(batches in prop::collection::vec((prop::collection::vec(key(), 0..20), any::<bool>()), 0..6)) {
            let (at_once, one_by_one) = (Memtable::default(), Memtable::default());
            for (step, (mut keys, is_sorted)) in (1..).zip(batches) {
                if is_sorted {
                    keys.sort();
                }
                let values = (0..).map(|number| Bytes::from(vec![step as u8, number]));
                let pairs = Vec::from_iter(keys.iter().map(Vec::as_slice).zip(values));
                at_once.put_all(step, &pairs);
                for (key, value) in pairs {
                    one_by_one.put(step, key, Some(value), Below::Unknown);
                }
            }
            prop_assert_eq!(at_once.bytes(), one_by_one.bytes());
            for step in 0..6 {
                let all = |table: &Memtable| Vec::from_iter(table.scan(step, &[], Bound::Unbounded).into_iter().flatten());
                prop_assert_eq!(all(&at_once), all(&one_by_one));
            }
        }

        #[test]
        fn groups_keep_the_order_of_keys(edits in prop::collection::vec((key(), any::<bool>()), 0..60), a in key(), b in key()) {
            let (table, mut expected) = (Memtable::default(), BTreeSet::new());
            for (key, is_put) in edits {
                table.put(1, &key, is_put.then(Bytes::new), Below::Nothing);
                if is_put {
                    expected.insert(key);
                } else {
                    expected.remove(&key);
                }
            }
            table.forget_unseen(1, |_| false);
            prop_assert!(read(&table.table).groups.0.values().all(|group| !group.is_empty()));

            let (from, to) = (a.clone().min(b.clone()), a.max(b));
            let scanned = table.scan(1, &from, Bound::Excluded(&to)).into_iter().flatten();
            let scanned = Vec::from_iter(scanned.map(|(key, _)| key.to_vec()));
            prop_assert_eq!(table.nth_key_back(&from, &to, 0).map(Vec::from), scanned.last().cloned());
            prop_assert_eq!(scanned, Vec::from_iter(expected.range(from..to).cloned()));
        }
    }

    #[test]
    fn an_empty_range_has_no_changes() {
        let table = Memtable::default();
        table.put(1, b"k", Some(vec![1].into()), Below::Unknown);
        assert!(table.scan(1, b"k", Bound::Excluded(b"k")).is_none());
        assert!(table.scan(0, b"a", Bound::Excluded(b"z")).is_none());
    }
}
