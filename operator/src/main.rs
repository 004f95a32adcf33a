//! The binary `kotoba-operator`: parse, then run, check an installation, or print the CRD.

use std::io::{self, ErrorKind, Write};

use clap::Parser;
use kotoba_operator::args::{Args, Command};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    match Args::parse().command {
        Command::Check(check) => print(&format!("{}\n", kotoba_operator::check::run(check).await?))?,
        Command::Crd { kind } => print(&kotoba_operator::crdgen::yaml(kind)?)?,
        Command::Reference => print(&format!("{}\n", kotoba_operator::reference::json()?))?,
        Command::Run(run) => {
            kotoba_operator::log::start(&run)?;
            kotoba_operator::run::run(run.into()).await?;
        }
    }
    Ok(())
}

/// A reader such as `head` may close the pipe early, which is not an error.
fn print(text: &str) -> io::Result<()> {
    match io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}
