//! The arrays on which all algorithms work, and how they are built: from a list, from other graphs, or at random.

mod build;
mod collapse;
mod draw;
mod generate;
mod sample;
mod select;

use std::ops::Range;
use std::sync::Arc;

pub use self::build::{Aggregation, Orientation, Property, RelationshipList, Relationships};
pub use self::collapse::PathCollapse;
pub(crate) use self::draw::TargetDraws;
pub use self::generate::{DegreeDistribution, RandomGraph};
pub use self::sample::{Sample, Sampling};
pub use self::select::Selection;
use crate::job::Worker;
use crate::{Cancelled, Node};

/// The relationships that leave each node. An undirected relationship leaves both of its nodes, and a loop its node twice.
///
/// A clone shares the arrays.
#[derive(Clone, Debug)]
pub struct Adjacency {
    /// The relationships of a node begin at its offset, and end at the next one.
    offsets: Arc<Vec<usize>>,
    /// Invariant: the targets of each node are sorted.
    targets: Arc<Vec<Node>>,
    weights: Option<Arc<Vec<f64>>>,
    is_undirected: bool,
}

/// What the memory of an algorithm depends on. It can describe a graph that does not exist yet.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    pub nodes: usize,
    /// An undirected relationship counts twice.
    pub relationships: usize,
    pub is_weighted: bool,
    pub is_undirected: bool,
}

impl Shape {
    /// Returns the bytes of an adjacency.
    pub fn bytes(self) -> usize {
        8 * self.nodes + self.relationships * if self.is_weighted { 12 } else { 4 }
    }

    pub(crate) fn bytes_of_reversal(self) -> usize {
        if self.is_undirected { 0 } else { self.bytes() }
    }
}

impl Adjacency {
    pub fn shape(&self) -> Shape {
        Shape {
            nodes: self.node_count(),
            relationships: self.targets.len(),
            is_weighted: self.weights.is_some(),
            is_undirected: self.is_undirected,
        }
    }

    #[inline]
    pub fn node_count(&self) -> usize {
        self.offsets.len() - 1
    }

    #[inline]
    pub fn nodes(&self) -> Range<Node> {
        0..self.node_count() as Node
    }

    /// Returns the positions of a node's relationships, which identify them.
    #[inline]
    pub fn positions(&self, node: Node) -> Range<usize> {
        self.offsets[node as usize]..self.offsets[node as usize + 1]
    }

    #[inline]
    pub fn degree(&self, node: Node) -> usize {
        self.positions(node).len()
    }

    #[inline]
    pub fn targets(&self, node: Node) -> &[Node] {
        &self.targets[self.positions(node)]
    }

    #[inline]
    pub fn target(&self, position: usize) -> Node {
        self.targets[position]
    }

    /// Every relationship of an unweighted graph has the weight 1.
    #[inline]
    pub fn weight(&self, position: usize) -> f64 {
        self.weights.as_ref().map_or(1.0, |weights| weights[position])
    }

    /// Calls `visit` with the target and the weight of each relationship of a node.
    #[inline(always)]
    pub fn visit(&self, node: Node, mut visit: impl FnMut(Node, f64)) {
        let targets = self.targets(node).iter();
        match &self.weights {
            None => targets.for_each(|target| visit(*target, 1.0)),
            Some(weights) => {
                let weighted = targets.zip(&weights[self.positions(node)]);
                weighted.for_each(|(target, weight)| visit(*target, *weight));
            }
        }
    }

    /// Returns the sum of a node's positive weights.
    pub fn weighted_degree(&self, node: Node) -> f64 {
        match &self.weights {
            None => self.degree(node) as f64,
            Some(weights) => weights[self.positions(node)]
                .iter()
                .fold(0.0, |sum, weight| sum + weight.max(0.0)),
        }
    }

    /// Returns each of a node's targets once.
    pub fn distinct_targets(&self, node: Node) -> impl Iterator<Item = Node> {
        self.targets(node)
            .chunk_by(|left, right| left == right)
            .map(|equal| equal[0])
    }

    /// Returns the graph in which each node has its incoming relationships.
    pub(crate) fn reversed(&self, worker: &mut Worker) -> Result<Adjacency, Cancelled> {
        if self.is_undirected {
            return Ok(self.clone());
        }
        let mut rows = RowFiller::count(worker, self.node_count(), self.targets.iter().copied())?;
        let mut targets = vec![0; self.targets.len()];
        let mut weights = self.weights.as_ref().map(|weights| vec![0.0; weights.len()]);
        for node in self.nodes() {
            worker.spend(4 * self.degree(node))?;
            self.visit(node, |target, weight| {
                let position = rows.next_position(target);
                targets[position] = node;
                if let Some(weights) = &mut weights {
                    weights[position] = weight;
                }
            });
        }
        Ok(Adjacency::new(rows.into_offsets(), targets, weights, false))
    }

    /// Returns a directed graph with the relationships whose source and target pass a test. Of parallel ones, the first stays.
    pub(crate) fn filtered(
        &self,
        worker: &mut Worker,
        keeps: impl Fn(Node, Node) -> bool,
    ) -> Result<Adjacency, Cancelled> {
        let mut offsets = Vec::with_capacity(self.offsets.len());
        let mut targets = Vec::with_capacity(self.targets.len());
        let mut weights = self.weights.as_ref().map(|weights| Vec::with_capacity(weights.len()));
        offsets.push(0);
        for node in self.nodes() {
            worker.spend(self.degree(node))?;
            let mut previous = None;
            self.visit(node, |target, weight| {
                if previous.replace(target) != Some(target) && keeps(node, target) {
                    targets.push(target);
                    weights.iter_mut().for_each(|weights| weights.push(weight));
                }
            });
            offsets.push(targets.len());
        }
        Ok(Adjacency::new(offsets, targets, weights, false))
    }

    pub(crate) fn unweighted(&self) -> Adjacency {
        Adjacency {
            weights: None,
            ..self.clone()
        }
    }

    pub(crate) fn new(offsets: Vec<usize>, targets: Vec<Node>, weights: Option<Vec<f64>>, is_undirected: bool) -> Self {
        Adjacency {
            offsets: Arc::new(offsets),
            targets: Arc::new(targets),
            weights: weights.map(Arc::new),
            is_undirected,
        }
    }
}

/// The positions of a counting sort, which puts items into the rows of their nodes.
pub(crate) struct RowFiller {
    /// The entry after that of a node is the next free position of its row.
    offsets: Vec<usize>,
}

impl RowFiller {
    /// Takes the node of each item.
    pub fn count(worker: &mut Worker, nodes: usize, rows: impl Iterator<Item = Node>) -> Result<Self, Cancelled> {
        let mut offsets = vec![0; nodes + 1];
        for row in rows {
            worker.spend(1)?;
            offsets[row as usize + 1] += 1;
        }
        let mut before = 0;
        for offset in &mut offsets {
            before += std::mem::replace(offset, before);
        }
        Ok(RowFiller { offsets })
    }

    #[inline]
    pub fn next_position(&mut self, row: Node) -> usize {
        let next = &mut self.offsets[row as usize + 1];
        *next += 1;
        *next - 1
    }

    /// Every counted item must have got its position.
    pub fn into_offsets(self) -> Vec<usize> {
        self.offsets
    }
}
