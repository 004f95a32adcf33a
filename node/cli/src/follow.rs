//! `kotoba follow …` and `kotoba read-only`: a second cluster that follows the first, and takes over from it.

use std::io::Write;
use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};
use kotoba_backup::{self as backup, Progress};
use kotoba_graph::change::{Position, time_text};
use kotoba_proto::v1::FollowStatus;
use kotoba_proto::{KotobaCluster, Options};

use crate::backup::{reported, resumable};
use kotoba_terminal::login::LoginArgs;
use kotoba_terminal::output::{Output, Record, confirm};
use kotoba_terminal::shown::Shown;
use kotoba_terminal::{CliError, ClientArgs};

/// Keep a second cluster up to date with the changes of the first, and promote it
#[derive(Debug, Subcommand)]
pub enum FollowCommand {
    /// Apply the changes of the source to the follower, until the command is stopped or the follower is promoted
    #[command(after_help = "\
--cluster names the follower, which was made by `kotoba restore --follower`. The command waits while either cluster is
unavailable. It needs the role backup in both. See docs/disaster-recovery.md.

Examples:
  kotoba follow run --source a:7700 --cluster b:7700")]
    Run(RunArgs),
    /// Show the position and the lag of a follower
    #[command(after_help = "Examples:
  kotoba follow status --cluster b:7700 -o json")]
    Status,
    /// Make a follower take writes
    #[command(after_help = "\
A switchover makes the source read-only, applies its last changes, and loses nothing. A failover does not ask the source.
If the command is interrupted, run it again. It needs the role admin. See docs/disaster-recovery.md.

Examples:
  kotoba follow promote --source a:7700 --cluster b:7700
  kotoba follow promote --failover --cluster b:7700        when the source is lost")]
    Promote(PromoteArgs),
}

#[derive(Debug, Args)]
pub struct RunArgs {
    /// Client addresses of the source, in the form of --cluster
    #[arg(long, value_name = "ADDR", env = "KOTOBA_SOURCE", help_heading = "Source")]
    source: String,
    #[command(flatten)]
    login: SourceLogin,
    /// Copy the changes of a source that requires a login into a follower that gives every client all rights
    #[arg(long)]
    allow_anonymous: bool,
    /// For the operator's pods: the error goes into this file, too
    #[arg(long, value_name = "FILE", hide = true)]
    report: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct PromoteArgs {
    /// Client addresses of the source, in the form of --cluster
    #[arg(
        long,
        value_name = "ADDR",
        env = "KOTOBA_SOURCE",
        required_unless_present = "failover",
        help_heading = "Source"
    )]
    source: Option<String>,
    #[command(flatten)]
    login: SourceLogin,
    /// Copy the changes of a source that requires a login into a follower that gives every client all rights
    #[arg(long)]
    allow_anonymous: bool,
    /// Promote without the source; its changes that the follower lacks are lost
    #[arg(long)]
    failover: bool,
    /// Do not ask for a confirmation of a failover
    #[arg(long, requires = "failover")]
    yes: bool,
    /// For the operator's pods: the result as JSON, or the error, goes into this file, too
    #[arg(long, value_name = "FILE", hide = true)]
    report: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(next_help_heading = "Source")]
struct SourceLogin {
    /// Log in to the source as this user; the password comes from KOTOBA_SOURCE_PASSWORD or from --source-password-file
    #[arg(long, value_name = "NAME", env = "KOTOBA_SOURCE_USER")]
    source_user: Option<String>,
    /// A file that holds the password for the source
    #[arg(long, value_name = "FILE")]
    source_password_file: Option<PathBuf>,
    /// Use TLS for the source, and trust this CA instead of the public ones
    #[arg(long, value_name = "FILE", env = "KOTOBA_SOURCE_CA")]
    source_ca: Option<PathBuf>,
    /// Log in to the source with this certificate
    #[arg(long, value_name = "FILE")]
    source_cert: Option<PathBuf>,
    /// Private key of --source-cert, unless the certificate's file also holds the key
    #[arg(long, value_name = "FILE")]
    source_key: Option<PathBuf>,
}

/// Make the cluster refuse writes and schema changes, or take them again
#[derive(Debug, Args)]
#[command(after_help = "\
When `on` has returned, no member commits a client's write. The command needs the role admin.

Examples:
  kotoba read-only on
  kotoba read-only off")]
pub struct ReadOnlyArgs {
    /// Whether the cluster is to be read-only
    #[arg(value_enum)]
    switch: Switch,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

pub(super) async fn run(
    command: FollowCommand,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let follower = client.connect()?;
    let record = match command {
        FollowCommand::Status => status_record(&backup::follow_status(&follower).await?),
        FollowCommand::Run(args) => {
            let shown = Shown::endless(args.report.is_some());
            let followed = async {
                let source = args.login.connect(&args.source, client)?;
                backup::follow(&source, &follower, args.allow_anonymous, &shown).await?;
                shown.remark("the follower was promoted, so there is nothing more to apply");
                Ok(status_record(&backup::follow_status(&follower).await?))
            };
            reported(args.report.as_deref(), followed).await?
        }
        FollowCommand::Promote(args) => reported(args.report.as_deref(), promote(&args, &follower, client)).await?,
    };
    Ok(output.record(record)?)
}

async fn promote(args: &PromoteArgs, follower: &KotobaCluster, client: &ClientArgs) -> Result<Record, CliError> {
    let (before, shown) = (backup::follow_status(follower).await?, Shown::without_bar());
    let source_id = &before.source_cluster_id;
    let promoted = match args.source.as_ref().filter(|_| !args.failover) {
        Some(source) => {
            let source = args.login.connect(source, client)?;
            backup::switch_over(&source, follower, args.allow_anonymous, &shown)
                .await
                .map_err(resumable)?
        }
        None => {
            if !args.yes && !before.is_promoted {
                let until = until_text(before.timestamp, before.time_ms);
                confirm(
                    &format!("a failover loses all changes of cluster {source_id} after {until}"),
                    "nothing was promoted",
                )?;
            }
            let promoted = backup::promote(follower, &shown).await.map_err(resumable)?;
            shown.remark(&format!(
                "the changes of cluster {source_id} after {} are not in this cluster. Nothing stops that cluster from taking \
                 writes: if it comes back, run `kotoba read-only on` there, and list what was lost with `kotoba changes \
                 --no-wait --after {}`",
                until_text(promoted.timestamp, promoted.time_ms),
                Position::after(promoted.timestamp).to_text(source_id)
            ));
            promoted
        }
    };
    Ok(status_record(&FollowStatus {
        is_promoted: true,
        timestamp: promoted.timestamp,
        time_ms: promoted.time_ms,
        lag_ms: None,
        building: String::new(),
        ..before
    }))
}

fn until_text(timestamp: u64, time_ms: u64) -> String {
    match time_ms {
        0 => format!("its backup at timestamp {timestamp}"),
        _ => format!("{} (timestamp {timestamp})", time_text(time_ms)),
    }
}

pub(super) fn status_record(status: &FollowStatus) -> Record {
    let position = Position::after(status.timestamp).to_text(&status.source_cluster_id);
    let time = (status.time_ms > 0).then(|| time_text(status.time_ms));
    let lag = status.lag_ms.map(|lag_ms| lag_ms.to_string());
    let building = Some(status.building.as_str()).filter(|text| !text.is_empty());
    let state = match (status.is_promoted, building) {
        (false, _) => "following",
        (true, Some(_)) => "promoting",
        (true, None) => "promoted",
    };
    Record::new()
        .field("state", state)
        .field("source_cluster_id", status.source_cluster_id.as_str())
        .field("timestamp", status.timestamp)
        .field_as("time", time.clone(), time.unwrap_or_default())
        .field_as("lag_ms", status.lag_ms, lag.unwrap_or_default())
        .json_only("position", position)
        .json_only("building", building)
}

pub(super) async fn run_read_only(
    args: ReadOnlyArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let is_read_only = args.switch == Switch::On;
    crate::changes::calls(&client.connect()?)
        .await?
        .set_read_only(is_read_only)
        .await?;
    Ok(output.record(Record::new().field("is_read_only", is_read_only))?)
}

impl SourceLogin {
    fn connect(&self, addresses: &str, client: &ClientArgs) -> Result<KotobaCluster, CliError> {
        let login = LoginArgs {
            user: self.source_user.clone(),
            password_file: self.source_password_file.clone(),
            token_file: None,
            ca: self.source_ca.clone(),
            cert: self.source_cert.clone(),
            key: self.source_key.clone(),
        };
        let options = Options {
            deadline: client.deadline(),
            unreachable_after: kotoba_terminal::UNREACHABLE_AFTER,
            ..Options::default()
        };
        let credentials = login.credentials_for_source()?.like(addresses);
        Ok(KotobaCluster::connect_as(addresses, options, credentials)?)
    }
}
