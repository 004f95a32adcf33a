//! Members die, stay away and join during a merge.

use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::{simulate, simulate_each};
use kotoba_harness::wait::{PATIENCE, becomes};
use kotoba_harness::writer::Writer;
use kotoba_simulator::elapsed;
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{Reception, SplitState};
use kotoba_state::meta::Regrouping;

use super::{begin_scaling, create_index, scale, wait_for_partitions};
use crate::changes::workload::Workload;
use crate::cypher::indexes::CHECK;

const MEMBERS: [u64; 3] = [1, 2, 3];
/// With this latency, each stage lasts long enough to be seen.
const LATENCY: Duration = Duration::from_millis(10);

/// The states that a merge passes through.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Founded,
    Begun,
    Copying,
    Frozen,
    Ended,
    Opened,
}

/// The group whose leader dies.
#[derive(Clone, Copy, Debug)]
enum Victim {
    FirstParent,
    LastParent,
    Child,
    Meta,
}

/// Returns three members with four partitions that have come from one, and need several pages each.
async fn split_cluster() -> Cluster {
    let cluster = Cluster::with(Pace::with_short_log(), 3, 1).await;
    let mut bolt = Bolt::connect(cluster.bolt(1));
    create_index(&mut bolt);
    bolt.query("CREATE CONSTRAINT FOR (n:Large) REQUIRE n.u IS UNIQUE");
    bolt.query("UNWIND range(1, 24) AS u CREATE (:Large {u: u, text: apoc.text.repeat(randomUUID(), 1000)})");
    scale(&cluster, 4).await;
    let is_spread =
        |status: &kotoba_proto::v1::GetStatusResponse| status.members.iter().all(|member| member.leaders > 0);
    cluster.status_where("leaders on all members", is_spread).await;
    for (from, to) in MEMBERS.into_iter().flat_map(|from| MEMBERS.map(|to| (from, to))) {
        if from != to {
            cluster.machine(from).delay_link_to(cluster.machine(to), LATENCY);
        }
    }
    cluster
}

async fn begin_merge(cluster: &Cluster) -> Regrouping {
    let merge = || cluster.running(1).catalogue.get().regroupings().next().cloned();
    let (merge, ()) = tokio::join!(
        async {
            assert!(becomes(|| merge().is_some(), PATIENCE).await);
            merge().unwrap()
        },
        begin_scaling(cluster, 1)
    );
    merge
}

/// Returns the latest stage that any running member shows.
fn stage(cluster: &Cluster, merge: &Regrouping) -> Stage {
    let of_member = |member| {
        let running = cluster.running(member);
        let view = |partition| running.partitions.get(partition)?.group.view().ok();
        let parents = merge
            .parents
            .iter()
            .filter_map(|parent| SplitState::load(&view(*parent)?).unwrap());
        let of_parents = parents.map(|state| match state {
            SplitState::Cancelled(_) => Stage::Founded,
            SplitState::Sending(_) => Stage::Begun,
            SplitState::Frozen(_) => Stage::Frozen,
            SplitState::Ended(_) => Stage::Ended,
        });
        let reception = view(merge.attempt()).and_then(|child| Reception::load(&child).unwrap());
        let of_child = reception.map(|reception| match reception {
            Reception::At(_) => Stage::Copying,
            Reception::Opened => Stage::Opened,
        });
        of_parents.chain(of_child).max().unwrap_or(Stage::Founded)
    };
    cluster.started().into_iter().map(of_member).max().unwrap()
}

async fn wait_for_stage(cluster: &Cluster, merge: &Regrouping, wanted: Stage) {
    let deadline = elapsed() + PATIENCE;
    while stage(cluster, merge) < wanted {
        assert!(elapsed() < deadline, "the merge stays at {:?}", stage(cluster, merge));
        tokio::time::sleep(LATENCY / 10).await;
    }
}

fn leader_of(cluster: &Cluster, partition: PartitionId) -> Option<u64> {
    MEMBERS.into_iter().find(|member| {
        let local = cluster.running(*member).partitions.get(partition);
        local.is_some_and(|local| local.group.leadership().leading)
    })
}

#[test]
fn each_leader_dies_at_each_stage_and_no_parent_stays_frozen() {
    let stages = [
        Stage::Founded,
        Stage::Begun,
        Stage::Copying,
        Stage::Frozen,
        Stage::Ended,
        Stage::Opened,
    ];
    let victims = [Victim::FirstParent, Victim::LastParent, Victim::Child, Victim::Meta];
    simulate_each(&victims, async move |victim| {
        let mut cluster = split_cluster().await;
        let writer = Writer::start(cluster.client(), "W");
        let workload = Workload::start(&cluster.client());
        for wanted in stages {
            scale(&cluster, 4).await;
            let meta_leader = cluster.meta_leader().await;
            let merge = begin_merge(&cluster).await;
            wait_for_stage(&cluster, &merge, wanted).await;
            let first = leader_of(&cluster, merge.parents[0]);
            let member = match victim {
                Victim::FirstParent => first,
                Victim::LastParent => leader_of(&cluster, merge.parents[3]),
                Victim::Child => leader_of(&cluster, merge.attempt()).or(first),
                Victim::Meta => None,
            };
            let member = member.unwrap_or(meta_leader);
            cluster.crash(member).await;
            // The writer reaches all partitions, so it continues only if none stays frozen while the member is away.
            writer.progress(12).await;
            cluster.start(member).await;
            cluster.ready().await;
            wait_for_partitions(&cluster, 1).await;
        }
        workload.finish().await;
        writer.finish().await.check(&cluster.client()).await;
        let mut bolt = Bolt::connect(cluster.bolt(2));
        assert_eq!(bolt.query(CHECK), "3, 0, 0");
        assert_eq!(bolt.query("MATCH (n:Large) RETURN count(n.text)"), "24");
        cluster.balanced().await;
        cluster.agree().await;
    });
}

#[test]
fn a_member_that_joins_cancels_a_merge_which_then_begins_again() {
    simulate(async {
        let steps = std::sync::Arc::new(tokio::sync::Semaphore::new(1_000_000));
        let pace = Pace {
            split_steps: Some(steps.clone()),
            ..Pace::default()
        };
        let mut cluster = Cluster::with(pace, 3, 1).await;
        let writer = Writer::start(cluster.client(), "W");
        scale(&cluster, 2).await;
        steps.forget_permits(usize::MAX);
        let merge = begin_merge(&cluster).await;
        steps.add_permits(3);
        wait_for_stage(&cluster, &merge, Stage::Copying).await;
        let joiner = cluster.add().await;
        cluster.join(joiner, 1).await.unwrap();
        let is_cancelled = || {
            cluster
                .running(1)
                .catalogue
                .get()
                .regroupings()
                .all(|one| one.is_cancelled)
        };
        assert!(becomes(is_cancelled, PATIENCE).await);
        steps.add_permits(1_000_000);
        wait_for_partitions(&cluster, 1).await;
        assert!(cluster.client().get_status().await.unwrap().partitions[0].id > merge.attempt().0);
        writer.finish().await.check(&cluster.client()).await;
    });
}

#[test]
fn the_disks_of_a_merge_at_any_stage_hold_the_whole_graph() {
    simulate_each(
        &[Stage::Copying, Stage::Frozen, Stage::Ended, Stage::Opened],
        async |wanted| {
            let mut cluster = split_cluster().await;
            let merge = begin_merge(&cluster).await;
            wait_for_stage(&cluster, &merge, wanted).await;
            cluster.crash_all(&MEMBERS).await;

            let folder = tempfile::tempdir().unwrap();
            let restored = Cluster::of(1).await;
            let back_up = format!("backup create store --from-disk {}", cluster.data_dir(3).display());
            for line in [&back_up, "restore store"] {
                let output = ended(kotoba(&restored, folder.path(), line.split(' '))).await;
                assert!(output.status.success(), "{}", stderr(&output));
            }
            let count = Bolt::connect(restored.bolt(1)).query("MATCH (n:Large) RETURN count(n.text)");
            assert_eq!(count, "24");
        },
    );
}
