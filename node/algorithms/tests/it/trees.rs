//! The heuristics for trees, compared with the best trees of small random graphs.

use kotoba_algorithms::Node;
use kotoba_algorithms::graph::{Adjacency, Orientation};
use kotoba_algorithms::paths::{Branch, KSpanningTree, PrizeTree, SpanningTree, SteinerTree};

use crate::support::{Link, chain, graph_of, random_links, run, run_counted};

const NODES: Node = 9;

/// A set of nodes has one bit for each.
type Set = u32;

/// Returns each connected set of nodes with the weight of its lightest tree.
fn lightest_trees(links: &[Link]) -> Vec<(Set, f64)> {
    let mut weights = vec![f64::INFINITY; 1 << NODES];
    (0..NODES).for_each(|node| weights[1 << node] = 0.0);
    for set in 1..weights.len() {
        for &(left, right, weight) in links {
            if (set >> left & 1) != (set >> right & 1) {
                let larger = set | 1 << left | 1 << right;
                weights[larger] = weights[larger].min(weights[set] + weight);
            }
        }
    }
    (0..).zip(weights).filter(|(_, weight)| weight.is_finite()).collect()
}

fn least(weights: impl Iterator<Item = f64>) -> f64 {
    weights.fold(f64::INFINITY, f64::min)
}

/// Checks that the branches are relationships of the graph and form one tree. Returns its nodes and its weight.
fn checked(graph: &Adjacency, branches: &[Option<Branch>]) -> (Vec<Node>, f64) {
    let nodes = Vec::from_iter(graph.nodes().filter(|node| branches[*node as usize].is_some()));
    let branch = |node: Node| branches[node as usize].unwrap();
    let root = |node: Node| nodes.iter().fold(node, |node, _| branch(node).parent);
    for &node in &nodes {
        assert_eq!(root(node), root(nodes[0]));
        let Branch { parent, weight } = branch(node);
        let is_branch = |position| graph.target(position) == node && graph.weight(position) == weight;
        assert!((parent, weight) == (node, 0.0) || graph.positions(parent).any(is_branch));
    }
    assert_eq!(branch(root(nodes[0])).parent, root(nodes[0]));
    let weight = nodes.iter().map(|node| branch(*node).weight).sum();
    (nodes, weight)
}

fn small_graphs() -> impl Iterator<Item = (Adjacency, Vec<(Set, f64)>)> {
    (0..100).map(|seed| {
        let mut links = random_links(seed, NODES, 14, 1..20);
        links.extend(chain(NODES).into_iter().map(|(left, right, _)| (left, right, 25.0)));
        (graph_of(NODES, &links, Orientation::Undirected), lightest_trees(&links))
    })
}

fn steiner_tree(targets: &[Node], reroutes: bool) -> SteinerTree<'_> {
    SteinerTree {
        source: 0,
        targets,
        reroutes,
    }
}

#[test]
fn a_steiner_tree_is_nearly_the_lightest() {
    const TERMINALS: Set = 0b1_0101_0101;
    let mut found = 0.0;
    let mut best = 0.0;
    for (graph, trees) in small_graphs() {
        let (nodes, weight) = checked(&graph, &run(steiner_tree(&[2, 4, 6, 8], false), &graph));
        assert_eq!(nodes.iter().filter(|node| TERMINALS >> *node & 1 == 1).count(), 5);
        let with_terminals = trees.iter().filter(|(set, _)| set & TERMINALS == TERMINALS);
        found += weight;
        best += least(with_terminals.map(|(_, weight)| *weight));
    }
    assert!(found <= 1.02 * best, "{found} instead of {best}");
}

#[test]
fn rerouting_keeps_the_targets_and_never_adds_weight() {
    let targets = Vec::from_iter((3..90).step_by(3));
    for orientation in [Orientation::Natural, Orientation::Undirected] {
        let mut saved = 0.0;
        for seed in 0..30 {
            let graph = graph_of(90, &random_links(seed, 90, 300, 0..20), orientation);
            let [plain, rerouted] = [false, true].map(|reroutes| run(steiner_tree(&targets, reroutes), &graph));
            for target in &targets {
                assert_eq!(plain[*target as usize].is_some(), rerouted[*target as usize].is_some());
            }
            let (nodes, weight) = checked(&graph, &rerouted);
            let is_parent = |node: &Node| rerouted.iter().flatten().any(|branch| branch.parent == *node);
            assert!(nodes.iter().all(|node| is_parent(node) || targets.contains(node)));
            let saving = checked(&graph, &plain).1 - weight;
            assert!(saving >= 0.0, "seed {seed}");
            saved += saving;
        }
        assert!(saved > 0.0);
    }
}

#[test]
fn a_tree_of_k_nodes_has_the_source_and_is_nearly_the_lightest() {
    let mut found = 0.0;
    let mut best = 0.0;
    for (k, (graph, trees)) in (1..=NODES).cycle().zip(small_graphs()) {
        let algorithm = KSpanningTree {
            spanning: SpanningTree {
                source: 0,
                is_maximum: false,
            },
            k: k as usize,
        };
        let (nodes, weight) = checked(&graph, &run(algorithm, &graph));
        assert!(nodes.len() == k as usize && nodes[0] == 0);
        let allowed = trees.iter().filter(|(set, _)| set & 1 == 1 && set.count_ones() == k);
        found += weight;
        best += least(allowed.map(|(_, weight)| *weight));
    }
    assert!(found <= 1.03 * best, "{found} instead of {best}");
}

/// The cost of a tree is its weight and the prizes that it misses. The method promises at most twice the least cost.
#[test]
fn a_prize_collecting_tree_is_nearly_the_best() {
    let prizes = &[0.0, 14.0, 3.0, 0.0, 21.0, 8.0, 17.0, 1.0, 11.0];
    let missed = |set: Set| -> f64 {
        (0..)
            .zip(prizes)
            .filter(|(node, _)| set >> node & 1 == 0)
            .map(|(_, prize)| prize)
            .sum()
    };
    let mut found = 0.0;
    let mut best = 0.0;
    for (graph, trees) in small_graphs() {
        let (nodes, weight) = checked(&graph, &run(PrizeTree { prizes }, &graph));
        let cost = weight + missed(nodes.iter().map(|node| 1 << node).sum());
        let least_cost = least(trees.iter().map(|(set, weight)| weight + missed(*set)));
        assert!(cost <= 2.0 * least_cost);
        found += cost;
        best += least_cost;
    }
    assert!(found <= 1.02 * best, "{found} instead of {best}");
}

/// If no cluster ever stops growing, the moats join the nodes in the order of Kruskal's algorithm.
#[test]
fn with_great_prizes_the_tree_is_a_minimum_spanning_tree() {
    let graph = graph_of(300, &random_links(1, 300, 3_000, 1..1_000), Orientation::Undirected);
    let spanning = SpanningTree {
        source: 0,
        is_maximum: false,
    };
    let prizes = &[1e6; 300];
    assert_eq!(
        checked(&graph, &run(PrizeTree { prizes }, &graph)),
        checked(&graph, &run(spanning, &graph))
    );
}

#[test]
fn the_trees_of_a_long_path_take_nearly_linear_work() {
    const LENGTH: Node = 100_000;
    let graph = graph_of(LENGTH, &chain(LENGTH), Orientation::Undirected);
    let targets = Vec::from_iter((9..LENGTH).step_by(10));
    let prizes = &Vec::from_iter(graph.nodes().map(|node| if node % 3 == 0 { 3.5 } else { 0.0 }));
    for (branches, turns) in [
        run_counted(steiner_tree(&targets, true), &graph),
        run_counted(PrizeTree { prizes }, &graph),
    ] {
        assert!(branches.iter().all(Option::is_some));
        assert!(turns < 100, "{turns} turns");
    }
}
