//! Estimates degrees from the samples.
//!
//! A node with many edges is reached more often than one with few. So each sampled node is weighted by its number of those edges
//! over which the search has reached the variable.

use crate::statistics::{Sample, Statistics};
use crate::syntax::tree::Direction;

/// A node is assumed to have so many edges of a kind if there are no samples.
const ASSUMED_DEGREE: f64 = 5.0;
/// A sample can miss rare edges.
const LEAST_DEGREE: f64 = 0.002;

/// Some edges, as seen from one of their ends.
#[derive(Clone, Copy)]
pub struct Edges<'a> {
    pub direction: Direction,
    pub types: &'a [String],
}

impl Edges<'_> {
    pub fn reversed(self) -> Self {
        Edges {
            direction: self.direction.reversed(),
            ..self
        }
    }

    fn degrees_in(self, sample: &Sample) -> Vec<f32> {
        sample.degrees(
            self.types,
            self.direction != Direction::In,
            self.direction != Direction::Out,
        )
    }
}

/// Returns the samples that stand for the nodes with a label, or for all nodes. Each comes with the number of nodes for which one
/// of its nodes stands.
fn samples<'s>(statistics: &'s Statistics, label: Option<&'s str>) -> impl Iterator<Item = (f64, &'s Sample)> {
    let own = label.and_then(|label| statistics.samples.get_key_value(label));
    let all = statistics.samples.iter().filter(move |_| own.is_none());
    own.into_iter().chain(all).map(|(label, sample)| {
        let weight = statistics.labels.of(label) as f64 / sample.records.len().max(1) as f64;
        (weight, sample)
    })
}

/// Returns the expected number of edges of a node that was reached over some of its edges, or was found directly.
pub fn mean(statistics: &Statistics, label: Option<&str>, reached_over: Option<Edges>, edges: Edges) -> f64 {
    if statistics.samples.is_empty() {
        return ASSUMED_DEGREE;
    }
    let mut total = 0.0;
    let mut weights = 0.0;
    for (weight, sample) in samples(statistics, label) {
        let degrees = edges.degrees_in(sample);
        let (sum, count) = match reached_over {
            Some(over) => {
                let chances = over.degrees_in(sample);
                (
                    chances
                        .iter()
                        .zip(&degrees)
                        .map(|(chance, degree)| chance * degree)
                        .sum(),
                    chances.iter().sum(),
                )
            }
            None => (degrees.iter().sum::<f32>(), degrees.len() as f32),
        };
        total += weight * f64::from(sum);
        weights += weight * f64::from(count);
    }
    match reached_over {
        Some(_) if weights == 0.0 => mean(statistics, label, None, edges),
        _ => (total / weights.max(f64::MIN_POSITIVE)).max(LEAST_DEGREE),
    }
}

/// Returns the number of the nodes with a label, or of all nodes, that have any of these edges.
pub fn incident_nodes(statistics: &Statistics, label: Option<&str>, edges: Edges) -> f64 {
    let incident = |(weight, sample): (f64, &Sample)| {
        weight * edges.degrees_in(sample).iter().filter(|degree| **degree > 0.0).count() as f64
    };
    samples(statistics, label).map(incident).sum()
}

/// Returns the mean number of these edges at the nodes that have any.
pub fn mean_of_incident_nodes(statistics: &Statistics, edges: Edges) -> f64 {
    match incident_nodes(statistics, None, edges) {
        nodes if nodes > 0.0 => total(statistics, None, edges) / nodes,
        _ => mean(statistics, None, None, edges),
    }
}

/// Returns the number of these edges at all nodes with a label, or at all nodes.
pub fn total(statistics: &Statistics, label: Option<&str>, edges: Edges) -> f64 {
    let of_sample = |(weight, sample)| weight * f64::from(edges.degrees_in(sample).iter().sum::<f32>());
    samples(statistics, label).map(of_sample).sum()
}
