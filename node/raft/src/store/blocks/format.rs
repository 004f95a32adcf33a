//! The bytes of one block.
//!
//! | part | holds |
//! |---|---|
//! | pairs | as described below; with [`COMPRESSED`], their length in four bytes and then their form in lz4 |
//! | flags | one byte |
//! | checksum | the CRC-32 of the block's key and of the parts above, little-endian |
//!
//! A pair omits what it shares with the previous pair of its block. It begins with five numbers in LEB128:
//!
//! 1. the length of the prefix that the keys share;
//! 2. the length of the key's own part;
//! 3. the length of the suffix that the keys share, which is usually the timestamp;
//! 4. the length of the prefix that the values share;
//! 5. the length of the value's own part.
//!
//! The two own parts follow.

use std::mem;

use redb::StorageError;
use smallvec::SmallVec;

const COMPRESSED: u8 = 1;
/// The block has one large pair, and takes no others.
const ALONE: u8 = 2;
const CHECKSUM_BYTES: usize = 4;

/// A block is closed at this size before compression. Later changes may leave it with between half and one and a half times that.
///
/// Larger blocks compress better, but every seek has to decompress one.
pub const BLOCK_BYTES: usize = 1_024;
/// A larger pair stands alone, so that reads and writes of its neighbours do not copy it.
const MAX_SHARED_BYTES: usize = 1_024;

pub type Key = SmallVec<[u8; 64]>;
/// The last key of a block, and its stored bytes.
pub type SealedBlock = (Vec<u8>, Vec<u8>);

/// A stored block whose checksum is right.
pub struct Checked<'a> {
    body: &'a [u8],
    flags: u8,
}

/// The decompressed pairs of a block. They have passed the checksum, so they are known to be well formed.
#[derive(Default)]
pub struct Block(Vec<u8>);

/// A position in a block. The default one is before the first pair.
#[derive(Default)]
pub struct Cursor {
    /// The next pair begins here.
    offset: usize,
    key: Key,
    value: SmallVec<[u8; 256]>,
    is_on_pair: bool,
}

/// Packs ascending pairs into blocks.
#[derive(Default)]
pub struct Builder {
    sealed: Vec<SealedBlock>,
    /// A full block is held back, so that it can still take a short remainder.
    full: Option<OpenBlock>,
    open: OpenBlock,
}

#[derive(Default)]
struct OpenBlock {
    pairs: Vec<u8>,
    last_key: Vec<u8>,
    last_value: Vec<u8>,
}

pub fn damaged(what: &str) -> StorageError {
    StorageError::Corrupted(format!("a block of the state file {what}"))
}

fn checksum(key: &[u8], body_and_flags: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(key);
    hasher.update(body_and_flags);
    hasher.finalize().to_le_bytes()
}

impl<'a> Checked<'a> {
    pub fn new(key: &[u8], stored: &'a [u8]) -> Result<Self, StorageError> {
        let (&flags, body) = stored
            .split_last_chunk()
            .filter(|(covered, expected)| checksum(key, covered) == **expected)
            .and_then(|(covered, _)| covered.split_last())
            .ok_or_else(|| damaged("fails its checksum"))?;
        Ok(Checked { body, flags })
    }

    pub fn is_alone(&self) -> bool {
        self.flags & ALONE != 0
    }

    pub fn open(&self) -> Result<Block, StorageError> {
        if self.flags & COMPRESSED == 0 {
            return Ok(Block(self.body.to_vec()));
        }
        let pairs = lz4_flex::block::decompress_size_prepended(self.body);
        pairs.map(Block).map_err(|_| damaged("cannot be decompressed"))
    }
}

impl Block {
    pub fn first_key(&self) -> Option<&[u8]> {
        let mut bytes = Some(self.0.as_slice()).filter(|bytes| !bytes.is_empty())?;
        let [_, length, ..] = take_lengths(&mut bytes);
        Some(&bytes[..length])
    }
}

impl Cursor {
    /// Moves to the first pair of a block whose key is not below `from`.
    pub fn seek(&mut self, block: &Block, from: &[u8]) {
        self.offset = 0;
        self.advance(block);
        while self.is_on_pair && self.key.as_slice() < from {
            self.advance(block);
        }
    }

    #[inline]
    pub fn advance(&mut self, block: &Block) {
        let mut bytes = &block.0[self.offset..];
        self.is_on_pair = !bytes.is_empty();
        if !self.is_on_pair {
            return;
        }
        let [prefix, own_key, suffix, value_prefix, own_value] = take_lengths(&mut bytes);
        let (old_length, length) = (self.key.len(), prefix + own_key + suffix);
        if length != old_length {
            self.key.resize(length.max(old_length), 0);
            self.key.copy_within(old_length - suffix..old_length, length - suffix);
            self.key.truncate(length);
        }
        self.key[prefix..prefix + own_key].copy_from_slice(&bytes[..own_key]);
        self.value.truncate(value_prefix);
        self.value.extend_from_slice(&bytes[own_key..own_key + own_value]);
        self.offset = block.0.len() - bytes.len() + own_key + own_value;
    }

    /// Returns none after the last pair.
    #[inline]
    pub fn pair(&self) -> Option<(&[u8], &[u8])> {
        self.is_on_pair.then(|| (self.key.as_slice(), self.value.as_slice()))
    }
}

impl Builder {
    pub fn push(&mut self, key: &[u8], value: &[u8]) {
        if key.len() + value.len() > MAX_SHARED_BYTES {
            self.close();
            self.open.push(key, value);
            return self.sealed.push(mem::take(&mut self.open).seal(ALONE));
        }
        if self.open.pairs.is_empty() {
            self.open.pairs.reserve(BLOCK_BYTES + BLOCK_BYTES / 2);
        }
        self.open.push(key, value);
        if self.open.pairs.len() >= BLOCK_BYTES {
            let earlier = self.full.replace(mem::take(&mut self.open));
            self.sealed.extend(earlier.map(|block| block.seal(0)));
        }
    }

    pub fn finish(mut self) -> Vec<SealedBlock> {
        self.close();
        self.sealed
    }

    fn close(&mut self) {
        let mut remainder = mem::take(&mut self.open);
        if let Some(mut full) = self.full.take() {
            if remainder.pairs.len() < BLOCK_BYTES / 2 {
                let (block, mut cursor) = (Block(mem::take(&mut remainder.pairs)), Cursor::default());
                cursor.advance(&block);
                while let Some((key, value)) = cursor.pair() {
                    full.push(key, value);
                    cursor.advance(&block);
                }
            }
            self.sealed.push(full.seal(0));
        }
        if !remainder.pairs.is_empty() {
            self.sealed.push(remainder.seal(0));
        }
    }
}

impl OpenBlock {
    fn push(&mut self, key: &[u8], value: &[u8]) {
        let prefix = common_prefix(&self.last_key, key);
        let suffix = common_length(self.last_key.iter().rev(), key[prefix..].iter().rev());
        let value_prefix = common_length(self.last_value.iter(), value.iter());
        let (own_key, own_value) = (&key[prefix..key.len() - suffix], &value[value_prefix..]);
        for length in [prefix, own_key.len(), suffix, value_prefix, own_value.len()] {
            put_number(&mut self.pairs, length);
        }
        self.pairs.extend_from_slice(own_key);
        self.pairs.extend_from_slice(own_value);
        key.clone_into(&mut self.last_key);
        value.clone_into(&mut self.last_value);
    }

    fn seal(self, flags: u8) -> SealedBlock {
        let compressed = lz4_flex::block::compress_prepend_size(&self.pairs);
        let is_smaller = compressed.len() < self.pairs.len() - self.pairs.len() / 16;
        let (mut stored, flags) = match is_smaller {
            true => (compressed, flags | COMPRESSED),
            false => (self.pairs, flags),
        };
        stored.push(flags);
        stored.extend(checksum(&self.last_key, &stored));
        (self.last_key, stored)
    }
}

/// Compares eight bytes at a time, since neighbouring keys share long prefixes.
#[inline]
fn common_prefix(one: &[u8], other: &[u8]) -> usize {
    let words = one.as_chunks::<8>().0.iter().zip(other.as_chunks::<8>().0);
    let equal = 8 * words.take_while(|(one, other)| one == other).count();
    equal + common_length(one[equal..].iter(), other[equal..].iter())
}

#[inline]
fn common_length<'a>(one: impl Iterator<Item = &'a u8>, other: impl Iterator<Item = &'a u8>) -> usize {
    one.zip(other).take_while(|(one, other)| one == other).count()
}

#[inline]
fn put_number(bytes: &mut Vec<u8>, mut number: usize) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

#[inline]
fn take_lengths(bytes: &mut &[u8]) -> [usize; 5] {
    match bytes.split_first_chunk::<5>() {
        Some((short, rest)) if short.is_ascii() => {
            *bytes = rest;
            short.map(usize::from)
        }
        _ => std::array::from_fn(|_| take_number(bytes)),
    }
}

fn take_number(bytes: &mut &[u8]) -> usize {
    let (mut number, mut shift) = (0, 0);
    loop {
        let byte = bytes[0];
        *bytes = &bytes[1..];
        number |= usize::from(byte & 0x7F) << shift;
        if byte < 0x80 {
            return number;
        }
        shift += 7;
    }
}
