//! `kotoba export`: one snapshot of the whole graph, as files for other programs.

mod field;
mod folder;
mod scan;
mod tables;

use std::io::{self, Write};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use folder::Folder;
use kotoba_proto::v1::Row;
use scan::{Entities, Scan};
use tables::Tables;

use crate::entity::row_record;
use crate::output::{Output, Record, note};
use crate::progress::Bar;
use crate::{CliError, ClientArgs};

/// Write all nodes and relationships of one snapshot into a folder
#[derive(Debug, Args)]
#[command(after_help = "\
Clients can keep writing during an export. The whole graph must be read before the snapshot expires, which happens
after storage.history_retention_s (ten minutes by default). Indexes, constraints and earlier versions are not
exported. See docs/export.md.

Examples:
  kotoba export graph/                    CSV with neo4j-admin's headers; `kotoba load graph/` reads it
  kotoba export graph/ --format jsonl     one JSON object per line, with ids and content ids
  kotoba export graph/ --as-of 4000127")]
pub struct ExportArgs {
    /// Folder to write to; it must be empty or not exist yet
    dir: PathBuf,
    /// Format of the files
    #[arg(long, value_enum, default_value_t = FileFormat::Csv)]
    format: FileFormat,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum FileFormat {
    /// A file for each label and each type
    Csv,
    /// nodes.jsonl and relationships.jsonl
    Jsonl,
}

pub(super) async fn run(
    args: ExportArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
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
    let mut scan = Scan::begin(client.connect()?, client.deadline(), &bar).await?;
    let mut counts = Vec::new();
    let mut remarks = Vec::new();
    match args.format {
        FileFormat::Jsonl => {
            for entities in Entities::BOTH {
                let mut file = folder.create(&format!("{}.jsonl", entities.name()))?;
                counts.push(scan.each(entities, |row| write_line(&mut file, row)).await?);
                folder::close(file)?;
            }
        }
        FileFormat::Csv => {
            let mut tables = Tables::new(&folder)?;
            for entities in Entities::BOTH {
                counts.push(scan.each(entities, |row| tables.add(row)).await?);
            }
            remarks = tables.write(&folder, &bar)?;
        }
    }
    let (snapshot, files) = (scan.snapshot, folder.finish()?);
    drop(bar);
    remarks.into_iter().for_each(note);
    Ok(Record::new()
        .field("snapshot", snapshot)
        .field("nodes", counts[0])
        .field("relationships", counts[1])
        .field("files", files))
}

fn write_line(file: &mut impl Write, row: Row) -> Result<(), CliError> {
    serde_json::to_writer(&mut *file, &row_record(row)?.to_json()).map_err(io::Error::from)?;
    Ok(file.write_all(b"\n")?)
}
