//! Stores one bit for each dimension of a vector, by the method RaBitQ. Nothing is trained.
//!
//! A vector is split into its distance from the centre of the segment, which is kept, and its direction from there, which is
//! quantised. The library sees only directions of length 1, so its 16-bit corrections suit vectors of any scale.

use diskann_quantization::CompressIntoWith;
use diskann_quantization::algorithms::transforms::{TargetDim, TransformKind};
use diskann_quantization::alloc::{GlobalAllocator, Poly, ScopedAllocator};
use diskann_quantization::bits::BitTranspose;
use diskann_quantization::distances::MathematicalResult;
use diskann_quantization::spherical::{
    CompensatedSquaredL2, DataMut, DataRef, Query, QueryRef, SphericalQuantizer, SupportedMetric,
};
use diskann_utils::{Reborrow, ReborrowMut};
use diskann_wide::Architecture;
use diskann_wide::arch::{Target1, Target2, dispatch1};
use fixedbitset::FixedBitSet;
use kotoba_graph::schema::Similarity;
use rand::SeedableRng;
use rand::rngs::StdRng;

use super::{Neighbours, Vector};

/// The estimate of a cosine has a standard deviation of about 0.75 / √dimensions. A bound allows for two of them.
const COSINE_MARGIN: f64 = 1.5;
/// A vector that is so many times longer than the median is left out of the centre, which it would pull away from all others.
const OUTLIER_FACTOR: f64 = 8.0;
const QUERY_BITS: usize = 4;

pub(super) struct Codes {
    similarity: Similarity,
    centre: Vec<f64>,
    quantizer: SphericalQuantizer,
    /// This has the row and the distance from the centre for each code.
    rows: Vec<(u16, f64)>,
    codes: Vec<u8>,
}

impl Codes {
    pub fn new(similarity: Similarity, dimensions: usize, vectors: &[(usize, Vector)]) -> Self {
        let origin = Poly::broadcast(0.0, dimensions, GlobalAllocator).expect("the allocator has memory");
        let rotation = TransformKind::DoubleHadamard {
            target_dim: TargetDim::Same,
        };
        let mut random = StdRng::seed_from_u64(0);
        let metric = SupportedMetric::SquaredL2;
        let quantizer = SphericalQuantizer::generate(origin, 1.0, rotation, metric, None, &mut random, GlobalAllocator);
        let mut this = Codes {
            similarity,
            centre: centre_of(similarity, dimensions, vectors),
            quantizer: quantizer.expect("the dimensions and the norm are positive"),
            rows: Vec::with_capacity(vectors.len()),
            codes: Vec::new(),
        };
        let code_bytes = DataRef::<1>::canonical_bytes(dimensions);
        let mut codes = vec![0; code_bytes * vectors.len()];
        for ((row, vector), code) in vectors.iter().zip(codes.chunks_exact_mut(code_bytes)) {
            let (radius, direction) = this.split(vector);
            let code = DataMut::<1>::from_canonical_back_mut(code, dimensions).expect("the length is canonical");
            this.quantizer
                .compress_into_with(&direction[..], code, ScopedAllocator::global())
                .expect("a direction is finite");
            this.rows.push((*row as u16, radius));
        }
        Codes { codes, ..this }
    }

    /// Returns the distance of a vector from the centre, and its direction. The centre itself has a direction of zeros.
    fn split(&self, vector: &Vector) -> (f64, Vec<f32>) {
        let scale = scale_of(self.similarity, vector);
        let pairs = vector.elements().iter().zip(&self.centre);
        let offset = Vec::from_iter(pairs.map(|(element, centre)| f64::from(*element) * scale - centre));
        let radius = offset.iter().map(|element| element * element).sum::<f64>().sqrt();
        let inverse = if radius > 0.0 { radius.recip() } else { 0.0 };
        (
            radius,
            offset.iter().map(|element| (element * inverse) as f32).collect(),
        )
    }
}

fn scale_of(similarity: Similarity, vector: &Vector) -> f64 {
    match similarity {
        Similarity::Cosine => vector.length().recip(),
        Similarity::Euclidean => 1.0,
    }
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
    fn offer_candidates(&self, query: &Vector, allowed: &FixedBitSet, offer: &mut dyn FnMut(usize, f64)) {
        let (radius, direction) = self.split(query);
        let mut code = Query::<QUERY_BITS, BitTranspose, _>::new_in(direction.len(), GlobalAllocator)
            .expect("the allocator has memory");
        self.quantizer
            .compress_into_with(&direction[..], code.reborrow_mut(), ScopedAllocator::global())
            .expect("a direction is finite");
        let scan = Scan {
            codes: self,
            query: code.reborrow(),
            radius,
            allowed,
        };
        dispatch1(scan, offer);
    }

    fn bytes(&self) -> usize {
        // The quantizer holds its origin and two lists of signs.
        size_of_val(&self.rows[..]) + self.codes.len() + size_of_val(&self.centre[..]) * 5 / 2
    }
}

/// The loop over all codes. It is compiled for each set of instructions, and the processor's best one runs.
struct Scan<'a> {
    codes: &'a Codes,
    query: QueryRef<'a, QUERY_BITS, BitTranspose>,
    radius: f64,
    allowed: &'a FixedBitSet,
}

impl<A: Architecture> Target1<A, (), &mut (dyn FnMut(usize, f64) + '_)> for Scan<'_>
where
    CompensatedSquaredL2:
        for<'a> Target2<A, MathematicalResult<f32>, QueryRef<'a, QUERY_BITS, BitTranspose>, DataRef<'a, 1>>,
{
    #[inline(always)]
    fn run(self, architecture: A, offer: &mut (dyn FnMut(usize, f64) + '_)) {
        let dimensions = self.codes.centre.len();
        let estimator = CompensatedSquaredL2::new(dimensions);
        let margin = COSINE_MARGIN / (dimensions as f64).sqrt();
        let codes = self.codes.codes.chunks_exact(DataRef::<1>::canonical_bytes(dimensions));
        for (&(row, radius), code) in self.codes.rows.iter().zip(codes) {
            if !self.allowed.contains(row.into()) {
                continue;
            }
            let code = DataRef::<1>::from_canonical_back(code, dimensions).expect("the length is canonical");
            let estimate = estimator.run(architecture, self.query, code);
            let between_directions = estimate.expect("both have the same dimensions").into_inner();
            let largest_cosine = 1.0 - f64::from(between_directions) / 2.0 + margin;
            let bound = radius * radius + self.radius * self.radius - 2.0 * radius * self.radius * largest_cosine;
            offer(row.into(), bound);
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::Rng;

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
