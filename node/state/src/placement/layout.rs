//! The partitions that serve, and their slots.
//!
//! The slots of a partition never change. A split ends the *parent*, and two *children* with new ids take its place. The
//! slots follow from the id and from the number of partitions at the founding, so they are also known for a partition that
//! has ended or has not been opened yet.

use std::sync::Arc;

use super::slots::{SLOTS, USUAL_PARTITIONS, partition_of_slot, slots_of};
use crate::ids::PartitionId;

/// The children of a cancelled split never come back, so each cancellation moves all later ids up by this much.
const IDS_PER_CANCELLATION: u32 = 10_000;

/// One state of the partitions of a cluster. Later states only divide partitions further.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    founding_count: u32,
    /// The partitions in the order of their slots. It is none before the first split.
    after_splits: Option<Arc<[PartitionId]>>,
    /// Tells that some partition may end soon.
    pub is_splitting: bool,
}

impl Layout {
    pub fn founded(founding_count: u32) -> Self {
        Layout {
            founding_count,
            after_splits: None,
            is_splitting: false,
        }
    }

    /// The partitions must cover every slot once.
    pub fn of(founding_count: u32, partitions: impl IntoIterator<Item = PartitionId>) -> Self {
        let (mut layout, mut partitions) = (Layout::founded(founding_count), Vec::from_iter(partitions));
        if partitions.len() != founding_count as usize {
            partitions.sort_by_key(|partition| layout.slots_of(*partition));
            layout.after_splits = Some(partitions.into());
        }
        layout
    }

    /// Returns the layout of the founding.
    pub fn original(&self) -> Layout {
        Layout::founded(self.founding_count)
    }

    pub fn has_split(&self) -> bool {
        self.after_splits.is_some()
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

    /// Returns whether smaller partitions serve in the place of this one.
    pub fn has_ended(&self, partition: PartitionId) -> bool {
        let serving = self.partition_of(self.slots_of(partition).0);
        self.generation_count(serving) > self.generation_count(partition)
    }

    /// Returns the ids of the lower and the upper half of a partition, unless the ids are used up.
    pub fn children(&self, parent: PartitionId, cancellations: u32) -> Option<[PartitionId; 2]> {
        let (position, count) = self.place_in_generation(parent);
        let lower = 2 * count - self.founding_count + 2 * position;
        let upper = cancellations
            .checked_mul(IDS_PER_CANCELLATION)?
            .checked_add(lower + 1)?;
        Some([PartitionId(upper - 1), PartitionId(upper)])
    }

    /// The ids count through the founding partitions, then through all their children, and so on.
    fn place_in_generation(&self, partition: PartitionId) -> (u32, u32) {
        let (mut position, mut count) = (partition.0 % IDS_PER_CANCELLATION, self.founding_count);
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
    use crate::placement::MAX_PARTITIONS;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn children_fit_into_their_parent_and_never_take_an_old_id(
            founding_count in 1u32..=100,
            splits in prop::collection::vec((0..SLOTS, 0u32..2), 1..40),
        ) {
            let mut layout = Layout::founded(founding_count);
            let (mut used, mut cancellations) = (BTreeSet::from_iter(layout.all()), 0);
            for (slot, more) in splits {
                let parent = layout.partition_of(slot);
                if 2 * layout.generation_count(parent) > MAX_PARTITIONS {
                    continue;
                }
                cancellations += more;
                let children = layout.children(parent, cancellations).unwrap();
                prop_assert!(children.iter().all(|child| used.insert(*child) && !layout.has_ended(*child)));
                let [lower, upper] = children.map(|child| layout.slots_of(child));
                prop_assert_eq!((lower.0, upper.1), layout.slots_of(parent));
                prop_assert_eq!(lower.1 + 1, upper.0);

                let others = layout.all().into_iter().filter(|other| *other != parent);
                layout = Layout::of(founding_count, others.chain(children));
                prop_assert!(layout.has_ended(parent));
                prop_assert_eq!(Vec::from_iter(layout.within(lower.0, upper.1)), children);
            }
            for slot in 0..SLOTS {
                let (first, last) = layout.slots_of(layout.partition_of(slot));
                prop_assert!((first..=last).contains(&slot));
            }
        }
    }
}
