//! A small cluster starts with one partition, takes what sixteen would take, and splits when it grows.

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::marker;
use kotoba_graph::read::{Answer, Read};
use kotoba_harness::bolt::{Bolt, COMMIT};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::health_says;
use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{run, until_count};
use kotoba_harness::writer::Writer;
use kotoba_proto::v1::{ExecuteOperationRequest, Value};
use kotoba_transaction::{Coordinator, ReadFrom};

use super::{scale, wait_for_partitions};
use crate::raw::send;

const AUTOMATIC: u32 = 0;
const CONSTRAINT: &str = "CREATE CONSTRAINT once FOR (n:Item) REQUIRE n.u IS UNIQUE";

async fn target_count(cluster: &Cluster) -> u32 {
    let status = cluster.client().get_status().await.unwrap();
    status.growth.unwrap().target_partition_count
}

#[test]
fn the_first_number_of_partitions_follows_the_members() {
    simulate(async {
        for (members, partitions) in [(3, 1), (4, 8), (5, 8)] {
            let cluster = Cluster::with(Pace::default(), members, AUTOMATIC).await;
            health_says(&cluster, true, "healthy").await;
            assert_eq!(target_count(&cluster).await, partitions);
        }
    });
}

#[test]
fn one_partition_stays_up_to_three_members_and_is_split_for_the_fourth() {
    simulate(async {
        let pace = Pace {
            gather_leaders: None,
            ..Pace::default()
        };
        let mut cluster = Cluster::with(pace, 1, AUTOMATIC).await;
        let writer = Writer::start(cluster.client(), "W");
        for _ in 2..=4 {
            writer.progress(5).await;
            cluster.balanced().await;
            assert_eq!(target_count(&cluster).await, 1);
            let joiner = cluster.add().await;
            cluster.join(joiner, 1).await.unwrap();
            cluster.ready().await;
        }
        let written = writer.finish().await;
        wait_for_partitions(&cluster, 8).await;
        cluster.balanced().await;
        // Each of the three zones holds all eight partitions, so two members share the replicas of one zone.
        let is_even = |status: &kotoba_proto::v1::GetStatusResponse| {
            let mut members = status.members.iter();
            members.all(|member| member.replicas >= 3 && (1..=3).contains(&member.leaders))
        };
        cluster.status_where("even replicas and leaders", is_even).await;
        written.check(&cluster.client()).await;
    });
}

#[test]
fn a_typed_request_may_write_more_than_one_entry_holds() {
    run(async {
        let cluster = Cluster::with(Pace::default(), 1, AUTOMATIC).await;
        let large = || create_node("Large", [("text", Value::from("x".repeat(900 << 10)))]);
        let outcomes = cluster.client().execute_operations(vec![large(); 6]).await.unwrap();
        assert_eq!(outcomes.len(), 6);
        let request = ExecuteOperationRequest {
            operations: vec![large(); 6],
            ..ExecuteOperationRequest::default()
        };
        send(&cluster, 1, &request).await.unwrap();
        assert_eq!(cluster.client().count(find_nodes("Large", [])).await.unwrap(), 12);
    });
}

/// Counts the markers of the first index in four partitions.
pub(super) async fn markers(cluster: &Cluster) -> u64 {
    let (member, unused_incarnation) = (cluster.running(1), 1_000);
    let (timestamps, router) = (member.timestamps.clone(), member.router.clone());
    let (under_way, clock) = (router.under_way.clone(), member.clock.clone());
    let coordinator = Coordinator::new(member.me, unused_incarnation, timestamps, router, under_way, clock);
    let keys = [0, 1_024, 2_048, 3_072].map(|slot| marker(Slot::new(slot).unwrap(), 1));
    let reads = Vec::from(keys.map(|key| Read::Get { key }));
    let snapshot = coordinator.take_snapshot().await.unwrap();
    let answers = coordinator.read_at(snapshot, ReadFrom::Leaders, reads, 1 << 20).await;
    let is_there = |answer: &Answer| matches!(answer, Answer::Value(Some(_)));
    answers.unwrap().into_iter().filter(is_there).count() as u64
}

#[test]
fn the_halves_get_markers_that_go_with_their_constraint() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 1, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        assert_eq!(bolt.query(CONSTRAINT), "");
        scale(&cluster, 4).await;
        until_count("markers", 4, || markers(&cluster)).await;
        assert_eq!(bolt.query("DROP CONSTRAINT once"), "");
        assert_eq!(markers(&cluster).await, 0);
    });
}

#[test]
fn a_unique_lookup_is_checked_again_if_its_constraint_is_dropped_or_its_node_changes() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 1, 4).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        assert_eq!(bolt.query("UNWIND range(1, 3) AS u CREATE (:Item {u: u})"), "");
        assert_eq!(bolt.query(CONSTRAINT), "");
        let changes: [&[&str]; 3] = [
            &["MATCH (n:Item {u: 1}) SET n.u = 10"],
            &["MATCH (n:Item {u: 2}) DELETE n"],
            &["DROP CONSTRAINT once", "CREATE (:Item {u: 3})"],
        ];
        for (u, statements) in (1..).zip(changes) {
            let mut open = Bolt::connect(cluster.bolt(1));
            open.begin();
            let counting = format!("MATCH (n:Item {{u: {u}}}) WITH count(n) AS found CREATE (:Sum) RETURN found");
            assert_eq!(open.query(&counting), "1");
            for statement in statements {
                assert_eq!(bolt.query(statement), "");
            }
            let refused = open.ask(COMMIT, &[]);
            assert!(
                refused.is_err_and(|failure| failure.code.contains("TransientError")),
                "{u}"
            );
        }
    });
}
