//! `kotoba index`: the indexes, and whether they agree with the records.

use std::io::Write;

use clap::Subcommand;
use kotoba_proto::v1::Cell;

use super::{cell, print};
use crate::output::Output;
use crate::{CliError, ClientArgs};

const LIST: &str =
    "SHOW INDEXES YIELD name, state, populationPercent, type, entityType, labelsOrTypes, properties, owningConstraint";
/// Of a check that `--timeout-s` does not give longer; members allow as much.
const CHECK_WITHIN_S: u64 = 600;

/// List and check indexes; use Cypher to create and drop them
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
}

pub async fn run(command: IndexCommand, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    if let IndexCommand::List = command {
        return print(
            client.connect()?.run(LIST, Default::default()).await?,
            false,
            output,
            |_| (),
        )
        .await;
    }
    let patient = ClientArgs {
        timeout_s: client.timeout_s.max(CHECK_WITHIN_S),
        ..client.clone()
    };
    let (records, mut wrong) = (
        patient
            .connect()?
            .run("CALL kotoba.checkIndexes()", Default::default())
            .await?,
        Vec::new(),
    );
    let look = |row: &[Cell]| {
        if let [name, _, missing, surplus] = row
            && [missing, surplus].into_iter().any(|count| cell::field(count) != "0")
        {
            wrong.push(cell::text(name));
        }
    };
    print(records, false, output, look).await?;
    match wrong.is_empty() {
        true => Ok(()),
        false => Err(CliError::Refused(format!(
            "index entries differ from the graph in {}: drop each of these indexes and create it again",
            wrong.join(", ")
        ))),
    }
}
