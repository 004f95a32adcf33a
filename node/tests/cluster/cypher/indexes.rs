//! Indexes and constraints on members: built beside writers, kept by both APIs, and taken up by a new leader.

use std::future::ready;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use kotoba_harness::bolt::{Bolt, COMMIT, last_word};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::comparison::query;
use kotoba_harness::graph::{create_edge, create_node, find_nodes, nodes, update_node};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, run, until_count};
use kotoba_proto::v1::property_filter::Test;
use kotoba_proto::v1::{DeleteNode, FindEdges, FindNodes, PropertyFilter};

pub const CHECK: &str = "CALL kotoba.checkIndexes() YIELD missing, surplus RETURN count(*), sum(missing), sum(surplus)";

#[test]
fn rules_are_created_refused_and_dropped_in_the_words_of_neo4j() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut members = [1, 2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
        let story = [
            ("CREATE (:A {id: 1})-[:T {id: 1}]->(:A {id: 1.0})", ""),
            (
                "CREATE CONSTRAINT id FOR (n:A) REQUIRE n.id IS UNIQUE",
                "ConstraintCreationFailed",
            ),
            (
                "CREATE CONSTRAINT FOR (n:A) REQUIRE n.name IS NOT NULL",
                "ConstraintCreationFailed",
            ),
            ("MATCH ()-->(n) SET n.id = 2", ""),
            ("CREATE CONSTRAINT id FOR (n:A) REQUIRE n.id IS UNIQUE", ""),
            (
                "CREATE CONSTRAINT id FOR (n:A) REQUIRE n.id IS UNIQUE",
                "EquivalentSchemaRuleAlreadyExists",
            ),
            ("CREATE CONSTRAINT IF NOT EXISTS FOR (n:A) REQUIRE n.id IS UNIQUE", ""),
            ("CREATE INDEX FOR (n:A) ON (n.id)", "ConstraintAlreadyExists"),
            ("CREATE INDEX id FOR (n:B) ON (n.id)", "ConstraintWithNameAlreadyExists"),
            ("CREATE (:A {id: 2})", "ConstraintValidationFailed"),
            ("CREATE (:A {id: 3}), (:A {id: 3})", "ConstraintValidationFailed"),
            ("MATCH (n:A) SET n.id = 3 - n.id", ""),
            ("MATCH (n:A {id: 1}) DETACH DELETE n CREATE (:A {id: 1})", ""),
            ("CREATE CONSTRAINT key FOR ()-[r:T]-() REQUIRE r.id IS KEY", ""),
            ("CREATE ()-[:T]->()", "ConstraintValidationFailed"),
            ("CREATE ()-[:T {id: 1}]->()", ""),
            (CHECK, "2, 0, 0"),
            ("DROP INDEX id", "IndexDropFailed"),
            ("DROP CONSTRAINT id", ""),
            ("DROP CONSTRAINT id IF EXISTS", ""),
            (
                "CREATE (:A {id: 2}) WITH 1 AS one MATCH (n:A {id: 2}) RETURN count(n)",
                "2",
            ),
            ("SHOW CONSTRAINTS YIELD name", "'key'"),
            ("CALL db.awaitIndex('id')", "IndexNotFound"),
        ];
        for (turn, (text, expected)) in story.into_iter().enumerate() {
            assert_eq!(query(&mut members[turn % 3], text), expected, "{text}");
        }
    });
}

#[test]
fn an_index_that_is_built_beside_writers_and_across_a_crash_of_its_builder_is_complete() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        cluster.lead_all_from(3).await;
        let (mut bolt, has_ended) = (Bolt::connect(cluster.bolt(1)), AtomicBool::new(false));
        bolt.query("UNWIND range(0, 1199) AS i CALL (i) { CREATE (n:A {i: i, u: i})-[:T {i: i}]->(n) } IN TRANSACTIONS OF 100 ROWS");
        let ids = bolt.query("MATCH (n:A) RETURN id(n) ORDER BY n.i LIMIT 100");
        let write = |mut bolt: Bolt, first: usize| {
            let unended = ids
                .split("; ")
                .skip(first)
                .step_by(2)
                .cycle()
                .take_while(|_| !has_ended.load(Ordering::Relaxed));
            for (turn, id) in unended.enumerate() {
                let change = match turn % 7 {
                    0 => "REMOVE n:A",
                    1 => "DELETE r CREATE (n)-[:T {i: n.i}]->(n), (:A {i: n.i})",
                    _ => "SET n:A, n.i = n.i + 1, n.u = n.u + 3000, r.i = r.i + 1",
                };
                let answer = query(&mut bolt, &format!("MATCH (n)-[r]->() WHERE id(n) = {id} {change}"));
                assert!(["", "TransactionCommitFailed"].contains(&answer.as_str()), "{answer}");
            }
        };
        let writers = [1, 2].map(|member| Bolt::connect(cluster.bolt(member)));
        let mut others = Vec::from_iter((0..3).map(|_| Bolt::connect(cluster.bolt(2))));
        // The creator of a constraint waits for the whole build, which takes as long as the machine is slow.
        others[2].stream.set_read_timeout(Some(4 * PATIENCE)).unwrap();
        let runtime = tokio::runtime::Handle::current();
        thread::scope(|scope| {
            for (first, bolt) in writers.into_iter().enumerate() {
                scope.spawn(move || write(bolt, first));
            }
            let rules = [
                "INDEX FOR (n:A) ON (n.i)",
                "INDEX FOR ()-[r:T]-() ON (r.i)",
                "CONSTRAINT FOR (n:A) REQUIRE n.u IS UNIQUE",
            ];
            let creators = others
                .iter_mut()
                .zip(rules)
                .map(|(bolt, rule)| scope.spawn(move || bolt.query(&format!("CREATE {rule}"))));
            let (creators, control) = (
                Vec::from_iter(creators),
                scope.spawn(|| {
                    while bolt.query("SHOW INDEXES YIELD name RETURN count(*)") != "3" {}
                    runtime.block_on(cluster.crash(3));
                    let progress = "SHOW INDEXES YIELD populationPercent AS done RETURN toInteger(sum(done))";
                    let percent = || ready(query(&mut bolt, progress).parse().unwrap());
                    runtime.block_on(until_count("the next leader builds the indexes", 300, percent));
                    query(&mut bolt, "CALL db.awaitIndexes(30)")
                }),
            );
            let ended = Vec::from_iter(creators.into_iter().chain([control]).map(|thread| thread.join().ok()));
            has_ended.store(true, Ordering::Relaxed);
            assert_eq!(ended, vec![Some(String::new()); 4]);
        });
        assert_eq!(query(&mut bolt, CHECK), "3, 0, 0");
    });
}

#[test]
fn of_clients_that_claim_one_value_at_once_one_has_it() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut members = [1, 2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
        let [one, other, _] = &mut members;
        // A transaction that is older than the constraint obeys it.
        one.begin();
        one.query("MATCH (n) WITH count(n) AS none CREATE (:A {id: -1})");
        other.query("CREATE (:A {id: -1})");
        other.query("CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE");
        assert_eq!(last_word(&one.ask(COMMIT, &[]).unwrap_err()), "Outdated");
        thread::scope(|scope| {
            for bolt in &mut members {
                scope.spawn(|| {
                    for id in 0..30 {
                        assert_eq!(
                            query(
                                bolt,
                                &format!("MERGE (n:A {{id: {id}}}) SET n.merges = coalesce(n.merges, 0) + 1")
                            ),
                            ""
                        );
                        let created = query(bolt, &format!("CREATE (:A {{id: '{id}'}})"));
                        assert!(
                            ["", "ConstraintValidationFailed"].contains(&created.as_str()),
                            "{created}"
                        );
                    }
                });
            }
        });
        assert_eq!(
            members[0].query("MATCH (n:A) RETURN count(n), count(DISTINCT n.id), sum(n.merges)"),
            "61, 61, 90"
        );
    });
}

#[test]
fn typed_requests_and_loads_keep_indexes_and_search_by_them() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let (client, mut bolt) = (cluster.client(), Bolt::connect(cluster.bolt(1)));
        bolt.query("UNWIND range(1, 40) AS i CREATE (:A {id: i, odd: i % 2})");
        let odd = || FindNodes {
            label: "A".to_owned(),
            filters: vec![PropertyFilter::new("odd", Test::Equal(1.into()))],
            limit: 7,
            ..FindNodes::default()
        };
        let in_pages = async || {
            let (mut rows, mut found) = (client.execute_query_in_pages(odd()), Vec::new());
            while let Some(row) = rows.next().await.unwrap() {
                found.push(row);
            }
            found
        };
        let scanned = in_pages().await;
        bolt.query("CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE");
        bolt.query("CREATE INDEX FOR (n:A) ON (n.odd)");
        bolt.query("CALL db.awaitIndexes()");
        assert_eq!((scanned.len(), in_pages().await), (20, scanned));
        let refusal = client
            .execute_operation(create_node("A", [("id", 7.into())]))
            .await
            .unwrap_err();
        assert!(
            refusal
                .to_string()
                .contains("already exists with label `A` and property `id` = 7"),
            "{refusal}"
        );
        let id = client
            .execute_operation(create_node("A", [("id", 41.into())]))
            .await
            .unwrap()
            .id;
        client
            .execute_operation(update_node(id, [("id", "x".into())]))
            .await
            .unwrap();
        let found = async |value| {
            Vec::from_iter(nodes(client.fetch_rows(find_nodes("A", [("id", value)])).await.unwrap()).into_keys())
        };
        assert_eq!((found(41.into()).await, found("x".into()).await), (vec![], vec![id]));

        std::fs::write(folder.path().join("e.csv"), ":START_ID,:END_ID\n1,x\n2,3\n").unwrap();
        for arguments in ["load --relationships e.csv=T --existing A.id", "index check"] {
            let output = ended(kotoba(&cluster, folder.path(), arguments.split(' '))).await;
            assert!(output.status.success(), "{}", stderr(&output));
        }
        assert_eq!(
            bolt.query("MATCH (a)-->(b) RETURN a.id, b.id ORDER BY a.id"),
            "1, 'x'; 2, 3"
        );
        bolt.query("MATCH ()-[r]->() SET r.w = 1");
        bolt.query("CREATE CONSTRAINT FOR ()-[r:T]-() REQUIRE r.w IS NOT NULL");
        bolt.query("CREATE INDEX FOR ()-[r:T]-() ON (r.w)");
        bolt.query("CALL db.awaitIndexes()");
        assert!(client.execute_operation(create_edge("T", id, id)).await.is_err());
        client
            .execute_operation(DeleteNode {
                id,
                detach: true,
                ..DeleteNode::default()
            })
            .await
            .unwrap();
        let edges = FindEdges {
            r#type: "T".to_owned(),
            filters: vec![PropertyFilter::new("w", Test::Less(2.into()))],
            ..FindEdges::default()
        };
        assert_eq!(
            (client.count(edges).await.unwrap(), bolt.query(CHECK).as_str()),
            (1, "3, 0, 0")
        );
    });
}

#[test]
fn hundreds_of_indexes_are_created_one_after_the_other_and_each_is_kept() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        for number in 0..300 {
            assert_eq!(bolt.query(&format!("CREATE INDEX FOR (n:L{number}) ON (n.key)")), "");
        }
        bolt.query("CALL db.awaitIndexes()");
        assert_eq!(
            bolt.query("SHOW RANGE INDEXES YIELD state RETURN state, count(*)"),
            "'ONLINE', 300"
        );
        bolt.query("UNWIND range(0, 299) AS number CREATE (:$('L' + number):L0 {key: number})");
        assert_eq!(bolt.query("MATCH (n:L299 {key: 299}) RETURN count(n)"), "1");
        assert_eq!(bolt.query("MATCH (n:L0) WHERE n.key >= 100 RETURN count(n)"), "200");
    });
}
