//! The slots in which a database keeps its graph.
//!
//! A database that is placed *together* has a *home*, which is an aligned range of 64 slots. Its transactions then commit in one
//! partition. A single slot would be too narrow, because a write outdates the cached labels, counts and search entries of its slot.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::id::{ALL_SLOTS, EntityId, SLOTS, Slot};
use crate::key::index::follow_their_entities;
use crate::read::{Read, SlotScan};

const SLOTS_OF_A_HOME: u16 = 64;
const HOMES: u8 = (SLOTS / SLOTS_OF_A_HOME) as u8;

/// The placement that an administrator chooses for a database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Placement {
    #[default]
    Spread,
    Together,
}

impl fmt::Display for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Placement::Spread => "spread",
            Placement::Together => "together",
        })
    }
}

impl FromStr for Placement {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.to_ascii_lowercase().as_str() {
            "spread" => Ok(Placement::Spread),
            "together" => Ok(Placement::Together),
            _ => Err("must be 'spread' or 'together'"),
        }
    }
}

/// The slots of a database: all slots, or one home. They never change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Option<u8>", into = "Option<u8>")]
pub struct DatabaseSlots {
    /// Invariant: the number is below [`HOMES`].
    home: Option<u8>,
}

impl TryFrom<Option<u8>> for DatabaseSlots {
    type Error = &'static str;

    fn try_from(home: Option<u8>) -> Result<Self, Self::Error> {
        if home.is_some_and(|number| number >= HOMES) {
            return Err("the home of a database lies beyond the last slot");
        }
        Ok(DatabaseSlots { home })
    }
}

impl From<DatabaseSlots> for Option<u8> {
    fn from(slots: DatabaseSlots) -> Self {
        slots.home
    }
}

impl DatabaseSlots {
    pub const ALL: DatabaseSlots = DatabaseSlots { home: None };

    /// Returns the slots for a new database. A home is the one that the other databases use least.
    ///
    /// Homes are tried in the order of their reversed bits, so that every split divides the databases evenly.
    pub fn choose(placement: Placement, others: impl Iterator<Item = DatabaseSlots>) -> Self {
        if placement == Placement::Spread {
            return DatabaseSlots::ALL;
        }
        let mut users = [0_usize; HOMES as usize];
        for home in others.filter_map(|slots| slots.home) {
            users[usize::from(home)] += 1;
        }
        let in_order = (0..HOMES).map(|turn| turn.reverse_bits() >> (u8::BITS - HOMES.ilog2()));
        DatabaseSlots {
            home: in_order.min_by_key(|home| users[usize::from(*home)]),
        }
    }

    pub fn placement(self) -> Placement {
        self.home.map_or(Placement::Spread, |_| Placement::Together)
    }

    /// Returns the first and the last slot.
    pub fn bounds(self) -> (Slot, Slot) {
        (self.fold(ALL_SLOTS.0), self.fold(ALL_SLOTS.1))
    }

    pub fn iter(self) -> impl Iterator<Item = Slot> {
        let (first, last) = self.bounds();
        (first.number()..=last.number()).filter_map(Slot::new)
    }

    /// Returns the slot of the database that stands for any slot. Its own slots stand for themselves.
    #[inline]
    pub fn fold(self, slot: Slot) -> Slot {
        let Some(home) = self.home else {
            return slot;
        };
        let number = u16::from(home) * SLOTS_OF_A_HOME + slot.number() % SLOTS_OF_A_HOME;
        Slot::new(number).expect("the homes cover the slots exactly")
    }

    /// Returns the id of a node with this sequence, in a slot that depends on nothing else.
    pub fn node_id(self, sequence: u64) -> EntityId {
        EntityId::for_node_in(self.fold(EntityId::for_node(sequence).slot()), sequence)
    }

    pub fn contains(self, slot: Slot) -> bool {
        self.fold(slot) == slot
    }

    /// Returns whether the database has any slot between these two numbers, which are included.
    pub fn overlaps(self, (first, last): (u16, u16)) -> bool {
        let (own_first, own_last) = self.bounds();
        first <= own_last.number() && own_first.number() <= last
    }

    /// Returns the part of a range of slots that the database has.
    pub fn intersect(self, (first, last): (Slot, Slot)) -> Option<(Slot, Slot)> {
        let (own_first, own_last) = self.bounds();
        Some((first.max(own_first), last.min(own_last))).filter(|(first, last)| first <= last)
    }

    /// Narrows a read of many slots to those of the database. The result is none if the read covers none of them.
    pub fn narrow(self, read: Read) -> Option<Read> {
        if self.home.is_none() {
            return Some(read);
        }
        let (first, last) = self.bounds();
        let narrow = |scan: SlotScan| scan.within(first, last);
        Some(match read {
            // The entries of a plain index do not have the slot of their entity.
            Read::ScanSlots(ref scan) if follow_their_entities(&scan.range.suffix_from) => read,
            Read::ScanSlots(scan) => Read::ScanSlots(narrow(scan)?),
            Read::Count(scan) => Read::Count(narrow(scan)?),
            Read::Search { entries, question } => Read::Search {
                entries: narrow(entries)?,
                question,
            },
            Read::IncidentNodes { scan, question } => Read::IncidentNodes {
                scan: narrow(scan)?,
                question,
            },
            Read::Get { .. } | Read::Scan { .. } | Read::ScanBack { .. } | Read::Ends { .. } | Read::Within { .. } => {
                read
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn homes(count: usize) -> Vec<DatabaseSlots> {
        let mut chosen = Vec::new();
        for _ in 0..count {
            chosen.push(DatabaseSlots::choose(Placement::Together, chosen.iter().copied()));
        }
        chosen
    }

    #[test]
    fn any_number_of_databases_is_divided_evenly_by_every_split() {
        for (count, partitions) in [(2, 2), (20, 8), (20, 16), (64, 64), (200, 32)] {
            let (homes, width) = (homes(count), SLOTS / partitions);
            for first in (0..SLOTS).step_by(width.into()) {
                let own = homes.iter().filter(|home| home.overlaps((first, first + width - 1)));
                let share = count / usize::from(partitions);
                assert!((share..=share + 1).contains(&own.count()), "{count} in {partitions}");
            }
        }
    }

    #[test]
    fn the_home_of_a_dropped_database_is_used_again() {
        let mut homes = homes(70);
        let dropped = homes.remove(40);
        assert_eq!(DatabaseSlots::choose(Placement::Together, homes.into_iter()), dropped);
    }

    #[test]
    fn the_folding_is_frozen() {
        let home = homes(2)[1];
        let folded = [0, 63, 64, 2_050, 4_095].map(|number| home.fold(Slot::new(number).unwrap()).number());
        assert_eq!(folded, [2_048, 2_111, 2_048, 2_050, 2_111]);
        assert_eq!(home.iter().count(), 64);
        assert_eq!(DatabaseSlots::ALL.bounds(), ALL_SLOTS);
        assert!(postcard::from_bytes::<DatabaseSlots>(&[1, 64]).is_err());
    }
}
