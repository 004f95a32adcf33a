//! Random statements on random graphs, against the naive evaluator.
//!
//! Half of the graphs are partly written by the statement's own transaction, so that stored and changed entities meet. Two of three
//! are given indexes on the way.

use std::ops::Range;

use kotoba_conformance::naive::{Graph, INDEXES, random_pair, random_pair_of_cypher_25};
use kotoba_cypher::{Changes, Placement};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

use crate::examples::rows_text;
use crate::local::Locality;
use crate::memory::{Memory, Parameters};

const STATEMENTS_OF_A_GRAPH: usize = 48;
/// On two of five graphs, these statements make the stored records lean.
const LARGE_VALUES: [&str; 2] = [
    "MATCH (n) WHERE n.filler IS NULL SET n.filler = apoc.text.repeat('x', 2000)",
    "MATCH ()-[r]->() WHERE r.filler IS NULL SET r.filler = apoc.text.repeat('x', 2000)",
];

#[test]
fn random_statements_give_what_nested_loops_give() {
    compare_on_graphs(0..50);
}

#[test]
#[ignore = "it takes minutes; `make soak` runs it"]
fn random_statements_give_what_nested_loops_give_on_more_graphs() {
    compare_on_graphs(50..500);
}

fn compare_on_graphs(seeds: Range<u64>) {
    let statements = seeds.clone().count() * STATEMENTS_OF_A_GRAPH;
    let mut with_rows = 0;
    for seed in seeds {
        let (mut random, mut graph, mut memory) = (StdRng::seed_from_u64(seed), Graph::default(), Memory::default());
        (memory.page, memory.slots) = (*[1, 3, usize::MAX].choose(&mut random).unwrap(), 3);
        memory.locality =
            [Locality::Remote, Locality::Mixed, Locality::Local, Locality::Fetched][seed as usize / 3 % 4];
        memory.placement = Placement {
            elsewhere: seed as usize / 9 % 2,
            ..Placement::default()
        };
        let (mut changes, uncommitted) = (Changes::default(), *[0, 5].choose(&mut random).unwrap());
        let run = |memory: &mut Memory, text: &str, changes| {
            let outcome = memory
                .compile(text)
                .and_then(|plan| memory.statement(plan, &Parameters::new(), changes));
            outcome.unwrap_or_else(|error| panic!("seed {seed}: {text}: {error}"))
        };
        for left in (0..14).rev() {
            if seed % 3 > 0 && left == seed % 14 {
                INDEXES.into_iter().for_each(|text| drop(memory.run(text).unwrap()));
            }
            changes = run(&mut memory, &graph.change(&mut random), changes).1;
            for statement in LARGE_VALUES.iter().filter(|_| seed % 5 < 2) {
                changes = run(&mut memory, statement, changes).1;
            }
            if left >= uncommitted {
                memory.commit(std::mem::take(&mut changes));
            }
        }
        for generate in [random_pair, random_pair_of_cypher_25]
            .iter()
            .cycle()
            .take(STATEMENTS_OF_A_GRAPH)
        {
            let (text, expected) = generate(&graph, &mut random);
            for disabled in ["all", ""] {
                memory.rules = kotoba_cypher::Rules::without(disabled).unwrap();
                let outcome;
                (outcome, changes) = run(&mut memory, &text, changes);
                assert_eq!(
                    rows_text(&outcome),
                    expected,
                    "seed {seed}, without {disabled:?}: {text}"
                );
            }
            with_rows += usize::from(!expected.is_empty());
        }
    }
    assert!(with_rows > statements / 3, "{with_rows} of {statements}");
}
