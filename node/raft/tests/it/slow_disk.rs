//! A disk that stalls delays writes, and costs no leader its lease.

use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

use kotoba_raft::DiskSpace;
use kotoba_state::ids::MemberId;
use kotoba_state::machine::{EntryPosition, StateMachine};
use kotoba_state::store::{StoreError, Write};

use crate::cluster::{Cluster, PATIENCE, quick, replica_of};
use crate::machine::{Map, set};

/// While it is stalled, the log's writer blocks at its next segment.
#[derive(Default)]
pub struct StallingDisk {
    is_stalled: Mutex<bool>,
    changed: Condvar,
}

impl StallingDisk {
    fn set_stalled(&self, is_stalled: bool) {
        *self.is_stalled.lock().unwrap() = is_stalled;
        self.changed.notify_all();
    }
}

impl DiskSpace for StallingDisk {
    fn before_write(&self, _: usize) {
        let is_stalled = self.is_stalled.lock().unwrap();
        drop(
            self.changed
                .wait_timeout_while(is_stalled, PATIENCE, |is_stalled| *is_stalled),
        );
    }

    fn wait(&self) -> bool {
        false
    }

    fn end_waits(&self) {}

    fn takes_entries(&self) -> bool {
        true
    }

    fn takes_snapshots(&self) -> bool {
        true
    }

    fn has_to_spare(&self, _: u64) -> bool {
        true
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_stays_while_the_disks_of_its_followers_stall() {
    let mut settings = quick();
    settings.partition.heartbeat_interval = Duration::from_millis(250);
    settings.partition.election_timeout_min = Duration::from_millis(1_400);
    settings.partition.election_timeout_max = Duration::from_millis(1_500);
    let mut cluster = Cluster::with(settings);
    cluster.start_group(3).await;
    let leader = cluster.group(cluster.leader().await);
    let before = leader.leadership();

    cluster.net.disk.set_stalled(true);
    let began = Instant::now();
    // The last proposal waits for its timeout, which is longer than a lease and an election together.
    while leader.propose(set("key", &[0; 256 << 10])).await.is_ok() {
        assert!(began.elapsed() < PATIENCE, "writes are acknowledged without a disk");
    }
    cluster.net.disk.set_stalled(false);

    cluster.set("key", b"after").await;
    assert_eq!(leader.leadership(), before);
}

/// A map that applies nothing while its disk is stalled.
struct StallingMap(Arc<StallingDisk>);

impl StateMachine for StallingMap {
    fn apply(&self, store: &mut dyn Write, at: EntryPosition, command: &[u8]) -> Result<Vec<u8>, StoreError> {
        self.0.before_write(0);
        Map.apply(store, at, command)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_follower_that_applies_slowly_takes_only_a_bounded_backlog() {
    const SLOW: MemberId = MemberId(3);
    const WRITES: usize = 64;
    let mut cluster = Cluster::calm(3).await;
    let group = cluster.group(SLOW).id();
    cluster.stop(SLOW).await;
    cluster.set("key", b"first").await;
    cluster.start(SLOW).await;
    let disk = Arc::<StallingDisk>::default();
    let machine = Arc::new(StallingMap(disk.clone()));
    let follower = cluster.members[&SLOW]
        .groups
        .start_replica(group, replica_of(SLOW), machine);
    let follower = follower.await.unwrap();
    cluster.caught_up(SLOW).await;

    disk.set_stalled(true);
    for _ in 0..WRITES {
        cluster.set("key", &vec![0; 1 << 20]).await;
    }
    let unapplied_mib = follower.observe().unapplied_bytes >> 20;
    disk.set_stalled(false);
    assert!((1..32).contains(&unapplied_mib), "{unapplied_mib} MiB of {WRITES} wait");
    cluster.caught_up(SLOW).await;
}
