//! The calls about databases. Each may be repeated, so each is sent again until the deadline.

use std::fmt;

use bytes::Bytes;
use tonic::{Request, Response, Status};

use super::KotobaCluster;
use super::changes::PART_BYTES;
use super::routes::Routed;
use crate::ClusterError;
use crate::v1::database_service_client::DatabaseServiceClient;
use crate::v1::{
    BeginDatabaseRestoreRequest, BeginDatabaseRestoreResponse, FinishDatabaseRestoreRequest, GetDatabaseRequest,
    GetDatabaseResponse, RestoreRecordsRequest,
};

/// `DatabaseService` of databases.proto, which describes the calls.
#[derive(Clone)]
pub struct DatabaseCalls(pub KotobaCluster);

impl DatabaseCalls {
    pub async fn get(&self) -> Result<GetDatabaseResponse, ClusterError> {
        self.call(GetDatabaseRequest {}, |mut client, request| async move {
            client.get_database(request).await
        })
        .await
    }

    pub async fn begin_restore(
        &self,
        request: BeginDatabaseRestoreRequest,
    ) -> Result<BeginDatabaseRestoreResponse, ClusterError> {
        self.call(request, |mut client, request| async move {
            client.begin_database_restore(request).await
        })
        .await
    }

    /// Returns the position of the database after the batch.
    pub async fn restore_records(&self, number: u32, batch: Bytes) -> Result<u64, ClusterError> {
        let part = |part| RestoreRecordsRequest {
            number,
            part: batch.slice_ref(part),
        };
        let parts = Vec::from_iter(batch.chunks(PART_BYTES).map(part));
        let restored = self.call(parts, |mut client, request| async move {
            client.restore_records(request.map(futures::stream::iter)).await
        });
        Ok(restored.await?.timestamp)
    }

    pub async fn finish_restore(&self, number: u32, position: u64) -> Result<(), ClusterError> {
        self.finish_restore_with_readers(number, position).await.map(drop)
    }

    /// Finishes a restore, and returns the roles by which some user or group may read the database.
    pub async fn finish_restore_with_readers(&self, number: u32, position: u64) -> Result<Vec<String>, ClusterError> {
        let request = FinishDatabaseRestoreRequest { number, position };
        let finished = self.call(request, |mut client, request| async move {
            client.finish_database_restore(request).await
        });
        Ok(finished.await?.reading_roles)
    }

    async fn call<M: Clone, T, Answer: Future<Output = Result<Response<T>, Status>>>(
        &self,
        message: M,
        send: impl Fn(DatabaseServiceClient<Routed>, Request<M>) -> Answer,
    ) -> Result<T, ClusterError> {
        let send = |connection, request| send(DatabaseServiceClient::new(connection), request);
        self.0.call_alone(None, message, send).await
    }
}

/// What a database is restored from. Its text is the `source` of a [`BeginDatabaseRestoreRequest`], which the catalogue stores.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoreSource {
    /// The name of the database in the backup.
    pub database: String,
    pub backup_id: String,
    /// The snapshot of the backup, or the last timestamp whose archived changes are applied.
    pub timestamp: u64,
}

impl RestoreSource {
    pub fn parse(text: &str) -> Option<Self> {
        let (database, rest) = text.strip_prefix("the database ")?.rsplit_once(" in the backup ")?;
        let (backup_id, timestamp) = rest.split_once(" at timestamp ")?;
        Some(RestoreSource {
            database: database.to_owned(),
            backup_id: backup_id.to_owned(),
            timestamp: timestamp.parse().ok()?,
        })
    }
}

impl fmt::Display for RestoreSource {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "the database {} in the backup {} at timestamp {}",
            self.database, self.backup_id, self.timestamp
        )
    }
}
