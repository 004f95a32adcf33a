//! Communities that may overlap, by speaker-listener label propagation (Xie, Szymanski and Liu, 2011).
//!
//! Each node remembers one label for each iteration, and the first is its own. In every later iteration, it hears one
//! remembered label along each incoming relationship, and remembers the most frequent of these.

use rand::Rng;
use rand::seq::SliceRandom;

use super::tally::Tally;
use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node, random};

/// Weights have no effect.
pub struct SpeakerListener {
    pub iterations: usize,
    /// A node belongs to the community of each label that fills more than this share of its memory.
    pub threshold: f64,
    pub seed: u64,
}

/// The communities of each node. A community is named by one node.
pub struct Memberships {
    /// Each node has a row of `width` labels, which is filled up with [`NO_NODE`].
    rows: Vec<Node>,
    width: usize,
}

impl Algorithm for SpeakerListener {
    type Output = Memberships;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let unweighted = Shape {
            is_weighted: false,
            ..shape
        };
        let rows = (4 * shape.nodes).saturating_mul(self.iterations.max(1));
        rows.saturating_add(shape.nodes * (8 + Tally::BYTES_OF_A_COMMUNITY) + unweighted.bytes_of_reversal())
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Memberships, Cancelled> {
        let width = self.iterations.max(1);
        let mut rows = vec![0; graph.node_count() * width];
        let mut lengths = vec![1_u32; graph.node_count()];
        let mut listeners = Vec::from_iter(graph.nodes());
        let mut heard = Tally::new(graph.node_count());
        let mut random = random(self.seed, 0);
        job.alone(|worker| {
            let incoming = graph.unweighted().reversed(worker)?;
            for node in graph.nodes() {
                worker.spend(1)?;
                rows[node as usize * width] = node;
            }
            for iteration in 1..width {
                job.report(iteration, width);
                worker.spend(listeners.len())?;
                listeners.shuffle(&mut random);
                for &listener in &listeners {
                    worker.spend(8 + 8 * incoming.degree(listener))?;
                    for &speaker in incoming.targets(listener) {
                        let position = random.random_range(0..lengths[speaker as usize]) as usize;
                        heard.add(rows[speaker as usize * width + position], 1.0);
                    }
                    let label = most_frequent(&mut heard, &mut random);
                    rows[listener as usize * width + iteration] = label.unwrap_or(listener);
                    lengths[listener as usize] += 1;
                }
            }
            for row in rows.chunks_mut(width) {
                self.keep_frequent(worker, &mut heard, row)?;
            }
            Ok(())
        })?;
        Ok(Memberships { rows, width })
    }
}

/// Empties the tally. Chance decides a tie.
fn most_frequent(heard: &mut Tally, random: &mut impl Rng) -> Option<Node> {
    let ranked = heard
        .drain()
        .map(|(label, count)| (count as u64, random.random::<u32>(), label));
    ranked.max().map(|(.., label)| label)
}

impl SpeakerListener {
    /// Replaces the memory of a node by its communities, in ascending order.
    fn keep_frequent(&self, worker: &mut Worker, counts: &mut Tally, row: &mut [Node]) -> Result<(), Cancelled> {
        for label in row.iter_mut() {
            worker.spend(4)?;
            counts.add(std::mem::replace(label, NO_NODE), 1.0);
        }
        counts.sort();
        let width = row.len() as f64;
        let frequent = counts.drain().filter(|(_, count)| count / width > self.threshold);
        for (position, (label, _)) in frequent.enumerate() {
            row[position] = label;
        }
        Ok(())
    }
}

impl Memberships {
    /// Returns the communities of each node in turn.
    pub fn iter(&self) -> impl Iterator<Item = &[Node]> {
        let rows = self.rows.chunks(self.width);
        rows.map(|row| &row[..row.partition_point(|label| *label != NO_NODE)])
    }
}
