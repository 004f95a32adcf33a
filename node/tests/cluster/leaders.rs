//! Leaders spread over the members or gather on one, also after a member was away.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::GetStatusResponse;

const PARTITIONS: u32 = 9;

fn spread(status: &GetStatusResponse) -> bool {
    let mut led: BTreeMap<u64, usize> = status.members.iter().map(|member| (member.id, 0)).collect();
    for partition in &status.partitions {
        *led.entry(partition.leader_member_id).or_default() += 1;
    }
    led.len() == status.members.len() && led.values().max().unwrap() - led.values().min().unwrap() <= 1
}

#[test]
fn a_member_that_restarts_gets_its_share_of_the_leaders_back_and_no_request_fails() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 3, PARTITIONS).await;
        cluster.status_where("leaders spread at the beginning", spread).await;
        let writer = Writer::start(cluster.client(), "A");
        for member in [2, 3] {
            writer.progress(20).await;
            cluster.stop(member).await;
            let away = |status: &GetStatusResponse| {
                let leads = |partition: &kotoba_proto::v1::PartitionStatus| partition.leader_member_id;
                status
                    .partitions
                    .iter()
                    .all(|one| leads(one) != member && leads(one) != 0)
            };
            cluster.status_where("leaders elsewhere", away).await;
            cluster.start(member).await;
            cluster.status_where("leaders spread again", spread).await;
        }
        assert_eq!(writer.failed(), 0);
        writer.finish().await.check(&cluster.client()).await;
        cluster.agree().await;
    });
}

pub fn are_gathered(status: &GetStatusResponse) -> bool {
    let mut leaders = status.partitions.iter().map(|partition| partition.leader_member_id);
    status.leader_member_id != 0 && leaders.all(|leader| leader == status.leader_member_id)
}

/// A new cluster with the product's timers, whose members have no setting for their leaders.
async fn gathered_cluster() -> Cluster {
    let pace = Pace {
        gather_leaders: None,
        has_default_timers: true,
        ..Pace::default()
    };
    let cluster = Cluster::with(pace, 3, PARTITIONS).await;
    cluster.status_where("all leaders on one member", are_gathered).await;
    cluster
}

#[test]
fn writes_resume_within_two_seconds_after_the_member_with_all_leaders_is_killed() {
    simulate(async {
        let mut cluster = gathered_cluster().await;
        let leader = cluster.meta_leader().await;
        let writer = Writer::start(cluster.client_of(leader % 3 + 1), "A");
        writer.progress(20).await;
        cluster.crash(leader).await;
        let killed_at = kotoba_simulator::elapsed();
        writer.progress(10).await;
        let waited = kotoba_simulator::elapsed() - killed_at;
        assert!(waited < Duration::from_secs(2), "{waited:?}");

        cluster.start(leader).await;
        let status = cluster.status_where("leaders gathered again", are_gathered).await;
        assert_ne!(status.leader_member_id, leader);
        writer.finish().await.check(&cluster.client()).await;
        cluster.agree().await;
    });
}

#[test]
fn gathered_leaders_spread_when_the_cluster_grows_to_five_members() {
    simulate(async {
        let mut cluster = gathered_cluster().await;
        let writer = Writer::start(cluster.client(), "A");
        for _ in 0..2 {
            let member = cluster.add().await;
            cluster.join(member, 1).await.unwrap();
        }
        cluster.ready().await;
        cluster.rebalance(1).await;
        cluster.balanced().await;
        let is_even =
            |status: &GetStatusResponse| status.members.iter().all(|member| (1..=3).contains(&member.leaders));
        cluster.status_where("leaders on all members", is_even).await;
        assert_eq!(writer.failed(), 0);
        writer.finish().await.check(&cluster.client()).await;
    });
}
