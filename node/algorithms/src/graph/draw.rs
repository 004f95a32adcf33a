//! Draws one of a node's relationships, with chances that are proportional to their weights.

use rand::Rng;

use super::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Cancelled, Node};

pub struct TargetDraws<'a> {
    graph: &'a Adjacency,
    /// For each relationship of a weighted graph, the sum of its node's weights up to and with its own.
    running_weights: Vec<f64>,
}

impl<'a> TargetDraws<'a> {
    pub fn bytes(shape: Shape) -> usize {
        if shape.is_weighted { 8 * shape.relationships } else { 0 }
    }

    pub fn new(graph: &'a Adjacency, worker: &mut Worker) -> Result<Self, Cancelled> {
        let mut running_weights = Vec::with_capacity(Self::bytes(graph.shape()) / 8);
        for node in graph.nodes().filter(|_| graph.shape().is_weighted) {
            worker.spend(graph.degree(node))?;
            let mut sum = 0.0;
            graph.visit(node, |_, weight| {
                sum += weight.max(0.0);
                running_weights.push(sum);
            });
        }
        Ok(TargetDraws { graph, running_weights })
    }

    /// Returns none if the node has no relationship with a positive weight.
    pub fn draw(&self, node: Node, random: &mut impl Rng) -> Option<Node> {
        let targets = self.graph.targets(node);
        if self.running_weights.is_empty() {
            return targets.get(random.random_range(0..targets.len().max(1))).copied();
        }
        let sums = &self.running_weights[self.graph.positions(node)];
        let point = random.random::<f64>() * sums.last()?;
        targets.get(sums.partition_point(|sum| *sum <= point)).copied()
    }
}
