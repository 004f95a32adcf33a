//! The slots that a member advises for a client's next small writes.
//!
//! Writes that go to one partition at one moment share a log entry, as with Kafka's sticky partitioner. The slot follows from the
//! time, so members agree without a message and every slot has its turn; a wrong clock costs batching and nothing else.

use std::time::Duration;

use kotoba_graph::id::Slot;
use kotoba_graph::placement::DatabaseSlots;
use kotoba_proto::cluster::open_slot;
use kotoba_proto::v1::ExecuteOperationResponse;
use kotoba_state::meta::Catalogue;

/// The slot for edges stays so many times as long as that for creates: each change splits a group commit over all partitions.
const EDGE_SLOT_FACTOR: u32 = 16;

/// An answer that holds only the advice.
pub fn advice(
    catalogue: &Catalogue,
    slots: DatabaseSlots,
    now_ms: u64,
    shares_commits: bool,
) -> ExecuteOperationResponse {
    let members = catalogue.members.values().filter(|member| member.is_well()).count();
    let copies = catalogue
        .settings
        .as_ref()
        .map_or(1, |settings| settings.replication_factor);
    // As many slots side by side as partitions can work on members of their own.
    let lanes = (members as u32 / copies.max(1)).max(1);
    let (now, lane) = (Duration::from_millis(now_ms), rand::random_range(0..lanes));
    let slot_at = |time| Slot::new(open_slot(time, lane)).map(|slot| u32::from(slots.fold(slot).number()));
    #[expect(deprecated, reason = "released clients compute the same slots from these")]
    ExecuteOperationResponse {
        create_slot: slot_at(now),
        edge_slot: slot_at(now / EDGE_SLOT_FACTOR).filter(|_| shares_commits),
        open_slots: Some(lanes),
        in_company: shares_commits,
        ..ExecuteOperationResponse::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_stay_for_their_time_and_edges_have_one_only_under_load() {
        let at = |ms: u64| advice(&Catalogue::default(), DatabaseSlots::ALL, 1_700_000_000_000 + ms, true);
        assert_eq!(at(0).create_slot, at(99).create_slot);
        assert_ne!(at(0).create_slot, at(100).create_slot);
        assert_eq!(at(0).edge_slot, at(1_599).edge_slot);
        assert_ne!(at(0).edge_slot, at(1_600).edge_slot);
        assert_eq!(
            advice(&Catalogue::default(), DatabaseSlots::ALL, 0, false).edge_slot,
            None
        );
    }
}
