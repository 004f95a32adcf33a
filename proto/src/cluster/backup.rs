//! The calls of backups and restores. Each may be repeated, so each is sent again until the deadline.

use tonic::{Request, Response, Status};

use super::KotobaCluster;
use super::routes::Routed;
use crate::v1::backup_service_client::BackupServiceClient;
use crate::v1::{
    BackupSnapshot, BeginRestoreRequest, BeginRestoreResponse, CloseBackupRequest, HoldExportRequest, IngestRequest,
    KeepBackupRequest, NoteLoadedRequest, OpenBackupRequest, OpenBackupResponse, PrepareRestoreRequest,
    PrepareRestoreResponse, ReadBackupRequest, ReadBackupResponse,
};
use crate::{ClusterError, MAX_MESSAGE_BYTES};

/// `BackupService` of backup.proto, which describes the calls.
#[derive(Clone)]
pub struct BackupCalls(pub KotobaCluster);

impl BackupCalls {
    pub async fn open(&self, backup_id: String) -> Result<OpenBackupResponse, ClusterError> {
        let request = OpenBackupRequest { backup_id };
        self.call(None, request, |mut client, request| async move {
            client.open_backup(request).await
        })
        .await
    }

    /// Gives a timestamp that was taken now.
    pub async fn keep(&self, snapshot: &BackupSnapshot) -> Result<u64, ClusterError> {
        let request = KeepBackupRequest {
            snapshot: Some(snapshot.clone()),
        };
        let kept = self.call(None, request, |mut client, request| async move {
            client.keep_backup(request).await
        });
        Ok(kept.await?.timestamp)
    }

    pub async fn read(&self, slot: u16, request: ReadBackupRequest) -> Result<ReadBackupResponse, ClusterError> {
        self.call(Some(slot), request, |mut client, request| async move {
            client.read_backup(request).await
        })
        .await
    }

    pub async fn close(&self, snapshot: &BackupSnapshot) -> Result<(), ClusterError> {
        let request = CloseBackupRequest {
            snapshot: Some(snapshot.clone()),
        };
        let closed = self.call(None, request, |mut client, request| async move {
            client.close_backup(request).await
        });
        closed.await.map(drop)
    }

    /// Holds the snapshot of an export for ten minutes. None releases it.
    pub async fn hold_export(&self, export_id: &str, timestamp: Option<u64>) -> Result<(), ClusterError> {
        let request = HoldExportRequest {
            export_id: export_id.to_owned(),
            timestamp: timestamp.unwrap_or(0),
        };
        let held = self.call(None, request, |mut client, request| async move {
            client.hold_export(request).await
        });
        held.await.map(drop)
    }

    /// Returns the number of partitions that the cluster is split into for a backup of this size.
    pub async fn prepare_restore(&self, bytes: u64) -> Result<u32, ClusterError> {
        Ok(self.prepare(bytes).await?.partition_count)
    }

    /// Tells whether the cluster could take a backup, and changes nothing.
    pub async fn check_restore(&self) -> Result<PrepareRestoreResponse, ClusterError> {
        self.prepare(0).await
    }

    async fn prepare(&self, bytes: u64) -> Result<PrepareRestoreResponse, ClusterError> {
        self.call(
            None,
            PrepareRestoreRequest { bytes },
            |mut client, request| async move { client.prepare_restore(request).await },
        )
        .await
    }

    pub async fn begin_restore(&self, request: BeginRestoreRequest) -> Result<BeginRestoreResponse, ClusterError> {
        self.call(None, request, |mut client, request| async move {
            client.begin_restore(request).await
        })
        .await
    }

    pub async fn ingest(&self, slot: u16, request: IngestRequest) -> Result<(), ClusterError> {
        let sent = self.call(Some(slot), request, |mut client, request| async move {
            client.ingest(request).await
        });
        sent.await.map(drop)
    }

    pub async fn note_loaded(&self, request: NoteLoadedRequest) -> Result<(), ClusterError> {
        let noted = self.call(None, request, |mut client, request| async move {
            client.note_loaded(request).await
        });
        noted.await.map(drop)
    }

    async fn call<M: Clone, T, Answer: Future<Output = Result<Response<T>, Status>>>(
        &self,
        slot: Option<u16>,
        message: M,
        send: impl Fn(BackupServiceClient<Routed>, Request<M>) -> Answer,
    ) -> Result<T, ClusterError> {
        let client = |connection| BackupServiceClient::new(connection).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let send = |connection, request| send(client(connection), request);
        self.0.call_alone(slot, message, send).await
    }
}
