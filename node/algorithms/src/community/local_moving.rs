//! Communities of high modularity, found by moving single nodes. This is the first level of the Louvain algorithm.

use super::Community;
use super::level::{Level, Partition, Sweeps};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job};

pub struct LocalMoving<'a> {
    /// The most sweeps over the nodes.
    pub max_iterations: usize,
    /// A sweep that raises the modularity by less than this is the last.
    pub tolerance: f64,
    /// The initial community of each node. By default, each node is alone.
    pub seeds: Option<&'a [Community]>,
}

pub struct Moved {
    pub communities: Vec<Community>,
    pub modularity: f64,
    pub sweeps: Sweeps,
}

impl Algorithm for LocalMoving<'_> {
    type Output = Moved;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        41 * shape.nodes + shape.bytes_of_reversal()
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Moved, Cancelled> {
        job.alone(|worker| {
            let seeds = self.seeds.map_or_else(|| graph.nodes().collect(), <[_]>::to_vec);
            let mut level = Level::first(graph, worker, 1.0, seeds)?;
            let mut partition = Partition::new(graph.node_count());
            let sweeps = level.move_nodes(worker, job, &mut partition, self.max_iterations, self.tolerance)?;
            Ok(Moved {
                modularity: level.modularity(worker, &partition)?,
                communities: level.communities,
                sweeps,
            })
        })
    }
}
