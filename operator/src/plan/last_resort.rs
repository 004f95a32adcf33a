//! Decides whether an isolated member stays in the Service for clients.
//!
//! Such a member fails its readiness probe, so that clients reach the majority. If there is no majority, that would leave no
//! member for Eventual reads. A member cannot tell the two cases apart, but the operator asks all of them.

use crate::observe::Observed;

/// An isolated member that is to be told whether it is the last resort of its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastResort {
    pub slot: u32,
    pub is_last_resort: bool,
}

pub(super) fn changes(observed: &Observed) -> Vec<LastResort> {
    let catalogue = observed.database.catalogue();
    let is_last_resort = catalogue.is_none_or(|catalogue| !catalogue.linearizable);
    let identities = observed.identities();
    identities
        .filter(|(_, identity)| identity.is_isolated && identity.is_last_resort != is_last_resort)
        .map(|(slot, _)| LastResort { slot, is_last_resort })
        .collect()
}
