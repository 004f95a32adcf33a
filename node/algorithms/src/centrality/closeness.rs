//! How near a node is to the nodes that reach it. One search follows 64 sources, with a bit for each (Then and others, 2014).

use super::fixed_point_scale;
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, Node};

const SOURCES_OF_A_SEARCH: usize = u64::BITS as usize;

/// Weights are not used.
#[derive(Clone, Copy)]
pub enum Closeness {
    /// The inverse of the average distance.
    Plain,
    /// That is multiplied by the share of the nodes that reach the node.
    WassermanFaust,
    /// The average of the inverse distances.
    Harmonic,
}

/// The state of one thread. Each mask has a bit for each source.
struct Search {
    seen: Vec<u64>,
    arriving: Vec<u64>,
    /// The nodes of the present level, with the sources that have just reached them.
    level: Vec<(Node, u64)>,
    next_level: Vec<Node>,
    /// For each node, the number of sources that reach it, and the sum of their distances or inverse distances.
    totals: Vec<[u64; 2]>,
}

impl Algorithm for Closeness {
    type Output = Vec<f64>;

    fn memory(&self, shape: Shape, threads: usize) -> usize {
        shape.nodes * (8 + 52 * threads)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
        let nodes = graph.node_count();
        let scale = fixed_point_scale(nodes);
        let measure = |distance: u64| match self {
            Closeness::Plain | Closeness::WassermanFaust => distance,
            Closeness::Harmonic => (scale / distance as f64) as u64,
        };
        let new_search = || Search {
            seen: vec![0; nodes],
            arriving: vec![0; nodes],
            level: Vec::with_capacity(nodes),
            next_level: Vec::with_capacity(nodes),
            totals: vec![[0; 2]; nodes],
        };
        let firsts = (0..nodes).step_by(SOURCES_OF_A_SEARCH);
        let searches = job.for_each(firsts, new_search, |worker, search, first| {
            search.run(graph, worker, first, measure)
        })?;
        let others = nodes as f64 - 1.0;
        let score = |node: usize| {
            let [reached, sum] =
                [0, 1].map(|part| searches.iter().map(|one| one.totals[node][part]).sum::<u64>() as f64);
            match self {
                _ if reached == 0.0 => 0.0,
                Closeness::Plain => reached / sum,
                Closeness::WassermanFaust => reached / sum * reached / others,
                Closeness::Harmonic => sum / scale / others,
            }
        };
        Ok((0..nodes).map(score).collect())
    }
}

impl Search {
    fn run(
        &mut self,
        graph: &Adjacency,
        worker: &mut Worker,
        first: usize,
        measure: impl Fn(u64) -> u64,
    ) -> Result<(), Cancelled> {
        worker.spend(self.seen.len() / 8)?;
        self.seen.fill(0);
        for (bit, source) in (first..graph.node_count()).take(SOURCES_OF_A_SEARCH).enumerate() {
            self.seen[source] = 1 << bit;
            self.level.push((source as Node, 1 << bit));
        }
        let mut distance = 0;
        while !self.level.is_empty() {
            for (node, sources) in self.level.drain(..) {
                worker.spend(graph.degree(node))?;
                for &target in graph.targets(node) {
                    let new = sources & !self.seen[target as usize];
                    if new != 0 {
                        if self.arriving[target as usize] == 0 {
                            self.next_level.push(target);
                        }
                        self.arriving[target as usize] |= new;
                    }
                }
            }
            distance += 1;
            let measured = measure(distance);
            for node in self.next_level.drain(..) {
                let sources = std::mem::take(&mut self.arriving[node as usize]);
                let [reached, sum] = &mut self.totals[node as usize];
                *reached += u64::from(sources.count_ones());
                *sum += u64::from(sources.count_ones()) * measured;
                self.seen[node as usize] |= sources;
                self.level.push((node, sources));
            }
        }
        Ok(())
    }
}
