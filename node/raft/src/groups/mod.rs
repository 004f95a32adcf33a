//! All replicas of this member: opens the stores, starts and retires replicas, and ends in order.

mod background;
mod campaign;
mod compaction;
mod error;
mod fitness;
mod rebuild;
#[cfg(test)]
mod short_log;
mod slots;
mod stopped;
mod timer;

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub use error::{OpenError, RebuildError, RetireError, StartError};
use futures::future::BoxFuture;
use kotoba_cache::NodeCacheBudget;
use kotoba_proto::v1::raft_service_server::RaftServiceServer;
use kotoba_state::ids::{GroupId, MemberId, ReplicaId};
use kotoba_state::machine::StateMachine;
use prometheus_client::metrics::gauge::ConstGauge;
pub use stopped::{StoppedDisk, StoppedReplica, change_last_value};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::slots::{Claim, Slots};
use crate::counters::{Counters, Counts};
use crate::disk_space::DiskSpace;
use crate::fatal::FatalHook;
use crate::gradual_delete::delete_directory;
use crate::group::{Group, Parts, ROOM_BYTES};
use crate::lock::sync_directory;
use crate::log::{LogStore, ReplicaLogHandle};
use crate::settings::Settings;
use crate::store::{CacheBudget, FileSettings, ReplicaState, StateError};
use crate::transport::{LinkFilter, PeerAddresses, RaftEndpoint, Registry, Transport, TransportConfig};
use crate::types::ReplicaKey;

/// Directory of all replicas' states.
const REPLICAS: &str = "replicas";
/// Hints of links that came up or were lost, not yet passed on; a lost hint costs a pause.
const LINK_HINTS: usize = 64;

/// What a member's consensus is opened with.
pub struct GroupsConfig {
    /// Used by this process alone.
    pub data_dir: PathBuf,
    pub cluster_id: String,
    pub member_id: MemberId,
    pub settings: Settings,
    pub disk_space: Arc<dyn DiskSpace>,
    /// See [`Groups::write_blocks`].
    pub writes_blocks: bool,
    /// Cuts links on purpose.
    pub link_filter: Option<Arc<dyn LinkFilter>>,
    pub connector: kotoba_tls::Connector,
}

/// All replicas of this member; cheap to clone.
#[derive(Clone)]
pub struct Groups {
    inner: Arc<Inner>,
}

/// Bytes of files; of one that is being replaced or retired, what can be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskUsage {
    pub log_bytes: u64,
    pub state_bytes: BTreeMap<GroupId, u64>,
}

struct Inner {
    data_dir: PathBuf,
    cluster_id: Arc<str>,
    settings: Settings,
    log: Arc<LogStore>,
    transport: Arc<Transport>,
    endpoint: Arc<RaftEndpoint>,
    registry: Arc<Registry>,
    cache_budget: Arc<CacheBudget>,
    slots: Slots,
    counters: Arc<Counters>,
    byte_budget: Arc<Semaphore>,
    disk_space: Arc<dyn DiskSpace>,
    writes_blocks: Arc<AtomicBool>,
    tasks: TaskTracker,
    closed: CancellationToken,
}

impl Groups {
    /// Opens the log and reads all of it. No replica runs yet: see [`Groups::stored`] for those to be started.
    pub fn open(
        config: GroupsConfig,
        peers: Arc<dyn PeerAddresses>,
        fatal: FatalHook,
    ) -> BoxFuture<'static, Result<Self, OpenError>> {
        Box::pin(async move {
            let counters = Arc::new(Counters::default());
            let log = open_log(&config, counters.clone(), fatal).await?;
            let cluster_id: Arc<str> = config.cluster_id.into();
            let (link_up, links_up) = mpsc::channel(LINK_HINTS);
            let (link_lost, links_lost) = mpsc::channel(LINK_HINTS);
            let registry = Arc::new(Registry::default());
            let cache_budget = CacheBudget::new(config.settings.node_cache_bytes());
            let transport = Arc::new(Transport::new(TransportConfig {
                cluster_id: cluster_id.clone(),
                member: config.member_id,
                addresses: peers,
                filter: config.link_filter,
                connector: config.connector,
                counters: counters.clone(),
                positions: log.positions().clone(),
                snapshot_bytes_per_s: config.settings.snapshot_bytes_per_s,
                link_up,
                link_lost,
            }));
            let endpoint = RaftEndpoint::new(
                cluster_id.clone(),
                config.member_id,
                registry.clone(),
                transport.clone(),
                config.disk_space.clone(),
            );
            let inner = Inner {
                data_dir: config.data_dir,
                cluster_id,
                settings: config.settings,
                log,
                transport,
                endpoint: Arc::new(endpoint),
                registry,
                cache_budget,
                slots: Slots::default(),
                counters,
                byte_budget: Arc::new(Semaphore::new(ROOM_BYTES)),
                disk_space: config.disk_space.clone(),
                writes_blocks: Arc::new(config.writes_blocks.into()),
                tasks: TaskTracker::new(),
                closed: CancellationToken::new(),
            };
            inner.spawn(timer::run(inner.registry.clone(), inner.settings.clone()));
            inner.spawn(background::reset_backoff(inner.registry.clone(), links_up));
            inner.spawn(campaign::campaign(
                inner.registry.clone(),
                inner.settings.clone(),
                links_lost,
            ));
            inner.spawn(background::checkpoint(
                inner.registry.clone(),
                inner.settings.clone(),
                config.disk_space.clone(),
            ));
            inner.spawn(background::rewrite(inner.registry.clone(), config.disk_space));
            Ok(Groups { inner: Arc::new(inner) })
        })
    }

    /// Starts a replica, creating it where it is new; gives the running one where it runs already. Waits for no peer.
    ///
    /// A group has at most one replica on a member at a time, and a retired replica is refused for ever.
    pub fn start_replica(
        &self,
        group: GroupId,
        replica: ReplicaId,
        machine: Arc<dyn StateMachine>,
    ) -> BoxFuture<'_, Result<Group, StartError>> {
        self.start_weighted_replica(group, replica, machine, 1)
    }

    /// Does the same as [`Groups::start_replica`] for a replica that gets the memory of `weight` replicas.
    pub fn start_weighted_replica(
        &self,
        group: GroupId,
        replica: ReplicaId,
        machine: Arc<dyn StateMachine>,
        weight: usize,
    ) -> BoxFuture<'_, Result<Group, StartError>> {
        Box::pin(async move {
            let key = ReplicaKey { group, replica };
            let this = self.clone();
            // In a task of its own: a replica must not run half started because the caller went away.
            let started = self
                .inner
                .tasks
                .spawn(async move { this.start_in_slot(key, machine, weight).await });
            started.await.unwrap_or_else(|panic| {
                Err(StartError::Raft {
                    key,
                    reason: panic.to_string(),
                })
            })
        })
    }

    async fn start_in_slot(
        &self,
        key: ReplicaKey,
        machine: Arc<dyn StateMachine>,
        weight: usize,
    ) -> Result<Group, StartError> {
        let ReplicaKey { group, replica } = key;
        let claim = match self.inner.slots.claim(group).await {
            Claim::Running(running) if running.replica() == replica => return Ok(running),
            Claim::Running(running) => {
                let running = running.replica();
                return Err(StartError::Occupied { key, running });
            }
            Claim::Claimed(claim) => claim,
        };
        if self.inner.closed.is_cancelled() {
            return Err(StartError::Closed);
        }
        let running = self.inner.start(key, machine, weight).await?;
        self.inner.registry.insert(running.local());
        claim.fill(running.clone());
        Ok(running)
    }

    /// The running replica of a group, where there is one.
    pub fn get(&self, group: GroupId) -> Option<Group> {
        self.inner.slots.get(group)
    }

    /// All running replicas, by group.
    pub fn list(&self) -> Vec<Group> {
        self.inner.slots.all()
    }

    /// Replicas that are stored here and not retired, running or not.
    pub fn stored(&self) -> Vec<(GroupId, ReplicaId)> {
        let keys = self.inner.log.replicas();
        keys.into_iter().map(|key| (key.group, key.replica)).collect()
    }

    /// Stops a replica and deletes what it stored. Its id is refused from then on: that is durable before anything is
    /// deleted. Nothing happens where it was retired before.
    pub fn retire_replica(&self, group: GroupId, replica: ReplicaId) -> BoxFuture<'_, Result<(), RetireError>> {
        Box::pin(async move {
            let key = ReplicaKey { group, replica };
            let this = self.clone();
            let retired = self.inner.tasks.spawn(async move { this.retire(key).await });
            retired
                .await
                .map_err(std::io::Error::other)
                .map_err(|source| RetireError::Remove { key, source })?
        })
    }

    async fn retire(&self, key: ReplicaKey) -> Result<(), RetireError> {
        let claim = match self.inner.slots.take(key.group, key.replica).await {
            Claim::Running(other) => {
                // Another replica of the group is not touched.
                tracing::debug!(%key, running = %other.replica(), "a replica that does not run is retired");
                None
            }
            Claim::Claimed(claim) => Some(claim),
        };
        if let Some(running) = claim.as_ref().and_then(|claim| claim.taken()) {
            self.inner.abandon(running).await;
        }
        if !self.inner.log.is_retired(key) {
            self.inner.log.retire(key).await?;
        }
        let path = self.inner.replica_directory(key);
        let removed = tokio::task::spawn_blocking(move || delete_directory(&path)).await;
        removed
            .map_err(std::io::Error::other)
            .flatten()
            .map_err(|source| RetireError::Remove { key, source })
    }

    /// Stops a replica that will be retired later. Its log and its files stay, for a backup from this disk.
    pub async fn stop_replica(&self, group: GroupId, replica: ReplicaId) {
        if let Claim::Claimed(claim) = self.inner.slots.take(group, replica).await
            && let Some(running) = claim.taken()
        {
            self.inner.abandon(running).await;
        }
    }

    /// Returns whether the disk can spare as much space again as a stored replica takes.
    pub async fn has_room_for_copy_of(&self, group: GroupId, replica: ReplicaId) -> bool {
        let path = self.inner.replica_directory(ReplicaKey { group, replica });
        let disk_space = self.inner.disk_space.clone();
        let has_room = tokio::task::spawn_blocking(move || disk_space.has_to_spare(directory_bytes(&path)));
        has_room.await.unwrap_or(false)
    }

    /// Lets new state files hold blocks, and converts the others in the background. Older builds cannot read such files.
    pub fn write_blocks(&self) {
        self.inner.writes_blocks.store(true, Ordering::Release);
    }

    /// Returns the number of stored replicas that do not run on a file of blocks.
    pub fn unconverted_files(&self) -> usize {
        let has_blocks = |(group, replica): &(GroupId, ReplicaId)| {
            let running = self.get(*group).filter(|running| running.replica() == *replica);
            running.is_some_and(|running| running.local().state.has_blocks())
        };
        self.stored().iter().filter(|stored| !has_blocks(stored)).count()
    }

    /// The service that peers' lanes end at, with its limits.
    pub fn service(&self) -> RaftServiceServer<RaftEndpoint> {
        self.inner.endpoint.clone().into_service()
    }

    /// How long the link to a member has been down; none where it is not, or there is none.
    pub fn link_down_for(&self, member: MemberId) -> Option<Duration> {
        self.inner.transport.down_for(member)
    }

    /// Waits until the state of a group is found damaged when it is copied: that of another member, or the one here.
    pub async fn next_damaged_state(&self) -> (GroupId, Option<MemberId>) {
        self.inner.registry.damaged.next().await
    }

    /// What happened since the start.
    pub fn counts(&self) -> Counts {
        self.inner.counters.read()
    }

    /// Registers what was counted since the start.
    pub fn register(&self, registry: &mut prometheus_client::registry::Registry) {
        self.inner.counters.register(registry);
        registry.register(
            "node_cache_bytes",
            "Memory in use by the cache of nodes and relationships, whose limit is three quarters of state_cache_mib",
            ConstGauge::new(self.inner.cache_budget.node_bytes() as u64),
        );
        registry.register(
            "search_cache_bytes",
            "Memory in use by vector and full-text indexes, whose limit is half of state_cache_mib",
            ConstGauge::new(self.inner.cache_budget.search_bytes() as u64),
        );
    }

    /// Returns the memory that the node caches of this member share.
    pub fn node_cache_budget(&self) -> Arc<NodeCacheBudget> {
        self.inner.cache_budget.nodes().clone()
    }

    /// Returns when a search last found no room in the cache for its index.
    pub fn last_search_without_room(&self) -> Option<std::time::Instant> {
        self.inner.cache_budget.last_refusal()
    }

    /// What was applied and is not in the state files yet.
    pub fn unwritten_bytes(&self) -> u64 {
        let dirty = |group: &Group| u64::try_from(group.local().state.dirty_bytes()).unwrap_or(u64::MAX);
        self.list().iter().map(dirty).fold(0, u64::saturating_add)
    }

    /// Returns what the state files of all replicas took on disk when they were last written. It does not ask the file system.
    pub fn data_bytes(&self) -> u64 {
        self.list().iter().map(Group::file_bytes).sum()
    }

    /// Returns the free space inside the state files of all replicas.
    pub fn reusable_bytes(&self) -> u64 {
        self.list()
            .iter()
            .map(|group| group.local().state.reusable_bytes())
            .sum()
    }

    /// What the log and the running replicas take on disk now. Blocks.
    pub fn disk_usage(&self) -> DiskUsage {
        let state = |group: &Group| (group.id(), self.inner.replica_directory(group.local().key));
        let states = self.list();
        let states = states.iter().map(state);
        DiskUsage {
            log_bytes: self.inner.log.file_bytes(),
            state_bytes: states.map(|(group, path)| (group, directory_bytes(&path))).collect(),
        }
    }

    /// Returns when all that was proposed here before is answered.
    pub async fn proposals_have_ended(&self) {
        let all = u32::try_from(ROOM_BYTES).expect("the room is some MiB");
        // Each holds its part of the room until then. Closed, there would be none.
        let _ = self.inner.byte_budget.acquire_many(all).await;
    }

    /// Ends the lanes that others opened: they would stay open for as long as the process does. What is led here goes on.
    pub async fn end_lanes(&self) {
        self.inner.endpoint.close().await;
    }

    /// Stops all replicas, makes their states durable, and closes the log.
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.inner.closed.cancel();
            self.inner.disk_space.end_waits();
            self.inner.tasks.close();
            self.inner.tasks.wait().await;
            self.inner.endpoint.close().await;
            for running in self.inner.slots.close() {
                let local = running.local();
                self.inner.registry.remove(local.key);
                running.stop().await;
                let closed = tokio::task::spawn_blocking(move || local.state.close()).await;
                if let Ok(Err(error)) = closed {
                    tracing::error!(replica = %local.key, %error, "the last checkpoint failed; the log stands for it");
                }
            }
            self.inner.transport.close().await;
            let log = self.inner.log.clone();
            if let Err(error) = tokio::task::spawn_blocking(move || log.close()).await {
                tracing::error!(%error, "the log was not closed in order");
            }
        })
    }
}

impl Inner {
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let closed = self.closed.clone();
        self.tasks
            .spawn(async move { closed.run_until_cancelled_owned(task).await });
    }

    /// Stops a replica. The background tasks may still hold it, and must no longer touch its folder.
    async fn abandon(&self, running: &Group) {
        let local = running.local();
        self.registry.remove(local.key);
        running.stop().await;
        // It fails only while the runtime shuts down.
        let _ = tokio::task::spawn_blocking(move || local.state.abandon()).await;
    }

    fn replica_directory(&self, key: ReplicaKey) -> PathBuf {
        let name = format!("{}-{}", key.group.number(), key.replica);
        self.data_dir.join(REPLICAS).join(name)
    }

    async fn start(&self, key: ReplicaKey, machine: Arc<dyn StateMachine>, weight: usize) -> Result<Group, StartError> {
        let config = self.settings.of(key.group).config(&self.cluster_id);
        let config = config.map_err(|error| StartError::Settings(error.to_string()))?;
        let mut log = self.open_replica_log(key).await?;
        let lease = self.settings.of(key.group).lease();
        let votes_from = log.has_voted().then(|| Instant::now() + lease);
        let state = self
            .open_state(key, machine, log.clone(), self.file_settings(weight))
            .await?;
        let purged = log.purge_if_behind(state.applied().log_id).await;
        purged.map_err(|error| StartError::Raft {
            key,
            reason: error.to_string(),
        })?;
        let parts = Parts {
            key,
            config,
            settings: self.settings.clone(),
            log: log
                .guarded_by(state.durable_end())
                .limited_by(self.transport.snapshot_pace.clone()),
            state: Arc::new(state),
            transport: self.transport.clone(),
            counters: self.counters.clone(),
            byte_budget: self.byte_budget.clone(),
            votes_from,
        };
        Group::start(parts).await.map_err(|error| StartError::Raft {
            key,
            reason: error.to_string(),
        })
    }

    fn file_settings(&self, weight: usize) -> FileSettings {
        FileSettings {
            cache_bytes: weight * self.settings.file_cache_bytes(self.registry.all().len()),
            memtable_factor: self.settings.memtable_factor(weight),
            cache_budget: self.cache_budget.clone(),
            disk_space: self.disk_space.clone(),
            writes_blocks: self.writes_blocks.clone(),
        }
    }

    /// A log is created before its state, so a state without a log has lost it, and with it perhaps a vote.
    async fn open_replica_log(&self, key: ReplicaKey) -> Result<ReplicaLogHandle, StartError> {
        if self.log.is_retired(key) {
            return Err(StartError::Retired { key });
        }
        if let Some(log) = self.log.replica(key) {
            return Ok(log);
        }
        if self.replica_directory(key).exists() {
            return Err(StartError::LogLost { key });
        }
        Ok(self.log.create(key).await?)
    }

    async fn open_state(
        &self,
        key: ReplicaKey,
        machine: Arc<dyn StateMachine>,
        log: ReplicaLogHandle,
        files: FileSettings,
    ) -> Result<ReplicaState, StartError> {
        let path = self.replica_directory(key);
        let counters = self.counters.clone();
        let directory = path.clone();
        let open = move || ReplicaState::open(&directory, key, files, machine, log, counters);
        match tokio::task::spawn_blocking(open).await {
            Ok(state) => Ok(state?),
            // As redb does on pages that a disk has damaged.
            Err(panic) => Err(StartError::State(StateError::Damaged {
                path,
                what: panic.to_string(),
            })),
        }
    }
}

async fn open_log(
    config: &GroupsConfig,
    counters: Arc<Counters>,
    fatal: FatalHook,
) -> Result<Arc<LogStore>, OpenError> {
    let data_dir = config.data_dir.clone();
    let cache_bytes = config.settings.log_cache_bytes;
    let byte_budget = config.disk_space.clone();
    let owner = log_owner(&config.cluster_id, config.member_id);
    let open = move || -> Result<LogStore, OpenError> {
        let replicas = data_dir.join(REPLICAS);
        let failed = |source| OpenError::Directory {
            path: replicas.clone(),
            source,
        };
        fs::create_dir_all(&replicas).map_err(failed)?;
        sync_directory(&data_dir).map_err(failed)?;
        let is_new = fs::read_dir(&replicas).map_err(failed)?.next().is_none();
        let log = LogStore::open(&data_dir, cache_bytes, is_new, &owner, byte_budget, counters, fatal)?;
        remove_retired(&log, &replicas).map_err(failed)?;
        Ok(log)
    };
    let log = tokio::task::spawn_blocking(open)
        .await
        .map_err(|panic| OpenError::Panic(panic.to_string()))?;
    Ok(Arc::new(log?))
}

fn log_owner(cluster_id: &str, member: MemberId) -> String {
    format!("member {member} of cluster {cluster_id}")
}

/// Deletes what a crash left of replicas that were being retired.
fn remove_retired(log: &LogStore, replicas: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(replicas)? {
        let entry = entry?;
        let key = entry.file_name().to_str().and_then(parse_directory);
        if key.is_some_and(|key| log.is_retired(key)) {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(())
}

fn parse_directory(name: &str) -> Option<ReplicaKey> {
    let (group, replica) = name.split_once('-')?;
    Some(ReplicaKey {
        group: GroupId::from_number(group.parse().ok()?)?,
        replica: ReplicaId(replica.parse().ok()?),
    })
}

/// Not its length: redb grows a file by doubling, with a hole.
fn file_bytes(path: &Path) -> u64 {
    const BLOCK_BYTES: u64 = 512;
    fs::metadata(path).map_or(0, |file| file.blocks() * BLOCK_BYTES)
}

fn directory_bytes(path: &Path) -> u64 {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    entries.map(|entry| file_bytes(&entry.path())).sum()
}
