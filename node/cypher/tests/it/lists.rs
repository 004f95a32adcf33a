//! Operations on long lists give the results that short ones give, in linear time and with little memory.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::examples::rows_text;
use crate::memory::Memory;

#[test]
fn a_list_that_is_tested_often_gives_what_comparing_each_element_gives() {
    let values = [
        "1",
        "1.0",
        "2.5",
        "9007199254740993",
        "9007199254740992.0",
        "0.0 / 0.0",
        "-0.0",
        "0",
        "'1'",
        "true",
        "null",
        "[1, 2]",
        "[1.0, 2]",
        "[1, null]",
        "[2, null]",
        "[0.0 / 0.0]",
        "{a: 1}",
        "{a: null}",
        "date('2020-01-01')",
        "datetime('2020-01-01T01:00+01:00')",
        "datetime('2020-01-01T00:00Z')",
        "duration('P1D')",
        "duration('PT24H')",
        "point({x: 0.0, y: 1})",
        "point({x: -0.0, y: 1})",
    ];
    let (mut random, all) = (StdRng::seed_from_u64(1), values.join(", "));
    for _ in 0..100 {
        let count = random.random_range(0..6);
        let chosen = Vec::from_iter(values.choose_multiple(&mut random, count).copied()).join(", ");
        let results = |test: &str| {
            let text = format!(
                "WITH range(100, 120) + [{chosen}] AS list UNWIND [1, 2] AS round UNWIND [{all}] AS value RETURN {test}"
            );
            rows_text(&Memory::default().run(&text).unwrap())
        };
        assert_eq!(
            results("value IN list"),
            results("any(element IN list WHERE element = value)"),
            "{chosen}"
        );
    }
}

/// A statement pauses after a fixed amount of work. Quadratic work on these lists would pause thousands of times.
#[test]
fn testing_and_appending_take_linear_time() {
    let mut memory = Memory::default();
    memory.max_pauses = 40;
    for (text, expected) in [
        (
            "WITH range(1, 30000, 2) AS odd UNWIND range(1, 30000) AS i WITH i WHERE NOT i IN odd RETURN count(*)",
            "15000",
        ),
        (
            "WITH range(1, 30000, 2) AS odd RETURN size([i IN range(1, 30000) WHERE i IN odd])",
            "15000",
        ),
        ("RETURN size(reduce(l = [], i IN range(1, 30000) | l + [i]))", "30000"),
        (
            "RETURN size(reduce(l = [], i IN range(1, 30000) | CASE WHEN i % 2 = 0 THEN l ELSE l + i + i END))",
            "30000",
        ),
    ] {
        let outcome = memory.run(text).unwrap();
        assert_eq!(
            (rows_text(&outcome).as_str(), outcome.is_given_up),
            (expected, false),
            "{text}"
        );
    }
}

#[test]
fn appending_changes_no_other_holder_of_the_list() {
    let text = "WITH [0] AS first RETURN reduce(l = first, i IN [1, 2] | l + [l] + size(l)), first, \
                reduce(l = first, i IN [1, null] | l + i)";
    let expected = "[0, [0], 1, [0, [0], 1], 3], [0], null";
    assert_eq!(rows_text(&Memory::default().run(text).unwrap()), expected);
}

/// A member with the default settings gives a statement twelve times this memory.
#[test]
fn a_hundred_thousand_small_maps_fit_into_twenty_mebibytes() {
    let mut memory = Memory::default();
    memory.memory_bytes = 20 << 20;
    let text = "UNWIND range(1, 100000) AS i WITH collect({a: i, b: -i, since: 2020}) AS all RETURN size(all), all[6]";
    assert_eq!(
        rows_text(&memory.run(text).unwrap()),
        "100000, {a: 7, b: -7, since: 2020}"
    );
}
