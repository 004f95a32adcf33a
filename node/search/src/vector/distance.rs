//! Exact distances, and scores on Neo4j's scale from 0 to 1.
//!
//! Elements and scores have 32 bits, as in Neo4j. Sums have 64 bits, so that neither tiny nor huge elements are lost.

use kotoba_graph::schema::Similarity;

/// Independent sums let the compiler use vector instructions.
const LANES: usize = 8;

pub struct Vector {
    elements: Vec<f32>,
    length: f64,
}

impl Vector {
    pub fn new(elements: Vec<f32>) -> Self {
        let length = sum_over_pairs(&elements, &elements, |left, right| left * right).sqrt();
        Vector { elements, length }
    }

    pub fn elements(&self) -> &[f32] {
        &self.elements
    }

    pub fn length(&self) -> f64 {
        self.length
    }

    /// For the cosine, this is the squared distance after both vectors are scaled to length 1. Neither may then be zero.
    pub fn squared_distance(&self, other: &Vector, similarity: Similarity) -> f64 {
        match similarity {
            Similarity::Cosine => {
                let product = sum_over_pairs(&self.elements, &other.elements, |left, right| left * right);
                2.0 - 2.0 * (product / (self.length * other.length)).clamp(-1.0, 1.0)
            }
            Similarity::Euclidean => sum_over_pairs(&self.elements, &other.elements, |left, right| {
                (left - right) * (left - right)
            }),
        }
    }
}

/// Converts a [squared distance](Vector::squared_distance) to a score.
pub fn score(squared_distance: f64, similarity: Similarity) -> f64 {
    let score = match similarity {
        Similarity::Cosine => (1.0 + (1.0 - squared_distance / 2.0) as f32) / 2.0,
        Similarity::Euclidean => 1.0 / (1.0 + squared_distance as f32),
    };
    score.into()
}

/// Returns the factor that is applied to a vector before its distance is measured.
pub(super) fn scale_of(similarity: Similarity, vector: &Vector) -> f64 {
    match similarity {
        Similarity::Cosine => vector.length().recip(),
        Similarity::Euclidean => 1.0,
    }
}

#[inline]
pub(super) fn sum_over_pairs(left: &[impl Copy + Into<f64>], right: &[f32], term: impl Fn(f64, f64) -> f64) -> f64 {
    let (left_chunks, left_rest) = left.as_chunks::<LANES>();
    let (right_chunks, right_rest) = right.as_chunks::<LANES>();
    let mut sums = [0.0; LANES];
    for (left, right) in left_chunks.iter().zip(right_chunks) {
        for lane in 0..LANES {
            sums[lane] += term(left[lane].into(), right[lane].into());
        }
    }
    let rest = left_rest.iter().zip(right_rest);
    sums.into_iter()
        .chain(rest.map(|(left, right)| term((*left).into(), (*right).into())))
        .sum()
}
