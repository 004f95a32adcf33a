//! What a request does to the store, with nothing left to decide.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Error;
use crate::cid::VersionCid;
use crate::id::EntityId;

/// The writes of one transaction, and what must hold when it commits besides its reads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mutation {
    /// By key. Empty where the request undoes itself: then only the conditions matter.
    pub writes: BTreeMap<Vec<u8>, Write>,
    pub conditions: Vec<Condition>,
    /// One per operation, in order.
    pub results: Vec<OperationResult>,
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
    /// Bytes of all keys and values.
    pub fn size_bytes(&self) -> usize {
        let value_bytes = |write: &Write| write.value().map_or(0, Vec::len);
        self.writes
            .iter()
            .map(|(key, write)| key.len() + value_bytes(write))
            .sum()
    }
}
