//! The searches that allow negative weights, compared with exhaustive ones on small random graphs.

use std::collections::BTreeSet;

use kotoba_algorithms::Node;
use kotoba_algorithms::graph::{Adjacency, Orientation};
use kotoba_algorithms::paths::{BellmanFord, LongestPaths, Path};

use crate::support::{Link, chain, graph_of, random_links, run, run_counted};

const NODES: Node = 9;
const FROM_THE_FIRST: BellmanFord = BellmanFord {
    source: 0,
    lists_cycles: true,
};

/// Returns the least cost of a walk to each node that has at most so many steps, from nodes that begin with the cost 0.
fn least_costs(links: &[Link], is_source: impl Fn(Node) -> bool, steps: Node) -> Vec<f64> {
    let mut costs = Vec::from_iter((0..NODES).map(|node| if is_source(node) { 0.0 } else { f64::INFINITY }));
    for _ in 0..steps {
        let before = costs.clone();
        for &(source, target, weight) in links {
            costs[target as usize] = costs[target as usize].min(before[source as usize] + weight);
        }
    }
    costs
}

fn assert_is_path(graph: &Adjacency, path: &Path) {
    assert_eq!(path.costs[0], 0.0);
    for (step, position) in path.relationships.iter().enumerate() {
        assert!(graph.positions(path.nodes[step]).contains(position));
        assert_eq!(graph.target(*position), path.nodes[step + 1]);
        assert_eq!(path.costs[step] + graph.weight(*position), path.costs[step + 1]);
    }
}

#[test]
fn bellman_ford_finds_the_cheapest_paths_or_else_negative_cycles() {
    let mut cycle_counts = BTreeSet::new();
    for seed in 0..400 {
        let links = random_links(seed, NODES, 20, -4..10);
        let graph = graph_of(NODES, &links, Orientation::Natural);
        let [costs, later_costs] = [NODES - 1, NODES].map(|steps| least_costs(&links, |node| node == 0, steps));
        let routes = run(FROM_THE_FIRST, &graph);
        assert_eq!(routes.has_negative_cycle(), costs != later_costs, "seed {seed}");
        cycle_counts.insert(routes.negative_cycles(&graph).count());
        let mut on_cycles = BTreeSet::new();
        for cycle in routes.negative_cycles(&graph) {
            assert_is_path(&graph, &cycle);
            assert!(cycle.total_cost() < 0.0 && cycle.nodes.first() == cycle.nodes.last());
            assert!(cycle.nodes[1..].iter().all(|node| on_cycles.insert(*node)));
        }
        for (node, cost) in graph.nodes().zip(costs) {
            let path = routes.tree.path_to(node).inspect(|path| assert_is_path(&graph, path));
            let expected = (cost.is_finite() && on_cycles.is_empty()).then_some(cost);
            assert_eq!(path.map(|path| path.total_cost()), expected, "seed {seed}");
        }
    }
    assert!(cycle_counts.is_superset(&[0, 1, 2].into()));
}

#[test]
fn a_negative_cycle_before_a_long_path_is_found_without_a_pass_for_each_node() {
    let mut links = chain(100_000);
    links.push((1, 0, -2.0));
    let graph = graph_of(100_000, &links, Orientation::Natural);
    let algorithm = BellmanFord {
        lists_cycles: false,
        ..FROM_THE_FIRST
    };
    let (routes, turns) = run_counted(algorithm, &graph);
    let cycles = Vec::from_iter(routes.negative_cycles(&graph).map(|cycle| cycle.nodes));
    assert_eq!(cycles, [[0, 1, 0]]);
    assert!(turns < 10, "{turns} turns");
}

#[test]
fn the_longest_paths_reach_the_nodes_behind_no_cycle_in_topological_order() {
    for seed in 0..200 {
        let links = random_links(seed, NODES, 9, -4..10);
        let graph = graph_of(NODES, &links, Orientation::Natural);
        let weighted = |weight: fn(f64) -> f64| {
            Vec::from_iter(links.iter().map(|&(source, target, own)| (source, target, weight(own))))
        };
        let depths = least_costs(&weighted(|_| -1.0), |_| true, NODES);
        let is_source = |node| links.iter().all(|(_, target, _)| *target != node);
        let costs = least_costs(&weighted(|weight| -weight), is_source, NODES);
        let found = run(LongestPaths, &graph);
        for node in graph.nodes() {
            let is_behind_cycle = depths[node as usize] == -f64::from(NODES);
            let path = found.tree.path_to(node);
            assert_eq!(path.is_none(), is_behind_cycle, "seed {seed}");
            if let Some(path) = path {
                assert_is_path(&graph, &path);
                assert_eq!(path.total_cost(), -costs[node as usize], "seed {seed}");
                assert!(is_source(path.nodes[0]) && path.nodes[0] == found.sources[node as usize]);
            }
        }
        let position = |node| found.tree.reached.iter().position(|other| *other == node);
        for &(source, target, _) in links.iter().filter(|(_, target, _)| position(*target).is_some()) {
            assert!(position(source).unwrap() < position(target).unwrap());
        }
    }
}
