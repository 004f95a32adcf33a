//! Reads from one view of a local replica, for participants and coordinators alike. Nothing here waits or sends.

pub mod cached;
pub mod evaluate;
mod search;

use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_state::store::{Read as View, StoreError};

/// One view of a replica.
pub struct ReplicaView {
    pub(crate) view: Box<dyn View + Send + Sync>,
    pub freshness: Freshness,
}

/// What is sure to be in a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freshness {
    /// All that was acknowledged before it was opened.
    Current,
    /// What the log has up to here.
    AppliedTo(u64),
}

/// What a read found.
pub struct Found {
    pub answer: Answer,
    /// When the newest of all that was looked at was committed, deletions included.
    pub since: Timestamp,
    /// An undecided transaction is in the way, so the answer is none.
    pub is_blocked: bool,
    /// Pages that were read for what could have been kept and was not: each took as long as a range.
    pub cold_pages: usize,
}

impl ReplicaView {
    /// Answers one read at a snapshot.
    pub fn read(&self, snapshot: Timestamp, read: &Read, max_bytes: usize) -> Result<Found, StoreError> {
        evaluate::one(self.view.as_ref(), snapshot, read, max_bytes)
    }
}
