//! Finds the pairs of nodes that a path with a given sequence of types connects.
//!
//! A breadth-first search begins at each node, and follows one type at each depth. It visits a node only once, so a node that a
//! beginning of the sequence reaches is never an end.

use fixedbitset::FixedBitSet;

use super::Adjacency;
use crate::job::Worker;
use crate::{Cancelled, Job, Node};

pub struct PathCollapse<'a> {
    pub node_count: usize,
    /// Each template has the relationships of each step of its paths.
    pub templates: &'a [Vec<&'a Adjacency>],
    /// If this is given, the paths use only these nodes.
    pub nodes: Option<&'a FixedBitSet>,
    /// Whether a path may return to its first node.
    pub allows_loops: bool,
}

struct Search {
    /// The nodes of each depth follow those of the depth before.
    reached: Vec<Node>,
    seen: FixedBitSet,
}

impl PathCollapse<'_> {
    /// Returns an upper bound of the bytes that [`PathCollapse::run`] allocates.
    pub fn memory(&self) -> usize {
        4 * (self.node_count + 1) + self.node_count / 8
    }

    /// Calls `found` with the source and the target of each pair, once for each template that connects them.
    pub fn run<E: From<Cancelled>>(
        &self,
        job: &Job,
        mut found: impl FnMut([Node; 2]) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut search = Search {
            reached: Vec::with_capacity(self.node_count + 1),
            seen: FixedBitSet::with_capacity(self.node_count),
        };
        job.alone(|worker| {
            for source in (0..self.node_count as Node).filter(|node| self.has(*node)) {
                job.report(source as usize, self.node_count);
                for template in self.templates {
                    for target in self.ends(worker, &mut search, source, template)? {
                        worker.spend(8)?;
                        if let Err(error) = found([source, *target]) {
                            return Ok(Err(error));
                        }
                    }
                }
            }
            Ok(Ok(()))
        })?
    }

    fn has(&self, node: Node) -> bool {
        self.nodes.is_none_or(|nodes| nodes.contains(node as usize))
    }

    fn ends<'s>(
        &self,
        worker: &mut Worker,
        search: &'s mut Search,
        source: Node,
        template: &[&Adjacency],
    ) -> Result<&'s [Node], Cancelled> {
        let Search { reached, seen } = search;
        worker.spend(reached.len() + template.len())?;
        reached.drain(..).for_each(|node| seen.remove(node as usize));
        reached.push(source);
        seen.set(source as usize, !self.allows_loops);
        let mut frontier = 0..1;
        for step in template {
            for position in frontier.clone() {
                let targets = step.targets(reached[position]);
                worker.spend(2 * targets.len())?;
                let is_new = |target: &Node| self.has(*target) && !seen.put(*target as usize);
                reached.extend(targets.iter().copied().filter(is_new));
            }
            frontier = frontier.end..reached.len();
        }
        Ok(&reached[frontier])
    }
}
