//! Backups: all live pairs of the graph as of one snapshot, in a folder or a bucket. docs/design/backups.md has the format.
//!
//! The archive of changes and the following of another cluster build on them. docs/design/changes.md describes both.
//!
//! Everything here is a client. It holds the credentials of the store, which members never see.

mod access;
mod archive;
mod cluster;
mod create;
mod databases;
mod delete;
mod disks;
mod error;
mod first_load;
mod follow;
#[doc(hidden)]
pub mod fuzz;
mod listing;
mod manifest;
mod object;
mod plan;
mod promote;
mod prune;
mod restore;
mod restore_database;
mod store;
mod stream;
#[cfg(test)]
mod tests;
mod throttle;
mod transfer;
mod users;
mod verify;

pub use access::refuse_open_target;
pub use archive::{ArchiveOptions, Target, archive, reach, verify_archive};
pub use cluster::{CreateOptions, back_up_cluster};
pub use databases::normal_name;
pub use delete::delete;
pub use disks::{Disks, StoredReplica, back_up_disks};
pub use error::Error;
pub use first_load::{FIRST_LOAD_TIMESTAMP, back_up_first_load};
pub use follow::{follow, follow_status};
pub use listing::{Choice, Listed, State, choose, list};
pub use manifest::{Head, Manifest, Totals};
pub use plan::Goal;
pub use promote::{promote, switch_over};
pub use prune::{Retention, Series, prune};
pub use restore::{Logins, restore, restore_as};
pub use restore_database::{DatabaseChoice, restore_database};
pub use store::{Store, StoreOptions};
pub use verify::verify;

/// Hears how long work goes.
pub trait Progress: Sync {
    /// `bytes` counts pairs before their compression.
    fn advance(&self, doing: &'static str, done: u64, total: u64, bytes: u64);
    /// What the user should know, although the work goes on.
    fn remark(&self, text: &str);
    /// An archiver or a follower gives up when one of its steps has failed for this long.
    fn patience(&self) -> std::time::Duration {
        std::time::Duration::MAX
    }
}

impl Progress for () {
    fn advance(&self, _: &'static str, _: u64, _: u64, _: u64) {}
    fn remark(&self, _: &str) {}
}

/// Runs what takes a processor for milliseconds.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match tokio::task::spawn_blocking(work).await {
        Ok(done) => done,
        Err(error) => std::panic::resume_unwind(error.into_panic()),
    }
}
