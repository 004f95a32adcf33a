//! The k-core decomposition of an undirected graph (Batagelj and Zaveršnik, 2003).

use crate::graph::{Adjacency, RowFiller, Shape};
use crate::{Algorithm, Cancelled, Job};

/// Gives each node the greatest k for which it belongs to a subgraph whose nodes all have at least k relationships.
pub struct Cores;

impl Algorithm for Cores {
    type Output = Vec<u32>;

    /// The last term is for the greatest degree, which parallel relationships can raise above the number of nodes.
    fn memory(&self, shape: Shape, _: usize) -> usize {
        12 * shape.nodes + 8 * shape.relationships
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<u32>, Cancelled> {
        job.alone(|worker| {
            let mut degrees = Vec::from_iter(graph.nodes().map(|node| graph.degree(node) as u32));
            let greatest = degrees.iter().max().map_or(0, |degree| *degree as usize);
            let mut buckets = RowFiller::count(worker, greatest + 1, degrees.iter().copied())?;
            let mut by_degree = vec![0; degrees.len()];
            let mut positions = vec![0; degrees.len()];
            for node in graph.nodes() {
                worker.spend(4)?;
                let position = buckets.next_position(degrees[node as usize]);
                by_degree[position] = node;
                positions[node as usize] = position as u32;
            }
            let mut starts = buckets.into_offsets();
            for next in 0..by_degree.len() {
                let node = by_degree[next];
                worker.spend(4 * graph.degree(node))?;
                for &target in graph.targets(node) {
                    let degree = degrees[target as usize];
                    if degree > degrees[node as usize] {
                        // The target becomes the first node of its bucket, and that place then belongs to the bucket before.
                        let start = &mut starts[degree as usize];
                        let first = by_degree[*start];
                        by_degree.swap(*start, positions[target as usize] as usize);
                        positions.swap(first as usize, target as usize);
                        *start += 1;
                        degrees[target as usize] -= 1;
                    }
                }
            }
            Ok(degrees)
        })
    }
}
