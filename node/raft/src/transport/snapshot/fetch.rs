//! Fetches a group's state from its leader, for a replica that does not run because its own state is not to be trusted.

use std::sync::Arc;

use kotoba_proto::v1::FetchSnapshotRequest;
use kotoba_state::machine::StateMachine;
use tonic::Status;

use super::receive::{DAMAGED, blocking, load_all, next};
use crate::codec::{CodecError, SnapshotHeader, from_bytes};
use crate::store::snapshot::{LoadedFile, Loader};
use crate::store::{ReplicaDirectory, StateError};
use crate::transport::{DialError, Dialer};
use crate::types::ReplicaKey;

/// Why a state was not fetched. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error("no state was given: {0}")]
    Refused(String),
    #[error("{0}")]
    Damaged(String),
    #[error("the state's header cannot be read: {0}")]
    Header(#[from] CodecError),
    #[error(transparent)]
    State(#[from] StateError),
}

impl From<Status> for FetchError {
    fn from(status: Status) -> Self {
        FetchError::Refused(status.message().to_owned())
    }
}

/// Loads the state of a group, as its leader gives it, into a file that is not in use yet.
pub async fn fetch(
    dialer: &Dialer,
    key: ReplicaKey,
    directory: Arc<ReplicaDirectory>,
    machine: Arc<dyn StateMachine>,
) -> Result<LoadedFile, FetchError> {
    let mut client = dialer.connect().await?;
    let request = FetchSnapshotRequest {
        envelope: Some(dialer.envelope()),
        group: key.group.number(),
        from_replica: key.replica.0,
    };
    let mut blocks = client.fetch_snapshot(request).await?.into_inner();
    let first = next(&mut blocks).await?;
    let header: SnapshotHeader = from_bytes(&first.header)?;
    tracing::info!(replica = %key, meta = %header.meta, "the leader's state is fetched");
    let create = move || {
        let created = directory.create()?;
        Ok(Loader::new(key, created, header.meta, machine.as_ref()))
    };
    let loaded = load_all(blocking(create).await?, blocks).await;
    loaded.map_err(|status| match status.code() {
        DAMAGED => FetchError::Damaged(status.message().to_owned()),
        _ => status.into(),
    })
}
