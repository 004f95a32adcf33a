//! Deletes state files without stalling the log.
//!
//! A file system frees all blocks of a deleted file in one transaction of its journal, and every sync on the same disk waits
//! for that. With a gigabyte, the wait is long enough for a leader to lose its lease. A large file therefore loses its name at
//! once, and its blocks in small steps.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind};
use std::ops::Bound::Unbounded;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::thread;
use std::time::Instant;

use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};

const STEP_BYTES: u64 = 8 << 20;
/// A smaller file is freed at once.
const LARGE_BYTES: u64 = 8 * STEP_BYTES;

/// Deletes a file unless it is gone already. A database that has the file open can read it until it closes.
pub fn delete_file(path: &Path) -> io::Result<()> {
    let is_large = |file: &File| file.metadata().is_ok_and(|about| about.len() >= LARGE_BYTES);
    let large = OpenOptions::new().write(true).open(path).ok().filter(is_large);
    unless_gone(fs::remove_file(path))?;
    if let Some(file) = large {
        // If no thread can be started or a step fails, the file is closed, which frees the rest at once.
        let _ = thread::Builder::new().spawn(move || shrink(file));
    }
    Ok(())
}

/// Deletes a directory with all its content, unless it is gone already.
pub fn delete_directory(path: &Path) -> io::Result<()> {
    for entry in fs::read_dir(path).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_file()) {
            delete_file(&entry.path())?;
        }
    }
    unless_gone(fs::remove_dir_all(path))
}

fn unless_gone(removed: io::Result<()>) -> io::Result<()> {
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

fn shrink(file: File) -> Result<(), BackendError> {
    let about = file.metadata()?;
    // A hard link, as a copy of the data directory may be, keeps its content.
    if about.nlink() > 0 {
        return Ok(());
    }
    let file = FileBackend::new(file);
    // A database holds a lock on its file until it is closed.
    file.lock_range(Unbounded, Unbounded)?;
    let mut length = file.len()?;
    while length > 0 {
        let begun = Instant::now();
        length = length.saturating_sub(STEP_BYTES);
        file.set_len(length)?;
        file.sync_data()?;
        // This leaves the disk to others for half of the time.
        thread::sleep(begun.elapsed());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::sync::mpsc;
    use std::time::Duration;

    use redb::Database;

    use super::*;

    /// Returns an open database in a large file, and another handle of that file.
    fn large_database(directory: &Path) -> (Database, PathBuf, File) {
        let path = directory.join("state");
        let database = Database::create(&path).unwrap();
        let file = OpenOptions::new().write(true).open(&path).unwrap();
        file.set_len(LARGE_BYTES).unwrap();
        (database, path, file)
    }

    #[test]
    fn a_deleted_directory_frees_its_large_files_although_they_are_open() {
        let parent = tempfile::tempdir().unwrap();
        let directory = parent.path().join("replica");
        fs::create_dir(&directory).unwrap();
        let (database, _, file) = large_database(&directory);
        delete_directory(&directory).unwrap();
        assert!(!directory.exists());
        drop(database);

        let deadline = Instant::now() + Duration::from_secs(30);
        while file.metadata().unwrap().len() > 0 {
            assert!(Instant::now() < deadline, "the file has kept its blocks");
            thread::yield_now();
        }
        delete_directory(&directory).unwrap();
    }

    #[test]
    fn a_file_keeps_its_content_until_its_database_is_closed() {
        let directory = tempfile::tempdir().unwrap();
        let (database, path, file) = large_database(directory.path());
        fs::remove_file(path).unwrap();
        let (done, is_done) = mpsc::channel();
        let shrunk = file.try_clone().unwrap();
        thread::spawn(move || done.send(shrink(shrunk).is_ok()));
        assert!(is_done.recv_timeout(Duration::from_millis(200)).is_err());
        assert_eq!(file.metadata().unwrap().len(), LARGE_BYTES);

        drop(database);
        assert_eq!(is_done.recv_timeout(Duration::from_secs(30)), Ok(true));
        assert_eq!(file.metadata().unwrap().len(), 0);
    }

    #[test]
    fn a_file_with_another_name_keeps_its_content() {
        let directory = tempfile::tempdir().unwrap();
        let (path, link) = (directory.path().join("state"), directory.path().join("link"));
        let file = File::create(&path).unwrap();
        file.set_len(LARGE_BYTES).unwrap();
        fs::hard_link(&path, &link).unwrap();
        fs::remove_file(path).unwrap();
        shrink(file).unwrap();
        assert_eq!(fs::metadata(link).unwrap().len(), LARGE_BYTES);
    }
}
