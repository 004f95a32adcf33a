//! The segments of one index, and which of their rows are live.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

use fixedbitset::FixedBitSet;
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::schema::Digest;

use crate::segment::{MAX_WEIGHT, Segment};

/// So many segments of about the same size are replaced by one. A row is therefore built about six times at most.
const MERGED_AT_ONCE: usize = 4;

/// A clone is cheap, and can be changed without affecting the original.
#[derive(Clone, Default)]
pub struct Rows {
    parts: Vec<Part>,
}

#[derive(Clone)]
struct Part {
    segment: Arc<Segment>,
    live: Arc<FixedBitSet>,
}

/// A segment with the rows that a search may find in it.
pub(crate) struct Visible<'a> {
    pub segment: &'a Segment,
    pub rows: Cow<'a, FixedBitSet>,
}

impl Rows {
    pub(crate) fn add(&mut self, segment: Segment) {
        let mut live = FixedBitSet::with_capacity(segment.ids.len());
        live.insert_range(..);
        self.parts.push(Part {
            segment: Arc::new(segment),
            live: Arc::new(live),
        });
    }

    pub fn bytes(&self) -> usize {
        let bytes = |part: &Part| part.segment.bytes + size_of_val(part.live.as_slice());
        self.parts.iter().map(bytes).sum()
    }

    /// Makes exactly the rows of these entries live in some slots. The entries must be sorted by id.
    ///
    /// Returns the positions of the entries that have no row yet.
    pub fn set_live(&mut self, slots: RangeInclusive<Slot>, entries: &[(EntityId, Digest)]) -> Vec<usize> {
        let mut has_row = FixedBitSet::with_capacity(entries.len());
        for Part { segment, live } in &mut self.parts {
            for row in segment.rows_in(&slots) {
                let position = entries.binary_search(&(segment.ids[row], segment.digests[row]));
                // Of two equal rows, only the first one is live.
                let is_live = position.is_ok_and(|position| !has_row.put(position));
                if live.contains(row) != is_live {
                    Arc::make_mut(live).set(row, is_live);
                }
            }
        }
        has_row.zeroes().collect()
    }

    /// Removes segments that are mostly dead, and small segments that should be one.
    ///
    /// Returns the slots that have lost live rows. The caller lists their entries again, and so builds the merged segment.
    pub fn remove_wasteful(&mut self) -> BTreeSet<Slot> {
        let tier_of = |part: &Part| {
            let weight = part.segment.weight;
            (weight < MAX_WEIGHT / MERGED_AT_ONCE).then(|| weight.ilog(MERGED_AT_ONCE))
        };
        let tiers = Vec::from_iter(self.parts.iter().filter_map(tier_of));
        let is_crowded = |tier| tiers.iter().filter(|other| **other == tier).count() >= MERGED_AT_ONCE;
        let is_wasteful =
            |part: &mut Part| 2 * part.live.count_ones(..) < part.live.len() || tier_of(part).is_some_and(is_crowded);
        let mut slots = BTreeSet::new();
        for Part { segment, live } in self.parts.extract_if(.., is_wasteful) {
            slots.extend(live.ones().map(|row| segment.ids[row].slot()));
        }
        slots
    }

    /// Returns the live rows in some slots, except those of the hidden entities, which must be sorted.
    pub(crate) fn visible(&self, slots: &RangeInclusive<Slot>, hidden: &[EntityId]) -> Vec<Visible<'_>> {
        let hidden = &hidden[hidden.partition_point(|id| id.slot() < *slots.start())..];
        let hidden = &hidden[..hidden.partition_point(|id| id.slot() <= *slots.end())];
        let mut all = Vec::new();
        for Part { segment, live } in &self.parts {
            let (range, mut rows) = (segment.rows_in(slots), Cow::Borrowed(&**live));
            if range.is_empty() {
                continue;
            }
            if range.len() < live.len() {
                rows.to_mut().remove_range(..range.start);
                rows.to_mut().remove_range(range.end..);
            }
            for row in hidden.iter().filter_map(|id| segment.ids.binary_search(id).ok()) {
                rows.to_mut().remove(row);
            }
            all.push(Visible { segment, rows });
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use kotoba_graph::schema::{Analyzer, Indexed, Method};

    use super::*;
    use crate::Builder;

    /// Brings the rows up to date as a replica does, and returns how many were built.
    fn follow(rows: &mut Rows, entries: &[(EntityId, Digest)]) -> usize {
        rows.remove_wasteful();
        let missing = rows.set_live(Slot::FIRST..=Slot::LAST, entries);
        let mut builder = Builder::new(Method::Text(Analyzer::Keyword));
        for (id, digest) in missing.iter().map(|position| entries[*position]) {
            builder.add(rows, id, digest, &[], Indexed::Text(vec![vec!["word"]]));
        }
        builder.finish(rows);
        missing.len()
    }

    #[test]
    fn single_writes_leave_few_segments_and_rebuild_each_row_a_few_times() {
        let (mut rows, mut entries, mut built) = (Rows::default(), Vec::new(), 0);
        for sequence in 0..1_500 {
            entries.push((EntityId::for_node(sequence), Digest::default()));
            entries.sort();
            built += follow(&mut rows, &entries);
            assert!(rows.parts.len() <= 20, "{} segments", rows.parts.len());
        }
        assert!(built < 7 * entries.len(), "{built}");
    }

    #[test]
    fn replaced_rows_do_not_pile_up() {
        let mut rows = Rows::default();
        for version in 0..50 {
            let mut entries = Vec::from_iter((0..100).map(|sequence| (EntityId::for_node(sequence), [version; 16])));
            entries.sort();
            assert_eq!(follow(&mut rows, &entries), 100);
            assert!(rows.parts.len() <= 2);
        }
    }
}
