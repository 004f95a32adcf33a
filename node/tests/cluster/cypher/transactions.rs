//! Transactions of Cypher beside each other, through different members.

use std::thread;
use std::time::{Duration, Instant};

use kotoba_harness::bolt::{Bolt, COMMIT, ROLLBACK, last_word};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes, run};

pub fn commit(bolt: &mut Bolt) -> String {
    bolt.ask(COMMIT, &[])
        .map_or_else(|failure| last_word(&failure), |_| "committed".to_owned())
}

#[test]
fn a_transaction_sees_its_snapshot_and_its_own_writes_and_others_see_neither() {
    run(async {
        let cluster = Cluster::of(3).await;
        let [mut one, mut other] = [1, 2].map(|member| Bolt::connect(cluster.bolt(member)));
        let names = "MATCH (n) RETURN n.name ORDER BY n.name";
        one.begin();
        one.query("CREATE ({name: 'own'})");
        assert_eq!((one.query(names).as_str(), other.query(names).as_str()), ("'own'", ""));
        other.query("CREATE ({name: 'later'})");
        assert_eq!(one.query(names), "'own'");
        one.ask(ROLLBACK, &[]).unwrap();
        assert_eq!(one.query(names), "'later'");
    });
}

#[test]
fn of_two_transactions_that_cannot_both_be_right_the_second_is_told_to_begin_again() {
    run(async {
        let cluster = Cluster::of(3).await;
        let [mut one, mut other] = [1, 2].map(|member| Bolt::connect(cluster.bolt(member)));
        let by_id = |bolt: &mut Bolt| {
            format!(
                "MATCH (n) WHERE id(n) = {}",
                bolt.query("CREATE (n {on: true}) RETURN id(n)")
            )
        };
        let [a, b, c, d, e] = [(); 5].map(|()| by_id(&mut one));
        for (first, second, expected) in [
            // Write skew, a phantom, and an edge at a node that goes, in both orders.
            (
                format!("{a} AND n.on WITH 1 AS x {b} SET n.on = false"),
                format!("{b} AND n.on WITH 1 AS x {a} SET n.on = false"),
                "Outdated",
            ),
            (
                "MERGE (:One {key: 1})".to_owned(),
                "MERGE (:One {key: 1})".to_owned(),
                "Outdated",
            ),
            (
                format!("{c} DETACH DELETE n"),
                format!("{c} CREATE ()-[:T]->(n)"),
                "Outdated",
            ),
            // Beginning again could not help here, because the node has a relationship now.
            (
                format!("{d} CREATE ()-[:T]->(n)"),
                format!("{d} DELETE n"),
                "ConstraintValidationFailed",
            ),
            (
                format!("{e} CREATE ()-[:T]->(n)"),
                format!("{e} CREATE ()-[:T]->(n)"),
                "committed",
            ),
        ] {
            for (bolt, text) in [(&mut one, &first), (&mut other, &second)] {
                bolt.begin();
                assert_eq!(bolt.query(text), "", "{text}");
            }
            assert_eq!(
                [commit(&mut one), commit(&mut other)],
                ["committed", expected],
                "{second}"
            );
        }
    });
}

#[test]
fn a_transaction_that_outlasts_the_outcomes_of_others_commits_unless_its_reads_have_changed() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let [mut calm, mut overtaken, mut other] = [1, 2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
        other.query("CREATE (:Calm {n: 1}), (:Busy {n: 1})");
        for (bolt, text) in [
            (&mut calm, "MATCH (c:Calm) SET c.n = c.n + 1"),
            (&mut overtaken, "MATCH (b:Busy {n: 1}) CREATE (:Copy {n: b.n})"),
        ] {
            bolt.begin();
            assert_eq!(bolt.query(text), "");
        }
        let began = Instant::now();
        other.query("MATCH (b:Busy) SET b.n = 7");
        cluster.forget_outcomes().await;
        assert!(becomes(|| began.elapsed() > Duration::from_secs(5), PATIENCE).await);
        assert_eq!([commit(&mut overtaken), commit(&mut calm)], ["Outdated", "committed"]);
        assert_eq!(other.query("MATCH (n) RETURN n.n ORDER BY n.n"), "2; 7");
    });
}

#[test]
fn pages_by_id_give_every_node_once_in_order() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        assert_eq!(bolt.query("UNWIND range(1, 2500) AS i CREATE (:Paged)"), "");
        let (mut pages, mut last) = (Vec::new(), "-1".to_owned());
        for _ in 0..3 {
            let page = bolt.query(&format!(
                "MATCH (n:Paged) WHERE id(n) > {last} RETURN id(n) ORDER BY id(n) LIMIT 1000"
            ));
            last = page.rsplit("; ").next().unwrap().to_owned();
            pages.push(page);
        }
        assert_eq!(pages.join("; "), bolt.query("MATCH (n) RETURN id(n) ORDER BY id(n)"));
    });
}

#[test]
fn single_statements_that_conflict_are_repeated_by_their_member() {
    run(async {
        let cluster = Cluster::of(3).await;
        let client = |number: u64| {
            let mut bolt = Bolt::connect(cluster.bolt(number % 3 + 1));
            thread::spawn(move || {
                Vec::from_iter(
                    (0..5).map(|_| bolt.query("MERGE (c:Counter) SET c.n = coalesce(c.n, 0) + 1 RETURN c.n")),
                )
            })
        };
        let clients = Vec::from_iter((0..6).map(client));
        let mut counts: Vec<u32> = clients
            .into_iter()
            .flat_map(|client| client.join().unwrap())
            .map(|count| count.parse().expect(&count))
            .collect();
        counts.sort_unstable();
        assert_eq!(counts, Vec::from_iter(1..=30));
        assert_eq!(
            Bolt::connect(cluster.bolt(1)).query("MATCH (c:Counter) RETURN count(c), sum(c.n)"),
            "1, 30"
        );
    });
}

#[test]
fn a_large_transaction_spreads_over_the_partitions_and_is_what_the_typed_api_sees() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut bolt = Bolt::connect(cluster.bolt(2));
        let chain = "UNWIND range(1, 3000) AS i CREATE (n:Link {i: i}) WITH collect(n) AS all \
                     UNWIND range(1, 2999) AS i WITH all[i - 1] AS a, all[i] AS b CREATE (a)-[:NEXT]->(b)";
        assert_eq!(bolt.query(chain), "");
        let slots = bolt.query("MATCH (n:Link) RETURN count(DISTINCT id(n) % 4096) > 100");
        assert_eq!(
            (
                slots.as_str(),
                cluster
                    .client()
                    .count(kotoba_harness::graph::find_nodes("Link", []))
                    .await
                    .unwrap()
            ),
            ("true", 3_000)
        );
        assert_eq!(
            bolt.query("MATCH (:Link {i: 2900})-[*]->(n) RETURN count(n), max(n.i)"),
            "100, 3000"
        );
        assert_eq!(bolt.query("MATCH (n:Link) WHERE n.i % 2 = 0 DETACH DELETE n"), "");
        assert_eq!(
            bolt.query("MATCH (n) OPTIONAL MATCH (n)-[r]-() RETURN count(n), count(r)"),
            "1500, 0"
        );
    });
}
