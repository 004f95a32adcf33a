//! Chooses a share of the nodes by random walks with restarts (Leskovec and Faloutsos, "Sampling from Large Graphs", 2006).
//!
//! A walk can also prefer neighbours with which its node shares few neighbours, so that it leaves a cluster sooner (Li and
//! others, "Walking with Perception: Efficient Random Walk Sampling via Common Neighbor Awareness", 2019).

use fixedbitset::FixedBitSet;
use rand::Rng;
use rand::rngs::SmallRng;

use super::{Adjacency, Shape, TargetDraws};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node, random};

/// A start node is given up after so many steps in a row that add no node. The paper waits for 100 steps for each node of the
/// graph, which takes quadratic time on a graph of many components.
const MAX_FRUITLESS_STEPS: u32 = 256;
/// A step is taken after so many rejections, because loops can give every step of a node the chance 0.
const MAX_REJECTIONS: usize = 32;
/// A step reads memory at random places, so it counts like the visit of so many relationships.
const COST_OF_A_STEP: usize = 16;

#[derive(Clone, Copy)]
pub struct Sampling<'a> {
    /// The share of each stratum that is chosen, from 0 to 1. The number of its nodes is rounded.
    pub ratio: f64,
    pub restart_probability: f64,
    /// The walks begin at these distinct nodes. When those lead to nothing new, they begin at random nodes.
    pub starts: &'a [Node],
    /// The stratum of each node, which is less than the number of nodes. If this is empty, all nodes are in one stratum.
    pub strata: &'a [u32],
    pub avoids_common_neighbours: bool,
    pub seed: u64,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Sample {
    pub nodes: FixedBitSet,
    /// The number of nodes at which a walk has begun.
    pub start_count: usize,
}

struct Sampler<'a> {
    options: Sampling<'a>,
    graph: &'a Adjacency,
    draws: TargetDraws<'a>,
    random: SmallRng,
    chosen: FixedBitSet,
    /// The number of nodes that each stratum still lacks.
    lacking: Vec<u32>,
    /// Invariant: this is the sum of `lacking`.
    total_lacking: usize,
}

struct Start {
    node: Node,
    fruitless_steps: u32,
    is_used: bool,
}

impl Algorithm for Sampling<'_> {
    type Output = Sample;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let of_strata = 4 * self.strata.len();
        let of_starts = size_of::<Start>() * self.starts.len();
        TargetDraws::bytes(shape) + 4 * shape.nodes + shape.nodes / 8 + of_strata + of_starts
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Sample, Cancelled> {
        job.alone(|worker| {
            let mut sampler = Sampler::new(*self, graph, worker)?;
            let size = sampler.total_lacking;
            let mut starts = Vec::from_iter(self.starts.iter().copied().map(Start::at));
            let mut candidates = Vec::from_iter(graph.nodes());
            let mut start_count = 0;
            while sampler.total_lacking > 0 {
                if starts.is_empty() {
                    starts.push(Start::at(sampler.draw_wanted(worker, &mut candidates)?));
                }
                let position = sampler.random.random_range(0..starts.len());
                let start = &mut starts[position];
                if !start.is_used {
                    start.is_used = true;
                    start_count += 1;
                }
                sampler.walk(worker, start)?;
                if start.fruitless_steps >= MAX_FRUITLESS_STEPS {
                    starts.swap_remove(position);
                }
                job.report(size - sampler.total_lacking, size);
            }
            Ok(Sample {
                nodes: sampler.chosen,
                start_count,
            })
        })
    }
}

impl Start {
    fn at(node: Node) -> Self {
        Start {
            node,
            fruitless_steps: 0,
            is_used: false,
        }
    }
}

impl<'a> Sampler<'a> {
    fn new(options: Sampling<'a>, graph: &'a Adjacency, worker: &mut Worker) -> Result<Self, Cancelled> {
        let mut lacking = vec![0_u32; options.strata.len().max(1)];
        for node in graph.nodes() {
            worker.spend(1)?;
            lacking[options.stratum_of(node)] += 1;
        }
        for count in &mut lacking {
            *count = (f64::from(*count) * options.ratio).round() as u32;
        }
        Ok(Sampler {
            options,
            graph,
            draws: TargetDraws::new(graph, worker)?,
            random: random(options.seed, 0),
            chosen: FixedBitSet::with_capacity(graph.node_count()),
            total_lacking: lacking.iter().map(|count| *count as usize).sum(),
            lacking,
        })
    }

    fn wants(&self, node: Node) -> bool {
        !self.chosen.contains(node as usize) && self.lacking[self.options.stratum_of(node)] > 0
    }

    /// Adds a node to the sample if that wants it, and returns whether it did.
    fn offer(&mut self, node: Node) -> bool {
        let is_wanted = self.wants(node);
        if is_wanted {
            self.chosen.insert(node as usize);
            self.lacking[self.options.stratum_of(node)] -= 1;
            self.total_lacking -= 1;
        }
        is_wanted
    }

    /// Draws a node that the sample wants. The candidates include all of these, because an unwanted node stays unwanted.
    fn draw_wanted(&mut self, worker: &mut Worker, candidates: &mut Vec<Node>) -> Result<Node, Cancelled> {
        loop {
            worker.spend(COST_OF_A_STEP)?;
            let node = candidates.swap_remove(self.random.random_range(0..candidates.len()));
            if self.wants(node) {
                return Ok(node);
            }
        }
    }

    /// Walks until a restart, a dead end, or the end of the sampling. It tries at least one step.
    fn walk(&mut self, worker: &mut Worker, start: &mut Start) -> Result<(), Cancelled> {
        self.offer(start.node);
        let mut node = start.node;
        while self.total_lacking > 0 && start.fruitless_steps < MAX_FRUITLESS_STEPS {
            let Some(next) = self.step(worker, node)? else {
                if node == start.node {
                    start.fruitless_steps = MAX_FRUITLESS_STEPS;
                }
                break;
            };
            node = next;
            start.fruitless_steps = if self.offer(node) { 0 } else { start.fruitless_steps + 1 };
            if self.random.random::<f64>() < self.options.restart_probability {
                break;
            }
        }
        Ok(())
    }

    fn step(&mut self, worker: &mut Worker, node: Node) -> Result<Option<Node>, Cancelled> {
        let mut rejections = 0;
        loop {
            worker.spend(COST_OF_A_STEP)?;
            let Some(next) = self.draws.draw(node, &mut self.random) else {
                return Ok(None);
            };
            let may_reject = self.options.avoids_common_neighbours && rejections < MAX_REJECTIONS;
            if !may_reject || self.random.random::<f64>() >= self.common_share(worker, node, next)? {
                return Ok(Some(next));
            }
            rejections += 1;
        }
    }

    /// Returns the number of common neighbours of two nodes, divided by the lesser of their degrees.
    fn common_share(&self, worker: &mut Worker, left: Node, right: Node) -> Result<f64, Cancelled> {
        let mut rows = [left, right].map(|node| self.graph.targets(node));
        rows.sort_by_key(|row| row.len());
        let [shorter, longer] = rows;
        worker.spend(8 * shorter.len())?;
        let common = shorter.iter().filter(|node| longer.binary_search(node).is_ok());
        Ok(common.count() as f64 / shorter.len().max(1) as f64)
    }
}

impl Sampling<'_> {
    fn stratum_of(&self, node: Node) -> usize {
        self.strata.get(node as usize).map_or(0, |stratum| *stratum as usize)
    }
}
