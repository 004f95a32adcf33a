//! Moves a member to a new volume, without ever having fewer copies.
//!
//! A spare member joins in the slot after the last. The member is then drained and removed, its slot gets a new volume and a
//! new member, and the spare member leaves. All of this but the drain is ordinary scaling. Each move has its own spare member,
//! which the scheduler puts into the zone of the member that moves. So the copies stay spread over the zones.

use super::{Activity, Next, Places, Predicate, departure, replacement, sure_catalogue, volumes};
use crate::crd::{Health, MemberState};
use crate::observe::{Catalogue, Member, Observed};
use crate::validate::{ValidatedCluster, quantity};

#[derive(Clone, Copy, Debug)]
pub(super) struct Move<'a> {
    pub slot: u32,
    member: &'a Member,
    /// It is none until it has been added to the database.
    spare: Option<&'a Member>,
}

/// Returns the move for which a spare member is wanted now.
pub(super) fn current<'a>(cluster: &ValidatedCluster, observed: &'a Observed) -> Option<Move<'a>> {
    let places = Places::of(&cluster.name, observed, sure_catalogue(cluster, observed)?);
    let marked = volumes::to_be_moved(cluster, observed);
    let (slot, member) = places
        .staying(cluster.replicas)
        .filter(|(slot, _)| marked.contains(slot))
        // No member moves while another is down, so one that was evicted already goes first.
        .max_by_key(|(slot, member)| {
            (
                member.state == MemberState::Draining,
                member.health != Health::Alive,
                *slot,
            )
        })?;
    let spare = places.at(cluster.replicas).last().copied();
    let may_begin = match spare {
        None => !places.has_vacancy(cluster.replicas),
        // Ids rise, so a spare member that is older than another member has served its move.
        Some(spare) => {
            let is_newest = places.staying(cluster.replicas).all(|(_, member)| member.id < spare.id);
            is_newest && has_wanted_volume(cluster, observed, cluster.replicas)
        }
    };
    may_begin.then_some(Move { slot, member, spare })
}

fn has_wanted_volume(cluster: &ValidatedCluster, observed: &Observed, slot: u32) -> bool {
    observed.claim(slot).is_some_and(|claim| {
        let is_large_enough = quantity(&claim.size) >= quantity(&cluster.storage_size);
        is_large_enough && volumes::edit(cluster, observed).cause(claim).is_none()
    })
}

/// Returns the slots whose pods the scheduler shall not count when it spreads a new pod, because they are about to go.
pub(super) fn uncounted_slots(cluster: &ValidatedCluster, current: Option<Move<'_>>, slots: u32) -> Vec<u32> {
    match current {
        Some(Move { slot, spare: None, .. }) => vec![slot],
        Some(_) | None => (cluster.replicas..slots).collect(),
    }
}

impl Move<'_> {
    /// Returns the next step of the member's way out, once the spare member has joined.
    pub fn next(&self, cluster: &ValidatedCluster, catalogue: &Catalogue) -> Option<Next> {
        let spare = self.spare?;
        let refusal = || {
            let down = replacement::unsafe_without(catalogue, self.member);
            let down = down.map(|message| (Predicate::MembersDown, message));
            down.or_else(|| Some((Predicate::MoveRefused, self.too_little_room(spare)?)))
        };
        Some(departure::take_out(
            Activity::Replacing,
            cluster,
            catalogue,
            (self.slot, self.member),
            refusal,
        ))
    }

    fn too_little_room(&self, spare: &Member) -> Option<String> {
        let room_bytes = spare.room_bytes + spare.data_bytes;
        (spare.disk_full || (1..self.member.data_bytes).contains(&room_bytes)).then(|| {
            format!(
                "{} holds {}, but a new volume has room for only {}. Nothing is moved: raise spec.storage.size",
                self.member.name,
                departure::gib(self.member.data_bytes),
                departure::gib(room_bytes)
            )
        })
    }
}
