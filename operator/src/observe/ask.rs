//! Asks the processes for their identities and one member how the database is, and turns the wire's answers into ours.

use std::collections::{BTreeMap, BTreeSet};

use futures::StreamExt;
use kotoba_proto::v1;

use super::{
    Catalogue, Database, HostState, Identity, Member, Membership, Observed, Pod, Policy, Process, ReadReplica,
    Rebalance, Region, RemovedMember, StoredUser, has_issuer_condition,
};
use crate::admin::{Admin, Target};
use crate::crd::{ClientTlsMode, Health, MemberState, RecoveryState, RecoveryStatus, Role, UpgradeSummary};
use crate::names::{ClusterName, PEER_PORT};
use crate::validate::ValidatedCluster;

/// Processes of one cluster that are asked at the same time.
const ASKED_AT_ONCE: usize = 8;
/// Members that are tried for a status. One that is cut off from the majority answers from its own copy; more than
/// a few of those say that there is no majority.
const MAX_STATUS_TRIES: usize = 3;

/// Fills in what the processes and the database say.
pub async fn ask_database(admin: &Admin, cluster: &ValidatedCluster, mut observed: Observed) -> Observed {
    let name = &cluster.name;
    ask_processes(admin, name, &mut observed).await;
    observed.database = match observed.recorded.cluster_id.clone() {
        None => Database::NotAsked,
        Some(cluster_id) => ask_status(admin, name, &observed, &cluster_id).await,
    };
    ask_read_replicas(admin, name, &mut observed).await;
    if cluster.security.access.is_some() || observed.founded_closed().next().is_some() {
        observed.users = ask_users(admin, name, &observed).await;
    }
    if has_issuer_condition(&observed.recorded) {
        observed.issuers.listed = ask_issuers(admin, name, &observed).await;
    }
    observed
}

async fn ask_issuers(
    admin: &Admin,
    name: &ClusterName,
    observed: &Observed,
) -> Option<Result<Vec<v1::ListedIssuer>, String>> {
    let member = target(name, observed, observed.database.catalogue()?.answered_by).ok()?;
    match admin.list_issuers(&member).await {
        Ok(answer) => Some(Ok(answer.issuers)),
        Err(error) => error.lasting_cause().map(|cause| Err(cause.to_owned())),
    }
}

/// A pod that is ready is a member, and one on a lost Kubernetes node would only delay the pass. Neither is asked.
async fn ask_read_replicas(admin: &Admin, name: &ClusterName, observed: &mut Observed) {
    let tls = &observed.secrets.client;
    let asking = observed
        .read_replicas
        .slots
        .iter_mut()
        .map(|(pod_name, slot)| async move {
            let is_reachable = |pod: &&Pod| pod.host.as_ref().is_some_and(|host| host.state == HostState::Ready);
            let pod = slot
                .pod
                .as_ref()
                .filter(|pod| pod.running && !pod.ready)
                .filter(is_reachable);
            let Some(ip) = pod.and_then(|pod| pod.ip.clone()) else {
                return;
            };
            let target = Target {
                namespace: name.namespace.clone(),
                pod: pod_name.clone(),
                ip,
                tls: tls.clone(),
            };
            slot.process = match admin.who_am_i(&target).await {
                Ok(answer) => process(&name.read_replica_address(pod_name, PEER_PORT), answer),
                Err(error) => Process::Silent(error.to_string()),
            };
        });
    futures::future::join_all(asking).await;
}

async fn ask_users(admin: &Admin, name: &ClusterName, observed: &Observed) -> Option<BTreeMap<String, StoredUser>> {
    let catalogue = observed
        .database
        .catalogue()
        .filter(|catalogue| catalogue.linearizable)?;
    catalogue.policy.filter(|policy| policy.members_require_tls)?;
    let users = admin
        .list_users(&target(name, observed, catalogue.answered_by).ok()?)
        .await;
    let stored = |user: v1::User| {
        let (role, source) = (role(user.role()), user.source);
        (user.name, StoredUser { role, source })
    };
    Some(users.ok()?.users.into_iter().map(stored).collect())
}

fn role(role: v1::Role) -> Role {
    match role {
        v1::Role::Unspecified | v1::Role::None => Role::None,
        v1::Role::Reader => Role::Reader,
        v1::Role::Writer => Role::Writer,
        v1::Role::Admin => Role::Admin,
        v1::Role::Backup => Role::Backup,
    }
}

fn policy(security: v1::SecurityStatus) -> Policy {
    Policy {
        anonymous: role(security.anonymous()),
        is_anonymous_set: security.is_anonymous_set,
        members_require_tls: security.members_require_tls,
        client_tls: match security.client_tls() {
            v1::ClientTls::Unspecified | v1::ClientTls::Offered => ClientTlsMode::Offered,
            v1::ClientTls::Required => ClientTlsMode::Required,
            v1::ClientTls::Insecure => ClientTlsMode::Insecure,
        },
    }
}

async fn ask_processes(admin: &Admin, name: &ClusterName, observed: &mut Observed) {
    let slots: Vec<u32> = observed.slots.keys().copied().collect();
    let seen: &Observed = observed;
    let asking = slots.into_iter().map(|slot| async move {
        let process = match target(name, seen, slot) {
            Err(process) => *process,
            Ok(target) => match admin.who_am_i(&target).await {
                Ok(answer) => process(&name.peer_address(slot), answer),
                Err(error) => Process::Silent(error.to_string()),
            },
        };
        (slot, process)
    });
    let answers: Vec<(u32, Process)> = futures::stream::iter(asking)
        .buffer_unordered(ASKED_AT_ONCE)
        .collect()
        .await;
    for (slot, process) in answers {
        if let Some(seen) = observed.slots.get_mut(&slot) {
            // Kubernetes' reason for a container that does not run says more than a refused connection.
            let trouble = seen.pod.as_ref().and_then(|pod| pod.trouble.clone());
            seen.process = match (process, trouble) {
                (Process::Silent(_), Some(trouble)) => Process::Silent(trouble),
                (process, _) => process,
            };
        }
    }
}

/// Where the process in a slot is called; or what is to be said of it without a call.
pub fn target(name: &ClusterName, observed: &Observed, slot: u32) -> Result<Target, Box<Process>> {
    let Some(pod) = observed.pod(slot) else {
        return Err(Box::new(Process::NoPod));
    };
    let Some(ip) = &pod.ip else {
        let why = pod.trouble.clone().unwrap_or_else(|| "has no address yet".to_owned());
        return Err(Box::new(Process::Silent(why)));
    };
    Ok(Target {
        namespace: name.namespace.clone(),
        pod: name.pod(slot),
        ip: ip.clone(),
        tls: observed.secrets.client.clone(),
    })
}

/// Checks that the right pod answered: its IP may have been given to another one since it was read
/// (FoundationDB/fdb-kubernetes-operator#1912 lost data by believing a stale address).
fn process(peer_address: &str, answer: v1::WhoAmIResponse) -> Process {
    if answer.peer_address != peer_address {
        return Process::Silent(format!("its address answers as {:?}", answer.peer_address));
    }
    let membership = match answer.assignment() {
        v1::Assignment::Assigned => Some(Membership {
            cluster_id: answer.cluster_id,
            member_id: answer.member_id,
        }),
        v1::Assignment::Unassigned => None,
        v1::Assignment::Unspecified => {
            return Process::Silent("answers in a form that this operator does not know: upgrade it".to_owned());
        }
    };
    Process::Answered(Identity {
        disk_id: answer.disk_id,
        membership,
        ready: answer.ready,
        version: answer.version,
        certificates: Some(answer.certificates).filter(|digest| !digest.is_empty()),
        refused: Some(answer.refused).filter(|reason| !reason.is_empty()),
        impairment: Some(answer.impairment).filter(|reason| !reason.is_empty()),
        is_isolated: answer.isolated,
        is_last_resort: answer.last_resort,
        work_counter: answer.work_counter,
    })
}

async fn ask_status(admin: &Admin, name: &ClusterName, observed: &Observed, cluster_id: &str) -> Database {
    let mut members: Vec<(u32, bool)> = observed
        .identities()
        .filter(|(_, identity)| identity.belongs_to(cluster_id))
        .map(|(slot, identity)| (slot, identity.ready && identity.impairment.is_none()))
        .collect();
    members.sort_by_key(|(slot, ready)| (!ready, *slot));
    let mut found = Database::NotAsked;
    for (slot, _) in members.into_iter().take(MAX_STATUS_TRIES) {
        let Ok(target) = target(name, observed, slot) else {
            continue;
        };
        match (admin.get_status(&target).await, &found) {
            (Ok(answer), _) if answer.cluster_id == cluster_id => {
                let catalogue = catalogue(slot, answer);
                if catalogue.linearizable {
                    return Database::Answered(catalogue);
                }
                found = Database::Answered(catalogue);
            }
            (_, Database::Answered(_)) => {}
            (Ok(answer), _) => {
                found = Database::Silent(format!("{} answers for cluster {:?}", target.pod, answer.cluster_id));
            }
            (Err(error), _) => found = Database::Silent(error.to_string()),
        }
    }
    found
}

fn catalogue(slot: u32, answer: v1::GetStatusResponse) -> Catalogue {
    let is_removed = |listed: &&v1::MemberStatus| listed.state() == v1::MemberState::Removed;
    let removed = Vec::from_iter(answer.all_members().filter(is_removed).map(|listed| RemovedMember {
        id: listed.id,
        disk_id: listed.disk_id.clone(),
    }));
    let voter_sets = voter_sets(&answer);
    let replication = answer.replication.unwrap_or_default();
    let stats = answer.membership.unwrap_or_default();
    let rebalance = answer.rebalance.unwrap_or_default();
    let is_being_copied = |partition: &&v1::PartitionStatus| {
        let replicas = partition.replicas.iter();
        let voters = replicas
            .filter(|replica| replica.role() == v1::ReplicaRole::Voter)
            .count();
        let in_sync = partition.voters_in_sync;
        in_sync < stats.replication_factor && in_sync as usize >= voters
    };
    let being_copied = answer.partitions.iter().filter(is_being_copied).count();
    Catalogue {
        removed,
        voter_sets,
        regions: answer.regions.into_iter().filter_map(region).collect(),
        read_replicas: answer.read_replicas.into_iter().filter_map(read_replica).collect(),
        replication_factor: stats.replication_factor,
        is_factor_automatic: answer.scale.is_some_and(|scale| scale.is_replication_factor_automatic),
        can_scale: answer.scale.is_some(),
        changes: answer.changes,
        follow: answer.follow,
        being_copied: u32::try_from(being_copied).unwrap_or(u32::MAX),
        answered_by: slot,
        cluster_id: answer.cluster_id,
        linearizable: answer.linearizable,
        leader_member_id: (answer.leader_member_id != 0).then_some(answer.leader_member_id),
        members: answer.members.into_iter().filter_map(member).collect(),
        partitions: match u32::try_from(answer.partitions.len()) {
            Ok(serving @ 1..) => serving,
            Ok(0) | Err(_) => stats.partition_count,
        },
        growth: answer.growth.unwrap_or_default(),
        under_replicated: replication.under_replicated_partitions,
        leaderless: replication.leaderless_partitions,
        quorum_critical: replication.quorum_critical_partitions,
        policy: answer.security.map(policy),
        restore: answer.restore.map(restore),
        upgrade: answer.upgrade.map(|upgrade| UpgradeSummary {
            level: upgrade.level.into(),
            can_go_back: upgrade.can_go_back,
            rollback: Some(match upgrade.finishes_in_s.map(|seconds| seconds / 3600) {
                _ if !upgrade.can_go_back => "no".to_owned(),
                None => "until finished".to_owned(),
                Some(0) => "for less than 1 h".to_owned(),
                Some(hours) => format!("for {hours} h"),
            }),
            message: upgrade.message,
        }),
        rebalance: Rebalance {
            balanced: rebalance.balanced,
            moves_open: rebalance.moves_open,
            moves_planned: rebalance.moves_planned,
            moves_finished: rebalance.moves_finished,
            waiting_for: rebalance.waiting_for,
        },
    }
}

fn voter_sets(answer: &v1::GetStatusResponse) -> BTreeSet<BTreeSet<u64>> {
    let of_meta = answer.members.iter().filter(|member| member.meta_voter);
    let of_partitions = answer.partitions.iter().map(|partition| {
        let voters = partition
            .replicas
            .iter()
            .filter(|replica| replica.role() == v1::ReplicaRole::Voter);
        voters.map(|replica| replica.member_id).collect()
    });
    of_partitions
        .chain([of_meta.map(|member| member.id).collect()])
        .collect()
}

/// Returns none for a region that the order does not name.
fn region(listed: v1::RegionStatus) -> Option<Region> {
    (listed.position > 0).then_some(Region {
        name: listed.name,
        is_lost: listed.members_alive == 0,
        can_be_lost: listed.can_be_lost,
        is_home: listed.is_home,
    })
}

fn read_replica(listed: v1::ReadReplicaStatus) -> Option<ReadReplica> {
    let status = listed.member?;
    Some(ReadReplica {
        peer_address: status.peer_address.clone(),
        member: member(status)?,
        partitions_in_sync: listed.partitions_in_sync,
    })
}

/// A member as listed; none for one that is no member any more.
fn member(listed: v1::MemberStatus) -> Option<Member> {
    let state = match listed.state() {
        v1::MemberState::Joining => MemberState::Joining,
        v1::MemberState::Active => MemberState::Active,
        v1::MemberState::Draining => MemberState::Draining,
        v1::MemberState::Unspecified => MemberState::Unknown,
        v1::MemberState::Removed => return None,
    };
    let health = match listed.health() {
        v1::MemberHealth::Alive => Health::Alive,
        v1::MemberHealth::Suspected => Health::Suspected,
        v1::MemberHealth::Failed => Health::Failed,
        v1::MemberHealth::Unspecified => Health::Unknown,
    };
    Some(Member {
        id: listed.id,
        name: listed.name,
        disk_id: listed.disk_id,
        state,
        health,
        zone: listed.zone,
        host: listed.host,
        replicas: listed.replicas,
        leaders: listed.leaders,
        drained: listed.drained,
        waiting_for: listed.waiting_for,
        disk_full: listed.disk_full,
        data_bytes: listed.data_bytes,
        room_bytes: listed.disk_available_bytes,
    })
}

fn restore(answer: v1::RestoreStatus) -> RecoveryStatus {
    use v1::restore_status::State;
    let broken = answer
        .broken_constraints
        .iter()
        .map(|broken| format!("; a constraint is not in force: {broken}"));
    RecoveryStatus {
        state: match answer.state() {
            State::Unspecified | State::Loading => RecoveryState::Loading,
            State::Indexing => RecoveryState::Indexing,
            State::Failed => RecoveryState::Failed,
            State::Done => RecoveryState::Done,
        },
        objects_left: i32::try_from(answer.objects.saturating_sub(answer.objects_loaded)).unwrap_or(i32::MAX),
        message: answer.message.clone() + &String::from_iter(broken.take(3)),
        backup: Some(answer.backup_id),
    }
}
