//! The step that turns Louvain into Leiden (Traag, Waltman and van Eck, 2019).
//!
//! It divides each community into well-connected groups. The next level can move such a group, but can never divide it.

use rand::Rng;

use super::level::{Level, Partition};
use crate::job::Worker;
use crate::{Cancelled, Node, random};

#[derive(Clone, Copy)]
pub struct Refinement {
    /// The greater this is, the more often a node joins another group than its best one.
    pub theta: f64,
    pub seed: u64,
}

#[derive(Clone, Copy)]
struct Group {
    volume: f64,
    /// The weight between the group and the rest of its community.
    cut: f64,
    is_single: bool,
}

impl Refinement {
    /// Returns the group of each node, which is named by one of its nodes.
    pub(super) fn refine(
        &self,
        level: &Level,
        worker: &mut Worker,
        partition: &mut Partition,
    ) -> Result<Vec<Node>, Cancelled> {
        let communities = &level.communities;
        let mut groups = Vec::with_capacity(communities.len());
        for node in level.nodes() {
            let mut cut = 0.0;
            level.visit(worker, node, |target, weight| {
                if target != node && communities[target as usize] == communities[node as usize] {
                    cut += weight;
                }
            })?;
            groups.push(Group {
                volume: level.volumes[node as usize],
                cut,
                is_single: true,
            });
        }
        let mut random = random(self.seed, communities.len() as u64);
        let mut chosen = Vec::from_iter(level.nodes());
        for node in level.nodes() {
            let own = groups[node as usize];
            let community = communities[node as usize];
            let whole = partition.volumes[community as usize];
            let is_well_connected = |group: &Group| group.cut >= level.expected(group.volume, whole - group.volume);
            if !own.is_single || !is_well_connected(&own) {
                continue;
            }
            level.visit(worker, node, |target, weight| {
                if target != node && communities[target as usize] == community {
                    partition.tally.add(chosen[target as usize], weight);
                }
            })?;
            // With Gumbel noise, the best score is drawn with a chance that is proportional to exp(gain / theta).
            let mut best: Option<(f64, Node, f64)> = None;
            for (candidate, weight) in partition.tally.drain() {
                let group = &groups[candidate as usize];
                let gain = weight - level.expected(own.volume, group.volume);
                if gain >= 0.0 && is_well_connected(group) {
                    let score = gain - self.theta * f64::from((-random.random::<f32>().ln()).ln());
                    best = best.filter(|best| best.0 >= score).or(Some((score, candidate, weight)));
                }
            }
            if let Some((_, joined, weight)) = best {
                chosen[node as usize] = joined;
                let group = &mut groups[joined as usize];
                group.volume += own.volume;
                group.cut += own.cut - 2.0 * weight;
                group.is_single = false;
            }
        }
        Ok(chosen)
    }
}
