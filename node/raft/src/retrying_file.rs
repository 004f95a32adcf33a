//! A file whose writes wait for space on a full disk instead of failing: a database that met a failed write is of no use until
//! it is opened again, one that waits goes on by itself.
//!
//! What is on disk when such a write is given up: parts of a transaction that was not committed, as after a loss of power.

use std::fs::File;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::{fmt, io};

use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};

use crate::disk_space::DiskSpace;

/// A checkpoint is synced in pieces of this size: a sync of the log, which clients wait for, queues behind a whole piece.
const BYTES_PER_SYNC: usize = 2 << 20;

/// Whether its writes wait; shared with the owner of the file.
pub type Patience = Arc<AtomicBool>;

/// The backend of a redb file.
pub struct FileRetryingNoSpace {
    file: FileBackend,
    disk_space: Arc<dyn DiskSpace>,
    patience: Patience,
    unsynced_bytes: AtomicUsize,
}

impl FileRetryingNoSpace {
    pub fn new(file: File, disk_space: Arc<dyn DiskSpace>, patience: Patience) -> Self {
        FileRetryingNoSpace {
            file: FileBackend::new(file),
            disk_space,
            patience,
            unsynced_bytes: AtomicUsize::new(0),
        }
    }

    fn retrying(&self, write: impl Fn() -> io::Result<()>) -> io::Result<()> {
        until_it_fits(|| self.waits(), write)
    }

    fn waits(&self) -> bool {
        self.patience.load(Ordering::Relaxed) && self.disk_space.wait()
    }
}

impl fmt::Debug for FileRetryingNoSpace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PatientFile")
            .field("file", &self.file)
            .field("patience", &self.patience)
            .finish_non_exhaustive()
    }
}

/// Only what finds no space is done again, as long as there is reason to wait; the same bytes go to the same place.
pub fn until_it_fits<T>(wait: impl Fn() -> bool, write: impl Fn() -> io::Result<T>) -> io::Result<T> {
    loop {
        match write() {
            Err(error) if is_disk_full(&error) && wait() => {}
            done => return done,
        }
    }
}

/// Whether a write failed because the disk, or what may be used of it, is full.
fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

impl StorageBackend for FileRetryingNoSpace {
    fn len(&self) -> Result<u64, BackendError> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.file.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        Ok(self.retrying(|| Ok(self.file.set_len(length)?))?)
    }

    /// Never done again: after a failed one no process knows what is on the disk.
    fn sync_data(&self) -> Result<(), BackendError> {
        self.unsynced_bytes.store(0, Ordering::Relaxed);
        self.file.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.retrying(|| Ok(self.file.write(offset, data)?))?;
        match self.unsynced_bytes.fetch_add(data.len(), Ordering::Relaxed) + data.len() >= BYTES_PER_SYNC {
            true => self.sync_data(),
            false => Ok(()),
        }
    }

    fn close(&self) -> Result<(), BackendError> {
        self.file.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_range(start, end)
    }

    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_shared_range(start, end)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.lock_range(start, end)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.lock_shared_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.unlock_range(start, end)
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.query_lock_range(start, end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A disk that has space again after some waits.
    struct FullFor(AtomicUsize);

    impl DiskSpace for FullFor {
        fn before_write(&self, _: usize) {}

        fn wait(&self) -> bool {
            let left = self.0.load(Ordering::SeqCst);
            self.0.store(left.saturating_sub(1), Ordering::SeqCst);
            left > 0
        }

        fn end_waits(&self) {
            self.0.store(0, Ordering::SeqCst);
        }

        fn takes_entries(&self) -> bool {
            true
        }

        fn takes_snapshots(&self) -> bool {
            true
        }

        fn has_to_spare(&self, _: u64) -> bool {
            true
        }
    }

    fn file(waits: usize, patient: bool) -> FileRetryingNoSpace {
        let disk_space = Arc::new(FullFor(AtomicUsize::new(waits)));
        let patience = Arc::new(AtomicBool::new(patient));
        FileRetryingNoSpace::new(tempfile::tempfile().unwrap(), disk_space, patience)
    }

    /// Tries a write that succeeds after so many failures; gives the number of attempts, and how it ended.
    fn attempts(
        file: &FileRetryingNoSpace,
        failures: usize,
        kind: io::ErrorKind,
    ) -> (usize, Result<(), io::ErrorKind>) {
        let attempts = AtomicUsize::new(0);
        let write = || match attempts.fetch_add(1, Ordering::SeqCst) < failures {
            true => Err(kind.into()),
            false => Ok(()),
        };
        let ended = file.retrying(write).map_err(|error| error.kind());
        (attempts.into_inner(), ended)
    }

    #[test]
    fn a_write_that_finds_no_room_is_made_again_until_there_is_some() {
        let full = io::ErrorKind::StorageFull;
        assert_eq!(attempts(&file(9, true), 3, full), (4, Ok(())));
        assert_eq!(attempts(&file(9, true), 3, io::ErrorKind::QuotaExceeded), (4, Ok(())));
    }

    #[test]
    fn a_write_fails_where_the_waits_have_ended_or_nothing_waits() {
        let full = io::ErrorKind::StorageFull;
        assert_eq!(attempts(&file(2, true), 9, full), (3, Err(full)));
        assert_eq!(attempts(&file(9, false), 9, full), (1, Err(full)));
    }

    #[test]
    fn any_other_failure_is_final() {
        let other = io::ErrorKind::PermissionDenied;
        assert_eq!(attempts(&file(9, true), 9, other), (1, Err(other)));
    }
}
