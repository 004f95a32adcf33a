//! `ORDER BY id(n) LIMIT`, which sorts nothing, against `ORDER BY id(n) + 0`, which does.

use kotoba_cypher::{Changes, compile};
use kotoba_graph::value::Value;

use crate::examples::rows_text;
use crate::memory::{Memory, Parameters};

#[test]
fn a_page_reads_its_own_keys_and_one_of_each_slot() {
    let mut memory = Memory::default();
    memory.slots = 5;
    // A small transaction keeps its nodes in one slot, and a large one spreads them.
    for count in [1_500, 20_000, 1_500, 1_500, 6_000] {
        memory
            .run(&format!("UNWIND range(1, {count}) AS i CREATE (:A)"))
            .unwrap();
    }
    let all = rows_text(&memory.run("MATCH (n:A) RETURN id(n) ORDER BY id(n) + 0").unwrap());
    let ids = Vec::from_iter(all.split("; "));
    for start in [0, 1_000, 12_000, 21_000, 22_500, 30_000] {
        let plan = compile(
            "MATCH (n:A) WHERE id(n) > $last RETURN id(n) AS id ORDER BY id LIMIT 1000",
            &memory.procedures,
        );
        let last = Parameters::from([("last".to_owned(), Value::Integer(ids[start].parse().unwrap()))]);
        let page = memory.run_with(plan.unwrap(), &last).unwrap();
        assert_eq!(
            rows_text(&page),
            ids[start + 1..ids.len().min(start + 1_001)].join("; ")
        );
        assert!(
            page.keys < 4_096 + 3_000 && page.rounds < 60,
            "{start}: {} keys, {} rounds",
            page.keys,
            page.rounds
        );
    }
}

#[test]
fn every_form_of_a_page_is_what_a_sort_gives() {
    let mut memory = Memory::default();
    (memory.slots, memory.page) = (3, 7);
    for _ in 0..5 {
        memory
            .run("UNWIND range(1, 20) AS i CREATE (:A {i: i})-[:T]->(:B {i: i})")
            .unwrap();
    }
    let middle = rows_text(
        &memory
            .run("MATCH (n:A) RETURN id(n) ORDER BY id(n) + 0 SKIP 30 LIMIT 1")
            .unwrap(),
    );
    let mut changes = Changes::default();
    let mut rows = |text: &str| {
        let (plan, outcome) = (compile(text, &memory.procedures).unwrap(), std::mem::take(&mut changes));
        let (outcome, left) = memory.statement(plan, &Parameters::new(), outcome).unwrap();
        changes = left;
        rows_text(&outcome)
    };
    rows("MATCH (n:A) WHERE n.i % 5 = 0 DETACH DELETE n CREATE (:A {i: 0})");
    rows("MATCH (n:B) WHERE n.i % 7 = 0 SET n:A");
    for text in [
        "MATCH (n) RETURN id(n) ORDER BY KEY LIMIT 500",
        "MATCH (n:A) WHERE id(n) > LAST RETURN id(n) ORDER BY KEY LIMIT 500",
        "MATCH (n:A) WHERE n.i > 3 AND LAST <= id(n) RETURN id(n) ORDER BY KEY SKIP 2 LIMIT 9",
        "MATCH (n:A) WHERE id(n) >= LAST.0 RETURN id(n) ORDER BY KEY LIMIT 9",
        "MATCH (n:A) WHERE id(n) < LAST RETURN id(n) ORDER BY KEY LIMIT 9",
        "MATCH (n:A) WHERE id(n) > -1 OR id(n) > LAST RETURN id(n) ORDER BY KEY LIMIT 9",
        "WITH LAST AS last MATCH (n:A)-->(m) WHERE id(n) > last RETURN id(n), m.i ORDER BY KEY LIMIT 9",
        "MATCH (n:A) RETURN id(n) ORDER BY KEY DESC LIMIT 9",
        "MATCH (m:A)-->(n) WHERE id(n) > LAST RETURN id(n) ORDER BY KEY LIMIT 9",
        "UNWIND [1, 2] AS twice MATCH (n:A) RETURN id(n) ORDER BY KEY LIMIT 9",
    ] {
        let text = text.replace("LAST", &middle);
        let sorted = rows(&text.replace("KEY", "id(n) + 0"));
        assert!(!sorted.is_empty(), "{text}");
        assert_eq!(rows(&text.replace("KEY", "id(n)")), sorted, "{text}");
    }
}
