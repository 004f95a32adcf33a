//! Every algorithm stays within its memory, can be cancelled, and gives the same result on any number of threads.

use std::fmt::Debug;
use std::sync::atomic::Ordering::SeqCst;

use fixedbitset::FixedBitSet;
use kotoba_algorithms::centrality::{Betweenness, Celf, Closeness, Degree, Eigenvector, Hits, PageRank};
use kotoba_algorithms::community::{
    Colouring, Conductance, Cores, CutSearch, LabelPropagation, LocalMoving, Louvain, MaxCut, Modularity, Silhouettes,
    SpeakerListener, StrongComponents, TriangleCount, TriangleList, WeakComponents,
};
use kotoba_algorithms::graph::{Adjacency, Orientation, Selection};
use kotoba_algorithms::paths::{
    BellmanFord, Dijkstra, KSpanningTree, LongestPaths, Order, PrizeTree, SpanningTree, SteinerTree, Traversal, Yen,
};
use kotoba_algorithms::similarity::{Feature, Filters, NeighbourhoodMetric, NodeSimilarity, VectorMetric};
use kotoba_algorithms::{Algorithm, Job};

use crate::support::{Turns, planted, planted_list, random_values, usual, with_job};

/// The formulas leave out the few allocations whose size does not depend on the graph.
const FIXED_BYTES: usize = 2_048;

pub fn peak_bytes(work: impl FnOnce()) -> usize {
    allocation_counter::measure(work).bytes_max as usize
}

pub fn check<A: Algorithm, T: Debug + PartialEq>(graph: &Adjacency, algorithm: A, view: impl Fn(A::Output) -> T) {
    let name = format!("{} on {:?}", std::any::type_name::<A>(), graph.shape());
    let turns = Turns::up_to(usize::MAX);
    let mut output = None;
    let peak = peak_bytes(|| output = algorithm.run(graph, &Job::new(&turns, 1)).ok());
    let formula = algorithm.memory(graph.shape(), 1);
    assert!(
        peak <= formula + FIXED_BYTES,
        "{name} takes {peak} bytes instead of {formula}"
    );
    assert!(
        formula <= 6 * peak + FIXED_BYTES,
        "{name} reserves {formula} bytes for {peak}"
    );
    let on_threads = with_job(3, |job| algorithm.run(graph, job));
    assert!(
        view(output.unwrap()) == view(on_threads),
        "{name} depends on the threads"
    );
    let cut_short = Turns::up_to(turns.taken.load(SeqCst) / 2);
    assert!(
        algorithm.run(graph, &Job::new(&cut_short, 1)).is_err(),
        "{name} ignores its cancellation"
    );
}

fn check_those_without_nodes_in_options(graph: &Adjacency) {
    let page_rank = PageRank {
        damping_factor: 0.85,
        tolerance: 1e-7,
        max_iterations: 5,
        sources: Vec::new(),
        is_article_rank: false,
    };
    check(graph, page_rank, |ranks| ranks.scores);
    let eigenvector = Eigenvector {
        tolerance: 1e-7,
        max_iterations: 5,
        sources: Vec::new(),
    };
    check(graph, eigenvector, |ranks| ranks.scores);
    check(
        graph,
        Degree {
            orientation: Orientation::Undirected,
        },
        |degrees| degrees,
    );
    check(
        graph,
        Betweenness {
            sampling_size: Some(8),
            seed: 1,
        },
        |scores| scores,
    );
    check(graph, Closeness::Harmonic, |scores| scores);
    check(graph, WeakComponents { threshold: Some(1.8) }, |components| components);
    check(graph, StrongComponents, |components| components);
    check(
        graph,
        Modularity {
            communities: &vec![0; graph.node_count()],
        },
        |shares| shares,
    );
    let propagation = LabelPropagation {
        max_iterations: 3,
        seeds: None,
        node_weights: None,
    };
    check(graph, propagation, |result| result.labels);
    check(
        graph,
        Louvain {
            keeps_all_levels: true,
            ..usual::LOUVAIN
        },
        |result| result.levels,
    );
    check(graph, usual::FAST_RP, |embeddings| embeddings);
    let similarity = NodeSimilarity {
        metric: NeighbourhoodMetric::Cosine,
        k: 3,
        is_ascending: false,
        cutoff: 0.01,
        degrees: 1..=usize::MAX,
        filters: Filters::default(),
    };
    check(graph, similarity, |similar| Vec::from_iter(similar.pairs()));
    check(graph, usual::WALKS, |walks| {
        Vec::from_iter(walks.iter().map(<[_]>::to_vec))
    });
    check(graph, usual::NODE2VEC, |learned| learned.embeddings);
    let values = &random_values(2 * graph.node_count());
    check(graph, usual::k_means(values), |clusters| clusters.members);
    let silhouettes = Silhouettes {
        values,
        dimensions: 2,
        clusters: &Vec::from_iter(graph.nodes().map(|node| node % 3)),
    };
    check(graph, silhouettes, |silhouettes| silhouettes);
    let features = [Feature::Vector {
        values,
        dimensions: 2,
        metric: VectorMetric::Euclidean,
    }];
    check(graph, usual::nearest(&features), |nearest| {
        Vec::from_iter(nearest.similar.pairs())
    });
    check(graph, LongestPaths, |paths| paths.tree.reached);
    check(graph, Hits { iterations: 3 }, |scores| scores.hubs);
    let celf = Celf {
        count: 3,
        simulations: 5,
        probability: 0.3,
        seed: 1,
    };
    check(graph, celf, |chosen| chosen);
    check_divisions(graph);
    if graph.shape().is_undirected {
        let prizes = &Vec::from_iter(graph.nodes().map(|node| f64::from(node % 3)));
        check(graph, PrizeTree { prizes }, |branches| branches);
        check(graph, TriangleList { max_degree: usize::MAX }, |mut triangles| {
            with_job(1, |job| triangles.next_batch(job))
        });
        check(graph, usual::LEIDEN, |result| result.levels);
        check(graph, Cores, |cores| cores);
        check(graph, CutSearch, |cuts| cuts.bridges);
        check(graph, TriangleCount { max_degree: usize::MAX }, |counts| counts);
    }
}

fn check_divisions(graph: &Adjacency) {
    check(graph, Colouring, |colours| colours);
    let communities = &Vec::from_iter(graph.nodes().map(|node| node / 2));
    check(graph, Conductance { communities }, |shares| format!("{shares:?}"));
    let moving = LocalMoving {
        max_iterations: 3,
        tolerance: 0.0,
        seeds: None,
    };
    check(graph, moving, |moved| moved.communities);
    let max_cut = MaxCut {
        k: 3,
        attempts: 4,
        max_shaken: 3,
        seed: 1,
    };
    check(graph, max_cut, |cut| cut.parts);
    let listening = SpeakerListener {
        iterations: 5,
        threshold: 0.2,
        seed: 1,
    };
    check(graph, listening, |memberships| {
        Vec::from_iter(memberships.iter().map(<[_]>::to_vec))
    });
}

#[test]
fn every_algorithm_keeps_its_promises() {
    for (orientation, is_weighted) in [(Orientation::Natural, true), (Orientation::Undirected, false)] {
        let graph = &planted(2_400, 9_000, 20, orientation, is_weighted);
        check_those_without_nodes_in_options(graph);
        let source = graph.nodes().max_by_key(|node| graph.degree(*node)).unwrap();
        check(
            graph,
            Dijkstra {
                source,
                targets: &[],
                estimate: None,
            },
            |tree| tree.reached,
        );
        check(
            graph,
            Yen {
                source,
                target: 7,
                k: 3,
            },
            |paths| paths,
        );
        check(
            graph,
            SpanningTree {
                source,
                is_maximum: false,
            },
            |branches| branches.len(),
        );
        check(
            graph,
            BellmanFord {
                source,
                lists_cycles: true,
            },
            |routes| routes.tree.reached,
        );
        let steiner = SteinerTree {
            source,
            targets: &[3, 7, 100, 2_000],
            reroutes: true,
        };
        check(graph, steiner, |branches| branches);
        let spanning = SpanningTree {
            source,
            is_maximum: false,
        };
        check(graph, KSpanningTree { spanning, k: 50 }, |branches| branches);
        let traversal = Traversal {
            order: Order::DepthFirst,
            source,
            targets: &[],
            max_depth: None,
        };
        check(graph, traversal, |nodes| nodes);
    }
}

#[test]
fn a_graph_may_be_empty_or_have_no_relationships() {
    for nodes in [0, 1, 3] {
        check_those_without_nodes_in_options(&planted(nodes, 0, 1, Orientation::Undirected, true));
    }
}

#[test]
fn building_stays_within_its_memory_and_takes_turns() {
    let list = planted_list(20_000, 200_000, 10, Orientation::Undirected);
    let turns = Turns::up_to(usize::MAX);
    let peak = peak_bytes(|| drop(list.build(20_000, &Job::new(&turns, 1))));
    assert!((peak - FIXED_BYTES..=peak).contains(&list.memory(20_000)), "{peak}");
    assert!(turns.taken.load(SeqCst) > 5);
}

#[test]
fn a_selection_equals_the_graph_that_is_built_from_its_relationships() {
    let lists = [3_000, 500].map(|count| planted_list(600, count, 10, Orientation::Undirected));
    let parts = lists
        .each_ref()
        .map(|list| with_job(1, |job| list.build(600, job)).adjacency(Some(0)));
    let selection = Selection {
        node_count: 600,
        parts: &parts,
        nodes: Some(&FixedBitSet::from_iter((0..600).step_by(2))),
    };
    let mut selected = None;
    let peak = peak_bytes(|| selected = Some(with_job(1, |job| selection.build(job))));
    assert!((peak - FIXED_BYTES..=peak).contains(&selection.memory()), "{peak}");

    let mut wanted = planted_list(300, 0, 1, Orientation::Undirected);
    for list in &lists {
        for (pair, weight) in list.pairs.iter().zip(&list.properties[0].values) {
            if pair.iter().all(|node| node % 2 == 0) {
                wanted.pairs.push(pair.map(|node| node / 2));
                wanted.properties[0].values.push(*weight);
            }
        }
    }
    let wanted = with_job(1, |job| wanted.build(300, job)).adjacency(Some(0));
    assert_eq!(format!("{:?}", selected.unwrap()), format!("{wanted:?}"));
}
