//! A file of records that is only appended to, and read once when it is opened.
//!
//! A record that a power failure cut off at the end of the file is dropped; any other damage is refused, since records after
//! it may say what was sent.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::load::short_hash;

/// What the file begins with; the digit is the format's version.
const MAGIC: &[u8; 9] = b"KTB-LOAD2";
const CHECK_BYTES: usize = 8;
const HEAD_BYTES: usize = 4 + CHECK_BYTES;

#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error("cannot open the progress file {}: {source}; choose another with --progress, or use --not-resumable to \
         load without one", path.display())]
    Open { path: PathBuf, source: io::Error },
    #[error("another load has the progress file {} open", path.display())]
    InUse { path: PathBuf },
    #[error("{} is not a progress file that this version of kotoba can read: resume with the version that began it, \
         or choose another file with --progress", path.display())]
    Format { path: PathBuf },
    #[error("the progress file {} is damaged at byte {at}, so the load cannot resume: delete the loaded data and this \
         file, then load again", path.display())]
    Damaged { path: PathBuf, at: usize },
    #[error("cannot record the progress in {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
}

impl FileError {
    pub(super) fn damaged(path: &Path, at: usize) -> Self {
        FileError::Damaged {
            path: path.to_owned(),
            at,
        }
    }

    pub(super) fn write(path: &Path, source: io::Error) -> Self {
        FileError::Write {
            path: path.to_owned(),
            source,
        }
    }
}

pub(super) struct RecordFile {
    path: PathBuf,
    file: File,
}

impl RecordFile {
    /// Opens or makes the file, for this process alone, with the records that are in it. The rest is cut off.
    pub(super) fn open<R: DeserializeOwned>(path: &Path) -> Result<(Self, Vec<R>), FileError> {
        let open_error = |source| FileError::Open {
            path: path.to_owned(),
            source,
        };
        let mut options = OpenOptions::new();
        options.read(true).append(true).create(true);
        let mut file = options.open(path).map_err(open_error)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(FileError::InUse { path: path.to_owned() }),
            Err(TryLockError::Error(source)) => return Err(open_error(source)),
        }
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(open_error)?;
        let (records, end) = whole_records(path, &bytes)?;
        let mut opened = RecordFile {
            path: path.to_owned(),
            file,
        };
        opened.written(|file| file.set_len(end as u64))?;
        if end == 0 {
            opened.written(|file| file.write_all(MAGIC))?;
        }
        Ok((opened, records))
    }

    /// Adds a record; it outlives this process at once, the machine after a sync.
    pub(super) fn append(&mut self, record: &impl Serialize) -> Result<(), FileError> {
        let body = postcard::to_extend(record, Vec::new()).expect("every field has a postcard form");
        let length = u32::try_from(body.len()).expect("a record is far below 4 GiB");
        let bytes = [&length.to_le_bytes(), &short_hash::<CHECK_BYTES>(&body)[..], &body].concat();
        self.written(|file| file.write_all(&bytes))
    }

    pub(super) fn sync(&mut self) -> Result<(), FileError> {
        self.written(|file| file.sync_data())
    }

    /// Makes a new file durable together with its name.
    pub(super) fn sync_new(&mut self) -> Result<(), FileError> {
        let folder = self.path.with_file_name(".");
        self.written(|file| {
            file.sync_all()?;
            File::open(&folder)?.sync_all()
        })
    }

    fn written(&mut self, write: impl FnOnce(&mut File) -> io::Result<()>) -> Result<(), FileError> {
        write(&mut self.file).map_err(|source| FileError::write(&self.path, source))
    }
}

/// Returns all whole records, and where the last of them ends. That is 0 for a file that was not begun.
fn whole_records<R: DeserializeOwned>(path: &Path, bytes: &[u8]) -> Result<(Vec<R>, usize), FileError> {
    if bytes.len() < MAGIC.len() {
        return Ok((Vec::new(), 0));
    }
    if !bytes.starts_with(MAGIC) {
        return Err(FileError::Format { path: path.to_owned() });
    }
    let (mut records, mut at) = (Vec::new(), MAGIC.len());
    while let Some((length, rest)) = bytes[at..].split_first_chunk() {
        let length = u32::from_le_bytes(*length) as usize;
        let (record, behind) = rest.split_at(rest.len().min(CHECK_BYTES + length));
        let checked = record.split_first_chunk::<CHECK_BYTES>();
        match checked.filter(|(check, body)| body.len() == length && short_hash(body) == **check) {
            Some((_, body)) => records.push(postcard::from_bytes(body).map_err(|_| FileError::damaged(path, at))?),
            // A power failure cuts the last record off, and may leave zeros behind it.
            None if behind.iter().all(|byte| *byte == 0) => break,
            None => return Err(FileError::damaged(path, at)),
        }
        at += HEAD_BYTES + length;
    }
    Ok((records, at))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(path: &Path) -> Result<(RecordFile, Vec<String>), FileError> {
        RecordFile::open(path)
    }

    fn written(path: &Path, records: &[&str]) {
        let (mut file, _) = open(path).unwrap();
        for record in records {
            file.append(record).unwrap();
        }
        file.sync_new().unwrap();
    }

    #[test]
    fn records_come_back_in_order_and_more_are_added_behind_them() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("p");
        written(&path, &["a", "b"]);
        written(&path, &["c"]);
        assert_eq!(open(&path).unwrap().1, ["a", "b", "c"]);
    }

    #[test]
    fn wherever_a_power_failure_cuts_the_file_the_whole_records_are_kept() {
        let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
        written(&path, &["first", "second"]);
        let bytes = std::fs::read(&path).unwrap();
        let one = (bytes.len() - MAGIC.len() - "second".len() - "first".len()) / 2 + "first".len();
        for (cut, zeros) in (0..bytes.len()).flat_map(|cut| [(cut, 0), (cut, 40)]) {
            let mut left = bytes[..cut].to_vec();
            left.resize(cut + zeros, 0);
            std::fs::write(&path, &left).unwrap();
            if zeros > 0 && cut < MAGIC.len() {
                // What begins with half of our name and goes on is not ours.
                assert!(matches!(open(&path), Err(FileError::Format { .. })));
                continue;
            }
            let whole = usize::from(cut >= MAGIC.len() + one);
            assert_eq!(open(&path).unwrap().1.len(), whole, "cut at {cut} with {zeros} zeros");
            written(&path, &["again"]);
            assert_eq!(open(&path).unwrap().1.len(), whole + 1);
        }
    }

    #[test]
    fn damage_before_the_end_is_refused() {
        let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
        written(&path, &["first", "second", "third"]);
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[MAGIC.len() + HEAD_BYTES + 2] ^= 1;
        std::fs::write(&path, &bytes).unwrap();
        assert!(matches!(open(&path), Err(FileError::Damaged { at: 9, .. })));
    }

    #[test]
    fn two_at_once_cannot_have_it() {
        let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
        let first = open(&path).unwrap();
        assert!(matches!(open(&path), Err(FileError::InUse { .. })));
        drop(first);
        open(&path).unwrap();
    }

    #[test]
    fn the_file_of_another_version_is_left_for_that_version() {
        let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
        std::fs::write(&path, b"KTB-LOAD1 records").unwrap();
        assert!(matches!(open(&path), Err(FileError::Format { .. })));
        assert_eq!(std::fs::read(&path).unwrap(), b"KTB-LOAD1 records");
    }
}
