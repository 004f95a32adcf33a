//! The replication factor changes on request, and an automatic one follows the members.

use super::Group;
use super::cluster::Cluster;
use crate::ids::{MemberId, PartitionId};
use crate::meta::driver::{Action, Backlog, next_step};
use crate::meta::{
    Answer, Catalogue, Command, Evidence, Health, MemberState, MoveStep, PlanKind, ReplicaRole, ReplicationFactor,
    Scale,
};

const AUTOMATIC: Command = Command::InitializeScale(Scale {
    is_factor_automatic: true,
});

fn fixed(factor: u32) -> Command {
    Command::SetScale {
        replication_factor: ReplicationFactor::Fixed(factor),
    }
}

fn drain(member: u64) -> Command {
    Command::Drain {
        member: MemberId(member),
        then_remove: true,
    }
}

fn set_health(member: u64, health: Health) -> Command {
    Command::SetHealth {
        member: MemberId(member),
        health,
        now_ms: 1,
    }
}

fn refusal(answer: Answer) -> String {
    match answer {
        Answer::Refused(reason) => reason,
        other => panic!("it was answered {other:?}"),
    }
}

fn has_copies(catalogue: &Catalogue, copies: usize) -> bool {
    let mut partitions = catalogue.partitions.values();
    partitions.all(|partition| {
        partition.replicas.len() == copies && partition.replicas.values().all(|row| row.role == ReplicaRole::Voter)
    })
}

#[expect(clippy::reversed_empty_ranges, reason = "no member is added")]
fn cluster_of(members: u64, scale: &Command) -> Cluster {
    let mut group = Group::founded(members);
    assert_eq!(group.apply(scale), Answer::Done);
    Cluster::new(group, 1..=0)
}

#[test]
fn an_automatic_factor_follows_the_members_from_one_to_four_and_back() {
    let mut cluster = cluster_of(1, &AUTOMATIC);
    for (member, copies) in [(2, 2), (3, 3), (4, 3)] {
        cluster.meta.add_member(member);
        cluster.run_until(|catalogue| has_copies(catalogue, copies));
        assert_eq!(cluster.meta.catalogue().replication_factor() as usize, copies);
    }
    for (member, copies) in [(4, 3), (1, 2), (3, 1)] {
        assert_eq!(cluster.meta.apply(&drain(member)), Answer::Done);
        cluster.run_until(|catalogue| catalogue.members[&MemberId(member)].state == MemberState::Removed);
        assert!(has_copies(&cluster.meta.catalogue(), copies));
    }
    assert!(refusal(cluster.meta.apply(&drain(2))).ends_with("add a member first"));
}

#[test]
fn a_cancelled_drain_brings_the_copies_back() {
    let mut cluster = cluster_of(3, &AUTOMATIC);
    cluster.meta.apply(&drain(3));
    cluster.run_until(|catalogue| catalogue.replicas_on(MemberId(3)) < 10);
    cluster.meta.apply(&Command::CancelDrain { member: MemberId(3) });
    cluster.run_until(|catalogue| catalogue.moves.is_empty() && has_copies(catalogue, 3));
}

#[test]
fn a_cluster_without_a_scale_keeps_its_factor_and_plans_nothing_by_itself() {
    let mut group = Group::founded(1);
    group.add_member(2);
    group.add_member(3);
    let catalogue = group.catalogue();
    assert_eq!(catalogue.replication_factor(), 1);
    assert!(!catalogue.has_copies_to_plan());
    group.apply(&Command::SetScale {
        replication_factor: ReplicationFactor::Automatic,
    });
    assert_eq!(group.catalogue().replication_factor(), 3);
}

#[test]
fn a_fixed_factor_goes_up_and_down_on_request_and_a_repeated_founding_does_not_undo_it() {
    let mut cluster = cluster_of(5, &AUTOMATIC);
    for factor in [5, 1, 2] {
        assert_eq!(cluster.meta.apply(&fixed(factor)), Answer::Done);
        cluster.meta.apply(&AUTOMATIC);
        cluster.run_until(|catalogue| catalogue.is_balanced() && has_copies(catalogue, factor as usize));
    }
}

#[test]
fn a_fixed_factor_does_not_follow_a_scale_in_and_the_refusal_says_to_lower_it() {
    let mut cluster = cluster_of(3, &fixed(3));
    let reason = refusal(cluster.meta.apply(&drain(3)));
    assert!(reason.ends_with("kotoba scale --replication-factor 2"), "{reason}");
    cluster.meta.apply(&fixed(2));
    assert_eq!(cluster.meta.apply(&drain(3)), Answer::Done);
    cluster.run_until(|catalogue| catalogue.members[&MemberId(3)].state == MemberState::Removed);
    cluster.run_until(|catalogue| has_copies(catalogue, 2));
}

#[test]
fn impossible_factors_are_refused() {
    let mut group = Group::founded(4);
    group.apply(&set_health(4, Health::Suspected));
    assert!(refusal(group.apply(&fixed(0))).contains("1 to 7"));
    assert!(refusal(group.apply(&fixed(8))).contains("1 to 7"));
    assert!(refusal(group.apply(&fixed(4))).contains("the cluster has 3: add members first"));
    assert_eq!(group.catalogue().scale, None);
}

#[test]
fn neither_a_failure_nor_a_diverged_replica_ever_lowers_the_factor() {
    let mut group = Group::founded(3);
    group.apply(&AUTOMATIC);
    group.apply(&set_health(3, Health::Failed));
    assert!(refusal(group.apply(&fixed(2))).contains("member 3 has failed"));
    refusal(group.apply(&Command::CountAsGone { member: MemberId(3) }));
    refusal(group.apply(&drain(3)));
    refusal(group.apply(&drain(2)));
    group.apply(&set_health(3, Health::Alive));
    group.apply(&diverged(&group.catalogue(), 1));
    assert!(refusal(group.apply(&fixed(2))).contains("has diverged"));
    refusal(group.apply(&drain(2)));
    assert_eq!(group.catalogue().replication_factor(), 3);
}

fn diverged(catalogue: &Catalogue, member: u64) -> Command {
    Command::ReportDiverged {
        partition: PartitionId(0),
        replica: catalogue.replica_on(PartitionId(0), MemberId(member)).unwrap(),
        evidence: Evidence::Scrub,
        now_ms: 1,
    }
}

#[test]
fn no_copy_is_dropped_while_one_that_stays_has_diverged() {
    let mut cluster = cluster_of(3, &AUTOMATIC);
    cluster.meta.apply(&drain(3));
    cluster.meta.apply(&diverged(&cluster.meta.catalogue(), 1));
    cluster.run_until(|catalogue| catalogue.replicas_on(MemberId(3)) == 1);
    (0..20).for_each(|_| cluster.pass());
    assert!(
        cluster
            .meta
            .catalogue()
            .replica_on(PartitionId(0), MemberId(3))
            .is_some()
    );
}

#[test]
fn a_logged_placement_gives_the_same_moves_unless_the_members_or_the_factor_have_changed() {
    let grown = || {
        let mut group = Group::founded(3);
        group.add_member(4);
        group
    };
    let plan = Command::Plan {
        kind: PlanKind::Rebalance,
        wanted: grown().catalogue().placement_input().place(),
        now_ms: 1,
    };
    assert_eq!(
        grown().apply(&plan),
        grown().apply(&Command::PlanRebalance { now_ms: 1 })
    );
    for change in [fixed(4), drain(2)] {
        let mut group = grown();
        assert_eq!(group.apply(&change), Answer::Done);
        assert!(refusal(group.apply(&plan)).contains("try again"));
    }
}

#[test]
fn a_learner_that_is_few_entries_but_many_bytes_behind_gets_no_vote() {
    let mut cluster = Cluster::new(Group::founded(3), 4..=4);
    let is_learning = |row: &&crate::meta::Move| row.step == MoveStep::Learning;
    cluster.run_until(|catalogue| catalogue.moves.values().any(|row| is_learning(&row)));
    let catalogue = cluster.meta.catalogue();
    let row = catalogue.moves.values().find(is_learning).unwrap();
    let learner = row.replica.unwrap();
    let view = cluster.view(row.partition);
    view.learners.insert(learner);
    view.matched.insert(learner, view.last_log_index - 300);
    view.silent_ms.insert(learner, 10);
    for (lag_bytes, unapplied_bytes, waits) in [
        (u64::MAX, 0, true),
        (30 << 20, 0, true),
        (0, 500 << 20, true),
        (1 << 20, 1 << 20, false),
    ] {
        let backlog = Backlog {
            lag_bytes,
            unapplied_bytes,
        };
        cluster.view(row.partition).backlogs.insert(learner, backlog);
        let actions = next_step(&catalogue, &cluster.observed());
        let is_waiting = |action: &Action| matches!(action, Action::Wait { id, .. } if *id == row.id);
        assert_eq!(actions.iter().any(is_waiting), waits, "{backlog:?}");
    }
}
