//! `kotoba index`: the indexes, and whether they agree with the records.

use std::io::Write;

use clap::Subcommand;
use kotoba_proto::v1::Cell;

use super::{cell, print};
use crate::output::Output;
use crate::{CliError, ClientArgs};

const LIST: &str =
    "SHOW INDEXES YIELD name, state, populationPercent, type, entityType, labelsOrTypes, properties, owningConstraint";
const ONLINE: &str = "SHOW INDEXES YIELD name, state WHERE state = 'ONLINE' RETURN name";
const CHECK: &str = "CALL kotoba.checkIndexes()";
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
    /// Compare each index with the graph at one snapshot, and fail if they differ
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
            let records = client.connect()?.run(LIST, Default::default()).await?;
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
    let records = client.connect()?.run(CHECK, Default::default()).await?;
    let mut wrong = Vec::new();
    let look = |row: &[Cell]| {
        if let [name, _, missing, surplus] = row
            && [missing, surplus].into_iter().any(|count| cell::field(count) != "0")
        {
            wrong.push(cell::text(name));
        }
    };
    print(records, None, output, look).await?;
    match wrong.is_empty() {
        true => Ok(()),
        false => Err(CliError::Refused(format!(
            "index entries differ from the graph in {}: run `kotoba index repair`, which works while clients read and write",
            wrong.join(", ")
        ))),
    }
}

async fn repair(client: &ClientArgs, mut names: Vec<String>) -> Result<(), CliError> {
    let cluster = client.connect()?;
    if names.is_empty() {
        let mut records = cluster.run(ONLINE, Default::default()).await?;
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
