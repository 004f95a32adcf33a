//! Gathers the leaders of all partitions on the meta leader's member, while every member holds every partition.
//!
//! Spreading them would save little work, because each member applies every entry anyway. It would make a statement visit
//! several members. This exists from format level 3.

use super::leaders::{may_transfer, successors};
use super::members::MAX_TRANSFERS;
use super::{Action, Observed, Policy};
use crate::ids::MemberId;
use crate::meta::{Catalogue, Command, LEVEL_OF_GATHERED_LEADERS};

impl Catalogue {
    /// Returns whether the leaders belong on the meta leader's member now. An order of regions has its own rule.
    pub fn are_leaders_gathered(&self) -> bool {
        let holders = self.members.values().filter(|member| member.may_hold_copies());
        self.gathers_leaders && !self.has_regions() && holders.count() <= self.replication_factor() as usize
    }
}

/// Stores the meta leader's setting in the catalogue if it differs from the choice there.
pub(super) fn store_choice(catalogue: &Catalogue, policy: &Policy) -> Option<Action> {
    let wanted = policy.gather_leaders?;
    let is_due = wanted != catalogue.gathers_leaders && catalogue.level >= LEVEL_OF_GATHERED_LEADERS;
    is_due.then_some(Action::Propose(Command::GatherLeaders(wanted)))
}

/// Returns the next transfers of leaders to the member `home`.
pub(super) fn gather_on(home: MemberId, catalogue: &Catalogue, observed: &Observed, policy: &Policy) -> Vec<Action> {
    if !policy.balance_leaders || policy.absent.contains(&home) {
        return Vec::new();
    }
    let transfers = observed.iter().filter_map(|(&partition, view)| {
        let view = view
            .as_ref()
            .filter(|view| view.member != home && may_transfer(catalogue, partition, view))?;
        let (_, to) = successors(catalogue, view).find(|(member, _)| *member == home)?;
        Some(Action::TransferLeader { partition, to })
    });
    transfers.take(MAX_TRANSFERS).collect()
}
