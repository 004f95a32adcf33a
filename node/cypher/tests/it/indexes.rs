//! An index changes what a statement reads, and nothing of what it gives.

use kotoba_cypher::Changes;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::examples::rows_text;
use crate::local::Locality;
use crate::memory::{Memory, Parameters};

const LONG: &str = "reduce(text = '', i IN range(1, 300) | text + 'ab')";
const VALUES: [&str; 24] = [
    "null",
    "0",
    "-0.0",
    "1",
    "1.0",
    "1.5",
    "-3",
    "9007199254740993",
    "9007199254740992.0",
    "0.0 / 0.0",
    "''",
    "'a'",
    "'ab'",
    "'a\\u0000'",
    "LONG",
    "LONG + 'a'",
    "LONG + 'b'",
    "true",
    "[1, 2]",
    "[1.0]",
    "date('2020-02-29')",
    "datetime('2020-01-01T01:00+01:00')",
    "duration('P1D')",
    "point({x: 1, y: 2})",
];

fn value(random: &mut StdRng) -> String {
    VALUES.choose(random).unwrap().replace("LONG", LONG)
}

fn change(random: &mut StdRng, number: usize) -> String {
    let (x, y, old) = (value(random), value(random), random.random_range(0..=number));
    match random.random_range(0..8) {
        0 => format!("MATCH (n {{i: {old}}}) DETACH DELETE n"),
        1 => format!(
            "MATCH (n {{i: {old}}}) {} n:A",
            ["SET", "REMOVE"].choose(random).unwrap()
        ),
        2 | 3 => format!("MATCH (n {{i: {old}}})-[r]->() SET n.x = {x}, r.x = {y}"),
        _ => format!("CREATE (n:A {{i: {number}, x: {x}, y: {y}}})-[:T {{i: {number}, x: {x}, y: {y}}}]->(n)"),
    }
}

fn search(random: &mut StdRng) -> String {
    let mut test = |key: &str| match *[
        "=",
        "=",
        "<",
        "<=",
        ">",
        ">=",
        "<>",
        "IN",
        "STARTS WITH",
        "ENDS WITH",
        "CONTAINS",
        "IS NOT NULL",
    ]
    .choose(random)
    .unwrap()
    {
        "IN" => format!("e.{key} IN [{}, {}, {}]", value(random), value(random), value(random)),
        "IS NOT NULL" => format!("e.{key} IS NOT NULL"),
        operator => format!("e.{key} {operator} {}", value(random)),
    };
    let tests = [test("x"), test("y"), test("x")];
    let pattern = ["(e:A)", "()-[e:T]->()", "()-[e:T]-()"].choose(random).unwrap();
    let order = [
        "e.i",
        "e.i",
        "e.x, e.i LIMIT 3",
        "e.x DESC, e.i SKIP 1 LIMIT 2",
        "e.y DESC, e.i LIMIT 1",
    ]
    .choose(random)
    .unwrap();
    let operator = [" AND ", " AND ", " OR "].choose(random).unwrap();
    format!(
        "MATCH {pattern} WHERE {} RETURN e.i ORDER BY {order}",
        tests[..random.random_range(1..=3)].join(operator)
    )
}

#[test]
fn values_of_every_type_are_found_with_an_index_as_without() {
    compare_with_and_without_indexes(0..5);
}

#[test]
#[ignore = "it takes minutes; `make soak` runs it"]
fn values_of_every_type_are_found_with_an_index_as_without_on_more_graphs() {
    compare_with_and_without_indexes(5..30);
}

fn compare_with_and_without_indexes(seeds: std::ops::Range<u64>) {
    let graphs = seeds.clone().count();
    let mut with_rows = 0;
    for seed in seeds {
        let mut random = StdRng::seed_from_u64(seed);
        let mut both = [(); 2].map(|()| (Memory::default(), Changes::default()));
        (both[1].0.page, both[1].0.slots) = (*[2, usize::MAX].choose(&mut random).unwrap(), 4);
        both[1].0.scans_backward = seed % 5 > 0;
        both[1].0.locality = [Locality::Remote, Locality::Mixed, Locality::Fetched][seed as usize % 3];
        for number in 0..60 {
            if number == 10 {
                for place in [
                    "(e:A) ON (e.x)",
                    "(e:A) ON (e.x, e.y)",
                    "()-[e:T]-() ON (e.x)",
                    "()-[e:T]-() ON (e.y, e.x)",
                ] {
                    both[1].0.run(&format!("CREATE INDEX FOR {place}")).unwrap();
                }
                for place in ["(e:A) ON (e.y)", "()-[e:T]-() ON (e.x)"] {
                    both[1].0.run(&format!("CREATE TEXT INDEX FOR {place}")).unwrap();
                }
            }
            for text in [change(&mut random, number), search(&mut random), search(&mut random)] {
                let [plain, indexed] = both.each_mut().map(|(memory, changes)| {
                    let ran = memory.statement(
                        memory.compile(&text).unwrap(),
                        &Parameters::new(),
                        std::mem::take(changes),
                    );
                    let outcome;
                    (outcome, *changes) = ran.unwrap_or_else(|error| panic!("seed {seed}: {text}: {error}"));
                    rows_text(&outcome)
                });
                assert_eq!(indexed, plain, "seed {seed}: {text}");
                with_rows += usize::from(!plain.is_empty());
            }
            if number % 4 == 3 {
                both.iter_mut()
                    .for_each(|(memory, changes)| memory.commit(std::mem::take(changes)));
            }
        }
        let checked = both[1]
            .0
            .run("CALL kotoba.checkIndexes() YIELD missing, surplus RETURN count(*), sum(missing), sum(surplus)");
        assert_eq!(rows_text(&checked.unwrap()), "6, 0, 0", "seed {seed}");
    }
    assert!(with_rows > 20 * graphs, "{with_rows}");
}

#[test]
fn a_text_index_finds_substrings_among_stored_and_own_strings() {
    let mut memory = Memory::default();
    memory.run("CREATE TEXT INDEX FOR (n:A) ON (n.s)").unwrap();
    memory
        .run("UNWIND range(1, 9000) AS i CREATE (:A {s: 'user' + i + '@example.org'})")
        .unwrap();
    let outcome = memory.run("MATCH (n:A) WHERE n.s CONTAINS 'r777@' RETURN n.s").unwrap();
    assert_eq!(rows_text(&outcome), "'user777@example.org'");
    assert!(outcome.reads + outcome.keys < 10, "{outcome:?}");
    for (text, expected) in [
        // So many matches make the statement scan.
        ("MATCH (n:A) WHERE n.s ENDS WITH '.org' RETURN count(*)", "9000"),
        ("MATCH (n:A) WHERE n.s ENDS WITH 'example' RETURN count(*)", "0"),
        (
            "MATCH (n:A {s: 'user77@example.org'}) SET n.s = 'gone' CREATE (:A {s: 'new77@'}), (:A {s: ['77@']})
             WITH n MATCH (m:A) WHERE m.s CONTAINS '77@' RETURN count(*), min(m.s)",
            "90, 'new77@'",
        ),
    ] {
        assert_eq!(rows_text(&memory.run(text).unwrap()), expected, "{text}");
    }
}

#[test]
fn a_search_by_an_index_reads_a_few_keys() {
    let mut memory = Memory::default();
    memory
        .run("UNWIND range(1, 2000) AS i CREATE (:A {i: i, u: i})-[:T {i: i}]->(:B)")
        .unwrap();
    for rule in [
        "INDEX FOR (n:A) ON (n.i)",
        "CONSTRAINT FOR (n:A) REQUIRE n.u IS UNIQUE",
        "INDEX FOR ()-[r:T]-() ON (r.i)",
    ] {
        memory.run(&format!("CREATE {rule}")).unwrap();
    }
    for text in [
        "MATCH (n:A {i: 7}) RETURN n.u",
        "MATCH (n:A) WHERE n.u = 7.0 RETURN n.i",
        "MATCH (:B)<--(n:A) WHERE 6 < n.i < 8 RETURN n.u",
        "MATCH (n)-[:T {i: 7}]->() RETURN n.u",
        "UNWIND [{key: 7}] AS row MERGE (n:A {u: row.key}) RETURN n.i",
        "CALL apoc.merge.node(['A'], {u: 7}, {}, {}) YIELD node RETURN node.i",
    ] {
        let outcome = memory.run(text).unwrap();
        assert!(
            rows_text(&outcome) == "7" && outcome.reads + outcome.keys < 20,
            "{text}: {outcome:?}"
        );
    }
    let profile = memory
        .run("PROFILE MATCH (n:A {u: 7}) RETURN n")
        .unwrap()
        .description
        .unwrap()
        .table();
    let seek = profile
        .lines()
        .find(|line| line.starts_with("NodeIndexSeek"))
        .expect(&profile);
    assert_eq!(
        Vec::from_iter(seek.split_whitespace().rev().take(3)),
        ["1", "2", "1"],
        "{profile}"
    );
}

#[test]
fn the_checker_counts_entries_that_are_missing_and_those_without_a_record() {
    let mut memory = Memory::default();
    memory.run("CREATE INDEX i FOR (n:A) ON (n.i)").unwrap();
    memory.run("UNWIND [1, 2, 3] AS i CREATE (:A {i: i})").unwrap();
    let mut entry = memory.pairs.keys().find(|key| key[2] == b'P').unwrap().clone();
    let check = |memory: &mut Memory| rows_text(&memory.run("CALL kotoba.checkIndexes()").unwrap());
    assert_eq!(check(&mut memory), "'i', 3, 0, 0");
    memory.pairs.remove(&entry);
    assert_eq!(check(&mut memory), "'i', 2, 1, 0");
    entry[9] ^= 1;
    memory.pairs.insert(entry, Vec::new());
    assert_eq!(check(&mut memory), "'i', 3, 1, 1");
}

#[test]
fn a_unique_value_that_a_lookup_has_found_free_is_not_read_again() {
    for locality in [Locality::Remote, Locality::Local, Locality::Fetched] {
        let mut memory = Memory::default();
        memory.locality = locality;
        memory
            .run("CREATE CONSTRAINT FOR (n:A) REQUIRE n.id IS UNIQUE")
            .unwrap();
        memory.run("CREATE (:A {id: 1})").unwrap();
        for (statement, unread_claims) in [
            ("MERGE (:A {id: 2})", 0),
            ("CREATE (:A {id: 2})", 1),
            ("MERGE (n:A {id: 2}) SET n.id = 1", 1),
            ("MATCH (:A {id: 1}) CREATE (:A {id: 1})", 1),
        ] {
            let plan = memory.compile(statement).unwrap();
            let (_, mut changes) = memory.statement(plan, &Parameters::new(), Changes::default()).unwrap();
            assert_eq!(changes.take_claims().unwrap().len(), unread_claims, "{statement}");
        }
    }
}
