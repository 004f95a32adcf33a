//! `kotoba status`: the whole cluster on one screen.

use std::io::Write;

use clap::Args;
use kotoba_proto::v1::upgrade_status::State;
use kotoba_proto::v1::{
    GetStatusResponse, GrowthStatus, MemberHealth, MemberState, MemberStatus, MoveStatus, PartitionStatus, ReplicaRole,
    ReplicaStatus,
};
use serde_json::{Value, json};

use crate::{member, region};
use kotoba_terminal::output::{Format, Output, Record};
use kotoba_terminal::{CliError, ClientArgs, table};

/// Show the state of the members, of replication and of partition moves
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba status
  kotoba status --partitions
  kotoba status -o json | jq .replication
  kotoba member list                                   also shows the members' addresses, versions and disks")]
pub struct StatusArgs {
    /// Also list every partition with its replicas
    #[arg(long)]
    partitions: bool,
}

/// What is shown of each member: no more than fits a terminal.
const OF_A_MEMBER: [&str; 8] = [
    "id",
    "name",
    "state",
    "health",
    "zone",
    "replicas",
    "leaders",
    "waiting_for",
];

pub(super) async fn run(
    args: StatusArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let (_, status) = crate::majority::status(client).await?;
    Ok(print(&status, args.partitions, output)?)
}

fn print(status: &GetStatusResponse, partitions: bool, output: &mut Output<impl Write>) -> std::io::Result<()> {
    if output.format == Format::Json {
        return output.either(&to_json(status), "");
    }
    output.either(&Value::Null, &table::pairs(summary(status)))?;
    let brief = |one| member::record(one, status).only(&OF_A_MEMBER);
    let title = match status.linearizable {
        true => "Members",
        false => "Members, as last known; `kotoba health` asks each of them",
    };
    section(title, status.members.iter().map(brief), output)?;
    let read_replicas = status.read_replicas.iter().flat_map(|replica| &replica.member);
    section("Read replicas", read_replicas.map(brief), output)?;
    if status.regions.iter().any(|region| region.position > 0) {
        section("Regions", status.regions.iter().map(region::record), output)?;
    }
    if partitions {
        section("Partitions", status.partitions.iter().map(partition_record), output)?;
    }
    section("Moves", status.moves.iter().map(move_record), output)
}

fn section(title: &str, records: impl Iterator<Item = Record>, output: &mut Output<impl Write>) -> std::io::Result<()> {
    let mut records = records.peekable();
    if records.peek().is_none() {
        return Ok(());
    }
    output.either(&Value::Null, &format!("\n{title}\n"))?;
    output.records(records)
}

fn summary(status: &GetStatusResponse) -> Vec<(&'static str, String)> {
    let leader = match status.leader_member_id {
        0 => "none known".to_owned(),
        id => format!("member {id}"),
    };
    let freshness = match status.linearizable {
        true => "",
        false => " (as the answering member last heard; the leader could not be asked)",
    };
    let mut lines = vec![
        ("Cluster", status.cluster_id.clone()),
        ("Version", status.version.clone()),
        ("Leader", leader + freshness),
        ("Members", members_line(status)),
        ("Replication", replication_line(status)),
        ("Balance", balance_line(status)),
        ("Disks", disks_line(status)),
    ];
    let is_falling = |growth: &GrowthStatus| (growth.target_partition_count as usize) < status.partitions.len();
    let heading = if status.growth.as_ref().is_some_and(is_falling) {
        "Merges"
    } else {
        "Splits"
    };
    lines.extend(splits_line(status).map(|line| (heading, line)));
    lines.extend(planned_merges_line(status).map(|line| ("Merges", line)));
    lines.extend(spare_members_line(status).map(|line| ("Spare", line)));
    let under_way = status
        .upgrade
        .iter()
        .filter(|upgrade| upgrade.state() != State::Finished);
    lines.extend(under_way.map(|_| ("Upgrade", "not finished: see `kotoba upgrade status`".to_owned())));
    lines.extend(
        status
            .restore
            .iter()
            .map(|restore| ("Restore", restore.message.clone())),
    );
    if let Some(changes) = status.changes {
        lines.extend((changes.retention_s > 0).then(|| ("Changes", format!("kept for {} s", changes.retention_s))));
        lines.extend(
            changes
                .is_read_only
                .then(|| ("Writes", "refused: see `kotoba read-only`".to_owned())),
        );
    }
    if let Some(follow) = status.follow.as_ref().filter(|follow| !follow.is_promoted) {
        let lag = follow.lag_ms.map_or("no changes applied yet".to_owned(), |lag_ms| {
            format!("{lag_ms} ms behind")
        });
        lines.push(("Follows", format!("cluster {}; {lag}", follow.source_cluster_id)));
    }
    lines
}

fn disks_line(status: &GetStatusResponse) -> String {
    let full = status.members.iter().filter(|member| member.disk_full);
    let full: Vec<String> = full.map(|member| format!("member {}", member.id)).collect();
    match full.is_empty() {
        true => "none is full".to_owned(),
        false => format!("full: takes no writes ({})", full.join(", ")),
    }
}

fn members_line(status: &GetStatusResponse) -> String {
    let stats = status.membership.unwrap_or_default();
    format!(
        "{} in all, {} active, {} suspected, {} failed",
        stats.total_nodes, stats.active_nodes, stats.suspected_nodes, stats.failed_nodes
    )
}

fn is_factor_automatic(status: &GetStatusResponse) -> bool {
    status.scale.is_some_and(|scale| scale.is_replication_factor_automatic)
}

fn replication_line(status: &GetStatusResponse) -> String {
    let stats = status.membership.unwrap_or_default();
    let automatic = if is_factor_automatic(status) {
        " (automatic)"
    } else {
        ""
    };
    // The catalogue's number changes only when all splits or merges have ended.
    let count = if splits_line(status).is_some() {
        status.partitions.len()
    } else {
        stats.partition_count as usize
    };
    let shape = format!(
        "{}, {} replicas each{automatic}",
        partitions(count),
        stats.replication_factor
    );
    let health = status.replication.clone().unwrap_or_default();
    let critical = health.quorum_critical_partitions.len();
    let troubles = [
        (health.leaderless_partitions as usize, "without leader"),
        (health.under_replicated_partitions as usize, "under-replicated"),
        (critical, "one loss from losing their majority"),
    ];
    let troubles: Vec<_> = troubles
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, trouble)| format!("{count} {trouble}"))
        .collect();
    match (health.is_healthy, troubles.is_empty()) {
        (true, true) => format!("healthy; {shape}"),
        (false, true) => format!("not healthy (see `kotoba health`); {shape}"),
        (_, false) => format!("{}; {shape}", troubles.join(", ")),
    }
}

/// Returns none unless partitions are to be split or merged now.
pub(super) fn splits_line(status: &GetStatusResponse) -> Option<String> {
    let growth = status.growth.as_ref()?;
    let serving = status.partitions.len();
    let target = growth.target_partition_count as usize;
    let (verb, running) = if growth.merging_partitions.is_empty() {
        ("splitting", &growth.splitting_partitions)
    } else {
        ("merging", &growth.merging_partitions)
    };
    let work = format!("{verb} {}", partitions(running.len()));
    let doing = match growth.waiting_for.as_str() {
        "" if !running.is_empty() => format!("; {work} ({} % copied)", growth.copied_percent),
        reason if !running.is_empty() => format!("; {work}, but {reason}"),
        "" => String::new(),
        reason => format!("; waiting because {reason}"),
    };
    let can_merge = growth.least_partition_count > 0;
    if serving < target || (serving > target && can_merge) {
        Some(format!("from {} to {target}{doing}", partitions(serving)))
    } else {
        (!running.is_empty()).then(|| format!("{}{doing}", partitions(serving)))
    }
}

fn partitions(count: usize) -> String {
    let noun = if count == 1 { "partition" } else { "partitions" };
    format!("{count} {noun}")
}

/// Returns none unless an automatic number of partitions is going to fall.
pub(super) fn planned_merges_line(status: &GetStatusResponse) -> Option<String> {
    let growth = status.growth.as_ref()?;
    let planned = growth.planned_partition_count;
    (planned > 0).then(|| {
        format!(
            "{} will become {planned} once all members have been well for {} s",
            partitions(status.partitions.len()),
            growth.merge_after_s
        )
    })
}

/// Explains why some members of a cluster with one partition hold nothing.
fn spare_members_line(status: &GetStatusResponse) -> Option<String> {
    let is_spare = |member: &&MemberStatus| {
        member.state() == MemberState::Active && member.health() == MemberHealth::Alive && member.replicas == 0
    };
    let keeps_one = status
        .growth
        .as_ref()
        .is_none_or(|growth| growth.target_partition_count == 1);
    let is_balanced = status.rebalance.as_ref().is_some_and(|rebalance| rebalance.balanced);
    let is_settled = keeps_one && status.partitions.len() == 1 && is_balanced;
    let spare = Vec::from_iter(
        status
            .members
            .iter()
            .filter(is_spare)
            .map(|member| member.id.to_string()),
    );
    let subject = match spare.as_slice() {
        [] => return None,
        [only] => format!("member {only} holds"),
        several => format!("members {} hold", several.join(", ")),
    };
    is_settled.then(|| format!("{subject} no copy of the only partition, and will get one if a copy is lost"))
}

pub(super) fn balance_line(status: &GetStatusResponse) -> String {
    let rebalance = status.rebalance.clone().unwrap_or_default();
    if rebalance.balanced {
        return "balanced".to_owned();
    }
    let moves = format!(
        "{} moves open, {} planned",
        rebalance.moves_open, rebalance.moves_planned
    );
    match rebalance.waiting_for.as_str() {
        "" => moves,
        reason => format!("{moves}; waiting for {reason}"),
    }
}

fn partition_record(partition: &PartitionStatus) -> Record {
    let replicas: Vec<_> = partition.replicas.iter().map(replica_json).collect();
    let places: Vec<_> = partition.replicas.iter().map(replica_text).collect();
    Record::new()
        .field("id", partition.id)
        .field("leader_member_id", partition.leader_member_id)
        .field("term", partition.term)
        .field("last_log_index", partition.last_log_index)
        .field("voters_in_sync", partition.voters_in_sync)
        .field_as("replicas", replicas, places.join(" "))
}

fn replica_json(replica: &ReplicaStatus) -> Value {
    json!({
        "replica_id": replica.replica_id,
        "member_id": replica.member_id,
        "role": role(replica.role()),
        "diverged": replica.diverged,
        "rebuilding": replica.rebuilding,
    })
}

/// A voter is just its member; any other role is the exception and is named.
fn replica_text(replica: &ReplicaStatus) -> String {
    if replica.diverged {
        return format!("{}(diverged)", replica.member_id);
    }
    match replica.role() {
        ReplicaRole::Voter => replica.member_id.to_string(),
        other @ (ReplicaRole::Unspecified | ReplicaRole::Learner | ReplicaRole::Retiring) => {
            format!("{}({})", replica.member_id, role(other))
        }
    }
}

fn role(role: ReplicaRole) -> &'static str {
    match role {
        ReplicaRole::Unspecified => "unknown",
        ReplicaRole::Learner => "learner",
        ReplicaRole::Voter => "voter",
        ReplicaRole::Retiring => "retiring",
    }
}

fn move_record(one: &MoveStatus) -> Record {
    Record::new()
        .field("id", one.id)
        .field("partition", one.partition)
        .field("from_member_id", one.from_member_id)
        .field("to_member_id", one.to_member_id)
        .field("step", one.step.as_str())
        .field("lag_entries", one.lag_entries)
}

fn to_json(status: &GetStatusResponse) -> Value {
    let stats = status.membership.unwrap_or_default();
    let health = status.replication.clone().unwrap_or_default();
    let rebalance = status.rebalance.clone().unwrap_or_default();
    let members = status.members.iter().map(|one| member::record(one, status).to_json());
    let read_replicas = status.read_replicas.iter().filter_map(|replica| {
        let record = member::record(replica.member.as_ref()?, status);
        Some(record.field("partitions_in_sync", replica.partitions_in_sync).to_json())
    });
    json!({
        "cluster_id": status.cluster_id,
        "member_id": status.member_id,
        "leader_member_id": status.leader_member_id,
        "linearizable": status.linearizable,
        "version": status.version,
        "meta_membership_log_id": status.meta_membership_log_id,
        "restore": status.restore.as_ref().map(|restore| json!({
            "state": restore.state().as_str_name().trim_start_matches("STATE_").to_lowercase(),
            "backup_id": restore.backup_id,
            "cluster_id": restore.cluster_id,
            "objects": restore.objects,
            "objects_loaded": restore.objects_loaded,
            "broken_constraints": restore.broken_constraints,
        })),
        "changes": status.changes.map(|changes| json!({
            "retention_s": changes.retention_s,
            "archive_lag_ms": changes.archive_lag_ms,
            "is_read_only": changes.is_read_only,
        })),
        "follow": status.follow.as_ref().map(|follow| crate::follow::status_record(follow).to_json()),
        "growth": status.growth.as_ref().map(|growth| json!({
            "target_partition_count": growth.target_partition_count,
            "is_automatic": growth.is_automatic,
            "splitting_partitions": growth.splitting_partitions,
            "merging_partitions": growth.merging_partitions,
            "copied_percent": growth.copied_percent,
            "least_partition_count": growth.least_partition_count,
            "planned_partition_count": growth.planned_partition_count,
            "merge_after_s": growth.merge_after_s,
            "waiting_for": growth.waiting_for,
        })),
        "membership": {
            "total_nodes": stats.total_nodes,
            "active_nodes": stats.active_nodes,
            "suspected_nodes": stats.suspected_nodes,
            "failed_nodes": stats.failed_nodes,
            "replication_factor": stats.replication_factor,
            "is_replication_factor_automatic": is_factor_automatic(status),
            "partition_count": stats.partition_count,
        },
        "replication": {
            "is_healthy": health.is_healthy,
            "failed_nodes_count": health.failed_nodes_count,
            "under_replicated_partitions": health.under_replicated_partitions,
            "leaderless_partitions": health.leaderless_partitions,
            "quorum_critical_partitions": health.quorum_critical_partitions,
            "max_lag_entries": health.max_lag_entries,
        },
        "rebalance": {
            "balanced": rebalance.balanced,
            "moves_open": rebalance.moves_open,
            "moves_planned": rebalance.moves_planned,
            "moves_finished": rebalance.moves_finished,
            "waiting_for": rebalance.waiting_for,
        },
        "members": members.collect::<Value>(),
        "read_replicas": read_replicas.collect::<Value>(),
        "regions": status.regions.iter().map(|one| region::record(one).to_json()).collect::<Value>(),
        "partitions": status.partitions.iter().map(|one| partition_record(one).to_json()).collect::<Value>(),
        "moves": status.moves.iter().map(|one| move_record(one).to_json()).collect::<Value>(),
    })
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::{ClusterStats, MemberHealth, MemberState, MemberStatus, RebalanceStatus, ReplicationHealth};

    use super::*;
    use kotoba_terminal::output::printed;

    fn status() -> GetStatusResponse {
        let member = |id: u64| MemberStatus {
            id,
            peer_address: format!("m{id}:7600"),
            client_address: format!("m{id}:7700"),
            state: MemberState::Active.into(),
            health: MemberHealth::Alive.into(),
            meta_voter: true,
            replicas: 16,
            version: "0.2.0".into(),
            ..MemberStatus::default()
        };
        GetStatusResponse {
            cluster_id: "c1".into(),
            leader_member_id: 2,
            linearizable: true,
            version: "0.2.0".into(),
            membership: Some(ClusterStats {
                total_nodes: 2,
                active_nodes: 2,
                replication_factor: 2,
                partition_count: 16,
                ..ClusterStats::default()
            }),
            replication: Some(ReplicationHealth {
                is_healthy: true,
                ..ReplicationHealth::default()
            }),
            rebalance: Some(RebalanceStatus {
                balanced: true,
                ..RebalanceStatus::default()
            }),
            members: vec![member(1), member(2)],
            partitions: vec![PartitionStatus {
                id: 0,
                leader_member_id: 1,
                term: 3,
                last_log_index: 12,
                voters_in_sync: 1,
                replicas: vec![
                    ReplicaStatus {
                        replica_id: 1,
                        member_id: 1,
                        role: ReplicaRole::Voter.into(),
                        ..ReplicaStatus::default()
                    },
                    ReplicaStatus {
                        replica_id: 2,
                        member_id: 2,
                        role: ReplicaRole::Learner.into(),
                        ..ReplicaStatus::default()
                    },
                ],
            }],
            ..GetStatusResponse::default()
        }
    }

    #[test]
    fn a_healthy_cluster_fits_one_screen() {
        let text = printed(Format::Table, |output| print(&status(), false, output));
        let expected = "\
Cluster:      c1
Version:      0.2.0
Leader:       member 2
Members:      2 in all, 2 active, 0 suspected, 0 failed
Replication:  healthy; 16 partitions, 2 replicas each
Balance:      balanced
Disks:        none is full

Members
ID  NAME  STATE   HEALTH  ZONE  REPLICAS  LEADERS  WAITING_FOR
1         active  alive         16        0
2         active  alive         16        0
";
        assert_eq!(text, expected);
    }

    #[test]
    fn partitions_are_shown_when_asked_for() {
        let text = printed(Format::Table, |output| print(&status(), true, output));
        assert!(text.contains("\nPartitions\nID  LEADER_MEMBER_ID"), "{text}");
        assert!(text.contains("1 2(learner)"), "{text}");
    }

    #[test]
    fn troubles_are_named_in_the_summary() {
        let mut status = status();
        status.linearizable = false;
        status.leader_member_id = 0;
        status.replication = Some(ReplicationHealth {
            leaderless_partitions: 2,
            quorum_critical_partitions: vec![4],
            ..ReplicationHealth::default()
        });
        status.rebalance = Some(RebalanceStatus {
            moves_open: 1,
            waiting_for: "member 3 to answer".into(),
            ..RebalanceStatus::default()
        });
        status.members[1].disk_full = true;
        let text = table::pairs(summary(&status));
        for part in [
            "none known (as",
            "2 without leader, 1 one loss",
            "1 moves open, 0 planned; waiting for member 3",
            "full: takes no writes (member 2)",
        ] {
            assert!(text.contains(part), "{part} in\n{text}");
        }
    }

    #[test]
    fn json_holds_everything_in_one_line() {
        let text = printed(Format::Json, |output| print(&status(), false, output));
        assert_eq!(text.lines().count(), 1);
        let json: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(json["partitions"][0]["replicas"][1]["role"], "learner");
        assert_eq!(json["members"][1]["meta_voter"], true);
    }
}
