//! Random statements over Bolt against the naive evaluator.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use kotoba_conformance::naive::{Graph, INDEXES, random_pair, random_pair_of_cypher_25};
use rand::SeedableRng;
use rand::rngs::StdRng;

use crate::bolt::Bolt;
use crate::wait::PATIENCE;

/// As a driver does, it repeats what has certainly applied nothing.
pub fn query(bolt: &mut Bolt, text: &str) -> String {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let answer = bolt.query(text);
        if !["Outdated", "DatabaseUnavailable"].contains(&answer.as_str()) || Instant::now() > deadline {
            return answer;
        }
    }
}

/// Creates the indexes, checks them, and drops them again.
pub fn cycle_indexes(bolt: &mut Bolt) {
    for text in INDEXES {
        assert_eq!(query(bolt, text), "");
    }
    assert_eq!(query(bolt, "CALL db.awaitIndexes()"), "");
    assert_eq!(
        query(bolt, "CALL kotoba.checkIndexes() YIELD missing, surplus"),
        "0, 0; 0, 0"
    );
    for text in ["DROP INDEX a", "DROP CONSTRAINT b"] {
        assert_eq!(query(bolt, text), "");
    }
}

/// Counts its pairs of graph and statement. It ends behind the graph during which it is told to.
pub fn compare(mut bolt: Bolt, pairs: &AtomicUsize, has_ended: impl Fn() -> bool) {
    for seed in 0.. {
        let (mut random, mut graph) = (StdRng::seed_from_u64(seed), Graph::default());
        assert_eq!(query(&mut bolt, "MATCH (n) DETACH DELETE n"), "");
        for step in 0..14 {
            assert_eq!(query(&mut bolt, &graph.change(&mut random)), "", "seed {seed}");
            for _ in 0..step / 2 {
                let generate = if rand::Rng::random_bool(&mut random, 0.3) {
                    random_pair_of_cypher_25
                } else {
                    random_pair
                };
                let (text, expected) = generate(&graph, &mut random);
                assert_eq!(query(&mut bolt, &text), expected, "seed {seed}: {text}");
                pairs.fetch_add(1, Ordering::Relaxed);
            }
        }
        if has_ended() {
            return;
        }
    }
}
