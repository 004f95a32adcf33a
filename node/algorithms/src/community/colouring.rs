//! Gives neighbours different colours. Each node in turn takes the least colour that none of its neighbours has.
//!
//! This greedy colouring needs at most one colour more than the greatest number of neighbours (Welsh and Powell, 1967).

use super::{Community, both_directions};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, NO_NODE};

/// The colours are numbered from zero, without gaps. Loops and the directions of relationships have no effect.
pub struct Colouring;

impl Algorithm for Colouring {
    type Output = Vec<Community>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        8 * shape.nodes + shape.bytes_of_reversal()
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<Community>, Cancelled> {
        let mut colours: Vec<Community> = Vec::with_capacity(graph.node_count());
        // The last node that has seen each colour at a neighbour.
        let mut seen_by = vec![NO_NODE; graph.node_count()];
        job.alone(|worker| {
            let adjacencies = both_directions(graph, worker)?;
            for node in graph.nodes() {
                for adjacency in &adjacencies {
                    worker.spend(2 * adjacency.degree(node))?;
                    for neighbour in adjacency.targets(node).iter().take_while(|target| **target < node) {
                        seen_by[colours[*neighbour as usize] as usize] = node;
                    }
                }
                colours.push(seen_by.iter().take_while(|seer| **seer == node).count() as Community);
            }
            Ok(())
        })?;
        Ok(colours)
    }
}
