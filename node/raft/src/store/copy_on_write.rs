//! A file that redb may repair and write while it stays as it is: what is written is kept in memory.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Mutex;

use redb::{BackendError, StorageBackend};

use crate::lock::lock;

const PAGE: u64 = 4_096;

#[derive(Debug)]
pub struct CopyOnWrite {
    file: File,
    changes: Mutex<Changes>,
}

#[derive(Debug)]
struct Changes {
    length: u64,
    /// So much of the file was never cut off; zeros follow.
    length_in_file: u64,
    /// By their offsets.
    pages: BTreeMap<u64, Vec<u8>>,
}

impl CopyOnWrite {
    pub fn new(file: File) -> io::Result<Self> {
        let length = file.metadata()?.len();
        let changes = Mutex::new(Changes {
            length,
            length_in_file: length,
            pages: BTreeMap::new(),
        });
        Ok(CopyOnWrite { file, changes })
    }

    fn read_file(&self, length_in_file: u64, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let (stored, zeros) = out.split_at_mut(out.len().min(length_in_file.saturating_sub(offset) as usize));
        zeros.fill(0);
        self.file.read_exact_at(stored, offset)
    }
}

/// Of each page that a range touches: its offset, the part of it, and the part of the range.
fn pages_of(offset: u64, length: usize) -> impl Iterator<Item = (u64, std::ops::Range<usize>, std::ops::Range<usize>)> {
    let end = offset + length as u64;
    (offset / PAGE..end.div_ceil(PAGE)).map(move |number| {
        let page = number * PAGE;
        let (from, to) = (offset.max(page), end.min(page + PAGE));
        let within = |start: u64| (from - start) as usize..(to - start) as usize;
        (page, within(page), within(offset))
    })
}

impl StorageBackend for CopyOnWrite {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(lock(&self.changes).length)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let changes = lock(&self.changes);
        if offset.saturating_add(out.len() as u64) > changes.length {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        self.read_file(changes.length_in_file, offset, out)?;
        for (page, in_page, in_range) in pages_of(offset, out.len()) {
            if let Some(bytes) = changes.pages.get(&page) {
                out[in_range].copy_from_slice(&bytes[in_page]);
            }
        }
        Ok(())
    }

    /// redb's lengths are whole pages.
    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        let mut changes = lock(&self.changes);
        changes.pages.split_off(&length);
        (changes.length, changes.length_in_file) = (length, changes.length_in_file.min(length));
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let mut changes = lock(&self.changes);
        for (page, in_page, in_range) in pages_of(offset, data.len()) {
            let mut bytes = changes.pages.remove(&page).unwrap_or_default();
            if bytes.is_empty() {
                bytes.resize(PAGE as usize, 0);
                self.read_file(changes.length_in_file, page, &mut bytes)?;
            }
            bytes[in_page].copy_from_slice(&data[in_range]);
            changes.pages.insert(page, bytes);
        }
        changes.length = changes.length.max(offset + data.len() as u64);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read_back_and_the_file_stays() {
        let (stored, file) = (vec![7; 3 * PAGE as usize], tempfile::NamedTempFile::new().unwrap());
        std::fs::write(&file, &stored).unwrap();
        let backend = CopyOnWrite::new(File::open(&file).unwrap()).unwrap();
        backend.write(PAGE - 1, &[1, 2]).unwrap();
        backend.set_len(2 * PAGE).unwrap();
        backend.set_len(3 * PAGE).unwrap();
        let read = |offset| {
            let mut four = [9; 4];
            backend.read(offset, &mut four).ok().map(|()| four)
        };
        assert_eq!(
            [PAGE - 2, 2 * PAGE - 2, 3 * PAGE - 2].map(read),
            [Some([7, 1, 2, 7]), Some([7, 7, 0, 0]), None]
        );
        assert_eq!(std::fs::read(&file).unwrap(), stored);
    }
}
