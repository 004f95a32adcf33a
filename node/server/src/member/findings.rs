//! What is not well in the cluster, one line each, with what to do.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use kotoba_cluster::peers::clients::lazy_channel;
use kotoba_gateway::admission::Admission;
use kotoba_gateway::cypher::unexpiring_finding;
use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_proto::v1::restore_status::State;
use kotoba_proto::v1::{
    CheckHealthResponse, GetStatusResponse, MemberHealth, MemberState, MemberStatus, PartitionStatus, ReplicaRole,
    WhoAmIRequest,
};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::SAFE_REPLICATION_FACTOR;
use kotoba_state::meta::driver::zones_to_even_out;

use super::{Process, regions};
use crate::disk_space::Mib;

/// A process that takes no part in its cluster, but says why, does so by then.
const REASON_WITHIN: Duration = Duration::from_secs(1);

const UNANSWERED: &str = "does not answer: is its process running, and its network up?";

/// Why silent members take no part or cannot work, by their ids, where their processes say so.
type Refused = BTreeMap<u64, String>;

/// Of the cluster, and of the member that gave its status.
pub async fn check(status: &GetStatusResponse, process: &Process) -> CheckHealthResponse {
    let mut health = judge(status, &ask_silent(status, process).await);
    health
        .findings
        .extend(of_admission(MemberId(status.member_id), &process.admission));
    health
        .findings
        .extend(of_search_cache(MemberId(status.member_id), process));
    health.findings.extend(process.security_findings());
    let zone_refusal = process
        .running()
        .and_then(|running| running.zone_refusal.borrow().clone());
    health.findings.extend(zone_refusal);
    let gateway = process.running().and_then(|running| running.gateway());
    health.findings.extend(gateway.as_deref().and_then(unexpiring_finding));
    health
}

/// Asks the processes of silent members why they are. Without a meta leader it is not known which are silent, so all are asked.
async fn ask_silent(status: &GetStatusResponse, process: &Process) -> Refused {
    let is_unknown = |member: &MemberStatus| !status.linearizable && member.state() != MemberState::Removed;
    let members = status.members.iter();
    let silent = members.filter(|member| is_silent(member) && member.impairment.is_empty() || is_unknown(member));
    let asked = silent.map(|member| async move {
        let channel = lazy_channel(&process.connector, &member.peer_address, REASON_WITHIN).ok()?;
        let mut process = AdminServiceClient::new(channel);
        let answer = tokio::time::timeout(REASON_WITHIN, process.who_am_i(WhoAmIRequest {})).await;
        let Ok(Ok(answer)) = answer else {
            let is_news = !is_silent(member) && member.id != status.member_id;
            return is_news.then(|| (member.id, UNANSWERED.to_owned()));
        };
        let answer = answer.into_inner();
        let is_member = answer.member_id == member.id && answer.cluster_id == status.cluster_id;
        let reason = match (answer.refused.as_str(), answer.impairment.as_str()) {
            ("", "") => return None,
            ("", impairment) => format!("cannot work: {impairment}"),
            (refused, _) => format!("takes no part: {refused}"),
        };
        is_member.then_some((member.id, reason))
    });
    join_all(asked).await.into_iter().flatten().collect()
}

/// What follows from the status.
fn judge(status: &GetStatusResponse, refused: &Refused) -> CheckHealthResponse {
    let replication = status.replication.clone().unwrap_or_default();
    let mut findings = Vec::new();
    if !status.linearizable {
        findings.push(
            "no leader of the meta group answers: are a majority of the members running? If their disks are lost for good, \
             `kotoba backup create --from-disk` saves what the others hold"
                .to_owned(),
        );
    }
    findings.extend(regions::faults(status));
    let open_restore = status.restore.iter().filter(|restore| restore.state() != State::Done);
    findings.extend(open_restore.map(|restore| restore.message.clone()));
    let members = status.members.iter();
    findings.extend(members.flat_map(|member| of_member(status, member, refused)));
    findings.extend(status.partitions.iter().flat_map(of_partition));
    match degraded_critical_partitions(status) {
        0 => findings.extend(of_missing_copies(status)),
        count => findings.push(format!(
            "{count} {} would stop with one more loss: {}",
            if count == 1 { "partition" } else { "partitions" },
            what_to_do_first(status)
        )),
    }
    let crowded = of_meta_voters(status).filter(|_| !regions::has_order(status));
    // A leader of an earlier release never moves the vote, and a rolling upgrade that waits for health must still reach it.
    let is_spreading = crowded.is_some() && status.version == env!("CARGO_PKG_VERSION");
    let is_healthy = replication.is_healthy && status.linearizable && findings.is_empty() && !is_spreading;
    findings.extend(crowded);
    findings.extend(of_redundancy(status));
    findings.extend(of_partition_count(status));
    findings.extend(regions::warnings(status));
    findings.extend(super::change_status::warnings(status));
    CheckHealthResponse {
        is_healthy,
        failed_nodes_count: replication.failed_nodes_count,
        findings,
    }
}

/// Counts the partitions that would stop with one more loss, except those that have all the copies that were asked for.
fn degraded_critical_partitions(status: &GetStatusResponse) -> usize {
    let factor = status.membership.unwrap_or_default().replication_factor;
    let is_complete = |id: &u32| {
        let mut partitions = status.partitions.iter();
        partitions.any(|partition| partition.id == *id && partition.voters_in_sync >= factor)
    };
    let critical = status
        .replication
        .iter()
        .flat_map(|health| &health.quorum_critical_partitions);
    critical.filter(|id| !is_complete(id)).count()
}

/// Explains partitions that have fewer voters than the replication factor asks for.
fn of_missing_copies(status: &GetStatusResponse) -> Option<String> {
    let factor = status.membership.unwrap_or_default().replication_factor as usize;
    let lacks_copies = |partition: &&PartitionStatus| {
        let replicas = partition.replicas.iter();
        replicas.filter(|replica| replica.role() == ReplicaRole::Voter).count() < factor
    };
    let count = status.partitions.iter().filter(lacks_copies).count();
    let what_to_do = match (staying_members(status) < factor, &status.scale) {
        (true, _) => format!("add members until there are {factor}"),
        (false, None) if status.moves.is_empty() => "run `kotoba rebalance`".to_owned(),
        (false, _) => "`kotoba rebalance --wait` shows how the copies are added".to_owned(),
    };
    let have = if count == 1 { "partition has" } else { "partitions have" };
    (count > 0).then(|| format!("{count} {have} fewer than {factor} copies: {what_to_do}"))
}

/// Gives advice to a cluster that has too few copies to survive the loss of a member. Such a cluster is still healthy.
fn of_redundancy(status: &GetStatusResponse) -> Option<String> {
    let risk = match status.membership?.replication_factor {
        1 => "every partition has one copy, so the loss of a member's disk loses data",
        2 => "every partition has two copies, so the cluster stops serving when a member is lost",
        _ => return None,
    };
    let lacks_members = staying_members(status) < SAFE_REPLICATION_FACTOR as usize;
    let steps = [
        (status.scale.is_none(), "finish the upgrade"),
        (lacks_members, "add members until there are three"),
        (
            !status.scale.is_some_and(|scale| scale.is_replication_factor_automatic),
            "run `kotoba scale --replication-factor auto`",
        ),
    ];
    let steps: Vec<&str> = steps
        .iter()
        .filter(|(is_due, _)| *is_due)
        .map(|(_, step)| *step)
        .collect();
    Some(match steps.is_empty() {
        true => format!("{risk}: a third copy is added once three members are alive"),
        false => format!("{risk}: {}", steps.join(", then ")),
    })
}

/// Gives advice to a cluster that has too few partitions for its members, or no room to split them.
fn of_partition_count(status: &GetStatusResponse) -> Option<String> {
    let growth = status.growth.as_ref()?;
    if growth.lacks_disk_room {
        return Some(format!(
            "the number of partitions cannot change: {}",
            growth.waiting_for
        ));
    }
    let (count, members) = (growth.target_partition_count, staying_members(status));
    let copies = status.membership?.replication_factor as usize;
    // One partition is the choice for cheap writes, and for a spare member. The status explains the idle members.
    let is_settled = status.partitions.len() == count as usize;
    (is_settled && count > 1 && !growth.is_automatic && members > copies && (count as usize) < members).then(|| {
        format!(
            "the cluster has {members} members and only {count} partitions, so some members lead none: run `kotoba scale \
             --partitions auto`, or set spec.autoScale on Kubernetes"
        )
    })
}

fn staying_members(status: &GetStatusResponse) -> usize {
    let stays = |member: &&MemberStatus| matches!(member.state(), MemberState::Joining | MemberState::Active);
    status.members.iter().filter(stays).count()
}

/// Reports voters of the meta group that could be spread more evenly over the zones.
fn of_meta_voters(status: &GetStatusResponse) -> Option<String> {
    let mut voters = Vec::new();
    let mut candidates = Vec::new();
    for member in &status.members {
        if member.meta_voter {
            voters.push(member.zone.as_str());
        } else if member.state() == MemberState::Active && member.health() == MemberHealth::Alive {
            candidates.push(member.zone.as_str());
        }
    }
    let (from, to) = zones_to_even_out(&voters, &candidates)?;
    let crowd = voters.iter().filter(|zone| **zone == from).count();
    Some(format!(
        "{crowd} of the {} voters of the meta group are in zone {from:?}: a vote moves to zone {to:?} automatically once \
         all members are in sync and upgraded; stop no member of zone {from:?} before that, except to upgrade it",
        voters.len()
    ))
}

/// What this member has refused in the last minute. The cluster is healthy all the same: its clients ask too much.
fn of_admission(me: MemberId, admission: &Admission) -> impl Iterator<Item = String> {
    admission.budgets().into_iter().filter_map(move |budget| {
        let is_recent = budget.usage().last_refusal?.elapsed() < Duration::from_secs(60);
        let refusal = budget.terms.refusal;
        is_recent.then(|| format!("member {me} has refused requests in the last minute, busy with {refusal}"))
    })
}

fn of_search_cache(me: MemberId, process: &Process) -> Option<String> {
    let refusal = process.running()?.groups.last_search_without_room()?;
    (refusal.elapsed() < Duration::from_secs(600)).then(|| {
        format!(
            "the vector and full-text indexes of member {me} do not fit into its cache, so its searches are slow: \
             raise storage.state_cache_mib, or add members"
        )
    })
}

fn is_silent(member: &MemberStatus) -> bool {
    let is_silent = matches!(member.health(), MemberHealth::Failed | MemberHealth::Suspected);
    is_silent && member.state() != MemberState::Removed
}

/// A member that is still joining is not expected to work.
fn is_impaired(member: &MemberStatus) -> bool {
    !member.impairment.is_empty() && matches!(member.state(), MemberState::Active | MemberState::Draining)
}

fn of_lagging_replicas(status: &GetStatusResponse, member: &MemberStatus) -> Option<String> {
    let replicas = status.partitions.iter().flat_map(|partition| &partition.replicas);
    let lagging = replicas.filter(|replica| {
        replica.member_id == member.id
            && replica.role() == ReplicaRole::Voter
            && replica.out_of_sync
            && !replica.diverged
    });
    let count = lagging.count();
    let MemberStatus { id, peer_address, .. } = member;
    let partitions = if count == 1 { "partition" } else { "partitions" };
    (count > 0).then(|| {
        format!(
            "member {id} at {peer_address} is not in sync in {count} {partitions}: if it does not catch up \
             soon, check its log, its disk and its links to the other members"
        )
    })
}

/// The member that is in the place of a failed one, with another disk.
fn successor<'a>(status: &'a GetStatusResponse, failed: &MemberStatus) -> Option<&'a MemberStatus> {
    status.members.iter().find(|other| {
        let is_there = matches!(other.state(), MemberState::Joining | MemberState::Active);
        is_there && other.id > failed.id && other.peer_address == failed.peer_address
    })
}

fn of_member(status: &GetStatusResponse, member: &MemberStatus, refused: &Refused) -> Vec<String> {
    let mut findings = Vec::new();
    let MemberStatus { id, peer_address, .. } = member;
    let has_failed = member.health() == MemberHealth::Failed;
    let successor = successor(status, member).filter(|_| has_failed);
    if let Some(reason) = refused.get(id) {
        findings.push(format!("member {id} at {peer_address} {reason}"));
    } else if is_impaired(member) {
        findings.push(format!(
            "member {id} at {peer_address} cannot work: {}",
            member.impairment
        ));
    } else if is_silent(member) {
        findings.push(match successor {
            Some(successor) => format!(
                "member {id} at {peer_address} has lost its disk, and member {} is in its place: {} of its copies \
                 are still to be rebuilt, which happens automatically",
                successor.id, member.replicas
            ),
            None if has_failed && member.gone && member.replicas == 0 => format!(
                "member {id} at {peer_address} has failed, and its copies are now on other members: start it again, \
                 or remove it: kotoba member remove {id}"
            ),
            None => format!(
                "member {id} at {peer_address} is {}: is its process running, and its network up?",
                if has_failed { "failed" } else { "silent" },
            ),
        });
    } else if !member.disk_full {
        findings.extend(of_lagging_replicas(status, member));
    }
    if member.disk_full {
        findings.push(format!(
            "the disk of member {id} at {peer_address} is full, {} are left: make room on it or enlarge it; the \
             member accepts no writes until then, and resumes automatically",
            Mib(member.disk_available_bytes),
        ));
    }
    // A drain under way is no trouble, a member that cannot be replaced is.
    if member.state() == MemberState::Active && !member.waiting_for.is_empty() && successor.is_none() {
        let has_begun = status.moves.iter().any(|open| open.from_member_id == *id);
        let state = if has_begun { "being replaced" } else { "not replaced" };
        findings.push(format!("member {id} is {state}: {}", member.waiting_for));
    }
    findings
}

fn of_partition(partition: &PartitionStatus) -> Vec<String> {
    let id = partition.id;
    let leaderless = (partition.leader_member_id == 0)
        .then(|| format!("partition {id} has no leader: start the members that hold its replicas"));
    let diverged = partition.replicas.iter().filter(|replica| replica.diverged);
    let diverged = diverged.map(|replica| {
        let member = replica.member_id;
        let what_now = match replica.rebuilding {
            true => "it is rebuilt from its leader; if it happens again, replace that member's disk",
            false => {
                "it cannot be rebuilt, because the other healthy replicas are not a majority. It serves its \
                 undamaged data, and the partition is not moved: save the data that can still be read"
            }
        };
        format!("the replica of partition {id} on member {member} has diverged: {what_now}")
    });
    leaderless.into_iter().chain(diverged).collect()
}

fn what_to_do_first(status: &GetStatusResponse) -> &'static str {
    if status.members.iter().any(is_impaired) {
        return "stop no member while another one cannot work";
    }
    let mut silent = status.members.iter().filter(|member| is_silent(member)).peekable();
    if silent.peek().is_none() {
        return "some of their replicas are catching up or being rebuilt; stop no member before that is done";
    }
    let may_come_back = |member: &MemberStatus| !member.gone && successor(status, member).is_none();
    match silent.any(may_come_back) {
        true => "bring the missing members back before anything else",
        false => "their copies are being rebuilt; stop no member before that is done",
    }
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::ReplicationHealth;

    use super::*;

    fn member(id: u64, address: &str, health: MemberHealth) -> MemberStatus {
        MemberStatus {
            id,
            peer_address: address.to_owned(),
            state: MemberState::Active.into(),
            health: health.into(),
            replicas: 16,
            ..MemberStatus::default()
        }
    }

    fn findings(members: Vec<MemberStatus>, refused: &Refused) -> Vec<String> {
        let replication = ReplicationHealth {
            quorum_critical_partitions: vec![1, 2],
            ..ReplicationHealth::default()
        };
        let status = GetStatusResponse {
            members,
            replication: Some(replication),
            linearizable: true,
            ..GetStatusResponse::default()
        };
        judge(&status, refused).findings
    }

    #[test]
    fn a_member_that_is_down_is_to_be_brought_back() {
        let members = vec![
            member(1, "a:1", MemberHealth::Alive),
            member(2, "b:1", MemberHealth::Failed),
        ];
        assert_eq!(
            findings(members, &Refused::new()),
            [
                "member 2 at b:1 is failed: is its process running, and its network up?",
                "2 partitions would stop with one more loss: bring the missing members back before anything else",
            ]
        );
    }

    #[test]
    fn nobody_is_told_to_bring_back_a_member_whose_disk_is_lost() {
        let members = vec![
            member(2, "b:1", MemberHealth::Failed),
            member(4, "b:1", MemberHealth::Alive),
        ];
        assert_eq!(
            findings(members, &Refused::new()),
            [
                "member 2 at b:1 has lost its disk, and member 4 is in its place: 16 of its copies are still to be rebuilt, \
                 which happens automatically",
                "2 partitions would stop with one more loss: their copies are being rebuilt; stop no member before that is \
                 done",
            ]
        );
    }

    #[test]
    fn a_member_that_is_given_up_has_its_command() {
        let given_up = MemberStatus {
            gone: true,
            replicas: 0,
            ..member(2, "b:1", MemberHealth::Failed)
        };
        let findings = findings(vec![given_up], &Refused::new());
        assert!(findings[0].ends_with("kotoba member remove 2"), "{findings:?}");
    }

    /// Judges four members in the zones a, a, b and c, under a meta leader of the given release.
    fn with_meta_voters(voters: [u64; 3], version: &str) -> CheckHealthResponse {
        let members = (1..).zip(["a", "a", "b", "c"]).map(|(id, zone)| MemberStatus {
            zone: zone.to_owned(),
            meta_voter: voters.contains(&id),
            ..member(id, "", MemberHealth::Alive)
        });
        let replication = ReplicationHealth {
            is_healthy: true,
            ..ReplicationHealth::default()
        };
        let status = GetStatusResponse {
            members: members.collect(),
            replication: Some(replication),
            linearizable: true,
            version: version.to_owned(),
            ..GetStatusResponse::default()
        };
        judge(&status, &Refused::new())
    }

    #[test]
    fn a_cluster_is_not_healthy_while_its_meta_voters_could_be_in_more_zones() {
        let spread = with_meta_voters([1, 3, 4], env!("CARGO_PKG_VERSION"));
        assert!(spread.is_healthy && spread.findings.is_empty(), "{spread:?}");
        let crowded = with_meta_voters([1, 2, 3], env!("CARGO_PKG_VERSION"));
        assert!(!crowded.is_healthy);
        let expected = r#"2 of the 3 voters of the meta group are in zone "a": a vote moves to zone "c""#;
        assert!(crowded.findings[0].starts_with(expected), "{crowded:?}");
    }

    #[test]
    fn crowded_meta_voters_do_not_stop_the_upgrade_of_a_leader_that_cannot_spread_them() {
        let crowded = with_meta_voters([1, 2, 3], "0.2.0");
        assert!(crowded.is_healthy && crowded.findings.len() == 1, "{crowded:?}");
    }

    #[test]
    fn a_process_that_takes_no_part_says_why() {
        let refused = Refused::from([(2, "takes no part: it is a copy".to_owned())]);
        let findings = findings(vec![member(2, "b:1", MemberHealth::Suspected)], &refused);
        assert_eq!(findings[0], "member 2 at b:1 takes no part: it is a copy");
    }
}
