//! The live pairs of a snapshot with their commit timestamps: what a backup reads, and a restore ingests.
//!
//! They travel and are stored side by side, each as postcard: key, commit timestamp, value. Backups hold this form, so it is frozen.

use serde_bytes::Bytes;

use super::command::Key;
use super::intents::MetIntent;
use super::merged::Merged;
use super::read::Known;
use super::scan::{Decision, ScanLimits, decide};
use crate::ids::Timestamp;
use crate::store::{Read, StoreError};

/// Versions that are read ahead; a page reads at most one such stretch in vain.
const STRETCH: ScanLimits = ScanLimits {
    pairs: 128,
    bytes: 64 << 10,
};
/// Blocking intents after which a page stops.
const MAX_INTENTS: usize = 128;

/// A key with the value that a snapshot shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LivePair<'a> {
    pub key: &'a [u8],
    pub commit_ts: Timestamp,
    pub value: &'a [u8],
}

/// One page of a range.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LivePage {
    /// In key order. Of no use where `blocked` has intents.
    pub pairs: Vec<u8>,
    /// Intents whose transactions the reader has to ask about, then read again.
    pub blocked: Vec<MetIntent>,
    /// Where the next page starts; `None` where the range is done.
    pub resume: Option<Key>,
}

impl<'a> LivePair<'a> {
    pub fn put(&self, pairs: &mut Vec<u8>) {
        let fields = (Bytes::new(self.key), self.commit_ts, Bytes::new(self.value));
        *pairs = postcard::to_extend(&fields, std::mem::take(pairs)).expect("a vector takes every byte");
    }

    /// Ends behind the first error.
    pub fn all_in(mut pairs: &'a [u8]) -> impl Iterator<Item = Result<LivePair<'a>, StoreError>> {
        std::iter::from_fn(move || {
            if pairs.is_empty() {
                return None;
            }
            let taken = postcard::take_from_bytes(std::mem::take(&mut pairs));
            Some(taken.map_err(StoreError::new).map(|((key, commit_ts, value), rest)| {
                pairs = rest;
                LivePair { key, commit_ts, value }
            }))
        })
    }
}

/// Reads `from <= key < to` at a snapshot, and takes the pairs that `is_wanted` agrees to. It looks at about `max_bytes`, wanted or
/// not. The caller has refused snapshots below the version floor.
pub fn live_at(
    view: &dyn Read,
    (from, to): (&[u8], &[u8]),
    snapshot: Timestamp,
    max_bytes: usize,
    known: &Known,
    mut is_wanted: impl FnMut(&LivePair) -> Result<bool, StoreError>,
) -> Result<LivePage, StoreError> {
    let mut merged = Merged::open(view, from, to, snapshot, STRETCH)?;
    let (mut page, mut bytes) = (LivePage::default(), 0);
    while let Some((key, found)) = merged.next()? {
        if bytes >= max_bytes.max(1) || page.blocked.len() >= MAX_INTENTS {
            page.resume = Some(key);
            break;
        }
        bytes += key.len();
        match decide(found, snapshot, known) {
            Decision::Value(None, _) => {}
            Decision::Value(Some(value), commit_ts) => {
                bytes += value.len();
                let (key, value) = (key.as_slice(), value.as_ref());
                let pair = LivePair { key, commit_ts, value };
                if is_wanted(&pair)? {
                    pair.put(&mut page.pairs);
                }
            }
            Decision::Ask(intent) => page.blocked.push(MetIntent { key, intent }),
        }
    }
    Ok(page)
}
