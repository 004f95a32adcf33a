//! The change stream between clusters, on the client port. A member never dials the other cluster: a command carries the changes.

use std::sync::Arc;

use bytes::Bytes;
use futures::{Stream, TryStreamExt};
use kotoba_gateway::admission::Client;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_gateway::{BatchRequest, Gateway, TIMESTAMP_GAP};
use kotoba_graph::change::Moment;
use kotoba_proto::error::status;
use kotoba_proto::v1::change_service_server::ChangeService;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::replay_service_server::ReplayService;
use kotoba_proto::v1::{
    ApplyChangesRequest, ApplyChangesResponse, BeginReplayRequest, BeginRestoreResponse, ChangeResume,
    FindSnapshotRequest, FindSnapshotResponse, NoteArchivedRequest, NoteArchivedResponse, PromoteRequest,
    PromoteResponse, ReadChangesRequest, ReadChangesResponse, SetChangesRequest, SetChangesResponse,
    SetReadOnlyRequest, SetReadOnlyResponse,
};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::ChangePlace;
use kotoba_state::meta::{Command, LEVEL_OF_CHANGES, LEVEL_OF_SCHEMA_HISTORY, Replay, ReplayState};
use tonic::{Request, Response, Status, Streaming};

use super::admitted::{busy, client_of};
use super::backup::{begin_restore, restored_backup};
use super::client::{Answer, ClientEndpoint};
use crate::member::NO_MAJORITY;

#[tonic::async_trait]
impl ChangeService for ClientEndpoint {
    async fn set_changes(&self, request: Request<SetChangesRequest>) -> Answer<SetChangesResponse> {
        let set = self.gateway_even_if_closed()?;
        set.set_changes(request.get_ref().retention_s)
            .await
            .map_err(status_of)?;
        Ok(Response::new(SetChangesResponse {}))
    }

    async fn find_snapshot(&self, request: Request<FindSnapshotRequest>) -> Answer<FindSnapshotResponse> {
        let moment = Moment::Time(request.get_ref().time_ms);
        let timestamp = self.gateway()?.snapshot_as_of(moment).await.map_err(status_of)?.0;
        Ok(Response::new(FindSnapshotResponse { timestamp }))
    }

    async fn read_changes(&self, request: Request<ReadChangesRequest>) -> Answer<ReadChangesResponse> {
        self.require_all_databases(request.extensions())?;
        let (client, request) = (client_of(request.extensions()), request.into_inner());
        let request = BatchRequest {
            cluster_id: request.cluster_id,
            stream: request.stream,
            after: Some(Timestamp(request.after)).filter(|after| after.0 > 0),
            resume: request.resume.map(|resume| ChangePlace {
                commit_ts: Timestamp(resume.timestamp),
                within: resume.place.into(),
            }),
        };
        let page = self.gateway()?.read_batch(client, request).await.map_err(status_of)?;
        Ok(Response::new(ReadChangesResponse {
            batch: page.batch.encode().into(),
            resume: page.resume.map(|place| ChangeResume {
                timestamp: place.commit_ts.0,
                place: place.within.into(),
            }),
            is_last: page.is_last,
        }))
    }

    async fn note_archived(&self, request: Request<NoteArchivedRequest>) -> Answer<NoteArchivedResponse> {
        let NoteArchivedRequest { stream, time_ms } = request.into_inner();
        self.gateway()?
            .note_archived(stream, time_ms)
            .await
            .map_err(status_of)?;
        Ok(Response::new(NoteArchivedResponse {}))
    }

    async fn begin_replay(&self, request: Request<BeginReplayRequest>) -> Answer<BeginRestoreResponse> {
        let (running, request) = (self.serving()?, request.into_inner());
        let catalogue = running.catalogue.get();
        let mut restore = request.restore.unwrap_or_default();
        restore.level = restore.level.max(LEVEL_OF_CHANGES);
        let mut last_timestamp = request.last_timestamp.max(request.until);
        // The source of a follower keeps issuing timestamps, which must not be mistaken for the follower's own.
        if request.until == 0 && catalogue.level >= LEVEL_OF_SCHEMA_HISTORY {
            let snapshot = restore.snapshot.as_ref().map_or(0, |snapshot| snapshot.timestamp);
            last_timestamp = last_timestamp.max(snapshot.saturating_add(TIMESTAMP_GAP));
        }
        let backup = restored_backup(restore, last_timestamp, &catalogue)?;
        let state = match Timestamp(request.until) {
            Timestamp(0) => ReplayState::Following,
            until if until >= backup.snapshot => ReplayState::Until(until),
            _ => {
                return Err(status(
                    Kind::Invalid,
                    "the target lies before the snapshot of the backup",
                ));
            }
        };
        let stream = request.stream;
        let command = Command::BeginReplay(backup, Replay { stream, state });
        Ok(Response::new(begin_restore(&running, command).await?))
    }

    async fn set_read_only(&self, request: Request<SetReadOnlyRequest>) -> Answer<SetReadOnlyResponse> {
        let is_read_only = request.get_ref().is_read_only;
        self.gateway()?.set_read_only(is_read_only).await.map_err(status_of)?;
        Ok(Response::new(SetReadOnlyResponse {}))
    }

    async fn promote(&self, _: Request<PromoteRequest>) -> Answer<PromoteResponse> {
        let applied = self.gateway()?.promote().await.map_err(status_of)?;
        Ok(Response::new(PromoteResponse {
            timestamp: applied.through,
            time_ms: applied.time_ms,
        }))
    }
}

#[tonic::async_trait]
impl ReplayService for ClientEndpoint {
    async fn apply_changes(&self, request: Request<Streaming<ApplyChangesRequest>>) -> Answer<ApplyChangesResponse> {
        let (gateway, client) = (self.gateway_even_if_closed()?, client_of(request.extensions()));
        let parts = request.into_inner().map_ok(|message| message.part);
        let batch = self.receive_batch(&gateway, client, parts).await?;
        let timestamp = gateway.apply_batch(client, batch).await.map_err(status_of)?.through;
        Ok(Response::new(ApplyChangesResponse { timestamp }))
    }
}

impl ClientEndpoint {
    /// Joins the parts of a batch, and counts their memory as they come.
    pub(super) async fn receive_batch(
        &self,
        gateway: &Gateway,
        client: Client,
        mut parts: impl Stream<Item = Result<Bytes, Status>> + Unpin,
    ) -> Result<Vec<u8>, Status> {
        let mut batch = Vec::new();
        let (budget, max_bytes) = (&self.process.admission.requests, gateway.max_batch_bytes());
        let mut received = budget.charge(client, 0);
        while let Some(part) = parts.try_next().await? {
            let bytes = batch.len() + part.len();
            if bytes > max_bytes {
                let text = format!(
                    "a transaction of the source has more than {} MiB, which is too large for this member: raise memory_mib to \
                     that of the source",
                    max_bytes >> 20
                );
                return Err(status(Kind::Refused, text));
            }
            if !received.try_resize(bytes, max_bytes) {
                return Err(busy(budget.refuse(client, bytes)));
            }
            batch.extend_from_slice(&part);
        }
        Ok(batch)
    }

    fn gateway_even_if_closed(&self) -> Result<Arc<Gateway>, Status> {
        self.member()?
            .gateway()
            .ok_or_else(|| status(Kind::NoLeader, NO_MAJORITY))
    }
}

pub(super) fn status_of(failure: Failure) -> Status {
    let kind = match failure.code {
        code::CHANGES_GONE => Kind::NotFound,
        code::DISK_FULL => Kind::DiskFull,
        // A damaged replica was reported, and another one will lead.
        code::BROKEN | code::UNKNOWN_OUTCOME => Kind::Transient,
        transient if transient.starts_with("Neo.TransientError.") => Kind::Transient,
        _ => Kind::Refused,
    };
    status(kind, failure.message)
}
