//! Arithmetic on vectors.

/// So many sums are kept apart, which lets the compiler use vector instructions.
const LANES: usize = 16;

#[inline(always)]
pub(crate) fn sum_of(left: &[f32], right: &[f32], term: impl Fn(f32, f32) -> f32) -> f32 {
    let (left_chunks, left_rest) = left.as_chunks::<LANES>();
    let (right_chunks, right_rest) = right.as_chunks::<LANES>();
    let mut sums = [0.0; LANES];
    for (left, right) in left_chunks.iter().zip(right_chunks) {
        for lane in 0..LANES {
            sums[lane] += term(left[lane], right[lane]);
        }
    }
    let rest = left_rest
        .iter()
        .zip(right_rest)
        .map(|(left, right)| term(*left, *right));
    sums.into_iter().chain(rest).sum()
}

#[inline]
pub(crate) fn add_multiple(sum: &mut [f32], vector: &[f32], factor: f32) {
    sum.iter_mut()
        .zip(vector)
        .for_each(|(sum, value)| *sum += factor * value);
}
