//! The number of a node's relationships, or the sum of their positive weights.

use crate::graph::{Adjacency, Orientation, Shape};
use crate::{Algorithm, Cancelled, Job};

pub struct Degree {
    /// This chooses the outgoing relationships, the incoming ones, or both.
    pub orientation: Orientation,
}

impl Algorithm for Degree {
    type Output = Vec<f64>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        8 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
        let mut degrees = vec![0.0; graph.node_count()];
        if self.orientation != Orientation::Reverse {
            job.fill(&mut degrees, |worker, node| {
                worker.spend(graph.degree(node))?;
                Ok(graph.weighted_degree(node))
            })?;
        }
        if self.orientation != Orientation::Natural {
            job.alone(|worker| {
                graph.nodes().try_for_each(|node| {
                    graph.visit(node, |target, weight| degrees[target as usize] += weight.max(0.0));
                    worker.spend(graph.degree(node))
                })
            })?;
        }
        Ok(degrees)
    }
}
