//! A tree in an undirected graph whose nodes have prizes that exceed the weights of its relationships by much.
//!
//! It is the best subtree of the forest that the moats give (Johnson, Minkoff and Phillips, 2000).

use super::Branch;
use super::moats::{self, Edge};
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node};

pub struct PrizeTree<'a> {
    /// The prize of each node. One that is negative or NaN counts as zero.
    pub prizes: &'a [f64],
}

impl Algorithm for PrizeTree<'_> {
    /// The root is its own parent, with the weight 0. A node outside the tree has no branch.
    type Output = Vec<Option<Branch>>;

    /// Pruning needs less than the growth, whose memory is free by then.
    fn memory(&self, shape: Shape, _: usize) -> usize {
        moats::memory(shape)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled> {
        let prize = |node: Node| self.prizes[node as usize].max(0.0);
        job.alone(|worker| {
            let forest = moats::grow_forest(graph, worker, prize)?;
            let branches = from_the_leaves(worker, graph.node_count(), &forest)?;
            drop(forest);
            // The worth of a node is that of the best subtree which has it at the top.
            let mut worths = Vec::from_iter(graph.nodes().map(prize));
            for (node, branch) in &branches {
                worker.spend(2)?;
                worths[branch.parent as usize] += (worths[*node as usize] - branch.weight).max(0.0);
            }
            let mut tree = vec![None; graph.node_count()];
            let by_worth = |left: &Node, right: &Node| worths[*left as usize].total_cmp(&worths[*right as usize]);
            if let Some(parent) = graph.nodes().max_by(by_worth) {
                tree[parent as usize] = Some(Branch { parent, weight: 0.0 });
            }
            for &(node, branch) in branches.iter().rev() {
                worker.spend(2)?;
                if tree[branch.parent as usize].is_some() && worths[node as usize] > branch.weight {
                    tree[node as usize] = Some(branch);
                }
            }
            Ok(tree)
        })
    }
}

/// Gives each tree of a forest a root. Returns the branch of every other node, after the branches of its children.
fn from_the_leaves(worker: &mut Worker, nodes: usize, forest: &[Edge]) -> Result<Vec<(Node, Branch)>, Cancelled> {
    let mut degrees = vec![0_u32; nodes];
    // The exclusive or of the numbers of a node's remaining edges. For a leaf, that is the number of its only edge.
    let mut numbers = vec![0_u32; nodes];
    for (number, edge) in (0..).zip(forest) {
        worker.spend(4)?;
        for end in edge.ends {
            degrees[end as usize] += 1;
            numbers[end as usize] ^= number;
        }
    }
    let mut branches = Vec::with_capacity(forest.len());
    for mut leaf in 0..nodes as Node {
        while degrees[leaf as usize] == 1 {
            worker.spend(4)?;
            let number = numbers[leaf as usize];
            let Edge { ends, weight } = forest[number as usize];
            let parent = if ends[0] == leaf { ends[1] } else { ends[0] };
            branches.push((leaf, Branch { parent, weight }));
            degrees[leaf as usize] = 0;
            degrees[parent as usize] -= 1;
            numbers[parent as usize] ^= number;
            leaf = parent;
        }
    }
    Ok(branches)
}
