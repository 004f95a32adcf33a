//! Vector and full-text search on real members. `node/tests/oracle` compares the query syntax and the scores with Neo4j.

mod histories;
mod naive;

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::index::Prefix;
use kotoba_harness::bolt::{Bolt, COMMIT, last_word};
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::comparison::query;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

use super::follow_page;

/// Runs a test with two connections to different members.
fn with_clients(partitions: u32, test: impl FnOnce(&mut Bolt, &mut Bolt) + Send + 'static) {
    run(async {
        let cluster = Cluster::with(Pace::default(), 3, partitions).await;
        let (mut one, mut other) = (Bolt::connect(cluster.bolt(1)), Bolt::connect(cluster.bolt(2)));
        tokio::task::spawn_blocking(move || test(&mut one, &mut other))
            .await
            .unwrap();
    });
}

fn expect(bolt: &mut Bolt, steps: &[(&str, &str)]) {
    for (statement, expected) in steps {
        assert_eq!(query(bolt, statement), *expected, "{statement}");
    }
}

fn failure_of(bolt: &mut Bolt, statement: &str) -> String {
    bolt.table(statement, &BTreeMap::new()).unwrap_err().message
}

#[test]
fn the_examples_of_the_manual_give_what_it_shows() {
    with_clients(PARTITIONS, |bolt, _| {
        assert_eq!(follow_page(bolt, include_str!("../../../../../docs/search.md")), 4);
    });
}

#[test]
fn codes_find_the_nearest_vectors_of_more_rows_than_one_request_builds() {
    with_clients(1, |bolt, _| {
        let vector =
            |seed: &str| format!("[d IN range(1, 80) | sin(d * ({seed} % 50 + 1)) + sin(d * d * ({seed} + 0.5))]");
        // The unique keys put all nodes into the slots that one thread searches.
        expect(bolt, &[("CREATE CONSTRAINT FOR (n:P) REQUIRE n.key IS UNIQUE", "")]);
        let is_in_first_part = |slot: Slot| slot.number() < 256;
        let slot_of_key = |key: i64| Prefix::of(1, true).and(&key.into()).hashed_slot();
        let mut keys = (0..).filter(|key| is_in_first_part(slot_of_key(*key)));
        for first in (0..5_000).step_by(500) {
            let rows = Vec::from_iter((first..first + 500).zip(&mut keys).map(|(i, key)| [i, key]));
            let create = format!(
                "UNWIND {rows:?} AS row WITH row[0] AS i, row[1] AS key CREATE (n:P {{i: i, key: key, e: {}, t: 'w' + i % 7}}) \
                 RETURN max(id(n))",
                vector("i")
            );
            let id = EntityId::from_short(query(bolt, &create).parse().unwrap()).unwrap();
            assert!(is_in_first_part(id.slot()), "{id:?}");
        }
        expect(
            bolt,
            &[
                ("CREATE VECTOR INDEX v FOR (n:P) ON n.e WITH [n.i]", ""),
                ("CREATE FULLTEXT INDEX t FOR (n:P) ON EACH [n.t]", ""),
                // Equal scores have to pass from one page to the next.
                (
                    "CALL db.index.fulltext.queryNodes('t', 'w*') YIELD node RETURN count(*), count(DISTINCT node)",
                    "5000, 5000",
                ),
                (
                    "CALL db.index.fulltext.queryNodes('t', 'w*', {skip: 4990, limit: 99}) YIELD node RETURN count(*)",
                    "10",
                ),
            ],
        );
        let mut missed = 0;
        for seed in 9_000..9_010 {
            let start = format!("WITH {} AS q MATCH (n:P)", vector(&seed.to_string()));
            let filter = if seed % 2 == 0 { "" } else { "WHERE n.i < 50" };
            let search =
                format!("{start} SEARCH n IN (VECTOR INDEX v FOR q {filter} LIMIT 10) SCORE AS s RETURN n.i, s");
            let scan =
                format!("{start} {filter} RETURN n.i, vector.similarity.cosine(n.e, q) AS s ORDER BY s DESC LIMIT 10");
            let [found, exact] =
                [search, scan].map(|text| BTreeSet::from_iter(query(bolt, &text).split("; ").map(str::to_owned)));
            assert_eq!(found.len(), 10, "{found:?}");
            missed += exact.difference(&found).count();
        }
        assert!(missed <= 2, "{missed} of 100 neighbours were missed");
    });
}

#[test]
fn the_options_of_an_index_find_neighbours_that_one_bit_cannot_tell_apart() {
    with_clients(1, |bolt, _| {
        // The centre lies between two distant clusters, so all vectors of one cluster have nearly the same direction.
        let vector = "[d IN range(1, 65) | CASE i % 4 WHEN 0 THEN -20 ELSE 20 END + sin(d * d * (i + 0.5))]";
        for first in (0..3_000).step_by(500) {
            let create = format!("UNWIND range({first}, {first} + 499) AS i CREATE (:P {{i: i, e: {vector}}})");
            expect(bolt, &[(&create, "")]);
        }
        let start = format!("WITH 9001 AS i WITH {vector} AS q MATCH (n:P)");
        let scan = format!("{start} RETURN n.i ORDER BY vector.similarity.euclidean(n.e, q) DESC LIMIT 50");
        let search = format!("{start} SEARCH n IN (VECTOR INDEX v FOR q LIMIT 50) RETURN n.i");
        let exact = query(bolt, &scan);
        for (option, is_exact) in [
            ("`vector.quantization.type`: 'BINARY'", false),
            ("`vector.quantization.type`: 'SCALAR'", true),
            ("`vector.quantization.type`: 'NONE'", true),
            ("`vector.default_search_expansion_factor`: 60.5", true),
        ] {
            let create = format!(
                "CREATE VECTOR INDEX v FOR (n:P) ON n.e \
                 OPTIONS {{indexConfig: {{`vector.similarity_function`: 'euclidean', {option}}}}}"
            );
            let shown =
                format!("SHOW VECTOR INDEXES YIELD createStatement RETURN createStatement CONTAINS \"{option}\"");
            expect(bolt, &[(&create, ""), (&shown, "true")]);
            let found = query(bolt, &search);
            assert_eq!(found.split("; ").count(), 50, "{option}: {found}");
            assert_eq!(found == exact, is_exact, "{option}: {found}");
            expect(bolt, &[("DROP INDEX v", "")]);
        }
    });
}

#[test]
fn of_two_transactions_that_find_nothing_and_create_one_fails() {
    with_clients(PARTITIONS, |one, other| {
        assert_eq!(query(one, "CREATE FULLTEXT INDEX t FOR (n:P) ON EACH [n.t]"), "");
        let search = "CALL db.index.fulltext.queryNodes('t', 'fact') YIELD node RETURN count(*)";
        assert_eq!(query(other, search), "0");
        for bolt in [&mut *one, &mut *other] {
            bolt.begin();
            assert_eq!(bolt.query(search), "0");
        }
        assert_eq!(one.query("CREATE (:P {t: 'a fact'})"), "");
        one.ask(COMMIT, &[]).unwrap();
        let created = other.table("CREATE (:P {t: 'the fact'})", &BTreeMap::new());
        let failure = created.and_then(|_| other.ask(COMMIT, &[])).unwrap_err();
        assert_eq!(last_word(&failure), "Outdated");
        assert_eq!(query(other, search), "1");
    });
}

#[test]
fn a_statement_finds_what_its_earlier_rows_have_written() {
    with_clients(PARTITIONS, |bolt, _| {
        let create_if_new = "UNWIND range(0, 99) AS i CALL (i) { WITH [i % 20, 1] AS v \
            WHERE NOT EXISTS { CALL db.index.vector.queryNodes('v', 1, v) YIELD score WHERE score = 1 RETURN score } \
            CREATE (:P {e: v}) }";
        expect(
            bolt,
            &[
                (
                    "CREATE VECTOR INDEX v FOR (n:P) ON n.e OPTIONS {indexConfig: {`vector.similarity_function`: 'euclidean'}}",
                    "",
                ),
                (create_if_new, ""),
                (
                    "MATCH (n:P) CALL db.index.vector.queryNodes('v', 1, n.e) YIELD node RETURN count(*), sum(toInteger(node = n))",
                    "20, 20",
                ),
                (
                    "CREATE (:P {e: [50, 1]}) WITH 1 AS x CALL db.index.vector.queryNodes('v', 1, [49, 1]) YIELD node RETURN node.e",
                    "[50, 1]",
                ),
            ],
        );
    });
}

#[test]
fn a_transaction_that_is_older_than_an_index_has_to_run_again() {
    with_clients(PARTITIONS, |one, other| {
        assert_eq!(query(one, "CREATE (:P {t: 'word'})"), "");
        one.begin();
        assert_eq!(one.query("MATCH (n:P) RETURN n.t"), "'word'");
        assert_eq!(query(other, "CREATE FULLTEXT INDEX t FOR (n:P) ON EACH [n.t]"), "");
        let search = "CALL db.index.fulltext.queryNodes('t', 'word') YIELD node RETURN node.t";
        assert_eq!(one.query(search), "Outdated");
        assert_eq!(one.query(search), "'word'");
    });
}

#[test]
fn search_follows_the_rules_of_match() {
    with_clients(PARTITIONS, |bolt, _| {
        let search = |rest: &str| format!("SEARCH n IN (VECTOR INDEX v FOR [1, 0] {rest})");
        let (one, two) = (search("LIMIT 1"), search("LIMIT 2"));
        expect(
            bolt,
            &[
                ("CREATE VECTOR INDEX v FOR (n:A|B) ON n.e WITH [n.open, n.i]", ""),
                (
                    "CREATE (:A {i: 1, e: [1, 0], open: false}), (:B {i: 2, e: [1, 1], open: true})-[:R]->(:A {i: 3, e: [0, 1]})",
                    "",
                ),
                // Labels and an outer WHERE apply after the limit.
                (&format!("MATCH (n:A) {two} RETURN n.i"), "1"),
                (&format!("MATCH (n) {two} WHERE n.i > 1 RETURN n.i"), "2"),
                (&format!("MATCH (n) WHERE n.i > 1 {two} RETURN n.i"), "2"),
                (&format!("MATCH (n)-->(m) {two} RETURN n.i, m.i"), "2, 3"),
                (
                    &format!("OPTIONAL MATCH (n:B) {one} SCORE AS s RETURN n, s"),
                    "null, null",
                ),
                (
                    &format!("MATCH (n) WITH n ORDER BY n.i MATCH (n) {two} RETURN n.i"),
                    "1; 2",
                ),
                (&format!("MATCH (n) {} RETURN n.i", search("WHERE n.open LIMIT 1")), "2"),
                (
                    &format!("MATCH (n) {} RETURN n.i", search("WHERE NOT n.open LIMIT 9")),
                    "1",
                ),
                (
                    &format!("MATCH (n) {} RETURN n.i", search("WHERE n.i = null LIMIT 9")),
                    "",
                ),
                (&format!("MATCH (n) {} RETURN n.i", search("LIMIT 0")), ""),
                ("MATCH (n) SEARCH n IN (VECTOR INDEX v FOR null LIMIT 1) RETURN n.i", ""),
                // A search index is no use for an ordinary condition.
                (
                    "MATCH (n:A {e: [0, 1]}) WHERE n.open IS NULL AND n.i > 0 RETURN n.i",
                    "3",
                ),
                ("MATCH (n:A {e: [1, 0], open: false, i: 1}) RETURN n.i", "1"),
            ],
        );
        for (statement, words) in [
            (
                format!("MATCH (n) {} RETURN n", search("WHERE n.other = 1 LIMIT 1")),
                "behind WITH",
            ),
            (
                format!("MATCH (n) {} RETURN n", search("WHERE n.i = 1 OR n.i = 2 LIMIT 1")),
                "joined by AND",
            ),
            (format!("MATCH (n) {} RETURN n", search("LIMIT -1")), "not negative"),
            (format!("MATCH (m) {one} RETURN m"), "of its MATCH"),
            (format!("MATCH ()-[n]->() {one} RETURN n"), "holds nodes"),
        ] {
            let message = failure_of(bolt, &statement);
            assert!(message.contains(words), "{statement}: {message}");
        }
        let shown = query(bolt, "SHOW INDEXES YIELD createStatement");
        let statement = shown.trim_matches('\'').replace("\\'", "'");
        assert_eq!(
            query(bolt, &statement),
            "EquivalentSchemaRuleAlreadyExists",
            "{statement}"
        );
    });
}

#[test]
fn a_huge_number_of_neighbours_is_refused_only_if_there_are_that_many() {
    with_clients(PARTITIONS, |bolt, _| {
        let search = "CALL db.index.vector.queryNodes('v', 9223372036854775807, [1]) YIELD node RETURN count(*)";
        expect(
            bolt,
            &[
                ("CREATE VECTOR INDEX v FOR (n:P) ON n.e", ""),
                ("UNWIND range(1, 10000) AS i CREATE (:P {e: [i]})", ""),
                (search, "10000"),
                ("CREATE (:P {e: [1]})", ""),
            ],
        );
        assert!(failure_of(bolt, search).contains("at most 10000 neighbours"));
    });
}

#[test]
fn a_packed_list_is_read_like_any_other() {
    with_clients(PARTITIONS, |bolt, _| {
        let list = "[i IN range(1, 40) | i / 10.0]";
        expect(
            bolt,
            &[
                (&format!("CREATE (n:P {{e: {list}, z: 1}})-[:R {{e: {list}}}]->(n)"), ""),
                ("CREATE INDEX FOR (n:P) ON (n.e)", ""),
                ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.e IS :: LIST<FLOAT NOT NULL>", ""),
                (
                    &format!("MATCH (n:P {{e: {list}}})-[r]->() RETURN n.z, r.e = n.e, properties(r).e[39]"),
                    "1, true, 4.0",
                ),
                ("MATCH (n:P)-[r]->() SET n.z = 2, r.e = r.e", ""),
                (&format!("MATCH (n:P {{e: {list}}}) RETURN n.z"), "2"),
                (super::indexes::CHECK, "1, 0, 0"),
            ],
        );
    });
}
