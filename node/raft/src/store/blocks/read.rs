//! Reads pairs from the blocks of one pinned version of a state file.
//!
//! Each thread remembers the blocks that it has opened last. Reads in the order of their keys thus work like one cursor: they
//! search the file only when they leave a block.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::ops::Bound;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use kotoba_state::store::Pair;
use redb::{ReadableTable, StorageError};

use super::format::{Block, Checked, Cursor, Key, damaged};
use crate::store::keys::{PairBuffer, PinnedTable};

/// A statement alternates between a few kinds of keys, such as records and lists.
const RECENT_BLOCKS: usize = 4;

type Blocks<'a> = redb::Range<'a, &'static [u8], &'static [u8]>;

thread_local! {
    static RECENT: RefCell<VecDeque<Rc<Stretch>>> = const { RefCell::new(VecDeque::new()) };
}

pub struct BlockReader {
    table: PinnedTable,
    /// No other reader of this process has the same number.
    number: u64,
}

/// A range of keys, and a block that has all pairs in that range.
struct Stretch {
    reader: u64,
    first: Key,
    /// This is none at the end of the file.
    last: Option<Key>,
    block: Block,
}

/// The pairs of a range, in ascending order.
pub struct Scan<'a> {
    reader: &'a BlockReader,
    to: Bound<Key>,
    /// This is none once the scan has ended.
    stretch: Option<Rc<Stretch>>,
    cursor: Cursor,
    /// These follow the stretch. They are not opened while the scan reads only remembered blocks.
    following: Option<Blocks<'a>>,
    buffer: PairBuffer,
}

/// Returns the last block whose key is below `key`, after a check of its checksum.
///
/// A damaged key in the table can make a search pass the block that has `key`. A key therefore counts as absent only if the blocks
/// on both sides of it are sound.
pub fn block_before<T>(
    table: &impl ReadableTable<&'static [u8], &'static [u8]>,
    key: &[u8],
    take: impl FnOnce(&[u8], Checked) -> Result<T, StorageError>,
) -> Result<Option<T>, StorageError> {
    let Some((last, stored)) = table.range(..key)?.next_back().transpose()? else {
        return Ok(None);
    };
    let checked = Checked::new(last.value(), stored.value())?;
    if last.value() >= key {
        return Err(damaged("is out of order"));
    }
    take(last.value(), checked).map(Some)
}

fn key_after(key: &[u8]) -> Key {
    let mut after = Key::from_slice(key);
    after.push(0);
    after
}

fn is_within(key: &[u8], to: &Bound<Key>) -> bool {
    match to {
        Bound::Included(to) => key <= to.as_slice(),
        Bound::Excluded(to) => key < to.as_slice(),
        Bound::Unbounded => true,
    }
}

impl BlockReader {
    pub fn new(table: PinnedTable) -> Self {
        static READERS: AtomicU64 = AtomicU64::new(0);
        BlockReader {
            table,
            number: READERS.fetch_add(1, Ordering::Relaxed),
        }
    }

    pub fn scan(&self, from: &[u8], to: Bound<&[u8]>) -> Result<Scan<'_>, StorageError> {
        let mut scan = Scan {
            reader: self,
            to: to.map(Key::from_slice),
            stretch: None,
            cursor: Cursor::default(),
            following: None,
            buffer: PairBuffer::default(),
        };
        scan.seek(from)?;
        Ok(scan)
    }

    /// Returns the key in a range that has `skipped` keys of the range after it.
    pub fn nth_key_back(&self, from: &[u8], to: &[u8], mut skipped: usize) -> Result<Option<Bytes>, StorageError> {
        let reaching_beyond = self.table.range(to..)?.next();
        for item in reaching_beyond.into_iter().chain(self.table.range(from..to)?.rev()) {
            let (last, stored) = item?;
            let block = Checked::new(last.value(), stored.value())?.open()?;
            let (mut cursor, mut keys) = (Cursor::default(), Vec::new());
            cursor.seek(&block, from);
            while let Some((key, _)) = cursor.pair().filter(|(key, _)| *key < to) {
                keys.push(Key::from_slice(key));
                cursor.advance(&block);
            }
            match keys.iter().nth_back(skipped) {
                Some(key) => return Ok(Some(Bytes::copy_from_slice(key))),
                None => skipped -= keys.len(),
            }
        }
        Ok(None)
    }

    fn recent(&self, key: &[u8]) -> Option<Rc<Stretch>> {
        let has_key = |stretch: &&Rc<Stretch>| {
            stretch.reader == self.number
                && stretch.first.as_slice() <= key
                && stretch.last.as_deref().is_none_or(|last| key <= last)
        };
        RECENT.with_borrow(|recent| recent.iter().find(has_key).cloned())
    }
}

fn remember(stretch: Rc<Stretch>) {
    RECENT.with_borrow_mut(|recent| {
        recent.truncate(RECENT_BLOCKS - 1);
        recent.push_front(stretch);
    });
}

impl Scan<'_> {
    fn seek(&mut self, from: &[u8]) -> Result<(), StorageError> {
        let stretch = match self.reader.recent(from) {
            Some(stretch) => stretch,
            None => self.search_file(from)?,
        };
        self.cursor.seek(&stretch.block, from);
        self.stretch = Some(stretch);
        Ok(())
    }

    fn search_file(&mut self, from: &[u8]) -> Result<Rc<Stretch>, StorageError> {
        let table = &self.reader.table;
        self.following = Some(table.range(from..)?);
        self.open_following(from, |block| match block.first_key().filter(|first| *first <= from) {
            Some(first) => Ok(Key::from_slice(first)),
            None => Ok(block_before(table, from, |last, _| Ok(key_after(last)))?.unwrap_or_default()),
        })
    }

    /// Opens the next block, whose key must not be below `from`. `first_of` gives the beginning of its stretch.
    fn open_following(
        &mut self,
        from: &[u8],
        first_of: impl FnOnce(&Block) -> Result<Key, StorageError>,
    ) -> Result<Rc<Stretch>, StorageError> {
        let (mut last, mut block, mut is_alone) = (None, Block::default(), false);
        if let Some((key, stored)) = self.following.as_mut().and_then(Iterator::next).transpose()? {
            let checked = Checked::new(key.value(), stored.value())?;
            if key.value() < from {
                return Err(damaged("is out of order"));
            }
            is_alone = checked.is_alone();
            if !is_alone || is_within(key.value(), &self.to) {
                block = checked.open()?;
            }
            last = Some(Key::from_slice(key.value()));
        }
        let stretch = Rc::new(Stretch {
            reader: self.reader.number,
            first: first_of(&block)?,
            last,
            block,
        });
        if !is_alone {
            remember(stretch.clone());
        }
        Ok(stretch)
    }

    /// The scan has ended after an error.
    pub fn next_pair(&mut self) -> Result<Option<Pair>, StorageError> {
        while let Some(stretch) = self.stretch.take() {
            if let Some((key, value)) = self.cursor.pair() {
                if !is_within(key, &self.to) {
                    break;
                }
                let pair = self.buffer.copy(key, value);
                self.cursor.advance(&stretch.block);
                self.stretch = Some(stretch);
                return Ok(Some(pair));
            }
            match stretch.last.as_deref().map(key_after) {
                Some(next) if !is_within(&next, &self.to) => {}
                Some(next) if self.following.is_some() => {
                    let stretch = self.open_following(&next, |_| Ok(next.clone()))?;
                    self.cursor.seek(&stretch.block, &[]);
                    self.stretch = Some(stretch);
                }
                Some(next) => self.seek(&next)?,
                None => {}
            }
        }
        Ok(None)
    }
}
