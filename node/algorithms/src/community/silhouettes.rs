//! How well each node fits its cluster (Rousseeuw, 1987). Every node is compared with all others.

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::vectors::sum_of;
use crate::{Algorithm, Cancelled, Job};

/// Gives each node a value from -1 to 1. A node that is alone in its cluster has 0.
pub struct Silhouettes<'a> {
    /// Each node has a row of `dimensions` values.
    pub values: &'a [f32],
    pub dimensions: usize,
    /// The cluster of each node.
    pub clusters: &'a [Community],
}

impl Algorithm for Silhouettes<'_> {
    type Output = Vec<f64>;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        8 * shape.nodes + 8 * (1 + threads) * self.cluster_count()
    }

    /// The relationships are not used.
    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
        let mut sizes = vec![0.0; self.cluster_count()];
        self.clusters.iter().for_each(|cluster| sizes[*cluster as usize] += 1.0);
        let row = |node: usize| &self.values[node * self.dimensions..][..self.dimensions];
        let mut silhouettes = vec![0.0; graph.node_count()];
        let new_sums = || vec![0.0; sizes.len()];
        job.for_rows(&mut silhouettes, 1, new_sums, |worker, sums, node, silhouette| {
            sums.fill(0.0);
            for (other, cluster) in self.clusters.iter().enumerate() {
                worker.spend(4 + self.dimensions / 4)?;
                let square = sum_of(row(node as usize), row(other), |left, right| (left - right).powi(2));
                sums[*cluster as usize] += f64::from(square).sqrt();
            }
            let own = self.clusters[node as usize] as usize;
            let within = sums[own] / (sizes[own] - 1.0);
            let others = (0..sizes.len()).filter(|cluster| *cluster != own && sizes[*cluster] > 0.0);
            let nearest = others
                .map(|cluster| sums[cluster] / sizes[cluster])
                .fold(f64::INFINITY, f64::min);
            let value = (nearest - within) / nearest.max(within);
            silhouette[0] = if value.is_nan() { 0.0 } else { value };
            Ok(())
        })?;
        Ok(silhouettes)
    }
}

impl Silhouettes<'_> {
    fn cluster_count(&self) -> usize {
        self.clusters.iter().max().map_or(0, |last| *last as usize + 1)
    }
}
