//! Reading a range at a snapshot: versions and intents merged in key order, a page at a time.

use bytes::Bytes;

use super::command::Key;
use super::intents::{Intent, MetIntent};
use super::keys;
use super::merged::{Found, Merged};
use super::read::{Known, Seen, see, value};
use super::span::after;
use super::versions::Stored;
use crate::ids::Timestamp;
use crate::known_ranges::RangeKind;
use crate::store::{Pair, Read, StoreError};

/// Blocking intents after which a page stops: they are asked about together, and more would wait on few answers.
const MAX_INTENTS: usize = 128;
/// Keys visited for one page, so that a range full of deletions cannot hold a request for ever.
const MAX_KEYS: usize = 65_536;
/// One page of a descending scan reaches back over at most so many dead ranges.
const MAX_DEAD_RANGES: usize = 8;

/// Where a page ends at the latest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScanLimits {
    pub pairs: usize,
    /// Of keys and values; at least one pair is returned however large.
    pub bytes: usize,
}

/// One page of a range.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScanPage {
    /// In key order; without the keys that blocking intents stand on.
    pub pairs: Vec<Pair>,
    /// Intents whose transactions the reader has to ask about, then read again.
    pub blocked: Vec<MetIntent>,
    /// Where the next page starts; `None` where the range is done.
    pub resume: Option<Key>,
    /// Nothing that the page shows was committed later, and neither were its deletions. It is 0 if there is nothing.
    pub since: Timestamp,
}

/// Reads the keys `from <= key < to` at a snapshot, with their values or without. The caller has refused snapshots below the
/// version floor.
pub fn scan_at(
    view: &dyn Read,
    from: &[u8],
    to: &[u8],
    snapshot: Timestamp,
    limits: ScanLimits,
    keys_only: bool,
    known: &Known,
) -> Result<ScanPage, StoreError> {
    let taken = |value: &Bytes| match keys_only {
        true => Bytes::new(),
        false => value.clone(),
    };
    let mut merged = Merged::open(view, (from, to), snapshot, snapshot, limits)?;
    let mut page = ScanPage::default();
    let mut bytes = 0;
    let mut visited = 0;
    // The last key that was visited, unless it is that of the last pair.
    let mut passed: Option<Key> = None;
    while let Some((key, found)) = merged.next()? {
        let full = page.pairs.len() >= limits.pairs || bytes >= limits.bytes;
        if full || page.blocked.len() >= MAX_INTENTS || visited >= MAX_KEYS {
            let last = passed.as_deref().or(page.pairs.last().map(|(key, _)| key.as_ref()));
            page.resume = Some(last.map_or_else(|| from.to_vec(), after));
            break;
        }
        visited += 1;
        match decide(found, snapshot, known) {
            Decision::Value(None, since) => {
                page.since = page.since.max(since);
                passed = Some(key);
            }
            Decision::Value(Some(value), since) => {
                page.since = page.since.max(since);
                bytes += key.len() + value.len();
                passed = None;
                page.pairs.push((key.into(), taken(&value)));
            }
            Decision::Ask(intent) => {
                passed = Some(key.clone());
                page.blocked.push(MetIntent { key, intent });
            }
        }
    }
    page.since = page.since.max(merged.skipped_since());
    Ok(page)
}

/// Returns a key of a range from which about `count` versions remain. If that key is known to be deleted at the snapshot,
/// the count begins again before its run of deleted keys.
pub fn start_of_last(
    view: &dyn Read,
    (from, to): (&[u8], &[u8]),
    snapshot: Timestamp,
    count: usize,
) -> Result<Key, StoreError> {
    let mut start = to.to_vec();
    for _ in 0..MAX_DEAD_RANGES {
        let (first, end) = keys::versions_in(from, &start);
        let Some(place) = view.start_of_last(&first, &end, count)? else {
            return Ok(from.to_vec());
        };
        start = keys::parse_version(&place)?.0;
        match view.next_known_range(RangeKind::Dead, &start, &after(&start), snapshot) {
            Some(dead) if from < dead.from.as_slice() => start = dead.from,
            Some(_) => return Ok(from.to_vec()),
            None => break,
        }
    }
    Ok(start)
}

pub(super) enum Decision {
    /// With when it was committed.
    Value(Option<Bytes>, Timestamp),
    Ask(Intent),
}

pub(super) fn decide(found: Found, snapshot: Timestamp, known: &Known) -> Decision {
    let committed = |version: Option<Stored>| match version {
        Some(version) => Decision::Value(version.value, version.commit_ts),
        None => Decision::Value(None, Timestamp(0)),
    };
    match found.intent {
        None => committed(found.version),
        Some(intent) => match see(&intent, snapshot, known) {
            Seen::Ignore => committed(found.version),
            Seen::Take(since) => Decision::Value(value(intent.op), since),
            Seen::Ask => Decision::Ask(intent),
        },
    }
}
