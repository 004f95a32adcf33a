//! Read replicas join, are filled and are removed, and no rule takes one for a voter.

use super::cluster::{Cluster, Step};
use super::{Group, join};
use crate::ids::MemberId;
use crate::meta::driver::Action;
use crate::meta::{Answer, Command, MemberState, ReplicaRole, ReplicationFactor, Scale};

fn join_to_read(number: u64) -> Command {
    Command::JoinAsReadReplica {
        disk_id: format!("disk-{number}"),
        peer_address: format!("m{number}:7600"),
        client_address: format!("m{number}:7700"),
        zone: "far".to_owned(),
        name: String::new(),
        version: "1".to_owned(),
    }
}

/// A cluster with an automatic factor. Its read replicas have the numbers that follow those of the voting members.
fn cluster(voting: u64, read_replicas: u64) -> Cluster {
    let mut group = Group::founded(voting);
    let is_factor_automatic = true;
    group.apply(&Command::InitializeScale(Scale { is_factor_automatic }));
    let mut cluster = Cluster::new(group, voting + 1..=voting);
    for number in voting + 1..=voting + read_replicas {
        assert!(matches!(
            cluster.meta.apply(&join_to_read(number)),
            Answer::Joined { .. }
        ));
    }
    cluster
}

fn settled(voting: u64, read_replicas: u64) -> Cluster {
    let mut cluster = cluster(voting, read_replicas);
    cluster.run_until(|catalogue| catalogue.read_replicas().all(|member| member.is_serving()));
    cluster.settle();
    cluster
}

fn assert_no_read_replica_votes(cluster: &Cluster) {
    let catalogue = cluster.meta.catalogue();
    for member in catalogue.read_replicas() {
        assert!(!cluster.group.voters.contains(&member.meta_replica));
        for partition in catalogue.partitions.values() {
            let replica = catalogue.replica_on(partition.id, member.id).unwrap();
            assert_eq!(partition.replicas[&replica].role, ReplicaRole::Reader);
            assert!(cluster.leaders[&partition.id].learners.contains(&replica));
        }
    }
}

fn drain(member: u64, then_remove: bool) -> Command {
    let member = MemberId(member);
    Command::Drain { member, then_remove }
}

#[test]
fn a_read_replica_is_filled_two_partitions_at_a_time_and_is_active_only_then() {
    let mut cluster = cluster(3, 1);
    while cluster.meta.catalogue().members[&MemberId(4)].state == MemberState::Joining {
        assert_ne!(cluster.steps(), [] as [Step; 0], "nothing is done for the read replica");
        cluster.pass();
        let learners = cluster
            .leaders
            .values()
            .flat_map(|view| view.learners.iter().map(move |id| (view, *id)));
        assert!(learners.filter(|(view, id)| !view.is_in_sync(*id)).count() <= 2);
        cluster.tick();
        cluster.tick();
    }
    assert_no_read_replica_votes(&cluster);
    assert!(cluster.meta.catalogue().is_balanced());
}

#[test]
fn a_read_replica_that_is_silent_delays_no_other() {
    let mut cluster = cluster(3, 2);
    cluster.down.insert(MemberId(4));
    cluster.run_until(|catalogue| catalogue.members[&MemberId(5)].is_serving());
    assert_eq!(
        cluster.meta.catalogue().members[&MemberId(4)].state,
        MemberState::Joining
    );
}

#[test]
fn read_replicas_count_neither_as_copies_nor_as_voters_of_the_meta_group() {
    let mut single = settled(1, 8);
    assert_eq!(single.meta.catalogue().replication_factor(), 1);
    assert_no_read_replica_votes(&single);
    let replication_factor = ReplicationFactor::Fixed(3);
    let scaled = single.meta.apply(&Command::SetScale { replication_factor });
    assert!(matches!(scaled, Answer::Refused(_)));
    assert!(matches!(single.meta.apply(&drain(1, true)), Answer::Refused(_)));
    assert_eq!(settled(5, 4).group.voters.len(), 3);
}

#[test]
fn the_copies_of_a_failed_member_do_not_go_to_a_read_replica() {
    let mut cluster = settled(3, 1);
    cluster.policy.replacement_after_ms = Some(0);
    cluster.crash(MemberId(3));
    cluster.settle();
    assert!(!cluster.meta.catalogue().members[&MemberId(3)].gone);
    cluster.meta.add_member(5);
    cluster.run_until(|catalogue| catalogue.replicas_on(MemberId(3)) == 0);
    assert_eq!(cluster.meta.catalogue().replicas_on(MemberId(5)), 16);
    assert_no_read_replica_votes(&cluster);
}

#[test]
fn a_failed_read_replica_is_not_replaced_and_keeps_no_cluster_from_shrinking() {
    let mut cluster = settled(3, 2);
    cluster.policy.replacement_after_ms = Some(0);
    cluster.crash(MemberId(4));
    assert_eq!(cluster.meta.apply(&drain(3, true)), Answer::Done);
    cluster.run_until(|catalogue| catalogue.members[&MemberId(3)].state == MemberState::Removed);
    assert_eq!(cluster.group.voters.len(), 2);
    assert!(!cluster.meta.catalogue().members[&MemberId(4)].gone);
    assert_no_read_replica_votes(&cluster);
}

#[test]
fn a_read_replica_is_removed_at_once_and_its_learners_follow() {
    let mut cluster = settled(3, 1);
    assert!(matches!(cluster.meta.apply(&drain(4, false)), Answer::Refused(_)));
    let member = MemberId(4);
    for _ in 0..2 {
        assert_eq!(cluster.meta.apply(&Command::AskRemoval { member }), Answer::Done);
    }
    let catalogue = cluster.meta.catalogue();
    assert_eq!(catalogue.members[&member].state, MemberState::Removed);
    assert_eq!(catalogue.replicas_on(member), 0);
    cluster.settle();
    assert!(
        cluster
            .leaders
            .values()
            .chain([&cluster.group])
            .all(|view| view.learners.is_empty())
    );
}

#[test]
fn a_read_replica_whose_disk_was_lost_is_removed_when_another_has_its_address() {
    let mut cluster = settled(3, 1);
    let member = MemberId(4);
    cluster.crash(member);
    let mut successor = join_to_read(4);
    if let Command::JoinAsReadReplica { disk_id, .. } = &mut successor {
        "another".clone_into(disk_id);
    }
    cluster.meta.apply(&successor);
    assert!(
        cluster
            .steps()
            .contains(&Step::Of(Action::Propose(Command::AskRemoval { member })))
    );
}

#[test]
fn a_disk_keeps_its_purpose_and_there_are_at_most_sixteen_read_replicas() {
    let mut cluster = cluster(3, 16);
    let before = cluster.meta.catalogue();
    assert!(matches!(cluster.meta.apply(&join_to_read(4)), Answer::Joined { .. }));
    for refused in [join(4), join_to_read(3), join_to_read(20)] {
        assert!(
            matches!(cluster.meta.apply(&refused), Answer::Refused(_)),
            "{refused:?}"
        );
    }
    assert_eq!(cluster.meta.catalogue(), before);
}
