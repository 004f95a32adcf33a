//! Stores one bit for each dimension of a vector, by the method RaBitQ. Nothing is trained.
//!
//! A vector is split into its distance from the centre of the segment, which is kept, and its direction from there. The
//! direction is rotated, and only the signs of its elements remain. A query keeps four bits of each element, so an inner
//! product takes a few bit counts.

use diskann_wide::Architecture;
use diskann_wide::arch::{Target1, dispatch1};
use fixedbitset::FixedBitSet;
use kotoba_graph::schema::Similarity;

use super::distance::scale_of;
use super::rotation::rotate;
use super::{Neighbours, Offer, Vector};

/// The estimate of a cosine has a standard deviation of about 0.75 / √dimensions. A bound allows for two of them.
const COSINE_MARGIN: f64 = 1.5;
/// A vector that is so many times longer than the median is left out of the centre, which it would pull away from all others.
const OUTLIER_FACTOR: f64 = 8.0;
const WORD_BITS: usize = u64::BITS as usize;
const QUERY_BITS: usize = 4;
/// An element of a query becomes a level from 0 to 15, and this level stands for zero.
const MIDDLE_LEVEL: f32 = 7.5;

pub(super) struct Codes {
    similarity: Similarity,
    centre: Vec<f64>,
    heads: Vec<Head>,
    /// The codes follow each other. A bit is set for a positive element.
    signs: Vec<u64>,
}

/// What is kept of a vector beside its signs.
struct Head {
    row: u16,
    positive_elements: u16,
    /// This is the reciprocal of the direction's inner product with its own signs. It makes the estimate unbiased.
    correction: f32,
    /// This is the distance from the centre.
    radius: f64,
}

impl Codes {
    pub fn new(similarity: Similarity, dimensions: usize, vectors: &[(usize, Vector)]) -> Self {
        let mut codes = Codes {
            similarity,
            centre: centre_of(similarity, dimensions, vectors),
            heads: Vec::with_capacity(vectors.len()),
            signs: Vec::with_capacity(vectors.len() * dimensions.div_ceil(WORD_BITS)),
        };
        for (row, vector) in vectors {
            let (radius, direction) = codes.split(vector);
            let words = direction.as_chunks().0.iter();
            let first_word = codes.signs.len();
            codes
                .signs
                .extend(words.map(|elements| word_of(elements, |element| element > 0.0)));
            let own_product: f32 = direction.iter().map(|element| element.abs()).sum();
            codes.heads.push(Head {
                row: *row as u16,
                positive_elements: codes.signs[first_word..]
                    .iter()
                    .map(|word| word.count_ones() as u16)
                    .sum(),
                correction: if radius > 0.0 { own_product.recip() } else { 0.0 },
                radius,
            });
        }
        codes
    }

    /// Returns the distance of a vector from the centre, and its rotated direction, which fills whole words.
    ///
    /// The direction has the length 1 whatever the scale of the vector is. That of the centre itself is zero.
    fn split(&self, vector: &Vector) -> (f64, Vec<f32>) {
        let scale = scale_of(self.similarity, vector);
        let pairs = vector.elements().iter().zip(&self.centre);
        let offset = Vec::from_iter(pairs.map(|(element, centre)| f64::from(*element) * scale - centre));
        let radius = offset.iter().map(|element| element * element).sum::<f64>().sqrt();
        let inverse = if radius > 0.0 { radius.recip() } else { 0.0 };
        let mut direction = vec![0.0; offset.len().next_multiple_of(WORD_BITS)];
        for (scaled, element) in direction.iter_mut().zip(offset) {
            *scaled = (element * inverse) as f32;
        }
        rotate(&mut direction);
        (radius, direction)
    }
}

#[inline]
fn word_of<T: Copy>(elements: &[T; WORD_BITS], is_set: impl Fn(T) -> bool) -> u64 {
    let bits = elements.iter().enumerate();
    bits.fold(0, |word, (bit, element)| word | u64::from(is_set(*element)) << bit)
}

fn centre_of(similarity: Similarity, dimensions: usize, vectors: &[(usize, Vector)]) -> Vec<f64> {
    let length_of = |vector: &Vector| vector.length() * scale_of(similarity, vector);
    let mut lengths = Vec::from_iter(vectors.iter().map(|(_, vector)| length_of(vector)));
    let (_, median, _) = lengths.select_nth_unstable_by(vectors.len() / 2, f64::total_cmp);
    let (mut sums, mut count) = (vec![0.0; dimensions], 0.0);
    for (_, vector) in vectors
        .iter()
        .filter(|(_, vector)| length_of(vector) <= OUTLIER_FACTOR * *median)
    {
        let scale = scale_of(similarity, vector);
        for (sum, element) in sums.iter_mut().zip(vector.elements()) {
            *sum += f64::from(*element) * scale;
        }
        count += 1.0;
    }
    sums.into_iter().map(|sum| sum / count).collect()
}

impl Neighbours for Codes {
    fn offer_candidates(&self, query: &Vector, allowed: &FixedBitSet, offer: &mut Offer) {
        let (radius, direction) = self.split(query);
        let largest = direction
            .iter()
            .fold(f32::MIN_POSITIVE, |largest, element| element.abs().max(largest));
        let levels_per_unit = MIDDLE_LEVEL / largest.max(f32::EPSILON);
        let level_of = |element: &f32| (element * levels_per_unit + MIDDLE_LEVEL + 0.5) as u8;
        let levels = Vec::from_iter(direction.iter().map(level_of));
        let planes_of = |levels| std::array::from_fn(|bit| word_of(levels, |level: u8| level >> bit & 1 == 1));
        let sum_of_levels: u32 = levels.iter().copied().map(u32::from).sum();
        let scan = Scan {
            codes: self,
            allowed,
            planes: levels.as_chunks().0.iter().map(planes_of).collect(),
            sum: sum_of_levels as f32 - MIDDLE_LEVEL * levels.len() as f32,
            step: levels_per_unit.recip(),
            radius,
        };
        dispatch1(scan, offer);
    }

    fn bytes(&self) -> usize {
        size_of_val(&self.heads[..]) + size_of_val(&self.signs[..]) + size_of_val(&self.centre[..])
    }
}

/// The loop over all codes for one query. It is compiled for each set of instructions, and the processor's best one runs.
struct Scan<'a> {
    codes: &'a Codes,
    allowed: &'a FixedBitSet,
    /// For each word of a code, this has a word for each bit of the query's levels.
    planes: Vec<[u64; QUERY_BITS]>,
    /// This is the sum of the query's elements, in steps from one level to the next.
    sum: f32,
    step: f32,
    radius: f64,
}

impl<A: Architecture> Target1<A, (), &mut Offer<'_>> for Scan<'_> {
    #[inline(always)]
    fn run(self, _: A, offer: &mut Offer) {
        let margin = COSINE_MARGIN / (self.codes.centre.len() as f64).sqrt();
        let mut worst_wanted = f64::INFINITY;
        for (head, signs) in self
            .codes
            .heads
            .iter()
            .zip(self.codes.signs.chunks_exact(self.planes.len()))
        {
            if !self.allowed.contains(head.row.into()) {
                continue;
            }
            let mut counts = [0; QUERY_BITS];
            for (signs, planes) in signs.iter().zip(&self.planes) {
                for bit in 0..QUERY_BITS {
                    counts[bit] += u64::from((signs & planes[bit]).count_ones());
                }
            }
            let levels = (counts[0] + 2 * counts[1] + 4 * counts[2] + 8 * counts[3]) as i32;
            let sum_where_positive = levels as f32 - MIDDLE_LEVEL * f32::from(head.positive_elements);
            let cosine = (2.0 * sum_where_positive - self.sum) * self.step * head.correction;
            let (own, other) = (head.radius, self.radius);
            let bound = own * own + other * other - 2.0 * own * other * (f64::from(cosine) + margin);
            if bound <= worst_wanted {
                worst_wanted = offer(head.row.into(), bound);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{Rng, SeedableRng};

    use super::*;

    const DIMENSIONS: usize = 100;

    /// Returns the share of vectors that are nearer to a query than their bounds say.
    fn share_of_wrong_bounds(similarity: Similarity, mut element: impl FnMut(usize, &mut StdRng) -> f32) -> f64 {
        let mut random = StdRng::seed_from_u64(1);
        let mut vector = |row| Vector::new((0..DIMENSIONS).map(|_| element(row, &mut random)).collect());
        let vectors = Vec::from_iter((0..500).map(|row| (row, vector(row))));
        let query = vector(vectors.len());
        let mut allowed = FixedBitSet::with_capacity(vectors.len());
        allowed.insert_range(..);
        let mut wrong = 0;
        let mut compare = |row: usize, bound: f64| {
            let exact = vectors[row].1.squared_distance(&query, similarity);
            assert!(
                bound >= exact / 4.0 - 1e-12 * query.length().powi(2),
                "{bound} is useless for {exact}"
            );
            wrong += usize::from(bound > exact * (1.0 + 1e-9));
            f64::INFINITY
        };
        Codes::new(similarity, DIMENSIONS, &vectors).offer_candidates(&query, &allowed, &mut compare);
        wrong as f64 / vectors.len() as f64
    }

    #[test]
    fn the_bounds_hold_at_every_scale() {
        for similarity in [Similarity::Cosine, Similarity::Euclidean] {
            for scale in [1e-30, 1.0, 1e37] {
                let share = share_of_wrong_bounds(similarity, |_, random| scale * random.random_range(1.0..2.0));
                assert!(share < 0.06, "{similarity:?} at {scale}: {share}");
            }
        }
    }

    #[test]
    fn one_huge_vector_does_not_spoil_the_bounds_of_the_others() {
        let element = |row, random: &mut StdRng| random.random_range(-1.0..1.0) * if row == 7 { 1e20 } else { 1.0 };
        assert!(share_of_wrong_bounds(Similarity::Euclidean, element) < 0.06);
    }

    #[test]
    fn equal_vectors_have_no_distance() {
        assert_eq!(share_of_wrong_bounds(Similarity::Euclidean, |_, _| 0.5), 0.0);
    }
}
