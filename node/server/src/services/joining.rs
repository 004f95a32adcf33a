//! Takes a process with an empty disk into the cluster, as a voting member or as a read replica.

use std::time::Duration;

use kotoba_cluster::peers::level::{ask_process, check_level};
use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{JoinClusterRequest, JoinClusterResponse};
use kotoba_state::meta::{Answer, Command, LEVEL_OF_REGIONS};
use tonic::Status;

use crate::member::Process;
use crate::member::runtime::MemberRuntime;
use crate::member::status::member_state;

/// A join is logged by then, or the joiner asks again.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);
const ASK_TIMEOUT: Duration = Duration::from_secs(1);
/// Of each name and address of a member: every status repeats them.
pub(super) const MAX_MEMBER_TEXT_BYTES: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    Voting,
    ReadReplica,
}

pub async fn join(
    process: &Process,
    running: &MemberRuntime,
    request: JoinClusterRequest,
    purpose: Purpose,
) -> Result<JoinClusterResponse, Status> {
    if request.disk_id.is_empty() || request.peer_address.is_empty() || request.client_address.is_empty() {
        return Err(status(
            Kind::Invalid,
            "a join needs disk_id, peer_address and client_address",
        ));
    }
    check_lengths(&request)?;
    let level = running.catalogue.get().level;
    if purpose == Purpose::ReadReplica && level < LEVEL_OF_REGIONS {
        return Err(status(
            Kind::Refused,
            "a read replica can join only after the upgrade is finished: see `kotoba upgrade status`",
        ));
    }
    if level > 0 {
        check_process(process, &request.peer_address, level, purpose).await?;
    }
    match running
        .meta_client
        .propose(&command(request, purpose), JOIN_TIMEOUT)
        .await
    {
        Ok(Answer::Joined {
            cluster_id,
            member,
            state,
        }) => Ok(JoinClusterResponse {
            cluster_id,
            member_id: member.0,
            state: member_state(state).into(),
        }),
        Ok(Answer::Refused(reason)) => Err(status(Kind::Refused, reason)),
        Ok(other) => Err(Status::internal(format!("the join was answered {other:?}"))),
        Err(error) => Err(status(Kind::NoLeader, error.to_string())),
    }
}

/// Explains why a process does not become a read replica, or a voting member.
pub fn other_purpose(as_read_replica: bool) -> &'static str {
    match as_read_replica {
        true => "the process was started without --read-replica, so it cannot join as a read replica",
        false => "the process was started with --read-replica, so it cannot be a voting member",
    }
}

/// A process that does not answer now is asked by the driver, before it is given its identity.
async fn check_process(process: &Process, address: &str, level: u32, purpose: Purpose) -> Result<(), Status> {
    let as_read_replica = purpose == Purpose::ReadReplica;
    match ask_process(&process.connector, address, ASK_TIMEOUT).await {
        Ok(answer) => {
            check_level(address, answer.readable_level, level).map_err(|reason| status(Kind::Refused, reason))?;
            match answer.read_replica == as_read_replica {
                true => Ok(()),
                false => Err(status(Kind::Refused, other_purpose(as_read_replica))),
            }
        }
        // Without a certificate of this cluster it would be joining for ever.
        Err(reason) if process.members_require_tls() => {
            let message = format!("{address} is not reached over TLS: {reason}");
            Err(status(Kind::Transient, message))
        }
        Err(_) => Ok(()),
    }
}

fn command(request: JoinClusterRequest, purpose: Purpose) -> Command {
    let JoinClusterRequest {
        peer_address,
        client_address,
        zone,
        disk_id,
        name,
        version,
    } = request;
    match purpose {
        Purpose::Voting => Command::Join {
            disk_id,
            peer_address,
            client_address,
            zone,
            name,
            version,
        },
        Purpose::ReadReplica => Command::JoinAsReadReplica {
            disk_id,
            peer_address,
            client_address,
            zone,
            name,
            version,
        },
    }
}

fn check_lengths(join: &JoinClusterRequest) -> Result<(), Status> {
    let texts = [
        ("peer_address", &join.peer_address),
        ("client_address", &join.client_address),
        ("zone", &join.zone),
        ("disk_id", &join.disk_id),
        ("name", &join.name),
        ("version", &join.version),
    ];
    match texts.iter().find(|(_, text)| text.len() > MAX_MEMBER_TEXT_BYTES) {
        Some((field, text)) => Err(status(
            Kind::Invalid,
            format!(
                "{field} has {} bytes: give it at most {MAX_MEMBER_TEXT_BYTES}",
                text.len()
            ),
        )),
        None => Ok(()),
    }
}
