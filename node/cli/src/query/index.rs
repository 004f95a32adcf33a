//! `kotoba index`: the indexes, and whether they agree with the records.

use std::io::Write;

use clap::Subcommand;
use kotoba_proto::ClusterError;
use kotoba_proto::v1::Cell;

use super::{cell, print};
use kotoba_terminal::output::Output;
use kotoba_terminal::{CliError, ClientArgs};

const LIST: &str =
    "SHOW INDEXES YIELD name, state, populationPercent, type, entityType, labelsOrTypes, properties, owningConstraint";
const ONLINE: &str = "SHOW INDEXES YIELD name, state WHERE state = 'ONLINE' RETURN name";
const CHECK: &str = "CALL kotoba.checkIndexes()";
const VIOLATIONS: &str = "CALL kotoba.checkConstraints() YIELD name, violations, example WHERE violations > 0 \
                          RETURN name, violations, example";
/// Of a check that `--timeout-s` does not give longer; members allow as much.
const CHECK_WITHIN_S: u64 = 600;

/// List, check and repair indexes; use Cypher to create and drop them
#[derive(Debug, Subcommand)]
pub enum IndexCommand {
    /// List the indexes with their build progress
    #[command(after_help = "Examples:
  kotoba query 'CREATE INDEX FOR (p:Person) ON (p.name)'
  kotoba index list")]
    List,
    /// Compare each index and constraint with the graph, and fail if they differ
    #[command(after_help = "Examples:
  kotoba index check")]
    Check,
    /// Correct the entries of indexes while clients read and write, and then check all indexes
    #[command(after_help = "Examples:
  kotoba index repair")]
    Repair {
        /// The indexes to repair [default: all that are online]
        names: Vec<String>,
    },
}

pub async fn run(command: IndexCommand, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let patient = ClientArgs {
        timeout_s: client.timeout_s.max(CHECK_WITHIN_S),
        ..client.clone()
    };
    match command {
        IndexCommand::List => {
            let records = client.connect()?.read(LIST, Default::default()).await?;
            print(records, None, output, |_| ()).await
        }
        IndexCommand::Check => check(&patient, output).await,
        IndexCommand::Repair { names } => {
            repair(&patient, names).await?;
            check(&patient, output).await
        }
    }
}

async fn check(client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let records = client.connect()?.read(CHECK, Default::default()).await?;
    let mut wrong = Vec::new();
    let look = |row: &[Cell]| {
        if let [name, _, missing, surplus] = row
            && [missing, surplus].into_iter().any(|count| cell::field(count) != "0")
        {
            wrong.push(cell::text(name));
        }
    };
    print(records, None, output, look).await?;
    if !wrong.is_empty() {
        return Err(CliError::Refused(format!(
            "index entries differ from the graph in {}: run `kotoba index repair`, which works while clients read and write",
            wrong.join(", ")
        )));
    }
    // Duplicates are found through the entries, so those have to be right first.
    let broken = broken_constraints(client).await?;
    if broken.is_empty() {
        return Ok(());
    }
    Err(CliError::Refused(broken.join("\n")))
}

/// Describes each constraint that the data break.
async fn broken_constraints(client: &ClientArgs) -> Result<Vec<String>, CliError> {
    let mut broken = Vec::new();
    let mut records = match client.connect()?.read(VIOLATIONS, Default::default()).await {
        Err(ClusterError::Invalid(reason) | ClusterError::Refused(reason)) if reason.contains("ProcedureNotFound") => {
            eprintln!("kotoba: the constraints were not checked, because that needs members of version 0.4.0 or later");
            return Ok(broken);
        }
        records => records?,
    };
    while let Some(row) = records.next().await? {
        if let [name, count, example] = row.as_slice() {
            broken.push(format!(
                "the constraint {} has {} violations, so correct the data or drop it; for example, {}",
                cell::text(name),
                cell::field(count),
                cell::text(example)
            ));
        }
    }
    Ok(broken)
}

async fn repair(client: &ClientArgs, mut names: Vec<String>) -> Result<(), CliError> {
    let cluster = client.connect()?;
    if names.is_empty() {
        let mut records = cluster.read(ONLINE, Default::default()).await?;
        while let Some(row) = records.next().await? {
            names.extend(row.first().map(cell::field));
        }
    }
    for (position, name) in names.iter().enumerate() {
        eprintln!("kotoba: repairing {name:?} ({} of {})", position + 1, names.len());
        let escaped = name.replace('\\', "\\\\").replace('\'', "\\'");
        let statement = format!("CALL kotoba.repairIndex('{escaped}')");
        let mut records = cluster.run(&statement, Default::default()).await?;
        while records.next().await?.is_some() {}
    }
    Ok(())
}
