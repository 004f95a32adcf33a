//! The number of partitions doubles on request, and an automatic one follows the members and the data.

use super::Group;
use super::cluster::Cluster;
use crate::ids::MemberId;
use crate::meta::driver::{
    Action, DiskUse, Disks, Policy, next_growth_step, raised_target, should_double_for_restore, why_growth_waits,
};
use crate::meta::{Answer, Catalogue, Command, GrowthCommand, PartitionCount, ReplicationFactor};

const GIB: u64 = 1 << 30;

pub(super) fn grow(group: &mut Group, command: GrowthCommand) -> Answer {
    group.apply(&Command::Grow(command))
}

fn fixed(count: u32) -> GrowthCommand {
    GrowthCommand::SetCount(PartitionCount::Fixed(count))
}

pub(super) fn disks(group: &Group, data_bytes: u64, available_bytes: u64) -> Disks {
    let disk = DiskUse {
        data_bytes,
        available_bytes,
        is_full: false,
    };
    group
        .catalogue()
        .members
        .into_keys()
        .map(|member| (member, disk))
        .collect()
}

fn should_double(catalogue: &Catalogue, disks: &Disks) -> bool {
    raised_target(catalogue, disks).is_some()
}

fn next(cluster: &Cluster, disks: &Disks) -> Option<Command> {
    let policy = Policy {
        now_ms: 1_000_000,
        ..Policy::default()
    };
    match next_growth_step(&cluster.meta.catalogue(), &cluster.observed(), disks, &policy)? {
        Action::Propose(command) => Some(command),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_count_that_is_lower_or_no_doubling_is_refused_and_a_doubling_cannot_stop_halfway() {
    let mut cluster = Cluster::of_five();
    let count = cluster.meta.catalogue().partition_count();
    let refuses = |cluster: &mut Cluster, wanted: u32, words: &str| {
        let answer = grow(&mut cluster.meta, fixed(wanted));
        assert!(
            matches!(&answer, Answer::Refused(reason) if reason.contains(words)),
            "{answer:?}"
        );
    };
    refuses(&mut cluster, count / 2, "cannot fall");
    refuses(&mut cluster, count * 3, "can only double");
    refuses(&mut cluster, 2_048, "up to 1024");
    assert_eq!(grow(&mut cluster.meta, fixed(count * 4)), Answer::Done);
    let begin = next(&cluster, &disks(&cluster.meta, GIB, GIB)).unwrap();
    assert_eq!(cluster.meta.apply(&begin), Answer::Done);
    assert!(matches!(cluster.meta.apply(&begin), Answer::Refused(_)));
    refuses(&mut cluster, count, "is being split into");
    assert_eq!(grow(&mut cluster.meta, fixed(count * 2)), Answer::Done);
}

#[test]
fn splits_run_two_at_a_time_on_the_members_of_their_parents_and_a_rebalance_follows() {
    let mut cluster = Cluster::of_five();
    let (count, disks) = (
        cluster.meta.catalogue().partition_count(),
        disks(&cluster.meta, GIB, GIB),
    );
    grow(&mut cluster.meta, fixed(2 * count));
    for _ in 0..count {
        while let Some(begin) = next(&cluster, &disks) {
            assert_eq!(cluster.meta.apply(&begin), Answer::Done);
        }
        let before = cluster.meta.catalogue();
        assert!(before.regroupings().count() <= 2 && before.partition_count() == count);
        let split = before.regroupings().next().unwrap();
        let parent = split.parents[0];
        for _ in 0..2 {
            grow(&mut cluster.meta, GrowthCommand::Finish(split.attempt()));
        }
        let after = cluster.meta.catalogue();
        assert!(after.layout().has_ended(parent));
        for child in &split.children {
            assert_eq!(after.placement().0[&child.id], before.placement().0[&parent]);
        }
    }
    assert_eq!(cluster.meta.catalogue().partition_count(), 2 * count);
    let rebalance = next(&cluster, &disks).unwrap();
    assert!(matches!(cluster.meta.apply(&rebalance), Answer::Planned { .. }));
    assert_eq!(next(&cluster, &disks), None);
}

#[test]
fn a_drain_cancels_a_split_whose_children_never_come_back_and_a_small_disk_prevents_one() {
    let mut cluster = Cluster::of_five();
    let (count, roomy) = (
        cluster.meta.catalogue().partition_count(),
        disks(&cluster.meta, GIB, GIB),
    );
    grow(&mut cluster.meta, fixed(2 * count));
    let small = disks(&cluster.meta, 100 * GIB, GIB);
    assert_eq!(next(&cluster, &small), None);
    let reason = why_growth_waits(&cluster.meta.catalogue(), &cluster.observed(), &small, 0).unwrap();
    assert!(reason.contains("no room for a split"), "{reason}");

    let begin = next(&cluster, &roomy).unwrap();
    cluster.meta.apply(&begin);
    let split = cluster.meta.catalogue().regroupings().next().unwrap().clone();
    let (attempt, member) = (
        split.attempt(),
        split.children[0].replicas.values().next().unwrap().member,
    );
    cluster.meta.apply(&Command::Drain {
        member,
        then_remove: false,
    });
    assert_eq!(
        next(&cluster, &roomy),
        Some(Command::Grow(GrowthCommand::AskToCancel(attempt)))
    );
    grow(&mut cluster.meta, GrowthCommand::Drop { attempt, now_ms: 1 });
    cluster.meta.apply(&Command::CancelDrain { member });
    cluster.meta.apply(&begin);
    grow(&mut cluster.meta, GrowthCommand::Finish(attempt));
    let catalogue = cluster.meta.catalogue();
    assert!(
        catalogue.regroupings().next().unwrap().attempt() > attempt && catalogue.partitions.len() == count as usize
    );
}

#[test]
fn an_automatic_count_doubles_for_members_and_for_data_and_an_older_cluster_stays() {
    let mut group = Group::founded(3);
    let count = u64::from(group.catalogue().partition_count());
    let doubles = |group: &Group, bytes: u64| should_double(&group.catalogue(), &disks(group, bytes, 1_000 * GIB));
    assert!(!doubles(&group, 9 * GIB * count));
    grow(&mut group, GrowthCommand::BeginAutomatic);
    assert!(doubles(&group, 9 * GIB * count) && !doubles(&group, 7 * GIB * count));
    for number in 4..=count / 2 + 1 {
        assert!(!doubles(&group, 0));
        assert_eq!(group.add_member(number), MemberId(number));
    }
    assert!(doubles(&group, 0));
    grow(&mut group, fixed(count as u32));
    grow(&mut group, GrowthCommand::BeginAutomatic);
    assert!(!doubles(&group, 0));
}

#[test]
fn a_doubling_lets_a_large_cluster_run_more_splits_and_moves_at_a_time() {
    let mut group = Group::founded(12);
    let limit = |group: &Group| group.catalogue().settings.unwrap().max_parallel_moves;
    grow(&mut group, fixed(16));
    assert_eq!(limit(&group), 2);
    grow(&mut group, fixed(32));
    assert_eq!(limit(&group), 4);
}

fn automatic(members: u64, partitions: u32) -> Group {
    let mut founding = super::found("c", members);
    if let Command::Found { partition_count, .. } = &mut founding {
        *partition_count = partitions;
    }
    let mut group = Group {
        store: Default::default(),
        index: 0,
    };
    assert_eq!(group.apply(&founding), Answer::Done);
    grow(&mut group, GrowthCommand::BeginAutomatic);
    group
}

#[test]
fn one_partition_doubles_only_when_there_are_more_members_than_copies() {
    let doubles = |group: &Group| should_double(&group.catalogue(), &disks(group, 0, GIB));
    let mut group = automatic(1, 1);
    let replication_factor = ReplicationFactor::Automatic;
    assert_eq!(group.apply(&Command::SetScale { replication_factor }), Answer::Done);
    for number in 2..=4 {
        assert!(!doubles(&group), "before member {number}");
        group.add_member(number);
    }
    assert!(doubles(&group));

    let mut one_copy = automatic(1, 1);
    one_copy.add_member(2);
    assert!(doubles(&one_copy));
}

#[test]
fn few_partitions_double_while_the_disk_still_has_room_for_a_split() {
    let doubles = |partitions: u32, data_gib: u64, available_gib: u64| {
        let group = automatic(3, partitions);
        should_double(&group.catalogue(), &disks(&group, data_gib * GIB, available_gib * GIB))
    };
    assert!(!doubles(1, 2, 8) && doubles(1, 3, 7));
    assert!(!doubles(2, 2, 8) && doubles(2, 3, 7));
    assert!(!doubles(4, 3, 7) && doubles(4, 4, 6));
    assert!(!doubles(8, 5, 5), "an eighth of the free space is enough");
    assert!(!doubles(1, 5, 5), "there is no room for the split");
    assert!(doubles(8, 16, 5) && !doubles(16, 32, 5));
}

#[test]
fn a_restore_doubles_beforehand_until_its_partitions_can_be_split_later() {
    let doubles = |partitions: u32, available_gib: u64| {
        should_double_for_restore(&automatic(3, partitions).catalogue(), 2 * GIB, available_gib * GIB)
    };
    assert!(!doubles(1, 100));
    assert_eq!([1, 4, 8].map(|count| doubles(count, 10)), [true, true, false]);
    assert!(!doubles(16, 1));
    let for_size = |count| should_double_for_restore(&automatic(3, count).catalogue(), 40 * GIB, 1_000 * GIB);
    assert_eq!([4, 8].map(for_size), [true, false]);
}
