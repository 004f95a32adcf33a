//! The timeline, which relates timestamps to the time of day. It exists from format level 2.
//!
//! Its marks lie outside the [`Catalogue`](super::Catalogue), which every command loads whole. Both their timestamps and their
//! times only rise.

use serde::{Deserialize, Serialize};

use crate::ids::Timestamp;
use crate::store::{Pair, Read, StoreError, Write};

const MARKS: u8 = b't';
const NEWEST: &[u8] = b"u";
/// One command drops at most so many old marks.
const MAX_DROPPED: usize = 64;

/// Says that a timestamp had been issued by a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    pub at: Timestamp,
    /// Milliseconds since the epoch.
    pub time_ms: u64,
}

/// Adds a mark, unless a later timestamp has one. It keeps the marks that are needed for the last `keep_ms`.
pub(super) fn note(store: &mut dyn Write, mark: Mark, keep_ms: u64) -> Result<(), StoreError> {
    let before = newest(store)?;
    if before.is_some_and(|before| before.at >= mark.at) {
        return Ok(());
    }
    let time_ms = mark.time_ms.max(before.map_or(0, |before| before.time_ms));
    store.put(&place(mark.at), &time_ms.to_be_bytes())?;
    store.put(NEWEST, &mark.at.0.to_be_bytes())?;
    let oldest = from(store, Timestamp(0), MAX_DROPPED + 1)?;
    for pair in oldest.windows(2) {
        if pair[1].time_ms.saturating_add(keep_ms) <= time_ms {
            store.delete(&place(pair[0].at))?;
        }
    }
    Ok(())
}

pub fn newest(view: &dyn Read) -> Result<Option<Mark>, StoreError> {
    match view.get(NEWEST)? {
        Some(bytes) => at_or_above(view, Timestamp(number(&bytes)?)),
        None => Ok(None),
    }
}

/// Returns up to `count` marks at or above a timestamp.
pub fn from(view: &dyn Read, at: Timestamp, count: usize) -> Result<Vec<Mark>, StoreError> {
    let mark = |(place, time): Pair| {
        Ok(Mark {
            at: Timestamp(number(&place[1..])?),
            time_ms: number(&time)?,
        })
    };
    let rows = view.scan(&place(at), &[MARKS + 1])?;
    rows.take(count).map(|row| mark(row?)).collect()
}

/// Returns the mark that gives a commit its time.
pub fn at_or_above(view: &dyn Read, at: Timestamp) -> Result<Option<Mark>, StoreError> {
    Ok(from(view, at, 1)?.pop())
}

/// Returns the last mark at or before a time.
pub fn as_of(view: &dyn Read, time_ms: u64) -> Result<Option<Mark>, StoreError> {
    let Some(newest) = newest(view)? else {
        return Ok(None);
    };
    // All marks below `low` are early enough, and none at or above `high` is.
    let (mut low, mut high, mut found) = (0, newest.at.0.saturating_add(1), None);
    while low < high {
        let middle = low + (high - low) / 2;
        match at_or_above(view, Timestamp(middle))? {
            Some(mark) if mark.time_ms <= time_ms => (low, found) = (mark.at.0.saturating_add(1), Some(mark)),
            Some(_) | None => high = middle,
        }
    }
    Ok(found)
}

fn place(at: Timestamp) -> Vec<u8> {
    [&[MARKS][..], &at.0.to_be_bytes()].concat()
}

fn number(bytes: &[u8]) -> Result<u64, StoreError> {
    let bytes = bytes
        .try_into()
        .map_err(|_| StoreError::new("the timeline is damaged"))?;
    Ok(u64::from_be_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::store::MemoryStore;

    fn mark(at: u64, time_ms: u64) -> Mark {
        let at = Timestamp(at);
        Mark { at, time_ms }
    }

    #[test]
    fn times_never_fall_and_late_marks_are_ignored() {
        let mut store = MemoryStore::default();
        for noted in [mark(10, 5_000), mark(20, 4_000), mark(15, 9_000)] {
            note(&mut store, noted, u64::MAX).unwrap();
        }
        assert_eq!(
            from(&store, Timestamp(0), 9).unwrap(),
            [mark(10, 5_000), mark(20, 5_000)]
        );
    }

    proptest! {
        #[test]
        fn every_time_within_the_retention_finds_its_last_mark(
            steps in prop::collection::vec((1..1u64 << 41, 0..3_000u64), 1..80),
            keep_ms in 0..50_000u64,
            age_ms in 0..50_000u64,
        ) {
            let (mut store, mut all, mut last) = (MemoryStore::default(), Vec::new(), mark(0, 100_000));
            for (timestamps, ms) in steps {
                last = mark(last.at.0 + timestamps, last.time_ms + ms);
                note(&mut store, last, keep_ms).unwrap();
                all.push(last);
            }
            let time_ms = last.time_ms - age_ms.min(keep_ms);
            let expected = all.iter().copied().rfind(|mark| mark.time_ms <= time_ms);
            prop_assert_eq!(as_of(&store, time_ms).unwrap(), expected);
            let kept = from(&store, Timestamp(0), usize::MAX).unwrap();
            prop_assert!(kept.iter().skip(1).all(|mark| mark.time_ms + keep_ms > last.time_ms));
        }
    }
}
