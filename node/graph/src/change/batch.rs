//! Whole transactions of one cluster, as another cluster applies them and as an archive stores them.

use serde::{Deserialize, Serialize};

const FORMAT: u8 = 1;
/// This byte follows a batch whose schema is exact. The programs of 0.3.0 ignore it, so their archiver keeps working.
const EXACT_SCHEMA: u8 = 1;

/// The changes whose commit timestamps are above `from`, and at or below `through`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch {
    pub cluster_id: String,
    pub stream: u64,
    pub from: u64,
    pub through: u64,
    /// All of them were committed by this time, in milliseconds since the epoch.
    pub time_ms: u64,
    /// Whether `through` was the present when the batch was read.
    pub is_current: bool,
    /// The indexes and constraints of the source.
    #[serde(with = "serde_bytes")]
    pub schema: Vec<u8>,
    /// Whether `schema` was in force at every timestamp of the batch, which needs format level 3. Otherwise it is that of the
    /// moment when the batch was read, and the data obey it only if the batch is current.
    #[serde(skip)]
    pub has_exact_schema: bool,
    /// The source's counter for ids.
    pub next_sequence: u64,
    /// The source's format level.
    pub level: u32,
    /// How long the source keeps its changes.
    pub retention_s: u32,
    /// Timestamps of this batch, each with a time by which it had been issued.
    pub times: Vec<(u64, u64)>,
    /// Encoded [`RawChange`]s, in commit order.
    #[serde(with = "serde_bytes")]
    pub changes: Vec<u8>,
}

/// One change of a record. From format level 4, the [author](crate::key::author) of a transaction precedes its changes in this form.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RawChange<'a> {
    pub commit_ts: u64,
    #[serde(with = "serde_bytes")]
    pub key: &'a [u8],
    /// The content id of the record before the change.
    pub before: Option<[u8; 32]>,
    #[serde(borrow, with = "serde_bytes")]
    pub after: Option<&'a [u8]>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BatchError {
    #[error("the changes have format {0}, which belongs to a later release: upgrade this side first")]
    Format(u8),
    #[error("the changes cannot be read")]
    Malformed,
}

impl Batch {
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = postcard::to_extend(self, vec![FORMAT]).expect("a vector takes every byte");
        bytes.extend(self.has_exact_schema.then_some(EXACT_SCHEMA));
        bytes
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, BatchError> {
        match bytes.split_first() {
            Some((&FORMAT, body)) => {
                let (batch, rest) = postcard::take_from_bytes(body).map_err(|_| BatchError::Malformed)?;
                Ok(Batch {
                    has_exact_schema: rest.first() == Some(&EXACT_SCHEMA),
                    ..batch
                })
            }
            Some((format, _)) => Err(BatchError::Format(*format)),
            None => Err(BatchError::Malformed),
        }
    }

    /// Adds the batch that follows this one.
    pub fn append(&mut self, mut next: Batch) {
        self.times.append(&mut next.times);
        self.changes.append(&mut next.changes);
        *self = Batch {
            from: self.from,
            times: std::mem::take(&mut self.times),
            changes: std::mem::take(&mut self.changes),
            ..next
        };
    }

    /// The iterator ends after its first error.
    pub fn iter(&self) -> impl Iterator<Item = Result<RawChange<'_>, BatchError>> {
        let mut rest = self.changes.as_slice();
        std::iter::from_fn(move || {
            let bytes = Some(std::mem::take(&mut rest)).filter(|bytes| !bytes.is_empty())?;
            let taken = postcard::take_from_bytes(bytes).map_err(|_| BatchError::Malformed);
            Some(taken.map(|(change, left)| {
                rest = left;
                change
            }))
        })
    }
}

impl RawChange<'_> {
    pub fn put(&self, changes: &mut Vec<u8>) {
        *changes = postcard::to_extend(self, std::mem::take(changes)).expect("a vector takes every byte");
    }
}
