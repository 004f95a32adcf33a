//! Compares nodes by the targets of their relationships. Loops are left out, and parallel relationships count once.
//!
//! A node is compared only with those that share a target with it, unless a similarity of zero is wanted too.

use std::ops::RangeInclusive;

use super::table::offer;
use super::{Filters, SimilarNodes};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum NeighbourhoodMetric {
    /// The common targets, divided by all targets of both nodes.
    Jaccard,
    /// The common targets, divided by those of the node that has fewer.
    Overlap,
    Cosine,
}

pub struct NodeSimilarity<'a> {
    pub metric: NeighbourhoodMetric,
    /// The most pairs for each source.
    pub k: usize,
    /// The least similar nodes are wanted instead of the most similar ones.
    pub is_ascending: bool,
    /// The least similarity of a pair.
    pub cutoff: f64,
    /// Only nodes with so many other nodes as targets are compared.
    pub degrees: RangeInclusive<usize>,
    pub filters: Filters<'a>,
}

/// What the present source has in common with other nodes.
struct Common {
    amounts: Vec<f64>,
    is_listed: Vec<bool>,
    nodes: Vec<Node>,
}

impl Algorithm for NodeSimilarity<'_> {
    type Output = SimilarNodes;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        SimilarNodes::bytes(shape.nodes, self.k).saturating_add(3 * shape.bytes() + shape.nodes * (8 + 13 * threads))
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<SimilarNodes, Cancelled> {
        let nodes = graph.node_count();
        let outgoing = job.alone(|worker| graph.filtered(worker, |source, target| source != target))?;
        let is_compared = |node| self.degrees.contains(&outgoing.degree(node));
        let is_target = |node| is_compared(node) && self.filters.is_target(node);
        let incoming = job.alone(|worker| {
            outgoing
                .filtered(worker, |source, _| is_target(source))?
                .reversed(worker)
        })?;
        let mut sizes = vec![0.0; nodes];
        job.fill(&mut sizes, |worker, node| {
            let mut size = 0.0;
            outgoing.visit(node, |_, weight| size += self.metric.common(weight, weight));
            worker.spend(outgoing.degree(node)).map(|()| size)
        })?;
        let new_common = || Common {
            amounts: vec![0.0; nodes],
            is_listed: vec![false; nodes],
            nodes: Vec::with_capacity(nodes),
        };
        let sign = if self.is_ascending { -1.0 } else { 1.0 };
        let mut similar = SimilarNodes::new(nodes, self.k);
        job.for_rows(
            &mut similar.entries,
            similar.width,
            new_common,
            |worker, common, source, row| {
                if !is_compared(source) || !self.filters.is_source(source) {
                    return Ok(());
                }
                for position in outgoing.positions(source) {
                    let shared = outgoing.target(position);
                    let own_weight = outgoing.weight(position);
                    worker.spend(2 * incoming.degree(shared))?;
                    incoming.visit(shared, |other, weight| {
                        common.add(other, self.metric.common(own_weight, weight))
                    });
                }
                if self.cutoff <= 0.0 {
                    worker.spend(nodes)?;
                    graph
                        .nodes()
                        .filter(|node| is_target(*node))
                        .for_each(|node| common.add(node, 0.0));
                }
                for other in common.nodes.drain(..) {
                    common.is_listed[other as usize] = false;
                    let amount = std::mem::take(&mut common.amounts[other as usize]);
                    let similarity = self
                        .metric
                        .similarity(amount, sizes[source as usize], sizes[other as usize]);
                    if other != source && similarity >= self.cutoff && offer(row, other, sign * similarity) {
                        worker.spend(row.len() / 4)?;
                    }
                }
                row.iter_mut().for_each(|entry| entry.score *= sign);
                Ok(())
            },
        )?;
        Ok(similar)
    }
}

impl Common {
    #[inline]
    fn add(&mut self, node: Node, amount: f64) {
        if !std::mem::replace(&mut self.is_listed[node as usize], true) {
            self.nodes.push(node);
        }
        self.amounts[node as usize] += amount;
    }
}

impl NeighbourhoodMetric {
    /// Returns what two relationships to the same target add. The size of a node is what it has in common with itself.
    #[inline]
    fn common(self, left: f64, right: f64) -> f64 {
        if self == NeighbourhoodMetric::Cosine {
            left * right
        } else {
            left.min(right)
        }
    }

    #[inline]
    fn similarity(self, common: f64, left_size: f64, right_size: f64) -> f64 {
        let divisor = match self {
            NeighbourhoodMetric::Jaccard => left_size + right_size - common,
            NeighbourhoodMetric::Overlap => left_size.min(right_size),
            NeighbourhoodMetric::Cosine => (left_size * right_size).sqrt(),
        };
        if divisor == 0.0 { 0.0 } else { common / divisor }
    }
}
