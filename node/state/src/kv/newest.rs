//! Scans of the newest versions in a range. They pass over the [known ranges](crate::known_ranges), and add to them.

use std::iter::Peekable;

use super::command::Key;
use super::keys;
use super::span::{Span, after};
use super::versions::Stored;
use crate::ids::Timestamp;
use crate::known_ranges::{KnownRange, RangeKind};
use crate::store::{Pairs, Read, StoreError};

/// Versions above the snapshot that are stepped over before it is cheaper to seek.
const STEPS_BEFORE_SEEK: usize = 8;
/// A range is worth remembering if reading it has cost as much as so many keys.
const KEYS_WORTH_KEEPING: usize = if cfg!(test) { 2 } else { 64 };
/// Passing over a known range costs about as much as so many keys.
const KEYS_PER_SKIP: usize = KEYS_WORTH_KEEPING / 4;

/// Of every key of a range the newest version at or below the snapshot. Deletions may be left out.
pub(super) struct Versions<'a> {
    view: &'a dyn Read,
    to: &'a [u8],
    end: Vec<u8>,
    snapshot: Timestamp,
    skips_up_to: Timestamp,
    pairs: Peekable<Pairs<'a>>,
    next_dead: Option<KnownRange>,
    deletions: Deletions,
    /// The last key that had a version above the snapshot.
    key_with_newer: Option<Key>,
    /// No deletion that was left out is newer.
    pub skipped_since: Timestamp,
}

/// The unbroken run of deleted keys that ends where the scan stands.
#[derive(Default)]
struct Deletions {
    /// The parts of the run that were not known.
    new_ranges: Vec<KnownRange>,
    /// The end of a known range, if the run ends with one.
    end_of_known: Option<Key>,
    cost_in_keys: usize,
}

impl<'a> Versions<'a> {
    /// Opens `from <= key < to`. Deletions at or below `skips_up_to` may be left out.
    pub fn open(
        view: &'a dyn Read,
        (from, to): (&[u8], &'a [u8]),
        snapshot: Timestamp,
        skips_up_to: Timestamp,
    ) -> Result<Self, StoreError> {
        let (start, end) = keys::versions_in(from, to);
        let skips_up_to = skips_up_to.min(snapshot);
        Ok(Versions {
            view,
            to,
            pairs: view.scan(&start, &end)?.peekable(),
            end,
            snapshot,
            skips_up_to,
            next_dead: view.next_known_range(RangeKind::Dead, from, to, skips_up_to),
            deletions: Deletions::default(),
            key_with_newer: None,
            skipped_since: Timestamp(0),
        })
    }

    pub fn next(&mut self) -> Result<Option<(Key, Stored)>, StoreError> {
        let mut steps = 0;
        while let Some(pair) = self.pairs.next() {
            let (place, bytes) = pair?;
            let (key, commit_ts) = keys::parse_version(&place)?;
            if self.skip_if_dead(&key)? {
                continue;
            }
            if commit_ts <= self.snapshot {
                let version = Stored::of_bytes(commit_ts, &bytes)?;
                self.skip_older(keys::key_part(&place, commit_ts), &key)?;
                if version.value.is_none() && self.key_with_newer.as_ref() != Some(&key) {
                    self.deletions.add_key(&key, commit_ts);
                } else {
                    self.end_deletions();
                }
                return Ok(Some((key, version)));
            }
            self.end_deletions();
            steps += 1;
            if steps == STEPS_BEFORE_SEEK {
                self.seek(keys::version(&key, self.snapshot))?;
                steps = 0;
            }
            self.key_with_newer = Some(key);
        }
        Ok(None)
    }

    /// Moves behind the dead range that contains this key, if there is one.
    fn skip_if_dead(&mut self, key: &[u8]) -> Result<bool, StoreError> {
        if self.next_dead.as_ref().is_some_and(|dead| dead.to.as_slice() <= key) {
            self.find_dead(key);
        }
        let Some(dead) = self.next_dead.take_if(|dead| dead.from.as_slice() <= key) else {
            return Ok(false);
        };
        self.skipped_since = self.skipped_since.max(dead.since);
        self.seek(keys::versions_in(&dead.to, self.to).0)?;
        self.find_dead(&dead.to);
        self.deletions.add_known(dead);
        Ok(true)
    }

    fn find_dead(&mut self, from: &[u8]) {
        self.next_dead = self
            .view
            .next_known_range(RangeKind::Dead, from, self.to, self.skips_up_to);
    }

    #[inline]
    fn end_deletions(&mut self) {
        if self.deletions.is_empty() {
            return;
        }
        let deletions = std::mem::take(&mut self.deletions);
        if deletions.cost_in_keys >= KEYS_WORTH_KEEPING {
            for range in deletions.new_ranges {
                self.view.keep_known_range(RangeKind::Dead, range);
            }
        }
    }

    /// Leaves the iterator at the next key.
    fn skip_older(&mut self, key_part: &[u8], key: &[u8]) -> Result<(), StoreError> {
        let mut steps = 0;
        while let Some(Ok((next, _))) = self.pairs.peek()
            && next.starts_with(key_part)
        {
            self.pairs.next();
            steps += 1;
            if steps == STEPS_BEFORE_SEEK {
                let (_, key_end) = keys::versions_at(key, Timestamp(0));
                return self.seek(key_end);
            }
        }
        Ok(())
    }

    fn seek(&mut self, start: Vec<u8>) -> Result<(), StoreError> {
        self.pairs = self.view.scan(&start, &self.end)?.peekable();
        Ok(())
    }
}

/// Most scans stop before the end of their range.
impl Drop for Versions<'_> {
    fn drop(&mut self) {
        self.end_deletions();
    }
}

impl Deletions {
    fn is_empty(&self) -> bool {
        self.new_ranges.is_empty() && self.end_of_known.is_none()
    }

    fn add_key(&mut self, key: &[u8], deleted_at: Timestamp) {
        self.cost_in_keys += 1;
        self.extend(|| key.to_vec(), after(key), deleted_at);
    }

    fn add_known(&mut self, known: KnownRange) {
        self.cost_in_keys += KEYS_PER_SKIP;
        if !self.is_empty() {
            self.extend(Key::new, known.from, Timestamp(0));
        }
        self.end_of_known = Some(known.to);
    }

    /// Extends the run up to a key. `first` gives the beginning of a run that is empty.
    fn extend(&mut self, first: impl FnOnce() -> Key, to: Key, since: Timestamp) {
        match (self.end_of_known.take(), self.new_ranges.last_mut()) {
            (Some(from), _) => self.new_ranges.push(KnownRange { from, to, since }),
            (None, Some(last)) => (last.to, last.since) = (to, last.since.max(since)),
            (None, None) => self.new_ranges.push(KnownRange {
                from: first(),
                to,
                since,
            }),
        }
    }
}

/// Finds the versions above the start of a transaction in what it has read.
pub(super) struct ChangeSearch<'a> {
    view: &'a dyn Read,
    start: Timestamp,
    until: Timestamp,
    /// A span of many slots costs a seek in each, even if it has no keys.
    has_many_ranges: bool,
}

impl<'a> ChangeSearch<'a> {
    /// Versions above `until` do not count.
    pub fn new(view: &'a dyn Read, span: &Span, start: Timestamp, until: Timestamp) -> Self {
        ChangeSearch {
            view,
            start,
            until,
            has_many_ranges: matches!(span, Span::Slots { first, last, .. } if first < last),
        }
    }

    /// Returns the first changed key in one range of the span.
    pub fn first_in(&self, from: &[u8], to: &[u8]) -> Result<Option<Key>, StoreError> {
        let next_known = |from: &[u8]| self.view.next_known_range(RangeKind::Unchanged, from, to, self.start);
        let Some(mut known) = next_known(from) else {
            return self.scan(from, to, self.has_many_ranges);
        };
        let mut rest = from.to_vec();
        loop {
            if let Some(key) = self.scan(&rest, &known.from, true)? {
                return Ok(Some(key));
            }
            rest = known.to;
            match (rest.as_slice() < to).then(|| next_known(&rest)).flatten() {
                Some(next) => known = next,
                None => return self.scan(&rest, to, true),
            }
        }
    }

    fn scan(&self, from: &[u8], to: &[u8], is_worth_keeping: bool) -> Result<Option<Key>, StoreError> {
        if from >= to {
            return Ok(None);
        }
        // Where the newest up to there is not above the start, no older one is.
        let mut newest = Versions::open(self.view, (from, to), self.until, self.start)?;
        let (mut keys, mut since) = (0, Timestamp(0));
        while let Some((key, version)) = newest.next()? {
            if version.commit_ts > self.start {
                return Ok(Some(key));
            }
            keys += 1;
            since = since.max(version.commit_ts);
        }
        if (is_worth_keeping || keys >= KEYS_WORTH_KEEPING) && newest.key_with_newer.is_none() {
            let range = KnownRange {
                from: from.to_vec(),
                to: to.to_vec(),
                since: since.max(newest.skipped_since),
            };
            self.view.keep_known_range(RangeKind::Unchanged, range);
        }
        Ok(None)
    }
}
