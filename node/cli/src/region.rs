//! `kotoba region …`: the regions of the cluster, and the order in which leaders prefer them.

use std::io::Write;

use clap::{Args, Subcommand};
use kotoba_proto::v1::{RegionStatus, SetRegionsRequest};

use crate::admin::Admin;
use crate::rebalance::until_balanced;
use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs};

/// List the regions of the cluster, and choose those that hold the data
#[derive(Debug, Subcommand)]
pub enum RegionCommand {
    /// List the regions with their members and leaders, and whether the cluster would survive the loss of each
    #[command(after_help = "Examples:
  kotoba region list
  kotoba region list -o json | jq .can_be_lost")]
    List(ListArgs),
    /// Keep a copy of every partition in each of these regions, and the leaders in the first one that works
    #[command(after_help = "Examples:
  kotoba region order eu-west eu-central us-east --wait
  kotoba region order eu-central eu-west us-east       move the leaders to eu-central
  kotoba region order --clear                          place replicas by zones again")]
    Order(OrderArgs),
}

#[derive(Debug, Args)]
pub struct ListArgs {}

#[derive(Debug, Args)]
pub struct OrderArgs {
    /// Three or more regions, as the members name them with --region
    #[arg(value_name = "REGION", required_unless_present = "clear")]
    regions: Vec<String>,
    /// End the order, so that replicas and leaders may be in any region
    #[arg(long, conflicts_with = "regions")]
    clear: bool,
    /// Wait until the replicas have moved
    #[arg(long)]
    wait: bool,
    /// Peer address to send the request to; by default, that of the leader that `kotoba status` shows
    #[arg(long, value_name = "PEER_ADDR")]
    peer: Option<String>,
}

pub(super) async fn run(
    command: RegionCommand,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    if let RegionCommand::Order(args) = command {
        order(args, client, output).await?;
    }
    let regions = client.connect()?.get_status().await?.regions;
    if regions.is_empty() {
        eprintln!("kotoba: no member has a region; start the members with --region");
    }
    Ok(output.records(regions.iter().map(record))?)
}

async fn order(args: OrderArgs, client: &ClientArgs, output: &Output<impl Write>) -> Result<(), CliError> {
    let status = client.connect()?.get_status().await?;
    if status.scale.is_none() {
        return Err(CliError::Refused(
            "regions can be ordered only after all members are upgraded and the upgrade is finished: see `kotoba \
             upgrade status`"
                .to_owned(),
        ));
    }
    let admin = Admin::of_cluster(args.peer.as_deref(), &status, client).await?;
    let request = SetRegionsRequest { order: args.regions };
    admin.set_regions(request).await?;
    if args.wait {
        until_balanced(args.peer.as_deref(), client, output).await?;
    }
    Ok(())
}

pub(super) fn record(region: &RegionStatus) -> Record {
    let position = (region.position > 0).then_some(region.position);
    Record::new()
        .field("name", region.name.as_str())
        .field_as(
            "position",
            position,
            position.map(|at| at.to_string()).unwrap_or_default(),
        )
        .field("members", region.members)
        .field("members_alive", region.members_alive)
        .field("read_replicas", region.read_replicas)
        .field("leaders", region.leaders)
        .field("is_home", region.is_home)
        .field("can_be_lost", region.can_be_lost)
}
