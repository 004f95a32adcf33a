//! A SKIP passes over the entries of an index without reading their records.

use kotoba_cypher::Rules;

use crate::examples::rows_text;
use crate::memory::Memory;

/// Some values are unique, some are shared by many nodes, and some are too long for an entry.
const CREATE: &str = "UNWIND range($part, 899, 3) AS i CREATE (:N {id: i, v: CASE
    WHEN i % 10 = 0 THEN null WHEN i < 300 THEN i * 7 % 311 WHEN i < 700 THEN 100 + i % 3 * 50
    ELSE apoc.text.repeat('x', 600) + i * 7 % 311 END})";

fn indexed(slots: u16) -> Memory {
    let mut memory = Memory::default();
    memory.slots = slots;
    memory.run("CREATE INDEX FOR (n:N) ON (n.v)").unwrap();
    for part in ["0", "1", "2"] {
        memory.run(&CREATE.replace("$part", part)).unwrap();
    }
    memory
}

fn page(order: &str, skip: usize) -> String {
    format!(
        "MATCH (n:N) WHERE n.v IS NOT NULL WITH n ORDER BY n.v {order}, n.id SKIP {skip} LIMIT 5 RETURN collect(n.id)"
    )
}

#[test]
fn every_page_is_the_one_that_a_full_sort_gives() {
    for (slots, keys_of_a_page) in [(1, usize::MAX), (3, usize::MAX), (1, 40)] {
        let mut memory = indexed(slots);
        let mut plain = memory.clone();
        plain.rules = Rules::without("all").unwrap();
        memory.page = keys_of_a_page;
        for order in ["ASC", "DESC"] {
            for skip in (100..830).step_by(67).chain([179, 180, 181, 809, 810, 2_000]) {
                let text = page(order, skip);
                let [found, expected] = [&mut memory, &mut plain].map(|own| rows_text(&own.run(&text).unwrap()));
                assert_eq!(found, expected, "{slots} slots: {text}");
            }
        }
    }
}

#[test]
fn the_records_of_skipped_entries_are_not_read() {
    let mut memory = indexed(1);
    let reads = memory.run(&page("ASC", 790)).unwrap().reads;
    memory.rules = Rules::without("index_skips").unwrap();
    let without_rule = memory.run(&page("ASC", 790)).unwrap().reads;
    assert!(reads < 60 && without_rule > 790, "{reads} and {without_rule} reads");
}
