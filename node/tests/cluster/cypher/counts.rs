//! Kept counts on members: exact at every snapshot, and the sizes of labels reach the plans.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba};
use kotoba_harness::comparison::query;
use kotoba_harness::wait::{ensure, run, until};

#[test]
fn kept_counts_equal_scans_at_every_snapshot_beside_writers() {
    run(async {
        let cluster = Cluster::of(3).await;
        let (mut reader, has_ended) = (Bolt::connect(cluster.bolt(1)), AtomicBool::new(false));
        let write = |mut bolt: Bolt| {
            let changes = [
                "CREATE (:A)-[:T]->(:A:B)",
                "MATCH (a:A), (b:B) WITH a, b LIMIT 3 CREATE (a)-[:U]->(b)",
                "MATCH (n:A) WITH n LIMIT 1 REMOVE n:A SET n:B",
                "MATCH (n:B) WITH n LIMIT 1 DETACH DELETE n",
            ];
            for change in changes
                .iter()
                .cycle()
                .take_while(|_| !has_ended.load(Ordering::Relaxed))
            {
                query(&mut bolt, change);
            }
        };
        let kept =
            "[size(COLLECT { MATCH (x) RETURN x }), size(COLLECT { MATCH (x:A) RETURN x }), size([()-[:T]->() | 1])]";
        let both = format!(
            "CALL {{ MATCH (n) RETURN count(n) AS n }} CALL {{ MATCH (a:A) RETURN count(a) AS a }} \
             CALL {{ MATCH ()-[t:T]->() RETURN count(t) AS t }} RETURN [n, a, t] = {kept}, t"
        );
        let writers = [2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
        let answers = thread::scope(|scope| {
            for bolt in writers {
                scope.spawn(move || write(bolt));
            }
            let mut answers = Vec::from_iter((0..25).map(|_| query(&mut reader, &both)));
            has_ended.store(true, Ordering::Relaxed);
            answers.dedup();
            answers
        });
        assert!(answers.len() > 1, "nothing was written: {answers:?}");
        assert!(answers.iter().all(|answer| answer.starts_with("true")), "{answers:?}");
    });
}

#[test]
fn a_slot_with_more_edges_than_are_kept_is_counted_and_the_small_label_is_scanned() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("UNWIND range(1, 100) AS i CREATE (:Many)");
        let hub = bolt.query("CREATE (n:Many:Few) RETURN id(n)");
        bolt.query(&format!(
            "MATCH (n) WHERE id(n) = {hub} UNWIND range(1, 34000) AS i CALL (n) {{ CREATE (n)-[:T]->(n) }} IN TRANSACTIONS OF 2000 ROWS"
        ));
        for _ in 0..2 {
            assert_eq!(bolt.query("MATCH ()-[r:T]->() RETURN count(r)"), "34000");
        }
        let folder = tempfile::tempdir().unwrap();
        until("the plan to begin at the small label", || async {
            let explain = kotoba(
                &cluster,
                folder.path(),
                ["query", "EXPLAIN MATCH (n:Many:Few) RETURN n"],
            );
            let plan = String::from_utf8(ended(explain).await.stdout).unwrap();
            ensure(plan.contains(":Few"), || plan.clone())
        })
        .await;
    });
}
