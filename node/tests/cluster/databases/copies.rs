//! `CREATE DATABASE … AS COPY OF`.

use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};

use super::{assert_holds, create, fill, query_in, run_in};
use crate::cypher::indexes::CHECK;

/// Gives equal answers for graphs with the same ids and contents.
const DIGEST: &str = "MATCH (n) OPTIONAL MATCH (n)-[r]->(m) WITH n, r, m ORDER BY elementId(n), elementId(r)
    RETURN count(*), apoc.util.md5(collect(apoc.convert.toJson([id(n), labels(n), properties(n), id(r), properties(r), id(m)])))";
/// The texts are large values.
const LARGE: &str = "UNWIND range(1, 600) AS k CALL (k) {
        CREATE (:Page {k: k, text: apoc.text.repeat('word ' + k, 400)})-[:CITES {text: apoc.text.repeat('x', 3000)}]->(:Page)
    } IN TRANSACTIONS OF 3 ROWS";

fn status_of(bolt: &mut Bolt, name: &str) -> String {
    query_in(bolt, "system", &format!("SHOW DATABASE {name} YIELD currentStatus"))
}

#[test]
fn a_copy_has_the_graph_the_indexes_and_the_limits_of_its_moment_and_then_its_own_life() {
    run(async {
        let cluster = Cluster::of(3).await;
        create(&cluster, "shop").await;
        let bolt = &mut Bolt::connect(cluster.bolt(2));
        fill(bolt, "neo4j", 5);
        fill(bolt, "shop", 30);
        run_in(
            bolt,
            "shop",
            &["ALTER DATABASE shop SET OPTION maxEntities 60 SET ACCESS READ ONLY"],
        );
        let (earlier, bookmark) = bolt.query_with(DIGEST, map([("db", "shop".into())])).unwrap();
        let changes = [
            "ALTER DATABASE shop REMOVE OPTION maxEntities SET ACCESS READ WRITE",
            "MATCH (n:Item {k: 30}) DETACH DELETE n",
            "CREATE INDEX later FOR (n:Item) ON (n.later)",
        ];
        run_in(bolt, "shop", &changes);
        let parameters = [("moment".to_owned(), bookmark)].into();
        let as_of = "CREATE DATABASE past AS COPY OF shop OPTIONS {asOf: $moment, maxTransactions: 9}";
        bolt.table(as_of, &parameters).unwrap();
        let copies = [
            "CREATE DATABASE now AS COPY OF shop",
            "CREATE DATABASE first AS COPY OF neo4j",
        ];
        run_in(bolt, "system", &copies);
        assert_eq!(query_in(bolt, "past", DIGEST), earlier);
        assert_holds(bolt, "past", "shop", 30);
        assert_holds(bolt, "now", "shop", 29);
        assert_holds(bolt, "first", "neo4j", 5);
        assert_eq!(
            bolt.query("SHOW DATABASE past YIELD access, options"),
            "'read-write', {maxEntities: 60, maxTransactions: 9}"
        );
        let later = "SHOW INDEXES YIELD name WHERE name = 'later' RETURN count(*)";
        assert_eq!(["past", "now"].map(|name| query_in(bolt, name, later)), ["0", "1"]);
        assert_eq!(
            query_in(bolt, "now", "CREATE (:Item {k: 1})"),
            "ConstraintValidationFailed"
        );
        run_in(bolt, "now", &["MATCH (n) DETACH DELETE n"]);
        assert_holds(bolt, "shop", "shop", 29);

        for (command, outcome) in [
            ("CREATE DATABASE now AS COPY OF shop", "ExistingDatabaseFound"),
            ("CREATE DATABASE now IF NOT EXISTS AS COPY OF absent", ""),
            ("CREATE OR REPLACE DATABASE now AS COPY OF absent", "DatabaseNotFound"),
            ("CREATE OR REPLACE DATABASE shop AS COPY OF shop", "ArgumentError"),
            (
                "CREATE DATABASE other AS COPY OF shop OPTIONS {asOf: 'soon'}",
                "ArgumentError",
            ),
            (
                "CREATE DATABASE other AS COPY OF shop OPTIONS {asOf: 999999999999}",
                "InvalidBookmark",
            ),
            ("CREATE DATABASE other OPTIONS {asOf: 1}", "ArgumentError"),
            ("CREATE OR REPLACE DATABASE now AS COPY OF past", ""),
        ] {
            assert_eq!(query_in(bolt, "system", command), outcome, "{command}");
        }
        assert_holds(bolt, "now", "shop", 30);
        let too_early = bolt.table(
            "CREATE DATABASE other AS COPY OF now OPTIONS {asOf: $moment}",
            &parameters,
        );
        assert!(too_early.unwrap_err().message.contains("did not exist"));
        until("the release of the hold", || async {
            ensure(cluster.running(1).catalogue.get().holds.is_empty(), || {
                "a hold".to_owned()
            })
        })
        .await;
    });
}

#[test]
fn a_copy_continues_after_crashes_of_the_leader_and_through_a_split() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::default(), 3, 1).await;
        create(&cluster, "shop").await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        run_in(bolt, "shop", &["CREATE INDEX FOR (n:Page) ON (n.k)", LARGE]);
        let saved = query_in(bolt, "shop", DIGEST);
        run_in(
            bolt,
            "shop",
            &[
                "CREATE DATABASE copy AS COPY OF shop NOWAIT",
                "MATCH (n:Page {k: 7}) DETACH DELETE n",
            ],
        );
        for least_chunk in [10, 70] {
            let leader = cluster.meta_leader().await;
            let bolt = &mut Bolt::connect(cluster.bolt(leader));
            assert_eq!(status_of(bolt, "copy"), "'store copying'");
            let gateway = cluster.running(leader).gateway().unwrap();
            let copy = gateway.restored_database(2).await.unwrap();
            until("some chunks", || async {
                let chunk = copy.applied().await.map_or(0, |applied| applied.through >> 32);
                ensure(chunk >= least_chunk, || format!("chunk {chunk}"))
            })
            .await;
            drop((gateway, copy));
            cluster.crash(leader).await;
            cluster.start(leader).await;
            cluster.ready().await;
        }
        crate::splits::scale(&cluster, 2).await;
        until("the copy", || async {
            let status = status_of(&mut Bolt::connect(cluster.bolt(1)), "copy");
            ensure(status == "'online'", || status)
        })
        .await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        assert_eq!(query_in(bolt, "copy", DIGEST), saved);
        assert_eq!(query_in(bolt, "copy", CHECK), "1, 0, 0");
    });
}

#[test]
fn a_copy_whose_source_is_dropped_is_dropped_too() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        create(&cluster, "shop").await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        run_in(bolt, "shop", &[LARGE]);
        run_in(
            bolt,
            "system",
            &["CREATE DATABASE copy AS COPY OF shop NOWAIT", "DROP DATABASE shop"],
        );
        until("the end of the copy", || async {
            let status = status_of(&mut Bolt::connect(cluster.bolt(1)), "copy");
            ensure(status.is_empty(), || status)
        })
        .await;
    });
}
