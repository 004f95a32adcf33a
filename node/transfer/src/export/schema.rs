//! Writes the statements that create the indexes and constraints, for KotobaDB and for Neo4j alike.

use std::io::Write;

use kotoba_proto::{ClusterError, KotobaCluster, Options};

use super::folder::{self, Folder};
use crate::load::read_back::SCHEMA_FILE;
use kotoba_terminal::CliError;
use kotoba_terminal::cell;
use kotoba_terminal::output::note;

const LISTINGS: [&str; 2] = [
    "SHOW CONSTRAINTS YIELD createStatement",
    "SHOW INDEXES YIELD type, owningConstraint, createStatement \
     WHERE type <> 'LOOKUP' AND owningConstraint IS NULL RETURN createStatement",
];

/// A graph without indexes and constraints gets no file.
pub(super) async fn write(cluster: &KotobaCluster, folder: &Folder) -> Result<(), CliError> {
    let cluster = cluster.with_options(Options {
        as_of: None,
        ..cluster.options().clone()
    });
    let mut script = String::new();
    for listing in LISTINGS {
        let rows = match cell::table(&cluster, listing).await {
            // The first release has neither Cypher nor indexes.
            Err(ClusterError::Unsupported { .. }) => return Ok(()),
            Err(ClusterError::Invalid(reason) | ClusterError::Refused(reason)) => {
                note(format!(
                    "warning: the indexes and constraints are not exported: {reason}"
                ));
                return Ok(());
            }
            rows => rows?,
        };
        let statements = rows.iter().filter_map(|row| row["createStatement"].as_str());
        script.extend(statements.flat_map(|statement| [statement, ";\n"]));
    }
    if !script.is_empty() {
        let mut file = folder.create(SCHEMA_FILE)?;
        file.write_all(script.as_bytes())?;
        folder::close(file)?;
    }
    Ok(())
}
