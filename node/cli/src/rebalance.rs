//! `kotoba rebalance`: spreads the partitions over the members as the ring wants them.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use kotoba_proto::ClusterError;
use kotoba_proto::v1::{GetStatusResponse, MemberState, MemberStatus, PlannedMove, RebalanceRequest};
use tokio::time::sleep;

use crate::admin::Admin;
use crate::status::{balance_line, splits_line};
use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::progress::Bar;
use kotoba_terminal::{CliError, ClientArgs};

/// Often enough for a person who watches.
const ASK_EVERY: Duration = Duration::from_millis(500);

/// Start moving replicas to spread them evenly over the members; follow the moves with --wait or `kotoba status`
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba rebalance --dry-run
  kotoba rebalance
  kotoba rebalance --wait                              wait until all moves have finished")]
pub struct RebalanceArgs {
    /// Only show what would move
    #[arg(long)]
    dry_run: bool,
    /// Wait until all moves have finished
    #[arg(long, conflicts_with = "dry_run")]
    wait: bool,
    /// Peer address to send the request to; by default, that of the leader that `kotoba status` shows
    #[arg(long, value_name = "PEER_ADDR")]
    peer: Option<String>,
}

pub(super) async fn run(
    args: RebalanceArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let moves = match args.wait {
        true => until_balanced(args.peer.as_deref(), client, output).await?,
        false => {
            let admin = match &args.peer {
                Some(peer) => Admin::new(peer, client)?,
                None => Admin::of_cluster(None, &client.connect()?.get_status().await?, client).await?,
            };
            let request = RebalanceRequest { dry_run: args.dry_run };
            admin.rebalance(request).await?.moves
        }
    };
    if moves.is_empty() {
        eprintln!("kotoba: nothing to move");
    }
    Ok(output.records(moves.iter().map(record))?)
}

/// What is left to do before everything is where it belongs.
#[derive(Debug, PartialEq, Eq)]
enum Next {
    /// Moves are planned for members that have joined; this one has not yet.
    AwaitMember(u64),
    Plan,
    AwaitMoves,
    Nothing,
}

fn next(status: &GetStatusResponse) -> Next {
    let rebalance = status.rebalance.clone().unwrap_or_default();
    let joins = |member: &&MemberStatus| member.state() == MemberState::Joining;
    match status.members.iter().find(joins) {
        _ if !status.linearizable || rebalance.moves_open > 0 || splits_line(status).is_some() => Next::AwaitMoves,
        Some(member) => Next::AwaitMember(member.id),
        None if rebalance.balanced => Next::Nothing,
        None => Next::Plan,
    }
}

/// Plans moves until none is left, also for members that join meanwhile; gives all that were planned. A member that is asked
/// may go away meanwhile, and a new leader be needed; the moves go on.
pub(super) async fn until_balanced(
    peer: Option<&str>,
    client: &ClientArgs,
    output: &Output<impl Write>,
) -> Result<Vec<PlannedMove>, CliError> {
    let cluster = client.connect_with_patience(client.deadline())?;
    let bar = Bar::start(output.format, 0);
    let (mut moves, mut awaited) = (Vec::new(), None);
    loop {
        let status = cluster.get_status().await?;
        let doing = match next(&status) {
            Next::Nothing => return Ok(moves),
            Next::AwaitMember(id) => {
                if awaited.replace(id) != Some(id) {
                    bar.say(&format!(
                        "waiting for member {id}, which is joining; if its process is permanently gone, run: \
                         kotoba member remove {id}"
                    ));
                }
                balance_line(&status)
            }
            Next::AwaitMoves => splits_line(&status).unwrap_or_else(|| balance_line(&status)),
            Next::Plan => {
                let admin = Admin::of_cluster(peer, &status, client).await?;
                let request = RebalanceRequest { dry_run: false };
                match admin.rebalance(request).await {
                    Ok(plan) => moves.extend(plan.moves),
                    Err(ClusterError::NoLeader(_) | ClusterError::Transient(_)) => {}
                    Err(error) => return Err(error.into()),
                }
                balance_line(&status)
            }
        };
        let rebalance = status.rebalance.unwrap_or_default();
        bar.set_total(rebalance.moves_planned.into());
        bar.advance(rebalance.moves_finished, || doing);
        sleep(ASK_EVERY).await;
    }
}

fn record(planned: &PlannedMove) -> Record {
    Record::new()
        .field("partition", planned.partition)
        .field("from_member_id", planned.from_member_id)
        .field("to_member_id", planned.to_member_id)
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::{MemberHealth, RebalanceStatus};

    use super::*;

    fn member(id: u64, health: MemberHealth) -> MemberStatus {
        MemberStatus {
            id,
            peer_address: format!("m{id}:7600"),
            health: health.into(),
            state: MemberState::Active.into(),
            ..MemberStatus::default()
        }
    }

    #[test]
    fn members_that_join_are_waited_for_and_what_is_left_is_planned() {
        let status = |state: MemberState, moves_open, balanced| GetStatusResponse {
            linearizable: true,
            members: vec![MemberStatus {
                state: state.into(),
                ..member(2, MemberHealth::Alive)
            }],
            rebalance: Some(RebalanceStatus {
                moves_open,
                balanced,
                ..RebalanceStatus::default()
            }),
            ..GetStatusResponse::default()
        };
        let (joining, active) = (MemberState::Joining, MemberState::Active);
        assert_eq!(next(&status(joining, 0, true)), Next::AwaitMember(2));
        assert_eq!(next(&status(active, 0, false)), Next::Plan);
        assert_eq!(next(&status(active, 3, false)), Next::AwaitMoves);
        assert_eq!(next(&status(active, 0, true)), Next::Nothing);
    }
}
