//! The meta group's own membership.

use std::collections::BTreeSet;

use super::{Group, join};
use crate::ids::{MemberId, ReplicaId};
use crate::meta::driver::{LeaderView, MetaAction, next_meta_step};
use crate::meta::{Command, Health};

fn meta_view(voters: &[u64], learners: &[u64]) -> LeaderView {
    let ids = |ids: &[u64]| ids.iter().map(|id| ReplicaId(*id)).collect::<BTreeSet<_>>();
    let everyone = voters.iter().chain(learners);
    LeaderView {
        member: MemberId(1),
        replica: ReplicaId(1),
        term: 1,
        led_ms: 60_000,
        voters: ids(voters),
        learners: ids(learners),
        joint: false,
        last_log_index: 100,
        backlogs: Default::default(),
        membership_log_id: "0".to_owned(),
        matched: everyone.clone().map(|id| (ReplicaId(*id), 100)).collect(),
        silent_ms: everyone.map(|id| (ReplicaId(*id), 10)).collect(),
    }
}

#[test]
fn a_member_that_joins_learns_the_catalogue_before_it_is_active() {
    let mut group = Group::founded(3);
    group.apply(&join(4));
    let catalogue = group.catalogue();
    let member = MemberId(4);
    let replica = catalogue.members[&member].meta_replica;
    let learn = next_meta_step(&catalogue, &meta_view(&[1, 2, 3], &[]));
    assert_eq!(learn, Some(MetaAction::AddLearner { replica, member }));
    let activate = next_meta_step(&catalogue, &meta_view(&[1, 2, 3], &[replica.0]));
    assert_eq!(activate, Some(MetaAction::Propose(Command::ActivateMember { member })));
}

#[test]
fn a_vote_and_the_copies_leave_a_host_that_two_members_share() {
    let mut group = Group::founded(3);
    let fourth = group.add_member(4);
    for (member, host) in [(1, "a"), (2, "b"), (3, "a"), (fourth.0, "c")] {
        group.apply(&Command::SetLocation {
            member: MemberId(member),
            zone: String::new(),
            host: host.to_owned(),
        });
    }
    let catalogue = group.catalogue();
    let replica = catalogue.members[&fourth].meta_replica;
    let exchange = MetaAction::ReplaceVoters {
        voters: BTreeSet::from([ReplicaId(1), ReplicaId(2), replica]),
        expected_membership_log_id: "0".to_owned(),
    };
    assert_eq!(
        next_meta_step(&catalogue, &meta_view(&[1, 2, 3], &[replica.0])),
        Some(exchange)
    );
    let wanted = catalogue.placement_input().place().placement;
    let sharing = BTreeSet::from([MemberId(1), MemberId(3)]);
    assert!(wanted.0.values().all(|members| !members.is_superset(&sharing)));
}

#[test]
fn a_failed_meta_voter_is_exchanged_for_one_that_is_well() {
    let mut group = Group::founded(3);
    let member = group.add_member(4);
    let replica = group.catalogue().members[&member].meta_replica;
    let view = meta_view(&[1, 2, 3], &[replica.0]);
    assert_eq!(next_meta_step(&group.catalogue(), &view), None);
    group.apply(&Command::SetHealth {
        member: MemberId(2),
        health: Health::Failed,
        now_ms: 5,
    });
    let Some(MetaAction::ReplaceVoters { voters, .. }) = next_meta_step(&group.catalogue(), &view) else {
        panic!("nothing is done");
    };
    assert_eq!(voters, BTreeSet::from([ReplicaId(1), ReplicaId(3), replica]));
}

#[test]
fn an_exchange_of_meta_voters_that_was_left_half_done_is_finished() {
    let mut group = Group::founded(3);
    let member = group.add_member(4);
    let replica = group.catalogue().members[&member].meta_replica;
    let mut view = meta_view(&[1, 2, 3, replica.0], &[]);
    view.joint = true;
    view.silent_ms.insert(ReplicaId(2), 60_000);
    let finish = next_meta_step(&group.catalogue(), &view);
    let voters = BTreeSet::from([ReplicaId(1), ReplicaId(3), replica]);
    let expected_membership_log_id = view.membership_log_id;
    assert_eq!(
        finish,
        Some(MetaAction::ReplaceVoters {
            voters,
            expected_membership_log_id
        })
    );
}

#[test]
fn a_meta_learner_that_is_being_added_is_waited_for() {
    let group = Group::founded(3);
    let mut view = meta_view(&[1, 2, 3], &[99]);
    view.joint = true;
    assert_eq!(next_meta_step(&group.catalogue(), &view), None);
}

#[test]
fn a_suspected_meta_voter_is_left_alone() {
    let mut group = Group::founded(3);
    let member = group.add_member(4);
    let replica = group.catalogue().members[&member].meta_replica;
    group.apply(&Command::SetHealth {
        member: MemberId(2),
        health: Health::Suspected,
        now_ms: 5,
    });
    assert_eq!(
        next_meta_step(&group.catalogue(), &meta_view(&[1, 2, 3], &[replica.0])),
        None
    );
}

/// Gives the voters that the driver asks for next.
fn next_voters(group: &Group, view: &LeaderView) -> Option<BTreeSet<ReplicaId>> {
    match next_meta_step(&group.catalogue(), view)? {
        MetaAction::ReplaceVoters { voters, .. } => Some(voters),
        other => panic!("{other:?} is no change of voters"),
    }
}

fn replicas(ids: &[u64]) -> BTreeSet<ReplicaId> {
    ids.iter().map(|id| ReplicaId(*id)).collect()
}

/// Founds a cluster in the zones a, b, c, a, b, c and so on, in which the given members vote.
fn with_voters(members: u64, voters: &[u64]) -> (Group, LeaderView) {
    let mut group = Group::founded(members);
    for number in 1..=members {
        group.apply(&Command::SetMetaVoter {
            member: MemberId(number),
            voter: voters.contains(&number),
        });
    }
    let learners: Vec<u64> = (1..=members).filter(|number| !voters.contains(number)).collect();
    (group, meta_view(voters, &learners))
}

#[test]
fn a_vote_returns_to_a_zone_that_has_none_and_the_leader_keeps_its_own() {
    let (group, mut view) = with_voters(4, &[1, 2, 4]);
    assert_eq!(next_voters(&group, &view), Some(replicas(&[1, 2, 3])));
    view.replica = ReplicaId(4);
    assert_eq!(next_voters(&group, &view), Some(replicas(&[2, 3, 4])));
}

#[test]
fn five_meta_voters_are_spread_until_no_zone_has_a_majority() {
    let (group, view) = with_voters(9, &[1, 2, 3, 4, 7]);
    assert_eq!(next_voters(&group, &view), Some(replicas(&[1, 2, 3, 5, 7])));
    let (group, view) = with_voters(9, &[1, 2, 3, 5, 7]);
    assert_eq!(next_voters(&group, &view), None);
}

#[test]
fn meta_voters_are_spread_only_while_they_and_the_new_voter_are_well_and_in_sync() {
    for member in [2, 3, 4] {
        let (mut group, view) = with_voters(4, &[1, 2, 4]);
        let mut silent = view.clone();
        silent.silent_ms.insert(ReplicaId(member), 60_000);
        assert_eq!(next_voters(&group, &silent), None, "member {member} is silent");
        group.apply(&Command::SetHealth {
            member: MemberId(member),
            health: Health::Suspected,
            now_ms: 5,
        });
        assert_eq!(next_voters(&group, &view), None, "member {member} is suspected");
    }
}

#[test]
fn a_half_done_exchange_that_spreads_the_meta_voters_drops_a_voter_of_the_crowded_zone() {
    let (group, _) = with_voters(4, &[1, 2, 4]);
    let mut view = meta_view(&[1, 2, 3, 4], &[]);
    view.joint = true;
    assert_eq!(next_voters(&group, &view), Some(replicas(&[1, 2, 3])));
}
