//! Statements, transactions and cursors give the same answers across splits.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, COMMIT, PULL, RUN, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{health_says, outcome_of};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::{simulate, simulate_each};
use kotoba_harness::wait::run;
use kotoba_harness::writer::Writer;

use super::{begin_scaling, create_index, scale, wait_for_partitions};
use crate::cypher::indexes::CHECK;

const FILL: &str = "UNWIND range(1, 1200) AS i \
    CREATE (n:Item {k: i % 7, u: i, t: 'word' + (i % 5) + ' all', e: [toFloat(i), 1.0]})-[:TO {w: i}]->(:End)";
const ITEMS_WITH_ONE_KEY: &str = "MATCH (n:Item {k: 3}) RETURN count(n), sum(n.u)";
const QUESTIONS: [&str; 13] = [
    "MATCH (n:Item) WHERE n.t CONTAINS 'd3 ' RETURN count(n), sum(n.u)",
    "MATCH (:End)<-[r:TO]-() RETURN count(r)",
    ITEMS_WITH_ONE_KEY,
    "MATCH (n:Item) WHERE n.k > 1 RETURN count(n), sum(n.u)",
    "MATCH (n:Item {u: 77})-[r]->() RETURN r.w",
    "MATCH ()-[r:TO]->() WHERE r.w > 0 RETURN r.w ORDER BY r.w LIMIT 40",
    "MATCH ()-[r:TO]->() WHERE r.w > 0 RETURN r.w ORDER BY r.w DESC LIMIT 40",
    "MATCH (n:Item) WHERE n.k IS NOT NULL RETURN n.k ORDER BY n.k SKIP 500 LIMIT 30",
    "MATCH (n:End) RETURN count(n)",
    "MATCH (n:Item)-[r]->() RETURN sum(r.w + n.k)",
    "CALL db.index.fulltext.queryNodes('t', 'word3') YIELD node, score RETURN count(node), max(score)",
    "CALL db.index.vector.queryNodes('e', 3, [500.2, 1.0]) YIELD node RETURN node.u",
    CHECK,
];

async fn filled(members: u64, partitions: u32) -> (Cluster, Bolt) {
    let cluster = Cluster::with(Pace::default(), members, partitions).await;
    begin_scaling(&cluster, partitions).await;
    let mut bolt = Bolt::connect(cluster.bolt(1));
    create_index(&mut bolt);
    bolt.query("CREATE CONSTRAINT u FOR (n:Item) REQUIRE n.u IS UNIQUE");
    bolt.query(FILL);
    (cluster, bolt)
}

#[test]
fn indexes_searches_and_the_past_give_the_same_answers_after_splits_and_merges() {
    simulate(async {
        let (cluster, mut bolt) = filled(3, 3).await;
        bolt.query("CREATE TEXT INDEX parts FOR (n:Item) ON (n.t)");
        bolt.query("CREATE FULLTEXT INDEX t FOR (n:Item) ON EACH [n.t]");
        bolt.query(
            "CREATE VECTOR INDEX e FOR (n:Item) ON n.e OPTIONS {indexConfig: {`vector.similarity_function`: 'euclidean'}}",
        );
        bolt.query("CALL db.awaitIndexes()");
        let past = QUESTIONS.map(|question| bolt.query(question));
        let (_, bookmark) = bolt.query_with("CREATE (:Mark)", map([])).unwrap();
        bolt.query("MATCH (n:Item {k: 3}) WHERE n.u % 2 = 0 DETACH DELETE n");
        let present = QUESTIONS.map(|question| bolt.query(question));
        assert_ne!(past, present);

        for (partitions, member) in [12, 3, 6]
            .into_iter()
            .flat_map(|count| (1..=3).map(move |member| (count, member)))
        {
            outcome_of(&cluster, &format!("scale --partitions {partitions} --wait"))
                .await
                .unwrap();
            assert_eq!(
                cluster.client().get_status().await.unwrap().partitions.len(),
                partitions
            );
            let mut bolt = Bolt::connect(cluster.bolt(member));
            assert_eq!(QUESTIONS.map(|question| bolt.query(question)), present);
            let as_of = map([("tx_metadata", map([("kotoba.asOf", bookmark.clone())]))]);
            assert_eq!(
                QUESTIONS.map(|question| bolt.query_with(question, as_of.clone()).unwrap().0),
                past
            );
        }
        assert_eq!(
            Bolt::connect_at_level(cluster.bolt(2), "eventual")
                .read(ITEMS_WITH_ONE_KEY)
                .unwrap(),
            bolt.query(ITEMS_WITH_ONE_KEY)
        );

        let taken = bolt.table("CREATE (:Item {u: 78})", &Default::default()).unwrap_err();
        assert_eq!(last_word(&taken), "ConstraintValidationFailed");
        bolt.query("DROP INDEX byKey");
        bolt.query("CREATE INDEX again FOR (n:Item) ON (n.k)");
        bolt.query("CALL db.awaitIndexes()");
        assert_eq!(bolt.query("CALL kotoba.repairIndex('again')"), "");
        assert_eq!(bolt.query("CALL kotoba.repairIndex('parts')"), "");
        assert_eq!(QUESTIONS.map(|question| bolt.query(question)), present);
        cluster.balanced().await;
        cluster.agree().await;
    });
}

/// Jobs have threads of their own, so this test runs in real time.
#[test]
fn every_projection_during_splits_and_merges_has_the_whole_graph() {
    run(async {
        let (cluster, mut bolt) = filled(3, 1).await;
        let statement = "CALL gds.graph.project('g', {Item: {properties: 'u'}, End: {}}, {TO: {properties: 'w'}}) YIELD nodeCount
            CALL gds.degree.stream('g', {relationshipWeightProperty: 'w'}) YIELD score WITH nodeCount, sum(score) AS weights
            CALL gds.graph.drop('g') YIELD relationshipCount RETURN nodeCount, relationshipCount, weights";
        let is_split = Arc::new(AtomicBool::new(false));
        let is_done = is_split.clone();
        let projections = std::thread::spawn(move || {
            loop {
                let is_last = is_done.load(Relaxed);
                assert_eq!(bolt.query(statement), "2400, 1200, 720600.0");
                if is_last {
                    return;
                }
            }
        });
        scale(&cluster, 4).await;
        scale(&cluster, 1).await;
        is_split.store(true, Relaxed);
        projections.join().unwrap();
    });
}

#[test]
fn open_cursors_and_transactions_go_on_and_a_phantom_in_any_successor_is_a_conflict() {
    simulate_each(&[(1, 4), (4, 1), (8, 2)], async |(before, after)| {
        let (cluster, mut bolt) = filled(1, 1).await;
        scale(&cluster, before).await;
        let pull = |count: i64| [map([("n", count.into())])];
        let mut cursors = ["MATCH (n:Item) WHERE n.k >= 0 RETURN n.u", "MATCH (n:End) RETURN id(n)"].map(|statement| {
            let mut cursor = Bolt::connect(cluster.bolt(1));
            cursor.ask(RUN, &[statement.into(), map([]), map([])]).unwrap();
            let first = cursor.ask(PULL, &pull(5)).unwrap().0;
            (cursor, first)
        });
        let mut transactions = Vec::from_iter((100..109).map(|k| {
            let mut open = Bolt::connect(cluster.bolt(1));
            open.begin();
            assert_eq!(open.query(&format!("MATCH (n:Item {{k: {k}}}) RETURN count(n)")), "0");
            open
        }));

        scale(&cluster, after).await;
        for (cursor, rows) in &mut cursors {
            rows.extend(cursor.ask(PULL, &pull(-1)).unwrap().0);
            let distinct = std::collections::BTreeSet::from_iter(rows.iter().map(|row| format!("{row:?}")));
            assert_eq!((rows.len(), distinct.len()), (1_200, 1_200));
        }
        let mut undisturbed = transactions.pop().unwrap();
        for (k, open) in (100i64..).zip(&mut transactions) {
            // The slot of a node follows from its unique value, so these phantoms lie in different partitions.
            let parameters = [("k".to_owned(), Value::from(k))].into();
            bolt.table("CREATE (:Item {k: $k, u: -$k})", &parameters).unwrap();
            let refused = open
                .table("CREATE (:Late)", &Default::default())
                .and_then(|_| open.ask(COMMIT, &[]));
            assert!(
                refused.is_err_and(|failure| failure.code.contains("TransientError")),
                "{k}"
            );
        }
        undisturbed.query("CREATE (:Late)");
        undisturbed.ask(COMMIT, &[]).unwrap();
        assert_eq!(bolt.query("MATCH (n:Late) RETURN count(n)"), "1");
    });
}

#[test]
fn halves_that_are_newer_than_the_last_observation_are_not_reported_as_leaderless() {
    simulate(async {
        let pace = Pace {
            driver_interval: std::time::Duration::from_millis(700),
            ..Pace::default()
        };
        let cluster = Cluster::with(pace, 1, 4).await;
        begin_scaling(&cluster, 8).await;
        let is_doubled = |status: &kotoba_proto::v1::GetStatusResponse| {
            assert!(
                status.partitions.iter().all(|one| one.leader_member_id != 0),
                "{status:?}"
            );
            status.partitions.len() == 8
        };
        cluster.status_where("eight partitions", is_doubled).await;
    });
}

#[test]
fn wrong_counts_and_a_full_disk_are_refused_with_the_reason() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 4, 2).await;
        begin_scaling(&cluster, 2).await;
        health_says(&cluster, true, "kotoba scale --partitions auto").await;
        let refusal = async |line: &str| outcome_of(&cluster, line).await.unwrap_err();
        assert!(refusal("scale --partitions 1").await.contains("cannot fall to 1"));
        assert!(refusal("scale --partitions 6").await.contains("use one of 2, 4, 8"));
        assert!(refusal("scale --partitions 2048").await.contains("from 1 to 1024"));
        assert!(refusal("scale").await.contains("--partitions"));
        let holder = cluster.client().get_status().await.unwrap().partitions[0].replicas[0].member_id;
        cluster.volume(holder).fill();
        cluster
            .status_where("a full disk", |status| status.members[holder as usize - 1].disk_full)
            .await;
        let reason = format!("member {holder} has no room for a split");
        assert!(refusal("scale --partitions 4").await.contains(&reason));
    });
}

#[test]
fn one_member_grows_to_five_with_three_copies_and_eight_partitions_under_a_writer() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 1, 2).await;
        begin_scaling(&cluster, 2).await;
        outcome_of(&cluster, "scale --partitions auto").await.unwrap();
        let writer = Writer::start(cluster.client(), "W");
        for _ in 2..=5 {
            writer.progress(10).await;
            let joiner = cluster.add().await;
            cluster.join(joiner, 1).await.unwrap();
            cluster.ready().await;
        }
        wait_for_partitions(&cluster, 8).await;
        cluster.balanced().await;
        let status = cluster.client().get_status().await.unwrap();
        assert!(status.partitions.len() == 8 && status.partitions.iter().all(|one| one.replicas.len() == 3));
        assert_eq!(writer.failed(), 0);
        writer.finish().await.check(&cluster.client()).await;
    });
}

#[test]
fn the_halves_keep_their_regions_and_reach_a_read_replica_that_was_away() {
    simulate(async {
        let mut cluster = Cluster::in_regions(Pace::default(), &["ap", "eu", "us", "eu"], 2).await;
        outcome_of(&cluster, "region order eu us ap --wait").await.unwrap();
        let replica = cluster.add_read_replica("jp").await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        create_index(&mut bolt);
        bolt.query("UNWIND range(1, 100) AS i CREATE (:Item {k: 3, u: i})");
        cluster.stop(replica).await;
        scale(&cluster, 4).await;
        cluster.start(replica).await;
        cluster.ready().await;
        scale(&cluster, 8).await;
        scale(&cluster, 2).await;
        scale(&cluster, 8).await;
        let mut nearby = Bolt::connect_at_level(cluster.bolt(replica), "eventual");
        assert_eq!(nearby.read(ITEMS_WITH_ONE_KEY).unwrap(), "100, 5050");
        cluster
            .status_where("halves in every region, led at home", |status| {
                let (home, copied) = (&status.regions[0], status.read_replicas[0].partitions_in_sync);
                (home.leaders, copied) == (8, 8) && status.regions.iter().all(|region| region.can_be_lost)
            })
            .await;
    });
}

#[test]
fn after_a_split_one_end_of_an_index_does_not_conflict_with_the_other() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 1, 1).await;
        scale(&cluster, 2).await;
        let mut worker = Bolt::connect(cluster.bolt(1));
        let mut producer = Bolt::connect(cluster.bolt(1));
        producer.query("CREATE INDEX FOR (j:Job) ON (j.due)");
        producer.query("UNWIND range(1000, 2999) AS due CREATE (:Job {due: due})");
        producer.query("CALL db.awaitIndexes()");
        let gateway = cluster.running(1).gateway().unwrap();
        let first_job = |order: &str| {
            // Without an order, the planner would scan the label if the range held all jobs. A new job can lie anywhere in a label.
            let least = if order.is_empty() { 2_800 } else { 0 };
            format!("MATCH (j:Job) WHERE j.due >= {least} RETURN j.due {order} LIMIT 1")
        };
        worker
            .ask(
                RUN,
                &[format!("EXPLAIN {}", first_job("")).as_str().into(), map([]), map([])],
            )
            .unwrap();
        let (_, summary) = worker.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
        let plan = format!("{:?}", summary["plan"]);
        assert!(plan.contains("IndexSeek") && !plan.contains("LabelScan"), "{plan}");
        // Returns whether the transaction has failed or has run again.
        let mut conflicts = |order: &str, added_due: i64| {
            let retried_before = gateway.outcomes().retried.get();
            worker.begin();
            worker.query(&first_job(order));
            assert_eq!(worker.query("CREATE (:Taken)"), "");
            assert_eq!(producer.query(&format!("CREATE (:Job {{due: {added_due}}})")), "");
            worker.ask(COMMIT, &[]).is_err() || gateway.outcomes().retried.get() > retried_before
        };
        for round in 0..4 {
            assert!(!conflicts("ORDER BY j.due", 5_000 + round));
            assert!(!conflicts("ORDER BY j.due DESC", 500 - round));
            assert!(!conflicts("", 6_000 + round));
            assert!(conflicts("ORDER BY j.due", 100 - round));
            assert!(conflicts("ORDER BY j.due DESC", 9_000 + round));
        }
    });
}
