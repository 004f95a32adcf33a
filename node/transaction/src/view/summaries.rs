//! Answers counts from summaries in the node cache.
//!
//! A summary that is missing is made from the keys of its slot. It is kept only if the snapshot shows the newest state of all of them.

use std::sync::Arc;

use kotoba_cache::summary::{SLOTS_OF_A_REGION, counts_of_region, counts_of_slot};
use kotoba_graph::count::{Counts, KEYS_AT_ONCE};
use kotoba_graph::id::Slot;
use kotoba_graph::key::database::split_suffix;
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Key, Known, ScanLimits, scan_at};
use kotoba_state::store::{Admit, Extract, Scope, StoreError};

use super::evaluate::{MAX_ANSWER_BYTES, Reader, rest_of};

const KEYS_OF_A_PAGE: usize = 8_192;
/// A slot with more keys of a kind is counted in several answers, and its count is not kept.
const MAX_KEYS_OF_A_SLOT: usize = 1 << 20;

/// The progress of one count through its slots.
struct Walk<'s> {
    scan: &'s SlotScan,
    loaded_keys: usize,
    /// If this is set, the answer ends before this key.
    resume: Option<Key>,
}

/// What the keys behind a summary have in common.
pub(super) struct Origin {
    pub since: Timestamp,
    /// All keys were read, and none has an intent or a version above the snapshot.
    pub may_be_kept: bool,
}

impl Origin {
    pub fn new() -> Self {
        Origin {
            since: Timestamp(0),
            may_be_kept: true,
        }
    }
}

impl Walk<'_> {
    /// Returns false if the answer has to end before a slot.
    fn enters(&mut self, slot: Slot, bytes_left: usize) -> bool {
        let is_full = self.loaded_keys >= KEYS_AT_ONCE || bytes_left == 0;
        if self.resume.is_none() && is_full && slot > self.scan.first {
            self.resume = Some(self.scan.range.in_slot(slot).0);
        }
        self.resume.is_none()
    }
}

impl Reader<'_> {
    pub(super) fn count(&mut self, scan: &SlotScan) -> Result<Answer, StoreError> {
        if split_suffix(&scan.range.suffix_from).1.len() != 1 {
            return Err(StoreError::new("a count must cover all keys of one kind"));
        }
        let mut walk = Walk {
            scan,
            loaded_keys: 0,
            resume: None,
        };
        let (mut counts, mut next) = (Counts::default(), Some(scan.first));
        while let Some(region) = next.and_then(|first| scan.within(first, end_of_region(first)))
            && walk.enters(region.first, self.bytes_left)
        {
            let encoded = self.count_region(&mut walk, &region)?;
            let new_bytes = counts.add_encoded(&encoded).map_err(StoreError::new)?;
            self.spend(new_bytes);
            next = region.last.next();
        }
        let rest = walk.resume.map(|next| rest_of(scan, &next)).transpose()?;
        Ok(Answer::Pairs {
            pairs: counts.into_answer(),
            more: Vec::from_iter(rest.map(Read::Count)),
        })
    }

    /// Returns the encoded counts of some slots of one region.
    fn count_region(&mut self, walk: &mut Walk, region: &SlotScan) -> Result<Arc<[u8]>, StoreError> {
        let subject = counts_of_region(&region.range.in_slot(region.first).0);
        let slots = region.first.number()..=region.last.number();
        let is_whole = slots.len() == usize::from(SLOTS_OF_A_REGION) && region.after.is_none();
        if let Some(kept) = is_whole.then(|| self.kept(&subject)).flatten() {
            return Ok(kept.bytes);
        }
        let (mut counts, mut origin, mut bytes) = (Counts::default(), Origin::new(), 0);
        for (slot, (from, to)) in slots.filter_map(Slot::new).zip(region.ranges()) {
            if !walk.enters(slot, self.bytes_left.saturating_sub(bytes)) {
                break;
            }
            let is_from_start = slot > region.first || region.after.is_none();
            let own = self.count_slot(walk, from, &to, is_from_start, &mut origin)?;
            bytes += counts.add_encoded(&own).map_err(StoreError::new)?;
        }
        origin.may_be_kept &= is_whole && walk.resume.is_none();
        Ok(self.keep(&subject, counts.encode(), &origin))
    }

    fn count_slot(
        &mut self,
        walk: &mut Walk,
        from: Key,
        to: &[u8],
        is_from_start: bool,
        of_region: &mut Origin,
    ) -> Result<Arc<[u8]>, StoreError> {
        let subject = counts_of_slot(&from);
        if let Some(kept) = is_from_start.then(|| self.kept(&subject)).flatten() {
            of_region.since = of_region.since.max(kept.since);
            return Ok(kept.bytes);
        }
        let (mut counts, mut origin, mut bytes) = (Counts::default(), Origin::new(), 0);
        let last_key = walk.loaded_keys + MAX_KEYS_OF_A_SLOT;
        walk.resume = Some(from);
        while let Some(from) = walk.resume.take() {
            let keys;
            (keys, walk.resume) = self.keys_in(&from, to, &mut origin)?;
            walk.loaded_keys += keys.len();
            let own = Counts::of_keys(&keys).map_err(StoreError::new)?;
            bytes += counts.add_encoded(&own.encode()).map_err(StoreError::new)?;
            if walk.loaded_keys >= last_key || bytes >= self.bytes_left || !self.blocked.is_empty() {
                break;
            }
        }
        origin.may_be_kept &= is_from_start && walk.resume.is_none();
        of_region.since = of_region.since.max(origin.since);
        of_region.may_be_kept &= origin.may_be_kept;
        Ok(self.keep(&subject, counts.encode(), &origin))
    }

    /// Returns a page of keys at the snapshot, and the key at which the next page begins.
    pub(super) fn keys_in(
        &mut self,
        from: &[u8],
        to: &[u8],
        origin: &mut Origin,
    ) -> Result<(Vec<Pair>, Option<Key>), StoreError> {
        let limits = ScanLimits {
            pairs: KEYS_OF_A_PAGE,
            bytes: MAX_ANSWER_BYTES,
        };
        let mut page = scan_at(self.view, from, to, Timestamp(u64::MAX), limits, true, &Known::new())?;
        if !page.blocked.is_empty() || page.since > self.snapshot {
            origin.may_be_kept = false;
            page = scan_at(self.view, from, to, self.snapshot, limits, true, self.known)?;
            self.blocked.append(&mut page.blocked);
        }
        origin.since = origin.since.max(page.since);
        self.since = self.since.max(page.since);
        Ok((page.pairs, page.resume))
    }

    pub(super) fn kept(&mut self, subject: &[u8]) -> Option<Extract> {
        let extract = self.view.extract(Scope::Summary, subject);
        let extract = extract.filter(|extract| extract.since <= self.snapshot)?;
        self.since = self.since.max(extract.since);
        Some(extract)
    }

    pub(super) fn keep(&self, subject: &[u8], encoded: Vec<u8>, origin: &Origin) -> Arc<[u8]> {
        let extract = Extract {
            bytes: encoded.into(),
            since: origin.since,
        };
        if origin.may_be_kept {
            self.view
                .keep_extract(Scope::Summary, subject, extract.clone(), Admit::ByEvicting);
        }
        extract.bytes
    }
}

fn end_of_region(slot: Slot) -> Slot {
    Slot::new(slot.number() | (SLOTS_OF_A_REGION - 1)).unwrap_or(Slot::LAST)
}
