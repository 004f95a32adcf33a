//! The properties of samples, random graphs and collapsed paths.

use std::collections::BTreeSet;

use kotoba_algorithms::graph::{Adjacency, DegreeDistribution, Orientation, PathCollapse, RandomGraph, Sampling};
use kotoba_algorithms::{Cancelled, Job, Node};

use crate::promises::{check, peak_bytes};
use crate::support::{Turns, planted, planted_list, run, with_job};

const SAMPLING: Sampling = Sampling {
    ratio: 0.15,
    restart_probability: 0.1,
    starts: &[],
    strata: &[],
    avoids_common_neighbours: false,
    seed: 1,
};

const RANDOM_GRAPH: RandomGraph = RandomGraph {
    nodes: 5_000,
    average_degree: 8,
    distribution: DegreeDistribution::Uniform,
    allows_loops: false,
    seed: 1,
};

/// Each relationship is a source, a target and a weight.
fn graph_of(nodes: usize, orientation: Orientation, relationships: &[(Node, Node, f64)]) -> Adjacency {
    let mut list = planted_list(1, 0, 1, orientation);
    for (source, target, weight) in relationships {
        list.pairs.push([*source, *target]);
        list.properties[0].values.push(*weight);
    }
    with_job(1, |job| list.build(nodes, job)).adjacency(Some(0))
}

/// Returns how many of a thousand samples with different seeds contain a node.
fn samples_with(node: usize, sampling: Sampling, graph: &Adjacency) -> usize {
    let contains = |seed: &u64| {
        run(
            Sampling {
                seed: *seed,
                ..sampling
            },
            graph,
        )
        .nodes
        .contains(node)
    };
    (0..1_000).filter(contains).count()
}

#[test]
fn sampling_keeps_the_promises_of_an_algorithm() {
    let strata = &Vec::from_iter((0..2_400).map(|node| node % 7));
    for (orientation, is_weighted) in [(Orientation::Natural, true), (Orientation::Undirected, false)] {
        let graph = &planted(2_400, 9_000, 20, orientation, is_weighted);
        check(graph, SAMPLING, |sample| sample);
        let with_all_options = Sampling {
            ratio: 0.9,
            starts: &[1, 2, 3],
            strata,
            avoids_common_neighbours: true,
            ..SAMPLING
        };
        check(graph, with_all_options, |sample| sample);
    }
}

#[test]
fn a_sample_has_its_size_on_any_graph() {
    let only_loops = [(0, 0, 1.0), (1, 1, 1.0), (1, 1, 1.0)];
    let odd_weights = [(0, 1, 0.0), (1, 2, f64::NAN), (2, 3, f64::INFINITY), (3, 0, -1.0)];
    let cycle = [(0, 1, 1.0), (1, 2, 1.0), (2, 0, 1.0)];
    for relationships in [&[][..], &only_loops, &odd_weights, &cycle] {
        let graph = &graph_of(10, Orientation::Natural, relationships);
        for (ratio, size) in [(0.01, 0), (0.24, 2), (0.25, 3), (1.0, 10)] {
            for restart_probability in [1e-300, 0.999] {
                let sampling = Sampling {
                    ratio,
                    restart_probability,
                    avoids_common_neighbours: true,
                    ..SAMPLING
                };
                assert_eq!(run(sampling, graph).nodes.count_ones(..), size);
            }
        }
    }
}

#[test]
fn a_sample_stays_near_its_start_while_that_leads_to_new_nodes() {
    let graph = &planted(2_000, 20_000, 10, Orientation::Undirected, false);
    let sampling = Sampling {
        ratio: 0.05,
        restart_probability: 0.5,
        starts: &[3],
        ..SAMPLING
    };
    let sample = run(sampling, graph);
    assert_eq!(sample.start_count, 1);
    let has_neighbour = |node: usize| {
        let mut neighbours = graph.targets(node as Node).iter();
        neighbours.any(|other| sample.nodes.contains(*other as usize))
    };
    assert!(sample.nodes.contains(3) && sample.nodes.ones().all(has_neighbour));
    let in_block = sample.nodes.ones().filter(|node| node % 10 == 3).count();
    assert!(in_block > 50, "{in_block} of 100 nodes are in the block of the start");
    assert_ne!(run(Sampling { seed: 2, ..sampling }, graph), sample);
}

#[test]
fn each_stratum_keeps_its_share() {
    let graph = &planted(2_000, 20_000, 10, Orientation::Undirected, false);
    let strata = &Vec::from_iter(graph.nodes().map(|node| (node % 10).min(2)));
    let mut sizes = [0; 3];
    for node in run(Sampling { strata, ..SAMPLING }, graph).nodes.ones() {
        sizes[strata[node] as usize] += 1;
    }
    assert_eq!(sizes, [30, 30, 240]);
}

#[test]
fn a_step_follows_the_weights() {
    let graph = &graph_of(4, Orientation::Natural, &[(0, 1, 1.0), (0, 2, 3.0), (0, 3, 0.0)]);
    let one_step = Sampling {
        ratio: 0.5,
        starts: &[0],
        ..SAMPLING
    };
    assert!((700..800).contains(&samples_with(2, one_step, graph)));
    assert_eq!(samples_with(3, one_step, graph), 0);
}

/// Node 0 is in a clique of five, and has a bridge to node 5. A step within the clique is accepted with the chance 1 - 3/4.
#[test]
fn avoiding_common_neighbours_makes_a_bridge_as_likely_as_the_paper_says() {
    let clique = (0..5).flat_map(|target| (0..target).map(move |source| (source, target, 1.0)));
    let graph = &graph_of(6, Orientation::Undirected, &Vec::from_iter(clique.chain([(0, 5, 1.0)])));
    let mut one_step = Sampling {
        ratio: 2.0 / 6.0,
        starts: &[0],
        ..SAMPLING
    };
    assert!((150..250).contains(&samples_with(5, one_step, graph)));
    one_step.avoids_common_neighbours = true;
    assert!((450..550).contains(&samples_with(5, one_step, graph)));
}

/// Returns the sorted outgoing and incoming degrees.
fn degrees_of(distribution: DegreeDistribution) -> [Vec<usize>; 2] {
    let graph = RandomGraph {
        distribution,
        ..RANDOM_GRAPH
    };
    let mut degrees = [0; 2].map(|_| vec![0; graph.nodes as usize]);
    for ([source, target], share) in graph.relationships() {
        assert!(source != target && (0.0..1.0).contains(&share));
        degrees[0][source as usize] += 1;
        degrees[1][target as usize] += 1;
    }
    degrees.iter_mut().for_each(|degrees| degrees.sort_unstable());
    degrees
}

#[test]
fn the_degrees_of_a_random_graph_have_their_distribution() {
    // These are the median, and the values at one standard deviation of a normal distribution.
    let quantiles = |degrees: &[usize]| [793, 2_500, 4_207].map(|position| degrees[position]);
    let [outgoing, incoming] = degrees_of(DegreeDistribution::Uniform);
    assert_eq!(outgoing, [8; 5_000]);
    assert_eq!(quantiles(&incoming), [5, 8, 11]);

    let [outgoing, _] = degrees_of(DegreeDistribution::Normal);
    assert_eq!(quantiles(&outgoing), [4, 8, 12]);

    let [outgoing, incoming] = degrees_of(DegreeDistribution::PowerLaw);
    assert_eq!(quantiles(&incoming), [4, 8, 12]);
    let at_least = |degree| outgoing.iter().filter(|own| **own >= degree).count();
    let counts = [20, 200].map(at_least);
    assert!((8 * counts[1]..13 * counts[1]).contains(&counts[0]), "{counts:?}");
}

#[test]
fn a_random_graph_depends_only_on_its_options() {
    let pairs = |graph: RandomGraph| Vec::from_iter(graph.relationships().map(|(pair, _)| pair));
    assert!(pairs(RANDOM_GRAPH) == pairs(RANDOM_GRAPH));
    assert!(
        pairs(RANDOM_GRAPH)
            != pairs(RandomGraph {
                seed: 2,
                ..RANDOM_GRAPH
            })
    );
    for distribution in [DegreeDistribution::Uniform, DegreeDistribution::PowerLaw] {
        for (allows_loops, distinct) in [(false, 2), (true, 4)] {
            let graph = RandomGraph {
                nodes: 2,
                average_degree: 100,
                distribution,
                allows_loops,
                seed: 1,
            };
            assert_eq!(BTreeSet::from_iter(pairs(graph)).len(), distinct);
        }
    }
}

#[test]
fn collapsing_finds_the_nodes_at_the_last_step_within_its_memory_and_in_turns() {
    let first = &planted(2_400, 30_000, 20, Orientation::Natural, false);
    let second = &planted(2_400, 9_000, 3, Orientation::Undirected, false);
    let collapse = PathCollapse {
        node_count: 2_400,
        templates: &[vec![first, second]],
        nodes: None,
        allows_loops: false,
    };
    let mut wanted = Vec::new();
    for source in first.nodes() {
        let middles = first.distinct_targets(source).filter(|middle| *middle != source);
        let ends = BTreeSet::from_iter(middles.flat_map(|middle| second.targets(middle)));
        let is_new = |end: &&Node| **end != source && !first.targets(source).contains(end);
        wanted.extend(ends.into_iter().filter(is_new).map(|end| [source, *end]));
    }
    let mut found = Vec::with_capacity(wanted.len());
    let note = |pair| {
        found.push(pair);
        Ok(())
    };
    let peak = peak_bytes(|| with_job(1, |job| collapse.run(job, note)));
    assert!(peak.abs_diff(collapse.memory()) < 64, "{peak}");
    found.sort_unstable();
    assert!(found == wanted);
    let cancelled = collapse.run(&Job::new(&Turns::up_to(2), 1), |_| Ok(()));
    assert_eq!(cancelled, Err(Cancelled));
}
