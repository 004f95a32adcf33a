//! The lightest or heaviest tree that spans the component of a node in an undirected graph (Prim, 1957).

use fixedbitset::FixedBitSet;

use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node};

pub struct SpanningTree {
    pub source: Node,
    pub is_maximum: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Branch {
    pub parent: Node,
    pub weight: f64,
}

impl Algorithm for SpanningTree {
    /// The source is its own parent, with the weight 0. A node outside its component has no branch. In an unweighted graph,
    /// every branch has the weight 0.
    type Output = Vec<Option<Branch>>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * (25 + NodeHeap::BYTES_OF_A_NODE)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled> {
        job.alone(|worker| self.grow(graph, worker, usize::MAX))
    }
}

impl SpanningTree {
    /// Returns the factor that turns a weight into a cost.
    pub(super) fn sign(&self) -> f64 {
        if self.is_maximum { -1.0 } else { 1.0 }
    }

    /// Stops when the tree has `max_size` nodes.
    pub(super) fn grow(
        &self,
        graph: &Adjacency,
        worker: &mut Worker,
        max_size: usize,
    ) -> Result<Vec<Option<Branch>>, Cancelled> {
        let sign = self.sign();
        let is_weighted = graph.shape().is_weighted;
        let mut branches = vec![None; graph.node_count()];
        let mut is_in_tree = FixedBitSet::with_capacity(graph.node_count());
        let mut heap = NodeHeap::new(graph.node_count());
        branches[self.source as usize] = Some(Branch {
            parent: self.source,
            weight: 0.0,
        });
        heap.lower(self.source, 0.0);
        for _ in 0..max_size {
            let Some(parent) = heap.pop() else { break };
            worker.spend(16 + graph.degree(parent))?;
            is_in_tree.insert(parent as usize);
            graph.visit(parent, |target, weight| {
                let weight = if is_weighted { weight } else { 0.0 };
                let branch = &mut branches[target as usize];
                if !is_in_tree.contains(target as usize)
                    && branch.is_none_or(|known| sign * weight < sign * known.weight)
                {
                    *branch = Some(Branch { parent, weight });
                    heap.lower(target, sign * weight);
                }
            });
        }
        heap.drain().for_each(|node| branches[node as usize] = None);
        Ok(branches)
    }
}
