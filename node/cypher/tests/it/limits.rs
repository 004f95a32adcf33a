//! Texts and statements that are meant to take all memory, all stack or all time.

use kotoba_cypher::{ErrorKind, compile};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::examples::rows_text;
use crate::memory::Memory;

fn small() -> Memory {
    let mut memory = Memory::default();
    memory.memory_bytes = 4 << 20;
    memory
}

/// On the stack of a test, which is that of a member's threads, and with the large frames of a debug build.
#[test]
fn whatever_nests_runs_up_to_its_limit_and_is_refused_beyond() {
    let mut memory = Memory::default();
    memory.run("CREATE (a)-[:T]->(a)").unwrap();
    for [start, open, core, close] in [
        ["RETURN ", "(", "1", ")"],
        ["RETURN ", "[", "1", "]"],
        ["RETURN ", "NOT ", "true", ""],
        ["RETURN ", "abs(", "1", ")"],
        ["RETURN ", "", "null", ".a"],
        ["RETURN ", "", "null", " IS NULL"],
        ["RETURN ", "CASE WHEN true THEN ", "1", " END"],
        ["RETURN ", "[x IN [1] | ", "1", "][0]"],
        ["RETURN ", "EXISTS { MATCH (a)-[*]->() WHERE ", "true", " }"],
        [
            "RETURN ",
            "COUNT { OPTIONAL MATCH () RETURN 1 ORDER BY 1 LIMIT ",
            "1",
            " }",
        ],
        ["RETURN ", "size([(a)-[* {x: ", "1", "}]->() | 1])"],
        ["", "CALL { ", "RETURN 1 AS x", " } RETURN x"],
        ["", "FOREACH (x IN [1] | ", "MERGE ()", ")"],
    ] {
        let text = |depth: usize| format!("{start}{}{core}{}", open.repeat(depth), close.repeat(depth));
        let deepest = (1..200)
            .take_while(|depth| compile(&text(*depth), &memory.procedures).is_ok())
            .last()
            .unwrap();
        assert!((8..100).contains(&deepest), "{open}{close}: {deepest}");
        memory.max_pauses = 20;
        let outcome = memory.run(&text(deepest)).map_err(|error| error.to_string());
        assert!(
            outcome
                .as_ref()
                .err()
                .is_none_or(|error| error.contains("nest at most")),
            "{outcome:?}"
        );
        assert!(
            memory
                .run(&text(5_000))
                .unwrap_err()
                .to_string()
                .contains("StatementToo")
        );
    }
}

#[test]
fn long_chains_take_no_stack() {
    let mut memory = Memory::default();
    for (text, expected) in [
        (format!("RETURN 0{}", " + 1".repeat(20_000)), "20000"),
        (format!("RETURN false{} AS x", " OR 1 = 2".repeat(20_000)), "false"),
        (
            format!("WITH 0 AS x {} RETURN x", "WITH x + 1 AS x ".repeat(3_000)),
            "3000",
        ),
        (format!("{} RETURN 1", "CREATE (:A) ".repeat(3_000)), "1"),
    ] {
        assert_eq!(rows_text(&memory.run(&text).unwrap()), expected);
    }
    assert!(
        memory
            .run(&format!("RETURN [{}1]", "1,".repeat(200_000)))
            .unwrap_err()
            .to_string()
            .contains("StatementTooLong")
    );
    assert!(
        memory
            .run(&format!("MATCH (){} RETURN 1", "--()".repeat(5_000)))
            .unwrap_err()
            .to_string()
            .contains("StatementTooLong")
    );
}

#[test]
fn what_would_take_too_much_memory_is_refused() {
    for text in [
        "RETURN range(1, 9223372036854775807)",
        "UNWIND range(1, 100000000) AS i RETURN collect(i)",
        "UNWIND range(1, 100000000) AS i RETURN i ORDER BY -i",
        "UNWIND range(1, 100000000) AS i RETURN i, count(*)",
        "UNWIND range(1, 100000000) AS i WITH DISTINCT i RETURN count(*)",
        "UNWIND range(1, 100000000) AS i CREATE ()",
        "UNWIND range(1, 100) AS i RETURN range(i, 100000)",
        "RETURN reduce(s = 'x', i IN range(1, 60) | s + s)",
        "RETURN reduce(l = [1], i IN range(1, 60) | [l, l])",
        "WITH reduce(s = 'x', i IN range(1, 16) | s + s) AS s RETURN replace(s, 'x', s)",
        "WITH reduce(s = 'x', i IN range(1, 16) | s + s) AS s CREATE (n {s: s}) RETURN [i IN range(1, 1000) | n]",
    ] {
        assert_eq!(
            small().run(text).map(drop).map_err(|error| error.kind()),
            Err(ErrorKind::Memory),
            "{text}"
        );
    }
    let deep = small()
        .run("RETURN reduce(l = 1, i IN range(1, 100000) | [l])")
        .unwrap_err();
    assert!(deep.to_string().contains("nest at most"), "{deep}");
}

#[test]
fn what_streams_needs_little_memory() {
    let mut memory = small();
    for _ in 0..4 {
        memory
            .run("WITH reduce(s = 'x', i IN range(1, 15) | s + s) AS s UNWIND range(1, 50) AS i CREATE (:Large {s: s})")
            .unwrap();
    }
    for (text, expected) in [
        (
            "UNWIND range(1, 200000) AS i WITH i ORDER BY -i LIMIT 2 RETURN i",
            "200000; 199999",
        ),
        (
            "UNWIND range(1, 5000) AS i WITH collect(i) AS all UNWIND all AS i WITH all, i ORDER BY i RETURN count(*)",
            "5000",
        ),
        ("MATCH (n:Large) RETURN sum(size(n.s))", "6553600"),
    ] {
        assert_eq!(rows_text(&memory.run(text).unwrap()), expected);
    }
    assert_eq!(memory.run("MATCH (n:Large) RETURN n").unwrap().rows.len(), 200);
}

#[test]
fn a_merge_on_a_small_label_does_not_examine_all_new_nodes() {
    let mut memory = Memory::default();
    memory.max_pauses = 150;
    let text = "CALL () { UNWIND range(1, 10000) AS i CREATE (:Item {k: i}) } UNWIND range(1, 1000) AS i MERGE (:Tag {k: i % 20})";
    assert_eq!(memory.run(text).unwrap().counters.nodes_created, 10_020);
}

#[test]
fn what_would_never_end_pauses() {
    let mut memory = Memory::default();
    memory.run("UNWIND range(1, 9) AS i CREATE (n) WITH collect(n) AS all UNWIND all AS a UNWIND all AS b CREATE (a)-[:T]->(b)").unwrap();
    memory.max_pauses = 10;
    for text in [
        "UNWIND range(1, 9223372036854775807) AS i RETURN count(*)",
        "WITH range(1, 9999) AS l RETURN any(a IN l WHERE any(b IN l WHERE any(c IN l WHERE false)))",
        "MATCH (a)-[*]-(b) RETURN count(*)",
        "MATCH p = shortestPath((a)-[*]-(b)) WHERE length(p) > 99 RETURN p",
        "MATCH (a), (b), (c), (d), (e), (f), (g), (h), (i), (j), (k) RETURN count(*)",
    ] {
        assert!(memory.run(text).unwrap().is_given_up, "{text}");
    }
}

#[test]
fn no_damage_to_a_statement_makes_it_panic() {
    let files = [
        include_str!("examples.txt"),
        include_str!("../../../tests/oracle/cases/syntax.cypher"),
        include_str!("../../../tests/oracle/cases/apoc-values.cypher"),
        include_str!("../../../tests/oracle/cases/apoc-graph.cypher"),
    ];
    let lines = files.into_iter().flat_map(str::lines);
    let texts = lines.filter(|line| !line.is_empty() && !line.starts_with(['#', '/', ':']));
    let texts: Vec<Vec<&str>> = texts
        .map(|line| {
            line.split(" =>")
                .next()
                .unwrap()
                .split_inclusive([' ', '(', ')', '\'', '-'])
                .collect()
        })
        .collect();
    let odd = [
        "null ",
        "9223372036854775807",
        "-9223372036854775808",
        "1e308 ",
        "0.0/0.0",
        "ü",
        "`",
        "\\",
        "[]",
        "{}",
        "0",
    ];
    let (mut random, mut memory, mut ran) = (StdRng::seed_from_u64(1), small(), 0);
    memory.run("CREATE (:S {n: 'a'})-[:T]->(:X)-[:U]->(:G)").unwrap();
    memory.max_pauses = 3;
    for _ in 0..20_000 {
        let mut words = texts.choose(&mut random).unwrap().clone();
        let at = random.random_range(0..words.len());
        match random.random_range(0..4) {
            0 => words.truncate(at),
            1 => words[at] = texts.choose(&mut random).unwrap().choose(&mut random).unwrap(),
            2 => words[at] = odd.choose(&mut random).unwrap(),
            _ => words.insert(at, odd.choose(&mut random).unwrap()),
        }
        // Only members run the commands of the schema.
        if let Some(plan) = memory
            .compile(&words.concat())
            .ok()
            .filter(|plan| plan.command.is_none())
        {
            ran += usize::from(memory.clone().run_with(plan, &Default::default()).is_ok());
        }
    }
    assert!(ran > 500, "{ran}");
}
