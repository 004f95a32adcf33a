//! Partitions are merged on request and by themselves, beside writers and imports.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{health_says, outcome_of};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::{simulate, simulate_each};
use kotoba_harness::wait::until_count;
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::GetStatusResponse;

use super::one_partition::markers;
use super::{create_index, scale, wait_for_partitions};
use crate::changes::workload::Workload;
use crate::cypher::indexes::CHECK;

const AUTOMATIC: u32 = 0;

async fn join(cluster: &mut Cluster) -> u64 {
    let joiner = cluster.add().await;
    cluster.join(joiner, 1).await.unwrap();
    cluster.ready().await;
    joiner
}

#[test]
fn three_members_become_five_and_three_again_and_end_with_one_partition() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::merging_after(Duration::from_secs(3)), 3, AUTOMATIC).await;
        create_index(&mut Bolt::connect(cluster.bolt(1)));
        let writer = Writer::start(cluster.client(), "W");
        let workload = Workload::start(&cluster.client());
        let mut highest_id = 0;
        for _ in 0..2 {
            writer.progress(10).await;
            let newcomers = [join(&mut cluster).await, join(&mut cluster).await];
            wait_for_partitions(&cluster, 8).await;
            outcome_of(&cluster, "rebalance --wait").await.unwrap();
            for newcomer in newcomers {
                let id = cluster.running(newcomer).me.0;
                outcome_of(&cluster, &format!("member drain {id}")).await.unwrap();
                outcome_of(&cluster, &format!("member remove {id}")).await.unwrap();
                cluster.stop(newcomer).await;
            }
            let status = outcome_of(&cluster, "status").await.unwrap();
            let announcement = "8 partitions will become 1 once all members have been well for 3 s";
            assert!(status.contains(announcement), "{status}");
            wait_for_partitions(&cluster, 1).await;
            let id = cluster.client().get_status().await.unwrap().partitions[0].id;
            assert!(std::mem::replace(&mut highest_id, id) < id);
        }
        writer.progress(10).await;
        workload.finish().await;
        assert_eq!(writer.failed(), 0);
        writer.finish().await.check(&cluster.client()).await;
        assert_eq!(Bolt::connect(cluster.bolt(2)).query(CHECK), "2, 0, 0");
        health_says(&cluster, true, "healthy").await;
    });
}

#[test]
fn seven_founders_can_be_pinned_to_one_partition_whose_leader_then_leads_everything() {
    simulate(async {
        let pace = Pace {
            gather_leaders: None,
            ..Pace::default()
        };
        let cluster = Cluster::with(pace, 7, AUTOMATIC).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        create_index(&mut bolt);
        bolt.query("UNWIND range(1, 200) AS i CREATE (:Item {k: i % 2})");
        outcome_of(&cluster, "scale --partitions 1 --wait").await.unwrap();
        let is_gathered = |status: &GetStatusResponse| {
            status.partitions.len() == 1 && status.partitions[0].leader_member_id == status.leader_member_id
        };
        let status = cluster.status_where("gathered leaders", is_gathered).await;
        let spare = status.members.iter().find(|member| member.replicas == 0).unwrap().id;
        assert_eq!(
            Bolt::connect(cluster.bolt(spare)).query("MATCH (n:Item {k: 1}) RETURN count(n)"),
            "100"
        );
        let described = outcome_of(&cluster, "status").await.unwrap();
        assert!(described.contains("hold no copy of the only partition"), "{described}");
        let health = outcome_of(&cluster, "health").await.unwrap();
        assert!(!health.contains("lead none"), "{health}");
    });
}

#[test]
fn a_command_that_waits_fails_if_its_number_is_replaced() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 3, 1).await;
        scale(&cluster, 1).await;
        // No split begins while a copy is missing.
        let leader = cluster.client().get_status().await.unwrap().leader_member_id;
        cluster.crash(leader % 3 + 1).await;
        health_says(&cluster, false, "").await;
        let replace = async {
            let has_target = |status: &GetStatusResponse| status.growth.as_ref().unwrap().target_partition_count == 4;
            cluster.status_where("the first target", has_target).await;
            outcome_of(&cluster, "scale --partitions 1").await.unwrap();
        };
        let (waited, ()) = tokio::join!(outcome_of(&cluster, "scale --partitions 4 --wait"), replace);
        let error = waited.unwrap_err();
        assert!(error.contains("the number of partitions is 1 instead of 4"), "{error}");
    });
}

#[test]
fn a_merge_leaves_no_copy_of_a_marker_or_a_tombstone_behind_and_loses_none() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 1, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let constraint = "CREATE CONSTRAINT once FOR (n:Item) REQUIRE n.u IS UNIQUE";
        assert_eq!(bolt.query(constraint), "");
        for database in ["kept", "dropped"] {
            assert_eq!(
                bolt.query(&format!("CREATE DATABASE {database} WAIT"))
                    .matches("false")
                    .count(),
                0
            );
            assert_eq!(bolt.query(&format!("USE {database} {constraint}")), "");
        }
        scale(&cluster, 4).await;
        until_count("markers", 4, || markers(&cluster)).await;
        bolt.query("DROP DATABASE dropped WAIT");

        scale(&cluster, 1).await;
        assert_eq!(bolt.query("DROP CONSTRAINT once"), "");
        scale(&cluster, 4).await;
        assert_eq!(markers(&cluster).await, 0);
        assert_eq!(
            bolt.query("USE kept UNWIND range(1, 20) AS u CREATE (:Item {u: u})"),
            ""
        );
        assert!(
            bolt.table("USE kept CREATE (:Item {u: 7})", &Default::default())
                .is_err()
        );
        assert_eq!(
            cluster.running(1).catalogue.get().growth.as_ref().unwrap().id_series,
            1,
            "an attempt was cancelled"
        );
    });
}

#[test]
fn splits_and_merges_end_beside_imports_whose_commits_always_overlap() {
    // The larger batches are committed in pieces.
    simulate_each(&[40, 9_000], async |rows: usize| {
        let cluster = Cluster::with(Pace::default(), 3, 1).await;
        Bolt::connect(cluster.bolt(1)).query("CREATE CONSTRAINT FOR (n:Row) REQUIRE n.id IS UNIQUE");
        for (from, to) in [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)] {
            cluster
                .machine(from)
                .delay_link_to(cluster.machine(to), Duration::from_millis(20));
        }
        let must_stop = Arc::new(AtomicBool::new(false));
        let batches = Arc::new(AtomicUsize::new(0));
        let importers = Vec::from_iter((1..=3).map(|member| {
            let mut bolt = Bolt::connect(cluster.bolt(member));
            let must_stop = must_stop.clone();
            let batches = batches.clone();
            tokio::task::spawn_blocking(move || {
                while !must_stop.load(Relaxed) {
                    // Each importer writes its own rows again and again, so the graph stays small.
                    let import = format!(
                        "UNWIND range(1, {rows}) AS i MERGE (n:Row {{id: {member} * 100000 + i}}) SET n.turns = coalesce(n.turns, 0) + 1"
                    );
                    assert_eq!(bolt.query(&import), "");
                    batches.fetch_add(1, Relaxed);
                }
            })
        }));
        until_count("batches", 3, || async { batches.load(Relaxed) as u64 }).await;
        scale(&cluster, 2).await;
        scale(&cluster, 1).await;
        must_stop.store(true, Relaxed);
        futures::future::try_join_all(importers).await.unwrap();
        let turns = Bolt::connect(cluster.bolt(1)).query("MATCH (n:Row) RETURN sum(n.turns)");
        assert_eq!(turns, (rows * batches.load(Relaxed)).to_string());
    });
}

#[test]
fn a_merge_ends_at_its_first_attempt_while_every_parent_always_has_writes_under_way() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 3, 1).await;
        scale(&cluster, 4).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT FOR (n:Counter) REQUIRE n.id IS UNIQUE");
        bolt.query("UNWIND range(1, 400) AS id CREATE (:Counter {id: id, turns: 0})");
        for (from, to) in [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)] {
            cluster
                .machine(from)
                .delay_link_to(cluster.machine(to), Duration::from_millis(10));
        }
        let must_stop = Arc::new(AtomicBool::new(false));
        let turns = Arc::new(AtomicUsize::new(0));
        let writers = Vec::from_iter((0..24).map(|writer| {
            let mut bolt = Bolt::connect(cluster.bolt(1 + writer % 3));
            let must_stop = must_stop.clone();
            let turns = turns.clone();
            let update = format!(
                "MATCH (n:Counter {{id: {}}}) SET n.turns = n.turns + 1",
                1 + 16 * writer
            );
            tokio::task::spawn_blocking(move || {
                while !must_stop.load(Relaxed) {
                    assert_eq!(bolt.query(&update), "");
                    turns.fetch_add(1, Relaxed);
                }
            })
        }));
        until_count("updates", 100, || async { turns.load(Relaxed) as u64 }).await;
        scale(&cluster, 1).await;
        must_stop.store(true, Relaxed);
        futures::future::try_join_all(writers).await.unwrap();
        assert_eq!(
            bolt.query("MATCH (n:Counter) RETURN sum(n.turns)"),
            turns.load(Relaxed).to_string()
        );
        assert_eq!(cluster.running(1).catalogue.get().growth.as_ref().unwrap().id_series, 1);
    });
}
