//! Kept counts against scans, and the sizes of labels in plans.

use kotoba_cypher::Description;

use crate::examples::rows_text;
use crate::memory::Memory;

fn graph() -> Memory {
    let mut memory = Memory::default();
    (memory.slots, memory.page) = (3, 7);
    for text in [
        "UNWIND range(1, 200) AS i CREATE (:Many {i: i})",
        "UNWIND range(1, 3) AS i CREATE (n:Many:Few {i: i})-[:LOOP]->(n)",
        "MATCH (a:Few), (b:Many) WHERE b.i > 195 CREATE (a)-[:T]->(b), ()",
    ] {
        memory.run(text).unwrap();
    }
    memory
}

/// The operator that runs first.
fn beginning(memory: &mut Memory, text: &str) -> String {
    let outcome = memory.run(&format!("EXPLAIN {text}")).unwrap();
    let mut first: &Description = outcome.description.as_ref().unwrap();
    while let Some(child) = first.children.first() {
        first = child;
    }
    format!("{} {}", first.operator, first.details)
}

#[test]
fn what_only_counts_asks_for_kept_counts() {
    let mut memory = graph();
    for (text, is_kept, expected) in [
        ("MATCH (n) RETURN count(*)", true, "218"),
        ("MATCH (n:Many) RETURN count(DISTINCT n) + count(*)", true, "406"),
        ("MATCH (n:None) RETURN count(n)", true, "0"),
        ("MATCH ()-[r]->() RETURN count(r)", true, "18"),
        ("MATCH (a)<-[:T|T|U]-() RETURN count(a)", true, "15"),
        ("MATCH (a)-[:T]->() RETURN count(DISTINCT a)", false, "3"),
        ("MATCH (a)-->(a) RETURN count(*)", false, "3"),
        ("MATCH ()-[r]-() RETURN count(r)", false, "33"),
        ("MATCH ()-->(:Few) RETURN count(*)", false, "3"),
        ("MATCH (:Few)-[r:T]->() RETURN count(r)", true, "15"),
        ("MATCH (:Many)<-[r:T|LOOP]-() RETURN count(DISTINCT r)", true, "18"),
        ("MATCH (:Few)-[r]-() RETURN count(r)", false, "18"),
        ("MATCH (:Few)-[r:T]->(:Many) RETURN count(r)", false, "15"),
        ("MATCH ()-[:T {i: 1}]->() RETURN count(*)", false, "0"),
        ("MATCH (n) RETURN count(n.i)", false, "203"),
        ("MATCH (n:Few:Many) RETURN count(n)", false, "3"),
        ("UNWIND [1, 2] AS i MATCH (n:Few) RETURN count(n)", false, "6"),
    ] {
        assert_eq!(beginning(&mut memory, text).contains("CountStore"), is_kept, "{text}");
        for keeps_counts in [true, false] {
            memory.keeps_counts = keeps_counts;
            assert_eq!(rows_text(&memory.run(text).unwrap()), expected, "{text}");
        }
    }
}

#[test]
fn a_count_sees_its_transaction_s_writes() {
    let text =
        "UNWIND [1, 2] AS i CALL { CREATE (:Few) CALL { MATCH (n:Few) RETURN count(n) AS c } RETURN c } RETURN c";
    assert_eq!(rows_text(&graph().run(text).unwrap()), "4; 5");
}

#[test]
fn a_match_begins_at_its_smallest_label() {
    let mut memory = graph();
    for text in [
        "MATCH (n:Many:Few) RETURN n",
        "MATCH (a:Many)<--(b:Few) RETURN a",
        "MATCH (a:Many {i: 200})<--(b:Few) RETURN a",
    ] {
        let first = beginning(&mut memory, text);
        assert!(
            first.starts_with("NodeByLabelScan ") && first.ends_with(":Few"),
            "{text}: {first}"
        );
    }
}
