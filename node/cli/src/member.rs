//! `kotoba member …`: the processes that make up the cluster.

mod leaving;

use std::io::Write;

use clap::{Args, Subcommand};
use kotoba_proto::v1::{GetStatusResponse, MemberHealth, MemberState, MemberStatus};

use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs};

/// List, drain and remove the members of the cluster
#[derive(Debug, Subcommand)]
pub enum MemberCommand {
    /// List all members with their state, health and load
    #[command(after_help = "Examples:
  kotoba member list
  kotoba member list -o json | jq .client_address")]
    List(ListArgs),
    /// Move all replicas off a member, and show the progress
    #[command(after_help = "Examples:
  kotoba member drain 4                                refused if the other members cannot hold all copies
  kotoba member drain 4 --no-wait                      return at once; follow it with `kotoba member list`")]
    Drain(DrainArgs),
    /// Stop draining a member; replicas that have already moved stay where they are until the next rebalance
    #[command(after_help = "Examples:
  kotoba member cancel-drain 4
  kotoba rebalance                                     to give it replicas again")]
    CancelDrain(CancelDrainArgs),
    /// Permanently remove a drained member, a failed member that has no replicas left, or a read replica
    #[command(after_help = "Examples:
  kotoba member drain 4
  kotoba member remove 4")]
    Remove(LeavingArgs),
}

#[derive(Debug, Args)]
pub struct ListArgs {}

#[derive(Debug, Args)]
pub struct LeavingArgs {
    /// Id of the member, as `kotoba member list` shows it
    pub(super) member_id: u64,
    /// Send the request and return without waiting for it to complete
    #[arg(long)]
    pub(super) no_wait: bool,
}

#[derive(Debug, Args)]
pub struct DrainArgs {
    #[command(flatten)]
    pub(super) leaving: LeavingArgs,
    /// Consent to fewer copies of each partition, if the replication factor is automatic and too few members remain
    #[arg(long)]
    pub(super) lower_copies: bool,
}

#[derive(Debug, Args)]
pub struct CancelDrainArgs {
    /// Id of the member, as `kotoba member list` shows it
    pub(super) member_id: u64,
}

pub(super) async fn run(
    command: MemberCommand,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    match command {
        MemberCommand::List(ListArgs {}) => {
            let status = client.connect()?.get_status().await?;
            let records = status.all_members().map(|member| record(member, &status));
            Ok(output.records(records)?)
        }
        MemberCommand::Drain(args) => leaving::drain(&args, client, output).await,
        MemberCommand::CancelDrain(args) => leaving::cancel(args.member_id, client, output).await,
        MemberCommand::Remove(args) => leaving::remove(&args, client, output).await,
    }
}

/// One member as people and programs see it.
pub(super) fn record(member: &MemberStatus, status: &GetStatusResponse) -> Record {
    Record::new()
        .field("id", member.id)
        .field("name", member.name.as_str())
        .field("state", state(member.state()))
        .field("health", health(member.health()))
        .field("zone", member.zone.as_str())
        .field("replicas", member.replicas)
        .field("leaders", member.leaders)
        .field_as("meta_voter", member.meta_voter, meta_role(member, status))
        .json_only("read_replica", status.is_read_replica(member.id))
        .field("client_address", member.client_address.as_str())
        .field("peer_address", member.peer_address.as_str())
        .field_as("disk_available_bytes", member.disk_available_bytes, room(member))
        .field("disk_full", member.disk_full)
        .field("version", member.version.as_str())
        .field("waiting_for", member.waiting_for.as_str())
}

fn room(member: &MemberStatus) -> String {
    match (member.disk_available_bytes, member.disk_full) {
        (0, false) => "unknown".to_owned(),
        (bytes, false) => format!("{} MiB", bytes >> 20),
        (bytes, true) => format!("{} MiB, full: takes no writes", bytes >> 20),
    }
}

fn meta_role(member: &MemberStatus, status: &GetStatusResponse) -> &'static str {
    match (member.id == status.leader_member_id, member.meta_voter) {
        _ if status.is_read_replica(member.id) => "read replica",
        (true, _) => "leader",
        (false, true) => "voter",
        (false, false) => "learner",
    }
}

pub(super) fn state(state: MemberState) -> &'static str {
    match state {
        MemberState::Unspecified => "unknown",
        MemberState::Joining => "joining",
        MemberState::Active => "active",
        MemberState::Draining => "draining",
        MemberState::Removed => "removed",
    }
}

fn health(health: MemberHealth) -> &'static str {
    match health {
        MemberHealth::Unspecified => "unknown",
        MemberHealth::Alive => "alive",
        MemberHealth::Suspected => "suspected",
        MemberHealth::Failed => "failed",
    }
}
