//! Stores one byte for each dimension of a vector.
//!
//! Each row knows how far the rounding has moved it. The triangle inequality then gives a bound that always holds.

use fixedbitset::FixedBitSet;
use kotoba_graph::schema::Similarity;

use super::distance::{scale_of, sum_over_pairs};
use super::{Neighbours, Offer, Vector};

/// A bound is lowered by this share, which covers the rounding of its own sums.
const MARGIN: f64 = 1e-9;

pub(super) struct Scalars {
    similarity: Similarity,
    rows: Vec<Rounded>,
}

struct Rounded {
    row: usize,
    /// Each element is a multiple of the step.
    levels: Box<[i8]>,
    step: f64,
    /// This is the distance from the original vector.
    error: f64,
}

impl Rounded {
    fn new(row: usize, vector: &Vector, similarity: Similarity) -> Self {
        let elements = || vector.elements().iter().copied().map(f64::from);
        let step = elements().map(f64::abs).fold(f64::MIN_POSITIVE, f64::max) / f64::from(i8::MAX);
        let mut rounded = Rounded {
            row,
            levels: elements().map(|element| (element / step).round() as i8).collect(),
            step: step * scale_of(similarity, vector),
            error: 0.0,
        };
        rounded.error = rounded.distance(vector, similarity);
        rounded
    }

    fn distance(&self, other: &Vector, similarity: Similarity) -> f64 {
        let scale = scale_of(similarity, other);
        let squared_difference = |level: f64, element: f64| (level * self.step - element * scale).powi(2);
        sum_over_pairs(&self.levels, other.elements(), squared_difference).sqrt()
    }
}

impl Scalars {
    pub fn new(similarity: Similarity, vectors: &[(usize, Vector)]) -> Self {
        let rows = vectors
            .iter()
            .map(|(row, vector)| Rounded::new(*row, vector, similarity))
            .collect();
        Scalars { similarity, rows }
    }
}

impl Neighbours for Scalars {
    fn offer_candidates(&self, query: &Vector, allowed: &FixedBitSet, offer: &mut Offer) {
        for rounded in self.rows.iter().filter(|rounded| allowed.contains(rounded.row)) {
            let least = rounded.distance(query, self.similarity) * (1.0 - MARGIN) - rounded.error;
            offer(rounded.row, least.max(0.0).powi(2));
        }
    }

    fn bytes(&self) -> usize {
        self.rows
            .iter()
            .map(|rounded| size_of_val(rounded) + rounded.levels.len())
            .sum()
    }
}
