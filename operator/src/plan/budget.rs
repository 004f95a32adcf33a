//! How many members may be evicted.
//!
//! A member reports a lag of its own copies in its readiness probe, which works without the operator. The operator adds what a
//! member cannot report: that it is cut off from the others, or that it runs a release without that probe.

use super::{Step, known_slots};
use crate::observe::{Observed, has_few_copies};
use crate::validate::{SAFE_COPIES, ValidatedCluster};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Budget {
    pub min_available: u32,
    /// A pod that runs and is not ready may hold a vote that is needed, so its eviction is subject to the budget too.
    pub protects_unready: bool,
    /// The budget does not apply to the pods of these slots.
    pub exempt_slots: Vec<u32>,
}

/// All members but one must stay, because any two may hold a majority of some partition. While a copy lags, all must stay.
///
/// Only members count. A pod that has not joined is never ready, so counting it would forbid every eviction.
pub(super) fn of(cluster: &ValidatedCluster, observed: &Observed, slots: u32, step: Option<&Step>) -> Budget {
    let has_local_volumes = (0..slots).any(|slot| observed.claim(slot).is_some_and(|claim| claim.is_local));
    if has_local_volumes && has_few_copies(cluster, &observed.recorded) {
        return closed_until_cordoned(observed, slots, step);
    }
    let joining = u32::from(matches!(step, Some(Step::Join(_))));
    let known = known_slots(cluster, observed).len() as u32;
    let ready = (0..slots)
        .filter(|slot| observed.pod(*slot).is_some_and(|pod| pod.ready))
        .count() as u32;
    // The pod of a member that was just removed is ready for some more seconds, and Kubernetes counts it.
    let members = if known == 0 {
        slots
    } else {
        (known + joining).clamp(ready, slots)
    };
    // A cluster that serves no client, or that cannot lose a member anyway, must not block the drain of a node.
    let is_protected = ready > 0 && members >= SAFE_COPIES;
    if is_closed(observed) || is_leaving_node(observed) {
        return Budget {
            min_available: members,
            protects_unready: is_protected && members - ready > 1,
            exempt_slots: Vec::new(),
        };
    }
    Budget {
        min_available: members.saturating_sub(1),
        protects_unready: is_protected,
        exempt_slots: Vec::new(),
    }
}

/// Returns the budget of members whose local volumes may hold the only copy of a partition.
///
/// The drain of a node can follow its mark for removal sooner than any pass. Every drain begins with a cordon, so a pod may be
/// evicted only after a pass has seen its node cordoned without the mark, or if the operator itself evicts it.
fn closed_until_cordoned(observed: &Observed, slots: u32, step: Option<&Step>) -> Budget {
    let is_exempt = |slot: &u32| {
        let host = observed.pod(*slot).and_then(|pod| pod.host.as_ref());
        let stays = observed.claim(*slot).is_none_or(|claim| claim.node_removal.is_none());
        let is_evicted = matches!(step, Some(Step::DeletePod(pod)) if pod.slot == *slot);
        is_evicted || (stays && host.is_some_and(|host| host.is_cordoned))
    };
    let exempt_slots = Vec::from_iter((0..slots).filter(is_exempt));
    Budget {
        min_available: slots - exempt_slots.len() as u32,
        protects_unready: true,
        exempt_slots,
    }
}

/// Returns whether a member has to hand its data over before its Kubernetes node is drained.
fn is_leaving_node(observed: &Observed) -> bool {
    let mut claims = observed.slots.values().filter_map(|slot| slot.claim.as_ref());
    claims.any(|claim| claim.node_removal.is_some())
}

/// Returns whether the loss of a ready member could stop a partition that is meant to survive it.
pub(super) fn is_closed(observed: &Observed) -> bool {
    observed.database.catalogue().is_some_and(|catalogue| {
        let lacks_copies = catalogue.under_replicated > 0 || catalogue.leaderless > 0;
        catalogue.linearizable && catalogue.replication_factor >= SAFE_COPIES && lacks_copies
    })
}
