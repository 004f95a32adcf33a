//! The number of copies changes in a running cluster: with its members, or by `kotoba scale`.

use std::path::Path;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::{MemberState, ReplicaRole};

/// Runs a command, and returns its exit code and all that it printed.
async fn command(cluster: &Cluster, line: &str) -> (i32, String) {
    let output = ended(kotoba(cluster, Path::new("."), line.split(' '))).await;
    let printed = format!("{}{}", String::from_utf8_lossy(&output.stdout), stderr(&output));
    (output.status.code().unwrap(), printed)
}

async fn succeeds(cluster: &Cluster, line: &str) {
    let (code, printed) = command(cluster, line).await;
    assert_eq!(code, 0, "{line}: {printed}");
}

async fn has_copies(cluster: &Cluster, copies: usize) {
    cluster
        .status_where("the number of copies", |status| {
            status.partitions.iter().all(|partition| {
                let replicas = &partition.replicas;
                replicas.len() == copies && replicas.iter().all(|replica| replica.role() == ReplicaRole::Voter)
            })
        })
        .await;
}

async fn is_healthy_with(cluster: &Cluster, advice: &str) {
    until("the health", || async {
        let (code, printed) = command(cluster, "health").await;
        ensure(code == 0 && printed == format!("healthy\n{advice}"), || printed)
    })
    .await;
}

async fn grow_to_three(cluster: &mut Cluster) {
    for _ in 0..2 {
        let number = cluster.add().await;
        cluster.join(number, 1).await.unwrap();
    }
}

#[test]
fn one_member_grows_to_three_copies_and_survives_the_loss_of_its_disk() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let advice = "- every partition has one copy, so the loss of a member's disk loses data: add members until there \
                      are three\n";
        is_healthy_with(&cluster, advice).await;
        let writer = Writer::start(cluster.client(), "A");
        writer.progress(50).await;
        grow_to_three(&mut cluster).await;
        has_copies(&cluster, 3).await;
        is_healthy_with(&cluster, "").await;
        writer.progress(20).await;
        let ledger = writer.finish().await;
        cluster.crash(1).await;
        cluster.lose_disk(1);
        ledger.check(&cluster.client_of(2)).await;
        let status = cluster.client().get_status().await.unwrap();
        assert_eq!(status.membership.unwrap().replication_factor, 3);
    });
}

#[test]
fn an_automatic_factor_follows_a_scale_in_to_one_member_only_with_consent() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        let writer = Writer::start(cluster.client_of(2), "A");
        for (member, copies) in [(1, 2), (3, 1)] {
            let (code, said) = command(&cluster, &format!("member drain {member}")).await;
            let refusal = format!("lower the number of copies from {} to {copies}", copies + 1);
            assert!(code == 1 && said.contains(&refusal), "{said}");
            succeeds(&cluster, &format!("member drain {member} --lower-copies")).await;
            succeeds(&cluster, &format!("member remove {member}")).await;
            cluster
                .status_where("a removed member", |status| {
                    status.members[member as usize - 1].state() == MemberState::Removed
                })
                .await;
            cluster.stop(member).await;
            has_copies(&cluster, copies).await;
            writer.progress(20).await;
        }
        writer.finish().await.check(&cluster.client()).await;
    });
}

#[test]
fn only_one_of_two_simultaneous_drains_may_take_the_spare_member() {
    simulate(async {
        let cluster = Cluster::of(4).await;
        let (one, other) = tokio::join!(
            command(&cluster, "member drain 3 --no-wait"),
            command(&cluster, "member drain 4 --no-wait")
        );
        assert_eq!(one.0 + other.0, 1, "{one:?} {other:?}");
        has_copies(&cluster, 3).await;
    });
}

#[test]
fn the_command_lowers_and_raises_the_factor_under_a_writer() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let writer = Writer::start(cluster.client(), "A");
        for (line, code, message) in [
            ("scale --replication-factor 2", 2, "add --yes to confirm it"),
            (
                "scale --replication-factor 4",
                1,
                "the cluster has 3: add members first",
            ),
            ("scale --replication-factor many", 2, "from 1 to 7, or `auto`"),
            ("scale --replication-factor 3", 0, "3"),
            ("member drain 3", 1, "lower the replication factor first"),
        ] {
            let answer = command(&cluster, line).await;
            assert!(answer.0 == code && answer.1.contains(message), "{line}: {answer:?}");
        }
        succeeds(&cluster, "scale --replication-factor 2 --yes --wait").await;
        let advice = "- every partition has two copies, so the cluster stops serving when a member is lost: run \
                      `kotoba scale --replication-factor auto`\n";
        is_healthy_with(&cluster, advice).await;
        succeeds(&cluster, "scale --replication-factor 1 --yes --wait").await;
        has_copies(&cluster, 1).await;
        writer.progress(20).await;
        succeeds(&cluster, "scale --replication-factor auto --wait").await;
        let status = cluster.client().get_status().await.unwrap();
        assert!(status.partitions.iter().all(|partition| partition.replicas.len() == 3));
        is_healthy_with(&cluster, "").await;
        writer.finish().await.check(&cluster.client()).await;
        cluster.balanced().await;
        cluster.agree().await;
    });
}

#[test]
fn a_leader_that_has_lost_its_majority_is_not_reported_as_one() {
    simulate(async {
        let mut cluster = Cluster::of(5).await;
        succeeds(&cluster, "scale --replication-factor 5 --wait").await;
        let leader = cluster.meta_leader().await;
        let members = cluster.client().get_status().await.unwrap().members;
        let partner = members.iter().find(|member| member.meta_voter && member.id != leader);
        let lost = Vec::from_iter((1..=5).filter(|member| ![leader, partner.unwrap().id].contains(member)));
        cluster.lead_all_from(leader).await;
        cluster.crash_all(&lost).await;
        let status = cluster
            .status_where("partitions without a leader", |status| {
                status
                    .partitions
                    .iter()
                    .all(|partition| partition.leader_member_id == 0)
            })
            .await;
        let replication = status.replication.unwrap();
        assert_eq!(replication.leaderless_partitions as usize, status.partitions.len());
        assert!(replication.quorum_critical_partitions.is_empty());
        cluster.start(lost[0]).await;
        cluster
            .status_where("leaders", |status| {
                status
                    .partitions
                    .iter()
                    .all(|partition| partition.leader_member_id != 0)
            })
            .await;
    });
}
