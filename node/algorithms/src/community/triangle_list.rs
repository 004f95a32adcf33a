//! Lists the triangles of an undirected graph. They are found in batches, because there can be far more than relationships.

use std::cmp::Ordering;
use std::ops::Range;

use super::triangles::upward;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

/// A batch ends with the first relationship after which it has so many triangles.
const TRIANGLES_OF_A_BATCH: usize = 1_024;

/// Parallel relationships count once.
pub struct TriangleList {
    /// A node with more relationships is in no triangle.
    pub max_degree: usize,
}

/// The triangles that have not been taken yet.
pub struct Triangles {
    upward: Adjacency,
    /// The nodes whose relationships have not all been examined.
    nodes: Range<Node>,
    next_position: usize,
}

impl Algorithm for TriangleList {
    type Output = Triangles;

    /// No node has more upward relationships than the square root of the number of all relationships.
    fn memory(&self, shape: Shape, _: usize) -> usize {
        let batch = TRIANGLES_OF_A_BATCH.min(shape.relationships.saturating_pow(2)) + shape.relationships.isqrt();
        8 * shape.nodes + 4 * shape.relationships + 2 * batch * size_of::<[Node; 3]>()
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Triangles, Cancelled> {
        Ok(Triangles {
            upward: job.alone(|worker| upward(graph, worker, self.max_degree))?,
            nodes: graph.nodes(),
            next_position: 0,
        })
    }
}

impl Triangles {
    /// Returns the next triangles, or none after the last. The nodes of each ascend.
    pub fn next_batch(&mut self, job: &Job) -> Result<Vec<[Node; 3]>, Cancelled> {
        let upward = &self.upward;
        let mut batch = Vec::new();
        job.report(self.next_position, upward.shape().relationships);
        job.alone(|worker| {
            while batch.len() < TRIANGLES_OF_A_BATCH && !self.nodes.is_empty() {
                let first = self.nodes.start;
                if self.next_position == upward.positions(first).end {
                    worker.spend(0)?;
                    self.nodes.start += 1;
                    continue;
                }
                let second = upward.target(self.next_position);
                self.next_position += 1;
                worker.spend(upward.degree(first) + upward.degree(second))?;
                visit_common(upward.targets(first), upward.targets(second), |third| {
                    let mut triangle = [first, second, third];
                    triangle.sort_unstable();
                    batch.push(triangle);
                });
            }
            Ok(())
        })?;
        Ok(batch)
    }
}

/// Visits the nodes that two sorted lists share.
fn visit_common(mut left: &[Node], mut right: &[Node], mut visit: impl FnMut(Node)) {
    while let (Some(of_left), Some(of_right)) = (left.first(), right.first()) {
        match of_left.cmp(of_right) {
            Ordering::Less => left = &left[1..],
            Ordering::Greater => right = &right[1..],
            Ordering::Equal => {
                visit(*of_left);
                left = &left[1..];
            }
        }
    }
}
