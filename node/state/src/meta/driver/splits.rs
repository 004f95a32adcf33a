//! Decides when the partitions double, which one is split next, and which split has to give way.

use std::collections::BTreeMap;

use super::{Action, LeaderView, Observed};
use crate::ids::{MemberId, PartitionId};
use crate::meta::{
    Catalogue, Command, Founding, Growth, GrowthCommand, Partition, ReplicaRole, SAFE_REPLICATION_FACTOR,
};
use crate::placement::{MAX_PARTITIONS, USUAL_PARTITIONS};

/// An automatic number of partitions is at least this many for each member, once there are more members than copies.
pub const PARTITIONS_PER_MEMBER: u32 = 2;
/// An automatic number doubles when the mean partition is larger.
const MAX_MEAN_BYTES: u64 = 8 << 30;
/// A split needs free space of twice the partition. A single partition is therefore split while there is this many times as much.
const MIN_ROOM_OF_ONE_PARTITION: u64 = 4;
/// Several partitions double earlier. Few of them are hardly faster than many, and the graph may grow while they wait for their turns.
const MIN_ROOM_IN_PARTITIONS: u64 = 8;
/// The pairs of a backup take about this many times their size in the state files.
const STORED_BYTES_PER_BYTE: u64 = 2;
/// An automatic number does not double if a member would then have more replicas.
const MAX_REPLICAS_PER_MEMBER: u32 = 128;
/// After a cancellation no split begins for this long, so a cause that persists does not keep the cluster copying.
const PAUSE_AFTER_CANCELLATION_MS: u64 = 10_000;

/// What a member has reported of its disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    pub data_bytes: u64,
    pub available_bytes: u64,
    pub is_full: bool,
}

/// Members that did not answer are missing.
pub type Disks = BTreeMap<MemberId, DiskUse>;

/// Returns what to do now for the number of partitions.
pub fn next_split_step(catalogue: &Catalogue, observed: &Observed, disks: &Disks, now_ms: u64) -> Option<Action> {
    let growth = catalogue.growth.as_ref()?;
    let command = match split_to_cancel(catalogue, disks) {
        Some(attempt) => GrowthCommand::AskToCancel(attempt),
        None if growth.target > catalogue.partition_count() => {
            let (parent, view) = next_parent(catalogue, growth, observed, disks, now_ms).ok()??;
            let leader = view.member;
            GrowthCommand::BeginSplit { parent, leader }
        }
        None if should_double(catalogue, disks) => GrowthCommand::Double { from: growth.target },
        None if growth.is_rebalance_due => return Some(Action::Propose(Command::PlanRebalance { now_ms })),
        None => return None,
    };
    Some(Action::Propose(Command::Grow(command)))
}

/// Explains why no split runs although the target is not reached.
pub fn why_splits_wait(catalogue: &Catalogue, observed: &Observed, disks: &Disks, now_ms: u64) -> Option<String> {
    let growth = catalogue.growth.as_ref().filter(|growth| growth.splits.is_empty())?;
    let is_due = growth.target > catalogue.partition_count();
    is_due.then(|| next_parent(catalogue, growth, observed, disks, now_ms).err())?
}

/// Returns whether an automatic number of partitions is too small.
pub fn should_double(catalogue: &Catalogue, disks: &Disks) -> bool {
    let well = Vec::from_iter(catalogue.members.values().filter(|member| member.is_well()));
    let copies = catalogue.replication_factor().min(well.len() as u32).max(1);
    let bytes: u64 = well
        .iter()
        .filter_map(|member| disks.get(&member.id))
        .map(|disk| disk.data_bytes)
        .sum();
    let is_cramped = well.iter().any(|member| {
        let (disk, replicas) = (disks.get(&member.id), catalogue.replicas_on(member.id) as u64);
        disk.filter(|_| replicas > 0).is_some_and(|disk| {
            is_cramped(
                catalogue.partition_count(),
                disk.data_bytes / replicas,
                disk.available_bytes,
            )
        })
    });
    let bytes = bytes.div_ceil(copies.into());
    outgrows(catalogue, catalogue.partition_count(), bytes, is_cramped)
        && check_room_to_double(catalogue, disks).is_ok()
}

/// Returns whether an empty cluster should double its target before it restores a backup of this size.
///
/// `available_bytes` is the free space of one member, which stands for all.
pub fn should_double_for_restore(catalogue: &Catalogue, bytes: u64, available_bytes: u64) -> bool {
    let is_empty = catalogue.restore.is_none() && !catalogue.has_been_written();
    let (count, stored) = (
        catalogue.target_partition_count(),
        bytes.saturating_mul(STORED_BYTES_PER_BYTE),
    );
    let is_cramped = is_cramped(
        count,
        stored / u64::from(count.max(1)),
        available_bytes.saturating_sub(stored),
    );
    is_empty && outgrows(catalogue, count, bytes, is_cramped)
}

/// Returns whether one of `count` partitions will soon be too large to be split on a disk.
pub fn is_cramped(count: u32, partition_bytes: u64, available_bytes: u64) -> bool {
    let min_room = if count == 1 {
        MIN_ROOM_OF_ONE_PARTITION
    } else {
        MIN_ROOM_IN_PARTITIONS
    };
    partition_bytes > available_bytes / min_room
}

/// Applies the rule for an automatic number to `count` partitions that hold `bytes` in one copy.
fn outgrows(catalogue: &Catalogue, count: u32, bytes: u64, is_cramped: bool) -> bool {
    let members = catalogue.members.values().filter(|member| member.is_well()).count() as u32;
    let replicas = count * catalogue.replication_factor().min(members);
    // A doubling cannot be undone, so the members are compared with the copies that the cluster is about to have.
    let copies = match catalogue.is_factor_automatic() {
        true => catalogue.replication_factor().max(SAFE_REPLICATION_FACTOR),
        false => catalogue.replication_factor(),
    };
    let is_too_small = (members > copies && count < PARTITIONS_PER_MEMBER * members)
        || (is_cramped && count < USUAL_PARTITIONS)
        || bytes > MAX_MEAN_BYTES * u64::from(count);
    let is_allowed = 2 * count <= MAX_PARTITIONS && 2 * replicas <= MAX_REPLICAS_PER_MEMBER * members;
    let is_automatic = catalogue.growth.as_ref().is_some_and(|growth| growth.is_automatic);
    is_automatic && is_too_small && is_allowed && members > 0
}

/// Refuses a doubling if some member that holds replicas has no room for a split.
pub fn check_room_to_double(catalogue: &Catalogue, disks: &Disks) -> Result<(), String> {
    let mut holders = disks
        .iter()
        .filter(|(member, _)| !catalogue.is_read_replica(**member) && catalogue.replicas_on(**member) > 0);
    holders.try_for_each(|(member, disk)| check_room_to_split(catalogue, *member, *disk))
}

/// A split needs room for a second copy of a partition, and for the log of that copy.
fn check_room_to_split(catalogue: &Catalogue, member: MemberId, disk: DiskUse) -> Result<(), String> {
    let replicas = catalogue.replicas_on(member);
    let running = catalogue
        .splits()
        .filter(|(parent, _)| catalogue.replica_on(*parent, member).is_some());
    let needed = 2 * largest_partition_bytes(catalogue, member, disk) * (running.count() as u64 + 1);
    if !disk.is_full && disk.available_bytes >= needed {
        return Ok(());
    }
    // A new member would take a member's only replica whole.
    let other_remedy = if replicas > 1 { ", or add members" } else { "" };
    Err(format!(
        "the disk of member {member} has no room for a split, which needs {} MiB besides the reserve; {} MiB are free: \
         enlarge the disks{other_remedy}",
        needed.div_ceil(1 << 20),
        disk.available_bytes >> 20
    ))
}

/// Estimates a size from the share of the slots. During a doubling, the partitions that are left are twice as large as the others.
fn largest_partition_bytes(catalogue: &Catalogue, member: MemberId, disk: DiskUse) -> u64 {
    let layout = catalogue.layout();
    let held = catalogue
        .partitions
        .keys()
        .filter(|partition| catalogue.replica_on(**partition, member).is_some());
    let bounds = held.map(|partition| layout.slots_of(*partition));
    let slots = Vec::from_iter(bounds.map(|(first, last)| u64::from(last - first) + 1));
    let largest = slots.iter().max();
    largest.map_or(disk.data_bytes, |largest| {
        disk.data_bytes / slots.iter().sum::<u64>() * largest
    })
}

fn split_to_cancel(catalogue: &Catalogue, disks: &Disks) -> Option<PartitionId> {
    let is_in_the_way =
        |member: MemberId| catalogue.is_departing(member) || disks.get(&member).is_some_and(|disk| disk.is_full);
    let mut running = catalogue
        .splits()
        .map(|(_, split)| split)
        .filter(|split| !split.is_cancelled);
    let split = running.find(|split| voting_members(&split.children[0]).any(is_in_the_way))?;
    Some(split.attempt())
}

/// Returns none if enough splits run, or all that are left do. An error says what the next split waits for.
fn next_parent<'a>(
    catalogue: &Catalogue,
    growth: &Growth,
    observed: &'a Observed,
    disks: &Disks,
    now_ms: u64,
) -> Result<Option<(PartitionId, &'a LeaderView)>, String> {
    if catalogue.open_restore().is_some() {
        return Err("a backup is being restored".to_owned());
    }
    if !catalogue.moves.is_empty() || catalogue.has_copies_to_plan() {
        return Err("replicas are being moved first".to_owned());
    }
    if now_ms.abs_diff(growth.cancelled_at_ms) < PAUSE_AFTER_CANCELLATION_MS && growth.cancellations > 0 {
        return Err("a split was cancelled a moment ago".to_owned());
    }
    let limit = catalogue
        .settings
        .as_ref()
        .map_or(0, |settings| settings.max_parallel_moves);
    let layout = catalogue.layout();
    let due = catalogue.partitions.values().filter(|partition| {
        growth.splits.len() < limit as usize
            && layout.generation_count(partition.id) == catalogue.partition_count()
            && !catalogue.is_splitting(partition.id)
    });
    let mut first_reason = None;
    for partition in due {
        match check_parent(catalogue, partition, observed, disks) {
            Ok(view) => return Ok(Some((partition.id, view))),
            Err(reason) => drop(first_reason.get_or_insert(reason)),
        }
    }
    first_reason.map_or(Ok(None), Err)
}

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
    for member in voting_members(partition) {
        match disks.get(&member) {
            _ if catalogue.is_departing(member) => return Err(format!("member {member} is leaving")),
            None => return Err(format!("member {member} does not answer")),
            Some(disk) => check_room_to_split(catalogue, member, *disk)?,
        }
    }
    Ok(view)
}

fn voting_members(partition: &Partition) -> impl Iterator<Item = MemberId> {
    let voters = partition
        .replicas
        .values()
        .filter(|replica| replica.role == ReplicaRole::Voter);
    voters.map(|replica| replica.member)
}
