//! The commands that move a whole graph: `kotoba load`, `kotoba export` and `kotoba migrate`.
//!
//! Their work grows with the graph, so this crate is optimised in builds in which the other commands are not.

pub mod export;
pub mod load;
pub mod migrate;
mod scan;

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::Path;

use kotoba_proto::cluster::DatabaseCalls;
use kotoba_proto::{ClusterError, KotobaCluster};
#[doc(hidden)]
pub use load::fuzz;

/// Returns a text that names the cluster and the database which a client reaches. A load resumes only where it has begun.
async fn target_id(cluster: &KotobaCluster, cluster_id: String) -> Result<String, ClusterError> {
    match DatabaseCalls(cluster.clone()).get().await {
        Ok(database) if database.number > 0 => Ok(format!(
            "{cluster_id} (database {}, number {})",
            database.name, database.number
        )),
        // A cluster that is being restored refuses this call, and takes its first load in the default database.
        Ok(_) | Err(ClusterError::Unsupported { .. } | ClusterError::Refused(_)) => Ok(cluster_id),
        Err(error) => Err(error),
    }
}

/// Locks a folder that a command deletes at its end. The folder must be empty, or have the lock file of an earlier run.
fn lock_folder(path: &Path, lock_name: &str) -> io::Result<File> {
    if !path.join(lock_name).exists() && fs::read_dir(path)?.next().is_some() {
        return Err(io::Error::other("the folder holds other files"));
    }
    let lock = File::create(path.join(lock_name))?;
    match lock.try_lock() {
        Ok(()) => Ok(lock),
        Err(TryLockError::WouldBlock) => Err(io::Error::other("another command is using it")),
        Err(TryLockError::Error(error)) => Err(error),
    }
}
