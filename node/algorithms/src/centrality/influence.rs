//! The nodes from which a cascade spreads the furthest (Kempe, Kleinberg and Tardos, 2003).
//!
//! The node that adds the most is chosen again and again. The gain of a node never grows, so only the node with the best
//! known gain is evaluated again. This is CELF (Leskovec, Krause, Guestrin, Faloutsos, VanBriesen and Glance, 2007).

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::cascade::{Cascade, Frontier};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

pub struct Celf {
    /// The number of nodes to choose.
    pub count: usize,
    pub simulations: usize,
    /// The chance that a relationship passes the cascade on.
    pub probability: f64,
    pub seed: u64,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    /// The number of nodes that it adds in all simulations together.
    gain: u64,
    node: Reverse<Node>,
    /// The number of nodes that had been chosen when the gain was computed.
    round: usize,
}

impl Algorithm for Celf {
    /// The chosen nodes in their order, each with the average number of nodes that it adds to those before it.
    type Output = Vec<(Node, f64)>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let cascades = self.simulations.saturating_mul(Cascade::bytes(shape));
        let of_node = size_of::<Candidate>() + 8 + Frontier::BYTES_OF_A_NODE;
        let rest = shape.nodes * of_node + 16 * self.count.min(shape.nodes) + Cascade::bytes_of_all_gains(shape);
        cascades.saturating_add(rest)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Self::Output, Cancelled> {
        let nodes = graph.node_count();
        let count = self.count.min(nodes);
        let mut cascades = Vec::with_capacity(self.simulations);
        job.alone(|worker| {
            (0..self.simulations).try_for_each(|number| {
                cascades.push(Cascade::new(graph, self.probability, self.seed, number));
                worker.spend(16 + nodes / 64)
            })
        })?;
        let mut frontier = Frontier::new(nodes);
        let mut chosen = Vec::with_capacity(count);
        let unknown = |node| Candidate {
            gain: 0,
            node: Reverse(node),
            round: 0,
        };
        let mut candidates = BinaryHeap::from_iter(graph.nodes().map(unknown));
        // If many nodes reach the same large part of the graph, it is cheaper to evaluate all of them together.
        let steps_for_all = self.simulations.saturating_mul(nodes + graph.shape().relationships);
        while chosen.len() < count {
            job.begin_stage(chosen.len(), count);
            candidates = evaluate_all(job, &cascades, &mut frontier, candidates, chosen.len())?;
            frontier.steps = 0;
            job.alone(|worker| {
                while chosen.len() < count
                    && frontier.steps <= steps_for_all
                    && let Some(mut best) = candidates.pop()
                {
                    let Reverse(node) = best.node;
                    if best.round == chosen.len() {
                        for cascade in &mut cascades {
                            cascade.activate(worker, &mut frontier, node)?;
                        }
                        chosen.push((node, best.gain as f64 / self.simulations as f64));
                        frontier.steps = 0;
                        job.begin_stage(chosen.len(), count);
                    } else {
                        let gains = cascades.iter().map(|cascade| cascade.gain(worker, &mut frontier, node));
                        best.gain = gains.sum::<Result<u64, Cancelled>>()?;
                        best.round = chosen.len();
                        candidates.push(best);
                    }
                }
                Ok(())
            })?;
        }
        Ok(chosen)
    }
}

fn evaluate_all(
    job: &Job,
    cascades: &[Cascade],
    frontier: &mut Frontier,
    candidates: BinaryHeap<Candidate>,
    round: usize,
) -> Result<BinaryHeap<Candidate>, Cancelled> {
    let mut candidates = candidates.into_vec();
    let mut gains = vec![0; candidates.len() + round];
    for (number, cascade) in cascades.iter().enumerate() {
        job.report(number, cascades.len());
        cascade.add_all_gains(job, frontier, &mut gains)?;
    }
    for candidate in &mut candidates {
        candidate.gain = gains[candidate.node.0 as usize];
        candidate.round = round;
    }
    job.alone(|_| Ok(candidates.into()))
}
