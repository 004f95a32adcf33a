//! Doubles the partitions of a running cluster, a few at a time. This exists from format level 2.
//!
//! The children of a split become partitions of the catalogue only when both are open. Until then, only their members and the
//! parent's leader know of them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::{Catalogue, Founding, Partition, Replica, ReplicaRole};
use super::command::Answer;
use crate::ids::{GroupId, MemberId, PartitionId};
use crate::placement::{Layout, MAX_PARTITIONS};

/// A cluster has this row once it was told how many partitions to have, or was founded without a number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Growth {
    pub founding_count: u32,
    /// The number of partitions that the cluster should reach.
    pub target: u32,
    pub is_automatic: bool,
    /// The splits that are under way, by their parents.
    pub splits: BTreeMap<PartitionId, Split>,
    pub cancellations: u32,
    pub cancelled_at_ms: u64,
    /// The target was reached, and no rebalance was planned since.
    pub is_rebalance_due: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Split {
    /// The lower and the upper half. Their replicas are on the members of the parent's voters.
    pub children: [Partition; 2],
    /// The parent's leader should cancel the split, unless the parent has ended already.
    pub is_cancelled: bool,
}

/// The number of partitions that an administrator asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartitionCount {
    /// The partitions double as members are added and data grows.
    Automatic,
    Fixed(u32),
}

/// A command about a split names it by its lower child, so a late one changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GrowthCommand {
    SetCount(PartitionCount),
    /// The last step of a founding without a number. It changes nothing after `SetCount`, so the founder may repeat it.
    BeginAutomatic,
    /// Doubles an automatic target, if it is still this one.
    Double {
        from: u32,
    },
    /// Creates the children, whose first leaders are on this member.
    BeginSplit {
        parent: PartitionId,
        leader: MemberId,
    },
    AskToCancel(PartitionId),
    /// The parent has logged the cancellation.
    DropSplit {
        attempt: PartitionId,
        now_ms: u64,
    },
    /// The parent has ended, and both children are open.
    FinishSplit(PartitionId),
}

impl Split {
    pub fn attempt(&self) -> PartitionId {
        self.children[0].id
    }
}

impl Catalogue {
    pub fn layout(&self) -> Layout {
        let layout = self.grown_layout.clone();
        layout.unwrap_or_else(|| Layout::founded(self.partition_count().max(1)))
    }

    /// The number changes when the last split of a doubling is done. It is 0 before the founding.
    pub fn partition_count(&self) -> u32 {
        self.settings.as_ref().map_or(0, |settings| settings.partition_count)
    }

    pub fn target_partition_count(&self) -> u32 {
        self.growth
            .as_ref()
            .map_or(self.partition_count(), |growth| growth.target)
    }

    pub fn splits(&self) -> impl Iterator<Item = (PartitionId, &Split)> {
        let splits = self.growth.iter().flat_map(|growth| &growth.splits);
        splits.map(|(parent, split)| (*parent, split))
    }

    pub fn is_splitting(&self, parent: PartitionId) -> bool {
        self.growth
            .as_ref()
            .is_some_and(|growth| growth.splits.contains_key(&parent))
    }

    /// Returns whether a doubling has begun and is not finished.
    pub fn is_doubling(&self) -> bool {
        self.splits().next().is_some() || self.partitions.len() != self.partition_count() as usize
    }

    /// Returns the partitions that serve, and the children that do not serve yet.
    pub fn partitions_with_children(&self) -> impl Iterator<Item = &Partition> {
        let children = self.splits().flat_map(|(_, split)| &split.children);
        self.partitions.values().chain(children)
    }

    /// Finds a partition that serves, or a child that does not serve yet.
    pub fn partition_or_child(&self, id: PartitionId) -> Option<&Partition> {
        let children = || self.splits().flat_map(|(_, split)| &split.children);
        self.partitions
            .get(&id)
            .or_else(|| children().find(|child| child.id == id))
    }

    /// Must be called after the partitions or the splits have changed.
    pub(super) fn derive_layout(&mut self) {
        self.grown_layout = self.growth.as_ref().map(|growth| {
            let mut layout = Layout::of(growth.founding_count, self.partitions.keys().copied());
            layout.is_splitting = !growth.splits.is_empty();
            layout
        });
    }

    pub(super) fn grow(&mut self, command: GrowthCommand) -> Result<Answer, Refusal> {
        let (count, is_first) = (self.partition_count(), self.growth.is_none());
        let mut growth = self.growth.clone().unwrap_or(Growth {
            founding_count: count,
            target: count,
            is_automatic: false,
            splits: BTreeMap::new(),
            cancellations: 0,
            cancelled_at_ms: 0,
            is_rebalance_due: false,
        });
        let parent_of = |attempt| {
            let mut splits = self.splits();
            splits.find_map(|(parent, split)| (split.attempt() == attempt).then_some(parent))
        };
        match command {
            GrowthCommand::SetCount(PartitionCount::Automatic) => growth.is_automatic = true,
            GrowthCommand::SetCount(PartitionCount::Fixed(target)) => {
                self.check_partition_count(target)?;
                (growth.target, growth.is_automatic) = (target, false);
            }
            GrowthCommand::BeginAutomatic => growth.is_automatic |= is_first,
            GrowthCommand::Double { from } => {
                if growth.is_automatic && growth.target == from && 2 * from <= MAX_PARTITIONS {
                    growth.target = 2 * from;
                }
            }
            GrowthCommand::BeginSplit { parent, leader } => {
                let split = self.new_split(&growth, parent, leader)?;
                growth.splits.insert(parent, split);
            }
            GrowthCommand::AskToCancel(attempt) => {
                if let Some(split) = parent_of(attempt).and_then(|parent| growth.splits.get_mut(&parent)) {
                    split.is_cancelled = true;
                }
            }
            GrowthCommand::DropSplit { attempt, now_ms } => {
                if parent_of(attempt)
                    .and_then(|parent| growth.splits.remove(&parent))
                    .is_some()
                {
                    (growth.cancellations, growth.cancelled_at_ms) = (growth.cancellations + 1, now_ms);
                }
            }
            GrowthCommand::FinishSplit(attempt) => {
                if let Some((parent, split)) = parent_of(attempt).and_then(|parent| growth.splits.remove_entry(&parent))
                {
                    self.replace_by_children(parent, split);
                    growth.is_rebalance_due = self.partition_count() == growth.target;
                }
            }
        }
        if growth.target > self.target_partition_count() {
            self.raise_parallel_moves();
        }
        self.growth = Some(growth);
        self.derive_layout();
        Ok(Answer::Done)
    }

    /// Refuses a number that the cluster cannot reach from here.
    pub fn check_partition_count(&self, target: u32) -> Result<(), Refusal> {
        let least = self.partition_count() << u32::from(self.is_doubling());
        let reachable = std::iter::successors(Some(least), |count| Some(2 * count));
        let reachable = Vec::from_iter(reachable.take_while(|count| (1..=MAX_PARTITIONS).contains(count)));
        if reachable.contains(&target) {
            return Ok(());
        }
        if target < least {
            let verb = if self.is_doubling() {
                "is being split into"
            } else {
                "has"
            };
            return Err(format!(
                "the cluster {verb} {least} partitions, and their number cannot fall to {target}: to have fewer, restore a \
                 backup into a new cluster"
            ));
        }
        let numbers = Vec::from_iter(reachable.iter().map(u32::to_string)).join(", ");
        Err(format!(
            "{target} partitions cannot be reached, because their number can only double, up to {MAX_PARTITIONS}: use one of \
             {numbers}"
        ))
    }

    fn new_split(&mut self, growth: &Growth, parent: PartitionId, leader: MemberId) -> Result<Split, Refusal> {
        let (layout, count) = (self.layout(), self.partition_count());
        let replicas = self.partition_mut(parent)?.replicas.values();
        let voters = replicas.filter(|replica| replica.role == ReplicaRole::Voter);
        let members = Vec::from_iter(voters.map(|replica| replica.member));
        let is_due = count < growth.target && layout.generation_count(parent) == count && !self.is_splitting(parent);
        let is_free = self.move_under_way(parent).is_none() && self.open_restore().is_none();
        if !is_due || !is_free || !members.contains(&leader) {
            return Err(format!("partition {parent} cannot be split now"));
        }
        let ids = layout.children(parent, growth.cancellations);
        let children = ids.ok_or("too many splits were cancelled")?.map(|id| {
            let mut child = Partition {
                id,
                replicas: BTreeMap::new(),
                founding: Founding::Founded,
            };
            for member in members.iter().copied() {
                let (replica, role) = (self.take_replica_id(), ReplicaRole::Voter);
                child.replicas.insert(replica, Replica { member, role });
                if member == leader {
                    child.founding = Founding::By(replica);
                }
            }
            child
        });
        Ok(Split {
            children,
            is_cancelled: false,
        })
    }

    /// Members delete the replicas that the catalogue no longer names.
    fn replace_by_children(&mut self, parent: PartitionId, split: Split) {
        let read_replicas = Vec::from_iter(self.read_replicas().map(|member| member.id));
        for mut child in split.children {
            child.founding = Founding::Founded;
            for member in read_replicas.iter().copied() {
                let role = ReplicaRole::Reader;
                child.replicas.insert(self.take_replica_id(), Replica { member, role });
            }
            self.partitions.insert(child.id, child);
        }
        self.partitions.remove(&parent);
        self.leaders.remove(&GroupId::Partition(parent));
        self.moves.retain(|_, row| row.partition != parent);
        self.forget_diverged();
        if let Some(settings) = &mut self.settings
            && self.partitions.len() == 2 * settings.partition_count as usize
        {
            settings.partition_count *= 2;
        }
    }
}
