//! The partitions that have a running replica on this member.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock};

use kotoba_raft::Group;
use kotoba_state::ids::{PartitionId, ReplicaId};
use kotoba_transaction::PartitionLeader;

/// One partition served from here: its Raft replica and what answers its requests where it leads.
#[derive(Clone)]
pub struct LocalPartition {
    pub group: Group,
    pub leader: Arc<PartitionLeader>,
}

/// The partitions of this member, by id.
#[derive(Clone, Default)]
pub struct LocalPartitions {
    running: Arc<RwLock<BTreeMap<PartitionId, LocalPartition>>>,
}

impl LocalPartitions {
    pub fn get(&self, partition: PartitionId) -> Option<LocalPartition> {
        self.read().get(&partition).cloned()
    }

    pub fn all(&self) -> Vec<(PartitionId, LocalPartition)> {
        self.read().iter().map(|(id, local)| (*id, local.clone())).collect()
    }

    pub fn any(&self, is_one: impl Fn(&LocalPartition) -> bool) -> bool {
        self.read().values().any(is_one)
    }

    fn read(&self) -> std::sync::RwLockReadGuard<'_, BTreeMap<PartitionId, LocalPartition>> {
        self.running.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn insert(&self, partition: PartitionId, local: LocalPartition) {
        let mut running = self.running.write().unwrap_or_else(PoisonError::into_inner);
        running.insert(partition, local);
    }

    pub fn remove(&self, partition: PartitionId, replica: ReplicaId) -> Option<LocalPartition> {
        let mut running = self.running.write().unwrap_or_else(PoisonError::into_inner);
        let same = running
            .get(&partition)
            .is_some_and(|local| local.group.replica() == replica);
        same.then(|| running.remove(&partition)).flatten()
    }
}
