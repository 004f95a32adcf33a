//! The properties by which nodes are compared. Every similarity lies between 0 and 1.

use std::cmp::Ordering;

use crate::Node;
use crate::vectors::sum_of;

#[derive(Clone, Copy)]
pub enum Feature<'a> {
    /// The similarity is 1 / (1 + the difference).
    Number(&'a [f64]),
    /// Each node has a sorted list.
    Set { lists: &'a [Vec<i64>], metric: SetMetric },
    /// Each node has a row of `dimensions` values.
    Vector {
        values: &'a [f32],
        dimensions: usize,
        metric: VectorMetric,
    },
}

#[derive(Clone, Copy)]
pub enum SetMetric {
    Jaccard,
    Overlap,
}

#[derive(Clone, Copy)]
pub enum VectorMetric {
    Cosine,
    Euclidean,
    Pearson,
}

/// A feature with what need be computed only once for each node.
pub(super) struct Prepared<'a> {
    pub feature: Feature<'a>,
    /// For a vector, the mean that is subtracted from its values, and the length that remains.
    pub moments: Vec<[f32; 2]>,
}

impl Feature<'_> {
    /// Returns the work of a comparison with this node.
    pub(super) fn steps(&self, node: Node) -> usize {
        match self {
            Feature::Number(_) => 4,
            Feature::Set { lists, .. } => 4 + 2 * lists[node as usize].len(),
            Feature::Vector { dimensions, .. } => 8 + dimensions / 4,
        }
    }

    pub(super) fn moments(&self, node: Node) -> [f32; 2] {
        let Feature::Vector {
            values,
            dimensions,
            metric,
        } = *self
        else {
            return [0.0; 2];
        };
        let row = &values[node as usize * dimensions..][..dimensions];
        let mean = match metric {
            VectorMetric::Pearson => row.iter().sum::<f32>() / dimensions as f32,
            VectorMetric::Cosine | VectorMetric::Euclidean => 0.0,
        };
        [mean, sum_of(row, row, |value, _| (value - mean).powi(2)).sqrt()]
    }
}

impl Prepared<'_> {
    #[inline]
    pub fn similarity(&self, left: Node, right: Node) -> f64 {
        let [left, right] = [left as usize, right as usize];
        let similarity = match self.feature {
            Feature::Number(values) => 1.0 / (1.0 + (values[left] - values[right]).abs()),
            Feature::Set { lists, metric } => of_sets(&lists[left], &lists[right], metric),
            Feature::Vector {
                values,
                dimensions,
                metric,
            } => {
                let [own, other] = [left, right].map(|node| &values[node * dimensions..][..dimensions]);
                let [own_mean, own_length] = self.moments[left];
                let [other_mean, other_length] = self.moments[right];
                let of_product = |product: f32| (f64::from(product / (own_length * other_length)) + 1.0) / 2.0;
                match metric {
                    VectorMetric::Cosine => of_product(sum_of(own, other, |x, y| x * y)),
                    VectorMetric::Pearson => of_product(sum_of(own, other, |x, y| (x - own_mean) * (y - other_mean))),
                    VectorMetric::Euclidean => {
                        1.0 / (1.0 + f64::from(sum_of(own, other, |x, y| (x - y).powi(2)).sqrt()))
                    }
                }
            }
        };
        if similarity.is_nan() {
            0.0
        } else {
            similarity.clamp(0.0, 1.0)
        }
    }
}

fn of_sets(left: &[i64], right: &[i64], metric: SetMetric) -> f64 {
    let [mut left_next, mut right_next, mut common] = [0; 3];
    while let (Some(own), Some(other)) = (left.get(left_next), right.get(right_next)) {
        let order = own.cmp(other);
        common += usize::from(order == Ordering::Equal);
        left_next += usize::from(order != Ordering::Greater);
        right_next += usize::from(order != Ordering::Less);
    }
    let divisor = match metric {
        SetMetric::Jaccard => left.len() + right.len() - common,
        SetMetric::Overlap => left.len().min(right.len()),
    };
    common as f64 / divisor as f64
}
