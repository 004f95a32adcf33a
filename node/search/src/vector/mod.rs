//! The vectors of a segment, and the search for the nearest ones.

mod codes;
mod distance;
mod rotation;
mod scalars;

use std::collections::BTreeMap;

use fixedbitset::FixedBitSet;
use kotoba_graph::query::Test;
use kotoba_graph::schema::{Indexed, Quantization, Similarity};
use kotoba_graph::value::Value;

use self::codes::Codes;
pub use self::distance::{Vector, score};
use self::scalars::Scalars;
use crate::best::{Best, Hit};
use crate::rows::Visible;
use crate::segment::Content;

/// Up to so many dimensions, codes are too coarse to help.
const MAX_EXACT_DIMENSIONS: usize = 64;
/// Up to so many rows, preparing a query for the codes takes longer than comparing the floats.
const MAX_EXACT_ROWS: usize = 32;

/// This takes a row with its bound, and returns the highest bound that is still of interest.
type Offer<'a> = dyn FnMut(usize, f64) -> f64 + 'a;

/// A structure over vectors of one length. A graph index would be another implementation.
trait Neighbours: Send + Sync {
    /// Offers the allowed rows that may be near the query, each with the least squared distance that it is likely to have.
    fn offer_candidates(&self, query: &Vector, allowed: &FixedBitSet, offer: &mut Offer);

    fn bytes(&self) -> usize;
}

pub(crate) struct Vectors {
    by_dimensions: BTreeMap<usize, Box<dyn Neighbours>>,
    /// This has a column for each filter property, with a value for each row.
    filter_values: Vec<Vec<Value>>,
}

pub(crate) struct VectorsBuilder {
    similarity: Similarity,
    by_dimensions: BTreeMap<usize, Vec<(usize, Vector)>>,
    filter_values: Vec<Vec<Value>>,
}

struct Exact {
    similarity: Similarity,
    rows: Vec<(usize, Vector)>,
}

impl VectorsBuilder {
    pub fn new(similarity: Similarity) -> Self {
        VectorsBuilder {
            similarity,
            by_dimensions: BTreeMap::new(),
            filter_values: Vec::new(),
        }
    }

    /// Returns the bytes that the row takes until the segment is finished.
    pub fn add(&mut self, row: usize, values: Indexed) -> usize {
        let Indexed::Vector {
            elements,
            filter_values,
        } = values
        else {
            unreachable!("the values come from the definition of this index");
        };
        let bytes = size_of_val(&elements[..]) + filter_values.iter().map(bytes_of).sum::<usize>();
        self.filter_values.resize_with(filter_values.len(), Vec::new);
        for (column, value) in self.filter_values.iter_mut().zip(filter_values) {
            column.push(value);
        }
        let same_length = self.by_dimensions.entry(elements.len()).or_default();
        same_length.push((row, Vector::new(elements)));
        bytes
    }

    pub fn finish(self, quantization: Quantization) -> Vectors {
        let similarity = self.similarity;
        let structure = |(dimensions, rows): (usize, Vec<(usize, Vector)>)| -> (usize, Box<dyn Neighbours>) {
            let is_small = dimensions <= MAX_EXACT_DIMENSIONS || rows.len() <= MAX_EXACT_ROWS;
            match quantization {
                Quantization::Binary if !is_small => (dimensions, Box::new(Codes::new(similarity, dimensions, &rows))),
                Quantization::Binary | Quantization::None => (dimensions, Box::new(Exact { similarity, rows })),
                Quantization::Scalar => (dimensions, Box::new(Scalars::new(similarity, &rows))),
            }
        };
        Vectors {
            by_dimensions: self.by_dimensions.into_iter().map(structure).collect(),
            filter_values: self.filter_values,
        }
    }
}

impl Vectors {
    pub fn bytes(&self) -> usize {
        let structures: usize = self.by_dimensions.values().map(|structure| structure.bytes()).sum();
        structures + self.filter_values.iter().flatten().map(bytes_of).sum::<usize>()
    }
}

fn bytes_of(value: &Value) -> usize {
    let content = match value {
        Value::String(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::Vector(vector) => vector.bytes.len(),
        Value::List(elements) => elements.iter().map(bytes_of).sum(),
        Value::Map(entries) => entries.iter().map(|(key, value)| key.len() + 2 * bytes_of(value)).sum(),
        _ => 0,
    };
    size_of::<Value>() + content
}

impl Neighbours for Exact {
    fn offer_candidates(&self, query: &Vector, allowed: &FixedBitSet, offer: &mut Offer) {
        for (row, vector) in self.rows.iter().filter(|(row, _)| allowed.contains(*row)) {
            offer(*row, vector.squared_distance(query, self.similarity));
        }
    }

    fn bytes(&self) -> usize {
        let bytes = |row: &(usize, Vector)| size_of_val(row) + size_of_val(row.1.elements());
        self.rows.iter().map(bytes).sum()
    }
}

pub(crate) fn nearest(visible: Vec<Visible>, query: &[f32], filters: &[(usize, Test)], limit: usize) -> Vec<Hit> {
    let (mut best, query) = (Best::new(limit), Vector::new(query.to_vec()));
    for Visible { segment, mut rows } in visible {
        let Content::Vectors(vectors) = &segment.content else {
            continue;
        };
        let Some(structure) = vectors.by_dimensions.get(&query.elements().len()) else {
            continue;
        };
        for (position, test) in filters {
            let column = vectors.filter_values.get(*position).map_or(&[][..], Vec::as_slice);
            let holds = |row: &usize| {
                column
                    .get(*row)
                    .is_some_and(|value| !matches!(value, Value::Null) && test.holds(value))
            };
            let mut passing = FixedBitSet::with_capacity(rows.len());
            rows.ones().filter(holds).for_each(|row| passing.insert(row));
            rows = std::borrow::Cow::Owned(passing);
        }
        if !rows.is_clear() {
            structure.offer_candidates(&query, &rows, &mut |row, bound| {
                best.offer(bound, segment, row);
                best.worst_rank()
            });
        }
    }
    best.into_hits()
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{Rng, SeedableRng};

    use super::*;

    const DIMENSIONS: usize = 1_001;
    const ROWS: usize = 200;

    fn random_vectors(scale: f32) -> Vec<Vec<f32>> {
        let mut random = StdRng::seed_from_u64(1);
        let vector = |_| {
            (0..DIMENSIONS)
                .map(|_| scale * random.random_range(-1.0..1.0))
                .collect()
        };
        (0..ROWS).map(vector).collect()
    }

    fn build(similarity: Similarity, quantization: Quantization, vectors: &[Vec<f32>]) -> Vectors {
        let mut builder = VectorsBuilder::new(similarity);
        for (row, elements) in vectors.iter().cloned().enumerate() {
            let filter_values = Vec::new();
            builder.add(
                row,
                Indexed::Vector {
                    elements,
                    filter_values,
                },
            );
        }
        builder.finish(quantization)
    }

    #[test]
    fn the_quantization_decides_the_bits_of_a_coordinate() {
        let bits = |quantization| {
            build(Similarity::Cosine, quantization, &random_vectors(1.0)).bytes() * 8 / (ROWS * DIMENSIONS)
        };
        assert_eq!(
            [Quantization::None, Quantization::Scalar, Quantization::Binary].map(bits),
            [32, 8, 1]
        );
    }

    #[test]
    fn the_bounds_of_scalars_are_close_and_always_hold() {
        for similarity in [Similarity::Cosine, Similarity::Euclidean] {
            for scale in [1e-30, 1.0, 1e37] {
                let mut vectors = random_vectors(scale);
                if similarity == Similarity::Euclidean {
                    vectors[2].fill(0.0);
                }
                let query = Vector::new(vectors[1].clone());
                let mut offered = 0;
                let mut compare = |row: usize, bound: f64| {
                    let exact = Vector::new(vectors[row].clone()).squared_distance(&query, similarity);
                    assert!(
                        bound <= exact && (row == 1 || bound > 0.98 * exact),
                        "{bound} for {exact}"
                    );
                    offered += 1;
                    f64::INFINITY
                };
                let built = build(similarity, Quantization::Scalar, &vectors);
                built.by_dimensions[&DIMENSIONS].offer_candidates(&query, &(1..ROWS).collect(), &mut compare);
                assert_eq!(offered, ROWS - 1);
            }
        }
    }
}
