//! `kotoba.statementStatistics()`.

use kotoba_harness::bolt::{Bolt, COMMIT};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::comparison::query;
use kotoba_harness::simulation::simulate;

use crate::databases::{create, query_in, run_in};

fn statistics_of(bolt: &mut Bolt, beginning: &str, returned: &str) -> String {
    let columns = "statement, calls, totalMs, longestMs, rows, reads, retries, isComplete";
    let call = format!("CALL kotoba.statementStatistics() YIELD {columns}");
    bolt.query(&format!(
        "{call} WHERE statement STARTS WITH '{beginning}' RETURN {returned}"
    ))
}

#[test]
fn calls_with_different_literals_are_summed_over_the_members_until_a_reset() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        let mut clients = [1, 2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
        assert_eq!(
            query(&mut clients[0], "UNWIND range(1, 50) AS k CREATE (:Item {k: k})"),
            ""
        );
        for (limit, bolt) in (1..).zip(&mut clients) {
            bolt.query(&format!("MATCH (n:Item) WHERE n.k <= {limit} RETURN n.k"));
        }
        let [admin, ..] = &mut clients;
        let returned = "statement, calls, rows, reads >= 150, retries, isComplete";
        let expected = "'MATCH (n:Item) WHERE n.k <= ? RETURN n.k', 3, 6, true, 0, true";
        assert_eq!(statistics_of(admin, "MATCH", returned), expected);

        admin.query("CALL apoc.util.sleep(100)");
        admin.query("CALL apoc.util.sleep(300)");
        let times = "toInteger(totalMs / 100), toInteger(longestMs / 100)";
        assert_eq!(statistics_of(admin, "CALL apoc", times), "4, 3");

        cluster.crash(3).await;
        assert_eq!(statistics_of(admin, "MATCH", "calls, isComplete"), "2, false");
        admin.query("CALL kotoba.statementStatistics(true)");
        assert_eq!(statistics_of(admin, "MATCH", "calls"), "");
    });
}

#[test]
fn the_section_queries_has_the_statements_of_its_own_database_until_it_is_cleared() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        create(&cluster, "shop").await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        run_in(bolt, "shop", &["RETURN 1 AS shop", "RETURN 2 AS shop"]);
        run_in(bolt, "neo4j", &["RETURN 1 AS other"]);
        let retrieved = "CALL db.stats.retrieve('QUERIES') YIELD data WHERE data.query STARTS WITH 'RETURN' \
            RETURN data.query, data.invocationSummary.invocationCount";
        assert_eq!(query_in(bolt, "shop", retrieved), "'RETURN ? AS shop', 2");
        run_in(bolt, "shop", &["CALL db.stats.clear('QUERIES')"]);
        assert_eq!(query_in(bolt, "shop", retrieved), "");
    });
}

#[test]
fn a_statement_that_runs_again_after_a_conflict_counts_as_one_call_with_a_retry() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let [mut first, mut second] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        assert_eq!(query(&mut first, "CREATE (:Counter {n: 0})"), "");
        first.begin();
        assert_eq!(first.query("MATCH (c:Counter) SET c.n = c.n + 1"), "");
        assert_eq!(query(&mut second, "MATCH (other:Counter) SET other.n = 10"), "");
        first.ask(COMMIT, &[]).unwrap();
        assert_eq!(statistics_of(&mut second, "MATCH (c:", "calls, retries"), "1, 1");
    });
}

#[test]
fn each_database_has_its_own_rows_on_request() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        create(&cluster, "sales").await;
        let mut clients = [1, 2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
        for (database, bolt) in ["sales", "sales", "neo4j"].into_iter().zip(&mut clients) {
            run_in(bolt, database, &["CREATE (:Order)"]);
        }
        let mut rows = |arguments: &str| {
            let statement = format!(
                "CALL kotoba.statementStatistics({arguments}) YIELD statement, database, calls
                WHERE statement = 'CREATE (:Order)' WITH database, calls ORDER BY database RETURN collect([database, calls])"
            );
            query_in(&mut clients[0], "neo4j", &statement)
        };
        assert_eq!(rows(""), "[[null, 3]]");
        assert_eq!(rows("false, true"), "[['neo4j', 1], ['sales', 2]]");
    });
}
