//! Divides the nodes into k parts with much weight between the parts (Festa, Pardalos, Resende and Ribeiro, 2002).
//!
//! Each attempt begins with a random division, and moves single nodes while that raises the weight. A variable neighbourhood
//! search then moves some nodes at random, repeats the local search, and keeps the result if it is better.

use std::collections::VecDeque;

use fixedbitset::FixedBitSet;
use rand::Rng;

use super::{Community, both_directions};
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node, random};

/// A local search ends after so many visits for each node. With weights, it could otherwise take exponential time.
const MAX_VISITS_OF_A_NODE: usize = 1_000;
/// A gain must exceed this share of the weights that it was computed from. A smaller one may be an error of rounding.
const PRECISION: f64 = 1e-12;

/// A weight that is not finite counts as zero.
pub struct MaxCut {
    /// The number of parts. It is at least 2.
    pub k: u8,
    pub attempts: usize,
    /// The most nodes that the variable neighbourhood search moves at random. With 0, there is no such search.
    pub max_shaken: usize,
    pub seed: u64,
}

pub struct Cut {
    /// The part of each node, which is less than k.
    pub parts: Vec<Community>,
    /// The weight of the relationships between different parts. An undirected relationship counts twice.
    pub weight: f64,
}

struct Attempt {
    number: usize,
    parts: Vec<u8>,
    weight: f64,
}

struct Search<'a> {
    adjacencies: &'a [Adjacency],
    parts: Vec<u8>,
    /// The weight between the last weighed node and each part.
    weights: Vec<f64>,
    /// The nodes whose best part may have changed.
    queue: VecDeque<Node>,
    is_queued: FixedBitSet,
    /// The nodes that have moved since the last result was kept, each with its part in that result.
    moved: Vec<(Node, u8)>,
    has_moved: FixedBitSet,
    /// What these moves have gained, and the sum of the weights from which that was computed.
    gain: f64,
    magnitude: f64,
}

impl Algorithm for MaxCut {
    type Output = Cut;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        shape.nodes * (4 + 15 * threads.min(self.attempts)) + shape.bytes_of_reversal()
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Cut, Cancelled> {
        let adjacencies = job.alone(|worker| both_directions(graph, worker))?;
        let better = |left: Attempt, right: Attempt| {
            std::cmp::max_by(left, right, |left, right| {
                left.weight
                    .total_cmp(&right.weight)
                    .then(right.number.cmp(&left.number))
            })
        };
        let best_of_threads = job.for_each(
            0..self.attempts,
            || None,
            |worker, best: &mut Option<Attempt>, number| {
                let attempt = self.attempt(worker, &adjacencies, number)?;
                *best = best.take().into_iter().chain([attempt]).reduce(better);
                Ok(())
            },
        )?;
        let best = best_of_threads.into_iter().flatten().reduce(better);
        let best = best.expect("there is at least one attempt");
        Ok(Cut {
            parts: best.parts.into_iter().map(Community::from).collect(),
            weight: best.weight,
        })
    }
}

impl MaxCut {
    fn attempt(&self, worker: &mut Worker, adjacencies: &[Adjacency], number: usize) -> Result<Attempt, Cancelled> {
        let graph = &adjacencies[0];
        let mut random = random(self.seed, number as u64);
        let parts = graph.nodes().map(|_| random.random_range(0..self.k)).collect();
        let mut search = Search::new(adjacencies, self.k, parts);
        search.improve(worker)?;
        search.keep();
        let mut shaken = 1;
        while shaken <= self.max_shaken.min(graph.node_count()) {
            for _ in 0..shaken {
                let node = random.random_range(graph.nodes());
                let other = random.random_range(0..self.k - 1);
                search.weigh(worker, node)?;
                search.move_to(node, other + u8::from(other >= search.parts[node as usize]));
            }
            search.improve(worker)?;
            if search.gain > PRECISION * search.magnitude {
                shaken = 1;
            } else {
                search.undo();
                shaken += 1;
            }
            search.keep();
        }
        let parts = search.parts;
        let mut weight = 0.0;
        for node in graph.nodes() {
            worker.spend(graph.degree(node))?;
            graph.visit(node, |target, own_weight| {
                if parts[target as usize] != parts[node as usize] && own_weight.is_finite() {
                    weight += own_weight;
                }
            });
        }
        Ok(Attempt { number, parts, weight })
    }
}

impl<'a> Search<'a> {
    fn new(adjacencies: &'a [Adjacency], k: u8, parts: Vec<u8>) -> Self {
        let nodes = parts.len();
        let mut is_queued = FixedBitSet::with_capacity(nodes);
        is_queued.insert_range(..);
        Search {
            adjacencies,
            parts,
            weights: vec![0.0; k.into()],
            queue: (0..nodes as Node).collect(),
            is_queued,
            moved: Vec::with_capacity(nodes),
            has_moved: FixedBitSet::with_capacity(nodes),
            gain: 0.0,
            magnitude: 0.0,
        }
    }

    /// Moves each queued node to the part to which it has the least weight, until no node is queued.
    fn improve(&mut self, worker: &mut Worker) -> Result<(), Cancelled> {
        for _ in 0..MAX_VISITS_OF_A_NODE * self.parts.len() {
            let Some(node) = self.queue.pop_front() else { break };
            let magnitude = self.weigh(worker, node)?;
            let own_weight = self.weights[usize::from(self.parts[node as usize])];
            let weights = self.weights.iter().enumerate();
            if let Some((part, least)) = weights.min_by(|left, right| left.1.total_cmp(right.1))
                && own_weight - least > PRECISION * magnitude
            {
                self.move_to(node, part as u8);
            }
            self.is_queued.remove(node as usize);
        }
        Ok(())
    }

    /// Adds up the weights of a node by part, and returns the sum of their absolute values.
    fn weigh(&mut self, worker: &mut Worker, node: Node) -> Result<f64, Cancelled> {
        let mut magnitude = 0.0;
        self.weights.fill(0.0);
        for adjacency in self.adjacencies {
            worker.spend(self.weights.len() + 4 * adjacency.degree(node))?;
            adjacency.visit(node, |target, weight| {
                if target != node && weight.is_finite() {
                    self.weights[usize::from(self.parts[target as usize])] += weight;
                    magnitude += weight.abs();
                }
            });
        }
        self.magnitude += magnitude;
        Ok(magnitude)
    }

    /// The node must be the last one that was weighed. It is queued after its neighbours, so that they can react first.
    fn move_to(&mut self, node: Node, part: u8) {
        let before = std::mem::replace(&mut self.parts[node as usize], part);
        self.gain += self.weights[usize::from(before)] - self.weights[usize::from(part)];
        if !self.has_moved.put(node as usize) {
            self.moved.push((node, before));
        }
        let neighbours = self.adjacencies.iter().flat_map(|adjacency| adjacency.targets(node));
        for &affected in neighbours.chain([&node]) {
            if !self.is_queued.put(affected as usize) {
                self.queue.push_back(affected);
            }
        }
    }

    /// Returns to the last result that was kept.
    fn undo(&mut self) {
        for &(node, part) in &self.moved {
            self.parts[node as usize] = part;
        }
    }

    fn keep(&mut self) {
        for (node, _) in self.moved.drain(..) {
            self.has_moved.remove(node as usize);
        }
        self.gain = 0.0;
        self.magnitude = 0.0;
    }
}
