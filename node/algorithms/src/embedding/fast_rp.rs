//! Fast random projection (Chen, Sultan, Tian, Chen and Skiena, 2019).
//!
//! Each node begins with a sparse random vector. Each iteration replaces it by the normalised sum of its neighbours' vectors.

use diskann_wide::Architecture;
use diskann_wide::arch::{Target1, dispatch1};
use rand::Rng;

use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::vectors::{add_multiple, sum_of};
use crate::{Algorithm, Cancelled, Job, Node, random};

/// The vectors of so many neighbours are added in one loop, so that their cache misses overlap.
const VECTORS_AT_ONCE: usize = 8;
const VALUES_AT_ONCE: usize = 16;

/// Gives a row of `dimensions` values for each node.
pub struct FastRp<'a> {
    pub dimensions: usize,
    /// The result is the sum of the vectors of all iterations, each multiplied by its weight.
    pub iteration_weights: &'a [f32],
    /// The weight of a node's initial vector.
    pub self_influence: f32,
    /// The initial vector of a node is multiplied by its degree to this power.
    pub normalization_strength: f32,
    pub features: Option<Features<'a>>,
    pub seed: u64,
}

/// Properties of the nodes, from which the last values of the initial vectors are derived.
#[derive(Clone, Copy)]
pub struct Features<'a> {
    /// Each node has a row of `width` values.
    pub values: &'a [f32],
    pub width: usize,
    /// The number of derived values.
    pub dimensions: usize,
}

/// Adds some vectors, each with its weight, to another. It runs with the best instructions of the processor.
struct WeightedSum<'a>([(&'a [f32], f32); VECTORS_AT_ONCE]);

impl<A: Architecture> Target1<A, (), &mut [f32]> for WeightedSum<'_> {
    #[inline(always)]
    fn run(self, _: A, sum: &mut [f32]) {
        let (blocks, rest) = sum.as_chunks_mut::<VALUES_AT_ONCE>();
        for (number, block) in blocks.iter_mut().enumerate() {
            let mut sums = *block;
            for (vector, weight) in self.0 {
                add_multiple(&mut sums, &vector.as_chunks::<VALUES_AT_ONCE>().0[number], weight);
            }
            *block = sums;
        }
        for (vector, weight) in self.0 {
            add_multiple(rest, vector.as_chunks::<VALUES_AT_ONCE>().1, weight);
        }
    }
}

impl Algorithm for FastRp<'_> {
    type Output = Vec<f32>;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let of_features = self
            .features
            .map_or(0, |features| features.width.saturating_mul(features.dimensions));
        (3 * shape.nodes)
            .saturating_mul(self.dimensions)
            .saturating_add(of_features)
            .saturating_mul(4)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f32>, Cancelled> {
        let dimensions = self.dimensions;
        let stages = 2 * self.iteration_weights.len() + 2;
        let mut embeddings = vec![0.0; graph.node_count() * dimensions];
        let mut next = vec![0.0; embeddings.len()];
        let add = |embeddings: &mut [f32], vectors: &[f32], factor: &(dyn Fn(&[f32]) -> f32 + Sync)| {
            job.for_rows(
                embeddings,
                dimensions,
                || (),
                |_, (), node, row| {
                    let vector = self.row(vectors, node);
                    add_multiple(row, vector, factor(vector));
                    Ok(())
                },
            )
        };
        job.begin_stage(0, stages);
        let mut vectors = self.initial_vectors(graph, job)?;
        if self.self_influence != 0.0 {
            job.begin_stage(1, stages);
            add(&mut embeddings, &vectors, &|vector| {
                self.self_influence * inverse_length(vector)
            })?;
        }
        for (iteration, &weight) in self.iteration_weights.iter().enumerate() {
            job.begin_stage(2 * iteration + 2, stages);
            job.for_rows(
                &mut next,
                dimensions,
                || (),
                |worker, (), node, row| {
                    self.sum_neighbours(graph, worker, &vectors, node, row)?;
                    let factor = inverse_length(row);
                    row.iter_mut().for_each(|value| *value *= factor);
                    Ok(())
                },
            )?;
            std::mem::swap(&mut vectors, &mut next);
            if weight != 0.0 {
                job.begin_stage(2 * iteration + 3, stages);
                add(&mut embeddings, &vectors, &|_| weight)?;
            }
        }
        Ok(embeddings)
    }
}

impl FastRp<'_> {
    #[inline]
    fn row<'v>(&self, table: &'v [f32], node: Node) -> &'v [f32] {
        &table[node as usize * self.dimensions..][..self.dimensions]
    }

    fn sum_neighbours(
        &self,
        graph: &Adjacency,
        worker: &mut Worker,
        vectors: &[f32],
        node: Node,
        sum: &mut [f32],
    ) -> Result<(), Cancelled> {
        let mut positions = graph.positions(node);
        let mut next = || {
            positions
                .next()
                .map(|position| (self.row(vectors, graph.target(position)), graph.weight(position) as f32))
        };
        sum.fill(0.0);
        while let Some(first) = next() {
            worker.spend(VECTORS_AT_ONCE * self.dimensions / 8)?;
            let mut group = [(first.0, 0.0); VECTORS_AT_ONCE];
            group[0] = first;
            group[1..].iter_mut().for_each(|term| *term = next().unwrap_or(*term));
            dispatch1(WeightedSum(group), &mut *sum);
        }
        Ok(())
    }

    fn initial_vectors(&self, graph: &Adjacency, job: &Job) -> Result<Vec<f32>, Cancelled> {
        let features = self.features.unwrap_or(Features {
            values: &[],
            width: 0,
            dimensions: 0,
        });
        let magnitude = (3.0 / self.dimensions as f32).sqrt();
        let mut of_features = vec![0.0; features.width * features.dimensions];
        fill_sparsely(&mut of_features, magnitude, &mut random(!self.seed, 0));
        let mut vectors = vec![0.0; graph.node_count() * self.dimensions];
        job.for_rows(
            &mut vectors,
            self.dimensions,
            || (),
            |worker, (), node, row| {
                worker.spend(self.dimensions + of_features.len() / 8)?;
                let (drawn, derived) = row.split_at_mut(self.dimensions - features.dimensions);
                let scale = (graph.degree(node).max(1) as f32).powf(self.normalization_strength);
                fill_sparsely(drawn, scale * magnitude, &mut random(self.seed, node.into()));
                let values = &features.values[node as usize * features.width..][..features.width];
                for (value, vector) in values.iter().zip(of_features.chunks_exact(features.dimensions.max(1))) {
                    add_multiple(derived, vector, *value);
                }
                Ok(())
            },
        )?;
        Ok(vectors)
    }
}

/// A sixth of the values are positive, and a sixth are negative (Achlioptas, 2003).
fn fill_sparsely(values: &mut [f32], magnitude: f32, random: &mut impl Rng) {
    let choices = [magnitude, -magnitude, 0.0, 0.0, 0.0, 0.0];
    for group in values.chunks_mut(4) {
        let bits = random.random::<u64>();
        for (position, value) in group.iter_mut().enumerate() {
            let fraction = (bits >> (16 * position)) as u16;
            *value = choices[(usize::from(fraction) * choices.len()) >> 16];
        }
    }
}

fn inverse_length(vector: &[f32]) -> f32 {
    let length = sum_of(vector, vector, |left, right| left * right).sqrt();
    if length > 0.0 { 1.0 / length } else { 0.0 }
}
