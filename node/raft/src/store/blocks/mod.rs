//! The table of a state file in format 4. Each of its values is a *block* of consecutive pairs, under the last key of the block.
//!
//! Neighbouring pairs have much in common, so a block takes about a quarter of the space of its pairs. Every read compares the
//! checksum of its block first. A block that fails is reported as [`redb::StorageError::Corrupted`], and is never written again.

mod format;
mod read;
#[cfg(test)]
mod tests;
mod write;

pub use read::BlockReader;
pub use write::{pack, write_changes};
