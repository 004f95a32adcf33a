//! What a transaction has read, gaps included. Its commit checks that none of it has changed.
//!
//! A span ends where its reading ended, and the pages of one scan merge into one span.
//!
//! After a split, several partitions answer a scan of one range of index entries, and their pages end at different keys. The
//! span then ends at the nearest of these, and the entries beyond it count as single keys. A statement relies on a gap only
//! after all partitions have been read past it, and those later pages extend the span.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::ops::Range;

use kotoba_cypher::{DeferredReads, LocalRead, Run, UniqueHolder};
use kotoba_graph::count::Counts;
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_graph::schema::{Schema, State};
use kotoba_state::kv::{Key, SLOT_BYTES, Span, slot_key, slot_of};
use kotoba_transaction::lock::LockSet;
use rangemap::RangeSet;

/// More are joined: spans go into log entries, and latches are compared with each. A joined span conflicts with more writers.
const MAX_SPANS: usize = 32_768;
/// The slot and the kind of a key. There are half as many of them as spans may be.
const PREFIX_BYTES: usize = 3;
/// A search does not tell how many entries it covers.
const KEYS_OF_A_SEARCH: usize = 1_024;
/// Neither does a read of all keys of a kind. So many keys make the commit treat its transaction as a large one.
const KEYS_OF_A_WIDE_READ: usize = 65_536;

#[derive(Default)]
pub struct ReadSet {
    /// These are not among the keys and the ranges yet.
    deferred: DeferredReads,
    keys: BTreeSet<Key>,
    ranges: RangeSet<Key>,
    /// Of each range of suffixes, the keys between these bounds were read. The bounds may lie in different slots.
    scans: BTreeMap<SlotRange, RangeSet<Key>>,
    key_count: usize,
    /// These are sorted by the beginning of their entries.
    holders: BTreeMap<Key, UniqueHolder>,
}

impl ReadSet {
    /// Takes what a statement has read by itself since its last step.
    pub fn take_from(&mut self, run: &mut Run) {
        run.take_counted().for_each(|range| self.add_counted(range));
        self.add_holders(run.take_holders());
        for read in run.take_local_reads(&mut self.deferred) {
            self.add_local(read);
        }
    }

    /// Takes ranges that cover all that the fragment of a statement may have read.
    pub fn add_fragment(&mut self, ranges: &[SlotRange]) {
        self.key_count += KEYS_OF_A_WIDE_READ;
        ranges.iter().for_each(|range| self.add_counted(range.clone()));
    }

    fn add_deferred(&mut self) {
        mem::take(&mut self.deferred).drain(|read| self.add_local(read));
    }

    /// A statement may repeat a local read many times, so the keys count only if they are new.
    fn add_local(&mut self, LocalRead { read, rest, keys }: LocalRead) {
        let is_known = match &read {
            Read::Get { key } => self.keys.contains(key),
            Read::Scan { from, to, .. } => self.ranges.get(from).is_some_and(|known| *to <= known.end),
            _ => false,
        };
        if !is_known {
            self.key_count += keys.saturating_sub(1);
            let pairs = Vec::new();
            self.add(
                read,
                &Answer::Pairs {
                    pairs,
                    more: Vec::from_iter(rest),
                },
            );
        }
    }

    pub fn add(&mut self, read: Read, answer: &Answer) {
        let (pairs, more): (&[_], &[_]) = match answer {
            Answer::Pairs { pairs, more } => (pairs, more),
            Answer::Value(_) | Answer::Ends(_) | Answer::Deferred | Answer::Lost(_) => (&[], &[]),
        };
        self.key_count += pairs.len().max(1);
        self.add_spans(read, pairs, more);
        self.bound();
    }

    fn add_spans(&mut self, read: Read, pairs: &[Pair], more: &[Read]) {
        match read {
            Read::Get { key } => drop(self.keys.insert(key)),
            Read::Scan { from, to, .. } | Read::ScanBack { from, to, .. } => self.add_page(from..to, pairs, more),
            Read::Ends { of, .. } => self.add_page(of.clone()..key::end_of(&of), pairs, more),
            Read::ScanSlots(scan) => self.add_slots(scan, pairs, more),
            Read::Within { scan, .. } => self.add_spans(*scan, pairs, more),
            Read::Search { entries, .. } => {
                self.key_count += KEYS_OF_A_SEARCH;
                self.add_slots(entries, &[], &[]);
            }
            // The statement names the keys that matter through `add_counted`.
            Read::Count(_) => self.key_count += Counts::of_answer(pairs).map_or(0, |counts| counts.total() as usize),
            Read::IncidentNodes { .. } => self.key_count += KEYS_OF_A_WIDE_READ,
        }
    }

    fn add_holders(&mut self, holders: Vec<UniqueHolder>) {
        for holder in holders.into_iter().take(MAX_SPANS.saturating_sub(self.holders.len())) {
            self.holders.insert(holder.value.clone(), holder);
        }
    }

    fn add_counted(&mut self, range: SlotRange) {
        self.add_slots(SlotScan::everywhere(range, 0, true), &[], &[]);
    }

    fn add_page(&mut self, mut read: Range<Key>, pairs: &[Pair], more: &[Read]) {
        for rest in more {
            match rest.unrestricted() {
                Read::Scan { from, .. } if *from < read.end => read.end.clone_from(from),
                Read::ScanBack { to, .. } if *to > read.start => read.start.clone_from(to),
                _further_on => {}
            }
        }
        self.add_entries_beyond(pairs, more, |key| !read.contains(key));
        if !read.is_empty() {
            self.ranges.insert(read);
        }
    }

    fn add_entries_beyond(&mut self, pairs: &[Pair], more: &[Read], is_beyond: impl Fn(&Key) -> bool) {
        if more.iter().any(|rest| matches!(rest, Read::Within { .. })) {
            let keys = pairs.iter().map(|(key, _)| key.to_vec());
            self.keys.extend(keys.filter(is_beyond));
        }
    }

    fn add_slots(&mut self, scan: SlotScan, pairs: &[Pair], more: &[Read]) {
        let unread = more.iter().filter_map(|read| match read.unrestricted() {
            Read::ScanSlots(rest) => Some(bounds_of(rest)),
            Read::Get { .. }
            | Read::Scan { .. }
            | Read::Ends { .. }
            | Read::ScanBack { .. }
            | Read::Count(_)
            | Read::IncidentNodes { .. }
            | Read::Within { .. }
            | Read::Search { .. } => None,
        });
        let (unread, asked) = (RangeSet::from_iter(unread), bounds_of(&scan));
        self.add_entries_beyond(pairs, more, |key| unread.contains(key));
        self.scans.entry(scan.range).or_default().extend(unread.gaps(&asked));
    }

    fn bound(&mut self) {
        if self.keys.len() + self.ranges.len() <= MAX_SPANS {
            return;
        }
        let keys = mem::take(&mut self.keys)
            .into_iter()
            .map(|key| key.clone()..key::successor(&key));
        let mut joined = BTreeMap::<Key, Range<Key>>::new();
        for range in keys.chain(mem::take(&mut self.ranges)) {
            let all = joined
                .entry(range.start[..PREFIX_BYTES].to_vec())
                .or_insert_with(|| range.clone());
            all.start = range.start.min(mem::take(&mut all.start));
            all.end = range.end.max(mem::take(&mut all.end));
        }
        self.ranges = joined.into_values().collect();
    }

    /// Returns about how many keys the commit has to look at.
    pub fn key_count(&mut self) -> usize {
        self.add_deferred();
        self.key_count
    }

    pub fn spans(&mut self) -> Vec<Span> {
        self.add_deferred();
        let keys = self
            .keys
            .iter()
            .filter(|key| !self.ranges.contains(key))
            .cloned()
            .map(Span::Key);
        let scans = self
            .scans
            .iter()
            .flat_map(|(suffixes, read)| read.iter().flat_map(|bounds| spans_of(suffixes, bounds)));
        keys.chain(self.ranges.iter().cloned().map(span_of))
            .chain(scans)
            .collect()
    }

    /// Returns the spans without the unique lookups that cannot have changed.
    ///
    /// While a node's record is unchanged and its constraint is enforced, the node has its value, and no other node can have it.
    /// The commit must check the fence that follows `schema`. A marker is deleted only together with such a fence.
    pub fn spans_to_refresh(&mut self, schema: &Schema) -> Vec<Span> {
        let mut spans = self.spans();
        let is_enforced = |index: &u32| schema.rule(*index).is_some_and(|rule| rule.state == State::Online);
        let indexes = self.holders.values().map(|holder| holder.index);
        let enforced = BTreeSet::from_iter(indexes.filter(is_enforced));
        let is_checked = |holder: &UniqueHolder| {
            let record = key::node(holder.node);
            enforced.contains(&holder.index) && (self.keys.contains(&record) || self.ranges.contains(&record))
        };
        let is_implied = |span: &Span| match span {
            Span::Key(key) => key::index::index_of_marker(key).is_some_and(|index| enforced.contains(&index)),
            Span::Range { from, to } => self.holders.get(from).is_some_and(is_checked) && *to == key::end_of(from),
            Span::Slots { .. } => false,
        };
        spans.retain(|span| !is_implied(span));
        spans
    }

    /// Returns exclusive locks for these keys, and for every range that was read and contains one of them.
    ///
    /// Two transactions that search a range and then insert into it write different keys. Only the range makes them queue.
    pub fn locks_for_writing(&mut self, written: &[Key]) -> LockSet {
        self.add_deferred();
        let mut locked = ReadSet::default();
        for key in written {
            match self.ranges.get(key) {
                Some(range) => locked.ranges.insert(range.clone()),
                None => drop(locked.keys.insert(key.clone())),
            }
            locked.bound();
        }
        for (range, read) in &self.scans {
            let suffixes = range.suffix_from.as_slice()..range.suffix_to.as_slice();
            if written.iter().any(|key| suffixes.contains(&&key[SLOT_BYTES..])) {
                locked.scans.insert(range.clone(), read.clone());
            }
        }
        LockSet {
            exclusive: locked.spans(),
            ..LockSet::default()
        }
    }
}

/// A scan ends where the same scan of the next slot would begin, so that neighbouring scans merge.
fn bounds_of(scan: &SlotScan) -> Range<Key> {
    let start_of = |slot| slot_key(slot, &scan.range.suffix_from);
    let start = scan
        .after
        .as_deref()
        .map_or_else(|| start_of(scan.first.number()), key::successor);
    start..start_of(scan.last.number() + 1)
}

/// Returns a span for the whole slots between the bounds, and one for each slot that was read in part.
fn spans_of(suffixes: &SlotRange, bounds: &Range<Key>) -> Vec<Span> {
    let SlotRange { suffix_from, suffix_to } = suffixes.clone();
    let (mut first, end) = (slot_of(&bounds.start), slot_of(&bounds.end));
    if first == end {
        return vec![span_of(bounds.clone())];
    }
    let mut spans = Vec::new();
    if bounds.start > slot_key(first, &suffix_from) {
        spans.push(span_of(bounds.start.clone()..slot_key(first, &suffix_to)));
        first += 1;
    }
    if bounds.end > slot_key(end, &suffix_from) {
        spans.push(span_of(slot_key(end, &suffix_from)..bounds.end.clone()));
    }
    if first < end {
        spans.push(Span::Slots {
            first,
            last: end - 1,
            suffix_from,
            suffix_to,
        });
    }
    spans
}

fn span_of(range: Range<Key>) -> Span {
    Span::Range {
        from: range.start,
        to: range.end,
    }
}
