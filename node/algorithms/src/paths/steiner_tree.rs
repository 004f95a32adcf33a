//! A light tree of paths from one node to some targets (Takahashi and Matsuyama, 1980).
//!
//! The tree repeatedly gains the cheapest path to the nearest target. One search finds all of these paths, because the nodes
//! of each path return to its queue with the distance 0.

use fixedbitset::FixedBitSet;

use super::Branch;
use crate::graph::{Adjacency, Shape};
use crate::heap::NodeHeap;
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node};

/// The search takes a negative weight for zero.
pub struct SteinerTree<'a> {
    pub source: Node,
    /// A target that the source does not reach is left out.
    pub targets: &'a [Node],
    /// If this is set, parts of the finished tree are replaced by single relationships that are cheaper.
    pub reroutes: bool,
}

struct Tree {
    branches: Vec<Option<Branch>>,
    /// The nodes of the tree, beginning with the source.
    ///
    /// Invariant: each node comes after its parent.
    order: Vec<Node>,
    /// The source and the targets.
    is_terminal: FixedBitSet,
}

impl Algorithm for SteinerTree<'_> {
    /// The source is its own parent, with the weight 0. A node outside the tree has no branch.
    type Output = Vec<Option<Branch>>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * (61 + NodeHeap::BYTES_OF_A_NODE)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled> {
        job.alone(|worker| {
            let mut tree = self.grow(graph, worker, job)?;
            if self.reroutes {
                // Of two nodes in different subtrees, each precedes the other in one of the two passes.
                for _ in 0..2 {
                    let ranks = tree.mirror(worker)?;
                    let offers = tree.offers(graph, worker, &ranks)?;
                    tree.reroute(worker, &offers)?;
                }
            }
            Ok(tree.branches)
        })
    }
}

impl SteinerTree<'_> {
    fn grow(&self, graph: &Adjacency, worker: &mut Worker, job: &Job) -> Result<Tree, Cancelled> {
        let nodes = graph.node_count();
        let root = Branch {
            parent: self.source,
            weight: 0.0,
        };
        let mut tree = Tree {
            branches: vec![None; nodes],
            order: Vec::with_capacity(nodes),
            is_terminal: FixedBitSet::with_capacity(nodes),
        };
        tree.branches[self.source as usize] = Some(root);
        tree.order.push(self.source);
        tree.is_terminal.insert(self.source as usize);
        tree.is_terminal.extend(self.targets.iter().map(|node| *node as usize));
        let wanted = tree.is_terminal.count_ones(..) - 1;
        let mut found = 0;
        let mut distances = vec![f64::INFINITY; nodes];
        let mut steps = vec![root; nodes];
        let mut heap = NodeHeap::new(nodes);
        distances[self.source as usize] = 0.0;
        heap.lower(self.source, 0.0);
        while found < wanted
            && let Some(node) = heap.pop()
        {
            worker.spend(16 + graph.degree(node))?;
            if tree.is_terminal.contains(node as usize) && !tree.has(node) {
                let known = tree.order.len();
                let mut member = node;
                while !tree.has(member) {
                    worker.spend(16)?;
                    found += usize::from(tree.is_terminal.contains(member as usize));
                    tree.branches[member as usize] = Some(steps[member as usize]);
                    tree.order.push(member);
                    distances[member as usize] = 0.0;
                    heap.lower(member, 0.0);
                    member = steps[member as usize].parent;
                }
                tree.order[known..].reverse();
                job.report(found, wanted);
                continue;
            }
            let own_distance = distances[node as usize];
            graph.visit(node, |target, weight| {
                let distance = own_distance + weight.clamp(0.0, f64::INFINITY);
                if distance < distances[target as usize] {
                    distances[target as usize] = distance;
                    steps[target as usize] = Branch { parent: node, weight };
                    heap.lower(target, distance);
                }
            });
        }
        Ok(tree)
    }
}

impl Tree {
    fn has(&self, node: Node) -> bool {
        self.branches[node as usize].is_some()
    }

    fn branch(&self, node: Node) -> Branch {
        self.branches[node as usize].expect("the node is in the tree")
    }

    /// Sorts the nodes into the preorder in which siblings have changed places. Returns the position of each node.
    fn mirror(&mut self, worker: &mut Worker) -> Result<Vec<u32>, Cancelled> {
        let mut sizes = vec![1_u32; self.branches.len()];
        for &node in self.order[1..].iter().rev() {
            worker.spend(2)?;
            sizes[self.branch(node).parent as usize] += sizes[node as usize];
        }
        // A subtree takes the last free positions of its parent's. When its size is used, that becomes the end of its own.
        let mut ranks = vec![0; self.branches.len()];
        for &node in &self.order[1..] {
            worker.spend(4)?;
            let parent = self.branch(node).parent as usize;
            let end = sizes[parent];
            ranks[node as usize] = end - sizes[node as usize];
            sizes[parent] = ranks[node as usize];
            sizes[node as usize] = end;
        }
        worker.spend(16 * self.order.len())?;
        self.order.sort_unstable_by_key(|node| ranks[*node as usize]);
        Ok(ranks)
    }

    /// Returns the cheapest relationship to each node from an earlier one that is not its parent. It cannot close a cycle.
    fn offers(&self, graph: &Adjacency, worker: &mut Worker, ranks: &[u32]) -> Result<Vec<Branch>, Cancelled> {
        let none = Branch {
            parent: NO_NODE,
            weight: f64::INFINITY,
        };
        let mut offers = vec![none; self.branches.len()];
        for &parent in &self.order {
            worker.spend(2 * graph.degree(parent))?;
            graph.visit(parent, |target, weight| {
                if ranks[parent as usize] < ranks[target as usize]
                    && self.branch(target).parent != parent
                    && weight < offers[target as usize].weight
                {
                    offers[target as usize] = Branch { parent, weight };
                }
            });
        }
        Ok(offers)
    }

    /// Replaces the beginning of each key path by the offer that saves the most.
    ///
    /// A key path connects two nodes that are terminals or have several children, and passes no such node.
    fn reroute(&mut self, worker: &mut Worker, offers: &[Branch]) -> Result<(), Cancelled> {
        let mut children = vec![0_u32; self.branches.len()];
        for &node in &self.order[1..] {
            children[self.branch(node).parent as usize] += 1;
        }
        let mut path = Vec::with_capacity(self.order.len());
        let mut is_on_path = FixedBitSet::with_capacity(self.branches.len());
        for &last in &self.order[1..] {
            let is_key = |node: Node| self.is_terminal.contains(node as usize) || children[node as usize] > 1;
            if !is_key(last) {
                continue;
            }
            let above = |node: &Node| Some(self.branch(*node).parent).filter(|parent| !is_key(*parent));
            path.clear();
            path.extend(std::iter::successors(Some(last), above));
            path.reverse();
            worker.spend(8 * path.len())?;
            is_on_path.extend(path.iter().map(|node| *node as usize));
            let mut replaced_weight = 0.0;
            let mut best_saving = 0.0;
            let mut best = None;
            for (position, &node) in path.iter().enumerate() {
                replaced_weight += self.branch(node).weight;
                let offer = offers[node as usize];
                let saving = replaced_weight - offer.weight;
                if saving > best_saving && self.has(offer.parent) && !is_on_path.contains(offer.parent as usize) {
                    best_saving = saving;
                    best = Some(position);
                }
            }
            path.iter().for_each(|node| is_on_path.remove(*node as usize));
            if let Some(position) = best {
                let offer = offers[path[position] as usize];
                children[self.branch(path[0]).parent as usize] -= 1;
                children[offer.parent as usize] += 1;
                self.branches[path[position] as usize] = Some(offer);
                for node in &path[..position] {
                    self.branches[*node as usize] = None;
                }
            }
        }
        self.order.retain(|node| self.branches[*node as usize].is_some());
        Ok(())
    }
}
