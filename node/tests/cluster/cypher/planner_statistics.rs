//! The planner's statistics follow a graph that changes.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;

#[test]
fn the_first_statement_after_a_load_is_planned_for_the_loaded_graph() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("UNWIND range(1, 2000) AS k CREATE (:Many {k: k})");
        bolt.query("CREATE (:Many {k: 7})-[:TO]->(:Few {k: 1})");
        let join = "MATCH (a:Many)-[:TO]->(b:Few) RETURN sum(a.k + b.k)";
        assert_eq!(bolt.query(join), "8");
        let reads = bolt.query(&format!(
            "CALL kotoba.statementStatistics() YIELD statement, reads WHERE statement = '{join}' RETURN reads"
        ));
        // A scan of a label reads each of the 4,096 slots. Beginning at `Many` would read 2,000 lists more.
        assert!(reads.parse::<u64>().unwrap() < 4_096 + 100, "{reads}");
    });
}
