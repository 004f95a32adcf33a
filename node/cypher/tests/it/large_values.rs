//! Storing large values beside their records changes no answer, no counter and no index entry.

use std::collections::BTreeSet;

use kotoba_cypher::Changes;
use kotoba_graph::key;
use kotoba_graph::large_values::{LeanRecord, bare_locator};
use kotoba_graph::record::Format;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::examples::rows_text;
use crate::local::Locality;
use crate::memory::{Memory, Parameters};

const INDEXES: [&str; 8] = [
    "CREATE INDEX FOR (n:A) ON (n.text)",
    "CREATE INDEX FOR (n:B) ON (n.rank, n.text)",
    "CREATE TEXT INDEX FOR (n:B) ON (n.text)",
    "CREATE FULLTEXT INDEX words FOR (n:A|B) ON EACH [n.text, n.title]",
    "CREATE VECTOR INDEX near FOR (n:A) ON n.embedding",
    "CREATE INDEX FOR ()-[n:A]-() ON (n.text)",
    "CREATE FULLTEXT INDEX facts FOR ()-[n:A|B]-() ON EACH [n.text, n.title]",
    "CREATE VECTOR INDEX similar FOR ()-[n:B]-() ON n.embedding",
];

fn text(random: &mut StdRng) -> String {
    let (word, count) = (
        ["red ", "blue "].choose(random).unwrap(),
        [1, 400, 400].choose(random).unwrap(),
    );
    match random.random_bool(0.1) {
        true => "null".to_owned(),
        false => format!("apoc.text.repeat('{word}', {count})"),
    }
}

fn embedding(random: &mut StdRng) -> String {
    format!("[x IN range(1, 300) | x % {} + 0.1]", random.random_range(2..5))
}

fn change(random: &mut StdRng, number: usize) -> String {
    let (text, embedding) = (text(random), embedding(random));
    let [old, other] = [(); 2].map(|()| random.random_range(0..=number.min(6)));
    let label = ["A", "B"].choose(random).unwrap();
    let is_of_edge = random.random_bool(0.5);
    let entity = format!(":{label} {{i: {number}, text: {text}, embedding: {embedding}}}");
    let clause = match random.random_range(0..14) {
        _ if number < 6 => return format!("CREATE (n{entity})-[{entity}]->(n)"),
        0 => "DETACH DELETE n".to_owned(),
        1 if !is_of_edge => format!("SET n:{label}"),
        2 if !is_of_edge => format!("REMOVE n:{label}"),
        3 => format!("SET n.text = {text}"),
        4 => format!("SET n.embedding = {embedding}"),
        5 => "REMOVE n.embedding".to_owned(),
        6 => format!("SET n = {{i: n.i, text: {text}}}"),
        7 => format!("MATCH (m {{i: {other}}}) SET n += m {{.text, .embedding}}"),
        8 => "SET n.title = n.text, n.text = n.title".to_owned(),
        9 => "SET n.title = 'green'".to_owned(),
        10 => "SET n._lock = true REMOVE n._lock".to_owned(),
        _ => format!("SET n.rank = {}", number % 3),
    };
    match is_of_edge {
        true => format!("MATCH ()-[n {{i: {old}}}]->() {clause}"),
        false => format!("MATCH (n {{i: {old}}}) {clause}"),
    }
}

fn query(random: &mut StdRng, has_indexes: bool) -> String {
    let (text, embedding) = (text(random), embedding(random));
    match random.random_range(0..if has_indexes { 8 } else { 6 }) {
        0 => "MATCH (n) RETURN n, cid(n) ORDER BY n.i".to_owned(),
        1 => "MATCH (n:A|B) RETURN labels(n), keys(n), size(n.text), n.embedding[4], n.rank ORDER BY n.i".to_owned(),
        2 => format!("MATCH (n:A) WHERE n.text = {text} RETURN n.i ORDER BY n.i"),
        3 => format!("MATCH (n:B) WHERE n.rank = 1 AND n.text >= {text} RETURN n.i ORDER BY n.i"),
        4 => "MATCH (n:B) WHERE n.text CONTAINS 'lue b' RETURN n.i ORDER BY n.i".to_owned(),
        5 => "MATCH (n) WHERE n.embedding IS NOT NULL RETURN n {.*}, n['text'] ORDER BY n.i".to_owned(),
        6 => "CALL db.index.fulltext.queryNodes('words', 'red green') YIELD node, score RETURN node.i, score ORDER BY node.i".to_owned(),
        _ => format!("CALL db.index.vector.queryNodes('near', 9, {embedding}) YIELD node, score RETURN node.i, score ORDER BY node.i"),
    }
}

fn query_of_edges(random: &mut StdRng, has_indexes: bool) -> String {
    let (text, embedding) = (text(random), embedding(random));
    match random.random_range(0..if has_indexes { 6 } else { 4 }) {
        0 => "MATCH ()-[n]->() RETURN n, cid(n) ORDER BY n.i".to_owned(),
        1 => "MATCH (:A|B)-[n]->() RETURN keys(n), size(n.text), n.embedding[4], n.rank ORDER BY n.i".to_owned(),
        2 => format!("MATCH ()-[n:A]->() WHERE n.text = {text} RETURN n.i ORDER BY n.i"),
        3 => "MATCH ()-[m]->() WITH id(m) AS id MATCH p = ()-[n]->() WHERE id(n) = id RETURN p, n {.*} ORDER BY n.i".to_owned(),
        4 => "CALL db.index.fulltext.queryRelationships('facts', 'red green') YIELD relationship AS n, score RETURN n.i, score ORDER BY n.i".to_owned(),
        _ => format!("CALL db.index.vector.queryRelationships('similar', 9, {embedding}) YIELD relationship AS n, score RETURN n.i, score ORDER BY n.i"),
    }
}

fn compare_stores(lean: &Memory, whole: &Memory, seed: u64) {
    let mut referenced = BTreeSet::new();
    for (key, record) in lean.pairs.iter().filter(|(key, _)| key::is_record(key)) {
        assert_eq!(lean.whole(key).unwrap()[1..], whole.pairs[key][1..], "seed {seed}");
        referenced.extend(LeanRecord::at(key, record).unwrap().value_keys(key));
    }
    let holds_values = |key: &[u8]| key::is_large_value(key) || bare_locator(key, &lean.pairs[key]).is_some();
    let values = lean.pairs.keys().filter(|key| holds_values(key)).cloned();
    assert_eq!(BTreeSet::from_iter(values), referenced, "seed {seed}");
    let others = |memory: &Memory| {
        let keys = memory.pairs.keys();
        let keys = keys.filter(|key| !key::is_record(key) && !key::is_large_value(key));
        Vec::from_iter(keys.map(|key| (key.clone(), memory.whole(key))))
    };
    assert_eq!(others(lean), others(whole), "seed {seed}");
}

#[test]
fn random_statements_give_the_same_with_lean_and_with_whole_records() {
    for seed in 0..96 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut sides = [Format::Lean, Format::WithoutCid].map(|format| {
            let mut memory = Memory::default();
            memory.format = format;
            memory.locality =
                [Locality::Local, Locality::Mixed, Locality::Remote, Locality::Fetched][seed as usize % 4];
            (memory, Changes::default())
        });
        let indexes_from = [0, 12, usize::MAX][seed as usize % 3];
        for number in 0..40 {
            let statements = [
                change(&mut random, number),
                query(&mut random, number > indexes_from),
                query_of_edges(&mut random, number > indexes_from),
            ];
            let commits = number == indexes_from || random.random_bool(0.6);
            let [lean, whole] = sides.each_mut().map(|(memory, changes)| {
                let outcomes = statements.each_ref().map(|text| {
                    let plan = memory.compile(text).unwrap();
                    let ran = memory.statement(plan, &Parameters::new(), std::mem::take(changes));
                    let outcome;
                    (outcome, *changes) = ran.unwrap_or_else(|error| panic!("seed {seed}: {text}: {error}"));
                    (rows_text(&outcome), outcome.counters)
                });
                if commits {
                    memory.commit(std::mem::take(changes));
                }
                if number == indexes_from {
                    INDEXES.into_iter().for_each(|text| drop(memory.run(text).unwrap()));
                }
                outcomes
            });
            assert!(lean == whole, "seed {seed}: {statements:?}");
            compare_stores(&sides[0].0, &sides[1].0, seed);
        }
    }
}

#[test]
fn a_small_write_to_many_records_needs_no_memory_for_their_large_values() {
    let mut memory = Memory::default();
    memory.locality = Locality::Local;
    memory.run(INDEXES[4]).unwrap();
    memory
        .run("UNWIND range(1, 300) AS i CREATE (:A {embedding: [x IN range(1, 1536) | x + 0.1]})")
        .unwrap();
    memory.run(INDEXES[7]).unwrap();
    memory
        .run("MATCH (n:A) CREATE (n)-[:B {embedding: n.embedding}]->(n)")
        .unwrap();
    memory.memory_bytes = 1 << 20;
    for statement in ["MATCH (n:A) SET n.rank = 1", "MATCH (:A)-[n:B]->() SET n.rank = 1"] {
        assert_eq!(memory.run(statement).unwrap().counters.properties_set, 300);
    }
}
