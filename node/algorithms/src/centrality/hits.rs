//! Hubs and authorities (Kleinberg, 1999). A good hub points to good authorities, and good hubs point to a good authority.

use super::rank::{receive, share};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job};

/// Weights have no effect.
pub struct Hits {
    pub iterations: usize,
}

/// After an iteration, each of the two vectors has the length 1, unless the graph has no relationships.
pub struct HitsScores {
    pub authorities: Vec<f64>,
    pub hubs: Vec<f64>,
}

impl Algorithm for Hits {
    type Output = HitsScores;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let unweighted = Shape {
            is_weighted: false,
            ..shape
        };
        16 * shape.nodes + unweighted.bytes_of_reversal()
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<HitsScores, Cancelled> {
        let outgoing = graph.unweighted();
        let incoming = job.alone(|worker| outgoing.reversed(worker))?;
        let mut authorities = vec![1.0; graph.node_count()];
        let mut hubs = vec![1.0; graph.node_count()];
        for iteration in 0..self.iterations {
            job.begin_stage(2 * iteration, 2 * self.iterations);
            receive(&incoming, job, &hubs, &mut authorities)?;
            normalise(job, &mut authorities)?;
            job.begin_stage(2 * iteration + 1, 2 * self.iterations);
            receive(&outgoing, job, &authorities, &mut hubs)?;
            normalise(job, &mut hubs)?;
        }
        Ok(HitsScores { authorities, hubs })
    }
}

fn normalise(job: &Job, scores: &mut [f64]) -> Result<(), Cancelled> {
    job.alone(|worker| {
        let length = scores.iter().map(|score| score * score).sum::<f64>().sqrt();
        worker.spend(scores.len())?;
        scores.iter_mut().for_each(|score| *score = share(*score, length));
        Ok(())
    })
}
