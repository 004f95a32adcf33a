//! Runs the statements with which the upgrade steps use the features of a format level.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::process::last_lines;
use crate::trial::Trial;
use crate::wait::{until, when_none};

pub const COMMAND_LIMIT: Duration = Duration::from_secs(90);
const HOLDS: &str = r#"{"holds":true}"#;

pub async fn run_all(trial: &mut Trial, statements: &[&str]) -> Result<()> {
    for statement in statements {
        trial.kotoba(&["query", statement]).await?.run(COMMAND_LIMIT).await?;
    }
    Ok(())
}

/// Checks that a statement fails with a message that contains these words.
pub async fn is_refused(trial: &mut Trial, statement: &str, words: &str) -> Result<()> {
    let output = trial.kotoba(&["query", statement]).await?.output(COMMAND_LIMIT).await?;
    let said = last_lines(&output);
    ensure!(
        !output.status.success() && said.contains(words),
        "`{statement}` was not refused with the words {words:?}:{said}"
    );
    Ok(())
}

/// Checks that the statements wait for the end of the upgrade, so that they cannot prevent a rollback.
pub async fn wait_for_upgrade(trial: &mut Trial, statements: &[&str]) -> Result<()> {
    for statement in statements {
        is_refused(trial, statement, "kotoba upgrade").await?;
    }
    Ok(())
}

/// Checks that each statement returns one row, in which `holds` is true.
pub async fn hold(trial: &mut Trial, facts: &[&str]) -> Result<()> {
    for statement in facts {
        let query = trial.kotoba(&["query", "--output", "json", statement]).await?;
        let rows = query.run(COMMAND_LIMIT).await?;
        ensure!(rows.trim() == HOLDS, "`{statement}` returned {rows:?}");
    }
    Ok(())
}

/// Waits until a statement returns one row, in which `holds` is true.
pub async fn comes_to_hold(trial: &mut Trial, fact: &str) -> Result<()> {
    let address = trial.address().await?;
    until(fact, COMMAND_LIMIT, || async {
        let query = trial.kotoba_at(&address).args(["query", "--output", "json", fact]);
        let rows = query.run(COMMAND_LIMIT).await?;
        Ok(when_none((rows.trim() != HOLDS).then_some(rows)))
    })
    .await
}
