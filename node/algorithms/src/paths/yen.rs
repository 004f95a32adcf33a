//! The k cheapest paths without loops between two nodes (Yen, 1971, with Lawler's improvement of 1972).

use fixedbitset::FixedBitSet;

use super::dijkstra::Search;
use super::{Dijkstra, Path};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

/// Paths that differ only in a parallel relationship are different paths.
pub struct Yen {
    pub source: Node,
    pub target: Node,
    pub k: usize,
}

struct Candidate {
    path: Path,
    /// The position of the node at which it leaves the path from which it was derived.
    deviation: usize,
}

impl Algorithm for Yen {
    type Output = Vec<Path>;

    /// A path may have every node.
    fn memory(&self, shape: Shape, _: usize) -> usize {
        let paths = self.k.saturating_add(3).saturating_mul(20 * shape.nodes + 512);
        paths.saturating_add(shape.nodes * (1 + Search::BYTES_OF_A_NODE))
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<Path>, Cancelled> {
        let mut search = Search::new(graph.node_count());
        let mut is_before_spur = FixedBitSet::with_capacity(graph.node_count());
        let targets = &[self.target];
        let from = |source| Dijkstra {
            source,
            targets,
            estimate: None,
        };
        job.alone(|worker| {
            search.grow(graph, worker, &from(self.source), |_, _| true)?;
            let mut found: Vec<Path> = Vec::new();
            // The cheapest comes last. No more are kept than can still be needed.
            let mut candidates = Vec::from_iter(
                search
                    .tree
                    .path_to(self.target)
                    .map(|path| Candidate { path, deviation: 0 }),
            );
            while let Some(Candidate { path, deviation }) = candidates.pop() {
                found.push(path);
                job.report(found.len(), self.k);
                if found.len() >= self.k {
                    break;
                }
                let last = &found[found.len() - 1];
                is_before_spur.clear();
                is_before_spur.extend(last.nodes[..deviation].iter().map(|node| *node as usize));
                for spur in deviation..last.relationships.len() {
                    worker.spend(found.len() * (spur + 1))?;
                    let siblings = found
                        .iter()
                        .filter(|other| other.relationships.starts_with(&last.relationships[..spur]));
                    let taken = Vec::from_iter(siblings.map(|other| other.relationships[spur]));
                    let may_follow =
                        |position, target| !is_before_spur.contains(target as usize) && !taken.contains(&position);
                    search.grow(graph, worker, &from(last.nodes[spur]), may_follow)?;
                    if let Some(rest) = search.tree.path_to(self.target) {
                        let path = joined(last, spur, &rest);
                        let place = candidates.partition_point(|other| other.path.total_cost() > path.total_cost());
                        candidates.insert(place, Candidate { path, deviation: spur });
                        candidates.drain(..candidates.len().saturating_sub(self.k - found.len()));
                    }
                    is_before_spur.insert(last.nodes[spur] as usize);
                }
            }
            Ok(found)
        })
    }
}

fn joined(root: &Path, spur: usize, rest: &Path) -> Path {
    let later_costs = rest.costs.iter().map(|cost| root.costs[spur] + cost);
    Path {
        nodes: [&root.nodes[..spur], &rest.nodes].concat(),
        costs: root.costs[..spur].iter().copied().chain(later_costs).collect(),
        relationships: [&root.relationships[..spur], &rest.relationships].concat(),
    }
}
