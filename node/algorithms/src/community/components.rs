//! Weakly connected components, by a union-find structure without locks (Anderson and Woll, 1991).

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

/// A component has the number of its first node.
pub struct WeakComponents {
    /// Only relationships with a greater weight connect their nodes.
    pub threshold: Option<f64>,
}

/// Invariant: the parent of a node is a node of its component, and is never greater than the node.
struct Forest(Vec<AtomicU32>);

impl Algorithm for WeakComponents {
    type Output = Vec<Community>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        8 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<Community>, Cancelled> {
        let forest = Forest(graph.nodes().map(AtomicU32::new).collect());
        let is_undirected = graph.shape().is_undirected;
        job.begin_stage(0, 2);
        job.fill(&mut vec![(); graph.node_count()], |worker, node| {
            let mut root = forest.root(node);
            graph.visit(node, |target, weight| {
                if (target < node || !is_undirected) && self.threshold.is_none_or(|threshold| weight > threshold) {
                    root = forest.unite(root, target);
                }
            });
            worker.spend(graph.degree(node))
        })?;
        job.begin_stage(1, 2);
        let mut components = vec![0; graph.node_count()];
        job.fill(&mut components, |_, node| Ok(forest.root(node)))?;
        Ok(components)
    }
}

impl Forest {
    /// Halves the path on its way.
    #[inline]
    fn root(&self, mut node: Node) -> Node {
        loop {
            let parent = self.0[node as usize].load(Relaxed);
            let grandparent = self.0[parent as usize].load(Relaxed);
            if parent == grandparent {
                return parent;
            }
            self.0[node as usize].store(grandparent, Relaxed);
            node = grandparent;
        }
    }

    /// Returns the common root.
    #[inline]
    fn unite(&self, mut left: Node, mut right: Node) -> Node {
        loop {
            left = self.root(left);
            right = self.root(right);
            let lesser = left.min(right);
            let greater = left.max(right);
            if left == right
                || self.0[greater as usize]
                    .compare_exchange(greater, lesser, Relaxed, Relaxed)
                    .is_ok()
            {
                return lesser;
            }
        }
    }
}
