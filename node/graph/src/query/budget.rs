//! How much is read at once, by the sizes seen so far, and what rows take in memory.
//!
//! The number of values in a step bounds nothing by itself: a value may have ten bytes or a million. What is too much for one
//! step is deferred by the coordinator; it need not come to that where sizes are known.

use super::{Entity, GETS_PER_STEP, PAGE_PAIRS, Row, SCANS_PER_STEP};
use crate::read::{Answer, Read};

/// What the values of one step should take together.
const STEP_BYTES: usize = 8 << 20;
/// Values of the first step, when no size is known: what fits on a page.
const FIRST_VALUES: usize = 128;
/// Pairs of the first page of one node's edges, values included: most nodes have few.
const FIRST_EDGES: usize = 20;
/// Pairs of the first page of a scan over all partitions, per partition.
const FIRST_PAIRS: usize = 4;

/// Says how many values the next step may read.
#[derive(Clone, Debug)]
pub struct StepSize {
    values: usize,
    /// Whether nothing is known yet.
    is_new: bool,
}

impl Default for StepSize {
    fn default() -> Self {
        StepSize {
            values: FIRST_VALUES,
            is_new: true,
        }
    }
}

impl StepSize {
    /// Learns from the answers to a step.
    pub fn note(&mut self, answers: &[Answer]) {
        let (mut values, mut bytes, mut largest) = (0, 0, 0);
        let mut count = |size: usize| {
            values += 1;
            bytes += size;
            largest = size.max(largest);
        };
        for answer in answers {
            match answer {
                Answer::Value(value) => value.iter().for_each(|value| count(value.len())),
                // Keys alone say nothing about the records they lead to.
                Answer::Pairs { pairs, .. } => {
                    let sizes = pairs.iter().map(|(_, value)| value.len());
                    sizes.filter(|size| *size > 0).for_each(&mut count);
                }
                Answer::Ends(_) | Answer::Deferred | Answer::Lost(_) => {}
            }
        }
        if values == 0 {
            return;
        }
        self.is_new = false;
        // Large values come in groups: the largest counts as much as all others together.
        let typical = (bytes / values + largest / 2).max(1);
        self.values = (STEP_BYTES / typical).max(1);
    }

    /// Pairs of the next page of a scan over many partitions, of each: how many there are is not known at first.
    pub fn pairs_per_partition(&self, pairs: usize) -> usize {
        if self.is_new { FIRST_PAIRS } else { pairs }
    }

    /// Pairs of the first page of one node's edges, values included.
    pub fn first_page(&self) -> usize {
        self.values.min(FIRST_EDGES)
    }

    /// Gets of the next step.
    pub fn gets(&self) -> usize {
        self.values.min(GETS_PER_STEP)
    }

    /// Scans of the next step, and the pairs that each may give, values included.
    pub fn scans(&self, waiting: usize) -> (usize, usize) {
        let scans = waiting.min(SCANS_PER_STEP).min(self.values);
        let pairs = self.values.checked_div(scans).unwrap_or(1);
        (scans, pairs.clamp(1, PAGE_PAIRS))
    }
}

/// A scan with another limit of its page.
pub fn with_limit(read: Read, pairs: usize) -> Read {
    match read {
        Read::Get { .. }
        | Read::Count(_)
        | Read::IncidentNodes { .. }
        | Read::ScanBack { .. }
        | Read::Search { .. }
        | Read::Within { .. } => read,
        Read::Scan {
            from, to, keys_only, ..
        } => Read::Scan {
            from,
            to,
            limit: Some(pairs),
            keys_only,
        },
        Read::Ends { of, .. } => Read::Ends { of, limit: pairs },
        Read::ScanSlots(mut scan) => {
            scan.limit = Some(pairs);
            Read::ScanSlots(scan)
        }
    }
}

/// What a row takes in memory, about: what is allocated for it, without the allocator's own.
pub fn row_bytes(row: &Row) -> usize {
    let inner = match &row.entity {
        Entity::Node { record, .. } => record.len(),
        Entity::Edge { locator, record, .. } => locator.edge_type.len() + record.len(),
    };
    size_of::<Row>() + inner
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(count: usize, bytes: usize) -> Vec<Answer> {
        vec![Answer::Value(Some(vec![0; bytes].into())); count]
    }

    #[test]
    fn small_values_let_a_step_grow_to_its_most() {
        let mut pace = StepSize::default();
        assert_eq!(pace.gets(), FIRST_VALUES);
        pace.note(&values(32, 100));
        assert_eq!((pace.gets(), pace.scans(16)), (GETS_PER_STEP, (16, PAGE_PAIRS)));
    }

    #[test]
    fn large_values_shrink_a_step_to_what_its_bytes_allow() {
        let mut pace = StepSize::default();
        pace.note(&values(32, 1 << 20));
        assert!(pace.gets() <= 8, "{}", pace.gets());
        let (scans, pairs) = pace.scans(16);
        assert!(scans * pairs <= 8);
        pace.note(&values(1, 16 << 20));
        assert_eq!((pace.gets(), pace.scans(16)), (1, (1, 1)));
    }

    #[test]
    fn one_large_value_among_small_ones_slows_the_next_step() {
        let mut pace = StepSize::default();
        let mut mixed = values(200, 100);
        mixed.extend(values(1, 1 << 20));
        pace.note(&mixed);
        assert!(pace.gets() < 32, "{}", pace.gets());
    }
}
