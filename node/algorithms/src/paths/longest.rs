//! A topological order (Kahn, 1962), and the longest path to each node from a node without incoming relationships.

use super::PathTree;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node};

/// A node that is on a cycle, or that a cycle leads to, is not reached. A weight that is NaN counts as zero.
pub struct LongestPaths;

pub struct SortedPaths {
    /// The reached nodes are in topological order.
    pub tree: PathTree,
    /// The first node of the path to each reached node.
    pub sources: Vec<Node>,
}

impl Algorithm for LongestPaths {
    type Output = SortedPaths;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * (PathTree::BYTES_OF_A_NODE + 12)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<SortedPaths, Cancelled> {
        let mut tree = PathTree::new(graph.node_count());
        let mut sources = vec![NO_NODE; graph.node_count()];
        let mut incoming_left = vec![0_usize; graph.node_count()];
        job.alone(|worker| {
            for node in graph.nodes() {
                worker.spend(graph.degree(node))?;
                graph.visit(node, |target, _| incoming_left[target as usize] += 1);
            }
            for node in graph.nodes().filter(|node| incoming_left[*node as usize] == 0) {
                tree.costs[node as usize] = 0.0;
                sources[node as usize] = node;
                tree.reach(node);
            }
            let mut done = 0;
            while let Some(&node) = tree.reached.get(done) {
                worker.spend(4 * graph.degree(node))?;
                for position in graph.positions(node) {
                    let target = graph.target(position) as usize;
                    let weight = graph.weight(position);
                    let cost = tree.cost_to(node) + if weight.is_nan() { 0.0 } else { weight };
                    if sources[target] == NO_NODE || cost > tree.costs[target] {
                        tree.costs[target] = cost;
                        tree.steps[target] = (node, position);
                        sources[target] = sources[node as usize];
                    }
                    incoming_left[target] -= 1;
                    if incoming_left[target] == 0 {
                        tree.reach(target as Node);
                    }
                }
                done += 1;
            }
            Ok(())
        })?;
        Ok(SortedPaths { tree, sources })
    }
}
