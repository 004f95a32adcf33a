//! Combines the relationships of several types into one graph, and restricts it to some nodes.

use fixedbitset::FixedBitSet;

use super::{Adjacency, Shape};
use crate::{Cancelled, Job, NO_NODE, Node};

pub struct Selection<'a> {
    /// The number of nodes that each of the parts has.
    pub node_count: usize,
    pub parts: &'a [Adjacency],
    /// If this is given, only these nodes remain. They are numbered again in their order.
    pub nodes: Option<&'a FixedBitSet>,
}

impl Selection<'_> {
    /// Returns an upper bound of the shape of the result.
    pub fn shape(&self) -> Shape {
        let shapes = || self.parts.iter().map(Adjacency::shape);
        Shape {
            nodes: self.nodes.map_or(self.node_count, |nodes| nodes.count_ones(..)),
            relationships: shapes().map(|shape| shape.relationships).sum(),
            is_weighted: shapes().any(|shape| shape.is_weighted),
            is_undirected: shapes().all(|shape| shape.is_undirected),
        }
    }

    /// Returns an upper bound of the bytes that [`Selection::build`] allocates at one time.
    pub fn memory(&self) -> usize {
        if self.whole_part().is_some() {
            0
        } else {
            self.shape().bytes() + 4 * self.node_count
        }
    }

    fn whole_part(&self) -> Option<&Adjacency> {
        self.parts
            .first()
            .filter(|_| self.parts.len() == 1 && self.shape().nodes == self.node_count)
    }

    /// One whole part is shared instead of being copied.
    pub fn build(&self, job: &Job) -> Result<Adjacency, Cancelled> {
        if let Some(part) = self.whole_part() {
            return Ok(part.clone());
        }
        let shape = self.shape();
        let kept = || (0..self.node_count).filter(|node| self.nodes.is_none_or(|nodes| nodes.contains(*node)));
        let mut numbers = vec![NO_NODE; self.node_count];
        kept().zip(0..).for_each(|(node, number)| numbers[node] = number);
        let mut offsets = Vec::with_capacity(shape.nodes + 1);
        let mut targets = Vec::with_capacity(shape.relationships);
        let mut weights = shape.is_weighted.then(|| Vec::with_capacity(shape.relationships));
        let mut rests = Vec::new();
        offsets.push(0);
        job.alone(|worker| {
            for node in kept() {
                rests.extend(self.parts.iter().map(|part| (part, part.positions(node as Node))));
                // The sorted rows of the parts are merged.
                loop {
                    worker.spend(2 * rests.len())?;
                    rests.retain(|(_, rest)| !rest.is_empty());
                    let Some((part, rest)) = rests.iter_mut().min_by_key(|(part, rest)| part.target(rest.start)) else {
                        break;
                    };
                    let target = numbers[part.target(rest.start) as usize];
                    if target != NO_NODE {
                        targets.push(target);
                        weights
                            .iter_mut()
                            .for_each(|weights| weights.push(part.weight(rest.start)));
                    }
                    rest.start += 1;
                }
                offsets.push(targets.len());
            }
            Ok(Adjacency::new(offsets, targets, weights, shape.is_undirected))
        })
    }
}
