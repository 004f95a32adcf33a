//! Which disk is behind which claim, noted on the claim while its process can be asked.
//!
//! Whether a claim may be deleted is decided when its pod is gone, and then only this tells what would be lost.

use super::{ClaimMark, closing, origin};
use crate::observe::{NotedDisk, Observed, Slot};
use crate::validate::ValidatedCluster;

/// Claims on which something else is noted than what their process says.
pub(super) fn missing(cluster: &ValidatedCluster, observed: &Observed) -> Vec<ClaimMark> {
    let note = origin::note(cluster, observed).zip(observed.recorded.cluster_id.as_deref());
    let founded_closed = closing::note(cluster, observed);
    let slots = observed.slots.iter();
    slots
        .filter_map(|(slot, seen)| mark(*slot, seen, note.as_ref(), founded_closed))
        .collect()
}

/// `note` is that of a finished bootstrap, with the id of its cluster.
fn mark(slot: u32, seen: &Slot, note: Option<&(String, &str)>, founded_closed: Option<&str>) -> Option<ClaimMark> {
    let identity = seen.process.identity()?;
    let claim = seen.claim.as_ref().filter(|claim| !claim.deleting)?;
    let disk = NotedDisk {
        disk_id: identity.disk_id.clone(),
        member_id: identity.membership.as_ref().map(|membership| membership.member_id),
    };
    let bootstrapped = note
        .filter(|(note, cluster_id)| identity.belongs_to(cluster_id) && claim.bootstrapped.as_ref() != Some(note))
        .map(|(note, _)| note.clone());
    let founded_closed = founded_closed
        .filter(|id| !identity.is_foreign_to(id) && claim.founded_closed.as_deref() != Some(*id))
        .map(str::to_owned);
    (claim.disk.as_ref() != Some(&disk) || bootstrapped.is_some() || founded_closed.is_some()).then(|| ClaimMark {
        slot,
        uid: claim.uid.clone(),
        version: claim.version.clone(),
        disk,
        bootstrapped,
        founded_closed,
    })
}
