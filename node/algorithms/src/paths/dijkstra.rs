//! The cheapest paths from one node (Dijkstra, 1959), also with an estimate as in A* (Hart, Nilsson and Raphael, 1968).

use fixedbitset::FixedBitSet;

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

#[derive(Clone, Debug, PartialEq)]
pub struct Path {
    pub nodes: Vec<Node>,
    /// The cost up to each node.
    pub costs: Vec<f64>,
    /// The position of each relationship in the adjacency.
    pub relationships: Vec<usize>,
}

/// The paths share their beginnings, so they take memory only by node.
pub struct PathTree {
    /// The nodes whose cheapest path is known, in the order in which they were found.
    pub reached: Vec<Node>,
    is_reached: FixedBitSet,
    costs: Vec<f64>,
    /// The last node and the last relationship before each node.
    steps: Vec<(Node, usize)>,
    heap: NodeHeap,
}

impl Algorithm for Dijkstra<'_> {
    type Output = PathTree;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * PathTree::BYTES_OF_A_NODE
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<PathTree, Cancelled> {
        let mut tree = PathTree::new(graph.node_count());
        job.alone(|worker| tree.grow(graph, worker, self, |_, _| true))?;
        Ok(tree)
    }
}

impl PathTree {
    pub(super) const BYTES_OF_A_NODE: usize = 29 + NodeHeap::BYTES_OF_A_NODE;

    pub(super) fn new(nodes: usize) -> Self {
        PathTree {
            reached: Vec::with_capacity(nodes),
            is_reached: FixedBitSet::with_capacity(nodes),
            costs: vec![f64::INFINITY; nodes],
            steps: vec![(NO_NODE, 0); nodes],
            heap: NodeHeap::new(nodes),
        }
    }

    /// Replaces the tree. The search follows a relationship only if its position and its target pass the test.
    pub(super) fn grow(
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
        self.costs[search.source as usize] = 0.0;
        self.steps[search.source as usize] = (NO_NODE, 0);
        self.heap.lower(search.source, 0.0);
        while let Some(node) = self.heap.pop() {
            self.reached.push(node);
            self.is_reached.insert(node as usize);
            if missing.binary_search(&node).is_ok() {
                missing_count -= 1;
                if missing_count == 0 {
                    break;
                }
            }
            worker.spend(16 + graph.degree(node))?;
            let own_cost = self.costs[node as usize];
            let mut position = graph.positions(node).start;
            graph.visit(node, |target, weight| {
                let cost = own_cost + weight;
                let known = &mut self.costs[target as usize];
                if cost < *known && !self.is_reached.contains(target as usize) && may_follow(position, target) {
                    *known = cost;
                    self.steps[target as usize] = (node, position);
                    self.heap
                        .lower(target, cost + search.estimate.map_or(0.0, |estimate| estimate(target)));
                }
                position += 1;
            });
        }
        Ok(())
    }

    fn clear(&mut self, worker: &mut Worker) -> Result<(), Cancelled> {
        for node in self.reached.drain(..).chain(self.heap.drain()) {
            worker.spend(1)?;
            self.costs[node as usize] = f64::INFINITY;
            self.is_reached.remove(node as usize);
        }
        Ok(())
    }

    /// The node must have been reached.
    pub fn cost_to(&self, node: Node) -> f64 {
        self.costs[node as usize]
    }

    pub fn path_to(&self, target: Node) -> Option<Path> {
        if !self.is_reached.contains(target as usize) {
            return None;
        }
        let before = |node: &Node| Some(self.steps[*node as usize].0).filter(|before| *before != NO_NODE);
        let mut nodes = Vec::from_iter(std::iter::successors(Some(target), before));
        nodes.reverse();
        Some(Path {
            costs: nodes.iter().map(|node| self.costs[*node as usize]).collect(),
            relationships: nodes[1..].iter().map(|node| self.steps[*node as usize].1).collect(),
            nodes,
        })
    }
}

impl Path {
    pub fn total_cost(&self) -> f64 {
        self.costs[self.costs.len() - 1]
    }
}
