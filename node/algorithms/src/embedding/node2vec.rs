//! Learns vectors by which a node predicts its neighbours on random walks (Grover and Leskovec, 2016).
//!
//! The model is a skip-gram with negative sampling (Mikolov and others, 2013). It learns on one thread, because each update
//! depends on those before it. The walks are made again for each pass instead of being stored.

use rand::Rng;

use crate::graph::{Adjacency, Shape};
use crate::job::Worker;
use crate::paths::{RandomWalks, Walker};
use crate::vectors::{add_multiple, sum_of};
use crate::{Algorithm, Cancelled, Job, Node, random};

pub struct Node2Vec<'a> {
    pub walks: RandomWalks<'a>,
    pub dimensions: usize,
    /// The number of nodes around each node of a walk that it has to predict.
    pub window_size: usize,
    /// For each of those, it learns not to predict so many random nodes.
    pub negative_samples: usize,
    /// The chance of a random node is proportional to its frequency on the walks, raised to this power.
    pub negative_exponent: f64,
    /// A node with a greater share of all steps than this is sometimes skipped.
    pub positive_sampling_factor: f64,
    /// The learning rate falls evenly from the first of these to the second.
    pub learning_rates: [f32; 2],
    pub iterations: usize,
    /// The initial values lie between -0.5 and 0.5, multiplied by this.
    pub initial_scale: f32,
}

pub struct Learned {
    /// Each node has a row of `dimensions` values.
    pub embeddings: Vec<f32>,
    pub losses: Vec<f64>,
}

struct Model {
    dimensions: usize,
    embeddings: Vec<f32>,
    /// The vectors of the nodes in their role as the predicted ones.
    contexts: Vec<f32>,
    gradient: Vec<f32>,
}

struct Frequencies {
    /// The chance that a node of a walk is used.
    keeping: Vec<f64>,
    /// The sum of the chances of being a random node, up to and with each node.
    running_chances: Vec<f64>,
}

impl Algorithm for Node2Vec<'_> {
    type Output = Learned;

    fn memory(&self, shape: Shape, _: usize) -> usize {
        let vectors = (8 * shape.nodes + 4).saturating_mul(self.dimensions);
        let others = 16 * shape.nodes + Walker::bytes(shape);
        vectors
            .saturating_add(others)
            .saturating_add(self.walks.length.saturating_mul(4))
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Learned, Cancelled> {
        job.alone(|worker| {
            let walker = Walker::new(self.walks, graph, worker)?;
            let mut walk = vec![0; self.walks.length.max(1)];
            let frequencies = self.count_frequencies(worker, &walker, &mut walk, graph.node_count())?;
            let mut random = random(!self.walks.seed, 0);
            let mut model = Model::new(worker, graph.node_count(), self, &mut random)?;
            let mut losses = Vec::new();
            let total = self.iterations * walker.count();
            for iteration in 0..self.iterations {
                let mut loss = 0.0;
                for number in 0..walker.count() {
                    let done = iteration * walker.count() + number;
                    job.report(done, total);
                    let [first, last] = self.learning_rates;
                    let rate = first + (last - first) * (done as f32 / total as f32);
                    let length = walker.walk(worker, number, &mut walk)?;
                    loss += self.learn_walk(worker, &mut model, &frequencies, (&walk[..length], rate), &mut random)?;
                }
                losses.push(loss);
            }
            let embeddings = model.embeddings;
            Ok(Learned { embeddings, losses })
        })
    }
}

impl Node2Vec<'_> {
    fn count_frequencies(
        &self,
        worker: &mut Worker,
        walker: &Walker,
        walk: &mut [Node],
        nodes: usize,
    ) -> Result<Frequencies, Cancelled> {
        let mut counts = vec![0.0; nodes];
        for number in 0..walker.count() {
            let length = walker.walk(worker, number, walk)?;
            walk[..length].iter().for_each(|node| counts[*node as usize] += 1.0);
        }
        let threshold = self.positive_sampling_factor * counts.iter().sum::<f64>();
        let keeping = counts
            .iter()
            .map(|count| (threshold / count).sqrt() + threshold / count)
            .collect();
        let mut sum = 0.0;
        for count in &mut counts {
            worker.spend(8)?;
            sum += count.powf(self.negative_exponent);
            *count = sum;
        }
        Ok(Frequencies {
            keeping,
            running_chances: counts,
        })
    }

    /// Returns the loss.
    fn learn_walk(
        &self,
        worker: &mut Worker,
        model: &mut Model,
        frequencies: &Frequencies,
        (walk, rate): (&[Node], f32),
        random: &mut impl Rng,
    ) -> Result<f64, Cancelled> {
        let sums = &frequencies.running_chances;
        let reach = (self.window_size / 2).max(1);
        let mut loss = 0.0;
        for (position, &centre) in walk.iter().enumerate() {
            if random.random::<f64>() >= frequencies.keeping[centre as usize] {
                continue;
            }
            let before = &walk[position.saturating_sub(reach)..position];
            for &context in before.iter().chain(walk[position + 1..].iter().take(reach)) {
                loss += model.learn(centre, context, 1.0, rate);
                for _ in 0..self.negative_samples {
                    worker.spend(self.dimensions / 2)?;
                    let point = random.random::<f64>() * sums[sums.len() - 1];
                    let drawn = sums.partition_point(|sum| *sum <= point).min(sums.len() - 1);
                    loss += model.learn(centre, drawn as Node, -1.0, rate);
                }
                worker.spend(self.dimensions / 2)?;
                model.apply_gradient(centre);
            }
        }
        Ok(loss)
    }
}

impl Model {
    fn new(worker: &mut Worker, nodes: usize, options: &Node2Vec, random: &mut impl Rng) -> Result<Self, Cancelled> {
        let dimensions = options.dimensions;
        let mut embeddings = vec![0.0; nodes * dimensions];
        for value in &mut embeddings {
            worker.spend(0)?;
            *value = (random.random::<f32>() - 0.5) * options.initial_scale;
        }
        Ok(Model {
            dimensions,
            contexts: vec![0.0; embeddings.len()],
            embeddings,
            gradient: vec![0.0; dimensions],
        })
    }

    /// The sign is 1 for a context that the centre should predict, and -1 for another. Returns the loss.
    fn learn(&mut self, centre: Node, context: Node, sign: f32, rate: f32) -> f64 {
        let own = &self.embeddings[centre as usize * self.dimensions..][..self.dimensions];
        let other = &mut self.contexts[context as usize * self.dimensions..][..self.dimensions];
        let chance_of_truth = 1.0 / (1.0 + (-sign * sum_of(own, other, |left, right| left * right)).exp());
        let step = sign * rate * (1.0 - chance_of_truth);
        add_multiple(&mut self.gradient, other, step);
        add_multiple(other, own, step);
        f64::from(-chance_of_truth.max(f32::MIN_POSITIVE).ln())
    }

    fn apply_gradient(&mut self, centre: Node) {
        add_multiple(
            &mut self.embeddings[centre as usize * self.dimensions..],
            &self.gradient,
            1.0,
        );
        self.gradient.fill(0.0);
    }
}
