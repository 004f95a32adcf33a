//! The closed snapshots of a member in another region than the leaders.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::placement::Layout;
use kotoba_transaction::{CallError, ClosedSnapshots, PartitionLeader, Partitions, Reply, Request};

use crate::harness::Cluster;
use crate::harness::router::{Has, Route};

/// The leader answers a number of calls, and is then lost.
struct FarRoute {
    route: Arc<Route>,
    answers_left: AtomicI64,
}

#[async_trait]
impl Partitions for FarRoute {
    async fn call(&self, partition: PartitionId, request: Request) -> Result<Reply, CallError> {
        if self.answers_left.fetch_sub(1, Ordering::SeqCst) <= 0 {
            return Err(CallError::Unavailable("the leader is lost".to_owned()));
        }
        self.route.call(partition, request).await
    }

    async fn call_replica(&self, partition: PartitionId, request: Request) -> Option<Reply> {
        self.route.call_replica(partition, request).await
    }

    fn local_replica(&self, partition: PartitionId) -> Option<Arc<PartitionLeader>> {
        self.route.local_replica(partition)
    }

    fn may_be_far_from_leaders(&self) -> bool {
        true
    }

    fn layout(&self) -> Layout {
        self.route.layout()
    }
}

/// Returns the snapshots of a reader from before the member's replica stops applying the log, and from five seconds later.
async fn snapshots_around_a_stall(answers_after_stall: i64) -> (Timestamp, Timestamp) {
    let cluster = Cluster::new(1);
    let route = Arc::new(FarRoute {
        route: Route::of_member_with(Has::Followers, cluster.router.clone()),
        answers_left: AtomicI64::new(i64::MAX),
    });
    let snapshots = ClosedSnapshots::new(cluster.oracle.clone(), route.clone());
    let max_staleness = Duration::from_secs(600);
    let before = snapshots.take(max_staleness).await.expect("a snapshot is available");
    cluster.group(0).hold_follower();
    route.answers_left.store(answers_after_stall, Ordering::SeqCst);
    // The clock is virtual.
    tokio::time::sleep(Duration::from_secs(5)).await;
    (
        before.at,
        snapshots.take(max_staleness).await.expect("a snapshot is available").at,
    )
}

#[tokio::test(start_paused = true)]
async fn the_readable_snapshot_is_kept_if_the_leader_is_lost_just_after_it_has_closed_a_newer_one() {
    let (before, after) = snapshots_around_a_stall(1).await;
    assert_eq!(after, before);
}

#[tokio::test(start_paused = true)]
async fn a_slow_replica_does_not_hold_the_snapshot_back_while_the_leader_answers() {
    let (before, after) = snapshots_around_a_stall(i64::MAX).await;
    assert!(after > before);
}
