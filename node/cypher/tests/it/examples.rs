//! What the TCK does not ask: the statements of `examples.txt`, transactions of several statements, and the number of round trips.

use kotoba_conformance::tck::notation::Written;
use kotoba_cypher::{Changes, compile};

use crate::memory::{Memory, Outcome, Parameters};

pub fn rows_text(outcome: &Outcome) -> String {
    let rows = outcome
        .rows
        .iter()
        .map(|row| Vec::from_iter(row.iter().map(|cell| Written::of(cell).text(false))).join(", "));
    Vec::from_iter(rows).join("; ")
}

/// A line is a statement, and behind `=>` its rows, or behind `!!` a part of its error. An empty line empties the graph.
#[test]
fn examples_give_their_rows() {
    let (mut memory, mut wrong) = (Memory::default(), Vec::new());
    for line in include_str!("examples.txt")
        .lines()
        .filter(|line| !line.starts_with('#'))
    {
        if line.is_empty() {
            memory = Memory::default();
            continue;
        }
        let (text, expected) = line.split_once(" =>").or(line.split_once(" !!")).unwrap_or((line, ""));
        match memory.run(text).map(|outcome| rows_text(&outcome)) {
            Ok(rows) if !line.contains(" !!") && rows == expected.trim() => {}
            Err(error) if line.contains(" !!") && error.to_string().contains(expected.trim()) => {}
            other => wrong.push(format!("{line}\n    {other:?}")),
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_transaction_reads_its_own_writes_and_the_store_has_none_of_them() {
    let mut memory = Memory::default();
    memory
        .run("CREATE (:A {n: 1})-[:T]->(:A {n: 2})-[:T]->(:B {n: 3})")
        .unwrap();
    let (before, mut changes) = (memory.pairs.clone(), Changes::default());
    for (text, expected) in [
        ("MATCH (b:B) SET b:A REMOVE b:B CREATE (b)-[:T]->(:A {n: 4})", ""),
        ("MATCH (a {n: 1}) DETACH DELETE a", ""),
        ("MATCH (a:A) RETURN a.n ORDER BY a.n", "2; 3; 4"),
        ("MATCH (b:B) RETURN count(b)", "0"),
        ("MATCH p = ()-[*2]->() RETURN [n IN nodes(p) | n.n]", "[2, 3, 4]"),
    ] {
        let plan = compile(text, &memory.procedures).unwrap();
        let outcome;
        (outcome, changes) = memory.statement(plan, &Parameters::new(), changes).unwrap();
        assert_eq!(rows_text(&outcome), expected, "{text}");
    }
    assert_eq!(memory.pairs, before);
    memory.commit(changes);
    assert_eq!(
        rows_text(&memory.run("MATCH (a:A)-->(b:A) RETURN a.n, b.n ORDER BY a.n").unwrap()),
        "2, 3; 3, 4"
    );
}

#[test]
fn counters_are_those_of_neo4j() {
    let mut memory = Memory::default();
    for (text, expected) in [
        (
            "CREATE (:A:B {x: 1, y: null})-[:T {w: 1}]->()",
            "nodes-created 2, relationships-created 1, properties-set 2, labels-added 2",
        ),
        (
            "MATCH (a:A) SET a.x = 1, a:A:C REMOVE a.z, a:B:D",
            "properties-set 1, labels-added 1, labels-removed 1",
        ),
        ("MATCH (a:A) SET a = {y: 2}", "properties-set 2"),
        (
            "MATCH (n), (m) DETACH DELETE n",
            "nodes-deleted 2, relationships-deleted 1",
        ),
    ] {
        let counters = memory
            .run(text)
            .unwrap()
            .counters
            .named()
            .map(|(name, count)| format!("{name} {count}"));
        assert_eq!(Vec::from_iter(counters).join(", "), expected, "{text}");
    }
}

#[test]
fn round_trips_go_by_batches_and_a_limit_ends_the_reading() {
    let mut memory = Memory::default();
    memory
        .run("UNWIND range(1, 2000) AS i CREATE (:A {i: i})-[:T]->(:B {i: i})")
        .unwrap();
    for text in [
        "MATCH (a:A)-[:T]->(b) WHERE a.i > 0 RETURN b.i",
        "MATCH (a:A) OPTIONAL MATCH (a)-[:T*1..2]->(b:B) RETURN b",
        "MATCH (a:A) WHERE EXISTS { (a)-->(b) WHERE b.i > 0 } RETURN [(a)-->(b) | b.i]",
        "MATCH (a:A)-->(b) MERGE (a)-[:U]->(b) SET b.j = a.i RETURN 1",
    ] {
        let Outcome { rows, rounds, .. } = memory.run(text).unwrap();
        assert!(rows.len() == 2_000 && rounds < 100, "{text}: {rounds} rounds");
    }
    let limited = memory.run("MATCH (a:A)-->(b) RETURN b LIMIT 3").unwrap();
    assert!(limited.reads < 50, "{} reads", limited.reads);
    let id = rows_text(&memory.run("MATCH (a:A {i: 7}) RETURN id(a)").unwrap());
    let by_id = memory
        .run(&format!("MATCH (a) WHERE elementId(a) = '{id}' RETURN a.i"))
        .unwrap();
    assert_eq!((rows_text(&by_id).as_str(), by_id.reads), ("7", 1));
}

#[test]
fn a_subquery_that_writes_reads_for_many_rows_in_one_round() {
    let mut memory = Memory::default();
    memory
        .run("UNWIND range(1, 1000) AS i CREATE (:A {i: i})-[:T]->(:B)")
        .unwrap();
    for body in [
        "SET a.x = 1",
        "MATCH (a)-->(b) SET b.x = a.i",
        "MERGE (a)-[:U]->(a)",
        "MATCH (a)-[:T]->(b) DETACH DELETE b",
        "DETACH DELETE a",
    ] {
        let rounds = memory
            .run(&format!("MATCH (a:A) CALL (a) {{ {body} }} IN TRANSACTIONS"))
            .unwrap()
            .rounds;
        assert!(rounds < 100, "{body}: {rounds} rounds");
    }
}
