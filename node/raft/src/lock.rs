//! How this module takes its short locks, and how it makes names durable.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, RwLock, RwLockReadGuard, RwLockWriteGuard};

/// Locks for a few instructions, never across an await. A poisoned lock means that an index may be half changed: crash.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("nothing panics while it holds one of these locks")
}

/// As [`lock`], shared with other readers.
pub fn read<T>(shared: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    shared.read().expect("nothing panics while it holds one of these locks")
}

/// As [`lock`], alone.
pub fn write<T>(shared: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    shared
        .write()
        .expect("nothing panics while it holds one of these locks")
}

/// Makes the names in a directory durable: a rename is not, before this.
pub fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()?;
    #[cfg(test)]
    synced::note(directory);
    Ok(())
}

/// Makes a directory where it is missing, and its name durable in any case: a process may have died between the two.
pub fn create_directory(directory: &Path) -> io::Result<()> {
    match fs::create_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        created => created?,
    }
    sync_directory(directory.parent().unwrap_or(Path::new("/")))
}

/// Which directories a test has synced.
#[cfg(test)]
pub mod synced {
    use std::cell::RefCell;
    use std::path::{Path, PathBuf};

    thread_local!(static SYNCED: RefCell<Vec<PathBuf>> = const { RefCell::new(Vec::new()) });

    pub(super) fn note(directory: &Path) {
        SYNCED.with_borrow_mut(|synced| synced.push(directory.to_owned()));
    }

    /// Those of this thread, in order, since it was last asked.
    pub fn take() -> Vec<PathBuf> {
        SYNCED.take()
    }
}
