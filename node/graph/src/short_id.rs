//! Short ids: the numbers by which people, scripts and query languages name nodes and edges.
//!
//! An [`EntityId`] needs up to 63 bits. Programs that compute in doubles (JavaScript, jq 1.6) round it, mostly to the id of
//! another entity, since those of neighbours differ in their last bits. A short id is 2^50 + sequence * 4,096 + slot: below
//! 2^51, so doubles hold it exactly, and among numbers that no id has, so either form can be read for the other.

use std::ops::RangeInclusive;

use crate::id::{EntityId, MAX_SEQUENCE, SLOTS, Slot};

const FIRST: u64 = 1 << 50;
const END: u64 = 1 << 51;

/// Sequences from here on have no short id: there the id itself is shown.
pub const SHORT_SEQUENCES: u64 = (END - FIRST) / SLOTS as u64;

/// Sequences that may be given to entities. From here on the ids of slot 0 lie among the short ids.
pub const USABLE_SEQUENCES: u64 = FIRST;

impl EntityId {
    /// The number to show for this id.
    pub fn to_short(self) -> u64 {
        match self.sequence() < SHORT_SEQUENCES {
            true => FIRST + self.sequence() * u64::from(SLOTS) + u64::from(self.slot().number()),
            false => self.number(),
        }
    }

    /// The id of a virtual node or edge, which exists only in one statement and its result. No stored entity has such an id.
    ///
    /// # Panics
    /// If the number is 2^50 or more.
    pub fn for_virtual(number: u64) -> Self {
        EntityId::for_node_in(Slot::LAST, USABLE_SEQUENCES + number)
    }

    /// The number that [`EntityId::for_virtual`] was given; `None` if the id is not virtual.
    #[inline]
    pub fn virtual_number(self) -> Option<u64> {
        let number = self.sequence().checked_sub(USABLE_SEQUENCES);
        number.filter(|_| self.slot() == Slot::LAST)
    }

    /// The number that Cypher shows for this id: the short id, or a negative number if the id is virtual.
    pub fn to_signed_short(self) -> i64 {
        match self.virtual_number() {
            Some(number) => -1 - number.cast_signed(),
            None => self.to_short().cast_signed(),
        }
    }

    /// The inverse of [`EntityId::to_signed_short`].
    pub fn from_signed_short(number: i64) -> Option<Self> {
        if number >= 0 {
            return EntityId::from_short(number.cast_unsigned());
        }
        let number = number.unsigned_abs() - 1;
        (number <= MAX_SEQUENCE - USABLE_SEQUENCES).then(|| EntityId::for_virtual(number))
    }

    /// The id that a number names, which is a short id or an id; `None` where the top bit is set.
    pub fn from_short(number: u64) -> Option<Self> {
        if !(FIRST..END).contains(&number) {
            return EntityId::from_number(number);
        }
        let (sequence, slot) = ((number - FIRST) / u64::from(SLOTS), (number - FIRST) % u64::from(SLOTS));
        let slot = Slot::new(slot as u16).expect("a remainder is below its divisor");
        Some(EntityId::for_node_in(slot, sequence))
    }
}

/// All ids whose numbers to show are `least` or more, as ranges of one slot each. Within a range those numbers ascend as the ids do.
pub fn ascending_from(least: u64) -> impl Iterator<Item = RangeInclusive<EntityId>> {
    let slots = std::iter::successors(Some(Slot::FIRST), |slot| slot.next());
    // Only in the first slot are ids that are shown as they are below the short ones.
    let runs = slots.flat_map(|slot| match slot == Slot::FIRST {
        true => vec![(slot, 0..SHORT_SEQUENCES), (slot, SHORT_SEQUENCES..USABLE_SEQUENCES)],
        false => vec![(slot, 0..USABLE_SEQUENCES)],
    });
    runs.filter_map(move |(slot, sequences)| {
        let id = |sequence| EntityId::for_node_in(slot, sequence);
        let (mut low, mut high) = (sequences.start, sequences.end);
        while low < high {
            let middle = low.midpoint(high);
            match id(middle).to_short() < least {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        (low < sequences.end).then(|| id(low)..=id(sequences.end - 1))
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn id(slot: u16, sequence: u64) -> EntityId {
        EntityId::for_node_in(Slot::new(slot).unwrap(), sequence)
    }

    /// Any id that the catalogue can give, the edges of the ranges more often than by chance.
    fn ids() -> impl Strategy<Value = EntityId> {
        let slot = prop_oneof![Just(0), Just(SLOTS - 1), 0..SLOTS];
        let near = |end: u64| end.saturating_sub(3)..(end + 3).min(USABLE_SEQUENCES);
        let sequence = prop_oneof![
            near(0),
            near(SHORT_SEQUENCES),
            near(USABLE_SEQUENCES),
            0..SHORT_SEQUENCES,
            0..USABLE_SEQUENCES,
        ];
        (slot, sequence).prop_map(|(slot, sequence)| id(slot, sequence))
    }

    #[test]
    fn short_ids_are_frozen() {
        let vectors = [
            (id(0, 0), 1_125_899_906_842_624),
            (id(1678, 1), 1_125_899_906_848_398),
            (id(4095, SHORT_SEQUENCES - 1), (1 << 51) - 1),
            (id(1, SHORT_SEQUENCES), (1 << 51) + (1 << 38)),
        ];
        for (id, short) in vectors {
            assert_eq!(id.to_short(), short, "{id}");
        }
        assert_eq!(EntityId::from_short(1 << 63), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn the_ranges_from_a_number_hold_the_ids_that_are_shown_as_that_or_more(bound in ids(), id in ids()) {
            let ranges = Vec::from_iter(ascending_from(bound.to_short()));
            let holding = |id| ranges.iter().filter(|range| range.contains(&id)).count();
            prop_assert_eq!((holding(bound), holding(id)), (1, usize::from(id.to_short() >= bound.to_short())));
            prop_assert!(ranges.iter().all(|range| range.start().to_short() <= range.end().to_short()));
        }
    }

    proptest! {
        #[test]
        fn the_id_and_its_short_id_name_the_same_entity(id in ids()) {
            prop_assert_eq!(EntityId::from_short(id.to_short()), Some(id));
            prop_assert_eq!(EntityId::from_short(id.number()), Some(id));
        }

        #[test]
        fn two_entities_have_two_short_ids(one in ids(), other in ids()) {
            prop_assert_eq!(one == other, one.to_short() == other.to_short());
        }

        #[test]
        fn a_later_entity_of_a_slot_has_a_larger_short_id(slot in 0..SLOTS, one in 0..SHORT_SEQUENCES, other in 0..SHORT_SEQUENCES) {
            let shorts = (id(slot, one).to_short(), id(slot, other).to_short());
            prop_assert_eq!(one.cmp(&other), shorts.0.cmp(&shorts.1));
        }

        #[test]
        fn doubles_hold_short_ids_exactly(slot in 0..SLOTS, sequence in 0..SHORT_SEQUENCES) {
            let short = id(slot, sequence).to_short();
            prop_assert!(short < 1 << 53);
            prop_assert_eq!(short as f64 as u64, short);
        }
    }
}
