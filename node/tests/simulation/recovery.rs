//! The checks of a cluster after all faults have ended: it recovers by itself, and its stored data is consistent.

use std::sync::Arc;
use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::comparison::query;
use kotoba_harness::wait::ensure;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_proto::v1::{MemberState, ReplicaRole};
use kotoba_simulator::{elapsed, trace};
use kotoba_state::kv::{has_intents, version_floor};

use crate::clients::session::Session;
use crate::clients::{Clients, application};
use crate::model::{Graph, LARGE_PARTS, Step};

pub const RECOVERY_TIME: Duration = Duration::from_secs(120);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(500);

/// Repeats a check until it passes. The deadline is a virtual time.
pub async fn by(deadline: Duration, mut check: impl AsyncFnMut() -> Result<(), String>) {
    while let Err(problem) = check().await {
        assert!(elapsed() < deadline, "the cluster has not recovered in time: {problem}");
        tokio::time::sleep(LOOK_AGAIN_AFTER).await;
    }
    assert!(
        elapsed() < deadline,
        "the cluster has recovered {:?} too late",
        elapsed() - deadline
    );
}

pub async fn wait_for_recovery(cluster: &Cluster, clients: &Arc<Clients>, deadline: Duration) {
    by(deadline, async || {
        check_placement(cluster).await?;
        check_no_intents(cluster)?;
        for member in remaining_members(cluster) {
            let mut session = Session::at(clients, cluster.bolt(member));
            let written = session.write_in_statement(vec![Step::Append { list: 0 }]);
            let read = written.and_then(|_| session.read(Step::reads_of_everything()));
            read.map_err(|failure| format!("member {member} answers {failure:?}"))?;
        }
        Ok(())
    })
    .await;
    trace("== the cluster has recovered");
}

/// Waits until a cluster with automatic settings has eight partitions if it has more members than copies, and else one.
pub async fn wait_for_growth(cluster: &Cluster, members: u64, deadline: Duration) {
    let expected = if members > 3 { 8 } else { 1 };
    by(deadline, async || {
        let status = cluster.client().get_status().await.map_err(|error| error.to_string())?;
        let partitions = status.partitions.len();
        ensure(partitions == expected, || {
            format!("{members} members have {partitions} partitions")
        })
    })
    .await;
}

/// Shortens the retention, waits until the leaders have collected the whole run, and reads the graph at every member.
pub async fn wait_for_collection(cluster: &Cluster, clients: &Arc<Clients>) {
    /// Members keep versions for two minutes.
    const COLLECTED_WITHIN: Duration = Duration::from_secs(160);
    let last_commit = clients.history.lock().unwrap().stream.last().unwrap().timestamp;
    ChangeCalls(cluster.client()).set_changes(1).await.unwrap();
    by(elapsed() + COLLECTED_WITHIN, async || {
        let members = remaining_members(cluster).into_iter();
        let replicas = members.flat_map(|member| cluster.running(member).partitions.all());
        let floors = replicas.map(|(_, local)| version_floor(&local.group.view().unwrap()).unwrap());
        let highest = floors.max().unwrap();
        ensure(highest.0 >= last_commit as u64, || {
            format!("the highest floor is {highest:?}")
        })
    })
    .await;
    for member in remaining_members(cluster) {
        let mut session = Session::at(clients, cluster.bolt(member));
        session.read(Step::reads_of_everything()).unwrap();
    }
}

async fn check_placement(cluster: &Cluster) -> Result<(), String> {
    for member in remaining_members(cluster) {
        let readiness = cluster.host(member).process.ready();
        readiness.map_err(|reason| format!("member {member} is not ready: {reason}"))?;
    }
    let status = cluster.client().get_status().await.map_err(|error| error.to_string())?;
    ensure(status.linearizable, || "the meta group has no leader".to_owned())?;
    ensure(status.moves.is_empty(), || format!("{:?}", status.moves))?;
    for member in &status.members {
        let is_settled = matches!(member.state(), MemberState::Active | MemberState::Removed);
        ensure(is_settled, || format!("{member:?}"))?;
    }
    for number in remaining_members(cluster) {
        let disk_id = cluster.host(number).process.disk_id();
        let mut members = status.members.iter();
        let is_active = members.any(|member| member.disk_id == disk_id && member.state() == MemberState::Active);
        ensure(is_active, || format!("member {number} does not know of its removal"))?;
    }
    if let Some(growth) = &status.growth {
        let has_all = status.partitions.len() as u32 == growth.target_partition_count;
        ensure(
            has_all && growth.splitting_partitions.is_empty() && growth.merging_partitions.is_empty(),
            || format!("{growth:?}"),
        )?;
    }
    for partition in &status.partitions {
        // A member that was given up cannot delete its old replicas. They stay listed until an administrator removes it.
        let is_gone = |id| status.members.iter().any(|member| member.id == id && member.gone);
        let has_only_voters = partition.replicas.iter().all(|replica| {
            let is_left_behind = replica.role() == ReplicaRole::Retiring && is_gone(replica.member_id);
            replica.role() == ReplicaRole::Voter || is_left_behind
        });
        ensure(has_only_voters && partition.voters_in_sync == 3, || {
            format!("{partition:?}")
        })?;
    }
    Ok(())
}

fn check_no_intents(cluster: &Cluster) -> Result<(), String> {
    for member in remaining_members(cluster) {
        for (partition, local) in cluster.running(member).partitions.all() {
            let view = local.group.view().map_err(|error| error.to_string())?;
            ensure(!has_intents(&view).unwrap(), || {
                format!("partition {partition} has intents on member {member}")
            })?;
        }
    }
    Ok(())
}

/// Compares the replicas with each other, and the indexes, counts and halves of relationships with the records.
pub async fn check_stored_data(cluster: &Cluster, graph: &Graph, committed_writes: usize) {
    let mut bolt = Bolt::connect(cluster.bolt(remaining_members(cluster)[0]));
    let mut answer = |statement: &str| query(&mut bolt, statement);
    assert_eq!(answer("CALL db.awaitIndexes()"), "");
    let faults_of_indexes = "CALL kotoba.checkIndexes() YIELD missing, surplus RETURN sum(missing), sum(surplus)";
    assert_eq!(answer(faults_of_indexes), "0, 0");
    for statement in [
        "MATCH (n:Done) RETURN count(*)",
        "MATCH (n:Done) WHERE n.number > 0 RETURN count(DISTINCT n.number)",
        "MATCH (n) RETURN sum(toInteger(labels(n) = ['Done']))",
    ] {
        assert_eq!(answer(statement), committed_writes.to_string(), "{statement}");
    }
    let relationships: u64 = answer("MATCH ()-[r:TO]->() RETURN count(*)").parse().unwrap();
    for statement in [
        "MATCH (l:List) RETURN sum(size([(l)-->(u) WHERE u.key >= 0 OR u:Filler | u]))",
        "MATCH (u:User|Filler) RETURN sum(size([(u)<--(l) WHERE l.key >= 0 | l]))",
    ] {
        assert_eq!(answer(statement), relationships.to_string(), "{statement}");
    }
    assert_eq!(
        answer("MATCH (n:Large) RETURN count(*) % 8"),
        "0",
        "a large write is not atomic"
    );
    assert_eq!(
        answer("MATCH (:Whole)-[r]->() WHERE size(r.text) > 0 RETURN count(*)"),
        (LARGE_PARTS * graph.large_writes).to_string(),
        "a commit in pieces is not atomic"
    );
    for statement in application::READS {
        let rows = answer(&statement.replace("$n", "0"));
        assert!(
            rows.split("; ").all(|row| ["", "true"].contains(&row)),
            "{statement}: {rows}"
        );
    }
    cluster.agree().await;
    for member in remaining_members(cluster) {
        cluster.check_large_values(member);
    }
}

fn remaining_members(cluster: &Cluster) -> Vec<u64> {
    let mut members = cluster.numbers();
    members.retain(|member| !cluster.host(*member).process.is_removed());
    members
}
