//! Finishing an upgrade at a person's word.

use std::sync::Arc;

use kotoba_proto::error::{error_chain, status};
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::upgrade_status::State;
use tonic::Status;

use super::client::not_running;
use crate::member::{self, Process};

/// This member writes its own fence. The meta leader sees that, and asks all others for theirs.
pub async fn finish(process: Arc<Process>) -> Result<(), Status> {
    let running = process.running().ok_or_else(|| not_running(&process))?;
    let cluster = member::status::gather(&running).await;
    let level = process.config.highest_level;
    match cluster.upgrade {
        None if cluster.linearizable => Err(status(
            Kind::Refused,
            "the leader of the meta group runs an older release: upgrade all members first",
        )),
        None => Err(status(Kind::NoLeader, "the leader of the meta group does not answer")),
        Some(upgrade) if upgrade.state() == State::Rolling => Err(status(Kind::Refused, upgrade.message)),
        Some(upgrade) if upgrade.state() == State::Finished && upgrade.level >= level => Ok(()),
        // The other members may run an older release, so a fence would end the way back in the middle of a rolling upgrade.
        Some(upgrade) if upgrade.state() == State::Finished => Err(status(
            Kind::Refused,
            "the leader of the meta group has not yet seen that this member runs a new release: try again in a few seconds",
        )),
        Some(_) => write_fence(process, level).await,
    }
}

pub async fn write_fence(process: Arc<Process>, level: u32) -> Result<(), Status> {
    let written = tokio::task::spawn_blocking(move || process.write_fence(level)).await;
    written
        .map_err(|panic| Status::internal(panic.to_string()))?
        .map_err(|error| status(Kind::Refused, error_chain(&error)))
}
