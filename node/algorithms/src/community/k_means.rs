//! Groups nodes by a vector of theirs around k centroids (Lloyd, 1982). The relationships are not used.

use rand::Rng;

use super::Community;
use crate::graph::{Adjacency, Shape};
use crate::vectors::sum_of;
use crate::{Algorithm, Cancelled, Job, NO_NODE, Node, random};

pub struct KMeans<'a> {
    /// Each node has a row of `dimensions` values.
    pub values: &'a [f32],
    pub dimensions: usize,
    /// It is at least 1, and is lowered to the number of nodes.
    pub k: usize,
    pub max_iterations: usize,
    /// The iterations end when one moves no more than this share of the nodes.
    pub delta_threshold: f64,
    /// The best of so many runs is returned.
    pub runs: usize,
    pub start: Start<'a>,
    pub seed: u64,
}

/// How the first centroids are chosen.
#[derive(Clone, Copy)]
pub enum Start<'a> {
    Uniform,
    /// Each is far from those before it (Arthur and Vassilvitskii, 2007).
    Spread,
    /// The rows of k centroids.
    Given(&'a [f32]),
}

pub struct Clusters {
    /// The cluster of each node, and the distance to its centroid.
    pub members: Vec<(Community, f32)>,
    pub centroids: Vec<f32>,
}

impl Algorithm for KMeans<'_> {
    type Output = Clusters;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let kept = self.runs.clamp(1, 2);
        8 * kept * shape.nodes + self.k.min(shape.nodes) * ((8 + 4 * kept) * self.dimensions + 32)
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Clusters, Cancelled> {
        let mut best = self.run_once(graph.node_count(), job, 0)?;
        for run in 1..self.runs {
            let clusters = self.run_once(graph.node_count(), job, run)?;
            if clusters.average_distance() < best.average_distance() {
                best = clusters;
            }
        }
        Ok(best)
    }
}

impl Clusters {
    pub fn average_distance(&self) -> f64 {
        self.members
            .iter()
            .map(|(_, distance)| f64::from(*distance))
            .sum::<f64>()
            / self.members.len() as f64
    }
}

fn squared_distance(left: &[f32], right: &[f32]) -> f32 {
    sum_of(left, right, |left, right| (left - right).powi(2))
}

impl KMeans<'_> {
    fn row(&self, node: Node) -> &[f32] {
        &self.values[node as usize * self.dimensions..][..self.dimensions]
    }

    fn run_once(&self, nodes: usize, job: &Job, run: usize) -> Result<Clusters, Cancelled> {
        let stages = self.runs.max(1) * (self.max_iterations + 1);
        let first_stage = run * (self.max_iterations + 1);
        job.begin_stage(first_stage, stages);
        let mut centroids = self.first_centroids(nodes, job, run)?;
        let mut members = vec![(NO_NODE, 0.0); nodes];
        for iteration in 1..=self.max_iterations.max(1) {
            job.begin_stage(first_stage + iteration.min(self.max_iterations), stages);
            let moved = job.for_rows(
                &mut members,
                1,
                || 0_usize,
                |worker, moved, node, member| {
                    worker.spend(centroids.len() / 4)?;
                    let distances = centroids
                        .chunks(self.dimensions)
                        .map(|centroid| squared_distance(self.row(node), centroid));
                    let nearest = distances.zip(0..).min_by(|left, right| left.0.total_cmp(&right.0));
                    let cluster = nearest.map_or(0, |(_, cluster)| cluster);
                    *moved += usize::from(std::mem::replace(&mut member[0].0, cluster) != cluster);
                    Ok(())
                },
            )?;
            self.move_centroids(job, &members, &mut centroids)?;
            if moved.into_iter().sum::<usize>() as f64 <= self.delta_threshold * nodes as f64 {
                break;
            }
        }
        job.for_rows(
            &mut members,
            1,
            || (),
            |worker, (), node, member| {
                let centroid = &centroids[member[0].0 as usize * self.dimensions..][..self.dimensions];
                member[0].1 = squared_distance(self.row(node), centroid).sqrt();
                worker.spend(self.dimensions / 4)
            },
        )?;
        Ok(Clusters { members, centroids })
    }

    fn first_centroids(&self, nodes: usize, job: &Job, run: usize) -> Result<Vec<f32>, Cancelled> {
        let k = self.k.min(nodes);
        let mut random = random(self.seed, run as u64);
        let mut centroids = Vec::with_capacity(k * self.dimensions);
        match self.start {
            Start::Given(given) => centroids.extend(given),
            Start::Uniform => {
                let chosen = rand::seq::index::sample(&mut random, nodes, k);
                centroids.extend(chosen.into_iter().flat_map(|node| self.row(node as Node)));
            }
            Start::Spread => {
                let mut nearest = vec![f32::MAX; nodes];
                for _ in 0..k {
                    let mut rest = random.random::<f64>() * nearest.iter().copied().map(f64::from).sum::<f64>();
                    let chosen = nearest.iter().position(|squared| {
                        rest -= f64::from(*squared);
                        rest < 0.0
                    });
                    let centroid = self.row(chosen.unwrap_or(0) as Node);
                    centroids.extend(centroid);
                    job.for_rows(
                        &mut nearest,
                        1,
                        || (),
                        |worker, (), node, nearest| {
                            nearest[0] = nearest[0].min(squared_distance(self.row(node), centroid));
                            worker.spend(self.dimensions / 4)
                        },
                    )?;
                }
            }
        }
        Ok(centroids)
    }

    /// The centroid of an empty cluster stays where it is.
    fn move_centroids(&self, job: &Job, members: &[(Community, f32)], centroids: &mut [f32]) -> Result<(), Cancelled> {
        let mut sums = vec![0.0; centroids.len()];
        let mut sizes = vec![0.0; centroids.len() / self.dimensions];
        job.alone(|worker| {
            (0..).zip(members).try_for_each(|(node, (cluster, _))| {
                let sums = sums[*cluster as usize * self.dimensions..].iter_mut();
                sums.zip(self.row(node))
                    .for_each(|(sum, value)| *sum += f64::from(*value));
                sizes[*cluster as usize] += 1.0;
                worker.spend(self.dimensions / 4)
            })
        })?;
        for (position, value) in centroids.iter_mut().enumerate() {
            let size = sizes[position / self.dimensions];
            if size > 0.0 {
                *value = (sums[position] / size) as f32;
            }
        }
        Ok(())
    }
}
