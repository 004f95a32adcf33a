//! Writes sorted changes into the blocks of a state file.

use std::collections::BTreeMap;

use redb::{ReadableTable, StorageError};

use super::format::{Block, Builder, Checked, Cursor, SealedBlock, damaged};
use super::read::block_before;
use crate::store::keys::KeyTable;
use crate::store::memtable::Changed;
use crate::store::sorted::{Content, write_sorted};

/// The blocks that were built go into the table whenever there are so many, which bounds their memory.
const BLOCKS_AT_ONCE: usize = 1_024;

/// New blocks by their keys. A key without a block is deleted.
type NewBlocks = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// Some of the next changes, and the stored block that they go into.
struct Target {
    count: usize,
    old: Option<(Vec<u8>, Block)>,
}

/// Packs ascending pairs into new blocks.
pub fn pack<B: AsRef<[u8]>>(pairs: &[(B, B)]) -> Vec<SealedBlock> {
    let mut builder = Builder::default();
    for (key, value) in pairs {
        builder.push(key.as_ref(), value.as_ref());
    }
    builder.finish()
}

/// Writes changes in ascending order of their keys. `stored` counts the size of the blocks, and `pairs` that of their pairs.
pub fn write_changes(
    table: &mut KeyTable,
    stored: &mut Content,
    pairs: &mut Content,
    mut changes: &[Changed],
) -> Result<(), redb::Error> {
    while !changes.is_empty() {
        let mut blocks = NewBlocks::new();
        while !changes.is_empty() && blocks.len() < BLOCKS_AT_ONCE {
            let Target { count, old } = target_of(table, changes, &blocks)?;
            let (old_key, old_block) = old.unzip();
            let (taken, rest) = changes.split_at(count);
            if let Some(merged) = merge(&old_block.unwrap_or_default(), taken, pairs) {
                blocks.extend(old_key.map(|key| (key, None)));
                blocks.extend(merged.into_iter().map(|(key, block)| (key, Some(block))));
            }
            changes = rest;
        }
        let blocks = Vec::from_iter(blocks.iter().map(|(key, block)| (key.as_slice(), block.as_deref())));
        write_sorted(table, stored, &blocks)?;
    }
    Ok(())
}

/// A change goes into the first block that does not end before its key. If that block is another key's alone, or if there is
/// none, it goes into the previous block or into a new one.
fn target_of(table: &KeyTable, changes: &[Changed], pending: &NewBlocks) -> Result<Target, StorageError> {
    let first = changes[0].0;
    let count_while = |is_taken: &dyn Fn(&[u8]) -> bool| changes.iter().take_while(|(key, _)| is_taken(key)).count();
    let count = match table.range(first..)?.next().transpose()? {
        None => changes.len(),
        Some((last, stored)) => {
            let (last, checked) = (last.value(), Checked::new(last.value(), stored.value())?);
            if last < first {
                return Err(damaged("is out of order"));
            }
            if !checked.is_alone() || last == first {
                let block = checked.open()?;
                if block.first_key() > Some(first) {
                    block_before(table, first, |_, _| Ok(()))?;
                }
                return Ok(Target {
                    count: count_while(&|key| key <= last),
                    old: Some((last.to_vec(), block)),
                });
            }
            count_while(&|key| key < last)
        }
    };
    let previous = block_before(table, first, |last, checked| {
        // A pending block is no longer what the table has.
        let is_open = !checked.is_alone() && !pending.contains_key(last);
        is_open.then(|| Ok((last.to_vec(), checked.open()?))).transpose()
    })?;
    Ok(Target {
        count,
        old: previous.flatten(),
    })
}

/// Returns the blocks that replace one, or none if the changes only delete keys that it does not have.
fn merge(old: &Block, changes: &[Changed], pairs: &mut Content) -> Option<Vec<SealedBlock>> {
    let (mut builder, mut cursor, mut has_changed) = (Builder::default(), Cursor::default(), false);
    cursor.advance(old);
    for &(key, change) in changes {
        while let Some((old_key, value)) = cursor.pair().filter(|(old_key, _)| *old_key <= key) {
            if old_key == key {
                pairs.remove(key, value);
                has_changed = true;
            } else {
                builder.push(old_key, value);
            }
            cursor.advance(old);
        }
        if let Some(value) = change {
            builder.push(key, value);
            pairs.add(key, value);
            has_changed = true;
        }
    }
    while let Some((key, value)) = cursor.pair() {
        builder.push(key, value);
        cursor.advance(old);
    }
    has_changed.then(|| builder.finish())
}
