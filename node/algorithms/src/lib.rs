//! Graph algorithms on adjacency arrays in memory. This crate knows neither Cypher nor the store.
//!
//! Each algorithm is a struct of its options, which implements [`Algorithm`]. The algorithms follow their papers. Where those
//! leave a choice, such as the treatment of loops, the results are those of Neo4j's Graph Data Science library 2.13.
//!
//! Invariant: a result does not depend on the number of threads.

pub mod centrality;
pub mod community;
pub mod embedding;
pub mod graph;
mod heap;
mod job;
pub mod paths;
pub mod scaling;
pub mod similarity;
mod vectors;

use rand::SeedableRng;
use rand::rngs::SmallRng;

use self::graph::{Adjacency, Shape};
pub use self::job::{Cancelled, Job, Supervisor, Turn, Worker};

/// The nodes of a graph are numbered from zero, without gaps.
pub type Node = u32;

/// No graph has a node with this number.
pub const NO_NODE: Node = Node::MAX;

pub trait Algorithm {
    type Output;

    /// Returns an upper bound of the bytes that [`Algorithm::run`] allocates at one time, with its result.
    fn memory(&self, shape: Shape, threads: usize) -> usize;

    /// The options must name only nodes of this graph.
    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled>;
}

/// Returns one of many independent generators, so that each piece of work has its own.
fn random(seed: u64, stream: u64) -> SmallRng {
    const ODD_MULTIPLIER: u64 = 0xd134_2543_de82_ef95;
    SmallRng::seed_from_u64(seed.wrapping_mul(ODD_MULTIPLIER) ^ stream)
}
