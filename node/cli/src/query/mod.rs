//! `kotoba query`: Cypher from an argument, a file or standard input.

pub mod formulas;
pub mod index;
pub mod script;
pub mod script_reader;

use std::io::Write;
use std::path::PathBuf;

use clap::Args;
use kotoba_graph::limits::MAX_STATEMENT_BYTES;
use kotoba_proto::cluster::Records;
use kotoba_proto::terminal::{printable_json, printable_lines};
use kotoba_proto::v1::{Cell, Summary};
use kotoba_proto::value::Properties;

use self::formulas::Formulas;
use self::script::{line_breaks, pieces};
use self::script_reader::{Part, ScriptReader};
use crate::property::{PROPERTY_HELP, PropertyArg, properties};
use kotoba_terminal::cell;
use kotoba_terminal::output::{Format, Output, ROWS_PER_TABLE, note};
use kotoba_terminal::table::Table;
use kotoba_terminal::{CliError, ClientArgs};

/// Run Cypher statements, each in its own transaction, and stop at the first error
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba query \"CREATE (:Person {name: 'Ada'})-[:KNOWS]->(:Person {name: 'Bob'})\"
  kotoba query 'MATCH (p:Person {name: $name})-->(friend) RETURN friend.name' --param name=Ada
  kotoba query --file report.cypher --csv

A script may have any size. From its first command of the shell on, such as :begin, it runs as in `kotoba shell`.")]
pub struct QueryArgs {
    /// Statements, separated by ';'; if neither they nor --file are given, statements are read from standard input
    #[arg(value_name = "CYPHER", conflicts_with = "file")]
    text: Option<String>,
    /// Read the statements from this file
    #[arg(short, long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Set the parameter $KEY, as KEY=VALUE or KEY:TYPE=VALUE; repeatable
    #[arg(short, long = "param", value_name = "KEY=VALUE", long_help = PROPERTY_HELP)]
    parameters: Vec<PropertyArg>,
    /// Print the result as CSV, with the column names in the first line
    #[arg(long)]
    csv: bool,
    #[command(flatten)]
    formulas: Formulas,
}

/// The rest of a script, from its first command of the shell on.
pub(crate) struct Remainder {
    pub part: Part,
    pub rest: ScriptReader,
    pub parameters: Properties,
}

/// Returns what only the shell can run.
pub(super) async fn run(
    args: QueryArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<Option<Remainder>, CliError> {
    if args.formulas.are_escaped && !args.csv {
        return Err(CliError::Usage("--escape-formulas needs --csv".to_owned()));
    }
    let mut script = match (args.text, &args.file) {
        (Some(text), _) => ScriptReader::of_text(text),
        (None, Some(file)) => ScriptReader::of_file(file)?,
        (None, None) => ScriptReader::of_standard_input(),
    };
    let (parameters, cluster, mut done) = (properties(args.parameters)?, client.connect()?, 0_u64);
    while let Some(part) = script.next_part(MAX_STATEMENT_BYTES)? {
        let mut pieces = pieces(&part.text).peekable();
        while let Some(piece) = pieces.next() {
            let line = || part.first_line + line_breaks(&part.text[..piece.start]);
            if piece.is_command() && args.csv {
                return Err(CliError::Usage(format!(
                    "line {} has a command of the shell, which --csv cannot run; the {done} statements before it are committed",
                    line()
                )));
            }
            if piece.is_command() {
                let (first_line, text) = (line(), part.text[piece.start..].to_owned());
                return Ok(Some(Remainder {
                    part: Part { first_line, text },
                    rest: script,
                    parameters,
                }));
            }
            let ran = async {
                let records = cluster.run(piece.text, parameters.clone()).await?;
                print(records, args.csv.then_some(args.formulas), output, |_| ()).await
            };
            ran.await.map_err(CliError::of_statement).inspect_err(|_| {
                if done > 0 || pieces.peek().is_some() {
                    note(format!(
                        "the statement in line {} has failed; the {done} before it are committed",
                        line()
                    ));
                }
            })?;
            done += 1;
        }
    }
    if done == 0 {
        return Err(CliError::Usage("there is no statement to run".to_owned()));
    }
    Ok(None)
}

async fn print(
    mut records: Records,
    csv: Option<Formulas>,
    output: &mut Output<impl Write>,
    mut look: impl FnMut(&[Cell]),
) -> Result<(), CliError> {
    let (is_csv, formulas) = (csv.is_some(), csv.unwrap_or_default());
    let columns = records.columns().to_vec();
    let mut table = Table::named(columns.clone());
    if is_csv && !columns.is_empty() {
        output.text(&csv_line(
            columns.iter().map(|name| formulas.text(name.clone())),
            formulas,
        ))?;
    }
    while let Some(row) = records.next().await? {
        look(&row);
        match output.format {
            _ if is_csv => output.text(&csv_line(
                row.iter().map(|own| formulas.field(own, cell::field(own))),
                formulas,
            ))?,
            Format::Json => {
                let object = columns.iter().cloned().zip(row.iter().map(cell::json)).collect();
                output.text(&(printable_json(&serde_json::Value::Object(object)) + "\n"))?;
            }
            Format::Table => table.push(row.iter().map(cell::text)),
        }
        if table.waiting_rows() == ROWS_PER_TABLE {
            output.text(&table.render())?;
        }
    }
    if !is_csv && output.format == Format::Table && !columns.is_empty() {
        output.text(&table.render())?;
    }
    if let Some(plan) = records.summary().map(|summary| printable_lines(summary.plan.clone())) {
        match !is_csv && output.format == Format::Table {
            true => output.text(&plan)?,
            false => eprint!("{plan}"),
        }
    }
    output.flush()?;
    records.summary().and_then(changes).into_iter().for_each(note);
    Ok(())
}

/// A pipe or a file gets the data as they are.
fn csv_line(fields: impl Iterator<Item = String>, formulas: Formulas) -> String {
    // Some spreadsheets also divide fields at semicolons and tabs, after which a formula could begin.
    let style = if formulas.are_escaped {
        csv::QuoteStyle::NonNumeric
    } else {
        csv::QuoteStyle::Necessary
    };
    let mut writer = csv::WriterBuilder::new().quote_style(style).from_writer(Vec::new());
    writer.write_record(fields).expect("memory takes every byte");
    let line = String::from_utf8_lossy(&writer.into_inner().unwrap_or_default()).into_owned();
    match std::io::IsTerminal::is_terminal(&std::io::stdout()) {
        true => printable_lines(line),
        false => line,
    }
}

fn changes(summary: &Summary) -> Option<String> {
    let counts = summary
        .counters
        .iter()
        .map(|(name, count)| format!("{} {count}", name.replace('-', " ")));
    (!summary.counters.is_empty())
        .then(|| format!("{}; bookmark {}", Vec::from_iter(counts).join(", "), summary.bookmark))
}
