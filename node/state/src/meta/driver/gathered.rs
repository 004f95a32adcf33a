//! Gathers the leaders of all partitions on the meta leader's member, while every member holds every partition or
//! there is only one.
//!
//! Spreading them would save little work, because each member applies every entry anyway. It would make a statement visit
//! several members. This exists from format level 3.

use super::leaders::{LED_AT_LEAST_MS, is_close, may_transfer, successors};
use super::members::MAX_TRANSFERS;
use super::{Action, LeaderView, MetaAction, Observed, Policy, zones_to_even_out};
use crate::ids::MemberId;
use crate::meta::{Catalogue, Command, LEVEL_OF_GATHERED_LEADERS, Member};

impl Catalogue {
    /// Returns whether the leaders belong on the meta leader's member now. An order of regions has its own rule.
    pub fn are_leaders_gathered(&self) -> bool {
        let holders = self.members.values().filter(|member| member.may_hold_copies());
        let has_all_everywhere = holders.count() <= self.replication_factor() as usize;
        self.gathers_leaders && !self.has_regions() && (has_all_everywhere || self.keeps_one_partition())
    }

    /// Returns whether the cluster has one partition, and no split is due.
    pub fn keeps_one_partition(&self) -> bool {
        self.partitions.len() == 1 && self.target_partition_count() == 1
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

/// Moves the meta leader to a member that has a copy of the only partition, if its own member has none.
///
/// If no such member votes in the meta group, one of them gets a vote first.
pub fn follow_the_partition(catalogue: &Catalogue, meta: &LeaderView, policy: &Policy) -> Option<MetaAction> {
    let is_due = catalogue.keeps_one_partition() && catalogue.are_leaders_gathered() && catalogue.moves.is_empty();
    let may_move = policy.balance_leaders && !meta.joint && meta.led_ms >= LED_AT_LEAST_MS;
    if !is_due || !may_move || catalogue.replicas_on(meta.member) > 0 {
        return None;
    }
    let members = catalogue.members.values();
    let (voters, others): (Vec<_>, Vec<_>) = members.partition(|member| meta.voters.contains(&member.meta_replica));
    let holds = |member: &Member| catalogue.replicas_on(member.id) > 0;
    let could_lead = |member: &&&Member| {
        let is_close = is_close(catalogue, meta, member.id, member.meta_replica);
        holds(member) && member.is_well() && is_close && !policy.absent.contains(&member.id)
    };
    if let Some(successor) = voters.iter().find(could_lead) {
        let to = successor.meta_replica;
        return Some(MetaAction::TransferLeader { to });
    }
    if !voters
        .iter()
        .all(|voter| meta.is_in_sync(voter.meta_replica) && !holds(voter))
    {
        return None;
    }
    let mut exchanges = others.iter().filter(could_lead).flat_map(|comes| {
        let followers = voters.iter().filter(|voter| voter.id != meta.member);
        followers.map(move |goes| (*goes, *comes))
    });
    let (goes, comes) = exchanges.find(|(goes, comes)| keeps_votes_spread(catalogue, &voters, goes, comes))?;
    let staying = meta.voters.iter().copied().filter(|voter| *voter != goes.meta_replica);
    Some(MetaAction::ReplaceVoters {
        voters: staying.chain([comes.meta_replica]).collect(),
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

/// Zones and hosts have priority. Their own rule would otherwise take the exchange back.
fn keeps_votes_spread(catalogue: &Catalogue, voters: &[&Member], goes: &Member, comes: &Member) -> bool {
    let staying = || voters.iter().filter(|voter| voter.id != goes.id);
    let zones = Vec::from_iter(staying().chain([&comes]).map(|voter| voter.zone.as_str()));
    let well = catalogue.members.values().filter(|member| member.is_well());
    let candidates = well.filter(|member| member.id != comes.id && staying().all(|voter| voter.id != member.id));
    let candidate_zones = Vec::from_iter(candidates.map(|member| member.zone.as_str()));
    let host = catalogue.hosts.get(&comes.id);
    let shares_host = host.is_some() && staying().any(|voter| catalogue.hosts.get(&voter.id) == host);
    !shares_host && zones_to_even_out(&zones, &candidate_zones).is_none()
}
