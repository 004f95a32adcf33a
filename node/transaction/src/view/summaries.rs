//! Answers counts, and the nodes that have edges of a type, from summaries in the node cache.
//!
//! A summary that is missing is made from the keys of its slot. It is kept only if the snapshot shows the newest state of all of them.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use kotoba_cache::{SLOTS_OF_A_REGION, Summary};
use kotoba_graph::count::{Counted, Counts, KEYS_AT_ONCE, lists_of};
use kotoba_graph::id::Slot;
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::read::{Answer, Pair, Read, SlotScan};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Key, Known, ScanLimits, scan_at};
use kotoba_state::store::{Admit, Extract, Scope, StoreError};

use super::evaluate::{MAX_ANSWER_BYTES, Reader, rest_of};

/// A slot with more keys of a kind is read in pages, and its summary is not kept.
const KEYS_OF_A_PAGE: usize = 32_768;

/// The progress of one read through its slots.
struct Walk<'s> {
    scan: &'s SlotScan,
    summary: Summary,
    /// The keys that are summed up. The range of the scan may be wider.
    range: SlotRange,
    loaded_keys: usize,
    /// If this is set, the answer ends before this key.
    resume: Option<Key>,
}

/// What the keys behind a summary have in common.
struct Origin {
    since: Timestamp,
    /// All keys were read, and none has an intent or a version above the snapshot.
    may_be_kept: bool,
}

impl Origin {
    fn new() -> Self {
        Origin {
            since: Timestamp(0),
            may_be_kept: true,
        }
    }

    fn add(&mut self, other: &Origin) {
        self.since = self.since.max(other.since);
        self.may_be_kept &= other.may_be_kept;
    }
}

impl<'s> Walk<'s> {
    fn new(scan: &'s SlotScan, summary: Summary, range: SlotRange) -> Self {
        Walk {
            scan,
            summary,
            range,
            loaded_keys: 0,
            resume: None,
        }
    }

    /// Returns the key after which the read of a slot continues.
    fn after(&self, slot: Slot) -> Option<&[u8]> {
        self.scan.after.as_deref().filter(|_| slot == self.scan.first)
    }

    /// Returns false if the answer has to end before a slot.
    fn enters(&mut self, slot: Slot, bytes_left: usize) -> bool {
        let is_full = self.loaded_keys >= KEYS_AT_ONCE || bytes_left == 0;
        if self.resume.is_none() && is_full && slot > self.scan.first {
            self.resume = Some(self.scan.range.in_slot(slot).0);
        }
        self.resume.is_none()
    }

    fn rest(&self) -> Result<Option<SlotScan>, StoreError> {
        self.resume.as_ref().map(|next| rest_of(self.scan, next)).transpose()
    }
}

fn slots(first: Slot, last: Slot) -> impl Iterator<Item = Slot> {
    (first.number()..=last.number()).filter_map(Slot::new)
}

fn malformed() -> StoreError {
    StoreError::new("a read asks for a summary of keys that have none")
}

impl Reader<'_> {
    pub(super) fn count(&mut self, scan: &SlotScan) -> Result<Answer, StoreError> {
        let counted = Counted::of_read(scan).ok_or_else(malformed)?;
        let summary = match counted {
            Counted::Nodes => Summary::Nodes,
            Counted::Labels => Summary::Labels,
            Counted::EdgeTypes => Summary::EdgeTypes,
            Counted::HalvesByLabel { is_out: true } => Summary::OutHalvesByLabel,
            Counted::HalvesByLabel { is_out: false } => Summary::InHalvesByLabel,
        };
        let mut walk = Walk::new(scan, summary, counted.range());
        let mut counts = Counts::default();
        let mut next = Some(scan.first);
        while let Some(first) = next.filter(|first| *first <= scan.last && walk.enters(*first, self.bytes_left)) {
            let end_of_region = Slot::new(first.number() | (SLOTS_OF_A_REGION - 1)).unwrap_or(Slot::LAST);
            let last = end_of_region.min(scan.last);
            let encoded = self.count_region(&mut walk, counted, first, last)?;
            let new_bytes = counts.add_encoded(&encoded).map_err(StoreError::new)?;
            self.spend(new_bytes);
            next = last.next();
        }
        Ok(Answer::Pairs {
            pairs: counts.into_answer(),
            more: Vec::from_iter(walk.rest()?.map(Read::Count)),
        })
    }

    /// Returns the encoded counts of some slots of one region.
    fn count_region(
        &mut self,
        walk: &mut Walk,
        counted: Counted,
        first: Slot,
        last: Slot,
    ) -> Result<Arc<[u8]>, StoreError> {
        let subject = walk.summary.of_region(first.number());
        let is_whole = last.number() - first.number() == SLOTS_OF_A_REGION - 1 && walk.after(first).is_none();
        if let Some(kept) = is_whole.then(|| self.kept(&subject)).flatten() {
            return Ok(kept.bytes);
        }
        let (mut counts, mut origin, mut bytes) = (Counts::default(), Origin::new(), 0);
        for slot in slots(first, last) {
            if !walk.enters(slot, self.bytes_left.saturating_sub(bytes)) {
                break;
            }
            let own = self.summary_of_slot(walk, slot, &mut origin, |reader, keys, origin| {
                Ok(reader.count_keys(counted, slot, keys, origin)?.encode())
            })?;
            bytes += counts.add_encoded(&own).map_err(StoreError::new)?;
        }
        origin.may_be_kept &= is_whole && walk.resume.is_none();
        Ok(self.keep(&subject, counts.encode(), &origin))
    }

    fn count_keys(
        &mut self,
        counted: Counted,
        slot: Slot,
        keys: &[Pair],
        origin: &mut Origin,
    ) -> Result<Counts, StoreError> {
        if !matches!(counted, Counted::HalvesByLabel { .. }) {
            return Counts::of_keys(keys).map_err(StoreError::new);
        }
        let mut counts = Counts::default();
        let key::Range { from, to } = key::labels_in(slot);
        let mut next = Some(from).filter(|_| !keys.is_empty());
        while let Some(from) = next.filter(|_| self.blocked.is_empty()) {
            let labels;
            (labels, next) = self.keys_in(&from, &to, origin)?;
            counts.add(Counts::of_halves_by_label(keys, &labels).map_err(StoreError::new)?);
        }
        // An intent of an earlier read may have ended the loop.
        origin.may_be_kept &= self.blocked.is_empty();
        Ok(counts)
    }

    pub(super) fn incident_nodes(&mut self, scan: &SlotScan, edge_type: &str) -> Result<Answer, StoreError> {
        let summary = match &scan.range {
            range if *range == key::out_halves_everywhere() => Summary::Sources,
            range if *range == key::in_halves_everywhere() => Summary::Targets,
            _ => return Err(malformed()),
        };
        let mut walk = Walk::new(scan, summary, scan.range.clone());
        let mut ids = Vec::new();
        for slot in slots(scan.first, scan.last) {
            if !walk.enters(slot, self.bytes_left) {
                break;
            }
            let encoded =
                self.summary_of_slot(&mut walk, slot, &mut Origin::new(), |_, keys, _| nodes_by_type(keys))?;
            let own = nodes_of_type(&encoded, edge_type).map_err(StoreError::new)?;
            self.spend(own.len());
            ids.extend_from_slice(own);
        }
        let rest = walk.rest()?.map(|halves| Read::IncidentNodes {
            halves,
            edge_type: edge_type.to_owned(),
        });
        Ok(Answer::Pairs {
            pairs: vec![(Bytes::new(), ids.into())],
            more: Vec::from_iter(rest),
        })
    }

    /// Returns the summary of a slot, or that of its next page. What it is made from is added to `outer`.
    fn summary_of_slot(
        &mut self,
        walk: &mut Walk,
        slot: Slot,
        outer: &mut Origin,
        summarize: impl FnOnce(&mut Self, &[Pair], &mut Origin) -> Result<Vec<u8>, StoreError>,
    ) -> Result<Arc<[u8]>, StoreError> {
        let subject = walk.summary.of_slot(slot.number());
        let after = walk.after(slot).map(key::successor);
        if let Some(kept) = after.is_none().then(|| self.kept(&subject)).flatten() {
            outer.since = outer.since.max(kept.since);
            return Ok(kept.bytes);
        }
        let (from, to) = walk.range.in_slot(slot);
        let mut origin = Origin::new();
        let keys;
        (keys, walk.resume) = self.keys_in(after.as_ref().unwrap_or(&from), &to, &mut origin)?;
        walk.loaded_keys += keys.len();
        origin.may_be_kept &= after.is_none() && walk.resume.is_none();
        let encoded = summarize(self, &keys, &mut origin)?;
        outer.add(&origin);
        Ok(self.keep(&subject, encoded, &origin))
    }

    /// Returns a page of keys at the snapshot, and the key at which the next page begins.
    fn keys_in(&mut self, from: &[u8], to: &[u8], origin: &mut Origin) -> Result<(Vec<Pair>, Option<Key>), StoreError> {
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

    fn kept(&mut self, subject: &[u8]) -> Option<Extract> {
        let extract = self.view.extract(Scope::Summary, subject);
        let extract = extract.filter(|extract| extract.since <= self.snapshot)?;
        self.since = self.since.max(extract.since);
        Some(extract)
    }

    fn keep(&self, subject: &[u8], encoded: Vec<u8>, origin: &Origin) -> Arc<[u8]> {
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

/// Packs the ids of the nodes that have halves of each type. The result is empty for an empty slot, which then takes no cache.
fn nodes_by_type(halves: &[Pair]) -> Result<Vec<u8>, StoreError> {
    let mut nodes = BTreeMap::<String, Vec<u8>>::new();
    for list in lists_of(halves) {
        let (node, edge_type, _) = list.map_err(StoreError::new)?;
        nodes.entry(edge_type).or_default().extend(node.number().to_be_bytes());
    }
    let mut entries = nodes.iter();
    let encoded = entries.try_fold(Vec::new(), |encoded, entry| postcard::to_extend(&entry, encoded));
    encoded.map_err(StoreError::new)
}

fn nodes_of_type<'e>(mut encoded: &'e [u8], edge_type: &str) -> postcard::Result<&'e [u8]> {
    while !encoded.is_empty() {
        let ((name, ids), rest) = postcard::take_from_bytes::<(&[u8], &[u8])>(encoded)?;
        if name == edge_type.as_bytes() {
            return Ok(ids);
        }
        encoded = rest;
    }
    Ok(&[])
}
