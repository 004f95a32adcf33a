//! Breadth-first and depth-first search.

use std::collections::VecDeque;

use fixedbitset::FixedBitSet;

use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

#[derive(Clone, Copy)]
pub enum Order {
    BreadthFirst,
    /// A node is queued only once, by the first visited node that has a relationship to it.
    DepthFirst,
}

/// Gives the nodes in the order of their visits.
pub struct Traversal<'a> {
    pub order: Order,
    pub source: Node,
    /// The search ends at the first of these.
    pub targets: &'a [Node],
    pub max_depth: Option<u32>,
}

impl Algorithm for Traversal<'_> {
    type Output = Vec<Node>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        13 * shape.nodes
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<Node>, Cancelled> {
        let nodes = graph.node_count();
        let is_target = FixedBitSet::from_iter(self.targets.iter().map(|target| *target as usize));
        let mut is_seen = FixedBitSet::with_capacity(nodes);
        let mut visited = Vec::with_capacity(nodes);
        let mut queue = VecDeque::with_capacity(nodes);
        is_seen.insert(self.source as usize);
        queue.push_back((self.source, 0));
        let take = match self.order {
            Order::BreadthFirst => VecDeque::pop_front,
            Order::DepthFirst => VecDeque::pop_back,
        };
        job.alone(|worker| {
            while let Some((node, depth)) = take(&mut queue) {
                worker.spend(graph.degree(node))?;
                visited.push(node);
                if is_target.contains(node as usize) {
                    break;
                }
                if self.max_depth.is_none_or(|most| depth < most) {
                    let new = graph
                        .targets(node)
                        .iter()
                        .filter(|target| !is_seen.put(**target as usize));
                    queue.extend(new.map(|target| (*target, depth + 1)));
                }
            }
            Ok(visited)
        })
    }
}
