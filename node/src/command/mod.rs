//! The command line of the binary: the commands that run members, beside those of `kotoba_cli`, which ask a cluster.

mod completion;
mod config;
mod container;
mod dev;
mod disk;
mod first_member;
mod host;
mod logging;
mod serve;

use std::io::{self, BufWriter, Stdout};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use futures::future::LocalBoxFuture;
use kotoba_cli::{CliError, ClientArgs, CypherShell, Output};
use rustix::fs::Mode;

/// KotobaDB: a distributed property-graph database.
#[derive(Debug, Parser)]
#[command(name = "kotoba", version, after_help = EXAMPLES)]
pub struct Cli {
    #[command(flatten)]
    pub client: ClientArgs,
    #[command(subcommand)]
    pub command: Command,
}

const EXAMPLES: &str = "\
Examples:
  kotoba dev                                           run a three-member cluster on this machine
  kotoba shell                                         open an interactive Cypher shell
  kotoba status                                        show the state of the cluster
  kotoba node create --label Person --property name=Ada --property born:int=1815
  kotoba node find --label Person --where name=Ada -o json
  kotoba edge create KNOWS 1125899906848398 1125899906851935 --property since:date=1833-06-05
  kotoba traverse 1125899906848398 --type KNOWS --max-depth 3
  kotoba path 1125899906848398 1125899906851935
  kotoba load --mapping ldbc-mini.toml data/
  kotoba export graph/
  kotoba backup create backups/
  kotoba bench mixed --clients 16 --duration-s 10

Exit codes: 0 success, 1 refused or not found, 2 usage error, 3 cluster unreachable.";

#[derive(Debug, Subcommand)]
pub enum Command {
    Serve(Box<serve::ServeArgs>),
    Dev(Box<dev::DevArgs>),
    Container(Box<container::ContainerArgs>),
    #[command(flatten)]
    Client(Box<kotoba_cli::Command>),
    #[command(subcommand)]
    Disk(disk::DiskCommand),
    Config(config::ConfigArgs),
    Completion(completion::CompletionArgs),
}

/// Parses the arguments of this process, starts its log, and returns its work.
pub fn of_this_process() -> LocalBoxFuture<'static, ExitCode> {
    let program = std::env::args_os().next().map(PathBuf::from);
    if program.is_some_and(|program| program.ends_with(CypherShell::NAME)) {
        let shell = CypherShell::parse();
        return Box::pin(async { exit_code_of(shell.run().await) });
    }
    let cli = Cli::parse();
    cli.command.start_logging();
    run(cli)
}

/// Runs the command and prints what it answers; an error goes to stderr with what to do about it.
pub fn run(cli: Cli) -> LocalBoxFuture<'static, ExitCode> {
    Box::pin(async move {
        let mut output = Output::new(cli.client.output, BufWriter::new(io::stdout()));
        if cli.command.stores_the_graph() {
            rustix::process::umask(Mode::RWXG | Mode::RWXO);
        }
        let done = cli.command.run(&cli.client, &mut output).await;
        exit_code_of(done.and_then(|()| Ok(output.flush()?)))
    })
}

fn exit_code_of(outcome: Result<(), CliError>) -> ExitCode {
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => error.report(&mut io::stderr()),
    }
}

impl Command {
    async fn run(self, client: &ClientArgs, output: &mut Output<BufWriter<Stdout>>) -> Result<(), CliError> {
        match self {
            Command::Serve(args) => serve::run(*args).await,
            Command::Dev(args) => dev::run(*args).await,
            Command::Container(args) => container::run(*args).await,
            Command::Client(command) => command.run(client, &host::ThisProgram, output).await,
            Command::Disk(command) => disk::run(command).await,
            Command::Config(args) => config::run(args, output),
            Command::Completion(args) => completion::run(args),
        }
    }

    /// The files of these commands hold the graph and the hashes of passwords, so no other account may read them.
    fn stores_the_graph(&self) -> bool {
        match self {
            Command::Serve(_) | Command::Dev(_) | Command::Container(_) | Command::Disk(_) => true,
            Command::Client(command) => matches!(
                **command,
                kotoba_cli::Command::Backup(_)
                    | kotoba_cli::Command::Export(_)
                    | kotoba_cli::Command::Load(_)
                    | kotoba_cli::Command::Migrate(_)
            ),
            Command::Config(_) | Command::Completion(_) => false,
        }
    }

    /// Starts the log of a command; a member's waits for its settings.
    pub fn start_logging(&self) {
        if !matches!(self, Command::Serve(_) | Command::Container(_)) {
            logging::start_from_environment();
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn parse(line: &str) -> Result<Cli, clap::Error> {
        Cli::try_parse_from(words(line))
    }

    /// As a shell divides a line whose quotes stand around whole words.
    fn words(line: &str) -> Vec<&str> {
        let (mut words, mut rest) = (Vec::new(), line.trim_start());
        while let Some(first) = rest.chars().next() {
            let (word, behind) = match first {
                '\'' | '"' => rest[1..].split_once(first).unwrap(),
                _ => rest.split_once(' ').unwrap_or((rest, "")),
            };
            words.push(word);
            rest = behind.trim_start();
        }
        words
    }

    #[test]
    fn the_definition_of_the_command_line_is_sound() {
        Cli::command().debug_assert();
    }

    #[test]
    fn every_example_in_the_help_parses() {
        let mut command = Cli::command();
        let mut helps = vec![command.clone().render_long_help().to_string()];
        collect_helps(&mut command, &mut helps);
        let examples: Vec<_> = helps.iter().flat_map(|help| help.lines()).filter_map(example).collect();
        assert!(examples.len() > 15, "{}", examples.len());
        for line in examples {
            parse(line).unwrap_or_else(|error| panic!("{line}\n{error}"));
        }
    }

    fn collect_helps(command: &mut clap::Command, helps: &mut Vec<String>) {
        for subcommand in command.get_subcommands_mut() {
            helps.push(subcommand.clone().render_long_help().to_string());
            collect_helps(subcommand, helps);
        }
    }

    /// An example is an indented line that starts with the program; two spaces end it and start its remark.
    fn example(line: &str) -> Option<&str> {
        let line = line.strip_prefix("  ")?;
        let command = line.split("   ").next()?.split(" | ").next()?;
        command.starts_with("kotoba ").then_some(command)
    }

    #[test]
    fn client_flags_are_taken_before_and_after_the_command() {
        for line in ["kotoba -c a:1 -o json status", "kotoba status -c a:1 -o json"] {
            let cli = parse(line).unwrap();
            assert_eq!(cli.client.cluster, "a:1");
            assert_eq!(cli.client.output, kotoba_cli::Format::Json);
        }
    }

    #[test]
    fn a_typing_error_is_a_usage_error() {
        for line in [
            "kotoba",
            "kotoba statos",
            "kotoba node get x",
            "kotoba traverse",
            "kotoba node create --property age:int=x",
            "kotoba node find --where age!30",
            "kotoba node find --cursor x",
            "kotoba node find --all --limit 3",
            "kotoba path 1",
            "kotoba path 1 2 --max-depth 33",
        ] {
            assert_eq!(parse(line).unwrap_err().exit_code(), 2, "{line}");
        }
    }
}
