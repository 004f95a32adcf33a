//! Large statements test labels against sets of ids, and read properties from cached columns. Both must follow every write.

use kotoba_harness::bolt::{Bolt, COMMIT, PULL, RUN, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::comparison::query;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

const NODES: i64 = 6_000;
/// The batches put their nodes into one slot, whose column a scan uses after a quarter of them. A unique constraint would spread them.
const CREATE: [&str; 4] = [
    "CREATE INDEX FOR (n:N) ON (n.id)",
    "CALL db.awaitIndexes(60)",
    "UNWIND range(1, 6000) AS id CALL (id) { CREATE (:N:Marked {id: id, n: 1}) } IN TRANSACTIONS OF 500 ROWS",
    "MATCH (a:N) MATCH (b:N {id: 1 + a.id * 7 % 6000}) CREATE (a)-[:T]->(b)",
];
const SUM: &str = "MATCH (a:N) RETURN sum(a.n)";
const MARKED: &str = "MATCH (:N)-[:T]->(b) WHERE b:Marked RETURN sum(b.n)";
/// The second reader of a slot builds its columns, and the third finds them.
const READS_UNTIL_CACHED: usize = 3;

fn filled(cluster: &Cluster, member: u64) -> Bolt {
    let mut bolt = Bolt::connect(cluster.bolt(member));
    for statement in CREATE {
        assert_eq!(query(&mut bolt, statement), "");
    }
    bolt
}

fn expect(bolt: &mut Bolt, sum: i64, marked: i64) {
    for _ in 0..READS_UNTIL_CACHED {
        assert_eq!(
            [SUM, MARKED].map(|read| query(bolt, read)),
            [sum, marked].map(|own| own.to_string())
        );
    }
}

/// Runs a statement, and returns the reads of its first step with a name.
pub fn reads_of_step(bolt: &mut Bolt, statement: &str, step: &str) -> i64 {
    let profile = format!("PROFILE {statement}");
    bolt.ask(RUN, &[profile.as_str().into(), map([]), map([])]).unwrap();
    let (_, summary) = bolt.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
    let text = format!("{:?}", summary["profile"]);
    let line = text
        .split("\\n")
        .find(|line| line.trim_start().starts_with(step))
        .expect(&text);
    line.split_whitespace().nth_back(1).unwrap().parse().unwrap()
}

#[test]
fn columns_and_label_sets_follow_writes_on_members_with_and_without_a_replica() {
    run(async {
        let mut cluster = Cluster::of(3).await;
        let without_replica = cluster.add().await;
        cluster.join(without_replica, 1).await.unwrap();
        cluster.ready().await;
        let mut writer = filled(&cluster, 1);
        let mut readers = [2, without_replica].map(|member| Bolt::connect(cluster.bolt(member)));
        let steps = [
            ("RETURN 1", 0, 0),
            ("MATCH (a:N {id: 3000}) SET a.n = 11", 10, 10),
            ("MATCH (a:N {id: 3000}) REMOVE a:Marked", 10, -1),
            ("MATCH (a:N {id: 4000}) REMOVE a.n", 9, -2),
            ("MATCH (a:N {id: 3000}) SET a:Marked", 9, 9),
            ("CREATE (:N {id: 0, n: 5})", 14, 9),
        ];
        for (write, sum, marked) in steps {
            query(&mut writer, write);
            for reader in &mut readers {
                expect(reader, NODES + sum, NODES + marked);
            }
        }
        expect(&mut writer, NODES + 14, NODES + 9);
        let reads = reads_of_step(&mut writer, SUM, "EagerAggregation");
        assert!(reads < NODES / 3, "{reads} reads show that no columns were used");
    });
}

#[test]
fn a_transaction_sees_its_snapshot_and_its_own_writes_instead_of_the_columns() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut other = filled(&cluster, 1);
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.begin();
        expect(&mut bolt, NODES, NODES);
        query(&mut other, "MATCH (a:N {id: 3000}) SET a.n = 11");
        query(&mut other, "MATCH (a:N {id: 3001}) REMOVE a:Marked");
        expect(&mut other, NODES + 10, NODES + 9);
        expect(&mut bolt, NODES, NODES);

        bolt.query("MATCH (a:N {id: 4000}) SET a.n = 101");
        bolt.query("MATCH (a:N {id: 4001}) REMOVE a:Marked");
        expect(&mut bolt, NODES + 100, NODES + 99);
        // The transaction has read the values that the other one has changed.
        assert_eq!(last_word(&bolt.ask(COMMIT, &[]).unwrap_err()), "Outdated");
    });
}

#[test]
fn cached_degrees_follow_new_and_deleted_relationships() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = filled(&cluster, 1);
        let steps = [
            ("RETURN 1", 0, 0),
            ("MATCH (a:N {id: 3000}) CREATE (a)-[:LOOP]->(a)", 1, 0),
            ("MATCH (a:N {id: 3000}), (b:N {id: 10}) CREATE (a)-[:T]->(b)", 3, 0),
            ("MATCH (:N {id: 4000})-[r]-() DELETE r", -1, 1),
            // The list of this hub is longer than a page of the scan that builds a column.
            (
                "MATCH (hub:N {id: 250}), (a:N) CREATE (a)-[:H]->(hub)",
                2 * NODES - 2,
                0,
            ),
            ("MATCH (:N {id: 4000})-[r]-() DELETE r", 2 * NODES - 4, 1),
        ];
        for (write, degrees, isolated) in steps {
            query(&mut bolt, write);
            for _ in 0..READS_UNTIL_CACHED {
                let sum = query(&mut bolt, "MATCH (a:N) RETURN sum(COUNT { (a)--() })");
                assert_eq!(sum, (2 * NODES + degrees).to_string(), "{write}");
                let count = query(&mut bolt, "MATCH (a:N) WHERE NOT (a)--() RETURN count(a)");
                assert_eq!(count, isolated.to_string(), "{write}");
            }
        }
    });
}

#[test]
fn a_full_cache_takes_the_degrees_of_a_long_statement() {
    run(async {
        let pace = Pace {
            state_cache_bytes: 8 << 20,
            ..Pace::default()
        };
        let cluster = Cluster::with(pace, 1, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        // The constraint spreads the nodes over all slots.
        let constraint = "CREATE CONSTRAINT FOR (n:N) REQUIRE n.id IS UNIQUE";
        let create =
            "UNWIND range(1, 20000) AS id CALL (id) { CREATE (:N {id: id})-[:T]->(:N {id: -id}) } IN TRANSACTIONS";
        for statement in [constraint, create] {
            assert_eq!(query(&mut bolt, statement), "");
        }
        let isolated = "MATCH (a:N) WHERE NOT (a)--() RETURN count(a)";
        for _ in 0..READS_UNTIL_CACHED {
            assert_eq!(query(&mut bolt, isolated), "0");
        }
        let reads = reads_of_step(&mut bolt, isolated, "Expand");
        assert!(reads < 2_000, "{reads} reads show that no columns were used");
    });
}

#[test]
fn a_slot_with_a_whole_batch_of_well_connected_nodes_has_their_degrees() {
    run(async {
        let cluster = Cluster::with(Pace::default(), 1, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        // The nodes of one statement share a slot, as those of a batch of `kotoba load` do.
        let nodes = "UNWIND range(1, 1000) AS id CREATE (:N {id: id})";
        let relationships = "MATCH (n:N) WITH collect(n) AS nodes UNWIND range(0, 39999) AS i \
            WITH nodes[i % 1000] AS a, nodes[(i + 1) % 1000] AS b CALL (a, b) { CREATE (a)-[:T]->(b) } IN TRANSACTIONS";
        for statement in [nodes, relationships] {
            assert_eq!(query(&mut bolt, statement), "");
        }
        let degrees = "MATCH (a:N) RETURN sum(COUNT { (a)--() })";
        for _ in 0..READS_UNTIL_CACHED {
            assert_eq!(query(&mut bolt, degrees), "80000");
        }
        let reads = reads_of_step(&mut bolt, degrees, "Degree");
        // Up to a quarter of the nodes come before the statement reads the columns, and each of those takes four reads.
        assert!(reads < 1_000, "{reads} reads show that the columns lack many nodes");
    });
}
