//! The disk of a machine. Its files are real, and play the part of the page cache.
//!
//! The disk remembers how to undo every change that was not synced. A power loss undoes a random part of these changes.

mod contents;
mod names;

use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use self::contents::UnsyncedContents;
use self::names::UnsyncedNames;

/// A sync takes between a quarter of this time and all of it.
pub const DEFAULT_SYNC_TIME: Duration = Duration::from_millis(2);

/// A run reaches its temporary directory through this descriptor, so that its paths are the same each time. The real name is
/// random, and would change every message that names a file.
pub const TEMPORARY_DIRECTORY: RawFd = 1_000;

#[derive(Default)]
pub struct Disk {
    /// Only the files below this directory are on the disk.
    pub root: Option<PathBuf>,
    pub contents: UnsyncedContents,
    pub names: UnsyncedNames,
    /// This replaces [`DEFAULT_SYNC_TIME`].
    pub sync_time: Option<Duration>,
    pub fails_next_sync: bool,
    pub hangs: bool,
}

impl Disk {
    pub fn holds(&self, path: &Path) -> bool {
        self.root.as_ref().is_some_and(|root| path.starts_with(root))
    }
}

/// The simulator's own handle of a file or a directory. It stays valid if the name changes or is removed.
#[derive(Clone)]
pub struct Inode {
    /// The real file system chooses this number, so it must not decide any order.
    number: u64,
    file: Arc<File>,
}

impl Inode {
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = File::options().read(true).write(!path.is_dir()).open(path)?;
        Ok(Inode {
            number: file.metadata()?.ino(),
            file: Arc::new(file),
        })
    }

    fn path(&self) -> PathBuf {
        path_of_descriptor(self.file.as_raw_fd())
    }
}

impl PartialEq for Inode {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

pub fn path_of_descriptor(descriptor: RawFd) -> PathBuf {
    format!("/proc/self/fd/{descriptor}").into()
}
