//! The cluster's status: the catalogue beside what the meta leader observes.
//!
//! The leader answers behind a read barrier; where none can be reached, the local copy is given and says so.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kotoba_cluster::catalogue::driver::Observation;
use kotoba_cluster::catalogue::planner::Planner;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{
    self, ClusterStats, GetStatusResponse, LeaderStatusRequest, MemberHealth, MemberStatus, MoveStatus,
    PartitionStatus, ReadReplicaStatus, RebalanceStatus, ReplicaStatus, ReplicationHealth, ScaleStatus,
};
use kotoba_state::ids::{MemberId, PartitionId, ReplicaId};
use kotoba_state::meta::driver::{
    LeaderView, Observed, is_drained, partitions_in_sync, why_member_waits, why_not_begin,
};
use kotoba_state::meta::{
    Catalogue, Health, LEVEL_OF_SCALING, Member, MemberState, Move, MoveStep, Partition, ReplicaRole,
};

use crate::member::runtime::MemberRuntime;

/// The status, from the meta leader where it can be reached.
pub async fn gather(running: &Arc<MemberRuntime>) -> GetStatusResponse {
    let mut status = match running.leader_status().await {
        Some(status) => status,
        None => match ask_leader(running).await {
            Some(status) => status,
            None => from_local(running),
        },
    };
    status.member_id = running.me.0;
    status
}

async fn ask_leader(running: &MemberRuntime) -> Option<GetStatusResponse> {
    let leader = running.meta_client.leader().filter(|leader| *leader != running.me)?;
    let request = LeaderStatusRequest {
        envelope: running.peers.envelope(leader),
    };
    let ask = |mut client: PeerServiceClient<CallChannel>| async move { client.leader_status(request).await };
    running.peers.call(leader, ask).await.ok()
}

/// What the leader of the meta group knows.
pub fn from_leader(running: &MemberRuntime, observation: &Observation) -> GetStatusResponse {
    let (meta, catalogue) = (observation.meta_view(), running.catalogue.get());
    // A split or a merge may have ended since the members were asked.
    let observation = &observation.of_partitions_in(&catalogue);
    let leaders = leaders_of(observation, &catalogue);
    let mut status = GetStatusResponse {
        linearizable: true,
        upgrade: Some(super::upgrade::status(&catalogue, observation)),
        growth: super::growth::status(running, &catalogue, Some(observation)),
        meta_membership_log_id: observation.meta.membership_log_id.clone(),
        ..build(running, &catalogue, &observation.partitions, Some(&meta), &leaders)
    };
    let read_replicas = status.read_replicas.iter_mut().flat_map(|replica| &mut replica.member);
    for member in status.members.iter_mut().chain(read_replicas) {
        if let Some(answer) = observation.members.get(&MemberId(member.id)) {
            member.disk_available_bytes = answer.disk_available_bytes;
            member.disk_full = answer.disk_full;
            member.data_bytes = answer.data_bytes;
            member.impairment.clone_from(&answer.impairment);
        }
    }
    status
}

/// What this member knows by itself: the places from its catalogue, leaders where it has a replica.
fn from_local(running: &MemberRuntime) -> GetStatusResponse {
    let mut leaders = BTreeMap::new();
    for (id, local) in running.partitions.all() {
        leaders.extend(local.group.leadership().leader.map(|(_, member)| (id, member)));
    }
    let mut status = build(running, &running.catalogue.get(), &Observed::new(), None, &leaders);
    let capacity = running.space.reading();
    for member in status.members.iter_mut().filter(|member| member.id == running.me.0) {
        member.disk_available_bytes = capacity.available_bytes;
        member.disk_full = capacity.is_short();
    }
    status
}

fn leaders_of(observation: &Observation, catalogue: &Catalogue) -> BTreeMap<PartitionId, MemberId> {
    let leader = |(id, view): (&PartitionId, &Option<LeaderView>)| {
        let view = view.as_ref()?;
        has_majority(view, catalogue.partitions.get(id)?, catalogue).then_some((*id, view.member))
    };
    observation.partitions.iter().filter_map(leader).collect()
}

/// A leader keeps its role when it loses its majority, but it serves nothing then. A voter that only lags still counts.
fn has_majority(view: &LeaderView, partition: &Partition, catalogue: &Catalogue) -> bool {
    let is_down = |voter: &&ReplicaId| {
        let replica = partition.replicas.get(voter);
        let member = replica.and_then(|replica| catalogue.members.get(&replica.member));
        !view.is_in_sync(**voter) && member.is_some_and(|member| member.health != Health::Alive)
    };
    // During a joint change, the view does not tell the two sets of voters apart.
    let down = view.voters.iter().filter(is_down).count();
    view.joint || 2 * down < view.voters.len()
}

fn build(
    running: &MemberRuntime,
    catalogue: &Catalogue,
    observed: &Observed,
    meta: Option<&LeaderView>,
    leaders: &BTreeMap<PartitionId, MemberId>,
) -> GetStatusResponse {
    let partitions: Vec<_> = catalogue
        .partitions
        .values()
        .map(|partition| partition_status(partition, catalogue, observed, leaders))
        .collect();
    let (read_replicas, voting): (Vec<_>, Vec<_>) =
        catalogue.members.values().partition(|member| member.is_read_replica);
    let member_status = |member: &Member| member_status(member, catalogue, observed, meta, leaders);
    let read_replica_status = |member: &Member| ReadReplicaStatus {
        member: Some(member_status(member)),
        partitions_in_sync: count(partitions_in_sync(catalogue, observed, member.id)),
    };
    GetStatusResponse {
        cluster_id: running.cluster_id.clone(),
        member_id: running.me.0,
        leader_member_id: running.meta_client.leader().map_or(0, |leader| leader.0),
        membership: Some(stats(catalogue)),
        replication: Some(replication(catalogue, observed, &partitions)),
        members: voting.into_iter().map(member_status).collect(),
        read_replicas: read_replicas.into_iter().map(read_replica_status).collect(),
        regions: super::regions::status(catalogue, observed, meta, leaders),
        partitions,
        moves: catalogue
            .moves
            .values()
            .map(|row| move_status(row, catalogue, observed))
            .collect(),
        rebalance: Some(rebalance(catalogue, &running.catalogue.planner, observed)),
        linearizable: false,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        meta_membership_log_id: String::new(),
        upgrade: None,
        security: Some(super::security::status(&catalogue.access, running.anonymous)),
        restore: super::restore::status(catalogue),
        changes: super::change_status::changes(catalogue, running.clock.now_ms()),
        follow: super::change_status::follow(catalogue, *running.applied.borrow(), running.clock.now_ms()),
        growth: super::growth::status(running, catalogue, None),
        scale: (catalogue.level >= LEVEL_OF_SCALING).then(|| ScaleStatus {
            is_replication_factor_automatic: catalogue.is_factor_automatic(),
        }),
    }
}

fn member_status(
    member: &Member,
    catalogue: &Catalogue,
    observed: &Observed,
    meta: Option<&LeaderView>,
    leaders: &BTreeMap<PartitionId, MemberId>,
) -> MemberStatus {
    let waiting_for = why_member_waits(catalogue, observed, meta, member);
    let announced = catalogue.addresses.get(&member.id);
    MemberStatus {
        id: member.id.0,
        peer_address: member.peer_address.clone(),
        client_address: member.client_address.clone(),
        bolt_address: announced.and_then(|row| row.current.bolt.clone()).unwrap_or_default(),
        zone: member.zone.clone(),
        host: catalogue.hosts.get(&member.id).cloned().unwrap_or_default(),
        disk_id: member.disk_id.clone(),
        state: member_state(member.state).into(),
        health: health_of(member.health).into(),
        meta_voter: member.meta_voter,
        replicas: count(catalogue.replicas_on(member.id)),
        leaders: count(leaders.values().filter(|leader| **leader == member.id).count()),
        version: member.version.clone(),
        name: member.name.clone(),
        drained: is_drained(catalogue, observed, meta, member),
        waiting_for: waiting_for.unwrap_or_default(),
        gone: member.gone,
        // Only the member itself knows.
        disk_available_bytes: 0,
        disk_full: false,
        data_bytes: 0,
        impairment: String::new(),
    }
}

fn partition_status(
    partition: &Partition,
    catalogue: &Catalogue,
    observed: &Observed,
    leaders: &BTreeMap<PartitionId, MemberId>,
) -> PartitionStatus {
    let view = observed.get(&partition.id).and_then(Option::as_ref);
    let of_voting_members = partition
        .replicas
        .iter()
        .filter(|(_, replica)| replica.role != ReplicaRole::Reader);
    let replicas = of_voting_members.map(|(id, replica)| ReplicaStatus {
        replica_id: id.0,
        member_id: replica.member.0,
        role: role(replica.role).into(),
        diverged: catalogue.diverged.contains_key(id),
        rebuilding: catalogue.diverged.get(id).is_some_and(|row| row.to_rebuild),
        lag_entries: view.and_then(|view| view.lag(*id)),
        out_of_sync: view.is_some_and(|view| !view.is_in_sync(*id)),
    });
    PartitionStatus {
        id: partition.id.0,
        replicas: replicas.collect(),
        leader_member_id: leaders.get(&partition.id).map_or(0, |member| member.0),
        term: view.map_or(0, |view| view.term),
        last_log_index: view.map_or(0, |view| view.last_log_index),
        voters_in_sync: view.map_or(0, |view| count(in_sync(view))),
    }
}

fn in_sync(view: &LeaderView) -> usize {
    view.voters.iter().filter(|voter| view.is_in_sync(**voter)).count()
}

fn move_status(row: &Move, catalogue: &Catalogue, observed: &Observed) -> MoveStatus {
    let view = observed.get(&row.partition).and_then(Option::as_ref);
    let lag = row.replica.and_then(|replica| view?.lag(replica));
    let backlog = row.replica.zip(view).map(|(replica, view)| view.backlog(replica));
    let needs_snapshot = backlog.is_some_and(|backlog| backlog.lag_bytes == u64::MAX);
    let step = match row.step {
        MoveStep::Planned => match why_not_begin(catalogue, row, view) {
            None => "waits for its turn".to_owned(),
            Some(reason) => format!("waits: {reason}"),
        },
        MoveStep::Learning if row.to.is_none() => "dropping the replica".to_owned(),
        MoveStep::Learning => match lag {
            _ if needs_snapshot => "copying a snapshot to the new replica".to_owned(),
            None => "starting the new replica".to_owned(),
            Some(0) => "promoting the new replica".to_owned(),
            Some(entries) => format!("catching up, {entries} entries behind"),
        },
    };
    MoveStatus {
        id: row.id,
        partition: row.partition.0,
        from_member_id: row.from.map_or(0, |member| member.0),
        to_member_id: row.to.map_or(0, |member| member.0),
        step,
        lag_entries: lag.unwrap_or(0),
    }
}

fn rebalance(catalogue: &Catalogue, planner: &Planner, observed: &Observed) -> RebalanceStatus {
    let planned: Vec<&Move> = catalogue
        .moves
        .values()
        .filter(|row| row.step == MoveStep::Planned)
        .collect();
    let waiting = planned.iter().find_map(|row| {
        let view = observed.get(&row.partition).and_then(Option::as_ref);
        why_not_begin(catalogue, row, view)
    });
    RebalanceStatus {
        balanced: planner.is_balanced(catalogue),
        moves_open: count(catalogue.moves.len()),
        moves_planned: count(if catalogue.moves.is_empty() {
            planner.replacements(catalogue).len()
        } else {
            planned.len()
        }),
        moves_finished: catalogue.counters.moves_finished,
        waiting_for: waiting.unwrap_or_default(),
    }
}

fn stats(catalogue: &Catalogue) -> ClusterStats {
    let current: Vec<&Member> = catalogue
        .members
        .values()
        .filter(|member| member.state != MemberState::Removed && !member.is_read_replica)
        .collect();
    let with_health = |health: Health| count(current.iter().filter(|member| member.health == health).count());
    let settings = catalogue.settings.as_ref();
    ClusterStats {
        total_nodes: count(current.len()),
        active_nodes: with_health(Health::Alive),
        suspected_nodes: with_health(Health::Suspected),
        failed_nodes: with_health(Health::Failed),
        replication_factor: settings.map_or(0, |settings| settings.replication_factor),
        partition_count: settings.map_or(0, |settings| settings.partition_count),
    }
}

/// Judged only where the leader observes: a local copy knows of no lag, and must not call that health.
fn replication(catalogue: &Catalogue, observed: &Observed, partitions: &[PartitionStatus]) -> ReplicationHealth {
    let factor = catalogue
        .settings
        .as_ref()
        .map_or(1, |settings| settings.replication_factor as usize);
    let views: Vec<&LeaderView> = observed.values().flatten().collect();
    let under = views.iter().filter(|view| in_sync(view) < factor).count();
    let leaderless = partitions.iter().filter(|partition| partition.leader_member_id == 0);
    let leaderless = BTreeSet::from_iter(leaderless.map(|partition| partition.id));
    let critical = observed.iter().filter_map(|(id, view)| {
        let view = view.as_ref().filter(|_| !leaderless.contains(&id.0))?;
        let majority = view.voters.len() / 2 + 1;
        (view.voters.len() > 1 && in_sync(view) <= majority).then_some(id.0)
    });
    let failed = catalogue.members.values().filter(|member| is_failed(member)).count();
    let lags = views
        .iter()
        .flat_map(|view| view.voters.iter().filter_map(|voter| view.lag(*voter)));
    ReplicationHealth {
        is_healthy: failed == 0 && leaderless.is_empty() && under == 0 && !views.is_empty(),
        failed_nodes_count: count(failed),
        under_replicated_partitions: count(under),
        leaderless_partitions: count(leaderless.len()),
        // Three voters of which two are in sync: one more loss stops the partition. All three in sync: two are needed.
        quorum_critical_partitions: critical.collect(),
        max_lag_entries: lags.max().unwrap_or(0),
    }
}

fn is_failed(member: &Member) -> bool {
    member.health == Health::Failed && member.state != MemberState::Removed && !member.is_read_replica
}

pub fn member_state(state: MemberState) -> v1::MemberState {
    match state {
        MemberState::Joining => v1::MemberState::Joining,
        MemberState::Active => v1::MemberState::Active,
        MemberState::Draining => v1::MemberState::Draining,
        MemberState::Removed => v1::MemberState::Removed,
    }
}

fn health_of(health: Health) -> MemberHealth {
    match health {
        Health::Alive => MemberHealth::Alive,
        Health::Suspected => MemberHealth::Suspected,
        Health::Failed => MemberHealth::Failed,
    }
}

fn role(role: ReplicaRole) -> v1::ReplicaRole {
    match role {
        ReplicaRole::Learner | ReplicaRole::Reader => v1::ReplicaRole::Learner,
        ReplicaRole::Voter => v1::ReplicaRole::Voter,
        ReplicaRole::Retiring => v1::ReplicaRole::Retiring,
    }
}

pub(super) fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
