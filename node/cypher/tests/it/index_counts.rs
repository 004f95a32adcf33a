//! A count over a range of an index reads only the records whose entries do not decide the condition.

use kotoba_cypher::Rules;

use crate::examples::rows_text;
use crate::memory::Memory;

/// Each serves as a stored value and as a bound.
const VALUES: [&str; 26] = [
    "1",
    "2",
    "2.0",
    "2.5",
    "-0.0",
    "9007199254740993",
    "9007199254740992.0",
    "0.0 / 0.0",
    "1.0 / 0.0",
    "''",
    "'a'",
    "'ab'",
    "apoc.text.repeat('a', 600) + 'x'",
    "apoc.text.repeat('a', 600) + 'y'",
    "true",
    "[1]",
    "[1, 2]",
    "date('2020-01-01')",
    "date('2021-01-01')",
    "datetime('2020-01-01T12:00Z')",
    "datetime('2020-01-01T13:00+01:00')",
    "time('12:00Z')",
    "time('13:00+01:00')",
    "duration('P1D')",
    "duration('P2D')",
    "point({x: 1, y: 2})",
];

fn indexed(values: &str) -> Memory {
    let mut memory = Memory::default();
    memory.run("CREATE INDEX FOR (n:N) ON (n.v)").unwrap();
    memory
        .run(&format!("UNWIND {values} AS v CREATE (:N {{v: v}})"))
        .unwrap();
    memory
}

#[test]
fn every_count_is_the_one_that_the_records_give() {
    let values = format!("[{}, null]", VALUES.join(", "));
    let mut memory = indexed(&values);
    let mut plain = memory.clone();
    plain.rules = Rules::without("all").unwrap();
    let conditions = [
        "n.v > a",
        "n.v >= a",
        "a > n.v",
        "n.v <= a",
        "a < n.v <= b",
        "n.v >= a AND n.v < b",
        "n.v IS NOT NULL",
    ];
    for condition in conditions {
        let text = format!(
            "UNWIND {values} AS a UNWIND {values} AS b \
             CALL (a, b) {{ MATCH (n:N) WHERE {condition} RETURN count(n) AS count }} RETURN collect(count)"
        );
        let plan = memory.run(&format!("EXPLAIN {text}")).unwrap();
        assert!(plan.description.unwrap().table().contains("is inside"), "{condition}");
        let [found, expected] = [&mut memory, &mut plain].map(|own| rows_text(&own.run(&text).unwrap()));
        assert_eq!(found, expected, "{condition}");
    }
}

#[test]
fn only_the_records_at_the_bounds_are_read() {
    let mut memory = indexed("range(1, 900)");
    let text = "MATCH (n:N) WHERE 100 <= n.v < 200 RETURN count(*)";
    let counted = memory.run(text).unwrap();
    memory.rules = Rules::without("index_counts").unwrap();
    let without_rule = memory.run(text).unwrap();
    assert_eq!(rows_text(&counted), rows_text(&without_rule));
    let reads = [counted.reads, without_rule.reads];
    assert!(reads[0] < 20 && reads[1] > 100, "{reads:?}");
}
