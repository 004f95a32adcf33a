//! What a range has at a snapshot, in key order: versions and intents merged.

use std::cmp::Ordering;
use std::collections::VecDeque;
use std::iter::Peekable;

use super::command::Key;
use super::intents::{self, Intent};
use super::keys::{self, Bounds};
use super::scan::ScanLimits;
use super::span::after;
use super::versions::Stored;
use crate::ids::Timestamp;
use crate::store::{Pairs, Read, StoreError};

/// Versions above the snapshot that are stepped over before it is cheaper to seek.
const STEPS_BEFORE_SEEK: usize = 8;

/// What a key has: its version at the snapshot and its intent.
pub(super) struct Found {
    pub version: Option<Stored>,
    pub intent: Option<Intent>,
}

/// Keys that have a version at the snapshot or an intent, in order.
///
/// It goes on by stretches of a page's versions, and looks for intents no further than those reach: a large transaction leaves
/// crowds of deleted intents in memory, and a search for the next that is not deleted steps over all of them.
pub(super) struct Merged<'a> {
    view: &'a dyn Read,
    limits: ScanLimits,
    versions: Versions<'a>,
    /// Of the stretch that is read.
    ahead: VecDeque<(Key, Stored)>,
    intents: Pairs<'a>,
    intent: Option<(Key, Intent)>,
    /// What is behind the stretch, unless it was the last.
    rest: Option<Key>,
    to: &'a [u8],
}

impl<'a> Merged<'a> {
    /// `from <= key < to`, for pages of such limits.
    pub fn open(
        view: &'a dyn Read,
        from: &[u8],
        to: &'a [u8],
        snapshot: Timestamp,
        limits: ScanLimits,
    ) -> Result<Self, StoreError> {
        Ok(Merged {
            view,
            limits,
            versions: Versions::open(view, keys::versions_in(from, to), snapshot)?,
            ahead: VecDeque::new(),
            intents: Box::new(std::iter::empty()),
            intent: None,
            rest: Some(from.to_vec()),
            to,
        })
    }

    pub fn next(&mut self) -> Result<Option<(Key, Found)>, StoreError> {
        while self.ahead.is_empty() && self.intent.is_none() {
            let Some(from) = self.rest.take() else {
                return Ok(None);
            };
            self.read_stretch(&from)?;
        }
        let order = match (self.ahead.front(), &self.intent) {
            (_, None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some((version, _)), Some((intent, _))) => version.cmp(intent),
        };
        let mut key = Key::new();
        let mut found = Found {
            version: None,
            intent: None,
        };
        if order.is_le()
            && let Some((at, version)) = self.ahead.pop_front()
        {
            (key, found.version) = (at, Some(version));
        }
        if order.is_ge() {
            let next = self.next_intent()?;
            if let Some((at, intent)) = std::mem::replace(&mut self.intent, next) {
                (key, found.intent) = (at, Some(intent));
            }
        }
        Ok(Some((key, found)))
    }

    /// The versions of a full page with the one behind it, which shows that there is more, and the intents up to there.
    fn read_stretch(&mut self, from: &[u8]) -> Result<(), StoreError> {
        let (mut bytes, mut is_full) = (0, false);
        while !is_full && let Some((key, version)) = self.versions.next()? {
            is_full = self.ahead.len() >= self.limits.pairs || bytes >= self.limits.bytes;
            bytes += key.len() + version.value.as_ref().map_or(0, |value| value.len());
            self.ahead.push_back((key, version));
        }
        self.rest = match self.ahead.back() {
            Some((last, _)) if is_full => Some(after(last)),
            _ => None,
        };
        let (first, end) = keys::intents_in(from, self.rest.as_deref().unwrap_or(self.to));
        self.intents = self.view.scan(&first, &end)?;
        self.intent = self.next_intent()?;
        Ok(())
    }

    fn next_intent(&mut self) -> Result<Option<(Key, Intent)>, StoreError> {
        let Some(pair) = self.intents.next() else {
            return Ok(None);
        };
        let (place, bytes) = pair?;
        Ok(Some((keys::parse_intent(&place), intents::parse(&bytes)?)))
    }
}

/// Of every key of a range the newest version at or below the snapshot.
pub(super) struct Versions<'a> {
    view: &'a dyn Read,
    end: Vec<u8>,
    snapshot: Timestamp,
    pairs: Peekable<Pairs<'a>>,
}

impl<'a> Versions<'a> {
    pub fn open(view: &'a dyn Read, (start, end): Bounds, snapshot: Timestamp) -> Result<Self, StoreError> {
        let pairs = view.scan(&start, &end)?.peekable();
        Ok(Versions {
            view,
            end,
            snapshot,
            pairs,
        })
    }

    pub fn next(&mut self) -> Result<Option<(Key, Stored)>, StoreError> {
        let mut steps = 0;
        while let Some(pair) = self.pairs.next() {
            let (place, bytes) = pair?;
            let (key, commit_ts) = keys::parse_version(&place)?;
            if commit_ts <= self.snapshot {
                let version = Stored::of_bytes(commit_ts, &bytes)?;
                self.skip_older(keys::key_part(&place, commit_ts), &key)?;
                return Ok(Some((key, version)));
            }
            steps += 1;
            if steps == STEPS_BEFORE_SEEK {
                self.seek(keys::version(&key, self.snapshot))?;
                steps = 0;
            }
        }
        Ok(None)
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
