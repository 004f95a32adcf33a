//! Writes the statements that create the indexes and constraints, for KotobaDB and for Neo4j alike.
//!
//! Neo4j has no expiry, so the indexes that have it come last.

use kotoba_proto::{ClusterError, KotobaCluster};

use super::automation::{NAME_DATABASE, SWITCH_JOBS_OFF};
use super::folder::Folder;
use crate::load::read_back::SCHEMA_FILE;
use kotoba_terminal::CliError;
use kotoba_terminal::cell;

const LISTINGS: [&str; 2] = [
    "SHOW CONSTRAINTS YIELD createStatement",
    "SHOW INDEXES YIELD type, owningConstraint, createStatement, options \
     WHERE type <> 'LOOKUP' AND owningConstraint IS NULL RETURN createStatement, options.expireAfter AS expireAfter",
];

/// Returns whether an index has an expiry. A graph without indexes and constraints gets no file.
pub(super) async fn write(cluster: &KotobaCluster, folder: &Folder) -> Result<bool, CliError> {
    let mut script = String::new();
    let mut expiring = String::new();
    for listing in LISTINGS {
        let rows = match cell::table(cluster, listing).await {
            // The first release has neither Cypher nor indexes.
            Err(ClusterError::Unsupported { .. }) => return Ok(false),
            rows => rows?,
        };
        for row in rows {
            let part = if row["expireAfter"].is_null() {
                &mut script
            } else {
                &mut expiring
            };
            part.extend(
                row["createStatement"]
                    .as_str()
                    .into_iter()
                    .flat_map(|statement| [statement, ";\n"]),
            );
        }
    }
    if !expiring.is_empty() {
        script.extend([NAME_DATABASE, SWITCH_JOBS_OFF, &expiring]);
    }
    folder.write_script(SCHEMA_FILE, &script)?;
    Ok(!expiring.is_empty())
}
