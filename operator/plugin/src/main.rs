//! The binary `kubectl-kotoba`, which kubectl finds on the PATH: parse, run, say what went wrong.

use std::io::Write;
use std::process::ExitCode;

use clap::Parser;
use kotoba_kubectl::args::Args;
use kotoba_kubectl::complete;

#[tokio::main]
async fn main() -> ExitCode {
    let mut stdout = std::io::stdout().lock();
    let words: Vec<String> = std::env::args_os()
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let outcome = match words.split_first() {
        Some((program, typed)) if program.ends_with(complete::PROGRAM) => {
            writeln!(stdout, "{}", complete::lines(typed).join("\n")).map_err(Into::into)
        }
        Some(_) | None => kotoba_kubectl::run::run(Args::parse(), &mut stdout).await,
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => error.report(&mut std::io::stderr()),
    }
}
