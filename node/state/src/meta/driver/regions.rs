//! Gathers the leaders in the first region of the order that works, and tells whether a region can be lost.
//!
//! A leader only ever moves to an earlier region, so these rules cannot make it move back and forth.

use std::collections::BTreeMap;

use super::leaders::{is_close, may_transfer, successors};
use super::members::MAX_TRANSFERS;
use super::{Action, LeaderView, MetaAction, Observed, Policy};
use crate::ids::{MemberId, ReplicaId};
use crate::meta::catalogue::Catalogue;

/// Returns the next transfers of leaders to earlier regions.
pub(super) fn gather_leaders(catalogue: &Catalogue, observed: &Observed, policy: &Policy) -> Vec<Action> {
    let mut led: BTreeMap<MemberId, usize> = BTreeMap::new();
    for view in observed.values().flatten() {
        *led.entry(view.member).or_default() += 1;
    }
    let mut actions = Vec::new();
    for (partition, view) in observed {
        let Some(view) = view.as_ref().filter(|view| may_transfer(catalogue, *partition, view)) else {
            continue;
        };
        let best = successors(catalogue, view)
            .filter(|(member, _)| is_better_place(catalogue, policy, view.member, *member))
            .min_by_key(|(member, _)| (catalogue.region_rank(*member), led.get(member).copied(), *member));
        if let Some((member, to)) = best {
            *led.entry(member).or_default() += 1;
            let partition = *partition;
            actions.push(Action::TransferLeader { partition, to });
        }
    }
    actions.truncate(MAX_TRANSFERS);
    actions
}

/// Moves the meta leader to an earlier region. It goes last, because it drives the other transfers.
pub fn follow_leaders(
    catalogue: &Catalogue,
    observed: &Observed,
    meta: &LeaderView,
    policy: &Policy,
) -> Option<MetaAction> {
    if !catalogue.has_regions() || !policy.balance_leaders || meta.joint {
        return None;
    }
    // From a region that cannot reach the leaders of the partitions, the meta leader could not drive them.
    let is_with_most_leaders = |member: MemberId| {
        let rank = catalogue.region_rank(member);
        let views = || observed.values().flatten();
        let near = views().filter(|view| catalogue.region_rank(view.member) <= rank);
        2 * near.count() >= views().count()
    };
    let successor = catalogue
        .members
        .values()
        .filter(|member| member.is_well() && meta.voters.contains(&member.meta_replica))
        .filter(|member| is_close(catalogue, meta, member.id, member.meta_replica))
        .filter(|member| is_better_place(catalogue, policy, meta.member, member.id) && is_with_most_leaders(member.id))
        .min_by_key(|member| (catalogue.region_rank(member.id), member.id))?;
    let to = successor.meta_replica;
    gather_leaders(catalogue, observed, policy)
        .is_empty()
        .then_some(MetaAction::TransferLeader { to })
}

/// A member that has just come back may fail again, so it gets no leader from a member that has been well for longer.
fn is_better_place(catalogue: &Catalogue, policy: &Policy, leader: MemberId, successor: MemberId) -> bool {
    let is_settled = |member: MemberId| {
        let row = catalogue.members.get(&member);
        row.is_some_and(|row| policy.now_ms.saturating_sub(row.health_since_ms) >= policy.settled_after_ms)
    };
    catalogue.region_rank(successor) < catalogue.region_rank(leader)
        && !policy.absent.contains(&successor)
        && (is_settled(successor) || !is_settled(leader))
}

/// Returns whether every partition and the meta group have a majority of voters in sync outside a region.
pub fn can_be_lost(catalogue: &Catalogue, observed: &Observed, meta: &LeaderView, region: &str) -> bool {
    let is_elsewhere = |member: MemberId| catalogue.members.get(&member).is_some_and(|row| row.region() != region);
    let survives = |view: &LeaderView, replicas: &mut dyn Iterator<Item = (ReplicaId, MemberId)>| {
        let survivors = replicas.filter(|(replica, member)| {
            view.voters.contains(replica) && view.is_in_sync(*replica) && is_elsewhere(*member)
        });
        survivors.count() > view.voters.len() / 2
    };
    let mut meta_replicas = catalogue
        .members
        .values()
        .map(|member| (member.meta_replica, member.id));
    survives(meta, &mut meta_replicas)
        && catalogue.partitions.values().all(|partition| {
            let view = observed.get(&partition.id).and_then(Option::as_ref);
            let mut replicas = partition.replicas.iter().map(|(id, replica)| (*id, replica.member));
            view.is_some_and(|view| survives(view, &mut replicas))
        })
}
