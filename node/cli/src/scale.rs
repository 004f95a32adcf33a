//! `kotoba scale`: changes the number of copies and of partitions of a running cluster.

use std::io::Write;

use clap::{ArgGroup, Args};
use kotoba_proto::v1::scale_request::{Automatic, PartitionCount, ReplicationFactor};
use kotoba_proto::v1::{GetStatusResponse, ScaleRequest};
use kotoba_state::placement::MAX_PARTITIONS;

use crate::admin::Admin;
use crate::rebalance::until_balanced;
use crate::status::planned_merges_line;
use kotoba_terminal::output::{Output, Record, confirm};
use kotoba_terminal::{CliError, ClientArgs};

/// Change the number of copies or of partitions while the cluster serves
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("number").required(true).multiple(true))]
#[command(after_help = "Examples:
  kotoba scale --replication-factor 3 --wait
  kotoba scale --replication-factor auto               follow the number of members, up to 3
  kotoba scale --replication-factor 1 --yes            delete copies without a question
  kotoba scale --partitions 64 --wait
  kotoba scale --partitions 1                          merge them, and keep one however many members join
  kotoba scale --partitions auto                       follow the members and the data")]
pub struct ScaleArgs {
    /// Number of copies, 1 to 7, or `auto`
    #[arg(long, value_name = "N|auto", value_parser = parse_factor, group = "number")]
    replication_factor: Option<ReplicationFactor>,
    /// Number of partitions, which is the present one doubled or halved any number of times, or `auto`
    #[arg(long, value_name = "N|auto", value_parser = parse_count, group = "number")]
    partitions: Option<PartitionCount>,
    /// Wait until all partitions and copies are in place
    #[arg(long)]
    wait: bool,
    /// Lower the replication factor without asking for a confirmation
    #[arg(long)]
    yes: bool,
    /// Peer address to send the request to; by default, that of the leader that `kotoba status` shows
    #[arg(long, value_name = "PEER_ADDR")]
    peer: Option<String>,
}

fn parse_factor(text: &str) -> Result<ReplicationFactor, String> {
    match (text, text.parse()) {
        ("auto", _) => Ok(ReplicationFactor::AutomaticReplicationFactor(Automatic {})),
        (_, Ok(factor @ 1..=7)) => Ok(ReplicationFactor::FixedReplicationFactor(factor)),
        _ => Err("give a number from 1 to 7, or `auto`".to_owned()),
    }
}

fn parse_count(text: &str) -> Result<PartitionCount, String> {
    match (text, text.parse()) {
        ("auto", _) => Ok(PartitionCount::AutomaticPartitionCount(Automatic {})),
        (_, Ok(count @ 1..=MAX_PARTITIONS)) => Ok(PartitionCount::FixedPartitionCount(count)),
        _ => Err(format!("give a number from 1 to {MAX_PARTITIONS}, or `auto`")),
    }
}

pub(super) async fn run(args: ScaleArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let status = client.connect()?.get_status().await?;
    if status.scale.is_none() {
        return Err(CliError::Refused(
            "copies and partitions can be changed only after all members are upgraded and the upgrade is finished: \
             see `kotoba upgrade status`"
                .to_owned(),
        ));
    }
    let before = status.membership.unwrap_or_default().replication_factor;
    if let Some(ReplicationFactor::FixedReplicationFactor(factor)) = args.replication_factor
        && factor < before
        && !args.yes
    {
        confirm_lowering(before, factor)?;
    }
    let admin = Admin::of_cluster(args.peer.as_deref(), &status, client).await?;
    let request = ScaleRequest {
        replication_factor: args.replication_factor,
        partition_count: args.partitions,
    };
    let answer = admin.scale(request).await?;
    if args.wait {
        until_balanced(args.peer.as_deref(), client, output).await?;
    }
    let after = client.connect()?.get_status().await?;
    if args.wait {
        check_reached(&args, &after)?;
    }
    if let Some(planned) = planned_merges_line(&after) {
        eprintln!("kotoba: {planned}");
    }
    let growth = after.growth.unwrap_or_default();
    let record = Record::new()
        .field("replication_factor", answer.replication_factor)
        .field(
            "automatic",
            after.scale.unwrap_or_default().is_replication_factor_automatic,
        )
        .field(
            "partitions",
            if growth.is_automatic {
                growth.target_partition_count
            } else {
                answer.partition_count
            },
        )
        .field("automatic_partitions", growth.is_automatic);
    Ok(output.record(record)?)
}

/// Fails if another request has replaced a number for which this command has waited.
fn check_reached(args: &ScaleArgs, status: &GetStatusResponse) -> Result<(), CliError> {
    let replaced = |what: &str, wanted: u32, present: u32| {
        CliError::Refused(format!(
            "the {what} is {present} instead of {wanted}, because another request has changed it meanwhile"
        ))
    };
    if let Some(ReplicationFactor::FixedReplicationFactor(wanted)) = args.replication_factor
        && let Some(membership) = status.membership
        && membership.replication_factor != wanted
    {
        return Err(replaced("replication factor", wanted, membership.replication_factor));
    }
    if let Some(PartitionCount::FixedPartitionCount(wanted)) = args.partitions
        && let Some(growth) = &status.growth
        && growth.target_partition_count != wanted
    {
        return Err(replaced("number of partitions", wanted, growth.target_partition_count));
    }
    Ok(())
}

fn confirm_lowering(before: u32, after: u32) -> Result<(), CliError> {
    let effect = format!("lowering the replication factor from {before} to {after} deletes copies of every partition");
    confirm(&effect, "the replication factor was not changed")
}
