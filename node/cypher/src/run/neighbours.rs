//! Places a new node in the partition of the stored node that it is attached to, so that its transaction commits there alone.
//!
//! Any slot is correct. The nodes around a hub or along a chain would all land in one partition, though. A member therefore counts
//! which partitions its statements ask for, and keeps new nodes out of those that were asked for too often.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use kotoba_graph::id::Slot;
use kotoba_graph::schema::Schema;

use super::context::lock;

/// A period ends when the partitions have been asked for so many times on average.
const REQUESTS_PER_PERIOD: usize = 64;
/// A partition that was asked for more often is crowded during the next period. Chance alone rarely exceeds this.
const MAX_REQUESTS: usize = 96;

/// One period of a member. A transaction keeps its period, so that it gives its nodes the same ids when it runs again.
#[derive(Debug, Default)]
pub struct Neighbourhoods {
    /// Partitions are named by their first slots.
    crowded: BTreeSet<Slot>,
    requests: Mutex<Requests>,
}

#[derive(Debug, Default)]
struct Requests {
    by_partition: BTreeMap<Slot, usize>,
    total: usize,
    is_complete: bool,
}

impl Neighbourhoods {
    /// Returns the next period if this one is over.
    pub fn next(&self) -> Option<Self> {
        let requests = lock(&self.requests);
        let crowded = requests.by_partition.iter().filter(|(_, count)| **count > MAX_REQUESTS);
        requests.is_complete.then(|| Neighbourhoods {
            crowded: crowded.map(|(first, _)| *first).collect(),
            requests: Mutex::default(),
        })
    }

    /// Returns the slot for a new node. It follows `home`, so that all slots of a partition have their turn.
    pub(super) fn slot_beside(&self, neighbour: Slot, home: Slot, schema: &Schema) -> Slot {
        let (first, slots) = schema.serving_partition(neighbour);
        if first == schema.serving_partition(home).0 {
            return home;
        }
        let mut requests = lock(&self.requests);
        if !requests.is_complete {
            *requests.by_partition.entry(first).or_default() += 1;
            requests.total += 1;
            requests.is_complete = requests.total >= REQUESTS_PER_PERIOD * schema.serving_slots().len();
        }
        let beside = Slot::new(first.number() + home.number() % slots);
        beside.filter(|_| !self.crowded.contains(&first)).unwrap_or(home)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A chain stays in one partition for a period, so it takes many periods to even out.
    const NODES: usize = 500_000;

    /// Returns how many new nodes each of 16 partitions gets, and how many of all lie beside their neighbours.
    fn place(neighbour_of: impl Fn(usize, Slot) -> Slot) -> (Vec<usize>, usize) {
        let first_slots = Vec::from_iter((0..16).filter_map(|number| Slot::new(256 * number)));
        let schema = Schema::decode(&[], &first_slots).unwrap();
        let (mut period, mut last) = (Neighbourhoods::default(), Slot::FIRST);
        let (mut counts, mut beside) = (vec![0; 16], 0);
        for number in 0..NODES {
            period = period.next().unwrap_or(period);
            let (home, neighbour) = (scattered(number / 10, 1_567), neighbour_of(number, last));
            last = period.slot_beside(neighbour, home, &schema);
            counts[usize::from(last.number() / 256)] += 1;
            beside += usize::from(last.number() / 256 == neighbour.number() / 256);
        }
        (counts, beside)
    }

    fn scattered(number: usize, step: usize) -> Slot {
        Slot::new((number * step % 4_096) as u16).unwrap()
    }

    #[test]
    fn nodes_lie_beside_neighbours_that_are_everywhere() {
        let (_, beside) = place(|number, _| scattered(number, 2_531));
        assert!(beside > NODES / 100 * 99, "{beside}");
    }

    #[test]
    fn neither_a_hub_nor_a_chain_fills_a_partition() {
        for (counts, _) in [place(|_, _| Slot::LAST), place(|_, last| last)] {
            let most = NODES / 16 * 2;
            assert!(counts.iter().all(|count| *count < most), "{counts:?}");
        }
    }
}
