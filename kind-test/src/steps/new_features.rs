//! Uses the features of format level 3, on a cluster that reaches that level by an upgrade or was founded with it.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use serde_json::json;

use super::create::MEMBERS;
use super::statements::{self, COMMAND_LIMIT};
use crate::database::Database;
use crate::kubectl::Kubectl;
use crate::say::say;
use crate::trial::Trial;
use crate::wait::{until, when_none};

const CHANGE_LIMIT: Duration = Duration::from_secs(420);
/// A cluster that was founded with level 3 or higher reports this version.
pub const NEO4J_VERSION: &str = "2026.08.0";

/// These statements store something that releases before level 3 cannot read.
const CHANGES: [&str; 4] = [
    "CREATE DATABASE depot",
    "CREATE ROLE clerk",
    "CREATE FULLTEXT INDEX names FOR (n:Ware) ON EACH [n.name] OPTIONS {indexConfig: {`fulltext.analyzer`: 'german'}}",
    "CREATE (:Ware {name: 'Tassen', id: uuid(1, 2), shape: vector([3, 4], 2, INT8)})-[:FITS]->(:Ware {name: 'Teller'})",
];

const PREPARATIONS: [&str; 5] = [
    "GRANT ACCESS ON DATABASE depot TO clerk",
    "USE depot CREATE (:Ware {name: 'Tee'})",
    "CREATE TEXT INDEX FOR (n:Ware) ON (n.name)",
    "CREATE VECTOR INDEX shapes FOR (n:Ware) ON n.shape",
    "CALL db.awaitIndexes(60)",
];

/// Each of these statements returns one row, in which `holds` is true.
const FACTS: [&str; 11] = [
    "USE depot MATCH (n) RETURN collect(n.name) = ['Tee'] AS holds",
    "SHOW ROLE clerk PRIVILEGES YIELD action, graph WHERE action = 'access' RETURN graph = 'depot' AS holds",
    "CALL db.index.fulltext.queryNodes('names', 'Tasse') YIELD node RETURN node.id = uuid(1, 2) AS holds",
    "MATCH (n:Ware) WHERE n.name CONTAINS 'elle' RETURN n.name = 'Teller' AS holds",
    "MATCH (n:Ware) SEARCH n IN (VECTOR INDEX shapes FOR [1, 1] LIMIT 1) RETURN n.shape = vector([3, 4], 2, INT8) AS holds",
    "MATCH (:Ware)-[r:FITS]->() RETURN count(r) = 1 AS holds",
    "CALL gds.graph.project('wares', 'Ware', 'FITS') YIELD nodeCount RETURN nodeCount = 2 AS holds",
    "CALL gds.wcc.stats('wares') YIELD componentCount RETURN componentCount = 1 AS holds",
    "CALL kotoba.statementStatistics() YIELD calls RETURN sum(calls) > 0 AS holds",
    "CALL gds.graph.drop('wares') YIELD nodeCount RETURN nodeCount = 2 AS holds",
    "MATCH (n:Ware) FILTER n.id IS NULL RETURN s'{n.name}!' AS text NEXT RETURN text = 'Teller!' AS holds",
];

/// Checks that nothing can prevent a rollback before the upgrade is finished.
pub async fn are_refused(trial: &mut Trial) -> Result<()> {
    statements::wait_for_upgrade(trial, &CHANGES).await
}

/// Stores a database, a role, indexes and a vector.
pub async fn store(trial: &mut Trial) -> Result<()> {
    statements::run_all(trial, &CHANGES).await?;
    statements::run_all(trial, &PREPARATIONS).await
}

/// Uses the features on a cluster that was founded below level 3, and whose upgrade is finished.
pub async fn work(trial: &mut Trial) -> Result<()> {
    store(trial).await?;
    check_facts(trial, "5.26.0").await?;
    wait_for_converted_files(trial).await?;
    change_settings(trial).await?;
    move_to_new_volume(trial).await?;
    // Each of five members lacks some partitions, and reads them through its cache.
    trial.resource().edit(&json!({"spec": {"replicas": 5}})).await?;
    trial.wait_until_whole(5, CHANGE_LIMIT).await?;
    check_facts(trial, NEO4J_VERSION).await?;
    say("the features of format level 3 work");
    Ok(())
}

/// Checks what [`store`] has stored, and the reported version of Neo4j.
pub async fn check_facts(trial: &mut Trial, neo4j_version: &str) -> Result<()> {
    let version =
        format!("CALL dbms.components() YIELD versions RETURN versions = ['{neo4j_version}'] AS holds LIMIT 1");
    statements::hold(trial, &FACTS).await?;
    statements::hold(trial, &[&version]).await
}

async fn wait_for_converted_files(trial: &Trial) -> Result<()> {
    let kubectl = Kubectl::find(trial).await?;
    let command = format!("exec {}-0 -- /kotoba upgrade status", trial.installation.cluster);
    until("converted state files", CHANGE_LIMIT, || async {
        let status = kubectl.run(&command).await?;
        Ok(when_none(status.contains("not yet converted").then_some(status)))
    })
    .await
}

/// Chooses the behaviour that a new cluster has by default.
async fn change_settings(trial: &mut Trial) -> Result<()> {
    let config = json!({"leaders": "Gathered", "neo4jVersion": NEO4J_VERSION});
    trial.resource().edit(&json!({"spec": {"config": config}})).await?;
    trial.wait_until_whole(MEMBERS, CHANGE_LIMIT).await?;
    let database = trial.database().await?;
    until("gathered leaders", CHANGE_LIMIT, || async {
        let partitions = database.status().await?.partitions;
        let leaders = BTreeSet::from_iter(partitions.iter().map(|partition| partition.leader_member_id));
        // The id 0 stands for a partition without a leader.
        let is_gathered = leaders.len() == 1 && !leaders.contains(&0);
        Ok(when_none(
            (!is_gathered).then(|| format!("the leaders are {leaders:?}")),
        ))
    })
    .await
}

async fn move_to_new_volume(trial: &mut Trial) -> Result<()> {
    Kubectl::plugin(trial)?
        .run(&format!("move {}-1", trial.installation.cluster))
        .await?;
    let cluster = trial.resource();
    cluster
        .wait_for_reason(("VolumesHealthy", "False", "Moving"), COMMAND_LIMIT)
        .await?;
    cluster.wait_for("Ready", "True", CHANGE_LIMIT).await?;
    trial.wait_until_whole(MEMBERS, CHANGE_LIMIT).await.map(drop)
}
