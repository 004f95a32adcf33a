//! Gathers rows into batches, each of which becomes one transaction. Pure.
//!
//! A batch of relationships holds only those between the same two partitions: its transaction then touches two, however many rows
//! it has. So a batch is open for each pair of partitions.

use std::borrow::Cow;
use std::collections::BTreeMap;

use kotoba_proto::v1::Operation;
use prost::Message;
use serde::{Deserialize, Serialize};

use super::error::{Place, Rows};
use super::ids::Ordinal;
use super::short_hash;

/// A batch of long texts is sent before it is full, well below the 16 MiB that members take.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// Of all open batches together; above it the largest is sent.
const MAX_OPEN_BYTES: usize = 16 << 20;

/// A hash of a batch's operations.
pub(super) type Content = [u8; 16];

/// The partitions of a relationship's ends; all nodes have the same pair.
type Pair = (u32, u32);

/// A row that passed all checks.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Row<'a> {
    /// Encoded, behind its length: a twentieth of the memory of the message.
    #[serde(borrow, with = "serde_bytes")]
    pub operation: Cow<'a, [u8]>,
    /// The labels or the type under which the summary counts it.
    #[serde(borrow)]
    pub counted_as: Cow<'a, str>,
    pub ordinal: Ordinal,
    pub pair: Pair,
}

/// Rows that become one transaction.
#[derive(Debug)]
pub(super) struct Batch {
    encoded: Vec<u8>,
    /// Ordinal of the first node; 0 for relationships.
    pub first: Ordinal,
    pub rows: Rows,
    /// How many of which label or type.
    pub counts: BTreeMap<String, u64>,
}

impl Batch {
    pub(super) fn operations(&self) -> Vec<Operation> {
        let mut rest = self.encoded.as_slice();
        let next = |_| Operation::decode_length_delimited(&mut rest).expect("this process has encoded it");
        (0..self.rows.places.len()).map(next).collect()
    }

    pub(super) fn bytes(&self) -> usize {
        self.encoded.len()
    }

    /// The hash by which a later run recognises the batch.
    pub(super) fn content(&self) -> Content {
        short_hash(&self.encoded)
    }
}

/// The batches that are not full yet.
#[derive(Debug)]
pub(super) struct OpenBatches {
    max_rows: usize,
    batches: BTreeMap<Pair, Batch>,
    bytes: usize,
}

impl OpenBatches {
    pub(super) fn new(max_rows: usize) -> Self {
        OpenBatches {
            max_rows,
            batches: BTreeMap::new(),
            bytes: 0,
        }
    }

    /// Adds a row to the batch of its pair. Returns a batch that is to be sent now.
    pub(super) fn add(&mut self, row: &Row, place: Place) -> Option<Batch> {
        let batch = self.batches.entry(row.pair).or_insert_with(|| Batch {
            encoded: Vec::new(),
            first: row.ordinal,
            rows: Rows::default(),
            counts: BTreeMap::new(),
        });
        batch.rows.places.push(place);
        batch.encoded.extend_from_slice(&row.operation);
        match batch.counts.get_mut(&*row.counted_as) {
            Some(count) => *count += 1,
            None => drop(batch.counts.insert(row.counted_as.to_string(), 1)),
        }
        self.bytes += row.operation.len();
        if batch.rows.places.len() >= self.max_rows || batch.bytes() >= MAX_BATCH_BYTES {
            return self.take(row.pair);
        }
        (self.bytes > MAX_OPEN_BYTES).then(|| self.take_largest())?
    }

    pub(super) fn take_largest(&mut self) -> Option<Batch> {
        let (pair, _) = self.batches.iter().max_by_key(|(_, batch)| batch.bytes())?;
        self.take(*pair)
    }

    fn take(&mut self, pair: Pair) -> Option<Batch> {
        let batch = self.batches.remove(&pair)?;
        self.bytes -= batch.bytes();
        Some(batch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_rows_of_many_pairs_take_bounded_memory() {
        let (mut open, operation) = (OpenBatches::new(1_000), vec![0; 100_000]);
        let mut sent = 0;
        for line in 0..1_000 {
            let row = Row {
                operation: operation.as_slice().into(),
                counted_as: "T".into(),
                ordinal: 0,
                pair: (line % 16, line / 16 % 16),
            };
            let place = Place {
                file: "f".into(),
                line: line.into(),
            };
            sent += open.add(&row, place).map_or(0, |batch| batch.rows.places.len());
            assert!(open.bytes <= MAX_OPEN_BYTES);
        }
        let rest = std::iter::from_fn(|| open.take_largest());
        assert_eq!(sent + rest.map(|batch| batch.rows.places.len()).sum::<usize>(), 1_000);
    }
}
