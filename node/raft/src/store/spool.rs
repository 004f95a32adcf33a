//! A queue of changes in a temporary file. It holds the writes that arrive while a state file is rewritten.
//!
//! The file has no name, so a crash leaves nothing behind. Each batch has a checksum, because its changes go into the new
//! state file under new checksums.

use std::collections::VecDeque;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use super::memtable::Changed;

/// This length stands for the value of a key that was deleted.
const DELETED: u32 = u32::MAX;

/// Batches of changes, in the order in which they were added.
pub struct Spool {
    file: File,
    waiting: VecDeque<Place>,
    end: u64,
}

struct Place {
    offset: u64,
    length: usize,
    checksum: u32,
}

/// One batch, as it was read back.
pub struct Batch(Vec<u8>);

impl Spool {
    pub fn create(directory: &Path) -> io::Result<Self> {
        Ok(Spool {
            file: tempfile::tempfile_in(directory)?,
            waiting: VecDeque::new(),
            end: 0,
        })
    }

    /// Returns the size of the file, which includes the batches that were taken.
    pub fn bytes(&self) -> u64 {
        self.end
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub fn push(&mut self, changes: &mut dyn Iterator<Item = Changed<'_>>) -> io::Result<()> {
        let mut bytes = Vec::new();
        for (key, value) in changes {
            put_field(&mut bytes, Some(key));
            put_field(&mut bytes, value);
        }
        self.file.write_all_at(&bytes, self.end)?;
        self.waiting.push_back(Place {
            offset: self.end,
            length: bytes.len(),
            checksum: crc32fast::hash(&bytes),
        });
        self.end += bytes.len() as u64;
        Ok(())
    }

    /// Takes the oldest batch.
    pub fn pop(&mut self) -> io::Result<Option<Batch>> {
        let Some(place) = self.waiting.pop_front() else {
            return Ok(None);
        };
        let mut bytes = vec![0; place.length];
        self.file.read_exact_at(&mut bytes, place.offset)?;
        if crc32fast::hash(&bytes) != place.checksum {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "a batch fails its checksum"));
        }
        Ok(Some(Batch(bytes)))
    }
}

impl Batch {
    pub fn changes(&self) -> impl Iterator<Item = Changed<'_>> {
        let mut rest = self.0.as_slice();
        std::iter::from_fn(move || Some((take_field(&mut rest)??, take_field(&mut rest)?)))
    }
}

fn put_field(bytes: &mut Vec<u8>, field: Option<&[u8]>) {
    let length = field.map_or(DELETED, |field| field.len() as u32);
    bytes.extend_from_slice(&length.to_le_bytes());
    bytes.extend_from_slice(field.unwrap_or_default());
}

/// The outer `None` is the end of the batch.
fn take_field<'a>(rest: &mut &'a [u8]) -> Option<Option<&'a [u8]>> {
    let (length, after) = rest.split_first_chunk()?;
    *rest = after;
    match u32::from_le_bytes(*length) {
        DELETED => Some(None),
        length => rest.split_off(..length as usize).map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHANGES: [Changed<'_>; 3] = [(b"", Some(b"")), (b"a", None), (b"b", Some(b"value"))];

    #[test]
    fn batches_come_back_in_order_and_a_changed_one_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let mut spool = Spool::create(directory.path()).unwrap();
        for batch in [&CHANGES[..], &[], &CHANGES[1..], &CHANGES[..]] {
            spool.push(&mut batch.iter().copied()).unwrap();
        }
        for batch in [&CHANGES[..], &[], &CHANGES[1..]] {
            assert_eq!(spool.pop().unwrap().unwrap().changes().collect::<Vec<_>>(), batch);
        }
        spool.file.write_all_at(b"x", spool.bytes() - 1).unwrap();
        assert!(spool.pop().is_err());
        assert!(spool.pop().unwrap().is_none());
    }
}
