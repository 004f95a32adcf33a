//! What a transaction has read, gaps included. Its commit checks that none of it has changed.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::id::Slot;
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::read::Read;
use kotoba_state::kv::{Key, Span};

/// More are joined: spans go into log entries, and latches are compared with each. A joined span conflicts with more writers.
const MAX_SPANS: usize = 32_768;
/// The slot and the kind of a key. There are half as many of them as spans may be.
const PREFIX_BYTES: usize = 3;

#[derive(Debug, Default)]
pub struct ReadSet {
    /// From, and up to; a single key has no end.
    spans: BTreeSet<(Key, Option<Key>)>,
    /// A scan of slots begins with all of them, so its later pages add nothing.
    scans: BTreeSet<SlotRange>,
}

impl ReadSet {
    pub fn add(&mut self, read: &Read) {
        match read {
            Read::Get { key } => self.spans.insert((key.clone(), None)),
            Read::Scan { from, to, .. } => self.spans.insert((from.clone(), Some(to.clone()))),
            Read::Ends { of, .. } => self.spans.insert((of.clone(), Some(key::end_of(of)))),
            Read::ScanSlots(scan) | Read::Count(scan) => self.scans.insert(scan.range.clone()),
        };
        if self.spans.len() > MAX_SPANS {
            self.join();
        }
    }

    fn join(&mut self) {
        let mut joined = BTreeMap::<Key, (Key, Key)>::new();
        for (from, to) in std::mem::take(&mut self.spans) {
            let to = to.unwrap_or_else(|| key::successor(&from));
            let (_, end) = joined
                .entry(from[..PREFIX_BYTES].to_vec())
                .or_insert((from, Key::new()));
            if to > *end {
                *end = to;
            }
        }
        self.spans = joined.into_values().map(|(from, to)| (from, Some(to))).collect();
    }

    pub fn into_spans(self) -> Vec<Span> {
        let spans = self.spans.into_iter().map(|(from, to)| match to {
            Some(to) => Span::Range { from, to },
            None => Span::Key(from),
        });
        let scans = self
            .scans
            .into_iter()
            .map(|SlotRange { suffix_from, suffix_to }| Span::Slots {
                first: Slot::FIRST.number(),
                last: Slot::LAST.number(),
                suffix_from,
                suffix_to,
            });
        spans.chain(scans).collect()
    }
}

#[cfg(test)]
mod tests {
    use kotoba_graph::id::EntityId;

    use super::*;

    #[test]
    fn many_reads_become_few_spans_that_cover_them_all() {
        let keys = Vec::from_iter(
            (0..40_000)
                .map(|sequence| key::node(EntityId::for_node_in(Slot::new(sequence as u16 % 3).unwrap(), sequence))),
        );
        let mut read_set = ReadSet::default();
        keys.iter()
            .for_each(|key| read_set.add(&Read::Get { key: key.clone() }));
        let (mut single, mut ranges) = (BTreeSet::new(), Vec::new());
        for span in read_set.into_spans() {
            match span {
                Span::Key(key) => drop(single.insert(key)),
                Span::Range { from, to } => ranges.push(from..to),
                Span::Slots { .. } => panic!("no slots were scanned"),
            }
        }
        assert!(ranges.len() == 3 && single.len() < 8_000);
        assert!(
            keys.iter()
                .all(|key| single.contains(key) || ranges.iter().any(|range| range.contains(key)))
        );
    }
}
