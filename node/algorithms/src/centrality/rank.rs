//! PageRank (Brin and Page, 1998), ArticleRank (Li and Willett, 2009) and eigenvector centrality, by power iteration.
//!
//! Each node adds up what its incoming relationships carry, so that no two threads write the same score.

use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job, Node};

pub struct Ranks {
    pub scores: Vec<f64>,
    pub iterations: usize,
    pub has_converged: bool,
}

/// The scores are not normalised. The first iteration only gives each node its initial score.
pub struct PageRank {
    pub damping_factor: f64,
    /// A node whose score grows by no more than this does not pass the growth on.
    pub tolerance: f64,
    pub max_iterations: usize,
    /// If there are any, only these nodes have an initial score.
    pub sources: Vec<Node>,
    /// ArticleRank adds the average unweighted degree to the degree of each node, which weakens nodes with few relationships.
    pub is_article_rank: bool,
}

pub struct Eigenvector {
    pub tolerance: f64,
    pub max_iterations: usize,
    /// If there are any, only these nodes have an initial score.
    pub sources: Vec<Node>,
}

fn initial_scores(nodes: usize, sources: &[Node], score: f64) -> Vec<f64> {
    let mut scores = vec![if sources.is_empty() { score } else { 0.0 }; nodes];
    sources.iter().for_each(|source| scores[*source as usize] = score);
    scores
}

fn weighted_degrees(graph: &Adjacency, job: &Job) -> Result<Vec<f64>, Cancelled> {
    let mut degrees = vec![0.0; graph.node_count()];
    job.fill(&mut degrees, |worker, node| {
        worker.spend(graph.degree(node))?;
        Ok(graph.weighted_degree(node))
    })?;
    Ok(degrees)
}

/// Sets what each node receives, if each node sends its share along every relationship.
pub(super) fn receive(incoming: &Adjacency, job: &Job, shares: &[f64], received: &mut [f64]) -> Result<(), Cancelled> {
    job.fill(received, |worker, node| {
        worker.spend(incoming.degree(node))?;
        let mut sum = 0.0;
        incoming.visit(node, |source, weight| sum += shares[source as usize] * weight.max(0.0));
        Ok(sum)
    })
}

pub(super) fn share(amount: f64, degree: f64) -> f64 {
    if degree > 0.0 { amount / degree } else { 0.0 }
}

impl Algorithm for PageRank {
    type Output = Ranks;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        32 * shape.nodes + shape.bytes_of_reversal()
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Ranks, Cancelled> {
        job.begin_stage(0, self.max_iterations);
        let incoming = job.alone(|worker| graph.reversed(worker))?;
        let mut degrees = weighted_degrees(graph, job)?;
        if self.is_article_rank {
            let average = graph.shape().relationships as f64 / graph.node_count() as f64;
            degrees.iter_mut().for_each(|degree| *degree += average);
        }
        let mut scores = initial_scores(graph.node_count(), &self.sources, 1.0 - self.damping_factor);
        let mut shares = Vec::from_iter(
            scores
                .iter()
                .zip(&degrees)
                .map(|(score, degree)| share(*score, *degree)),
        );
        let mut received = vec![0.0; graph.node_count()];
        for iteration in 1..self.max_iterations {
            job.begin_stage(iteration, self.max_iterations);
            receive(&incoming, job, &shares, &mut received)?;
            let mut has_converged = true;
            job.alone(|worker| {
                for node in 0..scores.len() {
                    worker.spend(0)?;
                    let growth = self.damping_factor * received[node];
                    let is_passed_on = growth > self.tolerance;
                    scores[node] += growth;
                    shares[node] = if is_passed_on {
                        share(growth, degrees[node])
                    } else {
                        0.0
                    };
                    has_converged &= !is_passed_on;
                }
                Ok(())
            })?;
            if has_converged {
                return Ok(Ranks {
                    scores,
                    iterations: iteration,
                    has_converged,
                });
            }
        }
        Ok(Ranks {
            scores,
            iterations: self.max_iterations,
            has_converged: false,
        })
    }
}

impl Algorithm for Eigenvector {
    type Output = Ranks;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        32 * shape.nodes + shape.bytes_of_reversal()
    }

    /// Each node keeps its own score too. Otherwise the scores of a bipartite graph would oscillate.
    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Ranks, Cancelled> {
        let nodes = graph.node_count();
        job.begin_stage(0, self.max_iterations);
        let incoming = job.alone(|worker| graph.reversed(worker))?;
        let divisors = if graph.shape().is_weighted {
            weighted_degrees(graph, job)?
        } else {
            vec![1.0; nodes]
        };
        let initial_nodes = if self.sources.is_empty() {
            nodes
        } else {
            self.sources.len()
        };
        let mut ranks = Ranks {
            scores: initial_scores(nodes, &self.sources, 1.0 / initial_nodes as f64),
            iterations: 0,
            has_converged: false,
        };
        let mut shares = vec![0.0; nodes];
        let mut next = vec![0.0; nodes];
        while ranks.iterations < self.max_iterations {
            job.begin_stage(ranks.iterations, self.max_iterations);
            receive(&incoming, job, &shares, &mut next)?;
            ranks.has_converged = job.alone(|worker| {
                let mut squares = 0.0;
                for node in 0..nodes {
                    worker.spend(1)?;
                    next[node] += ranks.scores[node];
                    shares[node] = share(next[node], divisors[node]);
                    squares += next[node] * next[node];
                }
                let length = squares.sqrt();
                let mut has_converged = true;
                for (score, next) in ranks.scores.iter_mut().zip(&next) {
                    let before = std::mem::replace(score, share(*next, length));
                    has_converged &= (*score - before).abs() <= self.tolerance;
                }
                Ok(has_converged && ranks.iterations > 0)
            })?;
            if ranks.has_converged {
                break;
            }
            ranks.iterations += 1;
        }
        Ok(ranks)
    }
}
