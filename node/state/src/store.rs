//! The ordered key-value store that a state machine reads and writes: the only door to the disk from here.
//!
//! One keyspace per replica. The first byte of a key is its space; each state machine owns its spaces.

use std::any::Any;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use crate::ids::Timestamp;
use crate::known_ranges::{KnownRange, RangeKind};
use crate::kv::{kind_of, kind_position};

/// The disk failed or holds something unreadable. The replica stops; nothing is retried.
#[derive(Debug, thiserror::Error)]
#[error("state store failed")]
pub struct StoreError(#[source] pub Box<dyn std::error::Error + Send + Sync>);

impl StoreError {
    /// Wraps a cause of any type, or a plain message.
    pub fn new(cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        StoreError(cause.into())
    }
}

/// A key with its value. The store may share the bytes with its cache.
pub type Pair = (Bytes, Bytes);

/// Pairs in key order, read lazily.
pub type Pairs<'a> = Box<dyn Iterator<Item = Result<Pair, StoreError>> + 'a>;

/// Says which keys an [`Extract`] covers: all those that have the same subject in its scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Scope {
    /// The subject is the whole key.
    Key,
    /// In the graph, these are the nodes of one label in a slot, or the entries of one indexed value.
    WithoutLastId,
    /// In the graph, these are the edges of one node that have one direction and one type.
    WithoutLastTwoIds,
    /// In the graph, the subject is the slot, the database, the kind of key and the node.
    Head,
    /// The extract sums up the keys of some kinds in one or more slots. The node cache defines these subjects.
    Summary,
    /// Only the halves of edges have this scope. The subject is that of their list, and the first byte of their far end.
    Chunk,
}

impl Scope {
    pub const ALL: [Scope; 6] = [
        Scope::Key,
        Scope::WithoutLastId,
        Scope::WithoutLastTwoIds,
        Scope::Head,
        Scope::Summary,
        Scope::Chunk,
    ];

    /// Returns none if no beginning of the key is a subject in this scope.
    pub fn subject_of(self, key: &[u8]) -> Option<&[u8]> {
        const ID_BYTES: usize = 8;
        key.get(
            ..match self {
                Scope::Key => key.len(),
                Scope::WithoutLastId => key.len().checked_sub(ID_BYTES)?,
                Scope::WithoutLastTwoIds => key.len().checked_sub(2 * ID_BYTES)?,
                Scope::Head => kind_position(key) + 1 + ID_BYTES,
                Scope::Chunk if matches!(kind_of(key), Some(b'O' | b'I')) => key.len().checked_sub(2 * ID_BYTES - 1)?,
                Scope::Chunk | Scope::Summary => return None,
            },
        )
    }
}

/// Says whether a new [`Extract`] may take the place of others in a full cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admit {
    ByEvicting,
    IfThereIsRoom,
}

/// What a reader took out of the newest versions of some keys, in a form of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Extract {
    pub bytes: Arc<[u8]>,
    /// When the newest of the versions was committed, deletions included.
    pub since: Timestamp,
}

/// The kind of the keys whose writes a [`SearchCache`] notes. In the graph, these are the entries of search indexes.
pub const SEARCH_KIND: u8 = b'X';

/// Names the slots of a search index that one thread searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct IndexPart {
    pub database: u32,
    pub index: u32,
    pub last_slot: u16,
}

/// What readers have built for one part of a search index, in a form of their own.
#[derive(Clone)]
pub struct Built {
    pub value: Arc<dyn Any + Send + Sync>,
    pub bytes: usize,
}

/// The memory that all views of one replica share for their searches.
pub trait SearchCache {
    /// Returns the last step that has written a version or an intent of [`SEARCH_KIND`] in a slot. It can be a step that
    /// no view shows yet.
    fn last_write(&self, slot: u16) -> u64;

    /// Lets one reader at a time replace what is kept for a part. The old value stays if there is no room for the new one.
    fn update(&self, part: IndexPart, change: &mut dyn FnMut(Option<&Built>) -> Option<Built>);
}

/// One consistent view of a store.
pub trait Read {
    /// The value of a key.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError>;

    /// Pairs with `from <= key < to`, ascending.
    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError>;

    /// Returns a cached extract that equals what this view would give.
    fn extract(&self, _scope: Scope, _subject: &[u8]) -> Option<Extract> {
        None
    }

    /// Tells that the extracts of some subjects will be asked for soon. The subjects follow each other, and have the same length.
    fn prefetch_extracts(&self, _scope: Scope, _subjects: &[u8], _length: usize) {}

    /// Caches an extract that was made from this view. None of its keys may have an intent. Returns whether it was cached.
    fn keep_extract(&self, _scope: Scope, _subject: &[u8], _extract: Extract, _admit: Admit) -> bool {
        false
    }

    /// Returns the first known range that overlaps `from <= key < to`, holds for this view, and has no version above `up_to`.
    fn next_known_range(&self, _kind: RangeKind, _from: &[u8], _to: &[u8], _up_to: Timestamp) -> Option<KnownRange> {
        None
    }

    /// Offers what a scan of this view has found for later scans.
    fn keep_known_range(&self, _kind: RangeKind, _range: KnownRange) {}

    /// Returns the replica's cache for searches, and the step that this view shows.
    fn search_cache(&self) -> Option<(&dyn SearchCache, u64)> {
        None
    }

    /// Returns a key of a range from which about `count` pairs remain, or none if the whole range has about that few.
    fn start_of_last(&self, from: &[u8], to: &[u8], count: usize) -> Result<Option<Bytes>, StoreError> {
        let pairs = self.scan(from, to)?.collect::<Result<Vec<_>, _>>()?;
        Ok(pairs.into_iter().nth_back(count.saturating_sub(1)).map(|(key, _)| key))
    }
}

/// A view that can be changed; what was written is read back at once.
pub trait Write: Read {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError>;
    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError>;

    /// Puts many pairs. This is fastest if their keys are new and ascending, and it may drop all extracts of the store.
    fn put_all(&mut self, pairs: &[(&[u8], Bytes)]) -> Result<(), StoreError> {
        pairs.iter().try_for_each(|(key, value)| self.put(key, value))
    }
}

/// A store in memory, for tests and models.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemoryStore(pub BTreeMap<Vec<u8>, Vec<u8>>);

impl Read for MemoryStore {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Ok(self.0.get(key).cloned().map(Bytes::from))
    }

    fn scan<'a>(&'a self, from: &[u8], to: &[u8]) -> Result<Pairs<'a>, StoreError> {
        if from >= to {
            return Ok(Box::new(std::iter::empty()));
        }
        let range = (Bound::Included(from.to_vec()), Bound::Excluded(to.to_vec()));
        let pair = |(key, value): (&Vec<u8>, &Vec<u8>)| Ok((key.clone().into(), value.clone().into()));
        Ok(Box::new(self.0.range(range).map(pair)))
    }
}

impl Write for MemoryStore {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.0.insert(key.to_vec(), value.to_vec());
        Ok(())
    }

    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError> {
        self.0.remove(key);
        Ok(())
    }
}
