//! The replicas on the disk of a member that has stopped, read without changing a byte: the disk may be all that is left.
//!
//! Opening a log mends it, so it is copied first. Each state file is read in place, and the rest of its log is applied in memory.

use std::collections::BTreeSet;
use std::error::Error;
use std::fs;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kotoba_proto::error::error_chain;
use kotoba_state::ids::{GroupId, MemberId, ReplicaId};
use kotoba_state::machine::StateMachine;
use openraft::RaftLogReader;

use super::{REPLICAS, log_owner, parse_directory};
use crate::log::{LOG_DIRECTORY, LogStore};
use crate::store::{CacheBudget, FileSettings, Replay, ReplicaDirectory, StateFile, StateView};
use crate::types::ReplicaKey;

/// Of each state file, and of the log: all replicas of several disks are open at once.
const CACHE_BYTES: usize = 2 << 20;

type Cause = Box<dyn Error + Send + Sync>;

/// What the data directory of a stopped member holds.
pub struct StoppedDisk {
    data_dir: PathBuf,
    scratch: PathBuf,
    log: Result<LogStore, String>,
}

/// A replica with all entries of its log applied, as it would be if it were elected.
pub struct StoppedReplica {
    pub view: StateView,
    /// Term and index of its last entry: by these Raft tells the newer of two logs.
    pub last_entry: (u64, u64),
    /// Of each configuration; there are two during a move.
    pub voters: Vec<BTreeSet<ReplicaId>>,
}

impl StoppedDisk {
    /// `scratch` is an empty directory with room for the log. Blocks.
    pub fn open(data_dir: &Path, scratch: &Path, cluster_id: &str, member: MemberId) -> Self {
        let open = || -> Result<LogStore, Cause> {
            fs::create_dir(scratch.join(LOG_DIRECTORY))?;
            for segment in fs::read_dir(data_dir.join(LOG_DIRECTORY))? {
                let segment = segment?;
                let mut copy = fs::File::create(scratch.join(LOG_DIRECTORY).join(segment.file_name()))?;
                std::io::copy(&mut fs::File::open(segment.path())?, &mut copy)?;
            }
            let (owner, on_fatal) = (log_owner(cluster_id, member), Box::new(drop));
            Ok(LogStore::open(
                scratch,
                CACHE_BYTES,
                false,
                &owner,
                Arc::new(()),
                Arc::default(),
                on_fatal,
            )?)
        };
        StoppedDisk {
            data_dir: data_dir.to_owned(),
            scratch: scratch.to_owned(),
            log: open().map_err(|error| error_chain(&*error)),
        }
    }

    /// Why the log cannot be read; the replicas are as of their last checkpoints then.
    pub fn log_failure(&self) -> Option<&str> {
        self.log.as_ref().err().map(String::as_str)
    }

    pub fn replicas(&self) -> Vec<(GroupId, ReplicaId)> {
        let keys = self.log.as_ref().map(LogStore::replicas).unwrap_or_else(|_| {
            let directories = fs::read_dir(self.data_dir.join(REPLICAS))
                .into_iter()
                .flatten()
                .flatten();
            directories
                .filter_map(|entry| parse_directory(entry.file_name().to_str()?))
                .collect()
        });
        keys.into_iter().map(|key| (key.group, key.replica)).collect()
    }

    pub async fn read(
        &self,
        group: GroupId,
        replica: ReplicaId,
        machine: &dyn StateMachine,
    ) -> Result<StoppedReplica, Cause> {
        let key = ReplicaKey { group, replica };
        let log = self.log.as_ref().ok().and_then(|log| log.replica(key));
        let name = format!("{}-{replica}", group.number());
        let directory = self.data_dir.join(REPLICAS).join(&name);
        let open = move || -> Result<StateFile, Cause> {
            let path = ReplicaDirectory::current_file(&directory)?.ok_or("its state file is missing")?;
            Ok(StateFile::open_unchanged(&path, key, CACHE_BYTES)?)
        };
        // redb panics on pages that a disk has damaged.
        let file = match tokio::task::spawn_blocking(open)
            .await
            .unwrap_or_else(|panic| Err(panic.into()))
        {
            Err(_) if log.as_ref().is_some_and(|log| !log.is_purged()) => {
                StateFile::create(&self.scratch.join(name), key, &file_settings())?
            }
            opened => opened?,
        };
        let mut replay = Replay::over(key, file)?;
        if let Some(mut log) = log {
            let end = log.last_index().map_or(0, |last| last + 1);
            while replay.applied.end() < end {
                let entries = log.limited_get_log_entries(replay.applied.end(), end).await?;
                if entries.is_empty() {
                    return Err("its state file is older than the beginning of its log".into());
                }
                replay.apply(machine, &entries)?;
            }
        }
        let last = replay.applied.log_id;
        Ok(StoppedReplica {
            last_entry: last.map_or((0, 0), |last| (last.committed_leader_id().term, last.index())),
            voters: replay.applied.membership.membership().get_joint_config().clone(),
            view: replay.into_view(),
        })
    }
}

impl Drop for StoppedDisk {
    fn drop(&mut self) {
        self.log.iter().for_each(LogStore::close);
    }
}

fn file_settings() -> FileSettings {
    FileSettings {
        cache_bytes: CACHE_BYTES,
        memtable_factor: 1,
        cache_budget: CacheBudget::new(0),
        disk_space: Arc::new(()),
        writes_blocks: Arc::default(),
    }
}

/// Lets tests change the last value under a prefix in a state file, with checksums that are right.
#[doc(hidden)]
pub fn change_last_value(path: &Path, prefix: &[u8], change: fn(&mut [u8])) -> Result<(), Cause> {
    let name = path.parent().and_then(|folder| folder.file_name()?.to_str());
    let replica = name.and_then(parse_directory).ok_or("it is no file of a replica")?;
    let file = StateFile::open(path, replica, &file_settings())?;
    let pairs = Result::<Vec<_>, _>::from_iter(file.keys()?.scan(prefix, Bound::Unbounded)?)?;
    let last = pairs.into_iter().rfind(|(key, _)| key.starts_with(prefix));
    let (key, value) = last.ok_or("no key has that prefix")?;
    let mut value = value.to_vec();
    change(&mut value);
    file.change([(key.as_ref(), Some(value.as_slice()))].into_iter())?;
    Ok(file.finish(&file.applied()?)?)
}
