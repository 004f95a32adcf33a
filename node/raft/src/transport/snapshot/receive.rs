//! Receives a snapshot: checks first, loads into a file that is not in use, and only then tells Raft.
//!
//! Until the last step nothing of the replica has changed, so whatever goes wrong on the way costs only the way.

use std::time::Duration;

use kotoba_proto::v1::{Envelope, SnapshotAnswer, SnapshotBlock};
use kotoba_state::ids::MemberId;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{AppendEntriesRequest, AppendError, SnapshotResponse};
use tonic::{Code, Status, Streaming};

use crate::codec::{SnapshotHeader, from_bytes, to_bytes};
use crate::store::StateError;
use crate::store::snapshot::block::Block;
use crate::store::snapshot::{LoadedFile, Loader, SnapshotData};
use crate::transport::{LocalReplica, Registry};
use crate::types::{Raft, ReplicaKey, Snapshot, TypeConfig, Vote};

/// A sender that gives no block for this long is given up.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// What is sent is not what the sender's group has written: its own state has to be rebuilt first.
pub(super) const DAMAGED: Code = Code::FailedPrecondition;

/// Takes one snapshot stream to its end.
pub async fn receive(
    registry: &Registry,
    mut blocks: Streaming<SnapshotBlock>,
    check: impl Fn(Option<&Envelope>) -> Result<(), Status>,
) -> Result<SnapshotAnswer, Status> {
    let first = next(&mut blocks).await?;
    check(first.envelope.as_ref())?;
    let replica = registry
        .find(first.group, first.to_replica)
        .map_err(Status::not_found)?;
    let header: SnapshotHeader =
        from_bytes(&first.header).map_err(|error| Status::invalid_argument(error.to_string()))?;
    registry
        .check_leader(&replica, header.vote)
        .map_err(Status::failed_precondition)?;
    if let Some(vote) = early_answer(&replica, &header).await? {
        return Ok(answer(vote));
    }
    let sender = MemberId(first.envelope.map_or(0, |envelope| envelope.from_member_id));
    let group = replica.key.group;
    if registry.damaged.contains(group, sender) {
        return Err(damaged_copy(replica.key));
    }
    tracing::info!(replica = %replica.key, meta = %header.meta, "a snapshot arrives");
    let loaded = load(&replica, &header, blocks).await.inspect_err(|status| {
        if status.code() == DAMAGED {
            registry.damaged.note(group, Some(sender));
        }
    })?;
    let snapshot = Snapshot {
        meta: header.meta,
        snapshot: SnapshotData::Loaded(loaded),
    };
    match replica.raft.install_full_snapshot(header.vote, snapshot).await {
        Ok(response) => Ok(answer(response.vote)),
        Err(fatal) => Err(Status::unavailable(fatal.to_string())),
    }
}

fn damaged_copy(key: ReplicaKey) -> Status {
    Status::new(DAMAGED, StateError::DamagedCopy { key }.to_string())
}

/// An answer that needs no data: the sender no longer leads, or all of it is here already.
async fn early_answer(replica: &LocalReplica, header: &SnapshotHeader) -> Result<Option<Vote>, Status> {
    let vote = replica.raft.metrics().borrow_watched().vote;
    if vote > header.vote {
        return Ok(Some(vote));
    }
    if header.meta.last_log_id > replica.state.applied().log_id {
        return Ok(None);
    }
    follow(&replica.raft, header.vote).await.map(Some)
}

/// The leader dates its lease by any answer, so this replica has to have promised not to vote meanwhile. Its own vote, if that is
/// higher.
async fn follow(raft: &Raft, leader: Vote) -> Result<Vote, Status> {
    let heartbeat = AppendEntriesRequest {
        vote: leader,
        prev_log_id: None,
        entries: Vec::new(),
        leader_commit: None,
    };
    match raft.append_entries(heartbeat).await {
        Ok(Err(AppendError::HigherVote(vote))) => Ok(vote),
        Ok(_) => Ok(leader),
        Err(fatal) => Err(Status::unavailable(fatal.to_string())),
    }
}

async fn load(
    replica: &LocalReplica,
    header: &SnapshotHeader,
    blocks: Streaming<SnapshotBlock>,
) -> Result<LoadedFile, Status> {
    let (state, meta) = (replica.state.clone(), header.meta.clone());
    let loader = blocking(move || state.loader(&meta)).await?;
    load_all(loader, blocks).await
}

/// Takes blocks to the last one.
pub(super) async fn load_all(mut loader: Loader, mut blocks: Streaming<SnapshotBlock>) -> Result<LoadedFile, Status> {
    while !loader.is_complete() {
        let block = next(&mut blocks).await?;
        loader = blocking(move || add(loader, block)).await?;
    }
    blocking(|| loader.finish()).await
}

fn add(mut loader: Loader, block: SnapshotBlock) -> Result<Loader, StateError> {
    loader.add(&Block {
        pairs: block.pairs,
        checksum: block.checksum,
        total_pairs: block.total_pairs,
    })?;
    Ok(loader)
}

pub(super) async fn next(blocks: &mut Streaming<SnapshotBlock>) -> Result<SnapshotBlock, Status> {
    match tokio::time::timeout(IDLE_TIMEOUT, blocks.message()).await {
        Ok(block) => block?.ok_or_else(|| Status::data_loss("the snapshot ends before its last block")),
        Err(_) => Err(Status::deadline_exceeded("the next block did not come in time")),
    }
}

pub(super) async fn blocking<T: Send + 'static>(
    step: impl FnOnce() -> Result<T, StateError> + Send + 'static,
) -> Result<T, Status> {
    let result = tokio::task::spawn_blocking(step).await;
    match result {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(error @ StateError::Snapshot { .. })) => Err(Status::data_loss(error.to_string())),
        Ok(Err(StateError::DamagedCopy { key })) => Err(damaged_copy(key)),
        Ok(Err(error)) => {
            tracing::error!(%error, "a snapshot cannot be loaded");
            Err(Status::internal(error.to_string()))
        }
        Err(error) => Err(Status::internal(error.to_string())),
    }
}

fn answer(vote: Vote) -> SnapshotAnswer {
    SnapshotAnswer {
        body: to_bytes(&SnapshotResponse::<TypeConfig>::new(vote)).into(),
    }
}
