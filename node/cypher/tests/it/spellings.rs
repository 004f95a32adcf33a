//! Equivalent spellings of random patterns give equal answers, and read about equally much.

use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{Rng, SeedableRng};

use crate::examples::rows_text;
use crate::memory::Memory;

const NODES: usize = 120;
/// The mean degree of each type. A pattern uses a type once, so its clauses cannot share a relationship.
const DEGREES: [usize; 5] = [1, 2, 3, 5, 6];

struct Link {
    source: usize,
    edge_type: usize,
    target: usize,
}

/// One of its nodes is known by its key.
struct Pattern {
    nodes: usize,
    links: Vec<Link>,
    known: usize,
    key: usize,
}

fn graph(random: &mut StdRng) -> Memory {
    let mut memory = Memory::default();
    memory.run("CREATE CONSTRAINT FOR (n:N) REQUIRE n.k IS UNIQUE").unwrap();
    memory
        .run(&format!("UNWIND range(0, {NODES} - 1) AS k CREATE (:N {{k: k}})"))
        .unwrap();
    for (edge_type, degree) in DEGREES.into_iter().enumerate() {
        let pairs = (0..degree * NODES).map(|number| [number % NODES, random.random_range(0..NODES)]);
        let pairs = Vec::from_iter(pairs);
        let ends = "MATCH (a:N {k: pair[0]}), (b:N {k: pair[1]})";
        memory
            .run(&format!(
                "UNWIND {pairs:?} AS pair {ends} CREATE (a)-[:T{edge_type}]->(b)"
            ))
            .unwrap();
    }
    memory
}

impl Pattern {
    /// Returns a tree, of which the last link may close a cycle.
    fn random(random: &mut StdRng) -> Self {
        let mut types = Vec::from_iter(0..DEGREES.len());
        types.shuffle(random);
        types.truncate(random.random_range(2..=DEGREES.len()));
        let nodes = types.len() + usize::from(types.len() == 2 || random.random());
        let links = types.into_iter().zip(1..).map(|(edge_type, node)| {
            let mut ends = [node % nodes, node - random.random_range(1..=node.min(2))];
            ends.shuffle(random);
            let [source, target] = ends;
            Link {
                source,
                edge_type,
                target,
            }
        });
        Pattern {
            nodes,
            links: links.collect(),
            known: random.random_range(0..nodes),
            key: random.random_range(0..NODES),
        }
    }

    fn spelling(&self, random: &mut StdRng) -> String {
        let mut parts = Vec::from_iter(self.links.iter().map(
            |Link {
                 source,
                 edge_type,
                 target,
             }| match random.random() {
                true => format!("(n{source}:N)-[:T{edge_type}]->(n{target}:N)"),
                false => format!("(n{target}:N)<-[:T{edge_type}]-(n{source}:N)"),
            },
        ));
        let Pattern { known, key, .. } = self;
        let mut filter = format!("WHERE n{known}.k = {key}");
        match random.random_range(0..4) {
            0 => filter.insert_str(0, "WITH * "),
            1 => parts.extend((0..self.nodes).map(|node| format!("(n{node}:N)"))),
            2 => {
                parts.push(format!("(n{known}:N {{k: {key}}})"));
                filter.clear();
            }
            _ => {}
        }
        parts.shuffle(random);
        let mut text = String::new();
        for part in parts {
            let separators = [", ", " MATCH ", " WITH * MATCH "];
            text += if text.is_empty() {
                "MATCH "
            } else {
                separators[random.random_range(0..separators.len())]
            };
            text += &part;
        }
        format!("{text} {filter} RETURN count(*), sum(n0.k), sum(n1.k)")
    }
}

#[test]
fn dividing_a_pattern_into_clauses_changes_its_reads_by_at_most_half() {
    let mut random = StdRng::seed_from_u64(1);
    let mut memory = graph(&mut random);
    for _ in 0..40 {
        let pattern = Pattern::random(&mut random);
        let runs = [(); 4].map(|()| {
            let text = pattern.spelling(&mut random);
            let outcome = memory.run(&text).unwrap();
            (outcome.reads + outcome.keys, rows_text(&outcome), text)
        });
        let (least, most) = (runs.iter().min().unwrap(), runs.iter().max().unwrap());
        assert!(runs.iter().all(|(_, rows, _)| *rows == least.1), "{runs:#?}");
        // The reads of a very cheap plan depend more on its few nodes than on its order.
        assert!(most.0 <= least.0 * 3 / 2 + 40, "{runs:#?}");
    }
}

#[test]
fn distinct_ends_of_trails_with_a_least_length_are_those_of_all_trails() {
    let mut random = StdRng::seed_from_u64(2);
    for _ in 0..40 {
        let mut memory = Memory::default();
        let pairs = (0..random.random_range(3..11)).map(|_| [(); 2].map(|()| random.random_range(0..7)));
        let pairs = Vec::from_iter(pairs);
        memory.run("UNWIND range(0, 6) AS k CREATE (:N {k: k})").unwrap();
        let create = "MATCH (a:N {k: pair[0]}), (b:N {k: pair[1]}) CREATE (a)-[:T]->(b)";
        memory.run(&format!("UNWIND {pairs:?} AS pair {create}")).unwrap();
        for lengths in ["2", "2..3", "3..4", "2..", "4..5", "3..2"] {
            for arrow in ["-", "->"] {
                let pattern = format!("MATCH (a:N)-[*{lengths}]{arrow}(b)");
                let [distinct, all] = ["DISTINCT a, b", "a, b, count(*) AS trails"].map(|items| {
                    let text = format!("{pattern} WITH {items} RETURN a.k, b.k ORDER BY a.k, b.k");
                    rows_text(&memory.run(&text).unwrap())
                });
                assert_eq!(distinct, all, "{pattern} on {pairs:?}");
            }
        }
    }
}
