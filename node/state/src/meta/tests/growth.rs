//! The number of partitions doubles on request, and an automatic one follows the members and the data.

use super::Group;
use super::cluster::Cluster;
use crate::ids::MemberId;
use crate::meta::driver::{Action, DiskUse, Disks, next_split_step, should_double, why_splits_wait};
use crate::meta::{Answer, Command, GrowthCommand, PartitionCount};

const GIB: u64 = 1 << 30;

fn grow(group: &mut Group, command: GrowthCommand) -> Answer {
    group.apply(&Command::Grow(command))
}

fn fixed(count: u32) -> GrowthCommand {
    GrowthCommand::SetCount(PartitionCount::Fixed(count))
}

fn disks(group: &Group, data_bytes: u64, available_bytes: u64) -> Disks {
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

fn next(cluster: &Cluster, disks: &Disks) -> Option<Command> {
    match next_split_step(&cluster.meta.catalogue(), &cluster.observed(), disks, 1_000_000)? {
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
        assert!(before.splits().count() <= 2 && before.partition_count() == count);
        let (parent, split) = before.splits().next().unwrap();
        for _ in 0..2 {
            grow(&mut cluster.meta, GrowthCommand::FinishSplit(split.attempt()));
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
    let reason = why_splits_wait(&cluster.meta.catalogue(), &cluster.observed(), &small, 0).unwrap();
    assert!(reason.contains("no room for a split"), "{reason}");

    let begin = next(&cluster, &roomy).unwrap();
    cluster.meta.apply(&begin);
    let split = cluster.meta.catalogue().splits().next().unwrap().1.clone();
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
    grow(&mut cluster.meta, GrowthCommand::DropSplit { attempt, now_ms: 1 });
    cluster.meta.apply(&Command::CancelDrain { member });
    cluster.meta.apply(&begin);
    grow(&mut cluster.meta, GrowthCommand::FinishSplit(attempt));
    let catalogue = cluster.meta.catalogue();
    assert!(catalogue.splits().next().unwrap().1.attempt() > attempt && catalogue.partitions.len() == count as usize);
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
