//! The folder that holds the data of all members of a development cluster.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context, bail};

/// This file is locked while a cluster runs in the folder, and names its process.
const LOCK_FILE: &str = "dev.lock";

/// A member creates this file at its first start.
const MEMBER_FILE: &str = "lock";
/// A cluster of at least so many members keeps at least so many copies.
const MIN_REPLICAS: usize = 3;

/// A folder that this process alone uses. A temporary one is removed when this is dropped.
pub struct Folder {
    pub path: PathBuf,
    pub is_temporary: bool,
    lock: File,
}

impl Folder {
    /// Creates the folder if it is missing, and locks it. Without a path, the folder is temporary.
    pub fn open(kept: Option<PathBuf>) -> anyhow::Result<Self> {
        let is_temporary = kept.is_none();
        let path = kept.unwrap_or_else(|| std::env::temp_dir().join(format!("kotoba-dev-{}", uuid::Uuid::new_v4())));
        let lock_path = path.join(LOCK_FILE);
        let opened =
            fs::create_dir_all(&path).and_then(|()| OpenOptions::new().create(true).append(true).open(&lock_path));
        let lock = opened.with_context(|| format!("cannot write to the data directory {}", path.display()))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => bail!(
                "the data directory {} is in use by another process ({}); stop that one, or choose another directory",
                path.display(),
                fs::read_to_string(&lock_path).unwrap_or_default()
            ),
            Err(TryLockError::Error(error)) => bail!("cannot lock {}: {error}", lock_path.display()),
        }
        let folder = Folder {
            path,
            is_temporary,
            lock,
        };
        folder.lock.set_len(0)?;
        write!(&folder.lock, "process id {}", std::process::id())?;
        Ok(folder)
    }

    /// Tells a second start in this folder where the running cluster can be reached.
    pub fn note_address(&self, address: &str) -> std::io::Result<()> {
        write!(&self.lock, ", at {address}")
    }

    /// Returns the data directory of a member. The first member has the number 0.
    pub fn of_member(&self, number: u8) -> PathBuf {
        self.path.join(format!("member-{}", number + 1))
    }

    /// Fails at once if so few members are no majority of those that have their data here.
    pub fn check_members(&self, count: u8) -> anyhow::Result<()> {
        let has_data = |number: &u8| self.of_member(*number).join(MEMBER_FILE).exists();
        let kept = (0..u8::MAX).take_while(has_data).count();
        if 2 * usize::from(count) <= kept.min(MIN_REPLICAS) {
            bail!(
                "the data directory {} belongs to a cluster of {kept} members, so start it with that number of members",
                self.path.display()
            );
        }
        Ok(())
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if self.is_temporary {
            // The system cleans up what cannot be removed here.
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}
