//! The rules for an automatic number of partitions: when it rises with the members and the data, and when it falls again.

use std::collections::BTreeMap;

use crate::ids::MemberId;
use crate::meta::{Catalogue, LEVEL_OF_MERGES, Member, MemberState, SAFE_REPLICATION_FACTOR};
use crate::placement::{MAX_PARTITIONS, USUAL_PARTITIONS};

/// Once there are more members than copies, an automatic number is at least this many for each member.
const PARTITIONS_PER_MEMBER: u32 = 2;
/// Up to so many members get along with as many partitions. Each further partition would make writes dearer.
const FEW_MEMBERS: u32 = 8;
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
/// With more members than copies, merges are worth their copying only if they divide the number by this much.
const MIN_GAIN_OF_SPREAD_MERGES: u32 = 4;

/// What a member has reported of its disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    pub data_bytes: u64,
    pub available_bytes: u64,
    pub is_full: bool,
}

/// Members that did not answer are missing.
pub type Disks = BTreeMap<MemberId, DiskUse>;

/// Returns the number of partitions over which so many members spread their work.
pub fn partitions_for_members(members: u32) -> u32 {
    let count = PARTITIONS_PER_MEMBER * members;
    if members <= FEW_MEMBERS {
        count.min(FEW_MEMBERS)
    } else {
        count
    }
}

/// Returns the number to which an automatic target should rise, if it is too small.
pub fn raised_target(catalogue: &Catalogue, disks: &Disks) -> Option<u32> {
    let well = Vec::from_iter(catalogue.members.values().filter(|member| member.is_well()));
    // The disks hold some data twice while partitions are split or merged, so only the members count then.
    let is_settled = catalogue.has_target_partitions();
    let bytes = if is_settled {
        bytes_of_one_copy(catalogue, &well, disks)
    } else {
        0
    };
    let is_cramped_with = |count: u32| {
        well.iter().any(|member| {
            let replicas = catalogue.replicas_on(member.id) as u64 * u64::from(count / catalogue.partition_count());
            let disk = disks.get(&member.id).filter(|_| replicas > 0);
            disk.is_some_and(|disk| is_cramped(count, disk.data_bytes / replicas, disk.available_bytes))
        })
    };
    let target = catalogue.target_partition_count();
    let mut count = target;
    while outgrows(catalogue, count, bytes, is_settled && is_cramped_with(count)) {
        count *= 2;
    }
    let has_room = count as usize <= catalogue.partitions.len() || check_room_to_double(catalogue, disks).is_ok();
    (count > target && has_room).then_some(count)
}

/// Returns the number to which an automatic target should fall once the cluster has been calm for long enough.
///
/// That is the smallest number that would suffice for twice the data. Every member counts until it is removed.
pub fn lowered_target(catalogue: &Catalogue, disks: &Disks) -> Option<u32> {
    let growth = catalogue.growth.as_ref().filter(|growth| growth.may_merge)?;
    let is_current = |member: &&Member| member.state != MemberState::Removed && !member.is_read_replica;
    let members = Vec::from_iter(catalogue.members.values().filter(is_current));
    let doubled_bytes = 2 * bytes_of_one_copy(catalogue, &members, disks);
    let room = |member: &&Member| {
        let disk = disks.get(&member.id)?;
        Some(disk.available_bytes.saturating_sub(disk.data_bytes))
    };
    let available_bytes = members.iter().filter_map(room).min()?;
    let suffices = |count: &u32| {
        let partition_bytes = doubled_bytes / u64::from(*count);
        let is_cramped = is_cramped(*count, partition_bytes, available_bytes);
        partition_bytes <= available_bytes
            && !is_too_small(catalogue, members.len() as u32, *count, doubled_bytes, is_cramped)
    };
    let count = catalogue.layout().generations().find(suffices)?;
    let min_gain = if members.len() as u32 > intended_copies(catalogue) {
        MIN_GAIN_OF_SPREAD_MERGES
    } else {
        2
    };
    (count * min_gain <= growth.target && catalogue.level >= LEVEL_OF_MERGES).then_some(count)
}

/// Returns whether nothing happens to the members that could make a merge needless, or that should not share the disks with one.
pub fn is_calm(catalogue: &Catalogue) -> bool {
    let is_current = |member: &&Member| member.state != MemberState::Removed && !member.is_read_replica;
    let members = Vec::from_iter(catalogue.members.values().filter(is_current));
    members
        .iter()
        .all(|member| member.is_well() && member.version == members[0].version)
        && catalogue.level >= LEVEL_OF_MERGES
        && catalogue.moves.is_empty()
        && !catalogue.has_copies_to_plan()
        && catalogue.open_restore().is_none()
}

/// Returns whether an empty cluster should double its target before it restores a backup of this size.
///
/// `available_bytes` is the free space of one member, which stands for all.
pub fn should_double_for_restore(catalogue: &Catalogue, bytes: u64, available_bytes: u64) -> bool {
    let is_empty = catalogue.restore.is_none() && !catalogue.has_been_written();
    let count = catalogue.target_partition_count();
    let stored = bytes.saturating_mul(STORED_BYTES_PER_BYTE);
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

fn bytes_of_one_copy(catalogue: &Catalogue, members: &[&Member], disks: &Disks) -> u64 {
    let copies = catalogue.replication_factor().min(members.len() as u32).max(1);
    let known = members.iter().filter_map(|member| disks.get(&member.id));
    known.map(|disk| disk.data_bytes).sum::<u64>().div_ceil(copies.into())
}

/// Returns whether an automatic number of `count` partitions, which hold `bytes` in one copy, should double.
fn outgrows(catalogue: &Catalogue, count: u32, bytes: u64, is_cramped: bool) -> bool {
    let members = catalogue.members.values().filter(|member| member.is_well()).count() as u32;
    let replicas = count * catalogue.replication_factor().min(members);
    let is_allowed = 2 * count <= MAX_PARTITIONS && 2 * replicas <= MAX_REPLICAS_PER_MEMBER * members;
    let is_automatic = catalogue.growth.as_ref().is_some_and(|growth| growth.is_automatic);
    is_automatic && is_allowed && members > 0 && is_too_small(catalogue, members, count, bytes, is_cramped)
}

fn is_too_small(catalogue: &Catalogue, members: u32, count: u32, bytes: u64, is_cramped: bool) -> bool {
    (members > intended_copies(catalogue) && count < partitions_for_members(members))
        || (is_cramped && count < USUAL_PARTITIONS)
        || bytes > MAX_MEAN_BYTES * u64::from(count)
}

/// Returns the number of copies that the cluster is about to have. An automatic factor rises a moment after a member has joined.
fn intended_copies(catalogue: &Catalogue) -> u32 {
    if catalogue.is_factor_automatic() {
        catalogue.replication_factor().max(SAFE_REPLICATION_FACTOR)
    } else {
        catalogue.replication_factor()
    }
}

/// Refuses a higher number if some member that holds replicas has no room for a split.
pub(super) fn check_room_to_double(catalogue: &Catalogue, disks: &Disks) -> Result<(), String> {
    let mut holders = disks
        .iter()
        .filter(|(member, _)| !catalogue.is_read_replica(**member) && catalogue.replicas_on(**member) > 0);
    holders.try_for_each(|(member, disk)| check_room_to_split(catalogue, *member, *disk))
}

/// A split needs room for a second copy of a partition, and for the log of that copy.
pub(super) fn check_room_to_split(catalogue: &Catalogue, member: MemberId, disk: DiskUse) -> Result<(), String> {
    let running = catalogue
        .regroupings()
        .filter(|one| catalogue.replica_on(one.parents[0], member).is_some());
    let largest = slots_on(catalogue, member).into_iter().max();
    let largest_bytes = largest.map_or(disk.data_bytes, |slots| bytes_of_slots(catalogue, member, disk, slots));
    let needed = 2 * largest_bytes * (running.count() as u64 + 1);
    // A new member would take a member's only replica whole.
    let other_remedy = if catalogue.replicas_on(member) > 1 {
        ", or add members"
    } else {
        ""
    };
    check_room(member, disk, "split", needed).map_err(|lack| format!("{lack}{other_remedy}"))
}

/// A merge needs room for its child, which has so many slots, and for the log of the child.
pub(super) fn check_room_to_merge(
    catalogue: &Catalogue,
    member: MemberId,
    disk: DiskUse,
    slots: u64,
) -> Result<(), String> {
    let needed = 2 * bytes_of_slots(catalogue, member, disk, slots);
    check_room(member, disk, "merge", needed).map_err(|lack| format!("{lack}, or ask for more partitions"))
}

fn check_room(member: MemberId, disk: DiskUse, purpose: &str, needed_bytes: u64) -> Result<(), String> {
    if !disk.is_full && disk.available_bytes >= needed_bytes {
        return Ok(());
    }
    Err(format!(
        "the disk of member {member} has no room for a {purpose}, which needs {} MiB besides the reserve; {} MiB are free: \
         enlarge the disks",
        needed_bytes.div_ceil(1 << 20),
        disk.available_bytes >> 20
    ))
}

/// Estimates the size of so many slots from those that a member holds.
fn bytes_of_slots(catalogue: &Catalogue, member: MemberId, disk: DiskUse, slots: u64) -> u64 {
    disk.data_bytes / slots_on(catalogue, member).iter().sum::<u64>().max(1) * slots
}

/// Returns the number of slots of each replica on a member.
fn slots_on(catalogue: &Catalogue, member: MemberId) -> Vec<u64> {
    let layout = catalogue.layout();
    let partitions = catalogue.partitions.keys().copied();
    let held = partitions.filter(|partition| catalogue.replica_on(*partition, member).is_some());
    let bounds = held.map(|partition| layout.slots_of(partition));
    bounds.map(|(first, last)| u64::from(last - first) + 1).collect()
}
