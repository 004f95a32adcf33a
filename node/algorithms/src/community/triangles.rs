//! Counts the triangles of an undirected graph (Latapy, 2008).
//!
//! Each relationship is directed to its node with the greater degree. Every triangle is then found once, and hubs cost little.

use std::sync::atomic::AtomicI64;
use std::sync::atomic::Ordering::Relaxed;

use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node};

/// Gives each node the number of its triangles. Parallel relationships count once.
pub struct TriangleCount {
    /// A node with more relationships is in no triangle, and has the count -1.
    pub max_degree: usize,
}

impl Algorithm for TriangleCount {
    type Output = Vec<i64>;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        shape.nodes * (24 + 4 * threads) + 4 * shape.relationships
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<i64>, Cancelled> {
        let nodes = graph.node_count();
        let upward = job.alone(|worker| upward(graph, worker, self.max_degree))?;
        let initial = |node| AtomicI64::new(-i64::from(graph.degree(node) > self.max_degree));
        let counts = Vec::from_iter(graph.nodes().map(initial));
        let add = |node: Node, count: u32| {
            if count > 0 {
                counts[node as usize].fetch_add(count.into(), Relaxed);
            }
        };
        // The mark of a neighbour of the first node is 1, plus the number of triangles that it is known to share with that node.
        let new_marks = || vec![0_u32; nodes];
        job.for_rows(&mut vec![(); nodes], 1, new_marks, |worker, marks, first, _| {
            let neighbours = upward.targets(first);
            neighbours.iter().for_each(|neighbour| marks[*neighbour as usize] = 1);
            for &second in neighbours {
                worker.spend(upward.degree(second))?;
                let mut found = 0;
                for &third in upward.targets(second) {
                    let mark = &mut marks[third as usize];
                    if *mark > 0 {
                        *mark += 1;
                        found += 1;
                    }
                }
                marks[second as usize] += found;
                add(first, found);
            }
            for &neighbour in neighbours {
                add(neighbour, std::mem::take(&mut marks[neighbour as usize]) - 1);
            }
            Ok(())
        })?;
        Ok(counts.into_iter().map(AtomicI64::into_inner).collect())
    }
}

/// Returns the relationships that lead to a node with a greater degree, unless that exceeds `max_degree`.
pub(super) fn upward(graph: &Adjacency, worker: &mut Worker, max_degree: usize) -> Result<Adjacency, Cancelled> {
    let rank = |node: Node| (graph.degree(node), node);
    let is_upward = |source, target| rank(source) < rank(target) && graph.degree(target) <= max_degree;
    graph.unweighted().filtered(worker, is_upward)
}

/// Returns the share of the pairs of a node's neighbours that are connected. A node with a loop is its own neighbour.
pub fn clustering_coefficient(graph: &Adjacency, node: Node, triangles: i64) -> f64 {
    let neighbours = graph.distinct_targets(node).count() as f64;
    match triangles {
        ..0 => f64::NAN,
        0 => 0.0,
        1.. => 2.0 * triangles as f64 / (neighbours * (neighbours - 1.0)),
    }
}
