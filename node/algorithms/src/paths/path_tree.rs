//! The paths that a search has found, stored as the last step to each node.

use fixedbitset::FixedBitSet;

use crate::{NO_NODE, Node};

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
    /// The nodes whose best path is known, in the order in which they were found.
    pub reached: Vec<Node>,
    pub(super) is_reached: FixedBitSet,
    pub(super) costs: Vec<f64>,
    /// The last node and the last relationship before each node.
    ///
    /// Invariant: the steps back from a reached node end at [`NO_NODE`].
    pub(super) steps: Vec<(Node, usize)>,
}

impl PathTree {
    pub(super) const BYTES_OF_A_NODE: usize = 29;

    pub(super) fn new(nodes: usize) -> Self {
        PathTree {
            reached: Vec::with_capacity(nodes),
            is_reached: FixedBitSet::with_capacity(nodes),
            costs: vec![f64::INFINITY; nodes],
            steps: vec![(NO_NODE, 0); nodes],
        }
    }

    #[inline]
    pub(super) fn reach(&mut self, node: Node) {
        self.reached.push(node);
        self.is_reached.insert(node as usize);
    }

    /// Returns the node before this one on its path.
    pub(super) fn parent(&self, node: Node) -> Option<Node> {
        Some(self.steps[node as usize].0).filter(|parent| *parent != NO_NODE)
    }

    /// The node must have been reached.
    pub fn cost_to(&self, node: Node) -> f64 {
        self.costs[node as usize]
    }

    pub fn path_to(&self, target: Node) -> Option<Path> {
        if !self.is_reached.contains(target as usize) {
            return None;
        }
        let mut nodes = Vec::from_iter(std::iter::successors(Some(target), |node| self.parent(*node)));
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
