//! How much more of the weight lies inside each community than chance would put there (Newman and Girvan, 2004).

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job};

/// Gives the share of each community by its number. The modularity of the graph is their sum.
pub struct Modularity<'a> {
    /// The community of each node.
    pub communities: &'a [Community],
}

impl Algorithm for Modularity<'_> {
    type Output = Vec<f64>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        16 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
        let mut inside = vec![0.0; graph.node_count()];
        let mut volumes = vec![0.0; graph.node_count()];
        job.alone(|worker| {
            graph.nodes().try_for_each(|node| {
                let own = self.communities[node as usize];
                graph.visit(node, |target, weight| {
                    volumes[own as usize] += weight;
                    if self.communities[target as usize] == own {
                        inside[own as usize] += weight;
                    }
                });
                worker.spend(graph.degree(node))
            })
        })?;
        let total: f64 = volumes.iter().sum();
        for (share, volume) in inside.iter_mut().zip(volumes) {
            *share = if total == 0.0 {
                0.0
            } else {
                *share / total - (volume / total).powi(2)
            };
        }
        Ok(inside)
    }
}
