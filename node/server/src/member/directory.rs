//! The data directory: locked by one process, holding the identity record and the stores.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Why a data directory cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    #[error("create the data directory {path}: check that this user has permission to write there")]
    Create {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("lock the data directory {path}")]
    Lock {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error(
        "the data directory {path} is in use by another process; stop that one, or give this one a directory of its own"
    )]
    InUse { path: PathBuf },
}

/// A data directory that this process alone uses, until it is dropped.
#[derive(Debug)]
pub struct Directory {
    path: PathBuf,
    lock: File,
}

impl Drop for Directory {
    fn drop(&mut self) {
        // Closing the file is not enough: a child process that is just being started has a copy of the descriptor.
        let _ = self.lock.unlock();
    }
}

impl Directory {
    /// Creates the directory where it is missing, and locks it.
    pub fn open(path: &Path) -> Result<Self, DirectoryError> {
        let create = |source| DirectoryError::Create {
            path: path.to_owned(),
            source,
        };
        create_durably(path).map_err(create)?;
        if path.join("lock").exists() {
            // This fails for the root of a volume that belongs to another account, whose owner decides who may enter it.
            let _ = close_to_others(path);
        }
        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path.join("lock"))
            .map_err(create)?;
        match lock.try_lock() {
            Ok(()) => Ok(Directory {
                path: path.to_owned(),
                lock,
            }),
            Err(TryLockError::WouldBlock) => Err(DirectoryError::InUse { path: path.to_owned() }),
            Err(TryLockError::Error(source)) => Err(DirectoryError::Lock {
                path: path.to_owned(),
                source,
            }),
        }
    }

    /// Returns whether a member has locked the directory.
    pub fn is_in_use(path: &Path) -> bool {
        let Ok(lock) = File::open(path.join("lock")) else {
            return false;
        };
        let is_in_use = matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
        let _ = lock.unlock();
        is_in_use
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

/// Earlier releases created files that every account could read. The group keeps its rights, which Kubernetes relies on.
fn close_to_others(path: &Path) -> io::Result<()> {
    let mode = fs::metadata(path)?.permissions().mode();
    // A directory that every account may write to was shared on purpose.
    if mode & 0o002 != 0 {
        return Ok(());
    }
    fs::set_permissions(path, Permissions::from_mode(mode & !0o007))
}

/// Creates a directory and those above it where they are missing; after a power failure all that was made in it has a name.
fn create_durably(path: &Path) -> io::Result<()> {
    let missing: Vec<&Path> = path.ancestors().take_while(|directory| !directory.exists()).collect();
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    let parents = missing.iter().filter_map(|directory| directory.parent());
    // The parent of a relative path with one part is "".
    let mut parents = parents.map(|parent| {
        if parent == Path::new("") {
            Path::new(".")
        } else {
            parent
        }
    });
    parents.try_for_each(|parent| File::open(parent)?.sync_all())
}

/// Replaces a file so that after a power failure either the old or the new content is there, whole.
///
/// Order on disk: new content synced under a temporary name, rename, directory synced.
pub fn write_durably(path: &Path, content: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("new");
    let mut file = File::create(&temporary)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&temporary, path)?;
    let parent = path.parent().unwrap_or(Path::new("."));
    File::open(parent)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_is_used_by_one_process_at_a_time() {
        let dir = tempfile::tempdir().unwrap();
        let first = Directory::open(dir.path()).unwrap();
        assert!(matches!(Directory::open(dir.path()), Err(DirectoryError::InUse { .. })));
        drop(first);
        Directory::open(dir.path()).unwrap();
    }

    #[test]
    fn a_dropped_directory_is_free_although_a_copy_of_its_descriptor_is_open() {
        let folder = tempfile::tempdir().unwrap();
        let directory = Directory::open(folder.path()).unwrap();
        let _inherited = directory.lock.try_clone().unwrap();
        assert!(Directory::is_in_use(folder.path()));
        drop(directory);
        assert!(!Directory::is_in_use(folder.path()));
        Directory::open(folder.path()).unwrap();
    }
}
