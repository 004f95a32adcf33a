//! The cheapest paths from one node (Dijkstra, 1959), also with an estimate as in A* (Hart, Nilsson and Raphael, 1968).

use super::PathTree;
use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node};

/// Returns the least cost that can remain from a node to the target.
pub type Estimate<'a> = &'a dyn Fn(Node) -> f64;

pub struct Dijkstra<'a> {
    pub source: Node,
    /// The search ends when it has reached all of these. If there are none, it reaches every node that it can.
    pub targets: &'a [Node],
    pub estimate: Option<Estimate<'a>>,
}

/// The memory of a search, which can be used again.
pub(super) struct Search {
    pub tree: PathTree,
    heap: NodeHeap,
}

impl Algorithm for Dijkstra<'_> {
    type Output = PathTree;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * Search::BYTES_OF_A_NODE
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<PathTree, Cancelled> {
        let mut search = Search::new(graph.node_count());
        job.alone(|worker| search.grow(graph, worker, self, |_, _| true))?;
        Ok(search.tree)
    }
}

impl Search {
    pub const BYTES_OF_A_NODE: usize = PathTree::BYTES_OF_A_NODE + NodeHeap::BYTES_OF_A_NODE;

    pub fn new(nodes: usize) -> Self {
        Search {
            tree: PathTree::new(nodes),
            heap: NodeHeap::new(nodes),
        }
    }

    /// Replaces the tree. The search follows a relationship only if its position and its target pass the test.
    pub fn grow(
        &mut self,
        graph: &Adjacency,
        worker: &mut Worker,
        search: &Dijkstra,
        may_follow: impl Fn(usize, Node) -> bool,
    ) -> Result<(), Cancelled> {
        self.clear(worker)?;
        let mut missing = search.targets.to_vec();
        missing.sort_unstable();
        missing.dedup();
        let mut missing_count = missing.len();
        self.tree.costs[search.source as usize] = 0.0;
        self.tree.steps[search.source as usize] = (NO_NODE, 0);
        self.heap.lower(search.source, 0.0);
        while let Some(node) = self.heap.pop() {
            self.tree.reach(node);
            if missing.binary_search(&node).is_ok() {
                missing_count -= 1;
                if missing_count == 0 {
                    break;
                }
            }
            worker.spend(16 + graph.degree(node))?;
            let own_cost = self.tree.costs[node as usize];
            let mut position = graph.positions(node).start;
            graph.visit(node, |target, weight| {
                let cost = own_cost + weight;
                let known = &mut self.tree.costs[target as usize];
                if cost < *known && !self.tree.is_reached.contains(target as usize) && may_follow(position, target) {
                    *known = cost;
                    self.tree.steps[target as usize] = (node, position);
                    self.heap
                        .lower(target, cost + search.estimate.map_or(0.0, |estimate| estimate(target)));
                }
                position += 1;
            });
        }
        Ok(())
    }

    fn clear(&mut self, worker: &mut Worker) -> Result<(), Cancelled> {
        for node in self.tree.reached.drain(..).chain(self.heap.drain()) {
            worker.spend(1)?;
            self.tree.costs[node as usize] = f64::INFINITY;
            self.tree.is_reached.remove(node as usize);
        }
        Ok(())
    }
}
