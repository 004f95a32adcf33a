//! `kotoba export`: one snapshot of the whole graph, as files for other programs.

mod automation;
mod csv;
mod field;
mod folder;
mod graphml;
mod parquet;
mod schema;
mod tables;
mod tally;

use std::io::{self, BufWriter, Stdout, Write};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use folder::Folder;
use futures::future::LocalBoxFuture;
use graphml::GraphMl;
use kotoba_proto::Options;
use kotoba_proto::v1::Row;
use tables::{TableFormat, Tables};

use crate::scan::{Entities, Scan};
use kotoba_terminal::entity::row_record;
use kotoba_terminal::output::{Format, Output, Record, note};
use kotoba_terminal::progress::Bar;
use kotoba_terminal::{CliError, ClientArgs};

/// Write all nodes and relationships of one snapshot into a folder
#[derive(Debug, Args)]
#[command(after_help = "\
Clients can keep writing during an export. The cluster holds the snapshot until the export has read it, unless a disk
runs short. Indexes and constraints go into schema.cypher, and triggers and jobs into automation.cypher. Only the owner
of the files can read them. See docs/export.md.

Examples:
  kotoba export graph/                    CSV with neo4j-admin's headers; `kotoba load graph/` reads it
  kotoba export graph/ --format parquet   the same tables for Spark, pandas and DuckDB
  kotoba export graph/ --format jsonl     one JSON object per line, with ids and content ids
  kotoba export graph/ --format graphml   one file for Gephi and NetworkX
  kotoba export graph/ --as-of 4000127")]
pub struct ExportArgs {
    /// Folder to write to; it must be empty or not exist yet
    dir: PathBuf,
    /// Format of the files
    #[arg(long, value_enum, default_value_t = FileFormat::Csv)]
    format: FileFormat,
}

impl ExportArgs {
    /// JSON Lines and GraphML have lists and strings in place of vectors and UUIDs.
    pub fn keeps_types(&self) -> bool {
        !matches!(self.format, FileFormat::Jsonl | FileFormat::Graphml)
    }
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum FileFormat {
    /// A file for each label and each type
    Csv,
    /// The same tables as Parquet files
    Parquet,
    /// nodes.jsonl and relationships.jsonl
    Jsonl,
    /// graph.graphml, with typed keys
    Graphml,
}

/// What remains to be written after the graph has been read.
enum Pending {
    Nothing,
    Tables(Tables),
    GraphMl(GraphMl),
}

/// Runs the command. The future is boxed so that it is compiled in this crate.
pub fn run<'a>(
    args: ExportArgs,
    client: &'a ClientArgs,
    output: &'a mut Output<BufWriter<Stdout>>,
) -> LocalBoxFuture<'a, Result<(), CliError>> {
    Box::pin(run_command(args, client, output))
}

async fn run_command(args: ExportArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let in_folder = |error| match error {
        CliError::Write(cause) => CliError::Refused(format!("cannot export into {}: {cause}", args.dir.display())),
        other => other,
    };
    let summary = export(&args, client, Bar::start(output.format, 0))
        .await
        .map_err(in_folder)?;
    Ok(output.record(summary)?)
}

async fn export(args: &ExportArgs, client: &ClientArgs, bar: Bar) -> Result<Record, CliError> {
    let folder = Folder::begin(&args.dir)?;
    let cluster = client.connect()?;
    let present = cluster.with_options(Options {
        as_of: None,
        ..cluster.options().clone()
    });
    let has_expiry = schema::write(&present, &folder).await?;
    let has_jobs = automation::write(&present, &folder).await?;
    let mut scan = Scan::begin(cluster, client.deadline(), &bar).await?;
    let read = read_all(args.format, &mut scan, &folder).await;
    let snapshot = scan.snapshot;
    scan.end().await;
    let (counts, pending) = read?;
    let (remarks, neo4j_command) = match pending {
        Pending::Nothing => (Vec::new(), None),
        Pending::Tables(mut tables) => {
            tables.write(&folder, &bar)?;
            (tables.remarks(), tables.neo4j_command())
        }
        Pending::GraphMl(graph) => (Vec::from_iter(graph.finish(&folder)?), None),
    };
    let files = folder.finish()?;
    drop(bar);
    remarks.into_iter().for_each(note);
    if has_expiry || has_jobs {
        note(
            "the scripts of this export switch jobs and expiry off in the database where they run, so that nothing that \
             was loaded is deleted; an admin starts them with ALTER DATABASE name SET OPTION jobs 'on'",
        );
    }
    if let Some(command) = neo4j_command.as_ref().filter(|_| client.output == Format::Table) {
        note(format!(
            "Neo4j imports these files with this command, in their folder:\n  {command}"
        ));
    }
    Ok(Record::new()
        .field("snapshot", snapshot)
        .field("nodes", counts[0])
        .field("relationships", counts[1])
        .field("files", files)
        .json_only("neo4j_admin_command", neo4j_command))
}

/// Returns the numbers of nodes and of relationships, and what is still to be written.
async fn read_all(format: FileFormat, scan: &mut Scan<'_>, folder: &Folder) -> Result<(Vec<u64>, Pending), CliError> {
    let mut counts = Vec::new();
    let mut tables = match format {
        FileFormat::Csv => Tables::new(TableFormat::Csv, folder)?,
        FileFormat::Parquet => Tables::new(TableFormat::Parquet, folder)?,
        FileFormat::Jsonl => {
            for entities in Entities::BOTH {
                let mut file = folder.create(&format!("{}.jsonl", entities.name()))?;
                counts.push(scan.each(entities, |row| write_line(&mut file, row)).await?);
                folder::close(file)?;
            }
            return Ok((counts, Pending::Nothing));
        }
        FileFormat::Graphml => {
            let mut graph = GraphMl::new(folder)?;
            for entities in Entities::BOTH {
                counts.push(scan.each(entities, |row| graph.add(row)).await?);
            }
            return Ok((counts, Pending::GraphMl(graph)));
        }
    };
    for entities in Entities::BOTH {
        counts.push(scan.each(entities, |row| tables.add(row)).await?);
    }
    Ok((counts, Pending::Tables(tables)))
}

fn write_line(file: &mut impl Write, row: Row) -> Result<(), CliError> {
    serde_json::to_writer(&mut *file, &row_record(row)?.to_json()).map_err(io::Error::from)?;
    Ok(file.write_all(b"\n")?)
}
