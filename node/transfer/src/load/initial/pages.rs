//! Reads the pairs of a first load back from their buckets, and sorts them into pages.

use std::collections::VecDeque;
use std::io;
use std::ops::RangeInclusive;
use std::sync::Arc;

use kotoba_state::kv::LivePair;

use crate::load::sort::BucketSort;

/// A page becomes one entry of a log.
const PAGE_BYTES: usize = 512 << 10;
/// A slot with more pairs than this, such as that of a hub, is sorted in several runs. It then only loads more slowly.
const MAX_RUN_BYTES: usize = 16 << 20;

/// The pages of a range of slots.
pub(super) struct Pages {
    sort: Arc<BucketSort>,
    slot: u16,
    last_slot: u16,
    /// The position of the next chunk of the slot.
    chunk: usize,
    max_run_bytes: usize,
    ready: VecDeque<Vec<u8>>,
}

impl Pages {
    pub(super) fn new(sort: Arc<BucketSort>, slots: RangeInclusive<u16>) -> Self {
        Pages {
            sort,
            slot: *slots.start(),
            last_slot: *slots.end(),
            chunk: 0,
            max_run_bytes: MAX_RUN_BYTES,
            ready: VecDeque::new(),
        }
    }

    /// Returns whole slots that fill a page, or a part of a large slot.
    fn read_run(&mut self) -> io::Result<Vec<u8>> {
        let mut run = Vec::with_capacity(2 * PAGE_BYTES);
        while self.slot <= self.last_slot
            && run.len() < self.max_run_bytes
            && (self.chunk > 0 || run.len() < PAGE_BYTES)
        {
            match self.sort.chunk(self.slot.into(), self.chunk) {
                Some(chunk) => {
                    run.extend(chunk?);
                    self.chunk += 1;
                }
                None => (self.slot, self.chunk) = (self.slot + 1, 0),
            }
        }
        Ok(run)
    }

    fn sort_run(&mut self) -> io::Result<()> {
        let run = self.read_run()?;
        let with_beginnings = LivePair::all_in(&run).map(|pair| pair.map(|pair| (beginning_of(pair.key), pair)));
        let mut pairs = Result::<Vec<_>, _>::from_iter(with_beginnings).map_err(io::Error::other)?;
        pairs.sort_unstable_by_key(|(beginning, pair)| (*beginning, pair.key));
        let page_bytes = run.len().div_ceil((run.len() / PAGE_BYTES).max(1));
        let mut pairs = pairs.into_iter().peekable();
        while pairs.peek().is_some() {
            let mut page = Vec::with_capacity(page_bytes + page_bytes / 16);
            while let Some((_, pair)) = pairs.next_if(|_| page.len() < page_bytes) {
                pair.put(&mut page);
            }
            self.ready.push_back(page);
        }
        Ok(())
    }
}

/// Returns a number that orders keys by their first bytes. It decides most comparisons without reading the keys.
fn beginning_of(key: &[u8]) -> u128 {
    let mut bytes = [0; size_of::<u128>()];
    let length = key.len().min(bytes.len());
    bytes[..length].copy_from_slice(&key[..length]);
    u128::from_be_bytes(bytes)
}

impl Iterator for Pages {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.ready.is_empty()
            && let Err(error) = self.sort_run()
        {
            return Some(Err(error));
        }
        self.ready.pop_front().map(Ok)
    }
}

#[cfg(test)]
mod tests {
    use kotoba_state::ids::Timestamp;
    use kotoba_state::kv::slot_key;

    use super::*;

    #[test]
    fn the_pages_hold_each_pair_of_their_slots_once_and_in_order_unless_a_slot_is_too_large() {
        let (mut sort, mut expected) = (BucketSort::new(100_000), Vec::new());
        for number in 0..4_000_u32 {
            let slot = [3, 4, 4, 4, 9, 10][number as usize % 6];
            let key = slot_key(slot, &number.wrapping_mul(2_654_435_761).to_be_bytes());
            let (commit_ts, value, mut bytes) = (Timestamp(1), &[0; 1_000], Vec::new());
            LivePair {
                key: &key,
                commit_ts,
                value,
            }
            .put(&mut bytes);
            sort.push(slot.into(), &bytes).unwrap();
            expected.extend((slot < 10).then_some(key));
        }
        expected.sort();
        let sort = Arc::new(sort);
        for (max_run_bytes, is_sorted) in [(MAX_RUN_BYTES, true), (300_000, false)] {
            let pages = Pages {
                max_run_bytes,
                ..Pages::new(sort.clone(), 0..=9)
            };
            let mut keys = Vec::new();
            for page in pages.map(Result::unwrap) {
                assert!((1..2 * PAGE_BYTES + 1_100).contains(&page.len()));
                keys.extend(LivePair::all_in(&page).map(|pair| pair.unwrap().key.to_vec()));
            }
            assert_eq!(keys.is_sorted(), is_sorted);
            keys.sort();
            assert_eq!(keys, expected);
        }
    }
}
