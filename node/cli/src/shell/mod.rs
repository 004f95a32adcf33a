//! `kotoba shell`: Cypher at a prompt, or from a pipe. It speaks Bolt, which has transactions that span statements.

mod addresses;
mod command;
mod completion;
mod grid;
mod printer;
mod prompt;
mod session;

use std::io::{IsTerminal, Write};

use clap::Args;
use kotoba_graph::limits::MAX_STATEMENT_BYTES;
use kotoba_proto::value::Properties;

use self::command::{Flow, Shell};
use self::session::Session;
use crate::property::{PROPERTY_HELP, PropertyArg, properties};
use crate::query::Remainder;
use crate::query::formulas::Formulas;
use crate::query::script_reader::ScriptReader;
use kotoba_terminal::output::Output;
use kotoba_terminal::{CliError, ClientArgs};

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
    let mut shell = open(&args.bolt, properties(args.parameters)?, args.formulas, client, output).await?;
    match is_interactive() {
        true => prompt::converse(&mut shell).await?,
        // Each statement runs as soon as it has come, so a program may wait for its rows.
        false => drop(shell.run_script(ScriptReader::of_standard_input(), 0).await?),
    }
    shell.finish()
}

/// Runs what `kotoba query` has left of a script.
pub(super) async fn continue_script(
    Remainder { part, rest, parameters }: Remainder,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let mut shell = open(&[], parameters, Formulas::default(), client, output).await?;
    if shell.run_text(&part.text, Some((&rest.name, part.first_line))).await? == Flow::Continue {
        shell.run_script(rest, MAX_STATEMENT_BYTES).await?;
    }
    shell.finish()
}

async fn open<'a, W: Write>(
    bolt: &[String],
    parameters: Properties,
    formulas: Formulas,
    client: &ClientArgs,
    output: &'a mut Output<W>,
) -> Result<Shell<'a, W>, CliError> {
    let parameters = kotoba_wire::properties_from(parameters);
    let parameters = parameters.map_err(|invalid| CliError::Usage(invalid.to_string()))?;
    let credentials = match bolt.iter().any(|address| address.contains("+s://")) {
        true => client.credentials.clone().like("https://"),
        false => client.credentials.clone(),
    };
    let mut session = Session::connect(addresses::find(bolt, client).await?, credentials).await?;
    session.as_of = client.moment;
    session.database.clone_from(&client.database);
    Ok(Shell::new(session, parameters, formulas, output))
}

fn is_interactive() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}
