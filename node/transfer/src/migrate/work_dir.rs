//! The folder in which a migration keeps its copy of the graph and its progress.
//!
//! The state is replaced atomically, and only after the work that it records is on disk. After a power failure, it therefore
//! never claims more than exists.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::copy::Copied;
use super::entity::Adaptation;
use crate::lock_folder;
use crate::scan::Entities;
use kotoba_terminal::CliError;

/// The files are in a folder of this name, which only its owner can enter. The folder above it may hold other files.
const PRIVATE: &str = "kotoba-migration";
const LOCK: &str = "lock";
const STATE: &str = "state.json";
const NEXT_STATE: &str = "state.json.new";

pub(super) struct WorkDir {
    path: PathBuf,
    pub state: State,
    _lock: File,
}

/// A run resumes only the progress of a migration with the same identity.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Identity {
    pub source: String,
    pub cluster_id: String,
    pub adaptation: Adaptation,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct State {
    identity: Identity,
    pub stage: Stage,
    /// The finished copies: that of the nodes, and then that of the relationships.
    pub copies: Vec<Copied>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Stage {
    Copying,
    FirstLoad,
    Transactions,
    Loaded,
}

pub(super) fn unusable(path: &Path) -> impl Fn(io::Error) -> CliError {
    move |error| {
        CliError::Refused(format!(
            "cannot keep the progress in {}: {error}; --work-dir names another folder",
            path.display()
        ))
    }
}

impl WorkDir {
    /// Without a parent, the folder is in the current one. Its name then tells the migrations of several databases apart.
    pub(super) fn open(parent: Option<PathBuf>, identity: Identity) -> Result<Self, CliError> {
        let path = parent.map(|parent| parent.join(PRIVATE)).unwrap_or_else(|| {
            let hash = blake3::hash(format!("{} {}", identity.source, identity.cluster_id).as_bytes());
            PathBuf::from(format!("{PRIVATE}-{}", &hash.to_hex()[..12]))
        });
        let lock = lock(&path).map_err(unusable(&path))?;
        let state = match read_state(&path).map_err(unusable(&path))? {
            Some(state) if state.identity == identity => state,
            Some(state) if state.stage != Stage::Copying => {
                return Err(another_migration(&path, &state.identity, &identity));
            }
            // Nothing in the folder has reached a cluster.
            Some(_) | None => {
                clear(&path).map_err(unusable(&path))?;
                State {
                    identity,
                    stage: Stage::Copying,
                    copies: Vec::new(),
                }
            }
        };
        Ok(WorkDir {
            path,
            state,
            _lock: lock,
        })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn spool(&self, entities: Entities) -> PathBuf {
        self.path.join(format!("{}.spool", entities.name()))
    }

    /// Returns where the load keeps its own progress.
    pub(super) fn progress(&self) -> PathBuf {
        let is_first = self.state.stage == Stage::FirstLoad;
        self.path.join(if is_first { "first-load" } else { "load.progress" })
    }

    pub(super) fn is_worth_keeping(&self) -> bool {
        !self.state.copies.is_empty()
    }

    /// Writes the state with this stage.
    pub(super) fn enter(&mut self, stage: Stage) -> Result<(), CliError> {
        self.state.stage = stage;
        let write = || {
            let mut file = File::create(self.path.join(NEXT_STATE))?;
            file.write_all(&serde_json::to_vec(&self.state)?)?;
            file.sync_all()?;
            // The names of the spools have to be on disk before the state that counts on them.
            File::open(&self.path)?.sync_all()?;
            fs::rename(self.path.join(NEXT_STATE), self.path.join(STATE))?;
            File::open(&self.path)?.sync_all()?;
            File::open(self.path.join(".."))?.sync_all()
        };
        write().map_err(unusable(&self.path))
    }

    pub(super) fn remove(self) -> Result<(), CliError> {
        let removed = clear(&self.path).and_then(|()| fs::remove_dir_all(&self.path));
        removed.map_err(unusable(&self.path))
    }
}

fn lock(path: &Path) -> io::Result<File> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    lock_folder(path, LOCK)
}

fn read_state(path: &Path) -> io::Result<Option<State>> {
    match fs::read(path.join(STATE)) {
        Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Deletes everything but the lock. The state goes first, so that it never names a file that is missing.
fn clear(path: &Path) -> io::Result<()> {
    if path.join(STATE).exists() {
        fs::remove_file(path.join(STATE))?;
        File::open(path)?.sync_all()?;
    }
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            fs::remove_dir_all(entry.path())?;
        } else if entry.file_name() != LOCK {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

fn another_migration(path: &Path, earlier: &Identity, now: &Identity) -> CliError {
    let difference = if earlier.cluster_id != now.cluster_id {
        format!("into the cluster {}", earlier.cluster_id)
    } else if earlier.source != now.source {
        "from another database".to_owned()
    } else {
        "with another --keep-id or --skip-unsupported".to_owned()
    };
    CliError::Refused(format!(
        "{} holds an unfinished migration {difference}: finish it with its own command, or delete the folder",
        path.display()
    ))
}
