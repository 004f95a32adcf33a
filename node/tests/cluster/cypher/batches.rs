//! `CALL { } IN TRANSACTIONS`: each batch commits by itself, and later batches see what earlier ones did.

use std::collections::BTreeMap;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, PULL, RUN, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::run;

const PAIR: &str = "CREATE (:E {i: 1})-[:T {w: 1}]->(:E {i: 2})";

/// A statement with two batches: the first one deletes the node `a`, and the second one runs the clause.
fn after_a_deletion(clause: &str, ending: &str) -> String {
    format!(
        "MATCH (a:E {{i: 1}})-[r]->(b) UNWIND [1, 2] AS i CALL (a, r, b, i) {{
           FOREACH (_ IN CASE i WHEN 1 THEN [1] END | DETACH DELETE a)
           FOREACH (_ IN CASE i WHEN 2 THEN [1] END | {clause})
         }} IN TRANSACTIONS OF 1 ROW {ending}"
    )
}

#[test]
fn batches_commit_one_by_one_and_only_outside_a_transaction() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE");
        let text = "UNWIND [1, 2, 3, 1, 4] AS id CALL (id) { CREATE (:A {id: id}) } IN TRANSACTIONS OF 2 ROWS";
        let ids = "MATCH (n:A) RETURN n.id ORDER BY n.id";
        bolt.begin();
        assert_eq!(bolt.query(text), "TransactionStartFailed");
        let failure = bolt.table(text, &BTreeMap::new()).unwrap_err();
        assert!(
            failure.message.contains("the batches before this one are committed"),
            "{}",
            failure.message
        );
        assert_eq!(bolt.query(ids), "1; 2");
        assert_eq!(
            bolt.query(&format!(
                "{text} ON ERROR CONTINUE REPORT STATUS AS s RETURN count(s.errorMessage)"
            )),
            "4"
        );
        assert_eq!(bolt.query(ids), "1; 2; 4");
    });
}

#[test]
fn a_batch_that_needs_a_deleted_node_fails_at_once() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let goes_on = "ON ERROR CONTINUE REPORT STATUS AS s RETURN s.committed";
        for clause in ["CREATE (b)-[:R]->(a)", "MERGE (a)-[:R]->(b)", "SET a:Other"] {
            for (ending, expected) in [(goes_on, "true; false"), ("", "EntityNotFound")] {
                bolt.query("MATCH (n) DETACH DELETE n");
                bolt.query(PAIR);
                assert_eq!(bolt.query(&after_a_deletion(clause, ending)), expected, "{clause}");
                assert_eq!(bolt.query("MATCH (n) RETURN n.i, COUNT { (n)--() }"), "2, 0");
            }
        }
    });
}

#[test]
fn a_batch_may_read_and_set_properties_of_what_an_earlier_batch_deleted() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for clause in [
            "SET a.x = 1",
            "SET r += {x: 1}",
            "REMOVE a.i, r.w",
            "SET b.x = coalesce(a.i, r.w)",
            "SET b.i = b.i + size(keys(a)) + size(labels(a))",
        ] {
            bolt.query("MATCH (n) DETACH DELETE n");
            bolt.query(PAIR);
            assert_eq!(bolt.query(&after_a_deletion(clause, "")), "", "{clause}");
            let graph = "MATCH (n) RETURN n.i, n.x, COUNT { (n)--() }";
            assert_eq!(bolt.query(graph), "2, null, 0", "{clause}");
        }
    });
}

#[test]
fn a_relationship_that_two_batches_delete_is_counted_once() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for subquery in ["(r) { DELETE r }", "(p) { DETACH DELETE p }"] {
            bolt.query(PAIR);
            let text = format!("MATCH p = ()-[r]-() CALL {subquery} IN TRANSACTIONS OF 1 ROW");
            bolt.ask(RUN, &[text.as_str().into(), map([]), map([])]).unwrap();
            let (_, summary) = bolt.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
            let Value::Map(counters) = &summary["stats"] else {
                panic!("the summary has no counters: {summary:?}");
            };
            assert_eq!(counters["relationships-deleted"], 1.into(), "{subquery}");
        }
    });
}

#[test]
fn concurrent_batches_that_change_the_same_nodes_lose_nothing() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT FOR (n:Counter) REQUIRE n.id IS UNIQUE");
        let text = "UNWIND range(1, 600) AS i CALL (i) {
              MERGE (c:Counter {id: i / 25}) SET c.n = coalesce(c.n, 0) + 1 CREATE (:Event {i: i}) RETURN i AS done
            } IN 4 CONCURRENT TRANSACTIONS OF 10 ROWS RETURN count(DISTINCT done), count(*)";
        assert_eq!(bolt.query(text), "600, 600");
        assert_eq!(bolt.query("MATCH (c:Counter) RETURN count(*), sum(c.n)"), "25, 600");
        assert_eq!(
            bolt.query("MATCH (e:Event) RETURN count(*), count(DISTINCT e.i)"),
            "600, 600"
        );
    });
}

#[test]
fn a_concurrent_batch_that_fails_is_reported_and_the_others_commit() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE");
        let text = "UNWIND [1, 2, 3, 1, 4, 5] AS id CALL (id) { CREATE (:A {id: id}) }
            IN 3 CONCURRENT TRANSACTIONS OF 1 ROW ON ERROR CONTINUE REPORT STATUS AS s
            RETURN count(*), collect(CASE WHEN NOT s.committed THEN id END)";
        assert_eq!(bolt.query(text), "6, [1]");
        assert_eq!(bolt.query("MATCH (n:A) RETURN n.id ORDER BY n.id"), "1; 2; 3; 4; 5");
    });
}

#[test]
fn a_batch_fails_when_its_time_for_retries_has_passed() {
    run(async {
        let cluster = Cluster::of(1).await;
        let [mut bolt, mut holder] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        bolt.query("FOR i IN [1, 2, 3] CREATE (:A {i: i})");
        holder.begin();
        holder.query("MATCH (a:A {i: 2}) SET a._lock = true");
        let text = "MATCH (a:A) WITH a, a.i AS i ORDER BY i CALL (a) { SET a.done = true } IN TRANSACTIONS OF 1 ROW
            ON ERROR RETRY FOR 0.2 SECONDS THEN CONTINUE REPORT STATUS AS s RETURN i, s.committed";
        assert_eq!(bolt.query(text), "1, true; 2, false; 3, true");
        assert_eq!(bolt.query("MATCH (a:A) WHERE a.done RETURN a.i ORDER BY a.i"), "1; 3");
    });
}

#[test]
fn concurrent_batches_with_a_common_value_of_disjoint_by_run_in_order() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("FOR i IN [0, 1] CREATE (:Counter {i: i, n: 0})");
        let text = "FOR turn IN range(1, 100) MATCH (c:Counter) WITH turn, c ORDER BY turn
            CALL (c) { SET c.n = c.n + 1 RETURN c.n AS n } IN 8 CONCURRENT TRANSACTIONS OF 1 ROW DISJOINT BY (c)
            FILTER n = turn RETURN count(*)";
        assert_eq!(bolt.query(text), "200");
    });
}
