//! The number of partitions that a cluster should have, and the commands that change it. This exists from format level 2.
//!
//! Below level 4 the number can only double. `regrouping.rs` has the splits and merges that lead to it.

mod stored;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use super::level::LEVEL_OF_MERGES;
use super::regrouping::Regrouping;
use crate::ids::{MemberId, PartitionId};
use crate::placement::{Layout, MAX_PARTITIONS};

/// A cluster has this once it was told how many partitions to have, or was founded without a number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Growth {
    /// Founding partitions are never merged, because the keys of plain indexes name them.
    pub founding_count: u32,
    /// The number of partitions that served first. It is larger than the founding count after [`GrowthCommand::FoundAsOne`].
    pub first_count: u32,
    /// The number of partitions that the cluster should reach.
    pub target: u32,
    pub is_automatic: bool,
    /// The splits and merges that are under way, by their first parents.
    pub regroupings: BTreeMap<PartitionId, Regrouping>,
    /// The series of new ids. It rises with each cancellation and each merge, so that no id returns.
    pub id_series: u32,
    pub cancelled_at_ms: u64,
    /// The target was reached, and no rebalance was planned since.
    pub is_rebalance_due: bool,
    /// A member was removed or an automatic number was asked for, and the meta leader has not considered merges since.
    pub may_merge: bool,
}

/// The number of partitions that an administrator asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartitionCount {
    /// The number follows the members and the data.
    Automatic,
    Fixed(u32),
}

/// A command about a split or a merge names it by its first child, so a late one changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GrowthCommand {
    /// Sets a number that is not lower than the present one. `SetTarget` replaces it from format level 4.
    SetCount(PartitionCount),
    /// The last step of a founding without a number. It changes nothing after `SetCount`, so the founder may repeat it.
    BeginAutomatic,
    /// Doubles an automatic target, if it is still this one.
    Double {
        from: u32,
    },
    /// Creates two children, whose first leaders are on this member. `Begin` replaces it from format level 4.
    BeginSplit {
        parent: PartitionId,
        leader: MemberId,
    },
    AskToCancel(PartitionId),
    /// Every parent has logged the cancellation.
    Drop {
        attempt: PartitionId,
        now_ms: u64,
    },
    /// The first parent has ended, and all children are open.
    Finish(PartitionId),
    /// Makes the partitions of `Found`, which follows, the parts of one founding partition, so that they can be merged later.
    /// This command and the later ones are sent only from format level 4.
    FoundAsOne,
    SetTarget(PartitionCount),
    /// Changes an automatic target, if it is still this one. Unless it rises, the question of merges is then settled.
    AdjustTarget {
        from: u32,
        to: u32,
    },
    /// Splits a partition, or merges it with those after it, into children of this generation.
    Begin {
        first_parent: PartitionId,
        generation: u32,
        leader: MemberId,
    },
}

impl Growth {
    fn of_founded(count: u32) -> Self {
        Growth {
            founding_count: count,
            first_count: count,
            target: count,
            is_automatic: false,
            regroupings: BTreeMap::new(),
            id_series: 0,
            cancelled_at_ms: 0,
            is_rebalance_due: false,
            may_merge: false,
        }
    }

    fn take_regrouping(&mut self, attempt: PartitionId) -> Option<Regrouping> {
        let found = self.regroupings.values().find(|one| one.attempt() == attempt);
        let first_parent = found?.parents[0];
        self.regroupings.remove(&first_parent)
    }
}

/// Identifies a layout. Every split changes the number of partitions, and every merge raises the largest id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LayoutVersion(usize, Option<PartitionId>);

impl Catalogue {
    pub fn layout_version(&self) -> LayoutVersion {
        LayoutVersion(self.partitions.len(), self.partitions.keys().next_back().copied())
    }

    pub fn layout(&self) -> Layout {
        let layout = self.grown_layout.clone();
        layout.unwrap_or_else(|| Layout::founded(self.partition_count().max(1)))
    }

    /// Returns the number of partitions as of the last time that all had the same size. It is 0 before the founding.
    pub fn partition_count(&self) -> u32 {
        self.settings.as_ref().map_or(0, |settings| settings.partition_count)
    }

    pub fn target_partition_count(&self) -> u32 {
        self.growth
            .as_ref()
            .map_or(self.partition_count(), |growth| growth.target)
    }

    /// Returns whether a split or a merge is under way, or the partitions differ in size.
    pub fn is_partition_count_changing(&self) -> bool {
        self.regroupings().next().is_some() || !self.are_all_of_generation(self.partition_count())
    }

    /// Returns whether no split or merge is under way or due.
    pub fn has_target_partitions(&self) -> bool {
        self.partition_count() == self.target_partition_count() && !self.is_partition_count_changing()
    }

    pub(super) fn are_all_of_generation(&self, generation: u32) -> bool {
        let layout = self.layout();
        let mut partitions = self.partitions.keys();
        partitions.all(|partition| layout.generation_count(*partition) == generation)
    }

    /// Must be called after the partitions or the regroupings have changed.
    pub(super) fn derive_layout(&mut self) {
        self.grown_layout = self.growth.as_ref().map(|growth| {
            let mut layout = Layout::of(growth.founding_count, self.partitions.keys().copied());
            layout.is_regrouping = !growth.regroupings.is_empty();
            let merge = growth.regroupings.values().find(|one| one.is_merge());
            layout.merging_into = merge.map(Regrouping::attempt);
            layout
        });
    }

    /// Returns the ids of the partitions that a new cluster starts with.
    pub(super) fn take_first_partition_ids(&mut self, count: u32) -> Result<Vec<PartitionId>, Refusal> {
        let Some(growth) = &mut self.growth else {
            return Ok(Layout::founded(count).all());
        };
        let ids = Layout::founded(1).relatives(PartitionId(0), count, 0);
        growth.first_count = count;
        growth.target = count;
        ids.filter(|_| count.is_power_of_two())
            .ok_or_else(|| format!("one partition cannot be divided into {count}"))
    }

    /// Lets the meta leader merge partitions of an automatic number, if there are too many of them.
    pub(super) fn consider_merges(&mut self) {
        if let Some(growth) = self.growth.as_mut().filter(|_| self.level >= LEVEL_OF_MERGES) {
            growth.may_merge = growth.is_automatic;
        }
    }

    pub(super) fn grow(&mut self, command: GrowthCommand) -> Result<Answer, Refusal> {
        let is_first = self.growth.is_none();
        let count = self.partition_count();
        let mut growth = self.growth.clone().unwrap_or(Growth::of_founded(count));
        match command {
            GrowthCommand::FoundAsOne if self.settings.is_some() => return Ok(Answer::Done),
            GrowthCommand::FoundAsOne => {
                growth = Growth::of_founded(1);
                growth.is_automatic = true;
            }
            GrowthCommand::SetCount(PartitionCount::Automatic) => growth.is_automatic = true,
            GrowthCommand::SetCount(PartitionCount::Fixed(target)) => {
                self.check_doubled_count(target)?;
                growth.target = target;
                growth.is_automatic = false;
            }
            GrowthCommand::SetTarget(PartitionCount::Automatic) => {
                growth.is_automatic = true;
                growth.may_merge = true;
            }
            GrowthCommand::SetTarget(PartitionCount::Fixed(target)) => {
                self.check_reachable_count(target)?;
                growth.target = target;
                growth.is_automatic = false;
                growth.may_merge = false;
            }
            GrowthCommand::BeginAutomatic => growth.is_automatic |= is_first,
            GrowthCommand::Double { from } => {
                if growth.is_automatic && growth.target == from && 2 * from <= MAX_PARTITIONS {
                    growth.target = 2 * from;
                }
            }
            GrowthCommand::AdjustTarget { from, to } => {
                self.check_reachable_count(to)?;
                if growth.is_automatic && growth.target == from {
                    growth.target = to;
                    growth.may_merge &= to > from;
                }
            }
            GrowthCommand::BeginSplit { parent, leader } => {
                self.partition_mut(parent)?;
                if self.layout().generation_count(parent) != count {
                    return Err(format!("partition {parent} cannot be split now"));
                }
                self.begin_regrouping(&mut growth, parent, 2 * count, leader)?;
            }
            GrowthCommand::Begin {
                first_parent,
                generation,
                leader,
            } => self.begin_regrouping(&mut growth, first_parent, generation, leader)?,
            GrowthCommand::AskToCancel(attempt) => {
                if let Some(one) = growth.regroupings.values_mut().find(|one| one.attempt() == attempt) {
                    one.is_cancelled = true;
                }
            }
            GrowthCommand::Drop { attempt, now_ms } => {
                if growth.take_regrouping(attempt).is_some() {
                    growth.id_series += 1;
                    growth.cancelled_at_ms = now_ms;
                }
            }
            GrowthCommand::Finish(attempt) => {
                if let Some(regrouping) = growth.take_regrouping(attempt) {
                    self.replace_by_children(regrouping);
                    growth.is_rebalance_due = self.are_all_of_generation(growth.target);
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

    /// Returns the command that sets the number of partitions, unless the cluster cannot reach that number.
    pub fn command_for_count(&self, count: PartitionCount) -> Result<GrowthCommand, Refusal> {
        let can_merge = self.level >= LEVEL_OF_MERGES;
        match count {
            PartitionCount::Fixed(target) if can_merge => self.check_reachable_count(target)?,
            PartitionCount::Fixed(target) => self.check_doubled_count(target)?,
            PartitionCount::Automatic => {}
        }
        if can_merge {
            Ok(GrowthCommand::SetTarget(count))
        } else {
            Ok(GrowthCommand::SetCount(count))
        }
    }

    fn check_reachable_count(&self, target: u32) -> Result<(), Refusal> {
        let reachable = Vec::from_iter(self.layout().generations());
        match reachable.first() {
            _ if reachable.contains(&target) => Ok(()),
            Some(&least) if target < least => Err(format!(
                "the cluster was founded with {least} partitions, so their number cannot fall to {target}: to have fewer, \
                 restore a backup into a new cluster"
            )),
            Some(_) | None => Err(format!(
                "{target} partitions cannot be reached, because their number can only be doubled or halved: use one of {}",
                listing(&reachable)
            )),
        }
    }

    /// Refuses a number that doublings do not lead to.
    fn check_doubled_count(&self, target: u32) -> Result<(), Refusal> {
        let is_doubling = self.is_partition_count_changing();
        let least = self.partition_count() << u32::from(is_doubling);
        let reachable = Vec::from_iter(Layout::founded(least).generations());
        if reachable.contains(&target) {
            return Ok(());
        }
        if target < least {
            let verb = if is_doubling { "is being split into" } else { "has" };
            return Err(format!(
                "the cluster {verb} {least} partitions, and their number cannot fall to {target} before the upgrade is \
                 finished: see `kotoba upgrade status`"
            ));
        }
        Err(format!(
            "{target} partitions cannot be reached, because their number can only double, up to {MAX_PARTITIONS}: use one of {}",
            listing(&reachable)
        ))
    }
}

fn listing(numbers: &[u32]) -> String {
    Vec::from_iter(numbers.iter().map(u32::to_string)).join(", ")
}
