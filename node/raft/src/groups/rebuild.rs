//! Rebuilds a replica whose state is not to be trusted: it keeps its number, its vote and its log, and gets the leader's state.
//!
//! On disk when the power fails: the old state until the new one is whole, durable, and named by `CURRENT`; the log loses
//! before that only what contradicts an entry that a majority has. The caller asks again after the restart.

use std::sync::Arc;

use futures::future::BoxFuture;
use kotoba_state::ids::{GroupId, MemberId, ReplicaId};
use kotoba_state::machine::StateMachine;

use super::slots::{Claim, Claimed};
use super::{Groups, RebuildError};
use crate::group::Group;
use crate::log::ReplicaLogHandle;
use crate::store::snapshot::LoadedFile;
use crate::store::{ReplicaDirectory, StateError};
use crate::transport::snapshot::fetch;
use crate::types::ReplicaKey;

impl Groups {
    /// Stops a replica where it runs, replaces its state by that of the group's leader, and starts it again.
    ///
    /// `leader` refuses where it does not lead; then nothing was changed, and the replica does not run.
    pub fn rebuild_replica(
        &self,
        group: GroupId,
        replica: ReplicaId,
        leader: MemberId,
        machine: Arc<dyn StateMachine>,
        weight: usize,
    ) -> BoxFuture<'_, Result<Group, RebuildError>> {
        Box::pin(async move {
            let key = ReplicaKey { group, replica };
            let this = self.clone();
            let rebuilt = self.inner.tasks.spawn(async move {
                let claim = this.stop_to_rebuild(key).await?;
                this.replace_state(key, leader, machine.clone()).await?;
                let running = this.inner.start(key, machine, weight).await?;
                this.inner.registry.insert(running.local());
                claim.fill(running.clone());
                Ok(running)
            });
            rebuilt
                .await
                .unwrap_or_else(|panic| Err(RebuildError::Panic(panic.to_string())))
        })
    }

    /// Replaces the state of a replica that does not run by that of the group's leader, and leaves it to be started.
    pub fn fetch_state(
        &self,
        group: GroupId,
        replica: ReplicaId,
        leader: MemberId,
        machine: Arc<dyn StateMachine>,
    ) -> BoxFuture<'_, Result<(), RebuildError>> {
        Box::pin(async move {
            let key = ReplicaKey { group, replica };
            let this = self.clone();
            let fetched = self.inner.tasks.spawn(async move {
                let _claim = this.stop_to_rebuild(key).await?;
                this.replace_state(key, leader, machine).await
            });
            fetched
                .await
                .unwrap_or_else(|panic| Err(RebuildError::Panic(panic.to_string())))
        })
    }

    async fn stop_to_rebuild(&self, key: ReplicaKey) -> Result<Claimed, RebuildError> {
        let claim = match self.inner.slots.take(key.group, key.replica).await {
            Claim::Running(other) => {
                let running = other.replica();
                return Err(RebuildError::Occupied { key, running });
            }
            Claim::Claimed(claim) => claim,
        };
        if let Some(running) = claim.taken() {
            self.inner.registry.remove(key);
            running.stop().await;
            let state = running.local().state;
            let closed = tokio::task::spawn_blocking(move || state.close()).await;
            if !matches!(closed, Ok(Ok(()))) {
                tracing::warn!(replica = %key, "the state to be replaced was not closed in order");
            }
        }
        Ok(claim)
    }

    async fn replace_state(
        &self,
        key: ReplicaKey,
        leader: MemberId,
        machine: Arc<dyn StateMachine>,
    ) -> Result<(), RebuildError> {
        let mut log = self.inner.open_replica_log(key).await?;
        let directory = Arc::new(self.open_directory(key).await?);
        let dialer = self.inner.transport.dialer(leader);
        let loaded = fetch(&dialer, key, directory.clone(), machine).await?;
        make_room(key, &mut log, &loaded).await?;
        let switch = move || {
            let (generation, file) = loaded.into_file();
            directory.switch_to(generation, &file)
        };
        blocking(switch).await?;
        tracing::info!(replica = %key, from = %leader, "the replica has the leader's state");
        Ok(())
    }

    async fn open_directory(&self, key: ReplicaKey) -> Result<ReplicaDirectory, RebuildError> {
        let path = self.inner.replica_directory(key);
        let files = self.inner.file_settings(1);
        blocking(move || ReplicaDirectory::open_to_replace(&path, key, files)).await
    }
}

/// A state ahead of its log could contradict the tail that the log still holds from an older term.
async fn make_room(key: ReplicaKey, log: &mut ReplicaLogHandle, loaded: &LoadedFile) -> Result<(), RebuildError> {
    let Some(committed) = loaded.meta.last_log_id else {
        return Err(RebuildError::Older { key });
    };
    match log.make_room_for(committed).await {
        Ok(true) => Ok(()),
        Ok(false) => Err(RebuildError::Older { key }),
        Err(source) => Err(RebuildError::Log { key, source }),
    }
}

async fn blocking<T: Send + 'static>(
    step: impl FnOnce() -> Result<T, StateError> + Send + 'static,
) -> Result<T, RebuildError> {
    match tokio::task::spawn_blocking(step).await {
        Ok(result) => Ok(result?),
        Err(panic) => Err(RebuildError::Panic(panic.to_string())),
    }
}
