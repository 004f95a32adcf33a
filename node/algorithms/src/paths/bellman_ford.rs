//! The cheapest paths from one node if weights may be negative (Bellman, 1958; Ford, 1956).
//!
//! A cycle among the last steps to the nodes is a negative cycle. Looking for one at intervals finds it long before the last
//! pass (Cherkassky and Goldberg, 1999).

use std::collections::VecDeque;

use fixedbitset::FixedBitSet;

use super::{Path, PathTree};
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node};

pub struct BellmanFord {
    pub source: Node,
    /// If this is set, the search continues without the nodes of each negative cycle that it finds.
    pub lists_cycles: bool,
}

pub struct Routes {
    /// The tree of shortest paths. It reaches no node if there is a negative cycle.
    pub tree: PathTree,
    /// The least node of each negative cycle. No two of these cycles share a node.
    cycles: Vec<Node>,
}

struct Search {
    routes: Routes,
    queue: VecDeque<Node>,
    is_queued: FixedBitSet,
    is_on_cycle: FixedBitSet,
    /// The node at which the walk began that has passed each node.
    walks: Vec<Node>,
}

impl Algorithm for BellmanFord {
    type Output = Routes;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * (PathTree::BYTES_OF_A_NODE + 13)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Routes, Cancelled> {
        let nodes = graph.node_count();
        let mut search = Search::new(nodes, self.source);
        job.alone(|worker| {
            while !search.queue.is_empty() && (self.lists_cycles || search.routes.cycles.is_empty()) {
                search.relax(graph, worker)?;
                search.find_cycles(worker)?;
            }
            Ok(())
        })?;
        let mut routes = search.routes;
        if routes.cycles.is_empty() {
            for node in graph.nodes() {
                if routes.tree.cost_to(node) < f64::INFINITY {
                    routes.tree.reach(node);
                }
            }
        }
        Ok(routes)
    }
}

impl Search {
    fn new(nodes: usize, source: Node) -> Self {
        let mut search = Search {
            routes: Routes {
                tree: PathTree::new(nodes),
                cycles: Vec::with_capacity(nodes),
            },
            queue: VecDeque::with_capacity(nodes),
            is_queued: FixedBitSet::with_capacity(nodes),
            is_on_cycle: FixedBitSet::with_capacity(nodes),
            walks: vec![NO_NODE; nodes],
        };
        search.routes.tree.costs[source as usize] = 0.0;
        search.queue.push_back(source);
        search
    }

    /// Takes at most as many nodes from the queue as the graph has. That pays for one search for cycles.
    fn relax(&mut self, graph: &Adjacency, worker: &mut Worker) -> Result<(), Cancelled> {
        let tree = &mut self.routes.tree;
        for _ in graph.nodes() {
            let Some(node) = self.queue.pop_front() else { break };
            worker.spend(2 * graph.degree(node))?;
            self.is_queued.remove(node as usize);
            let own_cost = tree.cost_to(node);
            for position in graph.positions(node) {
                let target = graph.target(position) as usize;
                let cost = own_cost + graph.weight(position);
                if cost < tree.costs[target] && !self.is_on_cycle.contains(target) {
                    tree.costs[target] = cost;
                    tree.steps[target] = (node, position);
                    if !self.is_queued.put(target) {
                        self.queue.push_back(target as Node);
                    }
                }
            }
        }
        Ok(())
    }

    /// Walks back from each node. A walk that meets itself has found a cycle, whose steps never change again.
    fn find_cycles(&mut self, worker: &mut Worker) -> Result<(), Cancelled> {
        let tree = &self.routes.tree;
        self.walks.fill(NO_NODE);
        for start in 0..self.walks.len() as Node {
            let mut next = Some(start);
            while let Some(node) = next.filter(|node| self.walks[*node as usize] == NO_NODE) {
                worker.spend(4)?;
                self.walks[node as usize] = start;
                next = tree.parent(node);
            }
            if let Some(met) = next
                && self.walks[met as usize] == start
                && !self.is_on_cycle.contains(met as usize)
            {
                self.is_on_cycle.extend(around(tree, met).map(|node| node as usize));
                self.routes.cycles.extend(around(tree, met).min());
            }
        }
        Ok(())
    }
}

/// Returns the nodes of a cycle, against its direction.
fn around(tree: &PathTree, first: Node) -> impl Iterator<Item = Node> {
    std::iter::successors(Some(first), move |node| {
        tree.parent(*node).filter(|parent| *parent != first)
    })
}

impl Routes {
    pub fn has_negative_cycle(&self) -> bool {
        !self.cycles.is_empty()
    }

    /// Each cycle begins and ends with its least node. The graph must be the one that was searched.
    pub fn negative_cycles(&self, graph: &Adjacency) -> impl Iterator<Item = Path> {
        self.cycles.iter().map(|&first| {
            let mut nodes = Vec::from_iter(around(&self.tree, first).chain([first]));
            nodes.reverse();
            let relationships = Vec::from_iter(nodes[1..].iter().map(|node| self.tree.steps[*node as usize].1));
            let mut costs = vec![0.0];
            for position in &relationships {
                costs.push(costs[costs.len() - 1] + graph.weight(*position));
            }
            Path {
                nodes,
                costs,
                relationships,
            }
        })
    }
}
