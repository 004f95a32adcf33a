//! Each node takes the label that most of its neighbours have, until none changes (Raghavan, Albert and Kumara, 2007).

use super::Community;
use super::tally::Tally;
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job};

/// The least label wins a tie.
pub struct LabelPropagation<'a> {
    pub max_iterations: usize,
    /// The initial label of each node. By default, that is its number.
    pub seeds: Option<&'a [Community]>,
    /// The vote of each node is multiplied by its weight.
    pub node_weights: Option<&'a [f64]>,
}

pub struct Labels {
    pub labels: Vec<Community>,
    pub iterations: usize,
    pub has_converged: bool,
}

impl Algorithm for LabelPropagation<'_> {
    type Output = Labels;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        shape.nodes * (4 + Tally::BYTES_OF_A_COMMUNITY)
    }

    /// A node sees the new labels of the nodes before it. Otherwise two neighbours would swap their labels without end.
    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Labels, Cancelled> {
        let mut labels = self.seeds.map_or_else(|| graph.nodes().collect(), <[_]>::to_vec);
        let mut votes = Tally::new(graph.node_count());
        let mut iterations = 0;
        let mut has_converged = false;
        while iterations < self.max_iterations && !has_converged {
            job.begin_stage(iterations, self.max_iterations);
            iterations += 1;
            has_converged = true;
            job.alone(|worker| {
                for node in graph.nodes() {
                    worker.spend(2 * graph.degree(node))?;
                    graph.visit(node, |target, weight| {
                        let factor = self.node_weights.map_or(1.0, |weights| weights[target as usize]);
                        votes.add(labels[target as usize], weight * factor);
                    });
                    let winner = votes
                        .drain()
                        .max_by(|left, right| left.1.total_cmp(&right.1).then(right.0.cmp(&left.0)));
                    if let Some((label, _)) = winner {
                        has_converged &= std::mem::replace(&mut labels[node as usize], label) == label;
                    }
                }
                Ok(())
            })?;
        }
        Ok(Labels {
            labels,
            iterations,
            has_converged,
        })
    }
}
