//! The table of a state file that holds the keys of the state machine, in either format.

use std::ops::Bound;
use std::panic::{AssertUnwindSafe, catch_unwind};

use bytes::{Bytes, BytesMut};
use kotoba_state::store::{Pair, Pairs, StoreError};
use redb::{ReadOnlyTable, ReadableTable, StorageError, Table};

use super::blocks::BlockReader;

/// What a panic of redb comes to.
const DAMAGED_PAGE: &str = "a page of it cannot be read";
/// The pairs of a scan share buffers of at most this size. A pair that is kept also keeps its buffer.
const MAX_BUFFER_BYTES: usize = 4 << 10;

/// The table inside a write transaction.
pub type KeyTable<'t> = Table<'t, &'static [u8], &'static [u8]>;
/// The table inside a read transaction.
pub type PinnedTable = ReadOnlyTable<&'static [u8], &'static [u8]>;

/// The pairs of a file as of one checkpoint.
pub enum PinnedKeys {
    Pairs(PinnedTable),
    Blocks(BlockReader),
}

/// Copies the pairs of one scan, with few allocations.
#[derive(Default)]
pub struct PairBuffer {
    free: BytesMut,
    copied_bytes: usize,
}

impl PinnedKeys {
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        guarded(|| match self {
            PinnedKeys::Pairs(table) => Ok(table.get(key)?.map(|value| Bytes::copy_from_slice(value.value()))),
            PinnedKeys::Blocks(reader) => {
                let pair = reader.scan(key, Bound::Included(key))?.next_pair()?;
                Ok(pair.map(|(_, value)| value))
            }
        })
    }

    pub fn scan(&self, from: &[u8], to: Bound<&[u8]>) -> Result<Pairs<'_>, StoreError> {
        guarded(|| match self {
            PinnedKeys::Pairs(table) => {
                let (mut range, mut buffer) = (table.range((Bound::Included(from), to))?, PairBuffer::default());
                Ok(pairs_of(move || {
                    let next = range.next().transpose()?;
                    Ok(next.map(|(key, value)| buffer.copy(key.value(), value.value())))
                }))
            }
            PinnedKeys::Blocks(reader) => {
                let mut scan = reader.scan(from, to)?;
                Ok(pairs_of(move || scan.next_pair()))
            }
        })
    }

    /// Returns the key in a range that has `skipped` keys of the range after it.
    pub fn nth_key_back(&self, from: &[u8], to: &[u8], skipped: usize) -> Result<Option<Bytes>, StoreError> {
        guarded(|| match self {
            PinnedKeys::Pairs(table) => {
                let found = table.range(from..to)?.nth_back(skipped).transpose()?;
                Ok(found.map(|(key, _)| Bytes::copy_from_slice(key.value())))
            }
            PinnedKeys::Blocks(reader) => reader.nth_key_back(from, to, skipped),
        })
    }
}

fn pairs_of<'a>(mut next: impl FnMut() -> Result<Option<Pair>, StorageError> + 'a) -> Pairs<'a> {
    Box::new(std::iter::from_fn(move || guarded(&mut next).transpose()))
}

/// Reads of the file. redb trusts what is in its pages, and may panic on one that the disk has damaged: that is a failure of this
/// replica's state, of which there are other copies, and not of its reader.
fn guarded<T>(read: impl FnOnce() -> Result<T, StorageError>) -> Result<T, StoreError> {
    let read = catch_unwind(AssertUnwindSafe(read));
    read.unwrap_or_else(|_| Err(StorageError::Corrupted(DAMAGED_PAGE.to_owned())))
        .map_err(StoreError::new)
}

impl PairBuffer {
    pub fn copy(&mut self, key: &[u8], value: &[u8]) -> Pair {
        let bytes = key.len() + value.len();
        if self.free.capacity() < bytes {
            self.free = BytesMut::with_capacity(bytes.max(MAX_BUFFER_BYTES.min(2 * self.copied_bytes)));
        }
        self.copied_bytes += bytes;
        self.free.extend_from_slice(key);
        self.free.extend_from_slice(value);
        let key = self.free.split_to(key.len()).freeze();
        (key, self.free.split().freeze())
    }
}
