//! Uses the features of format level 3 on a cluster that an earlier release has founded.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::process::last_lines;
use crate::say::say;
use crate::trial::Trial;

const COMMAND_LIMIT: Duration = Duration::from_secs(90);

/// These statements store something that earlier releases cannot read.
const CHANGES: [&str; 4] = [
    "CREATE DATABASE shop",
    "CREATE ROLE clerk",
    "CREATE FULLTEXT INDEX names FOR (n:Ware) ON EACH [n.name] OPTIONS {indexConfig: {`fulltext.analyzer`: 'german'}}",
    "CREATE (:Ware {name: 'Tassen', id: uuid(1, 2), shape: vector([3, 4], 2, INT8)})-[:FITS]->(:Ware {name: 'Teller'})",
];

const PREPARATIONS: [&str; 5] = [
    "GRANT ACCESS ON DATABASE shop TO clerk",
    "USE shop CREATE (:Ware {name: 'Tee'})",
    "CREATE TEXT INDEX FOR (n:Ware) ON (n.name)",
    "CREATE VECTOR INDEX shapes FOR (n:Ware) ON n.shape",
    "CALL db.awaitIndexes(60)",
];

/// Each of these statements returns one row, in which `holds` is true.
const FACTS: [&str; 10] = [
    "USE shop MATCH (n) RETURN collect(n.name) = ['Tee'] AS holds",
    "SHOW ROLE clerk PRIVILEGES YIELD graph RETURN graph = 'shop' AS holds",
    "CALL db.index.fulltext.queryNodes('names', 'Tasse') YIELD node RETURN node.id = uuid(1, 2) AS holds",
    "MATCH (n:Ware) WHERE n.name CONTAINS 'elle' RETURN n.name = 'Teller' AS holds",
    "MATCH (n:Ware) SEARCH n IN (VECTOR INDEX shapes FOR [1, 1] LIMIT 1) RETURN n.shape = vector([3, 4], 2, INT8) AS holds",
    "MATCH (:Ware)-[r:FITS]->() RETURN count(r) = 1 AS holds",
    "CALL gds.graph.project('wares', 'Ware', 'FITS') YIELD nodeCount RETURN nodeCount = 2 AS holds",
    "CALL gds.wcc.stats('wares') YIELD componentCount RETURN componentCount = 1 AS holds",
    "CALL kotoba.statementStatistics() YIELD calls RETURN sum(calls) > 0 AS holds",
    "CALL dbms.components() YIELD versions RETURN versions = ['5.26.0'] AS holds",
];

/// Checks that nothing can prevent a rollback before the upgrade is finished.
pub async fn are_refused(trial: &mut Trial) -> Result<()> {
    for statement in CHANGES {
        let output = trial.kotoba(&["query", statement]).await?.output(COMMAND_LIMIT).await?;
        let said = last_lines(&output);
        ensure!(
            !output.status.success() && said.contains("kotoba upgrade"),
            "`{statement}` was not refused because of the upgrade:{said}"
        );
    }
    Ok(())
}

pub async fn work(trial: &mut Trial) -> Result<()> {
    for statement in CHANGES.into_iter().chain(PREPARATIONS) {
        trial.kotoba(&["query", statement]).await?.run(COMMAND_LIMIT).await?;
    }
    for statement in FACTS {
        let query = trial.kotoba(&["query", "--output", "json", statement]).await?;
        let rows = query.run(COMMAND_LIMIT).await?;
        ensure!(rows.trim() == r#"{"holds":true}"#, "`{statement}` returned {rows:?}");
    }
    say("the features of the new format level work");
    Ok(())
}
