//! Replicas that were found damaged when they were read or copied, reported so that they are rebuilt.
//!
//! No task waits for this. What cannot be reported now is found again by the next reader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::client::MetaClient;
use kotoba_cluster::catalogue::local::LocalCatalogue;
use kotoba_cluster::router::Router;
use kotoba_raft::Groups;
use kotoba_state::ids::{GroupId, MemberId, PartitionId, ReplicaId};
use kotoba_state::meta::{Partition, ReplicaRole};
use kotoba_transaction::Partitions;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::replicas::report_diverged;

/// Readers that began before a replica was rebuilt may find it damaged a moment after.
const AGAIN_AFTER: Duration = Duration::from_secs(10);

/// Reports what readers of this member find damaged, and states that are damaged when they are copied to it, until cancelled.
pub async fn report(router: Arc<Router>, groups: Groups, meta: MetaClient, cancel: CancellationToken) {
    let catalogue = router.catalogue.clone();
    let reports = async {
        let mut reported = BTreeMap::new();
        loop {
            let found = tokio::select! {
                found = router.damage.next() => found,
                (group, member) = groups.next_damaged_state() => {
                    if let GroupId::Partition(partition) = group {
                        router.report_damage(partition, member);
                    }
                    continue;
                }
            };
            for (partition, member) in found {
                report_one(&catalogue, &meta, partition, member, &mut reported).await;
            }
        }
    };
    cancel.run_until_cancelled(reports).await;
}

async fn report_one(
    catalogue: &LocalCatalogue,
    meta: &MetaClient,
    partition: PartitionId,
    member: MemberId,
    reported: &mut BTreeMap<ReplicaId, Instant>,
) {
    let catalogue = catalogue.get();
    let Some(partition) = catalogue.partitions.get(&partition) else {
        return;
    };
    let Some(replica) = replica_on(partition, member) else {
        return;
    };
    let is_known = catalogue.diverged.contains_key(&replica)
        || reported.get(&replica).is_some_and(|at| at.elapsed() < AGAIN_AFTER);
    if !is_known {
        report_diverged(meta, partition, replica).await;
        reported.insert(replica, Instant::now());
    }
}

fn replica_on(partition: &Partition, member: MemberId) -> Option<ReplicaId> {
    let mut replicas = partition.replicas.iter();
    replicas
        .find(|(_, placed)| placed.member == member && placed.role != ReplicaRole::Retiring)
        .map(|(replica, _)| *replica)
}
