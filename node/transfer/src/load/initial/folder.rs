//! The folder in which a first load keeps its backup until the cluster has all of it.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use kotoba_backup::{Store, StoreOptions};
use serde::{Deserialize, Serialize};

use crate::load::summary::Summary;
use crate::lock_folder;
use kotoba_terminal::CliError;

/// This file marks the folder as that of a load, and is locked while the load runs.
const LOCK: &str = "first-load.lock";
const PREPARED: &str = "prepared.json";
const BACKUP: &str = "backup";

pub(in crate::load) struct Folder {
    path: PathBuf,
    _lock: File,
}

/// This is written after the backup, and before the restore begins.
#[derive(Serialize, Deserialize)]
pub(super) struct Prepared {
    pub cluster_id: String,
    pub backup_id: String,
    pub summary: Summary,
    pub took: Duration,
}

fn unusable(path: &Path) -> impl Fn(io::Error) -> CliError {
    move |error| {
        CliError::Refused(format!(
            "cannot keep the progress of the load in {}: {error}; name another folder with --progress",
            path.display()
        ))
    }
}

impl Folder {
    /// The folder is deleted at the end, so it must be empty or be that of an earlier run.
    pub(super) fn open(path: &Path) -> Result<Self, CliError> {
        let lock = fs::create_dir_all(path).and_then(|()| lock_folder(path, LOCK));
        Ok(Folder {
            path: path.to_owned(),
            _lock: lock.map_err(unusable(path))?,
        })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn store(&self) -> Result<Store, CliError> {
        let path = std::path::absolute(self.path.join(BACKUP)).map_err(unusable(&self.path))?;
        let options = StoreOptions {
            endpoint: None,
            ca_file: None,
            patience: Duration::ZERO,
            may_create: true,
        };
        Ok(Store::open(&format!("file://{}", path.display()), &options)?)
    }

    /// A file that is cut short means that the restore has not begun.
    pub(super) fn prepared(&self) -> Result<Option<Prepared>, CliError> {
        match fs::read(self.path.join(PREPARED)) {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).ok()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(unusable(&self.path)(error)),
        }
    }

    /// The cluster will take no other backup, so this one must survive a power failure.
    pub(super) fn note_prepared(&self, prepared: &Prepared) -> Result<(), CliError> {
        let write = || {
            let mut file = File::create(self.path.join(PREPARED))?;
            file.write_all(&serde_json::to_vec(prepared)?)?;
            file.sync_all()?;
            File::open(&self.path)?.sync_all()?;
            File::open(self.path.join(".."))?.sync_all()
        };
        write().map_err(unusable(&self.path))
    }

    /// Deletes what an earlier run has left.
    pub(super) fn clear(&self) -> Result<(), CliError> {
        let removals = [
            fs::remove_file(self.path.join(PREPARED)),
            fs::remove_dir_all(self.path.join(BACKUP)),
        ];
        let mut failures = removals.into_iter().filter_map(Result::err);
        match failures.find(|error| error.kind() != io::ErrorKind::NotFound) {
            Some(error) => Err(unusable(&self.path)(error)),
            None => Ok(()),
        }
    }

    pub(super) fn remove(self) -> Result<(), CliError> {
        self.clear()?;
        fs::remove_file(self.path.join(LOCK)).map_err(unusable(&self.path))?;
        // The folder may be a mount point, or someone may have put a file into it.
        let _ = fs::remove_dir(&self.path);
        Ok(())
    }
}
