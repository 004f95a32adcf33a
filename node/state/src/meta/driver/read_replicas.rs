//! Fills the copies of read replicas, and makes a read replica active once all of them have caught up.

use super::{Action, LeaderView, Observed, Policy};
use crate::ids::{MemberId, PartitionId, ReplicaId};
use crate::meta::catalogue::{Catalogue, Member, MemberState};
use crate::meta::command::Command;

/// One read replica receives at most so many snapshots at a time.
const COPIED_AT_ONCE: usize = 2;

/// Returns what to do now for read replicas. Each has its own limit, so a slow one delays no other.
pub fn next_read_replica_steps(
    catalogue: &Catalogue,
    observed: &Observed,
    meta: &LeaderView,
    policy: &Policy,
) -> Vec<Action> {
    let mut actions = Vec::new();
    for member in catalogue.read_replicas() {
        if catalogue.successor_of(member).is_some() {
            actions.push(Action::Propose(Command::AskRemoval { member: member.id }));
        } else if is_complete(catalogue, observed, meta, member) {
            actions.push(Action::Propose(Command::ActivateMember { member: member.id }));
        } else if !policy.absent.contains(&member.id) {
            actions.extend(add_learners(catalogue, observed, member.id));
        }
    }
    actions
}

/// Counts the partitions whose copy on a member follows the leader.
pub fn partitions_in_sync(catalogue: &Catalogue, observed: &Observed, member: MemberId) -> usize {
    copies(catalogue, observed, member)
        .filter(|(_, replica, view)| view.is_in_sync(*replica))
        .count()
}

fn is_complete(catalogue: &Catalogue, observed: &Observed, meta: &LeaderView, member: &Member) -> bool {
    member.state == MemberState::Joining
        && meta.is_in_sync(member.meta_replica)
        && partitions_in_sync(catalogue, observed, member.id) == catalogue.partitions.len()
}

fn add_learners(catalogue: &Catalogue, observed: &Observed, member: MemberId) -> Vec<Action> {
    let (learning, missing): (Vec<_>, Vec<_>) =
        copies(catalogue, observed, member).partition(|(_, replica, view)| view.learners.contains(replica));
    let behind = learning.iter().filter(|(_, replica, view)| !view.is_in_sync(*replica));
    missing
        .into_iter()
        // A move changes the membership by compare-and-set, and would have to start its change again.
        .filter(|(partition, _, view)| !view.joint && catalogue.move_under_way(*partition).is_none())
        .take(COPIED_AT_ONCE.saturating_sub(behind.count()))
        .map(|(partition, replica, _)| Action::AddLearner {
            partition,
            replica,
            member,
        })
        .collect()
}

/// Lists a member's copies of the partitions whose leaders have answered.
fn copies<'a>(
    catalogue: &'a Catalogue,
    observed: &'a Observed,
    member: MemberId,
) -> impl Iterator<Item = (PartitionId, ReplicaId, &'a LeaderView)> {
    observed
        .iter()
        .filter_map(move |(id, view)| Some((*id, catalogue.replica_on(*id, member)?, view.as_ref()?)))
}
