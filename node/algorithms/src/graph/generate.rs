//! Random graphs. Each node gets a number of relationships, and their other ends are drawn independently.

use std::f64::consts::TAU;

use rand::Rng;

use crate::{Node, random};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DegreeDistribution {
    /// Every node has the average number of outgoing relationships.
    Uniform,
    /// The number of outgoing relationships is normally distributed, with a standard deviation of half the average.
    Normal,
    /// The number of incoming relationships is distributed like that. The chance of a node to be their source falls with its
    /// number by Zipf's law, so the outgoing degrees follow a power law (Chung and Lu, 2002).
    PowerLaw,
}

/// The graph can have parallel relationships.
#[derive(Clone, Copy)]
pub struct RandomGraph {
    /// A graph without loops needs at least two nodes.
    pub nodes: Node,
    pub average_degree: usize,
    pub distribution: DegreeDistribution,
    pub allows_loops: bool,
    pub seed: u64,
}

impl RandomGraph {
    /// Gives the source and the target of each relationship, with a random number that is at least 0 and less than 1.
    pub fn relationships(self) -> impl Iterator<Item = ([Node; 2], f64)> {
        (0..self.nodes).flat_map(move |node| {
            let mut random = random(self.seed, node.into());
            let degree = self.draw_degree(&mut random);
            (0..degree).map(move |_| (self.draw_pair(node, &mut random), random.random()))
        })
    }

    fn draw_degree(&self, random: &mut impl Rng) -> usize {
        match self.distribution {
            DegreeDistribution::Uniform => self.average_degree,
            // The cast turns a negative number into 0.
            DegreeDistribution::Normal | DegreeDistribution::PowerLaw => {
                (self.average_degree as f64 * (1.0 + standard_normal(random) / 2.0)).round() as usize
            }
        }
    }

    fn draw_pair(&self, node: Node, random: &mut impl Rng) -> [Node; 2] {
        let choices = if self.allows_loops { self.nodes } else { self.nodes - 1 };
        let node_at = |choice: Node| choice + Node::from(!self.allows_loops && choice >= node);
        match self.distribution {
            DegreeDistribution::Uniform | DegreeDistribution::Normal => {
                [node, node_at(random.random_range(0..choices))]
            }
            DegreeDistribution::PowerLaw => {
                let rank = (f64::from(choices) + 1.0).powf(random.random()) as Node;
                [node_at(rank.clamp(1, choices) - 1), node]
            }
        }
    }
}

/// Draws from the standard normal distribution (Box and Muller, 1958).
fn standard_normal(random: &mut impl Rng) -> f64 {
    let radius = (-2.0 * (1.0 - random.random::<f64>()).ln()).sqrt();
    radius * (TAU * random.random::<f64>()).cos()
}
