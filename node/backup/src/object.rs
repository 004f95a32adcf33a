//! One object of a backup: consecutive pairs of one partition.
//!
//! | part | holds |
//! |---|---|
//! | blocks | pairs, each block compressed by zstd on its own |
//! | footer | postcard: where the pairs begin and end, their totals, and length and blake3 of each block |
//! | tail | the footer's blake3 and length, and `KTB1` |

use bytes::Bytes;
use kotoba_state::kv::Key;
use serde::{Deserialize, Serialize};

use crate::manifest::{Hash, ObjectEntry, Totals};

const MAGIC: &[u8; 4] = b"KTB1";
pub const TAIL_BYTES: usize = 32 + 4 + MAGIC.len();
const ZSTD_LEVEL: i32 = 1;
/// A page is at most 1 MiB and one pair.
const MAX_BLOCK_BYTES: u32 = 16 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Footer {
    pub from: Key,
    /// Where the next object begins; none at the end of the partition.
    pub next: Option<Key>,
    pub totals: Totals,
    blocks: Vec<BlockEntry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct BlockEntry {
    stored_bytes: u32,
    bytes: u32,
    checksum: [u8; 32],
}

/// An object that is being filled.
pub struct ObjectWriter {
    bytes: Vec<u8>,
    footer: Footer,
}

/// A block whose checksum was right.
pub struct Block {
    stored: Bytes,
    bytes: usize,
}

impl ObjectWriter {
    pub fn new(from: Key) -> Self {
        ObjectWriter {
            bytes: Vec::new(),
            footer: Footer {
                from,
                ..Footer::default()
            },
        }
    }

    pub fn stored_bytes(&self) -> usize {
        self.bytes.len()
    }

    pub fn add(&mut self, pairs: &[u8]) -> Result<(), String> {
        if pairs.is_empty() {
            return Ok(());
        }
        self.footer.totals.add(&Totals::of(pairs)?);
        let stored = zstd::bulk::compress(pairs, ZSTD_LEVEL).map_err(|error| error.to_string())?;
        self.footer.blocks.push(BlockEntry {
            stored_bytes: stored.len() as u32,
            bytes: pairs.len() as u32,
            checksum: Hash::of(&stored).0,
        });
        self.bytes.extend(stored);
        Ok(())
    }

    /// The bytes, their footer, and its checksum.
    pub fn finish(mut self, next: Option<Key>) -> (Vec<u8>, Footer, Hash) {
        self.footer.next = next;
        let footer = postcard::to_stdvec(&self.footer).expect("a vector takes every byte");
        let checksum = append_footer(&mut self.bytes, &footer);
        (self.bytes, self.footer, checksum)
    }
}

/// Ends an object with its footer and its tail, and returns the checksum of the footer.
pub fn append_footer(object: &mut Vec<u8>, footer: &[u8]) -> Hash {
    let checksum = Hash::of(footer);
    object.extend([footer, &checksum.0, &(footer.len() as u32).to_le_bytes(), MAGIC].concat());
    checksum
}

/// The checksum and the length of the footer, from the end of an object.
pub fn read_tail(end: &[u8]) -> Option<(Hash, usize)> {
    let (rest, length) = end.strip_suffix(MAGIC)?.split_last_chunk()?;
    Some((Hash(*rest.last_chunk()?), u32::from_le_bytes(*length) as usize))
}

/// From an end of an object that has all of it; also what lies before it.
pub fn read_footer(end: &[u8]) -> Option<(Footer, Hash, &[u8])> {
    let (checksum, length) = read_tail(end)?;
    let rest = &end[..end.len() - TAIL_BYTES];
    let (before, footer) = rest.split_at(rest.len().checked_sub(length)?);
    let footer = (Hash::of(footer) == checksum).then(|| postcard::from_bytes(footer).ok())??;
    Some((footer, checksum, before))
}

/// Compares every byte of an object with the checksum that its manifest has.
pub fn read_blocks(object: &Bytes, entry: &ObjectEntry) -> Result<Vec<Block>, String> {
    if object.len() as u64 != entry.bytes {
        return Err(format!("it has {} bytes in place of {}", object.len(), entry.bytes));
    }
    let footer = read_footer(object).filter(|(_, checksum, _)| *checksum == entry.checksum);
    let (footer, _, mut rest) = footer.ok_or("its footer has another checksum")?;
    let mut blocks = Vec::new();
    for (number, block) in footer.blocks.iter().enumerate() {
        let stored = rest.split_off(..block.stored_bytes as usize);
        let stored = stored.filter(|stored| Hash::of(stored).0 == block.checksum && block.bytes <= MAX_BLOCK_BYTES);
        blocks.push(Block {
            stored: object.slice_ref(stored.ok_or_else(|| format!("its block {number} has another checksum"))?),
            bytes: block.bytes as usize,
        });
    }
    Ok(blocks)
}

impl Block {
    pub fn pairs(&self) -> Result<Vec<u8>, String> {
        zstd::bulk::decompress(&self.stored, self.bytes).map_err(|error| error.to_string())
    }
}
