//! The voters of the meta group in a cluster with an order of regions.
//!
//! The group is then placed like a partition: it has as many voters as a partition has copies, and no region gets half of them.

use std::cmp::Reverse;

use super::meta_group::has_ended;
use super::{LeaderView, MetaAction};
use crate::meta::catalogue::{Catalogue, Health, Member};

/// Returns the next change of the voters. It adds, drops or exchanges one.
pub(super) fn next_change(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let voters = Voters::of(catalogue, meta);
    let wanted = catalogue.replication_factor() as usize;
    let (goes, comes) = if voters.members.len() > wanted {
        let goes = voters.worst_first().into_iter().next()?;
        // A joint change that a lost leader has left must be finished, whoever is in sync.
        if !meta.joint && !voters.is_majority_ready_without(goes) {
            return None;
        }
        (Some(goes), None)
    } else if meta.joint {
        (None, None)
    } else if voters.members.len() < wanted
        && let Some(comes) = voters.newcomer(None)
    {
        (None, Some(comes))
    } else {
        let (goes, comes) = voters.exchange()?;
        (Some(goes), Some(comes))
    };
    let staying = meta
        .voters
        .iter()
        .copied()
        .filter(|voter| goes.is_none_or(|goes| goes.meta_replica != *voter));
    Some(MetaAction::ReplaceVoters {
        voters: staying.chain(comes.map(|member| member.meta_replica)).collect(),
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

struct Voters<'a> {
    catalogue: &'a Catalogue,
    meta: &'a LeaderView,
    members: Vec<&'a Member>,
}

impl<'a> Voters<'a> {
    fn of(catalogue: &'a Catalogue, meta: &'a LeaderView) -> Self {
        let all = catalogue.members.values();
        let members = all.filter(|member| meta.voters.contains(&member.meta_replica));
        Voters {
            catalogue,
            meta,
            members: members.collect(),
        }
    }

    fn is_ready(&self, member: &Member) -> bool {
        member.health == Health::Alive && self.meta.is_in_sync(member.meta_replica)
    }

    fn is_majority_ready_without(&self, goes: &Member) -> bool {
        let staying = self.members.iter().filter(|voter| voter.id != goes.id);
        staying.filter(|voter| self.is_ready(voter)).count() > (self.members.len() - 1) / 2
    }

    /// Returns whether a member has to give up its vote as soon as another can take it.
    fn is_unfit(&self, member: &Member) -> bool {
        member.health == Health::Failed
            || has_ended(self.catalogue, member)
            || self.catalogue.is_outside_regions(member)
    }

    /// Counts the voters in the region of a member.
    fn crowd(&self, member: &Member, without: Option<&Member>) -> usize {
        let staying = self.members.iter().filter(|voter| Some(**voter) != without);
        staying.filter(|voter| voter.region() == member.region()).count()
    }

    /// The leader is not among them, because it has to hand over before it can lose its vote.
    fn worst_first(&self) -> Vec<&'a Member> {
        let mut others = self.members.clone();
        others.retain(|voter| voter.meta_replica != self.meta.replica);
        others.sort_by_key(|voter| {
            let is_outside = self.catalogue.is_outside_regions(voter);
            Reverse((
                is_outside,
                self.crowd(voter, None),
                self.is_unfit(voter),
                !self.is_ready(voter),
            ))
        });
        others
    }

    fn newcomer(&self, instead_of: Option<&Member>) -> Option<&'a Member> {
        let all = self.catalogue.members.values();
        all.filter(|member| member.is_well() && self.is_ready(member) && !self.members.contains(member))
            .filter(|member| self.catalogue.may_add_voter(member, self.crowd(member, instead_of)))
            .min_by_key(|member| (self.crowd(member, instead_of), member.id))
    }

    fn exchange(&self) -> Option<(&'a Member, &'a Member)> {
        let are_all_ready = self.members.iter().all(|voter| self.is_ready(voter));
        self.worst_first().into_iter().find_map(|goes| {
            let comes = self.newcomer(Some(goes))?;
            let spreads = are_all_ready && self.crowd(goes, None) >= self.crowd(comes, None) + 2;
            (spreads || self.is_unfit(goes)).then_some((goes, comes))
        })
    }
}
