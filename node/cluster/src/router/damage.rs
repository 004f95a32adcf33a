//! Damaged replicas that readers of this member have found, until the member reports them to the catalogue.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use kotoba_state::ids::{MemberId, PartitionId};
use tokio::sync::Notify;

/// What was found and is not reported yet.
#[derive(Default)]
pub struct Damage {
    found: Mutex<BTreeSet<(PartitionId, MemberId)>>,
    is_new: Notify,
}

impl Damage {
    /// Notes that the replica of a partition on a member is not what was written.
    pub fn note(&self, partition: PartitionId, member: MemberId) {
        let mut found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        if found.insert((partition, member)) {
            self.is_new.notify_one();
        }
    }

    /// Waits for new findings, and takes them.
    pub async fn next(&self) -> BTreeSet<(PartitionId, MemberId)> {
        self.is_new.notified().await;
        std::mem::take(&mut *self.found.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
