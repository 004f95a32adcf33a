//! Random aggregations over patterns, with all rules and with none. The graphs are large enough for rows to be folded.

use std::collections::BTreeMap;
use std::ops::Range;

use kotoba_cypher::{Changes, Placement, Rules};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::local::Locality;
use crate::memory::{Memory, Parameters};

const NODES: usize = 180;
const STATEMENTS_OF_A_GRAPH: usize = 20;
/// A pattern has about so many matches for each node at most.
const MAX_FAN_OUT: f64 = 60.0;
/// The statement's own transaction makes these changes on every third graph.
const OWN_CHANGES: [&str; 4] = [
    "MATCH (n) WHERE n.id % 7 = 0 SET n:B, n.small = 9 REMOVE n:A",
    "MATCH (n)-[r]->() WHERE n.id % 11 = 0 DELETE r",
    "MATCH (n:B) WHERE n.id % 5 = 0 CREATE (n)-[:T {w: 1}]->(:A {id: -n.id, small: 1})-[:T {w: 2}]->(n)",
    "MATCH (n {id: 3}) DETACH DELETE n",
];

#[test]
fn random_aggregations_give_the_same_without_the_rules() {
    compare_on_graphs(0..12);
}

#[test]
#[ignore = "it takes minutes; `make soak` runs it"]
fn random_aggregations_give_the_same_without_the_rules_on_more_graphs() {
    compare_on_graphs(12..200);
}

/// The graph has hubs, loops and parallel relationships. Its floats add up without rounding.
fn random_graph(random: &mut StdRng) -> Memory {
    let mut memory = Memory::default();
    memory.slots = 3;
    for part in 0..3 {
        let nodes = format!(
            "UNWIND range({part}, {NODES} - 1, 3) AS i
             CREATE (n {{id: i, small: i % 4, number: CASE i % 3 WHEN 0 THEN i / 2.0 WHEN 1 THEN i END,
                         span: duration({{days: i % 5, seconds: i}}), name: 'n' + i % 6}})
             FOREACH (_ IN CASE WHEN i % 5 > 0 THEN [1] END | SET n:A)
             FOREACH (_ IN CASE WHEN i % 2 = 0 THEN [1] END | SET n:B)"
        );
        memory.run(&nodes).unwrap();
    }
    let mut edges = Vec::new();
    while edges.len() < 4 * NODES {
        let source = random.random_range(0..NODES);
        let target = match random.random_range(0..20) {
            0 => source,
            1..8 => random.random_range(0..NODES / 6),
            _ => random.random_range(0..NODES),
        };
        let edge = format!("[{source}, {target}, '{}']", ["T", "U"].choose(random).unwrap());
        edges.extend(vec![edge; if random.random_bool(0.1) { 2 } else { 1 }]);
    }
    let create = format!(
        "MATCH (n) WITH n ORDER BY n.id WITH collect(n) AS nodes UNWIND [{}] AS edge
         WITH nodes[edge[0]] AS a, nodes[edge[1]] AS b, edge CREATE (a)-[:$(edge[2]) {{w: (a.id + b.id) % 3}}]->(b)",
        edges.join(", ")
    );
    memory.run(&create).unwrap();
    if random.random_bool(0.5) {
        memory.run("CREATE INDEX FOR (n:A) ON (n.small)").unwrap();
    }
    memory
}

fn random_statement(random: &mut StdRng) -> String {
    let labels = |random: &mut StdRng| *["", ":A", ":A", ":B", ":A|B", ":!B"].choose(random).unwrap();
    let mut clauses = vec![(
        String::from("MATCH"),
        vec![format!("(n0{})", labels(random))],
        Vec::new(),
    )];
    let (mut nodes, mut edges, mut fan_out) = (1, 0, 1.0);
    for _ in 0..random.random_range(2..=6) {
        let (types, type_count) = *[(":T", 1.0), (":T", 1.0), (":U", 1.0), (":T|U", 2.0), ("", 2.0)]
            .choose(random)
            .unwrap();
        let (left, right, sides) = *[("-", "->", 1.0), ("-", "->", 1.0), ("<-", "-", 1.0), ("-", "-", 2.0)]
            .choose(random)
            .unwrap();
        let from = if random.random_bool(0.6) {
            nodes - 1
        } else {
            random.random_range(0..nodes)
        };
        let degree = 2.5 * type_count * sides;
        let to = if nodes > 2 && random.random_bool(0.15) {
            format!("n{}", random.random_range(0..nodes))
        } else if fan_out * degree <= MAX_FAN_OUT {
            (fan_out, nodes) = (fan_out * degree, nodes + 1);
            format!("n{}{}", nodes - 1, labels(random))
        } else {
            continue;
        };
        match random.random_range(0..8) {
            0 => clauses.push(("MATCH".to_owned(), Vec::new(), Vec::new())),
            1 | 2 => clauses.push(("OPTIONAL MATCH".to_owned(), Vec::new(), Vec::new())),
            _ => {}
        }
        let (_, parts, conditions) = clauses.last_mut().unwrap();
        parts.push(format!("(n{from}){left}[r{edges}{types}]{right}({to})"));
        conditions.extend(match random.random_range(0..12) {
            0 | 1 => Some(format!("n{}.small < 3", nodes - 1)),
            2 => Some(format!("r{edges}.w > 0")),
            3 => Some(format!("n{from}.small <= n{}.small", nodes - 1)),
            4 => Some(format!("n0 <> n{}", nodes - 1)),
            _ => None,
        });
        edges += 1;
    }
    let mut text = String::new();
    for (keyword, parts, conditions) in clauses {
        let filter = if conditions.is_empty() { "" } else { " WHERE " };
        text += &format!("{keyword} {}{filter}{} ", parts.join(", "), conditions.join(" AND "));
    }
    let result = random_result(random, nodes, edges);
    match random.random_range(0..6) {
        0 => format!("UNWIND [1, 2] AS caller CALL () {{ {text}{result} }} RETURN *"),
        1 => format!("MATCH (n0) WHERE n0.id < 40 CALL (n0) {{ {text}{result} }} RETURN n0.id, x"),
        _ => text + &result,
    }
}

fn random_result(random: &mut StdRng, nodes: usize, edges: usize) -> String {
    let [key, node] = [(); 2].map(|()| format!("n{}", random.random_range(0..nodes)));
    let edge = format!("r{}", random.random_range(0..edges));
    let aggregates = [
        "count(*)".to_owned(),
        format!("count({node})"),
        format!("[count({edge}), count(*)]"),
        format!("count(DISTINCT {node})"),
        format!("[sum({node}.number), count({node}.number)]"),
        format!("avg({node}.number)"),
        format!("sum({node}.span)"),
        format!("sum({edge}.w)"),
        format!("[min({node}.name), max({node}.id)]"),
        format!("sum(DISTINCT {node}.small)"),
        format!("sum(COUNT {{ ({node})--() }} + 100 * COUNT {{ ({key})<--() }})"),
        format!("count(CASE WHEN EXISTS {{ ({node})<--() }} THEN 1 END)"),
        format!("sum(size([i IN range(0, {node}.small) WHERE any(j IN [1, {edge}.w] WHERE i = j) | {key}.id]))"),
    ];
    let aggregate = aggregates.choose(random).unwrap();
    match random.random_range(0..7) {
        0 => format!("RETURN DISTINCT {key}.name AS x"),
        1 | 2 => format!("RETURN {key}.small AS key, {aggregate} AS x"),
        3 => format!("RETURN {key}.id AS key, {aggregate} AS x"),
        _ => format!("RETURN {aggregate} AS x"),
    }
}

fn compare_on_graphs(seeds: Range<u64>) {
    let statements = seeds.clone().count() * STATEMENTS_OF_A_GRAPH;
    let mut steps =
        BTreeMap::from(["Fold ", "Count once", "OptionalCount ", "Expand(Intersect)"].map(|step| (step, 0)));
    for seed in seeds {
        let mut random = StdRng::seed_from_u64(seed);
        let mut memory = random_graph(&mut random);
        memory.placement = Placement {
            elsewhere: usize::from(seed % 5 == 4),
            ..Placement::default()
        };
        let mut changes = Changes::default();
        for text in OWN_CHANGES.iter().filter(|_| seed % 3 == 2) {
            let plan = memory.compile(text).unwrap();
            changes = memory.statement(plan, &Parameters::new(), changes).unwrap().1;
        }
        for _ in 0..STATEMENTS_OF_A_GRAPH {
            let text = random_statement(&mut random);
            let mut answers = Vec::new();
            let locality = [Locality::Local, Locality::Mixed, Locality::Fetched, Locality::Remote][seed as usize % 4];
            for (disabled, locality) in [("all", Locality::Local), ("", locality)] {
                (memory.rules, memory.locality) = (Rules::without(disabled).unwrap(), locality);
                let outcome;
                (outcome, changes) = memory
                    .compile(&text)
                    .and_then(|plan| memory.statement(plan, &Parameters::new(), changes))
                    .unwrap_or_else(|error| panic!("seed {seed}: {text}: {error}"));
                let mut rows = Vec::from_iter(outcome.rows.iter().map(|row| format!("{row:?}")));
                rows.sort();
                answers.push(rows);
            }
            let plan = memory.clone().run(&format!("EXPLAIN {text}")).unwrap();
            let plan = plan.description.unwrap().table();
            assert_eq!(answers[1], answers[0], "seed {seed}: {text}\n{plan}");
            for (step, count) in &mut steps {
                *count += usize::from(plan.contains(step));
            }
        }
    }
    assert!(
        steps.values().all(|count| *count > statements / 100),
        "{steps:?} of {statements}"
    );
}

#[test]
fn the_arms_of_a_star_use_no_relationship_twice() {
    let mut memory = random_graph(&mut StdRng::seed_from_u64(1));
    let mut plain = memory.clone();
    plain.rules = Rules::without("all").unwrap();
    let arms = ["-[:T]->()", "-[:T]-()", "-[:T]->(:A)", "<-[:T]-()", "-[:T]->(end)"];
    let mut products = 0;
    for [first, second, third] in arms
        .iter()
        .flat_map(|a| arms.iter().flat_map(move |b| arms.map(|c| [*a, *b, c])))
    {
        for (keyword, result) in [(",", "count(*)"), (" MATCH", "count(*)"), (",", "sum(n.id)")] {
            let pattern = format!("MATCH (n:B){first}, (n){second}{keyword} (n){third}");
            let sum_of_ends = if pattern.contains("end") { ", sum(end.id)" } else { "" };
            let text = format!("{pattern} RETURN {result}{sum_of_ends}");
            let found = memory.run(&format!("PROFILE {text}")).unwrap();
            assert_eq!(found.rows, plain.run(&text).unwrap().rows, "{text}");
            products += usize::from(found.description.unwrap().table().contains("minus 2"));
        }
    }
    assert!(products >= 8, "{products}");
}

#[test]
fn a_hop_is_counted_without_statistics() {
    let mut memory = Memory::default();
    let create = "CREATE (hub) WITH hub UNWIND range(1, 300) AS i CREATE ()-[:T]->(hub)";
    memory.run(create).unwrap();
    let count = "PROFILE MATCH (a)-[:T]->(b)<-[:T]-(c) RETURN count(*)";
    let outcome = memory.run(count).unwrap();
    assert_eq!(crate::examples::rows_text(&outcome), (300 * 299).to_string());
    let plan = outcome.description.unwrap().table();
    assert!(plan.contains("Count once"), "{plan}");
}

#[test]
fn a_fold_that_outgrows_its_memory_passes_its_rows_on() {
    let mut memory = Memory::default();
    let create = "CREATE (hub:Hub) WITH hub UNWIND range(1, 3000) AS i CREATE (n:N {i: i})-[:U]->(hub)
        WITH n UNWIND range(1, 3) AS copy CREATE (n)-[:T]->(:M)";
    memory.run(create).unwrap();
    memory.locality = Locality::Local;
    memory.memory_bytes = 400 << 10;
    memory.rules = Rules::without("join_order").unwrap();
    let text = "PROFILE MATCH (m:M)<-[:T]-(n) MATCH (n)-[:U]->(hub) RETURN count(hub.none), sum(n.i)";
    let outcome = memory.run(text).unwrap();
    let plan = outcome.description.as_ref().unwrap().table();
    let fold = plan.lines().find(|line| line.starts_with("Fold n,")).expect(&plan);
    let rows: usize = fold.split_whitespace().nth_back(2).unwrap().parse().unwrap();
    assert!((3_001..9_000).contains(&rows), "{plan}");
    assert_eq!(crate::examples::rows_text(&outcome), "0, 13504500");
}

#[test]
fn a_count_beyond_the_integers_is_an_error() {
    let mut memory = Memory::default();
    let create = "UNWIND range(1, 20) AS i CREATE (n:N) WITH n UNWIND range(1, 100) AS j CREATE (n)-[:T]->(n)";
    memory.run(create).unwrap();
    let star = |arms| {
        format!(
            "MATCH (n:N) {} RETURN count(*)",
            "WITH n MATCH (n)-[:T]->(:N) ".repeat(arms)
        )
    };
    let count = crate::examples::rows_text(&memory.run(&star(8)).unwrap());
    assert_eq!(count, (20 * 100_i64.pow(8)).to_string());
    let error = memory.run(&star(10)).unwrap_err().to_string();
    assert!(error.contains("more matches than an integer can count"), "{error}");
}

#[test]
fn the_plan_of_nested_choices_does_not_double_with_each_level() {
    let mut memory = Memory::default();
    for statement in [
        "CREATE INDEX FOR (n:A) ON (n.x)",
        "CREATE INDEX FOR (n:B) ON (n.y)",
        "UNWIND range(1, 50) AS i CREATE (:A {x: i % 5})-[:R]->(:B {y: i % 7})",
    ] {
        memory.run(statement).unwrap();
    }
    let nest = |inner: String, level| {
        format!(
            "MATCH (a{level}:A {{x: 1}})-[:R]->(:B {{y: 2}}) OPTIONAL MATCH (a{level})-[:S]->()
             CALL () {{ {inner} }} RETURN count(*) AS c{level}"
        )
    };
    let plan = memory
        .compile(&(0..12).fold("RETURN 1 AS one".to_owned(), nest))
        .unwrap();
    assert!(plan.bytes < 1 << 20, "{}", plan.bytes);
}
