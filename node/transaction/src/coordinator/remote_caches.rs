//! The node caches that a member keeps of partitions of which it has no copy.
//!
//! A cache begins with a fetch, and belongs to one opened state of the leader. Each request for a read index names the cache's
//! position in that state's journal, and the answer has the keys that were written since. The cache is then *confirmed* for the
//! horizon of the request, except for the latched keys. A statement reads only a cache that is confirmed for its own horizon.
//!
//! The model checks the protocol in `model/src/remote_cache.rs`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_cache::{NodeCache, NodeCacheBudget, Position, Step};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::store::{Admit, Extract, Scope};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;
use tokio::time::Instant;

use crate::PATHS;
use crate::boundary::Partitions;
use crate::latch::LatchedKeys;
use crate::participant::{Horizon, IndexAnswer, Invalidation};
use crate::view::fetch::Given;
use crate::view::{CompleteView, ExtractSource, OnlyExtracts};

/// After so many written keys, a cache must have had as many hits.
const INVALIDATIONS_PER_CHECK: usize = 4_096;
/// Otherwise its partition is not cached for this long.
const PAUSE: Duration = Duration::from_secs(5);

#[derive(Default)]
pub struct RemoteCaches {
    /// Nothing is cached without a budget.
    budget: Option<Arc<NodeCacheBudget>>,
    partitions: Mutex<BTreeMap<PartitionId, Caching>>,
    hits: Counter,
    pub(super) misses: Counter,
    invalidations: Counter,
    resets: Counter,
}

enum Caching {
    Cached(Arc<RemoteCache>),
    PausedUntil(Instant),
}

pub(super) struct RemoteCache {
    state: u64,
    entries: Arc<NodeCache>,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// The keys of all steps up to this one have been removed from the entries.
    step: Step,
    floor: Timestamp,
    newest: Option<(Horizon, Arc<LatchedKeys>)>,
    /// The newest confirmation without latched keys. It keeps a long statement from being delayed by later commits.
    for_all_keys: Option<Horizon>,
    /// The leader has not answered. It is not asked again until a fetch has found it.
    has_lost_leader: bool,
    /// These two count since the last check.
    hits: usize,
    invalidations: usize,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl RemoteCaches {
    pub(super) fn new(budget: Option<Arc<NodeCacheBudget>>) -> Arc<Self> {
        Arc::new(RemoteCaches {
            budget,
            ..RemoteCaches::default()
        })
    }

    pub fn is_enabled(&self) -> bool {
        self.budget.is_some()
    }

    pub fn register(&self, registry: &mut Registry) {
        registry.register(
            "remote_cache_hits",
            "Number of records and lists of other members' partitions that statements found in this member's cache",
            self.hits.clone(),
        );
        registry.register(
            "remote_cache_misses",
            "Number of records and lists that statements had to fetch from other members",
            self.misses.clone(),
        );
        registry.register(
            "remote_cache_invalidations",
            "Number of written keys that other members reported to this member's cache",
            self.invalidations.clone(),
        );
        registry.register(
            "remote_cache_resets",
            "Number of times that this member dropped its cache of a partition, after a change of leader, a split or too many writes",
            self.resets.clone(),
        );
    }

    pub(super) fn get(&self, partition: PartitionId) -> Option<Arc<RemoteCache>> {
        match lock(&self.partitions).get(&partition)? {
            Caching::Cached(cache) => Some(cache.clone()),
            Caching::PausedUntil(_) => None,
        }
    }

    /// Returns the partitions whose leaders can confirm their caches for a horizon, and have not done so yet.
    pub(super) fn unconfirmed(&self, needed: Horizon) -> Vec<PartitionId> {
        let is_unconfirmed =
            |caching: &Caching| matches!(caching, Caching::Cached(cache) if cache.needs_confirmation(needed));
        let partitions = lock(&self.partitions);
        let unconfirmed = partitions.iter().filter(|(_, caching)| is_unconfirmed(caching));
        unconfirmed.map(|(partition, _)| *partition).collect()
    }

    /// Returns the cache for the extracts of a fetch. A cache of another state is replaced.
    pub(super) fn for_fetched(&self, partition: PartitionId, position: Position) -> Option<Arc<RemoteCache>> {
        let budget = self.budget.as_ref()?;
        let mut partitions = lock(&self.partitions);
        match partitions.get(&partition) {
            Some(Caching::Cached(cache)) if cache.state == position.state => {
                lock(&cache.progress).has_lost_leader = false;
                return Some(cache.clone());
            }
            Some(Caching::Cached(_)) => drop(self.resets.inc()),
            Some(Caching::PausedUntil(end)) if Instant::now() < *end => return None,
            Some(Caching::PausedUntil(_)) | None => {}
        }
        let cache = Arc::new(RemoteCache {
            state: position.state,
            entries: NodeCache::new(budget, position.step),
            progress: Mutex::new(Progress {
                step: position.step,
                ..Progress::default()
            }),
        });
        let replaced = partitions.insert(partition, Caching::Cached(cache.clone()));
        drop(partitions);
        drop(replaced);
        Some(cache)
    }

    /// Applies an answer to the cache and the position that its request has named. The horizon was taken before the request.
    pub(super) fn confirm(
        &self,
        partition: PartitionId,
        (cache, position): &(Arc<RemoteCache>, Position),
        horizon: Horizon,
        answer: Option<IndexAnswer>,
    ) {
        let mut progress = lock(&cache.progress);
        // A late answer would lower the write marks.
        if progress.step != position.step {
            return;
        }
        let Some((invalidation, read_index)) =
            answer.and_then(|answer| Some((answer.invalidation?, answer.read_index)))
        else {
            progress.has_lost_leader = true;
            return;
        };
        let Invalidation::Keys { keys, step, floor } = invalidation else {
            drop(progress);
            return self.reset(partition, cache, None);
        };
        for key in &keys {
            cache.entries.note_written(key, step);
        }
        self.invalidations.inc_by(keys.len() as u64);
        (progress.step, progress.floor) = (step, floor);
        progress.publish(horizon, read_index.latched);
        if !progress.is_worthwhile_after(keys.len()) {
            drop(progress);
            self.reset(partition, cache, Some(Instant::now() + PAUSE));
        }
    }

    /// Statements that have opened the cache may keep using it, because its entries stay valid for their horizons.
    fn reset(&self, partition: PartitionId, cache: &Arc<RemoteCache>, paused_until: Option<Instant>) {
        let mut partitions = lock(&self.partitions);
        if matches!(partitions.get(&partition), Some(Caching::Cached(own)) if Arc::ptr_eq(own, cache)) {
            partitions.remove(&partition);
            partitions.extend(paused_until.map(|end| (partition, Caching::PausedUntil(end))));
            self.resets.inc();
        }
    }

    /// Drops the caches of partitions that have been split, or that have come to this member.
    pub(super) fn drop_unused(&self, partitions: &dyn Partitions) {
        let layout = partitions.layout();
        let is_unused = |partition: &PartitionId, _: &mut Caching| {
            layout.has_ended(*partition) || partitions.local_replica(*partition).is_some()
        };
        let unused = Vec::from_iter(lock(&self.partitions).extract_if(.., is_unused));
        drop(unused);
    }

    pub(super) fn count_hits(&self, cache: &RemoteCache, hits: usize) {
        self.hits.inc_by(hits as u64);
        lock(&cache.progress).hits += hits;
        if hits > 0 {
            tracing::trace!(target: PATHS, "reads from the cache of a remote partition");
        }
    }
}

impl RemoteCache {
    pub fn position(&self) -> Position {
        Position {
            state: self.state,
            step: lock(&self.progress).step,
        }
    }

    pub fn needs_confirmation(&self, needed: Horizon) -> bool {
        let progress = lock(&self.progress);
        !progress.has_lost_leader && progress.latched_at(needed).is_none()
    }

    /// Returns the entries if they are confirmed for a horizon, and the leader still has the versions there.
    pub fn open(&self, needed: Horizon) -> Option<CompleteView> {
        let progress = lock(&self.progress);
        let latched = progress.latched_at(needed).filter(|_| progress.floor <= needed.at)?;
        Some(CompleteView::new(Box::new(self.unconfirmed()), latched))
    }

    /// The entries may be stale, so they only tell whether a confirmation is worth asking for.
    pub fn unconfirmed(&self) -> OnlyExtracts<Arc<NodeCache>> {
        OnlyExtracts(self.entries.clone())
    }

    /// Caches an extract of this step, unless the cache has been told of a later write to its subject.
    pub fn keep(&self, given: &Given, step: Step, admit: Admit) -> bool {
        let Given { want, .. } = given;
        self.entries
            .put(want.kind.scope(), &want.subject, given.extract(), step, admit)
    }
}

impl Progress {
    fn publish(&mut self, horizon: Horizon, latched: Arc<LatchedKeys>) {
        let is_newer = |known: Option<Horizon>| known.is_none_or(|known| !known.covers(horizon));
        if latched.is_empty() && is_newer(self.for_all_keys) {
            self.for_all_keys = Some(horizon);
        }
        if is_newer(self.newest.as_ref().map(|(known, _)| *known)) {
            self.newest = Some((horizon, latched));
        }
    }

    /// Returns the keys for which the entries are not confirmed, or none if no confirmation covers the horizon.
    fn latched_at(&self, needed: Horizon) -> Option<Arc<LatchedKeys>> {
        let (newest, latched) = self.newest.as_ref()?;
        if !latched.is_empty() && self.for_all_keys.is_some_and(|known| known.covers(needed)) {
            return Some(Arc::default());
        }
        newest.covers(needed).then(|| latched.clone())
    }

    fn is_worthwhile_after(&mut self, invalidations: usize) -> bool {
        self.invalidations += invalidations;
        self.invalidations < INVALIDATIONS_PER_CHECK
            || std::mem::take(&mut self.hits) >= std::mem::take(&mut self.invalidations)
    }
}

impl ExtractSource for Arc<NodeCache> {
    /// An entry is newest as of the cache's position or later, so no step excludes it.
    fn extract(&self, scope: Scope, subject: &[u8]) -> Option<Extract> {
        self.get(scope, subject, Step::MAX)
    }

    fn prefetch(&self, scope: Scope, subjects: &[u8], length: usize) {
        NodeCache::prefetch(self, scope, subjects.chunks_exact(length));
    }
}
