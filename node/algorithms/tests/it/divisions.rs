//! Colourings, cuts, communities and triangles, judged by their definitions on random graphs.

use std::collections::BTreeSet;

use kotoba_algorithms::Node;
use kotoba_algorithms::community::{Colouring, LocalMoving, MaxCut, Modularity, SpeakerListener, TriangleList};
use kotoba_algorithms::graph::Orientation;

use crate::support::{Link, graph_of, planted, random_links, run, with_job};

#[test]
fn neighbours_have_different_colours_in_either_direction() {
    let links = random_links(1, 500, 4_000, 1..2);
    for orientation in [Orientation::Natural, Orientation::Undirected] {
        let colours = run(Colouring, &graph_of(500, &links, orientation));
        for &(source, target, _) in &links {
            assert!(source == target || colours[source as usize] != colours[target as usize]);
        }
        assert!(colours.iter().all(|colour| *colour < 12));
    }
}

fn cut_weight(links: &[Link], part: impl Fn(Node) -> u32) -> f64 {
    let cut = links
        .iter()
        .filter(|(source, target, _)| part(*source) != part(*target));
    cut.map(|(.., weight)| weight).sum()
}

#[test]
fn the_cut_of_a_small_graph_is_nearly_the_heaviest() {
    for (k, nodes) in [(2_u8, 11), (3, 7)] {
        let mut found = 0.0;
        let mut best = 0.0;
        for seed in 0..20 {
            let links = random_links(seed, nodes, 30, -3..10);
            let algorithm = MaxCut {
                k,
                attempts: 8,
                max_shaken: 0,
                seed,
            };
            let cut = run(algorithm, &graph_of(nodes, &links, Orientation::Natural));
            assert_eq!(cut.weight, cut_weight(&links, |node| cut.parts[node as usize]));
            let k = u32::from(k);
            assert!(cut.parts.iter().all(|part| *part < k));
            let of_division = |digits: u32| cut_weight(&links, |node| digits / k.pow(node) % k);
            found += cut.weight;
            best += (0..k.pow(nodes - 1)).map(of_division).fold(0.0, f64::max);
        }
        assert!(found >= 0.99 * best, "{found} instead of {best}");
    }
}

#[test]
fn the_neighbourhood_search_improves_the_cut() {
    let graph = graph_of(300, &random_links(1, 300, 900, 1..10), Orientation::Undirected);
    let [plain, shaken] = [0, 20].map(|max_shaken| {
        let algorithm = MaxCut {
            k: 2,
            attempts: 1,
            max_shaken,
            seed: 1,
        };
        run(algorithm, &graph).weight
    });
    assert!(shaken > 1.01 * plain, "{shaken} after {plain}");
}

#[test]
fn moving_single_nodes_reaches_nearly_the_modularity_of_planted_blocks() {
    let graph = planted(500, 8_000, 10, Orientation::Undirected, true);
    let modularity = |communities: &[Node]| run(Modularity { communities }, &graph).iter().sum::<f64>();
    let within = |max_iterations| LocalMoving {
        max_iterations,
        tolerance: 1e-4,
        seeds: None,
    };
    let moved = run(within(10), &graph);
    assert!((moved.modularity - modularity(&moved.communities)).abs() < 1e-9);
    assert!(moved.modularity > 0.99 * modularity(&Vec::from_iter(graph.nodes().map(|node| node % 10))));
    assert!(moved.sweeps.has_converged && moved.sweeps.count > 1);
    assert!(!run(within(1), &graph).sweeps.has_converged);
}

/// Each of 20 nodes is connected to all nodes of two neighbouring cliques.
#[test]
fn the_nodes_between_cliques_can_belong_to_both() {
    const SIZE: Node = 12;
    const CLIQUES: Node = 20;
    const MEMBERS: Node = SIZE * CLIQUES;
    let mut links = Vec::new();
    for node in 0..MEMBERS {
        let clique = node / SIZE;
        let others = (clique * SIZE..node).chain([clique, (clique + 1) % CLIQUES].map(|between| MEMBERS + between));
        links.extend(others.map(|other| (node, other, 1.0)));
    }
    let algorithm = SpeakerListener {
        iterations: 100,
        threshold: 0.2,
        seed: 1,
    };
    let memberships = run(algorithm, &graph_of(MEMBERS + CLIQUES, &links, Orientation::Undirected));
    let of_nodes = Vec::from_iter(memberships.iter());
    let (of_members, of_others) = of_nodes.split_at(MEMBERS as usize);
    let mut labels = BTreeSet::new();
    for clique in of_members.chunks(SIZE as usize) {
        let is_shared = |label: &&Node| clique.iter().all(|own| own.contains(label));
        labels.insert(clique[0].iter().find(is_shared).unwrap());
    }
    assert!(labels.len() >= 16, "{labels:?}");
    assert!(
        of_others.iter().filter(|own| own.len() == 2).count() >= 8,
        "{of_others:?}"
    );
}

#[test]
fn the_batches_have_each_triangle_once() {
    let graph = graph_of(60, &random_links(1, 60, 1_500, 1..2), Orientation::Undirected);
    for max_degree in [usize::MAX, 55] {
        let later = |node: Node| {
            let is_allowed = |node: &Node| graph.degree(*node) <= max_degree;
            let targets = graph.distinct_targets(node).filter(is_allowed);
            Vec::from_iter(targets.filter(|target| node < *target && is_allowed(&node)))
        };
        let mut expected = Vec::new();
        for first in graph.nodes() {
            for second in later(first) {
                let thirds = later(second)
                    .into_iter()
                    .filter(|third| graph.targets(first).contains(third));
                expected.extend(thirds.map(|third| [first, second, third]));
            }
        }
        let mut triangles = run(TriangleList { max_degree }, &graph);
        let batches = std::iter::repeat_with(|| with_job(1, |job| triangles.next_batch(job)));
        let batches = Vec::from_iter(batches.take_while(|batch| !batch.is_empty()));
        let mut found = batches.concat();
        found.sort_unstable();
        assert!(batches.len() > 1);
        assert_eq!(found, expected);
    }
}
