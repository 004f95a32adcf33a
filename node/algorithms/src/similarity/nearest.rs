//! The k nearest neighbours of each node by its properties (Dong, Charikar and Li, 2011).
//!
//! The neighbours of a node's neighbours are likely to be near to it. Each round therefore compares a node with those, as the
//! round before has left them. If there are few nodes to compare, all pairs are compared instead.

use rand::Rng;

use super::features::Prepared;
use super::table::{Entry, offer};
use super::{Feature, Filters, SimilarNodes};
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node, random};

/// The rounds compare each node with about so many others for each neighbour that it keeps.
const COMPARISONS_OF_A_NEIGHBOUR: usize = 100;
/// With fewer neighbours, the rounds would often end far from the nearest ones.
const LEAST_WIDTH: usize = 10;

pub struct NearestNeighbours<'a> {
    /// The similarity of two nodes is the average over these.
    pub features: &'a [Feature<'a>],
    pub k: usize,
    /// The least similarity of a pair.
    pub cutoff: f64,
    pub max_iterations: usize,
    /// The rounds end when they replace a smaller share of the neighbours than this.
    pub delta_threshold: f64,
    /// Each round also compares a node with so many random nodes.
    pub random_joins: usize,
    /// For each neighbour of a node, a round visits up to twice so many of the nodes whose neighbour it is. This is at most 1.
    pub sample_rate: f64,
    /// A node is first compared with the targets of its relationships too, and not only with random nodes.
    pub starts_from_relationships: bool,
    pub filters: Filters<'a>,
    pub seed: u64,
}

pub struct Nearest {
    pub similar: SimilarNodes,
    pub iterations: usize,
    pub has_converged: bool,
    pub comparisons: u64,
}

struct Search<'a> {
    options: &'a NearestNeighbours<'a>,
    graph: &'a Adjacency,
    features: Vec<Prepared<'a>>,
    nodes: usize,
    targets: Vec<Node>,
}

/// The state of one thread.
struct Counts {
    /// For each node, the last node with which it was compared.
    compared_with: Vec<Node>,
    comparisons: u64,
    replacements: usize,
}

impl Algorithm for NearestNeighbours<'_> {
    type Output = Nearest;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        let width = SimilarNodes::width(shape.nodes, self.k.max(LEAST_WIDTH));
        let links = (size_of::<Link>() * shape.nodes).saturating_mul(width + self.backward_links(width));
        let tables = SimilarNodes::bytes(shape.nodes, width).saturating_add(links);
        tables.saturating_add(shape.nodes * (12 + 8 * self.features.len() + 4 * threads))
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Nearest, Cancelled> {
        let nodes = graph.node_count();
        let mut targets = Vec::from_iter(graph.nodes());
        targets.retain(|node| self.filters.is_target(*node));
        let mut search = Search {
            options: self,
            graph,
            features: Vec::new(),
            nodes,
            targets,
        };
        for &feature in self.features {
            let mut moments = vec![[0.0; 2]; nodes];
            job.fill(&mut moments, |worker, node| {
                worker.spend(feature.steps(node)).map(|()| feature.moments(node))
            })?;
            search.features.push(Prepared { feature, moments });
        }
        let sources = graph.nodes().filter(|node| self.filters.is_source(*node)).count();
        let work_of_rounds = (nodes * COMPARISONS_OF_A_NEIGHBOUR).saturating_mul(self.k.max(LEAST_WIDTH));
        let mut nearest = if sources * search.targets.len() <= work_of_rounds {
            search.compare_all(job)?
        } else {
            search.descend(job)?
        };
        let similar = &mut nearest.similar;
        job.for_rows(
            &mut similar.entries,
            similar.width,
            || (),
            |_, (), node, row| {
                let kept = if self.filters.is_source(node) { self.k } else { 0 };
                let kept = kept.min(row.partition_point(|entry| entry.score >= self.cutoff));
                row[kept..].fill(Entry::EMPTY);
                Ok(())
            },
        )?;
        Ok(nearest)
    }
}

impl NearestNeighbours<'_> {
    fn backward_links(&self, width: usize) -> usize {
        (2.0 * self.sample_rate * width as f64).ceil() as usize
    }
}

impl Search<'_> {
    /// Returns whether the other node has entered the row.
    #[inline]
    fn compare(&self, worker: &mut Worker, node: Node, other: Node, row: &mut [Entry]) -> Result<bool, Cancelled> {
        let mut sum = 0.0;
        for prepared in &self.features {
            worker.spend(prepared.feature.steps(other))?;
            sum += prepared.similarity(node, other);
        }
        Ok(offer(row, other, sum / self.features.len() as f64))
    }

    fn compare_all(&self, job: &Job) -> Result<Nearest, Cancelled> {
        let mut similar = SimilarNodes::new(self.nodes, self.options.k);
        let counts = job.for_rows(
            &mut similar.entries,
            similar.width,
            || 0,
            |worker, count, node, row| {
                if self.options.filters.is_source(node) {
                    for &other in self.targets.iter().filter(|other| **other != node) {
                        self.compare(worker, node, other, row)?;
                        *count += 1;
                    }
                }
                Ok(())
            },
        )?;
        Ok(Nearest {
            similar,
            iterations: 1,
            has_converged: true,
            comparisons: counts.into_iter().sum(),
        })
    }

    /// Rows hold only targets. A target has a row even if it is no source, because it leads to other targets.
    fn descend(&self, job: &Job) -> Result<Nearest, Cancelled> {
        let options = self.options;
        let mut nearest = Nearest {
            similar: SimilarNodes::new(self.nodes, options.k.max(LEAST_WIDTH)),
            iterations: 0,
            has_converged: false,
            comparisons: 0,
        };
        let width = nearest.similar.width;
        let mut links = Links::new(self.nodes, width, options.backward_links(width));
        for round in 0..=options.max_iterations {
            job.begin_stage(round, options.max_iterations + 1);
            let new_counts = || Counts {
                compared_with: vec![NO_NODE; self.nodes],
                comparisons: 0,
                replacements: 0,
            };
            let counts = job.for_rows(
                &mut nearest.similar.entries,
                width,
                new_counts,
                |worker, counts, node, row| self.improve(worker, counts, (&links, round), node, row),
            )?;
            nearest.iterations = round;
            nearest.comparisons += counts.iter().map(|counts| counts.comparisons).sum::<u64>();
            let replacements: usize = counts.iter().map(|counts| counts.replacements).sum();
            nearest.has_converged = replacements as f64 <= options.delta_threshold * (self.nodes * width) as f64;
            if nearest.has_converged {
                break;
            }
            job.alone(|worker| links.renew(worker, &nearest.similar, options, round))?;
        }
        Ok(nearest)
    }

    fn improve(
        &self,
        worker: &mut Worker,
        counts: &mut Counts,
        (links, round): (&Links, usize),
        node: Node,
        row: &mut [Entry],
    ) -> Result<(), Cancelled> {
        let filters = &self.options.filters;
        if !filters.is_source(node) && !filters.is_target(node) {
            return Ok(());
        }
        counts.compared_with[node as usize] = node;
        for entry in row.iter_mut().filter(|entry| !entry.is_empty()) {
            entry.is_new = false;
            counts.compared_with[entry.node as usize] = node;
        }
        let mut random = random(self.options.seed, (round as u64) << 32 | u64::from(node));
        let draws = self.options.random_joins + row.iter().filter(|entry| entry.is_empty()).count();
        let drawn = (0..draws).map(|_| self.targets[random.random_range(0..self.targets.len())]);
        let of_neighbour = |first: Link| {
            // Two old links were followed in an earlier round.
            let seconds = links.of(first.node).filter(move |second| first.is_new || second.is_new);
            seconds
                .map(|second| second.node)
                .chain(first.is_new.then_some(first.node))
        };
        let is_start = round == 0 && self.options.starts_from_relationships;
        let related = if is_start { self.graph.targets(node) } else { &[] };
        let related = related.iter().copied().filter(|other| filters.is_target(*other));
        for other in links.of(node).flat_map(of_neighbour).chain(related).chain(drawn) {
            if std::mem::replace(&mut counts.compared_with[other as usize], node) != node {
                counts.comparisons += 1;
                counts.replacements += usize::from(self.compare(worker, node, other, row)?);
            }
        }
        worker.spend(4 * row.len() * row.len())
    }
}

#[derive(Clone, Copy)]
struct Link {
    node: Node,
    is_new: bool,
}

/// The row of a node has its neighbours, and then some of the targets whose neighbour it is.
struct Links {
    rows: Vec<Link>,
    forward: usize,
    backward: usize,
}

impl Links {
    const NONE: Link = Link {
        node: NO_NODE,
        is_new: false,
    };

    fn new(nodes: usize, forward: usize, backward: usize) -> Self {
        Links {
            rows: vec![Self::NONE; nodes * (forward + backward)],
            forward,
            backward,
        }
    }

    fn of(&self, node: Node) -> impl Iterator<Item = Link> {
        let width = self.forward + self.backward;
        let row = &self.rows[node as usize * width..][..width];
        row.iter().copied().filter(|link| link.node != NO_NODE)
    }

    /// A node that is the neighbour of many keeps a uniform sample of them.
    fn renew(
        &mut self,
        worker: &mut Worker,
        similar: &SimilarNodes,
        options: &NearestNeighbours,
        round: usize,
    ) -> Result<(), Cancelled> {
        let width = self.forward + self.backward;
        let nodes = self.rows.len() / width;
        let mut random = random(!options.seed, round as u64);
        let mut incoming = vec![0_u32; nodes];
        self.rows.fill(Self::NONE);
        for node in 0..nodes as Node {
            worker.spend(4 * width)?;
            for (position, entry) in similar
                .row(node)
                .iter()
                .enumerate()
                .filter(|(_, entry)| !entry.is_empty())
            {
                let link = |node| Link {
                    node,
                    is_new: entry.is_new,
                };
                self.rows[node as usize * width + position] = link(entry.node);
                if options.filters.is_target(node) {
                    let seen = incoming[entry.node as usize] as usize;
                    incoming[entry.node as usize] += 1;
                    let place = if seen < self.backward {
                        seen
                    } else {
                        random.random_range(0..=seen)
                    };
                    if place < self.backward {
                        self.rows[entry.node as usize * width + self.forward + place] = link(node);
                    }
                }
            }
        }
        Ok(())
    }
}
