//! Graphs, and a supervisor that counts.

use std::ops::Range;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

use kotoba_algorithms::graph::{Adjacency, Aggregation, Orientation, Property, RelationshipList};
use kotoba_algorithms::{Algorithm, Cancelled, Job, Node, Supervisor, Turn};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

/// Cancels the job after some turns.
pub struct Turns {
    pub taken: AtomicUsize,
    limit: usize,
}

impl Turns {
    pub fn up_to(limit: usize) -> Self {
        let taken = AtomicUsize::new(0);
        Turns { taken, limit }
    }
}

impl Supervisor for Turns {
    fn take_turn(&self) -> Result<Turn<'_>, Cancelled> {
        if self.taken.fetch_add(1, SeqCst) < self.limit {
            Ok(Box::new(()))
        } else {
            Err(Cancelled)
        }
    }

    fn report(&self, progress: f64) {
        assert!((0.0..=1.0).contains(&progress), "{progress}");
    }
}

pub fn with_job<T>(threads: usize, work: impl FnOnce(&Job) -> Result<T, Cancelled>) -> T {
    work(&Job::new(&Turns::up_to(usize::MAX), threads)).unwrap()
}

pub fn run<A: Algorithm>(algorithm: A, graph: &Adjacency) -> A::Output {
    with_job(2, |job| algorithm.run(graph, job))
}

/// The block of a node is its number modulo `blocks`. Nine in ten relationships stay within their block.
pub fn planted_list(nodes: Node, relationships: usize, blocks: Node, orientation: Orientation) -> RelationshipList {
    let mut random = StdRng::seed_from_u64(7);
    let mut pair = || {
        let source = random.random_range(0..nodes);
        let block = if random.random_bool(0.9) {
            source % blocks
        } else {
            random.random_range(0..blocks)
        };
        [source, random.random_range(0..nodes / blocks) * blocks + block]
    };
    let pairs = Vec::from_iter((0..relationships).map(|_| pair()));
    let weights = Property {
        values: (0..relationships).map(|_| random.random_range(0.5..2.0)).collect(),
        aggregation: Aggregation::Sum,
    };
    RelationshipList {
        pairs,
        properties: vec![weights],
        orientation,
        merges_parallel: false,
    }
}

pub fn planted(
    nodes: Node,
    relationships: usize,
    blocks: Node,
    orientation: Orientation,
    is_weighted: bool,
) -> Adjacency {
    let list = planted_list(nodes, relationships, blocks, orientation);
    with_job(1, |job| list.build(nodes as usize, job)).adjacency(is_weighted.then_some(0))
}

/// A relationship with its source, its target and its weight.
pub type Link = (Node, Node, f64);

pub fn graph_of(nodes: Node, links: &[Link], orientation: Orientation) -> Adjacency {
    let weights = Property {
        values: links.iter().map(|(.., weight)| *weight).collect(),
        aggregation: Aggregation::Single,
    };
    let list = RelationshipList {
        pairs: links.iter().map(|&(source, target, _)| [source, target]).collect(),
        properties: vec![weights],
        orientation,
        merges_parallel: false,
    };
    with_job(1, |job| list.build(nodes as usize, job)).adjacency(Some(0))
}

/// The links may include loops and parallel ones. Their weights are whole numbers, so that sums are exact.
pub fn random_links(seed: u64, nodes: Node, count: usize, weights: Range<i32>) -> Vec<Link> {
    let mut random = StdRng::seed_from_u64(seed);
    let link = |_| {
        let [source, target] = [(); 2].map(|()| random.random_range(0..nodes));
        (source, target, random.random_range(weights.clone()).into())
    };
    (0..count).map(link).collect()
}

/// Returns a path through all nodes, with the weight 1 at each step.
pub fn chain(nodes: Node) -> Vec<Link> {
    (1..nodes).map(|node| (node - 1, node, 1.0)).collect()
}

/// Returns the result and the number of turns, which measures the work.
pub fn run_counted<A: Algorithm>(algorithm: A, graph: &Adjacency) -> (A::Output, usize) {
    let turns = Turns::up_to(usize::MAX);
    let output = algorithm.run(graph, &Job::new(&turns, 1)).unwrap();
    (output, turns.taken.into_inner())
}

pub fn random_values(count: usize) -> Vec<f32> {
    let mut random = StdRng::seed_from_u64(11);
    (0..count).map(|_| random.random_range(-1.0..1.0)).collect()
}

pub mod usual {
    //! The algorithms with the default options of their procedures, except for smaller sizes.

    use kotoba_algorithms::community::{KMeans, Louvain, Refinement, Start};
    use kotoba_algorithms::embedding::{FastRp, Node2Vec};
    use kotoba_algorithms::paths::RandomWalks;
    use kotoba_algorithms::similarity::{Feature, Filters, NearestNeighbours};

    pub const LOUVAIN: Louvain = Louvain {
        max_levels: 10,
        max_iterations: 10,
        tolerance: 0.0001,
        resolution: 1.0,
        refinement: None,
        seeds: None,
        keeps_all_levels: false,
    };

    pub const LEIDEN: Louvain = Louvain {
        refinement: Some(Refinement { theta: 0.01, seed: 1 }),
        ..LOUVAIN
    };

    pub const FAST_RP: FastRp = FastRp {
        dimensions: 72,
        iteration_weights: &[0.0, 1.0, 1.0],
        self_influence: 0.0,
        normalization_strength: 0.0,
        features: None,
        seed: 1,
    };

    pub const WALKS: RandomWalks = RandomWalks {
        sources: &[],
        walks_per_node: 1,
        length: 10,
        return_factor: 1.0,
        in_out_factor: 1.0,
        seed: 1,
    };

    pub const NODE2VEC: Node2Vec = Node2Vec {
        walks: WALKS,
        dimensions: 16,
        window_size: 2,
        negative_samples: 2,
        negative_exponent: 0.75,
        positive_sampling_factor: 0.001,
        learning_rates: [0.025, 0.0001],
        iterations: 1,
        initial_scale: 1.0 / 16.0,
    };

    pub fn k_means(values: &[f32]) -> KMeans<'_> {
        KMeans {
            values,
            dimensions: 2,
            k: 10,
            max_iterations: 10,
            delta_threshold: 0.05,
            runs: 1,
            start: Start::Uniform,
            seed: 1,
        }
    }

    pub fn nearest<'a>(features: &'a [Feature]) -> NearestNeighbours<'a> {
        NearestNeighbours {
            features,
            k: 10,
            cutoff: 0.0,
            max_iterations: 100,
            delta_threshold: 0.001,
            random_joins: 10,
            sample_rate: 0.5,
            starts_from_relationships: false,
            filters: Filters::default(),
            seed: 1,
        }
    }
}
