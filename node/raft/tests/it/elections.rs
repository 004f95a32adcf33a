//! Elections after the link to a leader is lost.

use std::time::{Duration, Instant};

use kotoba_raft::Settings;

use crate::cluster::{Cluster, eventually, quick};

/// Raft's own time for an election is twice the lease.
fn slow() -> Settings {
    let mut settings = quick();
    settings.partition.election_timeout_min = Duration::from_millis(2_900);
    settings.partition.election_timeout_max = Duration::from_millis(3_000);
    settings
}

async fn cluster_of(count: u64, settings: Settings) -> Cluster {
    let mut cluster = Cluster::with(settings);
    cluster.start_group(count).await;
    cluster
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_process_ends_is_replaced_when_its_lease_is_over() {
    for members in [3, 5] {
        let mut cluster = cluster_of(members, slow()).await;
        let leading = cluster.leader().await;
        cluster.set("key", b"value").await;
        let timing = slow().partition;
        let lost_at = Instant::now();
        cluster.stop(leading).await;
        let led_at = eventually("another leader", || async {
            let mut groups = cluster.members.keys().map(|member| cluster.group(*member));
            groups.any(|group| group.leadership().leading).then(Instant::now)
        })
        .await;
        let (after, raft) = (led_at - lost_at, timing.lease() + timing.election_timeout_min);
        assert!(after < raft, "{members} members: only when Raft's own time had come");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_lives_stays_though_the_links_to_it_are_lost() {
    let mut settings = slow();
    settings.partition.election_timeout_min = Duration::from_millis(900);
    settings.partition.election_timeout_max = Duration::from_millis(1_000);
    let until = settings.partition.lease() + settings.partition.election_timeout_min;
    let cluster = cluster_of(3, settings).await;
    let leading = cluster.leader().await;
    let before = cluster.group(leading).leadership();
    let lost_at = Instant::now();
    cluster.members[&leading].stop_serving().await;
    for follower in cluster.members.keys().filter(|member| **member != leading) {
        let groups = &cluster.members[follower].groups;
        eventually("the link is lost", || async { groups.link_down_for(leading) }).await;
    }
    while lost_at.elapsed() < until {
        cluster.set("key", b"value").await;
    }
    let group = cluster.group(leading);
    group.read_barrier().await.unwrap();
    assert_eq!(group.leadership(), before);
}
