//! The share of the weight from each community's nodes that leaves the community (Kannan, Vempala and Vetta, 2004).

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job};

/// Gives the conductance of each community by its number. It is NaN for a community whose nodes have no relationships.
pub struct Conductance<'a> {
    /// The community of each node.
    pub communities: &'a [Community],
}

impl Algorithm for Conductance<'_> {
    type Output = Vec<f64>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        16 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
        let mut leaving = vec![0.0; graph.node_count()];
        let mut volumes = vec![0.0; graph.node_count()];
        job.alone(|worker| {
            graph.nodes().try_for_each(|node| {
                let own = self.communities[node as usize];
                graph.visit(node, |target, weight| {
                    volumes[own as usize] += weight;
                    if self.communities[target as usize] != own {
                        leaving[own as usize] += weight;
                    }
                });
                worker.spend(graph.degree(node))
            })
        })?;
        for (share, volume) in leaving.iter_mut().zip(volumes) {
            *share /= volume;
        }
        Ok(leaving)
    }
}
