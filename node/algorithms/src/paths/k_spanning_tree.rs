//! A light or heavy tree of k nodes that has the source. Finding the best one is NP-hard.
//!
//! Two greedy subtrees of the spanning tree are compared (Ehrgott, Freitag, Hamacher and Maffioli, 1997). One has the first
//! k nodes that Prim's algorithm takes. The other remains when the worst leaves have been removed.

use super::{Branch, SpanningTree};
use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node};

pub struct KSpanningTree {
    pub spanning: SpanningTree,
    /// The number of nodes in the tree, which is at least 1. If the source's component is smaller, the tree has all its nodes.
    pub k: usize,
}

impl Algorithm for KSpanningTree {
    /// The source is its own parent, with the weight 0. A node outside the tree has no branch.
    type Output = Vec<Option<Branch>>;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        self.spanning.memory(shape, threads) + shape.nodes * (4 + size_of::<Option<Branch>>())
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled> {
        job.alone(|worker| {
            let grown = self.spanning.grow(graph, worker, self.k)?;
            let mut pruned = self.spanning.grow(graph, worker, usize::MAX)?;
            self.remove_leaves(worker, &mut pruned)?;
            let cost = |tree: &[Option<Branch>]| {
                let weights = tree.iter().flatten().map(|branch| branch.weight);
                self.spanning.sign() * weights.sum::<f64>()
            };
            Ok(if cost(&pruned) < cost(&grown) { pruned } else { grown })
        })
    }
}

impl KSpanningTree {
    fn remove_leaves(&self, worker: &mut Worker, branches: &mut [Option<Branch>]) -> Result<(), Cancelled> {
        // The source counts as its own child, so it never becomes a leaf.
        let mut children = vec![0_u32; branches.len()];
        let mut size = 0;
        for branch in branches.iter().flatten() {
            worker.spend(1)?;
            children[branch.parent as usize] += 1;
            size += 1;
        }
        let mut leaves = NodeHeap::new(branches.len());
        let add_if_leaf = |leaves: &mut NodeHeap, node: Node, branch: Option<Branch>, children: u32| {
            if let (Some(branch), 0) = (branch, children) {
                leaves.lower(node, -self.spanning.sign() * branch.weight);
            }
        };
        for (node, branch) in (0..).zip(branches.iter()) {
            worker.spend(4)?;
            add_if_leaf(&mut leaves, node, *branch, children[node as usize]);
        }
        while size > self.k
            && let Some(leaf) = leaves.pop()
            && let Some(Branch { parent, .. }) = branches[leaf as usize].take()
        {
            worker.spend(16)?;
            size -= 1;
            children[parent as usize] -= 1;
            add_if_leaf(
                &mut leaves,
                parent,
                branches[parent as usize],
                children[parent as usize],
            );
        }
        Ok(())
    }
}
