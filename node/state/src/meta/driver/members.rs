//! Members that leave: which count as gone, what is planned for their replicas, and their leaders first.
//! A change of the replication factor is planned here too, because a drain may cause one.

use std::collections::BTreeMap;

use super::leaders::successors;
use super::{Action, Observed, Policy};
use crate::ids::MemberId;
use crate::meta::catalogue::{Catalogue, Health, Member, MemberState};
use crate::meta::command::Command;

/// One rule transfers at most so many leaders in one pass, because the clients of each wait for a moment.
pub(super) const MAX_TRANSFERS: usize = 4;

/// A leader counts no member as gone before it has led for this long: after a power cut of the whole cluster everyone was silent
/// for hours, and is back in a moment.
const LED_BEFORE_MS: u64 = 60_000;

/// What to do now for members that leave.
pub fn next_member_steps(catalogue: &Catalogue, observed: &Observed, policy: &Policy) -> Vec<Action> {
    let mut actions = Vec::new();
    actions.extend(count_as_gone(catalogue, policy).or_else(|| remove_succeeded(catalogue)));
    let now_ms = policy.now_ms;
    if catalogue.has_copies_to_plan() {
        actions.push(Action::Propose(Command::PlanRebalance { now_ms }));
    } else if catalogue.has_departures_to_plan() {
        actions.push(Action::Propose(Command::PlanDepartures { now_ms }));
    }
    actions.extend(leaders_off(catalogue, observed, policy));
    actions
}

/// One at a time: what is lost by a whole zone at once comes back oftener than not.
fn count_as_gone(catalogue: &Catalogue, policy: &Policy) -> Option<Action> {
    let failed = catalogue.members.values().filter(|member| {
        member.may_hold_copies() && member.health == Health::Failed && catalogue.why_needed(member.id).is_none()
    });
    let mut due = failed.filter(|member| is_succeeded(catalogue, member) || is_long_silent(member, policy));
    due.next()
        .map(|member| Action::Propose(Command::CountAsGone { member: member.id }))
}

/// Another disk answers in its place: there is nothing to be waited for.
fn is_succeeded(catalogue: &Catalogue, member: &Member) -> bool {
    catalogue.successor_of(member).is_some_and(Member::is_well)
}

fn is_long_silent(member: &Member, policy: &Policy) -> bool {
    let for_ms = policy.now_ms.saturating_sub(member.health_since_ms);
    let is_long = |after: u64| for_ms >= after && policy.leading_ms >= after.min(LED_BEFORE_MS);
    policy.replacement_after_ms.is_some_and(is_long)
}

/// A member whose disk was lost is of no use once all that it held has a place elsewhere.
fn remove_succeeded(catalogue: &Catalogue) -> Option<Action> {
    let is_done = |member: &&Member| {
        let is_gone = member.state == MemberState::Active && member.gone;
        is_gone && catalogue.is_empty_of(member.id) && is_succeeded(catalogue, member)
    };
    let mut done = catalogue.members.values().filter(is_done);
    done.find(|member| catalogue.why_needed(member.id).is_none())
        .map(|member| Action::Propose(Command::AskRemoval { member: member.id }))
}

/// Leaders on draining members go to others, spread over those that lead the fewest.
fn leaders_off(catalogue: &Catalogue, observed: &Observed, policy: &Policy) -> Vec<Action> {
    let mut led: BTreeMap<MemberId, usize> = BTreeMap::new();
    for view in observed.values().flatten() {
        *led.entry(view.member).or_default() += 1;
    }
    let mut actions = Vec::new();
    for (partition, view) in observed {
        let Some(view) = view.as_ref().filter(|view| !view.joint) else {
            continue;
        };
        let drains = catalogue
            .members
            .get(&view.member)
            .is_some_and(|member| member.state == MemberState::Draining);
        if !drains || catalogue.move_under_way(*partition).is_some() || actions.len() >= MAX_TRANSFERS {
            continue;
        }
        let count = |member: &MemberId| led.get(member).copied().unwrap_or(0);
        let next = successors(catalogue, view)
            .filter(|(member, _)| !policy.absent.contains(member))
            .min_by_key(|(member, replica)| {
                (
                    catalogue.region_rank(*member),
                    count(member),
                    view.lag(*replica),
                    *member,
                )
            });
        if let Some((member, to)) = next {
            *led.entry(member).or_default() += 1;
            actions.push(Action::TransferLeader {
                partition: *partition,
                to,
            });
        }
    }
    actions
}
