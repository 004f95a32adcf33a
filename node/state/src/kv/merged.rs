//! What a range has at a snapshot, in key order: versions and intents merged.

use std::cmp::Ordering;
use std::collections::VecDeque;

use super::command::Key;
use super::intents::{self, Intent};
use super::keys;
use super::newest::Versions;
use super::scan::ScanLimits;
use super::span::after;
use super::versions::Stored;
use crate::ids::Timestamp;
use crate::store::{Pairs, Read, StoreError};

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
    /// `from <= key < to`, for pages of such limits. Deletions at or below `skips_up_to` may be left out.
    pub fn open(
        view: &'a dyn Read,
        (from, to): (&[u8], &'a [u8]),
        snapshot: Timestamp,
        skips_up_to: Timestamp,
        limits: ScanLimits,
    ) -> Result<Self, StoreError> {
        Ok(Merged {
            view,
            limits,
            versions: Versions::open(view, (from, to), snapshot, skips_up_to)?,
            ahead: VecDeque::new(),
            intents: Box::new(std::iter::empty()),
            intent: None,
            rest: Some(from.to_vec()),
            to,
        })
    }

    /// Returns a timestamp that no deletion exceeds that was left out so far.
    pub fn skipped_since(&self) -> Timestamp {
        self.versions.skipped_since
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
