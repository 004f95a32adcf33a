//! The meta group's own membership: its learners and voters.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::{LeaderView, regional_voters};
use crate::ids::{MemberId, ReplicaId};
use crate::meta::catalogue::{Catalogue, Health, Member, MemberState};
use crate::meta::command::Command;
use crate::placement::{Candidate, choose_voters};

/// Voters of the meta group; five from nine members on.
const META_VOTERS: usize = 3;
const META_VOTERS_LARGE: usize = 5;
const LARGE_CLUSTER: usize = 9;

/// A step of the meta group's own membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MetaAction {
    Propose(Command),
    AddLearner {
        replica: ReplicaId,
        member: MemberId,
    },
    ReplaceVoters {
        voters: BTreeSet<ReplicaId>,
        expected_membership_log_id: String,
    },
    /// Compare-and-set: of a member that is drained, or of a read replica that was removed.
    RemoveLearner {
        replica: ReplicaId,
        expected_membership_log_id: String,
    },
    TransferLeader {
        to: ReplicaId,
    },
}

/// The next step of the meta group's own membership, if one is needed; one at a time.
pub fn next_meta_step(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    if meta.joint && catalogue.has_regions() {
        return regional_voters::next_change(catalogue, meta);
    }
    if meta.joint {
        return shrink(catalogue, meta).or_else(|| finish_meta_change(catalogue, meta));
    }
    let current = catalogue
        .members
        .values()
        .filter(|member| member.state != MemberState::Removed);
    for member in current.clone() {
        if let Some(action) = take_in(catalogue, member, meta) {
            return Some(action);
        }
    }
    let change = lead_elsewhere(catalogue, meta).or_else(|| match catalogue.has_regions() {
        true => regional_voters::next_change(catalogue, meta),
        false => replace_meta_voters(catalogue, meta).or_else(|| shrink(catalogue, meta)),
    });
    if change.is_some() {
        return change;
    }
    current
        .into_iter()
        .find(|member| member.meta_voter != meta.voters.contains(&member.meta_replica))
        .map(|member| {
            MetaAction::Propose(Command::SetMetaVoter {
                member: member.id,
                voter: !member.meta_voter,
            })
        })
        // This comes last, because a half-done exchange is finished from the voters that the catalogue names.
        .or_else(|| spread_meta_voters(catalogue, meta))
        .or_else(|| drop_removed_read_replica(catalogue, meta))
}

fn drop_removed_read_replica(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let removed = catalogue.members.values().find(|member| {
        member.is_read_replica && member.state == MemberState::Removed && meta.learners.contains(&member.meta_replica)
    })?;
    Some(MetaAction::RemoveLearner {
        replica: removed.meta_replica,
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

/// A member gets the catalogue first, and is active once it has it. A read replica also needs the graph.
fn take_in(catalogue: &Catalogue, member: &Member, meta: &LeaderView) -> Option<MetaAction> {
    let replica = member.meta_replica;
    // One that is being removed and has nothing left gets no new copy.
    if member.drain.is_some_and(|drain| drain.then_remove) && catalogue.is_empty_of(member.id) {
        return None;
    }
    if !meta.voters.contains(&replica) && !meta.learners.contains(&replica) {
        return Some(MetaAction::AddLearner {
            replica,
            member: member.id,
        });
    }
    (member.state == MemberState::Joining && !member.is_read_replica && meta.is_in_sync(replica))
        .then_some(MetaAction::Propose(Command::ActivateMember { member: member.id }))
}

fn meta_voter_count(catalogue: &Catalogue) -> usize {
    let active = catalogue
        .members
        .values()
        .filter(|member| member.state == MemberState::Active && !member.is_read_replica)
        .count();
    if active >= LARGE_CLUSTER {
        META_VOTERS_LARGE
    } else {
        META_VOTERS
    }
}

/// Asks again for an exchange of voters that a lost leader left half done, for the reason that moves have to do so.
///
/// The catalogue still names the voters of before, and an exchange drops at most one of them.
fn finish_meta_change(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let before = || catalogue.members.values().filter(|member| member.meta_voter);
    let old: BTreeSet<ReplicaId> = before().map(|member| member.meta_replica).collect();
    if meta.voters.is_subset(&old) {
        return None;
    }
    let mut voters = meta.voters.clone();
    if voters.len() > meta_voter_count(catalogue) {
        let zones = voter_zones(catalogue, meta);
        let lost = before()
            .filter(|member| member.meta_replica != meta.replica)
            .min_by_key(|member| {
                (
                    member.health != Health::Failed,
                    !has_ended(catalogue, member),
                    meta.is_in_sync(member.meta_replica),
                    Reverse(voters_in(&zones, &member.zone)),
                    member.id,
                )
            });
        lost.inspect(|member| {
            voters.remove(&member.meta_replica);
        });
    }
    Some(MetaAction::ReplaceVoters {
        voters,
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

/// Drained or removed: its vote goes to another member.
pub(super) fn has_ended(catalogue: &Catalogue, member: &Member) -> bool {
    match member.state {
        MemberState::Draining => catalogue.is_empty_of(member.id),
        MemberState::Removed => true,
        MemberState::Joining | MemberState::Active => false,
    }
}

/// A leader that is drained, or outside the named regions, hands over first, so that no vote has to be waited for later.
fn lead_elsewhere(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let leaves = |member: &Member| member.state == MemberState::Draining || catalogue.is_outside_regions(member);
    let mut members = catalogue.members.values();
    members.find(|member| member.meta_replica == meta.replica && leaves(member))?;
    let could_lead = |member: &&Member| {
        let replica = member.meta_replica;
        member.is_well() && !leaves(member) && meta.voters.contains(&replica) && meta.is_in_sync(replica)
    };
    let successors = catalogue.members.values().filter(could_lead);
    let next = successors.min_by_key(|member| {
        (
            catalogue.region_rank(member.id),
            meta.lag(member.meta_replica),
            member.id,
        )
    })?;
    Some(MetaAction::TransferLeader { to: next.meta_replica })
}

/// Drops the vote of a member that is drained where no other member can take it, or none has to: the group gets smaller with
/// its cluster. All voters that stay have to be in sync.
fn shrink(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let votes = |member: &&Member| meta.voters.contains(&member.meta_replica);
    let ended = |member: &&Member| has_ended(catalogue, member) && member.meta_replica != meta.replica;
    let goes = catalogue
        .members
        .values()
        .find(|member| votes(member) && ended(member))?;
    let may_come = |member: &Member| match member.state {
        _ if member.is_read_replica => false,
        MemberState::Joining | MemberState::Active => !meta.voters.contains(&member.meta_replica),
        MemberState::Draining | MemberState::Removed => false,
    };
    let enough = meta.voters.len() > meta_voter_count(catalogue);
    if !enough && catalogue.members.values().any(may_come) {
        return None;
    }
    let staying = meta.voters.iter().copied().filter(|voter| *voter != goes.meta_replica);
    let voters: BTreeSet<ReplicaId> = staying.collect();
    (!voters.is_empty() && voters.iter().all(|voter| meta.is_in_sync(*voter))).then(|| MetaAction::ReplaceVoters {
        voters,
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

/// Voters that are missing, have failed or are drained are replaced by members that are well, one at a time.
fn replace_meta_voters(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let well = |member: &&Member| member.is_well() && meta.is_in_sync(member.meta_replica);
    let count = meta_voter_count(catalogue);
    let candidates: Vec<Candidate> = catalogue
        .members
        .values()
        .filter(well)
        .map(|member| Candidate {
            id: member.id,
            zone: member.zone.clone(),
        })
        .collect();
    let replica_of = |member: &MemberId| catalogue.members[member].meta_replica;
    let is_voter = |member: &&Member| meta.voters.contains(&member.meta_replica);
    let voting: BTreeSet<MemberId> = catalogue
        .members
        .values()
        .filter(is_voter)
        .map(|member| member.id)
        .collect();
    let failed = |id: &MemberId| catalogue.members[id].health == Health::Failed;
    let ended = |id: &MemberId| has_ended(catalogue, &catalogue.members[id]);
    let mut voters = voting.iter().copied();
    let lost = voters.clone().find(failed).or_else(|| voters.find(ended));
    let wanted = choose_voters(&candidates, &voting, count);
    let coming = wanted.difference(&voting).next()?;
    // A voter is only ever exchanged for a well one, so that the number in sync never falls.
    if lost.is_none() && voting.len() >= count {
        return None;
    }
    let staying = voting.iter().filter(|id| Some(**id) != lost).map(replica_of);
    Some(MetaAction::ReplaceVoters {
        voters: staying.chain([replica_of(coming)]).collect(),
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

/// Moves one vote from a zone with too many voters to a zone with too few, while all voters are alive and in sync.
/// Within a zone, the votes are spread over the hosts in the same way.
///
/// A vote leaves its zone when its member fails and the zone has no other. Without this rule it would never return.
fn spread_meta_voters(catalogue: &Catalogue, meta: &LeaderView) -> Option<MetaAction> {
    let is_ready = |member: &Member| member.health == Health::Alive && meta.is_in_sync(member.meta_replica);
    let (voters, others): (Vec<&Member>, Vec<&Member>) = catalogue
        .members
        .values()
        .partition(|member| meta.voters.contains(&member.meta_replica));
    if catalogue.has_regions() || !voters.iter().all(|voter| is_ready(voter)) {
        return None;
    }
    let candidates: Vec<&Member> = others
        .into_iter()
        .filter(|member| member.is_well() && is_ready(member))
        .collect();
    let by_host = |zone: &str| {
        let host = |member: &Member| catalogue.hosts.get(&member.id).filter(|_| member.zone == zone).cloned();
        vote_to_move(&voters, &candidates, meta, host)
    };
    let (goes, comes) = vote_to_move(&voters, &candidates, meta, |member| Some(member.zone.clone()))
        .or_else(|| voters.iter().find_map(|voter| by_host(&voter.zone)))?;
    let mut voters = meta.voters.clone();
    voters.remove(&goes.meta_replica);
    voters.insert(comes.meta_replica);
    Some(MetaAction::ReplaceVoters {
        voters,
        expected_membership_log_id: meta.membership_log_id.clone(),
    })
}

/// Returns the voter and the candidate whose exchange spreads the votes more evenly. Members without a domain are left alone.
fn vote_to_move<'a>(
    voters: &[&'a Member],
    candidates: &[&'a Member],
    meta: &LeaderView,
    domain_of: impl Fn(&Member) -> Option<String>,
) -> Option<(&'a Member, &'a Member)> {
    let domains = |members: &[&Member]| Vec::from_iter(members.iter().filter_map(|member| domain_of(member)));
    let of_voters = domains(voters);
    let of_candidates = domains(candidates);
    let (from, to) = zones_to_even_out(
        &Vec::from_iter(of_voters.iter().map(String::as_str)),
        &Vec::from_iter(of_candidates.iter().map(String::as_str)),
    )?;
    let is_in = |member: &Member, domain: &str| domain_of(member).as_deref() == Some(domain);
    // The crowded domain has at least two voters, so the leader never has to give up its own vote.
    let goes = voters
        .iter()
        .find(|voter| is_in(voter, from) && voter.meta_replica != meta.replica)?;
    let comes = candidates.iter().find(|member| is_in(member, to))?;
    Some((goes, comes))
}

/// Returns the zone that should give up a vote in the meta group, and the zone that should get it.
///
/// The arguments name the zone of each voter and of each member that could become one. A vote moves only between zones
/// that differ by two voters or more, so every move makes the spread more even and the moves come to an end.
pub fn zones_to_even_out<'a>(voters: &[&'a str], candidates: &[&'a str]) -> Option<(&'a str, &'a str)> {
    let from = voters.iter().copied().max_by_key(|zone| voters_in(voters, zone))?;
    let to = candidates.iter().copied().min_by_key(|zone| voters_in(voters, zone))?;
    (voters_in(voters, from) >= voters_in(voters, to) + 2).then_some((from, to))
}

fn voter_zones<'a>(catalogue: &'a Catalogue, meta: &LeaderView) -> Vec<&'a str> {
    let members = catalogue.members.values();
    let voters = members.filter(|member| meta.voters.contains(&member.meta_replica));
    voters.map(|member| member.zone.as_str()).collect()
}

fn voters_in(voter_zones: &[&str], zone: &str) -> usize {
    voter_zones.iter().filter(|other| **other == zone).count()
}
