//! The randomised algorithms, judged by what they find in data with a known structure.

use std::collections::BTreeSet;

use fixedbitset::FixedBitSet;
use kotoba_algorithms::centrality::Betweenness;
use kotoba_algorithms::community::{KMeans, Louvain, Modularity, Start};
use kotoba_algorithms::embedding::{FastRp, Features, Node2Vec};
use kotoba_algorithms::graph::{Aggregation, Orientation, Property, RelationshipList};
use kotoba_algorithms::paths::{Dijkstra, RandomWalks};
use kotoba_algorithms::similarity::{Feature, Filters, NearestNeighbours, VectorMetric};

use crate::support::{planted, random_values, run, usual, with_job};

#[test]
fn louvain_and_leiden_find_planted_blocks_and_report_the_modularity_of_each_level() {
    for (orientation, usual) in [
        (Orientation::Natural, usual::LOUVAIN),
        (Orientation::Undirected, usual::LEIDEN),
    ] {
        let graph = planted(1_000, 12_000, 10, orientation, true);
        let result = run(
            Louvain {
                keeps_all_levels: true,
                ..usual
            },
            &graph,
        );
        assert_eq!(result.levels.len(), result.modularities.len());
        for (communities, reported) in result.levels.iter().zip(&result.modularities) {
            let modularity: f64 = run(Modularity { communities }, &graph).iter().sum();
            assert!(
                (modularity - reported).abs() < 1e-9,
                "{modularity} is reported as {reported}"
            );
        }
        let found = result.levels.last().unwrap();
        assert_eq!(BTreeSet::from_iter(found).len(), 10);
        assert!((0..1_000).all(|node| found[node] == found[node % 10]));

        let seeds = Vec::from_iter(graph.nodes().map(|node| 500 + node % 10));
        assert_eq!(
            run(
                Louvain {
                    seeds: Some(&seeds),
                    ..usual
                },
                &graph
            )
            .levels,
            [seeds.as_slice()]
        );
    }
}

#[test]
fn the_rounds_find_most_of_the_nearest_neighbours_also_among_filtered_targets() {
    const NODES: usize = 3_000;
    let graph = planted(NODES as u32, 0, 1, Orientation::Natural, false);
    let features = [Feature::Vector {
        values: &random_values(8 * NODES),
        dimensions: 8,
        metric: VectorMetric::Cosine,
    }];
    let sample = FixedBitSet::from_iter(0..100);
    let even = FixedBitSet::from_iter((0..NODES).step_by(2));
    for targets in [None, Some(&even)] {
        let search = |sources| {
            let filters = Filters { sources, targets };
            let nearest = run(
                NearestNeighbours {
                    filters,
                    ..usual::nearest(&features)
                },
                &graph,
            );
            let pairs = BTreeSet::from_iter(nearest.similar.pairs().map(|pair| (pair.source, pair.target)));
            (nearest.iterations, pairs)
        };
        let (one, exact) = search(Some(&sample));
        let (several, found) = search(None);
        assert!(one == 1 && several > 1 && exact.len() == 1_000);
        assert!(found.iter().all(|(_, target)| targets.is_none() || target % 2 == 0));
        let recalled = exact.intersection(&found).count();
        assert!(recalled >= 950, "{recalled} of 1,000");
    }
}

#[test]
fn the_nearest_embedding_belongs_to_the_same_block() {
    let graph = planted(500, 5_000, 10, Orientation::Undirected, true);
    let node2vec = Node2Vec {
        walks: RandomWalks {
            walks_per_node: 10,
            ..usual::WALKS
        },
        window_size: 4,
        iterations: 2,
        ..usual::NODE2VEC
    };
    let learned = run(node2vec, &graph);
    assert!(learned.losses[1] < learned.losses[0]);
    for values in [&run(usual::FAST_RP, &graph), &learned.embeddings] {
        let features = [Feature::Vector {
            values,
            dimensions: values.len() / 500,
            metric: VectorMetric::Cosine,
        }];
        let nearest = run(
            NearestNeighbours {
                k: 1,
                ..usual::nearest(&features)
            },
            &graph,
        )
        .similar;
        let right = nearest
            .pairs()
            .filter(|pair| pair.source % 10 == pair.target % 10)
            .count();
        assert!(right >= 495, "{right} of 500");
    }
}

/// From node 1, a walk returns to node 0, stays near it at node 2, or leaves for node 3. Extreme factors reject most draws.
#[test]
fn the_steps_of_a_walk_have_the_chances_of_their_weights_and_factors() {
    let list = RelationshipList {
        pairs: vec![[0, 1], [0, 2], [1, 0], [1, 2], [1, 3]],
        properties: vec![Property {
            values: vec![1.0, 0.0, 0.001, 2.0, 4.0],
            aggregation: Aggregation::Single,
        }],
        orientation: Orientation::Natural,
        merges_parallel: false,
    };
    let graph = with_job(1, |job| list.build(4, job)).adjacency(Some(0));
    for (return_factor, in_out_factor) in [(1.0, 1.0), (2.0, 4.0), (0.001, 0.5)] {
        let algorithm = RandomWalks {
            sources: &[0],
            walks_per_node: 10_000,
            length: 3,
            return_factor,
            in_out_factor,
            seed: 1,
        };
        let walks = run(algorithm, &graph);
        let chances = [(0, 0.001 / return_factor), (2, 2.0), (3, 4.0 / in_out_factor)];
        for (end, chance) in chances {
            let expected = chance / chances.iter().map(|(_, chance)| chance).sum::<f64>();
            let share = walks.iter().filter(|walk| *walk == [0, 1, end]).count() as f64 / 10_000.0;
            assert!((share - expected).abs() < 0.02, "{share} instead of {expected}");
        }
    }
}

#[test]
fn spread_centroids_find_clusters_that_lie_apart() {
    let mut values = random_values(2 * 1_000);
    (0..1_000).for_each(|node| values[2 * node] += 100.0 * (node % 10) as f32);
    let algorithm = KMeans {
        start: Start::Spread,
        runs: 3,
        ..usual::k_means(&values)
    };
    let clusters = run(algorithm, &planted(1_000, 0, 1, Orientation::Natural, false));
    assert!(clusters.average_distance() < 1.0);
}

#[test]
fn nodes_with_equal_features_begin_with_equal_embeddings() {
    let features = Features {
        values: &[1.0, 2.0, 3.0, -1.0, 1.0, 2.0],
        width: 2,
        dimensions: 72,
    };
    let algorithm = FastRp {
        self_influence: 2.0,
        features: Some(features),
        ..usual::FAST_RP
    };
    let embeddings = run(algorithm, &planted(3, 0, 1, Orientation::Natural, false));
    let rows = Vec::from_iter(embeddings.chunks(72));
    assert!(rows[0] == rows[2] && rows[0] != rows[1]);
    let length = rows[1].iter().map(|value| value * value).sum::<f32>().sqrt();
    assert!((length - 2.0).abs() < 1e-5, "{length}");
}

#[test]
fn a_sample_of_sources_counts_its_share_of_the_paths() {
    let graph = planted(400, 2_000, 4, Orientation::Undirected, false);
    let total = |sampling_size| run(Betweenness { sampling_size, seed: 3 }, &graph).iter().sum::<f64>();
    let share = total(Some(100)) / total(None);
    assert!((0.22..0.26).contains(&share), "{share}");
}

#[test]
fn an_estimate_gives_the_same_path_with_less_work() {
    let graph = planted(2_000, 8_000, 10, Orientation::Undirected, true);
    let search = |source, targets, estimate| {
        run(
            Dijkstra {
                source,
                targets,
                estimate,
            },
            &graph,
        )
    };
    let back = search(7, &[], None);
    let remaining = |node| back.path_to(node).map_or(0.0, |path| 0.9 * path.total_cost());
    let [plain, guided] = [search(0, &[7], None), search(0, &[7], Some(&remaining))];
    assert_eq!(guided.path_to(7).unwrap(), plain.path_to(7).unwrap());
    assert!(10 * guided.reached.len() < plain.reached.len());
}
