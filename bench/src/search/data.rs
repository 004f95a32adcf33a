//! Seeded vectors and texts. Each row is made from its number, so nothing has to be kept.

use rand::rngs::SmallRng;
use rand::{Rng, SeedableRng};

/// Like embeddings, the clusters vary in far fewer dimensions than their vectors have.
const LATENT_DIMENSIONS: usize = 32;
const CLUSTERS: usize = 200;
/// The noise in all dimensions has this part of the length of a vector.
const NOISE: f32 = 0.3;
const VOCABULARY: f64 = 50_000.0;

#[derive(Clone)]
pub struct Vectors {
    pub dimensions: usize,
    /// Both are empty for pure noise.
    centres: Vec<Vec<f32>>,
    axes: Vec<Vec<f32>>,
}

fn uniform(random: &mut SmallRng, count: usize) -> Vec<f32> {
    (0..count).map(|_| 2.0 * random.random::<f32>() - 1.0).collect()
}

impl Vectors {
    /// The points of a cluster spread as widely as the centres do, so the clusters overlap.
    pub fn clusters(dimensions: usize) -> Self {
        let mut random = SmallRng::seed_from_u64(u64::MAX);
        Vectors {
            dimensions,
            centres: (0..CLUSTERS).map(|_| uniform(&mut random, LATENT_DIMENSIONS)).collect(),
            axes: (0..LATENT_DIMENSIONS)
                .map(|_| uniform(&mut random, dimensions))
                .collect(),
        }
    }

    pub fn noise(dimensions: usize) -> Self {
        Vectors {
            dimensions,
            centres: Vec::new(),
            axes: Vec::new(),
        }
    }

    /// Returns a vector of length 1.
    pub fn row(&self, number: u64) -> Vec<f32> {
        let mut random = SmallRng::seed_from_u64(number);
        let mut vector = uniform(&mut random, self.dimensions);
        if !self.centres.is_empty() {
            let centre = &self.centres[random.random_range(0..CLUSTERS)];
            let offsets = uniform(&mut random, LATENT_DIMENSIONS);
            // A coordinate is the sum of two uniform numbers, so its variance is 2/3.
            let scale = 1.0 / (NOISE * (LATENT_DIMENSIONS as f32 * 2.0 / 3.0).sqrt());
            for ((axis, centre), offset) in self.axes.iter().zip(centre).zip(offsets) {
                for (element, step) in vector.iter_mut().zip(axis) {
                    *element += scale * (centre + offset) * step;
                }
            }
        }
        let length = product(&vector, &vector).sqrt();
        vector.into_iter().map(|element| element / length).collect()
    }
}

/// The number of dimensions must be a multiple of 16.
pub fn product(one: &[f32], other: &[f32]) -> f32 {
    let mut sums = [0.0; 16];
    for (one, other) in one.as_chunks::<16>().0.iter().zip(other.as_chunks::<16>().0) {
        for lane in 0..16 {
            sums[lane] += one[lane] * other[lane];
        }
    }
    sums.iter().sum()
}

/// The words follow Zipf's law, as those of prose do.
pub fn text(number: u64, words: std::ops::RangeInclusive<usize>) -> String {
    let mut random = SmallRng::seed_from_u64(number);
    let count = random.random_range(words);
    let word = |_| {
        let rank = VOCABULARY.powf(random.random()) as u32;
        // The digits of the rank become syllables.
        let syllables = ["ka", "lo", "mi", "ne", "ru", "sa", "te", "vo", "di", "pu"];
        String::from_iter(
            rank.to_string()
                .bytes()
                .map(|digit| syllables[usize::from(digit - b'0')]),
        )
    };
    Vec::from_iter((0..count).map(word)).join(" ")
}
