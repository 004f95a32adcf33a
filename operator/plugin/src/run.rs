//! What each command does, from what was typed to what is printed.

use std::io::Write;

use clap::CommandFactory;
use clap_complete::Shell;
use k8s_openapi::jiff::Timestamp;
use kotoba_operator::crd::KotobaCluster;

use crate::args::{Args, Command, DrainArgs, Format, MemberArgs};
use crate::error::Error;
use crate::explain::{self, Finding};
use crate::leave::{self, Request};
use crate::resource::{Kubernetes, connect};
use crate::{backups, console, kubectl, output, report, requests, rescue, restore, show, table};

pub async fn run(args: Args, out: &mut impl Write) -> Result<(), Error> {
    if let Command::Completion { shell } = args.command {
        return Ok(out.write_all(&completion(shell))?);
    }
    let kubernetes = connect(args.access.clone()).await?;
    let format = args.output;
    match args.command {
        Command::Status(typed) => status(
            out,
            format,
            &explain::checked_cluster(&kubernetes, &typed.cluster).await?,
        ),
        Command::Members(typed) => {
            let cluster = explain::checked_cluster(&kubernetes, &typed.cluster).await?;
            Ok(output::records(out, format, &show::members(&cluster))?)
        }
        Command::Partitions(typed) => {
            let cluster = explain::checked_cluster(&kubernetes, &typed.cluster).await?;
            Ok(output::pairs(out, format, &show::partitions(&cluster))?)
        }
        Command::Drain(DrainArgs { member, lower_copies }) => {
            ask(out, format, &kubernetes, &member, Request::Drain { lower_copies }).await
        }
        Command::Cancel(typed) => ask(out, format, &kubernetes, &typed, Request::Cancel).await,
        Command::Restart(typed) => {
            kubernetes.ask_for_restart(&typed.cluster, now()).await?;
            let says = format!(
                "Requested; `kubectl kotoba status {}` shows the progress.",
                typed.cluster
            );
            say(out, format, says)
        }
        Command::Explain(typed) => findings(out, format, &explain::cluster(&kubernetes, &typed.cluster).await?),
        Command::Logs(_) if format == Format::Json => Err(Error::Refused(
            "logs are printed as they were written: set spec.config.logFormat instead of --output".to_owned(),
        )),
        Command::Logs(typed) => kubectl::logs(&kubernetes, &args.access, typed).await,
        Command::Shell(mut typed) => {
            typed
                .arguments
                .extend((format == Format::Json).then(|| "--output=json".to_owned()));
            kubectl::shell(&kubernetes, &args.access, typed).await
        }
        Command::Move(typed) => say(out, format, requests::move_member(&kubernetes, typed).await?),
        Command::Promote(typed) => say(out, format, requests::promote(&kubernetes, typed).await?),
        Command::Backup(typed) => say(out, format, Box::pin(backups::create(&kubernetes, typed)).await?),
        Command::Restore(typed) => say(out, format, Box::pin(restore::restore(&kubernetes, typed)).await?),
        Command::Rescue(typed) => say(out, format, Box::pin(rescue::rescue(&kubernetes, &typed)).await?),
        Command::Backups(typed) => Ok(output::records(
            out,
            format,
            &Box::pin(backups::list(&kubernetes, typed)).await?,
        )?),
        Command::Report(typed) => Ok(writeln!(out, "{:#}", report::collect(&kubernetes, &typed).await?)?),
        Command::Console(typed) => console::serve(kubernetes, typed, out).await,
        Command::Completion { shell } => Ok(out.write_all(&completion(shell))?),
    }
}

/// People get lines and a table; programs the status as the API has it, since each of its fields is documented there.
fn status(out: &mut impl Write, format: Format, cluster: &KotobaCluster) -> Result<(), Error> {
    if format == Format::Json {
        return Ok(writeln!(out, "{}", show::whole(cluster))?);
    }
    output::pairs(out, format, &show::summary(cluster))?;
    let conditions = show::conditions(cluster);
    if !conditions.is_empty() {
        writeln!(out)?;
    }
    Ok(output::records(out, format, &conditions)?)
}

async fn ask(
    out: &mut impl Write,
    format: Format,
    kubernetes: &Kubernetes,
    typed: &MemberArgs,
    request: Request,
) -> Result<(), Error> {
    let cluster = kubernetes.cluster(&typed.cluster).await?;
    let progress = leave::ask(kubernetes, &cluster, &typed.member, request).await?;
    Ok(output::records(out, format, &[show::progress(&progress)])?)
}

fn say(out: &mut impl Write, format: Format, says: String) -> Result<(), Error> {
    findings(out, format, &[Finding { says, to_do: None }])
}

/// Sentences for people, each with what to do below it.
fn findings(out: &mut impl Write, format: Format, findings: &[Finding]) -> Result<(), Error> {
    if format == Format::Json {
        let records: Vec<_> = findings.iter().map(Finding::record).collect();
        return Ok(output::records(out, format, &records)?);
    }
    for finding in findings {
        writeln!(out, "{}", table::printable(&finding.says))?;
        if let Some(to_do) = &finding.to_do {
            writeln!(out, "  To do: {to_do}")?;
        }
    }
    Ok(())
}

/// Whole seconds: finer than a person types.
fn now() -> Timestamp {
    let now = Timestamp::now();
    Timestamp::from_second(now.as_second()).unwrap_or(now)
}

fn completion(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Args::command(), "kubectl-kotoba", &mut script);
    script
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shell_gets_a_script_that_knows_the_commands() {
        for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
            let script = String::from_utf8(completion(shell)).unwrap();
            assert!(script.contains("explain") && script.contains("partitions"), "{shell}");
        }
    }
}
