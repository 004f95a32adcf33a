//! Weakly connected components, by a union-find structure without locks (Anderson and Woll, 1991).
//!
//! Two relationships of each node usually connect most of the largest component. In an undirected graph, its nodes can then skip
//! their other relationships, because the nodes outside it have those too (Sutton, Ben-Nun and Barak, 2018).

use std::ops::Range;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

const FIRST_RELATIONSHIPS: usize = 2;
/// So many nodes are asked for their components, to find the largest one.
const SAMPLED_NODES: usize = 64;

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
        let connect = |node, positions: Range<usize>| {
            let is_kept = |position: &usize| {
                self.threshold
                    .is_none_or(|threshold| graph.weight(*position) > threshold)
            };
            let targets = positions.filter(is_kept).map(|position| graph.target(position));
            targets.fold(node, |root, target| forest.unite(root, target));
        };
        let end_of_first = |node| graph.positions(node).start + graph.degree(node).min(FIRST_RELATIONSHIPS);
        let all_nodes = &mut vec![(); graph.node_count()];
        job.begin_stage(0, 3);
        job.fill(all_nodes, |worker, node| {
            connect(node, graph.positions(node).start..end_of_first(node));
            worker.spend(4 * FIRST_RELATIONSHIPS)
        })?;
        let largest = forest.commonest_root().filter(|_| graph.shape().is_undirected);
        job.begin_stage(1, 3);
        job.fill(all_nodes, |worker, node| {
            if largest.is_some_and(|largest| forest.root(node) == forest.root(largest)) {
                return Ok(());
            }
            connect(node, end_of_first(node)..graph.positions(node).end);
            worker.spend(graph.degree(node))
        })?;
        job.begin_stage(2, 3);
        let mut components = vec![0; graph.node_count()];
        job.fill(&mut components, |_, node| Ok(forest.root(node)))?;
        Ok(components)
    }
}

impl Forest {
    fn commonest_root(&self) -> Option<Node> {
        let sample = (0..self.0.len()).step_by(self.0.len().div_ceil(SAMPLED_NODES).max(1));
        let mut roots = Vec::from_iter(sample.map(|node| self.root(node as Node)));
        roots.sort_unstable();
        let equal = roots.chunk_by(|left, right| left == right);
        equal.max_by_key(|equal| equal.len()).map(|equal| equal[0])
    }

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
