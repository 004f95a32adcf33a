//! Reads the nodes or the relationships of Neo4j, checks them, and writes them into a spool.

use std::fmt;
use std::path::Path;

use indicatif::HumanCount;
use kotoba_backup::Progress as _;
use serde::{Deserialize, Serialize};

use super::entity::Adaptation;
use super::neo4j::Neo4j;
use super::work_dir::unusable;
use crate::load::spooled::SpoolWriter;
use crate::load::summary::Summary;
use crate::scan::Entities;
use kotoba_terminal::CliError;
use kotoba_terminal::output::Format;
use kotoba_terminal::shown::Shown;

const MAX_EXAMPLES: usize = 100;
pub(super) const ROWS_PER_REPORT: u64 = 1_024;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Copied {
    /// This also counts the entities that were left out.
    pub read: u64,
    pub summary: Summary,
    pub unsupported: Unsupported,
}

/// The values, indexes and constraints that cannot be moved.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Unsupported {
    pub count: u64,
    pub examples: Vec<String>,
}

impl Unsupported {
    pub(super) fn push(&mut self, describe: impl FnOnce() -> String) {
        self.count += 1;
        if self.examples.len() < MAX_EXAMPLES {
            self.examples.push(describe());
        }
    }

    pub(super) fn add(&mut self, other: Unsupported) {
        self.count += other.count;
        self.examples.extend(other.examples);
        // The schema is checked last, and gets the rest of the list.
        self.examples.truncate(MAX_EXAMPLES / 2);
    }
}

/// Each example begins a new line.
impl fmt::Display for Unsupported {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for example in &self.examples {
            write!(formatter, "\n  {example}")?;
        }
        match self.count - self.examples.len() as u64 {
            0 => Ok(()),
            more => write!(formatter, "\n  and {} more", HumanCount(more)),
        }
    }
}

/// Without a path, the entities are only checked. The spool is on disk when this returns.
pub(super) async fn copy(
    neo4j: &mut Neo4j,
    entities: Entities,
    adaptation: &Adaptation,
    path: Option<&Path>,
    format: Format,
) -> Result<Copied, CliError> {
    let (total, shown) = (neo4j.count(entities).await?, Shown::new(format));
    let doing = match entities {
        Entities::Nodes => "reading nodes",
        Entities::Relationships => "reading relationships",
    };
    let failed = unusable(path.unwrap_or(Path::new("")));
    let mut spool = path.map(SpoolWriter::create).transpose().map_err(&failed)?;
    let mut copied = Copied::default();
    let reading = neo4j.each(entities, |mut entity| {
        if copied.read.is_multiple_of(ROWS_PER_REPORT) {
            shown.advance(doing, copied.read, total, 0);
        }
        copied.read += 1;
        adaptation.add_id(&mut entity)?;
        let unsupported = &mut copied.unsupported;
        let Some(entity) =
            entity.without_unsupported(|entity, problem| unsupported.push(|| format!("{entity}: {problem}")))
        else {
            return Ok(());
        };
        copied.summary.count(entities, entity.group(), 1);
        match &mut spool {
            Some(spool) => spool.push(&entity.into_row()).map_err(&failed),
            None => Ok(()),
        }
    });
    reading.await?;
    spool.map(SpoolWriter::finish).transpose().map_err(&failed)?;
    Ok(copied)
}
