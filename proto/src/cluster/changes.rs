//! The calls of the change stream between clusters. Each may be repeated, so each is sent again until the deadline.

use bytes::Bytes;
use tonic::{Request, Response, Status};

use super::KotobaCluster;
use super::routes::Routed;
use crate::v1::change_service_client::ChangeServiceClient;
use crate::v1::replay_service_client::ReplayServiceClient;
use crate::v1::{
    ApplyChangesRequest, BeginReplayRequest, BeginRestoreResponse, FindSnapshotRequest, NoteArchivedRequest,
    PromoteRequest, PromoteResponse, ReadChangesRequest, ReadChangesResponse, SetChangesRequest, SetReadOnlyRequest,
};
use crate::{ClusterError, MAX_MESSAGE_BYTES};

pub(super) const PART_BYTES: usize = 1 << 20;

/// `ChangeService` and `ReplayService` of changes.proto, which describes the calls.
#[derive(Clone)]
pub struct ChangeCalls(pub KotobaCluster);

impl ChangeCalls {
    pub async fn set_changes(&self, retention_s: u32) -> Result<(), ClusterError> {
        let set = self.call(SetChangesRequest { retention_s }, |mut client, request| async move {
            client.set_changes(request).await
        });
        set.await.map(drop)
    }

    pub async fn find_snapshot(&self, time_ms: u64) -> Result<u64, ClusterError> {
        let found = self.call(FindSnapshotRequest { time_ms }, |mut client, request| async move {
            client.find_snapshot(request).await
        });
        Ok(found.await?.timestamp)
    }

    pub async fn read(&self, request: ReadChangesRequest) -> Result<ReadChangesResponse, ClusterError> {
        self.call(request, |mut client, request| async move {
            client.read_changes(request).await
        })
        .await
    }

    pub async fn note_archived(&self, stream: u64, time_ms: u64) -> Result<(), ClusterError> {
        let noted = self.call(
            NoteArchivedRequest { stream, time_ms },
            |mut client, request| async move { client.note_archived(request).await },
        );
        noted.await.map(drop)
    }

    pub async fn begin_replay(&self, request: BeginReplayRequest) -> Result<BeginRestoreResponse, ClusterError> {
        self.call(request, |mut client, request| async move {
            client.begin_replay(request).await
        })
        .await
    }

    pub async fn set_read_only(&self, is_read_only: bool) -> Result<(), ClusterError> {
        let set = self.call(SetReadOnlyRequest { is_read_only }, |mut client, request| async move {
            client.set_read_only(request).await
        });
        set.await.map(drop)
    }

    pub async fn promote(&self) -> Result<PromoteResponse, ClusterError> {
        self.call(PromoteRequest {}, |mut client, request| async move {
            client.promote(request).await
        })
        .await
    }

    /// Returns the last timestamp of the source whose changes the cluster has.
    pub async fn apply(&self, mut batch: Bytes) -> Result<u64, ClusterError> {
        let mut parts = Vec::new();
        while !batch.is_empty() {
            let part = batch.split_to(batch.len().min(PART_BYTES));
            parts.push(ApplyChangesRequest { part });
        }
        let send = |connection, request: Request<Vec<ApplyChangesRequest>>| async move {
            let request = request.map(futures::stream::iter);
            ReplayServiceClient::new(connection).apply_changes(request).await
        };
        Ok(self.0.call_alone(None, parts, send).await?.timestamp)
    }

    async fn call<M: Clone, T, Answer: Future<Output = Result<Response<T>, Status>>>(
        &self,
        message: M,
        send: impl Fn(ChangeServiceClient<Routed>, Request<M>) -> Answer,
    ) -> Result<T, ClusterError> {
        let client = |connection| ChangeServiceClient::new(connection).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let send = |connection, request| send(client(connection), request);
        self.0.call_alone(None, message, send).await
    }
}
