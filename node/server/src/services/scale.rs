//! Changes the replication factor and the number of partitions.

use std::sync::Arc;

use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{ScaleRequest, ScaleResponse, scale_request};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::driver::{DiskUse, check_room_for_count};
use kotoba_state::meta::{Command, GrowthCommand, LEVEL_OF_SCALING, PartitionCount, ReplicationFactor};
use tonic::Status;

use super::leaving;
use crate::member::runtime::MemberRuntime;

/// The number of partitions is checked first, so a request with a wrong one does not change the factor either.
pub(super) async fn change(running: &Arc<MemberRuntime>, request: ScaleRequest) -> Result<ScaleResponse, Status> {
    let factor = request.replication_factor.map(|factor| match factor {
        scale_request::ReplicationFactor::FixedReplicationFactor(factor) => ReplicationFactor::Fixed(factor),
        scale_request::ReplicationFactor::AutomaticReplicationFactor(_) => ReplicationFactor::Automatic,
    });
    let count = request.partition_count.map(|count| match count {
        scale_request::PartitionCount::FixedPartitionCount(count) => PartitionCount::Fixed(count),
        scale_request::PartitionCount::AutomaticPartitionCount(_) => PartitionCount::Automatic,
    });
    if factor.is_none() && count.is_none() {
        let message = "the request names no replication factor and no number of partitions";
        return Err(status(Kind::Invalid, message));
    }
    if running.catalogue.get().level < LEVEL_OF_SCALING {
        let message = "the replication factor and the number of partitions can be changed only after the upgrade is \
                       finished: see `kotoba upgrade status`";
        return Err(status(Kind::Refused, message));
    }
    let growth = match count {
        Some(count) => Some(
            check_count(running, count)
                .await
                .map_err(|reason| status(Kind::Refused, reason))?,
        ),
        None => None,
    };
    if let Some(replication_factor) = factor {
        leaving::propose(running, &Command::SetScale { replication_factor }).await?;
    }
    if let Some(growth) = growth {
        leaving::propose(running, &Command::Grow(growth)).await?;
    }
    let catalogue = super::backup::newest_catalogue(running).await?;
    Ok(ScaleResponse {
        replication_factor: catalogue.replication_factor(),
        partition_count: catalogue.target_partition_count(),
    })
}

/// Returns the command for a number that the cluster can reach, and for which its disks have room.
async fn check_count(running: &Arc<MemberRuntime>, count: PartitionCount) -> Result<GrowthCommand, String> {
    let catalogue = running.catalogue.get();
    let command = catalogue.command_for_count(count)?;
    let PartitionCount::Fixed(count) = count else {
        return Ok(command);
    };
    // A number between the present one and the target only asks for less copying.
    let present = catalogue.partition_count();
    let target = catalogue.target_partition_count();
    if (present.min(target)..=present.max(target)).contains(&count) {
        return Ok(command);
    }
    let members = crate::member::status::gather(running).await.members;
    // A member that has not answered has no figures.
    let known = members.iter().filter(|member| member.data_bytes > 0);
    let disks = known.map(|member| {
        let disk = DiskUse {
            data_bytes: member.data_bytes,
            available_bytes: member.disk_available_bytes,
            is_full: member.disk_full,
        };
        (MemberId(member.id), disk)
    });
    check_room_for_count(&catalogue, &disks.collect(), count).map(|()| command)
}
