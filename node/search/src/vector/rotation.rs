//! A fixed pseudo-random rotation. It spreads the length of any vector evenly over its elements, so that their signs say the
//! same about every direction.

use std::sync::LazyLock;

use kotoba_graph::schema::MAX_DIMENSIONS;
use rand::rngs::SmallRng;
use rand::{Rng, SeedableRng};

/// Each round has a sign for every element.
static SIGNS: LazyLock<[Vec<f32>; 2]> = LazyLock::new(|| {
    let mut random = SmallRng::seed_from_u64(0);
    [(); 2].map(|()| {
        (0..MAX_DIMENSIONS)
            .map(|_| if random.random() { 1.0 } else { -1.0 })
            .collect()
    })
});

/// A Hadamard transform needs a power of two, so one round takes the first elements and one the last. There must be at least 4.
pub(super) fn rotate(elements: &mut [f32]) {
    let length = 1 << elements.len().ilog2();
    let scale = (length as f32).sqrt().recip();
    for (start, signs) in [0, elements.len() - length].into_iter().zip(&*SIGNS) {
        let block = &mut elements[start..start + length];
        for (element, sign) in block.iter_mut().zip(signs) {
            *element *= sign * scale;
        }
        hadamard(block);
    }
}

fn hadamard(elements: &mut [f32]) {
    // The first two stages are one loop, because their pairs are too close for vector instructions.
    for group in elements.as_chunks_mut().0 {
        let [a, b, c, d] = *group;
        *group = [
            (a + b) + (c + d),
            (a - b) + (c - d),
            (a + b) - (c + d),
            (a - b) - (c - d),
        ];
    }
    let mut half = 4;
    while half < elements.len() {
        for block in elements.chunks_exact_mut(2 * half) {
            let (low, high) = block.split_at_mut(half);
            for (low, high) in low.as_chunks_mut::<4>().0.iter_mut().zip(high.as_chunks_mut::<4>().0) {
                let (one, other) = (*low, *high);
                *low = std::array::from_fn(|lane| one[lane] + other[lane]);
                *high = std::array::from_fn(|lane| one[lane] - other[lane]);
            }
        }
        half *= 2;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_axes_stay_perpendicular_and_are_spread_out() {
        let rotated_axis = |axis: usize| {
            let mut elements = vec![0.0; 384];
            elements[axis] = 1.0;
            rotate(&mut elements);
            elements
        };
        let axes = [0, 1, 127, 128, 255, 256, 383].map(rotated_axis);
        for (position, one) in axes.iter().enumerate() {
            assert!(one.iter().all(|element| element.abs() < 0.25));
            for (other_position, other) in axes.iter().enumerate() {
                let product: f32 = one.iter().zip(other).map(|(x, y)| x * y).sum();
                assert!((product - f32::from(position == other_position)).abs() < 1e-5);
            }
        }
    }
}
