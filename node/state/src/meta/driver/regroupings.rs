//! Decides which partitions are split or merged next, and which attempt has to give way.

use std::cmp::Reverse;

use super::partition_count::{
    Disks, check_room_to_double, check_room_to_merge, check_room_to_split, lowered_target, raised_target,
};
use super::{Action, LeaderView, Observed, Policy};
use crate::ids::{MemberId, PartitionId};
use crate::meta::{
    Catalogue, Command, Founding, Growth, GrowthCommand, LEVEL_OF_MERGES, MAX_RELATIVES, MemberState, Partition,
    Regrouping,
};
use crate::placement::Layout;

/// After a cancellation no attempt begins for this long, so a cause that persists does not keep the cluster copying.
const PAUSE_AFTER_CANCELLATION_MS: u64 = 10_000;

/// Returns what to do now for the number of partitions.
pub fn next_growth_step(catalogue: &Catalogue, observed: &Observed, disks: &Disks, policy: &Policy) -> Option<Action> {
    let growth = catalogue.growth.as_ref()?;
    let now_ms = policy.now_ms;
    let from = growth.target;
    let is_settled = catalogue.has_target_partitions();
    let command = if let Some(attempt) = attempt_to_cancel(catalogue, disks) {
        GrowthCommand::AskToCancel(attempt)
    } else if let Some(to) = raised_target(catalogue, disks) {
        if catalogue.level >= LEVEL_OF_MERGES {
            GrowthCommand::AdjustTarget { from, to }
        } else {
            GrowthCommand::Double { from }
        }
    } else if !is_settled {
        next_attempt(catalogue, growth, observed, disks, now_ms).ok()??
    } else if growth.is_rebalance_due {
        return Some(Action::Propose(Command::PlanRebalance { now_ms }));
    } else if growth.may_merge && policy.has_been_calm {
        let to = lowered_target(catalogue, disks).unwrap_or(from);
        GrowthCommand::AdjustTarget { from, to }
    } else {
        return None;
    };
    Some(Action::Propose(Command::Grow(command)))
}

/// Explains why no split or merge runs although the target is not reached.
pub fn why_growth_waits(catalogue: &Catalogue, observed: &Observed, disks: &Disks, now_ms: u64) -> Option<String> {
    let growth = catalogue
        .growth
        .as_ref()
        .filter(|growth| growth.regroupings.is_empty())?;
    let is_due = !catalogue.has_target_partitions();
    is_due.then(|| next_attempt(catalogue, growth, observed, disks, now_ms).err())?
}

/// Refuses a number of partitions if some disk has no room for the splits or the merges that lead to it.
pub fn check_room_for_count(catalogue: &Catalogue, disks: &Disks, count: u32) -> Result<(), String> {
    let layout = catalogue.layout();
    let is_too_large = |partition: &PartitionId| layout.generation_count(*partition) < count;
    if catalogue.partitions.keys().any(is_too_large) {
        return check_room_to_double(catalogue, disks);
    }
    for child in Layout::founded(count).all() {
        let (first, last) = Layout::founded(count).slots_of(child);
        let first_parent = layout.partition_of(first);
        if layout.generation_count(first_parent) > count {
            check_room_for_child(catalogue, first_parent, (first, last), disks)?;
        }
    }
    Ok(())
}

fn check_room_for_child(
    catalogue: &Catalogue,
    first_parent: PartitionId,
    (first, last): (u16, u16),
    disks: &Disks,
) -> Result<(), String> {
    let members = catalogue.partitions[&first_parent].voting_members();
    let mut known = members.filter_map(|member| Some((member, *disks.get(&member)?)));
    known.try_for_each(|(member, disk)| check_room_to_merge(catalogue, member, disk, u64::from(last - first) + 1))
}

fn attempt_to_cancel(catalogue: &Catalogue, disks: &Disks) -> Option<PartitionId> {
    let is_in_the_way =
        |member: MemberId| catalogue.is_departing(member) || disks.get(&member).is_some_and(|disk| disk.is_full);
    let has_to_give_way = |one: &&Regrouping| {
        let generation = catalogue.layout().generation_count(one.attempt());
        let is_unwanted = if one.is_merge() {
            generation < catalogue.target_partition_count() || joining_member(catalogue).is_some()
        } else {
            generation > catalogue.target_partition_count()
        };
        let parents = one.parents.iter().filter_map(|parent| catalogue.partitions.get(parent));
        !one.is_cancelled && (is_unwanted || parents.flat_map(Partition::voting_members).any(is_in_the_way))
    };
    catalogue.regroupings().find(has_to_give_way).map(Regrouping::attempt)
}

fn joining_member(catalogue: &Catalogue) -> Option<MemberId> {
    let mut voting = catalogue.members.values().filter(|member| !member.is_read_replica);
    let joining = voting.find(|member| member.state == MemberState::Joining);
    joining.map(|member| member.id)
}

/// Returns none if enough attempts run, or all that are left do. An error says what the next attempt waits for.
fn next_attempt(
    catalogue: &Catalogue,
    growth: &Growth,
    observed: &Observed,
    disks: &Disks,
    now_ms: u64,
) -> Result<Option<GrowthCommand>, String> {
    if catalogue.open_restore().is_some() {
        return Err("a backup is being restored".to_owned());
    }
    if !catalogue.moves.is_empty() || catalogue.has_copies_to_plan() {
        return Err("replicas are being moved first".to_owned());
    }
    if now_ms.abs_diff(growth.cancelled_at_ms) < PAUSE_AFTER_CANCELLATION_MS && growth.cancelled_at_ms > 0 {
        return Err("a change of the members, the disks or the target has just cancelled the last attempt".to_owned());
    }
    let layout = catalogue.layout();
    let generations = catalogue.partitions.keys().map(|id| layout.generation_count(*id));
    match generations.min() {
        _ if layout.merging_into.is_some() => Ok(None),
        Some(earliest) if earliest < growth.target => next_split(catalogue, growth, earliest, observed, disks),
        Some(_) if growth.regroupings.is_empty() => next_merge(catalogue, growth.target, observed, disks),
        Some(_) | None => Ok(None),
    }
}

/// Chooses one of the largest partitions, which are those of this generation.
fn next_split(
    catalogue: &Catalogue,
    growth: &Growth,
    generation: u32,
    observed: &Observed,
    disks: &Disks,
) -> Result<Option<GrowthCommand>, String> {
    let settings = catalogue.settings.as_ref();
    if growth.regroupings.len() >= settings.map_or(0, |settings| settings.max_parallel_moves as usize) {
        return Ok(None);
    }
    let layout = catalogue.layout();
    let begin = |partition: &Partition| {
        let leader = check_parent(catalogue, partition, observed, disks)?.member;
        for member in partition.voting_members() {
            check_room_to_split(catalogue, member, disks[&member])?;
        }
        let parent = partition.id;
        if catalogue.level < LEVEL_OF_MERGES {
            return Ok(GrowthCommand::BeginSplit { parent, leader });
        }
        Ok(GrowthCommand::Begin {
            first_parent: parent,
            generation: growth.target.min(MAX_RELATIVES * generation),
            leader,
        })
    };
    let is_due = |partition: &&Partition| {
        layout.generation_count(partition.id) == generation && !catalogue.is_regrouping(partition.id)
    };
    let mut first_reason = None;
    for partition in catalogue.partitions.values().filter(is_due) {
        match begin(partition) {
            Ok(command) => return Ok(Some(command)),
            Err(reason) => drop(first_reason.get_or_insert(reason)),
        }
    }
    first_reason.map_or(Ok(None), Err)
}

/// Merges one of the smallest partitions with as many of its neighbours as the target and the bound on the parents allow.
fn next_merge(
    catalogue: &Catalogue,
    target: u32,
    observed: &Observed,
    disks: &Disks,
) -> Result<Option<GrowthCommand>, String> {
    if let Some(member) = joining_member(catalogue) {
        return Err(format!("member {member} is joining"));
    }
    let layout = catalogue.layout();
    let all = layout.all().into_iter();
    let Some(smallest) = all.min_by_key(|partition| Reverse(layout.generation_count(*partition))) else {
        return Ok(None);
    };
    let generation = target.max(layout.generation_count(smallest) / MAX_RELATIVES);
    let ancestors = layout.relatives(smallest, generation, 0).unwrap_or_default();
    let Some(&ancestor) = ancestors
        .first()
        .filter(|_| generation < layout.generation_count(smallest))
    else {
        return Ok(None);
    };
    let mut leaders = Vec::new();
    for parent in layout.overlapping(ancestor) {
        let view = check_parent(catalogue, &catalogue.partitions[&parent], observed, disks)?;
        leaders.push((parent, view.member));
    }
    let (first_parent, leader) = leaders[0];
    check_room_for_child(catalogue, first_parent, layout.slots_of(ancestor), disks)?;
    Ok(Some(GrowthCommand::Begin {
        first_parent,
        generation,
        leader,
    }))
}

/// Returns the view of the partition's leader, if all its copies are sound and all their members have reported their disks.
fn check_parent<'a>(
    catalogue: &Catalogue,
    partition: &Partition,
    observed: &'a Observed,
    disks: &Disks,
) -> Result<&'a LeaderView, String> {
    let id = partition.id;
    let view = observed.get(&id).and_then(Option::as_ref);
    let view = view
        .filter(|view| !view.joint && partition.founding == Founding::Founded)
        .ok_or_else(|| format!("partition {id} has no leader that answers"))?;
    let diverged = partition
        .replicas
        .keys()
        .copied()
        .find(|replica| catalogue.diverged.contains_key(replica));
    if let Some(replica) = view
        .voter_out_of_sync(None)
        .or(diverged.filter(|replica| view.voters.contains(replica)))
    {
        return Err(format!("replica {replica} of partition {id} is not in sync"));
    }
    for member in partition.voting_members() {
        match disks.get(&member) {
            _ if catalogue.is_departing(member) => return Err(format!("member {member} is leaving")),
            None => return Err(format!("member {member} does not answer")),
            Some(disk) if disk.is_full => return Err(format!("the disk of member {member} is full")),
            Some(_) => {}
        }
    }
    Ok(view)
}
