//! Snapshots: a pinned view at the sender, sorted blocks on the way, a state file not yet in use at the receiver.

pub mod block;
mod load;
#[cfg(test)]
mod tests;

pub use load::{LoadedFile, Loader};

use crate::store::StateView;
use crate::types::SnapshotMeta;

/// What openraft hands around as a snapshot.
pub enum SnapshotData {
    /// To be sent, or to be copied.
    View(StateView),
    /// Received whole, verified and durable; installing it is a rename.
    Loaded(LoadedFile),
}

/// What a view holds, in the words of Raft.
pub fn meta_of(view: &StateView) -> SnapshotMeta {
    let applied = view.applied();
    SnapshotMeta {
        last_log_id: applied.log_id,
        last_membership: applied.membership.clone(),
    }
}
