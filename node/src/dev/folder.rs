//! The folder that holds the data of all members of a development cluster.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::Write;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use tokio::time::sleep;

use crate::local::login::TLS_FOLDER;
use crate::member::identity::Identity;

/// This file is locked while a cluster runs in the folder, and names its process.
const LOCK_FILE: &str = "dev.lock";

/// The cluster of a program that has just ended may still be stopping.
const FREE_WITHIN: Duration = Duration::from_secs(3);
const TRY_AGAIN_AFTER: Duration = Duration::from_millis(20);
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
    pub async fn open(kept: Option<PathBuf>) -> anyhow::Result<Self> {
        let is_temporary = kept.is_none();
        let path = kept.unwrap_or_else(|| std::env::temp_dir().join(format!("kotoba-dev-{}", uuid::Uuid::new_v4())));
        let lock_path = path.join(LOCK_FILE);
        let opened =
            fs::create_dir_all(&path).and_then(|()| OpenOptions::new().create(true).append(true).open(&lock_path));
        let lock = opened.with_context(|| format!("cannot write to the data directory {}", path.display()))?;
        let deadline = Instant::now() + FREE_WITHIN;
        let mut locked = lock.try_lock();
        while matches!(locked, Err(TryLockError::WouldBlock)) && Instant::now() < deadline {
            sleep(TRY_AGAIN_AFTER).await;
            locked = lock.try_lock();
        }
        match locked {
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

    /// Returns the peer address that the system has chosen for a member at its first start.
    pub fn kept_peer_address(&self, number: u8) -> Option<String> {
        let kept = fs::read_to_string(self.peer_address_file(number));
        kept.ok().filter(|address| !address.is_empty())
    }

    /// Members find each other only at the addresses that they know, so a kept cluster needs the same ones again.
    pub fn keep_peer_address(&self, number: u8, address: &str) -> anyhow::Result<()> {
        let path = self.peer_address_file(number);
        let written = File::create(&path).and_then(|mut file| {
            file.write_all(address.as_bytes())?;
            file.sync_all()
        });
        written.with_context(|| format!("cannot write {}", path.display()))
    }

    fn peer_address_file(&self, number: u8) -> PathBuf {
        self.of_member(number).with_extension("address")
    }

    /// Returns whether the cluster here has ever required a login. Only such a cluster has certificates.
    pub fn has_required_login(&self) -> bool {
        self.path.join(TLS_FOLDER).exists()
    }

    /// Returns the number of members that have their data here.
    pub fn kept_members(&self) -> usize {
        let is_in_cluster = |number: &u8| {
            let identity = Identity::read(&self.of_member(*number));
            identity.is_ok_and(|identity| identity.assignment().is_some())
        };
        (0..u8::MAX).take_while(is_in_cluster).count()
    }

    /// Fails at once if so many members could not run the cluster that has its data here.
    pub fn check_members(&self, count: u8) -> anyhow::Result<()> {
        let kept = self.kept_members();
        let count = usize::from(count);
        let lacks_majority = 2 * count <= kept.min(MIN_REPLICAS);
        if kept > 0 && (count > kept || lacks_majority) {
            bail!(
                "the data directory {} belongs to a cluster of {kept}, so start it with that number of members",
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
