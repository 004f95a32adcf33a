//! The lightest or heaviest tree that spans the component of a node in an undirected graph (Prim, 1957).

use fixedbitset::FixedBitSet;

use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::{Algorithm, Cancelled, Job, Node};

pub struct SpanningTree {
    pub source: Node,
    pub is_maximum: bool,
}

#[derive(Clone, Copy)]
pub struct Branch {
    pub parent: Node,
    /// It is 0 in an unweighted graph.
    pub weight: f64,
}

impl Algorithm for SpanningTree {
    /// The source is its own parent, with the weight 0. A node outside its component has no branch.
    type Output = Vec<Option<Branch>>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * (25 + NodeHeap::BYTES_OF_A_NODE)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled> {
        let sign = if self.is_maximum { -1.0 } else { 1.0 };
        let is_weighted = graph.shape().is_weighted;
        let mut branches = vec![None; graph.node_count()];
        let mut is_in_tree = FixedBitSet::with_capacity(graph.node_count());
        let mut heap = NodeHeap::new(graph.node_count());
        branches[self.source as usize] = Some(Branch {
            parent: self.source,
            weight: 0.0,
        });
        heap.lower(self.source, 0.0);
        job.alone(|worker| {
            while let Some(parent) = heap.pop() {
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
            Ok(branches)
        })
    }
}
