//! What `kotoba backup` needs of a member: reading the disk of one that has stopped, and starting one for a drill.

use std::fs::{self, DirEntry, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::future::LocalBoxFuture;
use kotoba_backup::{Disks, StoredReplica};
use kotoba_cli::backup::{Host, Started};
use kotoba_proto::Options;
use kotoba_proto::error::error_chain;
use kotoba_raft::StoppedDisk;
use kotoba_state::ids::GroupId;
use kotoba_state::kv::PartitionMachine;
use kotoba_state::machine::StateMachine;
use kotoba_state::meta::MetaMachine;

use crate::config::{AnonymousRole, Settings};
use crate::local::login::generate_certificates;
use crate::member::identity::{Assignment, Identity};
use crate::{ClusterConfig, KotobaCluster};

/// Few, so that their memtables fit a small pod.
const PARTITIONS_OF_A_DRILL: u32 = 4;

pub struct ThisProgram;

impl Host for ThisProgram {
    fn read_disks<'a>(
        &self,
        directories: &'a [PathBuf],
        scratch: &'a Path,
    ) -> LocalBoxFuture<'a, Result<Disks, String>> {
        Box::pin(read_disks(directories, scratch))
    }

    fn start_cluster<'a>(&self, directory: &'a Path, options: Options) -> LocalBoxFuture<'a, Result<Started, String>> {
        Box::pin(async move {
            // Other accounts of this machine can reach the ports, but only this process has a certificate.
            let mut settings = Settings {
                tls: generate_certificates(directory, None).map_err(|error| format!("{error:#}"))?,
                ..Settings::default()
            };
            settings.access.anonymous = Some(AnonymousRole::None);
            let config = ClusterConfig {
                replication_factor: 1,
                partition_count: PARTITIONS_OF_A_DRILL,
                data_dir: Some(directory.to_owned()),
                options,
                settings,
                ..ClusterConfig::default()
            };
            let started = KotobaCluster::new("drill", config)
                .start(([127, 0, 0, 1], 0).into())
                .await;
            let member = started.map_err(|error| error_chain(&error))?;
            Ok(((*member).clone(), Box::pin(member.stop()) as LocalBoxFuture<()>))
        })
    }
}

async fn read_disks(directories: &[PathBuf], scratch: &Path) -> Result<Disks, String> {
    let mut disks = Disks::default();
    for (number, directory) in directories.iter().enumerate() {
        let place = directory.display();
        let (Assignment { cluster_id, member, .. }, lock) = stopped_member(directory)?;
        disks.locks.extend(lock);
        if number > 0 && cluster_id != disks.cluster_id {
            return Err(format!(
                "{place} belongs to cluster {cluster_id}, but the disks listed before it belong to {}",
                disks.cluster_id
            ));
        }
        let scratch = scratch.join(number.to_string());
        fs::create_dir(&scratch).map_err(|error| format!("cannot make {}: {error}", scratch.display()))?;
        let disk = tokio::task::block_in_place(|| StoppedDisk::open(directory, &scratch, &cluster_id, member));
        disks.cluster_id = cluster_id;
        if let Some(cause) = disk.log_failure() {
            let remark =
                format!("the log of {place} is not readable, so the writes of its last minute may be missing: {cause}");
            disks.remarks.push(remark);
        }
        for (group, id) in disk.replicas() {
            let machine: &dyn StateMachine = match group {
                GroupId::Meta => &MetaMachine,
                GroupId::Partition(_) => &PartitionMachine,
            };
            match disk.read(group, id, machine).await {
                Ok(replica) => disks.replicas.push(StoredReplica {
                    group,
                    id,
                    view: Arc::new(replica.view),
                    last_entry: replica.last_entry,
                    voters: replica.voters,
                    has_log: disk.log_failure().is_none(),
                }),
                Err(cause) => disks
                    .remarks
                    .push(format!("{group} in {place} is not readable: {}", error_chain(&*cause))),
            }
        }
    }
    Ok(disks)
}

/// Also the lock that keeps its member from starting; a copy of a directory may have none.
pub(super) fn stopped_member(directory: &Path) -> Result<(Assignment, Option<File>), String> {
    let (place, lock) = (directory.display(), File::open(directory.join("lock")).ok());
    if let Some(Err(TryLockError::WouldBlock)) = lock.as_ref().map(File::try_lock_shared) {
        return Err(format!(
            "a member runs on {place}: stop it first, or back up its cluster without --from-disk"
        ));
    }
    let empty = || {
        format!(
            "{place} is an empty disk that belongs to no cluster: leave it out, or name the data directory of a member"
        )
    };
    let is_of_file_system = |entry: io::Result<DirEntry>| entry.is_ok_and(|entry| entry.file_name() == "lost+found");
    if fs::read_dir(directory).is_ok_and(|mut entries| entries.all(is_of_file_system)) {
        return Err(empty());
    }
    let identity = Identity::read(directory)
        .map_err(|error| format!("{}; is {place} the data directory of a member?", error_chain(&error)))?;
    let assignment = identity.assignment().ok_or_else(empty)?;
    Ok((assignment.clone(), lock))
}
