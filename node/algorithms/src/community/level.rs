//! One level of the Louvain and Leiden algorithms: a graph whose nodes stand for groups of the original nodes.

use fixedbitset::FixedBitSet;

use super::tally::Tally;
use super::{Community, both_directions};
use crate::graph::{Adjacency, RowFiller};
use crate::job::Worker;
use crate::{Cancelled, Job, NO_NODE, Node};

pub(super) struct Level {
    /// A directed graph has a second adjacency for its incoming relationships.
    adjacencies: Vec<Adjacency>,
    /// The sum of the weights that leave each node.
    pub volumes: Vec<f64>,
    /// The sum of all volumes.
    total: f64,
    /// The factor of the weight that is expected by chance. A greater one gives smaller communities.
    resolution: f64,
    pub communities: Vec<Community>,
}

/// How the moving of nodes has ended.
pub struct Sweeps {
    pub count: usize,
    /// Whether the last sweep has gained less than the tolerance.
    pub has_converged: bool,
}

/// The communities of all levels. They keep their numbers from one level to the next.
pub(super) struct Partition {
    pub volumes: Vec<f64>,
    sizes: Vec<u32>,
    empty: Vec<Community>,
    pub tally: Tally,
}

impl Partition {
    pub fn new(nodes: usize) -> Self {
        Partition {
            volumes: vec![0.0; nodes],
            sizes: vec![0; nodes],
            empty: Vec::with_capacity(nodes),
            tally: Tally::new(nodes),
        }
    }

    fn recount(&mut self, level: &Level, worker: &mut Worker) -> Result<(), Cancelled> {
        worker.spend(self.sizes.len())?;
        self.volumes.fill(0.0);
        self.sizes.fill(0);
        for (community, volume) in level.communities.iter().zip(&level.volumes) {
            worker.spend(2)?;
            self.volumes[*community as usize] += volume;
            self.sizes[*community as usize] += 1;
        }
        let numbers = 0..self.sizes.len() as Community;
        self.empty.clear();
        self.empty
            .extend(numbers.filter(|community| self.sizes[*community as usize] == 0));
        Ok(())
    }

    fn leave(&mut self, community: Community, volume: f64) {
        self.volumes[community as usize] -= volume;
        self.sizes[community as usize] -= 1;
        if self.sizes[community as usize] == 0 {
            self.volumes[community as usize] = 0.0;
            self.empty.push(community);
        }
    }

    /// If the community is empty, it must be the last of the empty ones.
    fn join(&mut self, community: Community, volume: f64) {
        self.empty.pop_if(|last| *last == community);
        self.volumes[community as usize] += volume;
        self.sizes[community as usize] += 1;
    }
}

impl Level {
    pub fn first(
        graph: &Adjacency,
        worker: &mut Worker,
        resolution: f64,
        communities: Vec<Community>,
    ) -> Result<Self, Cancelled> {
        let adjacencies = both_directions(graph, worker)?;
        let mut volumes = vec![0.0; graph.node_count()];
        for node in graph.nodes() {
            worker.spend(graph.degree(node))?;
            graph.visit(node, |_, weight| volumes[node as usize] += weight);
        }
        Ok(Level {
            adjacencies,
            total: volumes.iter().sum(),
            volumes,
            resolution,
            communities,
        })
    }

    pub fn nodes(&self) -> std::ops::Range<Node> {
        self.adjacencies[0].nodes()
    }

    /// Visits the relationships of a node in both directions. Those of a directed graph have half of their weight.
    #[inline(always)]
    pub fn visit(&self, worker: &mut Worker, node: Node, mut visit: impl FnMut(Node, f64)) -> Result<(), Cancelled> {
        let factor = 1.0 / self.adjacencies.len() as f64;
        for adjacency in &self.adjacencies {
            worker.spend(2 * adjacency.degree(node))?;
            adjacency.visit(node, |target, weight| visit(target, factor * weight));
        }
        Ok(())
    }

    /// Returns the weight that chance would put between two groups with these volumes.
    #[inline]
    pub fn expected(&self, left: f64, right: f64) -> f64 {
        if self.total == 0.0 {
            0.0
        } else {
            self.resolution * left * right / self.total
        }
    }

    /// Moves each node to its best community, in sweeps, until a sweep raises the modularity by less than the tolerance.
    ///
    /// A sweep visits only the nodes whose neighbours have moved (Ozaki, Tezuka and Inaba, 2016).
    pub fn move_nodes(
        &mut self,
        worker: &mut Worker,
        job: &Job,
        partition: &mut Partition,
        max_sweeps: usize,
        tolerance: f64,
    ) -> Result<Sweeps, Cancelled> {
        partition.recount(self, worker)?;
        let mut is_due = FixedBitSet::with_capacity(self.volumes.len());
        is_due.insert_range(..);
        let mut sweeps = Sweeps {
            count: 0,
            has_converged: false,
        };
        while sweeps.count < max_sweeps && !sweeps.has_converged {
            job.report(sweeps.count, max_sweeps);
            let mut gain = 0.0;
            for node in self.nodes() {
                worker.spend(0)?;
                if !is_due.contains(node as usize) {
                    continue;
                }
                if let Some(gained) = self.move_node(worker, partition, node)? {
                    gain += gained;
                    let own = self.communities[node as usize];
                    self.visit(worker, node, |target, _| {
                        if self.communities[target as usize] != own {
                            is_due.insert(target as usize);
                        }
                    })?;
                }
                is_due.remove(node as usize);
            }
            sweeps.count += 1;
            sweeps.has_converged = 2.0 * gain <= tolerance * self.total;
        }
        Ok(sweeps)
    }

    /// Returns the gain if the node has moved.
    fn move_node(
        &mut self,
        worker: &mut Worker,
        partition: &mut Partition,
        node: Node,
    ) -> Result<Option<f64>, Cancelled> {
        let own = self.communities[node as usize];
        let volume = self.volumes[node as usize];
        self.visit(worker, node, |target, weight| {
            if target != node {
                partition.tally.add(self.communities[target as usize], weight);
            }
        })?;
        partition.leave(own, volume);
        let cost = self.expected(volume, 1.0);
        let staying = partition.tally.get(own) - cost * partition.volumes[own as usize];
        let mut best = match partition.empty.last() {
            Some(empty) if staying < 0.0 && partition.sizes[own as usize] > 0 => (*empty, 0.0),
            _ => (own, staying),
        };
        for (community, weight) in partition.tally.drain() {
            let score = weight - cost * partition.volumes[community as usize];
            if score > best.1 {
                best = (community, score);
            }
        }
        partition.join(best.0, volume);
        self.communities[node as usize] = best.0;
        Ok((best.0 != own).then_some(best.1 - staying))
    }

    /// Returns the level in which each group of nodes is one node, and the new node of each present one.
    ///
    /// A group is named by a number below that of the original nodes. It must lie within one community.
    pub fn aggregate(
        &self,
        worker: &mut Worker,
        partition: &mut Partition,
        groups: &[u32],
    ) -> Result<(Level, Vec<Node>), Cancelled> {
        let mut numbers = vec![NO_NODE; partition.volumes.len()];
        let mut count = 0;
        let mut new_nodes = Vec::with_capacity(groups.len());
        for group in groups {
            worker.spend(2)?;
            let number = &mut numbers[*group as usize];
            if *number == NO_NODE {
                *number = count;
                count += 1;
            }
            new_nodes.push(*number);
        }
        let mut rows = RowFiller::count(worker, count as usize, new_nodes.iter().copied())?;
        let mut members = numbers;
        for node in self.nodes() {
            worker.spend(2)?;
            members[rows.next_position(new_nodes[node as usize])] = node;
        }
        let mut offsets = rows.into_offsets();
        let most = self
            .adjacencies
            .iter()
            .map(|adjacency| adjacency.shape().relationships)
            .sum::<usize>();
        let most = most.min((count as usize).saturating_mul(count as usize));
        let mut targets = Vec::with_capacity(most);
        let mut weights = Vec::with_capacity(most);
        let mut volumes = Vec::with_capacity(count as usize);
        let mut communities = Vec::with_capacity(count as usize);
        let mut start = 0;
        for end in &mut offsets[1..] {
            let members = &members[start..*end];
            for &member in members {
                self.visit(worker, member, |target, weight| {
                    partition.tally.add(new_nodes[target as usize], weight)
                })?;
            }
            partition.tally.sort();
            for (target, weight) in partition.tally.drain() {
                targets.push(target);
                weights.push(weight);
            }
            volumes.push(members.iter().map(|member| self.volumes[*member as usize]).sum());
            communities.push(self.communities[members[0] as usize]);
            start = std::mem::replace(end, targets.len());
        }
        let level = Level {
            adjacencies: vec![Adjacency::new(offsets, targets, Some(weights), true)],
            volumes,
            communities,
            ..*self
        };
        Ok((level, new_nodes))
    }

    /// The partition must have the volumes of this level's communities.
    pub fn modularity(&self, worker: &mut Worker, partition: &Partition) -> Result<f64, Cancelled> {
        let mut inside = 0.0;
        for node in self.nodes() {
            let own = self.communities[node as usize];
            self.visit(worker, node, |target, weight| {
                inside += if self.communities[target as usize] == own {
                    weight
                } else {
                    0.0
                };
            })?;
        }
        let expected: f64 = partition
            .volumes
            .iter()
            .map(|volume| self.expected(*volume, *volume))
            .sum();
        Ok(if self.total == 0.0 {
            0.0
        } else {
            (inside - expected) / self.total
        })
    }
}
