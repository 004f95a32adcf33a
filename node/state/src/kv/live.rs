//! The live pairs of a snapshot with their commit timestamps: what a backup reads, and a restore ingests.
//!
//! They travel and are stored side by side, each as postcard: key, commit timestamp, value. Backups hold this form, so it is frozen.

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
    /// The newest commit among the keys that the page has passed, including those that are deleted.
    pub newest_commit: Timestamp,
}

impl<'a> LivePair<'a> {
    pub fn put(&self, pairs: &mut Vec<u8>) {
        put_number(pairs, self.key.len() as u64);
        pairs.extend_from_slice(self.key);
        put_number(pairs, self.commit_ts.0);
        put_number(pairs, self.value.len() as u64);
        pairs.extend_from_slice(self.value);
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

/// Takes every pair for [`live_at`].
pub fn take_all(pair: &LivePair, pairs: &mut Vec<u8>) -> Result<(), StoreError> {
    pair.put(pairs);
    Ok(())
}

/// Appends a number in LEB128, as postcard does.
#[inline]
fn put_number(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Reads `from <= key < to` at a snapshot, and lets `take` put what it wants of each pair into the page. It looks at about
/// `max_bytes`, wanted or not. The caller has refused snapshots below the version floor.
pub fn live_at(
    view: &dyn Read,
    (from, to): (&[u8], &[u8]),
    snapshot: Timestamp,
    max_bytes: usize,
    known: &Known,
    mut take: impl FnMut(&LivePair, &mut Vec<u8>) -> Result<(), StoreError>,
) -> Result<LivePage, StoreError> {
    let mut merged = Merged::open(view, (from, to), snapshot, snapshot, STRETCH)?;
    let (mut page, mut bytes) = (LivePage::default(), 0);
    while let Some((key, found)) = merged.next()? {
        if page.pairs.len().max(bytes) >= max_bytes.max(1) || page.blocked.len() >= MAX_INTENTS {
            page.resume = Some(key);
            break;
        }
        bytes += key.len();
        match decide(found, snapshot, known) {
            Decision::Value(None, commit_ts) => page.newest_commit = page.newest_commit.max(commit_ts),
            Decision::Value(Some(value), commit_ts) => {
                page.newest_commit = page.newest_commit.max(commit_ts);
                bytes += value.len();
                let (key, value) = (key.as_slice(), value.as_ref());
                take(&LivePair { key, commit_ts, value }, &mut page.pairs)?;
            }
            Decision::Ask(intent) => page.blocked.push(MetIntent { key, intent }),
        }
    }
    page.newest_commit = page.newest_commit.max(merged.skipped_since());
    Ok(page)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use serde_bytes::Bytes;

    use super::*;

    proptest! {
        #[test]
        fn a_pair_is_written_as_postcard_writes_it(
            key in vec(any::<u8>(), 0..200),
            value in vec(any::<u8>(), 0..200),
            number: u64,
            shift in 0..64,
        ) {
            let (commit_ts, mut bytes) = (Timestamp(number >> shift), Vec::new());
            LivePair { key: &key, commit_ts, value: &value }.put(&mut bytes);
            let fields = (Bytes::new(&key), commit_ts, Bytes::new(&value));
            prop_assert_eq!(bytes, postcard::to_allocvec(&fields).unwrap());
        }
    }
}
