//! The changes of directories that were not synced.
//!
//! After a power loss, each directory has a prefix of its changes, independently of all others. A removed file is kept in the
//! temporary directory until its removal is durable.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::{fs, io};

use rand::Rng;
use rand::rngs::StdRng;

use super::Inode;

#[derive(Default)]
pub struct UnsyncedNames {
    directories: Vec<(Inode, Vec<Change>)>,
}

enum Change {
    Created(OsString),
    Removed(OsString, Kept),
    Renamed {
        from: OsString,
        to: OsString,
        replaced: Option<Kept>,
    },
}

impl UnsyncedNames {
    pub fn after_create(&mut self, path: &Path) -> io::Result<()> {
        self.note(path, Change::Created(name_of(path)))
    }

    pub fn remove_file(&mut self, path: &Path) -> io::Result<()> {
        if fs::symlink_metadata(path)?.is_dir() {
            return Err(io::Error::from_raw_os_error(libc::EISDIR));
        }
        self.note(path, Change::Removed(name_of(path), Kept::take(path)?))
    }

    pub fn remove_directory(&mut self, path: &Path) -> io::Result<()> {
        if fs::read_dir(path)?.next().is_some() {
            return Err(io::Error::from_raw_os_error(libc::ENOTEMPTY));
        }
        self.note(path, Change::Removed(name_of(path), Kept::take(path)?))
    }

    pub fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        assert_eq!(
            from.parent(),
            to.parent(),
            "only renames within a directory are simulated"
        );
        fs::symlink_metadata(from)?;
        if from == to {
            return Ok(());
        }
        let replaced = to.exists().then(|| Kept::take(to)).transpose()?;
        fs::rename(from, to)?;
        let change = Change::Renamed {
            from: name_of(from),
            to: name_of(to),
            replaced,
        };
        self.note(to, change)
    }

    pub fn sync(&mut self, inode: &Inode) {
        self.directories.retain(|(directory, _)| directory != inode);
    }

    /// Undoes the last changes of each directory, and returns their number.
    pub fn lose(&mut self, random: &mut StdRng) -> io::Result<u64> {
        let mut lost = 0;
        for (directory, mut changes) in self.directories.drain(..) {
            let durable = random.random_range(0..=changes.len());
            for change in changes.drain(durable..).rev() {
                match change.undo(&directory.path()) {
                    Ok(()) => lost += 1,
                    // The directory itself no longer exists.
                    Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(lost)
    }

    fn note(&mut self, path: &Path, change: Change) -> io::Result<()> {
        let parent = Inode::open(path.parent().expect("a path on a disk is absolute"))?;
        match self.directories.iter_mut().find(|(directory, _)| *directory == parent) {
            Some((_, changes)) => changes.push(change),
            None => self.directories.push((parent, vec![change])),
        }
        Ok(())
    }
}

impl Change {
    fn undo(self, directory: &Path) -> io::Result<()> {
        match self {
            Change::Created(name) => Kept::take(&directory.join(name)).map(drop),
            Change::Removed(name, kept) => fs::rename(&kept.0, directory.join(name)),
            Change::Renamed { from, to, replaced } => {
                fs::rename(directory.join(&to), directory.join(from))?;
                replaced.map_or(Ok(()), |kept| fs::rename(&kept.0, directory.join(to)))
            }
        }
    }
}

/// A file or a directory that was moved aside. It is deleted when this value is dropped.
struct Kept(PathBuf);

impl Kept {
    fn take(path: &Path) -> io::Result<Self> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let aside = std::env::temp_dir().join(format!("removed-{}", NEXT.fetch_add(1, Ordering::Relaxed)));
        fs::rename(path, &aside)?;
        Ok(Kept(aside))
    }
}

impl Drop for Kept {
    fn drop(&mut self) {
        // Both calls fail if it was moved back.
        let _ = fs::remove_file(&self.0).or_else(|_| fs::remove_dir_all(&self.0));
    }
}

fn name_of(path: &Path) -> OsString {
    path.file_name().expect("a changed path ends with a name").to_owned()
}
