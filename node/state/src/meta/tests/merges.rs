//! From format level 4 a partition is split in one step, and the number of partitions can fall again.

use std::collections::BTreeSet;

use super::cluster::Cluster;
use super::growth::{disks, grow};
use super::{Group, found};
use crate::ids::{MemberId, PartitionId};
use crate::meta::driver::{Action, check_room_for_count, next_growth_step};
use crate::meta::{Answer, Catalogue, Command, Founding, GrowthCommand, LEVEL, PartitionCount, PlanKind, Regrouping};

const GIB: u64 = 1 << 30;

fn raise_level(group: &mut Group) {
    let fenced = group.catalogue().current_members().collect();
    assert_eq!(group.apply(&Command::RaiseLevel { level: LEVEL, fenced }), Answer::Done);
}

/// Returns three members that were founded without a number of partitions.
fn automatic(partitions: u32) -> Cluster {
    let mut founding = found("c", 3);
    if let Command::Found { partition_count, .. } = &mut founding {
        *partition_count = partitions;
    }
    let mut group = Group {
        store: Default::default(),
        index: 0,
    };
    assert_eq!(grow(&mut group, GrowthCommand::FoundAsOne), Answer::Done);
    assert_eq!(group.apply(&founding), Answer::Done);
    raise_level(&mut group);
    running(group)
}

fn running(group: Group) -> Cluster {
    let mut cluster = Cluster::of(group);
    cluster.policy.now_ms = 1_000_000;
    cluster.run_until(|catalogue| {
        catalogue
            .partitions
            .values()
            .all(|one| one.founding == Founding::Founded)
    });
    cluster
}

fn fixed(count: u32) -> GrowthCommand {
    GrowthCommand::SetTarget(PartitionCount::Fixed(count))
}

fn next(cluster: &Cluster) -> Option<Command> {
    let disks = disks(&cluster.meta, GIB, 100 * GIB);
    let catalogue = cluster.meta.catalogue();
    match next_growth_step(&catalogue, &cluster.observed(), &disks, &cluster.policy)? {
        // The meta leader computes the placement before it proposes a plan.
        Action::Propose(Command::PlanRebalance { now_ms }) => Some(Command::Plan {
            kind: PlanKind::Rebalance,
            wanted: catalogue.proposed_placement_input().place(),
            now_ms,
        }),
        Action::Propose(command) => Some(command),
        other => panic!("{other:?}"),
    }
}

fn begin(cluster: &mut Cluster) -> Regrouping {
    let command = next(cluster).unwrap();
    assert_eq!(cluster.meta.apply(&command), Answer::Done);
    cluster.meta.catalogue().regroupings().next().unwrap().clone()
}

/// Lets the driver do all that it wants. Returns the numbers of parents and children of each split and merge.
fn settle(cluster: &mut Cluster) -> Vec<(usize, usize)> {
    let mut finished = Vec::new();
    loop {
        cluster.run_until(|catalogue| catalogue.moves.is_empty());
        if let Some(one) = cluster.meta.catalogue().regroupings().next() {
            finished.push((one.parents.len(), one.children.len()));
            grow(&mut cluster.meta, GrowthCommand::Finish(one.attempt()));
            cluster.elect_children();
        } else if let Some(command) = next(cluster) {
            let answer = cluster.meta.apply(&command);
            assert!(!matches!(answer, Answer::Refused(_)), "{command:?}: {answer:?}");
        } else {
            return finished;
        }
    }
}

fn remove(cluster: &mut Cluster, member: MemberId) {
    let then_remove = true;
    cluster.meta.apply(&Command::Drain { member, then_remove });
    cluster.run_until(|catalogue| catalogue.current_members().all(|other| other != member));
}

fn replica_counts(catalogue: &Catalogue) -> Vec<usize> {
    let mut counts = Vec::from_iter(catalogue.current_members().map(|member| catalogue.replicas_on(member)));
    counts.sort_unstable();
    counts
}

#[test]
fn three_members_grow_to_five_with_one_split_and_return_to_one_partition_when_they_are_calm() {
    let mut cluster = automatic(1);
    let mut seen = BTreeSet::from_iter(cluster.meta.catalogue().partitions.into_keys());
    for _ in 0..2 {
        let first_new = cluster.meta.catalogue().members.len() as u64 + 1;
        let added = [cluster.add_member(first_new), cluster.add_member(first_new + 1)];
        cluster.policy.has_been_calm = false;
        assert_eq!(settle(&mut cluster), [(1, 8)]);
        // Two zones have two members each, and the third zone has one.
        assert_eq!(replica_counts(&cluster.meta.catalogue()), [4, 4, 4, 4, 8]);
        let children = cluster.meta.catalogue().partitions.into_keys();
        assert!(children.into_iter().all(|child| seen.insert(child)));

        added.into_iter().for_each(|member| remove(&mut cluster, member));
        assert_eq!(settle(&mut cluster), []);
        cluster.policy.has_been_calm = true;
        assert_eq!(settle(&mut cluster), [(8, 1)]);
        let catalogue = cluster.meta.catalogue();
        assert!(seen.iter().all(|earlier| catalogue.layout().has_ended(*earlier)));
        assert!(seen.insert(catalogue.layout().partition_of(0)));
    }
}

#[test]
fn an_automatic_number_falls_only_after_a_removal_or_a_request() {
    let mut cluster = automatic(8);
    cluster.policy.has_been_calm = true;
    assert_eq!(settle(&mut cluster), []);
    grow(&mut cluster.meta, GrowthCommand::SetTarget(PartitionCount::Automatic));
    assert_eq!(settle(&mut cluster), [(8, 1)]);
}

#[test]
fn more_than_sixteen_partitions_are_split_and_merged_in_several_steps() {
    let mut cluster = automatic(1);
    grow(&mut cluster.meta, fixed(32));
    assert_eq!(settle(&mut cluster), [vec![(1, 16)], vec![(1, 2); 16]].concat());
    grow(&mut cluster.meta, fixed(1));
    assert_eq!(settle(&mut cluster), [(16, 1), (16, 1), (2, 1)]);
    assert_eq!(cluster.meta.catalogue().partition_count(), 1);
}

#[test]
fn founding_partitions_are_never_merged() {
    let mut group = Group::founded(3);
    raise_level(&mut group);
    let mut cluster = running(group);
    let answer = grow(&mut cluster.meta, fixed(8));
    assert!(matches!(&answer, Answer::Refused(reason) if reason.contains("founded with 16")));
    grow(&mut cluster.meta, fixed(32));
    settle(&mut cluster);
    grow(&mut cluster.meta, GrowthCommand::SetTarget(PartitionCount::Automatic));
    cluster.policy.has_been_calm = true;
    assert_eq!(settle(&mut cluster), [(2, 1); 16]);
}

#[test]
fn a_joining_member_cancels_a_merge_whose_child_never_returns() {
    let mut cluster = automatic(8);
    grow(&mut cluster.meta, fixed(1));
    let attempt = begin(&mut cluster).attempt();
    assert_eq!(next(&cluster), None);
    let Answer::Joined { member, .. } = cluster.meta.apply(&super::join(4)) else {
        panic!("the join is refused");
    };
    assert_eq!(next(&cluster), Some(Command::Grow(GrowthCommand::AskToCancel(attempt))));
    grow(&mut cluster.meta, GrowthCommand::Drop { attempt, now_ms: 1 });
    assert_eq!(next(&cluster), None);

    cluster.meta.apply(&Command::ActivateMember { member });
    assert!(begin(&mut cluster).attempt() > attempt);
    grow(&mut cluster.meta, GrowthCommand::Finish(attempt));
    assert_eq!(cluster.meta.catalogue().partitions.len(), 8);
}

#[test]
fn a_higher_target_cancels_a_merge_and_nothing_else_begins_beside_one() {
    let mut cluster = automatic(8);
    grow(&mut cluster.meta, fixed(2));
    let merge = begin(&mut cluster);
    let catalogue = cluster.meta.catalogue();
    let first_parent: PartitionId = catalogue.layout().all()[4];
    let second = GrowthCommand::Begin {
        first_parent,
        generation: 2,
        leader: MemberId(1),
    };
    assert!(matches!(grow(&mut cluster.meta, second), Answer::Refused(_)));
    grow(&mut cluster.meta, fixed(4));
    let cancel = GrowthCommand::AskToCancel(merge.attempt());
    assert_eq!(next(&cluster), Some(Command::Grow(cancel)));
}

#[test]
fn a_merge_needs_room_for_twice_its_child() {
    let group = automatic(8).meta;
    let check = |count, available_gib: u64| {
        check_room_for_count(&group.catalogue(), &disks(&group, 8 * GIB, available_gib * GIB), count)
    };
    assert!(check(1, 15).unwrap_err().contains("no room for a merge"));
    assert_eq!([check(1, 17), check(4, 5)], [Ok(()), Ok(())]);
}

#[test]
fn a_split_below_level_4_stores_no_row_that_an_earlier_release_does_not_know() {
    let mut cluster = running(Group::founded(3));
    grow(&mut cluster.meta, GrowthCommand::SetCount(PartitionCount::Fixed(32)));
    assert_eq!(begin(&mut cluster).children.len(), 2);
    assert!(cluster.meta.store.0.contains_key(b"y".as_slice()));
    assert!(!cluster.meta.store.0.contains_key(b"Y".as_slice()));
}

#[test]
fn the_meta_leader_follows_the_only_partition_to_a_member_that_has_a_copy() {
    let mut cluster = automatic(1);
    grow(&mut cluster.meta, fixed(1));
    cluster.meta.apply(&Command::GatherLeaders(true));
    cluster.policy.balance_leaders = true;
    for number in 4..=9 {
        cluster.add_member(number);
    }
    assert!(cluster.meta.catalogue().are_leaders_gathered());
    let catalogue = cluster.meta.catalogue();
    let spare = catalogue
        .members
        .values()
        .find(|member| catalogue.replicas_on(member.id) == 0);
    let spare = spare.unwrap().meta_replica;
    cluster.run_until(|catalogue| catalogue.members.values().filter(|member| member.meta_voter).count() > 3);
    assert!(cluster.group.voters.contains(&spare));
    cluster.group.replica = spare;
    for _ in 0..5 {
        cluster.pass();
    }
    assert_eq!(cluster.steps(), []);
    assert_eq!(cluster.leaders.values().next().unwrap().member, cluster.group.member);
}
