//! Communities of high modularity (Blondel, Guillaume, Lambiotte and Lefebvre, 2008).
//!
//! Nodes move to their best communities. Then each community becomes one node of the next level, and this is repeated.

use super::level::{Level, Partition};
use super::{Community, Refinement};
use crate::graph::{Adjacency, Shape};
use crate::{Algorithm, Cancelled, Job};

/// With a refinement, this is the Leiden algorithm.
pub struct Louvain<'a> {
    pub max_levels: usize,
    /// The most sweeps over the nodes of one level.
    pub max_iterations: usize,
    /// A sweep or a level that raises the modularity by less than this is the last.
    pub tolerance: f64,
    /// The usual value is 1. A greater one gives smaller communities.
    pub resolution: f64,
    pub refinement: Option<Refinement>,
    /// The initial community of each node. By default, each node is alone.
    pub seeds: Option<&'a [Community]>,
    pub keeps_all_levels: bool,
}

pub struct Hierarchy {
    /// The community of each node, at every level or only at the last one.
    pub levels: Vec<Vec<Community>>,
    /// The modularity after each level.
    pub modularities: Vec<f64>,
    pub has_converged: bool,
}

impl Algorithm for Louvain<'_> {
    type Output = Hierarchy;

    /// Two levels exist at a time, and neither need be smaller than the graph.
    fn memory(&self, shape: Shape, _: usize) -> usize {
        let directions = if shape.is_undirected { 1 } else { 2 };
        let kept = if self.keeps_all_levels { self.max_levels } else { 1 };
        shape.nodes * (100 + 4 * kept) + 2 * 12 * directions * shape.relationships
    }

    fn run(&self, graph: &Adjacency, job: &Job) -> Result<Hierarchy, Cancelled> {
        let mut hierarchy = Hierarchy {
            levels: Vec::new(),
            modularities: Vec::new(),
            has_converged: false,
        };
        job.alone(|worker| {
            let seeds = self.seeds.map_or_else(|| graph.nodes().collect(), <[_]>::to_vec);
            let mut level = Level::first(graph, worker, self.resolution, seeds)?;
            let mut partition = Partition::new(graph.node_count());
            let mut node_in_level = Vec::from_iter(graph.nodes());
            for number in 0..self.max_levels {
                job.begin_stage(number, self.max_levels);
                level.move_nodes(worker, job, &mut partition, self.max_iterations, self.tolerance)?;
                let modularity = level.modularity(worker, &partition)?;
                let gain = hierarchy.modularities.last().map(|before| modularity - before);
                hierarchy.has_converged = gain.is_some_and(|gain| gain < self.tolerance);
                // A level that gains too little replaces the one before it.
                if hierarchy.has_converged {
                    hierarchy.modularities.pop();
                }
                if hierarchy.has_converged || !self.keeps_all_levels {
                    hierarchy.levels.pop();
                }
                let communities = node_in_level.iter().map(|node| level.communities[*node as usize]);
                hierarchy.levels.push(communities.collect());
                hierarchy.modularities.push(modularity);
                if hierarchy.has_converged || number + 1 == self.max_levels {
                    break;
                }
                let groups = match &self.refinement {
                    Some(refinement) => refinement.refine(&level, worker, &mut partition)?,
                    None => level.communities.clone(),
                };
                let (next, new_nodes) = level.aggregate(worker, &mut partition, &groups)?;
                node_in_level
                    .iter_mut()
                    .for_each(|node| *node = new_nodes[*node as usize]);
                level = next;
            }
            Ok(hierarchy)
        })
    }
}
