//! The choice of influential nodes, compared with a plain greedy choice and with exact spreads.

use std::collections::BTreeSet;

use kotoba_algorithms::Node;
use kotoba_algorithms::centrality::Celf;
use kotoba_algorithms::graph::Orientation;

use crate::support::{Link, graph_of, planted, random_links, run, run_counted};

fn reach(links: &[Link], seeds: &[Node]) -> f64 {
    let mut reached = BTreeSet::from_iter(seeds.iter().copied());
    while let Some(link) = links
        .iter()
        .find(|link| reached.contains(&link.0) && !reached.contains(&link.1))
    {
        reached.insert(link.1);
    }
    reached.len() as f64
}

#[test]
fn if_every_relationship_is_live_each_chosen_node_adds_the_most() {
    for seed in 0..20 {
        let links = random_links(seed, 30, 45, 1..2);
        let algorithm = Celf {
            count: 8,
            simulations: 2,
            probability: 1.0,
            seed,
        };
        let mut seeds = Vec::new();
        for (chosen, spread) in run(algorithm, &graph_of(30, &links, Orientation::Natural)) {
            let before = reach(&links, &seeds);
            let gain = |node| reach(&links, &[seeds.as_slice(), &[node]].concat()) - before;
            assert_eq!(spread, gain(chosen));
            assert_eq!(spread, (0..30).map(gain).fold(0.0, f64::max));
            assert!(!seeds.contains(&chosen));
            seeds.push(chosen);
        }
        assert_eq!(seeds.len(), 8);
    }
}

#[test]
fn the_spread_is_near_the_average_of_all_outcomes() {
    const LINKS: usize = 10;
    const PROBABILITY: f64 = 0.3;
    let links = random_links(3, 6, LINKS, 1..2);
    let algorithm = Celf {
        count: 2,
        simulations: 5_000,
        probability: PROBABILITY,
        seed: 1,
    };
    let (seeds, spreads): (Vec<_>, Vec<_>) = run(algorithm, &graph_of(6, &links, Orientation::Natural))
        .into_iter()
        .unzip();
    let share_of = |outcome: u32| {
        let live = Vec::from_iter(
            (0..LINKS)
                .filter(|link| outcome >> link & 1 == 1)
                .map(|link| links[link]),
        );
        let chance = PROBABILITY.powi(live.len() as i32) * (1.0 - PROBABILITY).powi((LINKS - live.len()) as i32);
        chance * reach(&live, &seeds)
    };
    let exact: f64 = (0..1 << LINKS).map(share_of).sum();
    let estimated: f64 = spreads.iter().sum();
    assert!((estimated - exact).abs() < 0.05, "{estimated} instead of {exact}");
}

/// A search from each node in each simulation would take about 20,000 turns.
#[test]
fn a_cascade_that_reaches_most_nodes_is_not_simulated_from_each_of_them() {
    let graph = planted(10_000, 80_000, 1, Orientation::Undirected, false);
    let algorithm = Celf {
        count: 3,
        simulations: 20,
        probability: 0.1,
        seed: 1,
    };
    let (chosen, turns) = run_counted(algorithm, &graph);
    assert!(chosen[0].1 > 5_000.0, "{chosen:?}");
    assert!(turns < 500, "{turns} turns");
}
