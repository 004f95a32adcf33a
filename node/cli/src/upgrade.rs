//! `kotoba upgrade`: whether the way back to the release before is open, and closing it.

use std::io::Write;
use std::time::Duration;

use clap::Subcommand;
use kotoba_proto::v1::upgrade_status::State;
use kotoba_proto::v1::{GetStatusResponse, UpgradeStatus};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::admin::Admin;
use kotoba_terminal::output::Output;
use kotoba_terminal::{CliError, ClientArgs};

const ASK_EVERY: Duration = Duration::from_millis(200);

/// Show the progress of an upgrade, or finish it
#[derive(Debug, Subcommand)]
pub enum UpgradeCommand {
    /// Show the format level that the members write, and whether a rollback to the previous release is still possible
    #[command(after_help = "Examples:
  kotoba upgrade status
  kotoba upgrade status -o json | jq .can_go_back")]
    Status,
    /// Let the members write the new release's formats; after this, the upgrade cannot be rolled back
    #[command(after_help = "Examples:
  kotoba upgrade finish")]
    Finish {
        /// Peer address to send the request to; by default, that of the leader that `kotoba status` shows
        #[arg(long, value_name = "PEER_ADDR")]
        peer: Option<String>,
    },
}

pub(super) async fn run(
    command: UpgradeCommand,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let cluster = client.connect()?;
    let mut status = cluster.get_status().await?;
    if let UpgradeCommand::Finish { peer } = command {
        upgrade_of(&status)?;
        let admin = Admin::of_cluster(peer.as_deref(), &status, client).await?;
        admin.finish_upgrade().await?;
        let deadline = Instant::now() + client.deadline();
        while status
            .upgrade
            .as_ref()
            .is_none_or(|upgrade| upgrade.state() != State::Finished)
        {
            if Instant::now() > deadline {
                return Err(CliError::Refused(format!(
                    "the upgrade is not finished yet: {}",
                    upgrade_of(&status)?.message
                )));
            }
            sleep(ASK_EVERY).await;
            status = cluster.get_status().await?;
        }
    }
    let upgrade = upgrade_of(&status)?;
    Ok(output.either(&to_json(upgrade), &format!("{}\n", upgrade.message))?)
}

fn upgrade_of(status: &GetStatusResponse) -> Result<&UpgradeStatus, CliError> {
    let reason = match status.linearizable {
        true => "a member runs a release without format levels; going back is an ordinary roll",
        false => "the leader of the meta group does not answer; see `kotoba health`",
    };
    status
        .upgrade
        .as_ref()
        .ok_or_else(|| CliError::Refused(reason.to_owned()))
}

fn to_json(upgrade: &UpgradeStatus) -> Value {
    json!({
        "state": upgrade.state().as_str_name().trim_start_matches("STATE_").to_lowercase(),
        "level": upgrade.level,
        "can_go_back": upgrade.can_go_back,
        "waiting_for_member_ids": upgrade.waiting_for_member_ids,
        "finishes_in_s": upgrade.finishes_in_s,
        "message": upgrade.message,
    })
}
