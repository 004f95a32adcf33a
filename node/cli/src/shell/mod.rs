//! `kotoba shell`: Cypher at a prompt, or from a pipe. It speaks Bolt, which has transactions that span statements.

mod addresses;
mod command;
mod completion;
mod connection;
mod grid;
mod input;
mod printer;
mod prompt;
mod session;

use std::io::{BufRead, IsTerminal, Read, Write};

use clap::Args;
use kotoba_graph::limits::MAX_STATEMENT_BYTES;

use self::command::{Flow, Shell};
use self::session::Session;
use crate::output::Output;
use crate::property::{PROPERTY_HELP, PropertyArg, properties};
use crate::query::formulas::Formulas;
use crate::query::script::line_breaks;
use crate::{CliError, ClientArgs, text_file};

/// Open an interactive Cypher shell, with history, completion and transactions
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba shell
  kotoba shell --bolt localhost:7687 --param name=Ada

Without a terminal, the shell reads statements from standard input, writes tab-separated rows, and stops at the first
error.")]
pub struct ShellArgs {
    /// Bolt addresses of one or more members; by default, those that the --cluster members announce, or else the
    /// --cluster addresses with 13 subtracted from the port, so 7700 gives 7687
    #[arg(long, value_name = "HOST:PORT", env = "KOTOBA_BOLT", value_delimiter = ',')]
    bolt: Vec<String>,
    /// Set the parameter $KEY, as KEY=VALUE or KEY:TYPE=VALUE; repeatable
    #[arg(short, long = "param", value_name = "KEY=VALUE", long_help = PROPERTY_HELP)]
    parameters: Vec<PropertyArg>,
    #[command(flatten)]
    formulas: Formulas,
}

pub(super) async fn run(args: ShellArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let parameters = kotoba_wire::properties_from(properties(args.parameters)?);
    let parameters = parameters.map_err(|invalid| CliError::Usage(invalid.to_string()))?;
    let credentials = match args.bolt.iter().any(|address| address.contains("+s://")) {
        true => client.credentials.clone().like("https://"),
        false => client.credentials.clone(),
    };
    let mut session = Session::connect(addresses::find(&args.bolt, client).await?, credentials).await?;
    session.as_of = client.moment;
    let mut shell = Shell::new(session, parameters, args.formulas, output);
    match is_interactive() {
        true => prompt::converse(&mut shell).await?,
        false => read_all(&mut shell).await?,
    }
    shell.finish()
}

fn is_interactive() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Each statement runs as soon as it has come, so a program may wait for its rows.
async fn read_all(shell: &mut Shell<'_, impl Write>) -> Result<(), CliError> {
    let unreadable = |error| CliError::Usage(format!("cannot read standard input: {error}"));
    let (mut stdin, mut pending, mut line) = (std::io::stdin().lock(), String::new(), 1);
    if stdin
        .fill_buf()
        .map_err(unreadable)?
        .first()
        .is_some_and(|first| *first >= 0xef)
    {
        // A byte order mark: a saved file, maybe in UTF-16.
        let text = text_file::read_from(stdin).map_err(unreadable)?;
        return shell.run_text(&text, Some(("standard input", 1))).await.map(drop);
    }
    loop {
        let (before, room) = (pending.len(), (MAX_STATEMENT_BYTES + 1).saturating_sub(pending.len()));
        let has_ended = stdin
            .by_ref()
            .take(room as u64)
            .read_line(&mut pending)
            .map_err(unreadable)?
            == 0;
        if pending.len() > MAX_STATEMENT_BYTES {
            return Err(CliError::Usage(format!(
                "the statement in line {line} has more than {MAX_STATEMENT_BYTES} bytes: use parameters"
            )));
        }
        let length = match has_ended {
            true => pending.len(),
            false if before == 0 || pending[before..].contains([';', '*']) => input::complete_length(&pending),
            false => 0,
        };
        if shell
            .run_text(&pending[..length], Some(("standard input", line)))
            .await?
            == Flow::Exit
            || has_ended
        {
            return Ok(());
        }
        line += line_breaks(pending.drain(..length).as_str());
    }
}
