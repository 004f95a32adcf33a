//! Uses the features of format level 4, on a cluster that reaches that level by an upgrade or was founded with it.

use std::time::Duration;

use anyhow::Result;
use serde_json::json;

use super::create::MEMBERS;
use super::statements;
use crate::kubernetes::resource::State;
use crate::say::say;
use crate::trial::Trial;

const CHANGE_LIMIT: Duration = Duration::from_secs(420);

/// These statements store something that the fourth release cannot read.
const CHANGES: [&str; 7] = [
    "CREATE DATABASE annex OPTIONS {placement: 'together'}",
    "ALTER DATABASE depot SET OPTION maxTransactions 100",
    "GRANT IMPERSONATE (ada) ON DBMS TO clerk",
    "CREATE INDEX visits FOR (n:Visit) ON (n.at) OPTIONS {expireAfter: 'PT1H'}",
    "CREATE FULLTEXT INDEX letters FOR (n:Letter) ON EACH [n.to] OPTIONS {indexConfig: {`fulltext.analyzer`: 'email'}}",
    // A database with a trigger refuses typed writes, such as those of the writer.
    "CALL apoc.trigger.install('depot', 'stamp', 'UNWIND $assignedLabels.Fresh AS n SET n.isStamped = true', {phase: 'before'})",
    "CALL apoc.periodic.repeat('ticks', 'MERGE (n:Clock) SET n.ticks = coalesce(n.ticks, 0) + 1', 1)",
];

const PREPARATIONS: [&str; 8] = [
    "USE depot MATCH (n:Ware) SET n:Fresh",
    "USE annex CREATE (:Shelf)-[:HOLDS]->(:Ware {name: 'Kanne'})",
    "CREATE DATABASE archive AS COPY OF depot",
    "ALTER DATABASE archive SET ACCESS READ ONLY",
    "CREATE (:Visit {at: datetime()}), (:Visit {at: datetime() - duration('PT2H')})",
    "CALL tx.setMetaData({app: 'post'}) CREATE (:Letter {to: 'ada@example.org', words: range(1, 5000)})",
    "CREATE (a:Stop {name: 'a'})-[:NEXT]->(:Stop {name: 'b'})-[:NEXT]->(:Stop {name: 'c'})",
    "CALL db.awaitIndexes(60)",
];

/// These facts come to hold through work in the background.
const LATER_FACTS: [&str; 2] = [
    "MATCH (n:Visit) RETURN count(n) = 1 AS holds",
    "MATCH (n:Clock) RETURN n.ticks > 1 AS holds",
];

const FACTS: [&str; 13] = [
    "USE depot MATCH (n:Fresh) RETURN n.isStamped AS holds",
    "SHOW DATABASE annex YIELD options RETURN options.placement = 'together' AS holds LIMIT 1",
    "USE annex MATCH (:Shelf)-->(n) RETURN n.name = 'Kanne' AS holds",
    "SHOW DATABASE depot YIELD options RETURN options.maxTransactions = 100 AS holds LIMIT 1",
    "USE archive MATCH (n) RETURN collect(n.name) = ['Tee'] AS holds",
    "SHOW ROLE clerk PRIVILEGES YIELD action, segment WHERE action = 'impersonate' RETURN segment = 'USER(ada)' AS holds",
    "CALL db.index.fulltext.queryNodes('letters', 'ada@example.org') YIELD node RETURN node:Letter AS holds",
    "MATCH (n:Letter) RETURN n.words = range(1, 5000) AS holds",
    "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id, [{select: 'n', txMetadata: {app: 'post'}}]) YIELD event \
     RETURN event.labels = ['Letter'] AS holds",
    "SHOW DATABASE neo4j YIELD lastCommittedTxn RETURN lastCommittedTxn > 0 AS holds LIMIT 1",
    "CALL gds.graph.project('stops', 'Stop', 'NEXT') YIELD nodeCount RETURN nodeCount = 3 AS holds",
    "CALL gds.dag.topologicalSort.stream('stops') YIELD nodeId RETURN collect(gds.util.asNode(nodeId).name) = ['a', 'b', 'c'] AS holds",
    "CALL gds.graph.drop('stops') YIELD nodeCount RETURN nodeCount = 3 AS holds",
];

/// Checks that nothing can prevent a rollback before the upgrade is finished.
pub async fn are_refused(trial: &mut Trial) -> Result<()> {
    statements::wait_for_upgrade(trial, &CHANGES).await
}

/// Stores a placed database, a copy, an index with expiry, a trigger and a job.
pub async fn store(trial: &mut Trial) -> Result<()> {
    let resource = trial.resource();
    resource.edit(&json!({"spec": {"changes": {}}})).await?;
    resource.wait_for("ChangesRecorded", "True", CHANGE_LIMIT).await?;
    statements::run_all(trial, &CHANGES).await?;
    statements::run_all(trial, &PREPARATIONS).await?;
    for fact in LATER_FACTS {
        statements::comes_to_hold(trial, fact).await?;
    }
    Ok(())
}

/// Uses the features after the upgrade is finished. The cluster has been founded with this number of partitions.
pub async fn work(trial: &mut Trial, partitions: u32) -> Result<()> {
    store(trial).await?;
    check_facts(trial).await?;
    // Each partition is split into four at once, and these are merged again.
    for count in [partitions * 4, partitions] {
        set_partitions(trial, count).await?;
        check_facts(trial).await?;
    }
    say("the features of format level 4 work");
    Ok(())
}

/// Stops all members through `replicas: 0`, and checks after their start what [`store`] has stored.
pub async fn survive_suspension(trial: &mut Trial) -> Result<()> {
    trial.resource().edit(&json!({"spec": {"replicas": 0}})).await?;
    trial.pods().wait_for_none(CHANGE_LIMIT).await?;
    trial.resource().edit(&json!({"spec": {"replicas": MEMBERS}})).await?;
    trial.wait_until_whole(MEMBERS, CHANGE_LIMIT).await?;
    check_facts(trial).await?;
    statements::run_all(trial, &["MATCH (n:Clock) DELETE n"]).await?;
    statements::comes_to_hold(trial, "MATCH (n:Clock) RETURN n.ticks > 0 AS holds").await
}

/// Checks what [`store`] has stored.
pub async fn check_facts(trial: &mut Trial) -> Result<()> {
    statements::hold(trial, &FACTS).await?;
    statements::hold(trial, &LATER_FACTS).await?;
    statements::is_refused(trial, "USE archive CREATE ()", "read-only").await
}

async fn set_partitions(trial: &mut Trial, count: u32) -> Result<()> {
    let resource = trial.resource();
    resource.edit(&json!({"spec": {"partitions": count}})).await?;
    let other_count = |state: &State| {
        let total = &state.status()["partitions"]["total"];
        (*total != count).then(|| format!("{total} partitions serve"))
    };
    resource
        .wait_until("the new number of partitions", CHANGE_LIMIT, other_count)
        .await?;
    trial.wait_until_whole(MEMBERS, CHANGE_LIMIT).await.map(drop)
}
