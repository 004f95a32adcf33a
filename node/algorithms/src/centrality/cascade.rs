//! One simulation of the independent cascade model, in which each relationship is either live or blocked.
//!
//! A hash of its position says whether a relationship is live. Every evaluation therefore sees the same simulation, and a
//! simulation stores only which nodes are active.

use fixedbitset::FixedBitSet;
use rand::Rng;

use crate::community::StrongComponents;
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node, random};

pub(super) struct Cascade<'a> {
    graph: &'a Adjacency,
    salt: u64,
    /// A relationship is live unless its hash is greater.
    greatest_live_hash: u64,
    /// The nodes that the chosen nodes reach.
    is_active: FixedBitSet,
}

/// The memory of a breadth-first search, which all simulations share.
pub(super) struct Frontier {
    found: Vec<Node>,
    is_found: FixedBitSet,
    /// Counts the visited nodes and relationships.
    pub steps: usize,
}

impl<'a> Cascade<'a> {
    pub fn bytes(shape: Shape) -> usize {
        size_of::<Self>() + shape.nodes / 8 + 32
    }

    /// Returns an upper bound of the bytes that [`Cascade::add_all_gains`] allocates at one time.
    pub fn bytes_of_all_gains(shape: Shape) -> usize {
        let live = Shape {
            is_weighted: false,
            ..shape
        };
        2 * live.bytes() + StrongComponents.memory(live, 1)
    }

    pub fn new(graph: &'a Adjacency, probability: f64, seed: u64, number: usize) -> Self {
        Cascade {
            graph,
            salt: random(seed, number as u64).random(),
            greatest_live_hash: (probability * u64::MAX as f64) as u64,
            is_active: FixedBitSet::with_capacity(graph.node_count()),
        }
    }

    /// The hash is that of SplitMix64 (Steele, Lea and Flood, 2014).
    #[inline]
    fn is_live(&self, position: usize) -> bool {
        let mut hash = self
            .salt
            .wrapping_add((position as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        hash ^ (hash >> 31) <= self.greatest_live_hash
    }

    /// Returns the number of inactive nodes that a node reaches. The frontier then has these nodes.
    pub fn gain(&self, worker: &mut Worker, frontier: &mut Frontier, node: Node) -> Result<u64, Cancelled> {
        frontier.search(worker, self.graph, node, &self.is_active, |position| {
            self.is_live(position)
        })
    }

    pub fn activate(&mut self, worker: &mut Worker, frontier: &mut Frontier, node: Node) -> Result<(), Cancelled> {
        self.gain(worker, frontier, node)?;
        self.is_active.extend(frontier.found.iter().map(|node| *node as usize));
        Ok(())
    }

    /// Adds the gain of every node to its sum.
    ///
    /// Most of the work would be to visit the descendants of the largest strong component from each of its ancestors. They are
    /// counted once instead (Ohsaka, Akiba, Yoshida and Kawarabayashi, 2014).
    pub fn add_all_gains(&self, job: &Job, frontier: &mut Frontier, sums: &mut [u64]) -> Result<(), Cancelled> {
        let live = job.alone(|worker| self.live_graph(worker))?;
        let components = StrongComponents.run(&live, job)?;
        job.alone(|worker| {
            let mut sizes = vec![0_u32; components.len()];
            components.iter().for_each(|component| sizes[*component as usize] += 1);
            let Some(hub) = live.nodes().max_by_key(|node| sizes[*node as usize]) else {
                return Ok(());
            };
            let incoming = live.reversed(worker)?;
            frontier.search(worker, &incoming, hub, &self.is_active, |_| true)?;
            let is_ancestor = frontier.is_found.clone();
            let descendants = frontier.search(worker, &live, hub, &self.is_active, |_| true)?;
            let is_descendant = frontier.is_found.clone();
            for (node, sum) in live.nodes().zip(sums) {
                *sum += if is_ancestor.contains(node as usize) {
                    descendants + frontier.search(worker, &live, node, &is_descendant, |_| true)?
                } else {
                    frontier.search(worker, &live, node, &self.is_active, |_| true)?
                };
            }
            Ok(())
        })
    }

    /// Returns the graph of the live relationships between inactive nodes.
    fn live_graph(&self, worker: &mut Worker) -> Result<Adjacency, Cancelled> {
        let graph = self.graph;
        let is_inactive = |node: &Node| !self.is_active.contains(*node as usize);
        let mut offsets = Vec::with_capacity(graph.node_count() + 1);
        let mut targets = Vec::with_capacity(graph.shape().relationships);
        offsets.push(0);
        for node in graph.nodes() {
            worker.spend(graph.degree(node))?;
            if is_inactive(&node) {
                let positions = graph.positions(node).filter(|position| self.is_live(*position));
                targets.extend(positions.map(|position| graph.target(position)).filter(is_inactive));
            }
            offsets.push(targets.len());
        }
        Ok(Adjacency::new(offsets, targets, None, false))
    }
}

impl Frontier {
    pub const BYTES_OF_A_NODE: usize = 5;

    pub fn new(nodes: usize) -> Self {
        Frontier {
            found: Vec::with_capacity(nodes),
            is_found: FixedBitSet::with_capacity(nodes),
            steps: 0,
        }
    }

    /// Finds the nodes that `start` reaches without an excluded node, and returns their number.
    fn search(
        &mut self,
        worker: &mut Worker,
        graph: &Adjacency,
        start: Node,
        is_excluded: &FixedBitSet,
        may_follow: impl Fn(usize) -> bool,
    ) -> Result<u64, Cancelled> {
        worker.spend(self.found.len())?;
        self.steps += 1;
        for node in self.found.drain(..) {
            self.is_found.remove(node as usize);
        }
        self.add(start, is_excluded);
        let mut done = 0;
        while let Some(&node) = self.found.get(done) {
            worker.spend(graph.degree(node))?;
            self.steps += 1 + graph.degree(node);
            for position in graph.positions(node).filter(|position| may_follow(*position)) {
                self.add(graph.target(position), is_excluded);
            }
            done += 1;
        }
        Ok(done as u64)
    }

    #[inline]
    fn add(&mut self, node: Node, is_excluded: &FixedBitSet) {
        if !is_excluded.contains(node as usize) && !self.is_found.put(node as usize) {
            self.found.push(node);
        }
    }
}
