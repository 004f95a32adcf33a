//! What a request does to the store, with nothing left to decide.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::separate::separate;
use super::{Error, Stored};
use crate::cid::VersionCid;
use crate::id::EntityId;
use crate::large_values::{is_stored_lean, referenced_bytes};
use crate::record::Format;
use crate::{key, read};

/// The writes of one transaction, and what must hold when it commits besides its reads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mutation {
    /// By key. Empty where the request undoes itself: then only the conditions matter.
    pub writes: BTreeMap<Vec<u8>, Write>,
    pub conditions: Vec<Condition>,
    /// One per operation, in order.
    pub results: Vec<OperationResult>,
    /// The records that were read, if they have large values beside them. A write has to replace those too.
    pub stored_lean: Stored,
}

/// What becomes of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// It holds the id of an entity that this request creates, so no writer has written it before.
    Create(Vec<u8>),
    Put(Vec<u8>),
    Delete,
}

impl Write {
    /// What the key holds behind it.
    pub fn value(&self) -> Option<&Vec<u8>> {
        match self {
            Write::Create(value) | Write::Put(value) => Some(value),
            Write::Delete => None,
        }
    }
}

/// Something that must be so at the commit timestamp, without having been read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub key: Vec<u8>,
    pub kind: ConditionKind,
    /// Whether every transaction that could break it reads a range, in the same partition, in which this mutation
    /// writes a key; then no refresh is needed. Of a node: its delete reads the ranges of its halves.
    pub guarded: bool,
    /// The operation that needs it, and the node it is about, for the error.
    pub operation: usize,
    pub id: EntityId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConditionKind {
    Exists,
    Absent,
}

/// What one operation did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationResult {
    pub id: EntityId,
    /// The new version's; of a deletion, that of the version that was deleted.
    pub cid: VersionCid,
}

impl Condition {
    /// The refusal of the request where this condition does not hold.
    pub fn broken(&self) -> Error {
        Error::NodeNotFound {
            operation: self.operation,
            id: self.id,
        }
    }
}

impl Mutation {
    /// Takes note of the stored record that a write replaces.
    pub fn note_replaced(&mut self, key: Vec<u8>, record: Option<&Bytes>) {
        if let Some(record) = record.filter(|record| is_stored_lean(record) && key::is_record(&key)) {
            self.stored_lean.insert(key, record.clone());
        }
    }

    /// Returns at least the size of the large values that the written records keep from their earlier versions.
    pub fn referenced_bytes(&self) -> usize {
        let written = self.stored_lean.keys().filter_map(|key| self.writes.get(key)?.value());
        written.map(|record| referenced_bytes(record)).sum()
    }

    /// Converts the records for their commit, and adds the writes of large values.
    pub fn convert(&mut self, format: Format) -> Result<(), read::Error> {
        let mut of_values = Vec::new();
        for (key, write) in &mut self.writes {
            let replaced = self.stored_lean.get(key).map(Bytes::as_ref);
            // A lean record shows that the cluster has reached its level, even if this member has not heard of that yet.
            let format = if replaced.is_some() { Format::Lean } else { format };
            if let Write::Create(value) | Write::Put(value) = write {
                format.convert(key, value);
            }
            if format == Format::Lean && key::is_record(key) {
                let separated = separate(key, replaced, write);
                of_values.extend(separated.map_err(|source| read::Error::record(key, source))?);
            }
        }
        self.writes.extend(of_values);
        Ok(())
    }

    /// Bytes of all keys and values.
    pub fn size_bytes(&self) -> usize {
        let value_bytes = |write: &Write| write.value().map_or(0, Vec::len);
        self.writes
            .iter()
            .map(|(key, write)| key.len() + value_bytes(write))
            .sum()
    }
}
