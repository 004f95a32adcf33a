//! The partitions that serve, and their slots.
//!
//! The slots of a partition never change. A split or a merge ends its *parents*, and *children* with larger ids take their
//! place. The slots follow from the id and from the number of founding partitions, so they are also known for a partition that
//! has ended or has not been opened yet.
//!
//! The halves of the founding partitions, their halves and so on form a tree. A *generation* is one level of that tree, and is
//! named by the number of its partitions. An id is a place in the tree plus a multiple of 10,000, which is its *series*.

use std::sync::Arc;

use super::MAX_PARTITIONS;
use super::slots::{SLOTS, USUAL_PARTITIONS, partition_of_slot, slots_of};
use crate::ids::PartitionId;

/// The tree has fewer places than this.
const IDS_PER_SERIES: u32 = 10_000;

/// One state of the partitions of a cluster. In later states, the id of the partition of a slot is never smaller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    founding_count: u32,
    /// The partitions in the order of their slots. It is none while the founding partitions serve.
    after_splits: Option<Arc<[PartitionId]>>,
    /// Tells that some partition may end soon.
    pub is_regrouping: bool,
    /// The child of the merge that is under way.
    pub merging_into: Option<PartitionId>,
}

impl Layout {
    pub fn founded(founding_count: u32) -> Self {
        Layout {
            founding_count,
            after_splits: None,
            is_regrouping: false,
            merging_into: None,
        }
    }

    /// The partitions must cover every slot once.
    pub fn of(founding_count: u32, partitions: impl IntoIterator<Item = PartitionId>) -> Self {
        let (mut layout, mut partitions) = (Layout::founded(founding_count), Vec::from_iter(partitions));
        if partitions.iter().any(|partition| partition.0 >= founding_count) {
            partitions.sort_by_key(|partition| layout.slots_of(*partition));
            layout.after_splits = Some(partitions.into());
        }
        layout
    }

    /// Returns the layout of the founding.
    pub fn original(&self) -> Layout {
        Layout::founded(self.founding_count)
    }

    /// Returns whether the slots of some founding partition lie in several partitions.
    pub fn has_split(&self) -> bool {
        self.count() > self.founding_count
    }

    pub fn count(&self) -> u32 {
        let after_splits = self.after_splits.as_ref();
        after_splits.map_or(self.founding_count, |partitions| partitions.len() as u32)
    }

    /// Returns all partitions in the order of their slots.
    pub fn all(&self) -> Vec<PartitionId> {
        self.within(0, SLOTS - 1).collect()
    }

    /// Returns the partitions that have any of these slots, in the order of their slots.
    pub fn within(&self, first: u16, last: u16) -> impl Iterator<Item = PartitionId> {
        (self.position_of(first)..=self.position_of(last)).map(|position| self.at(position))
    }

    /// Returns the serving partitions that have any slot of this one, in the order of their slots.
    pub fn overlapping(&self, partition: PartitionId) -> impl Iterator<Item = PartitionId> {
        let (first, last) = self.slots_of(partition);
        self.within(first, last)
    }

    /// A number that is too large for a slot would be a bug, which must not stop the process. It counts as the last slot.
    pub fn partition_of(&self, slot: u16) -> PartitionId {
        self.at(self.position_of(slot))
    }

    /// Returns the first and the last slot of any partition, whether it serves or not.
    pub fn slots_of(&self, partition: PartitionId) -> (u16, u16) {
        let (position, count) = self.place_in_generation(partition);
        slots_of(PartitionId(position), count).into_inner()
    }

    /// Returns the first and the last slot of the founding partition that had a slot.
    pub fn founding_slots(&self, slot: u16) -> (u16, u16) {
        self.slots_of(self.original().partition_of(slot))
    }

    /// Returns how many partitions the cluster has if all are as large as this one.
    pub fn generation_count(&self, partition: PartitionId) -> u32 {
        self.place_in_generation(partition).1
    }

    /// Returns how many of the usual partitions this one stands for. Memory and parallel work are sized by that.
    pub fn weight(&self, partition: PartitionId) -> u32 {
        (USUAL_PARTITIONS / self.generation_count(partition)).max(1)
    }

    /// Divides the slots of a partition by its weight, so that several threads can work on it. Both bounds of a part are included.
    pub fn parts_of(&self, partition: PartitionId) -> impl Iterator<Item = (u16, u16)> + use<> {
        let (first, last) = self.slots_of(partition);
        let length = (last - first + 1).div_ceil(self.weight(partition) as u16);
        let starts = (first..=last).step_by(length.into());
        starts.map(move |start| (start, last.min(start + length - 1)))
    }

    /// Returns whether later partitions serve in the place of this one.
    pub fn has_ended(&self, partition: PartitionId) -> bool {
        self.partition_of(self.slots_of(partition).0) > partition
    }

    /// Returns the numbers of partitions that a cluster can have, in ascending order.
    pub fn generations(&self) -> impl Iterator<Item = u32> + use<> {
        let counts = std::iter::successors(Some(self.founding_count), |count| Some(2 * count));
        counts.take_while(|count| (1..=MAX_PARTITIONS).contains(count))
    }

    /// Returns the ids that the partitions of a generation have in a series, as far as they share slots with this partition.
    ///
    /// These are its parts in a later generation, or its one ancestor in an earlier one. It is none if the ids are used up.
    pub fn relatives(&self, partition: PartitionId, generation: u32, series: u32) -> Option<Vec<PartitionId>> {
        let (position, count) = self.place_in_generation(partition);
        let first = generation - self.founding_count + position * generation / count;
        let first = series.checked_mul(IDS_PER_SERIES)?.checked_add(first)?;
        let end = first.checked_add((generation / count).max(1))?;
        Some((first..end).map(PartitionId).collect())
    }

    /// The ids count through the founding partitions, then through all their children, and so on.
    fn place_in_generation(&self, partition: PartitionId) -> (u32, u32) {
        let (mut position, mut count) = (partition.0 % IDS_PER_SERIES, self.founding_count);
        while position >= count {
            (position, count) = (position - count, 2 * count);
        }
        (position, count)
    }

    fn position_of(&self, slot: u16) -> usize {
        let slot = slot.min(SLOTS - 1);
        match &self.after_splits {
            None => partition_of_slot(slot, self.founding_count).0 as usize,
            Some(partitions) => partitions.partition_point(|partition| self.slots_of(*partition).1 < slot),
        }
    }

    fn at(&self, position: usize) -> PartitionId {
        let after_splits = self.after_splits.as_ref();
        after_splits.map_or(PartitionId(position as u32), |partitions| partitions[position])
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn children_have_the_slots_of_their_parents_and_never_take_an_old_id(
            founding_count in 1u32..=100,
            changes in prop::collection::vec((0..SLOTS, 0usize..11, 0u32..2), 1..40),
        ) {
            let mut layout = Layout::founded(founding_count);
            let generations = Vec::from_iter(layout.generations());
            let mut used = BTreeSet::from_iter(layout.all());
            let mut series = 0;
            for (slot, choice, cancellations) in changes {
                let partition = layout.partition_of(slot);
                let generation = generations[choice % generations.len()];
                if generation == layout.generation_count(partition) {
                    continue;
                }
                series += cancellations + u32::from(generation < layout.generation_count(partition));
                let children = layout.relatives(partition, generation, series).unwrap();
                prop_assert!(children.iter().all(|child| used.insert(*child) && !layout.has_ended(*child)));
                let parents = Vec::from_iter(layout.overlapping(children[0]));
                let bounds = |all: &[PartitionId]| (layout.slots_of(all[0]).0, layout.slots_of(all[all.len() - 1]).1);
                let (first, last) = bounds(&children);
                prop_assert_eq!((first, last), bounds(&parents));

                let others = layout.all().into_iter().filter(|other| !parents.contains(other));
                layout = Layout::of(founding_count, others.chain(children.clone()));
                prop_assert!(parents.iter().all(|parent| layout.has_ended(*parent)));
                prop_assert_eq!(Vec::from_iter(layout.within(first, last)), children);
            }
            for slot in 0..SLOTS {
                let (first, last) = layout.slots_of(layout.partition_of(slot));
                prop_assert!((first..=last).contains(&slot));
            }
        }
    }
}
