//! The round in which a statement gets what it has missed of remote partitions. Each leader gets one message.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_state::ids::PartitionId;
use kotoba_state::meta::LEVEL_OF_FETCHES;
use kotoba_state::store::Admit;
use tokio::time::{Instant, timeout};

use super::fetched::Fetched;
use super::{Coordinator, ReadError, ReadFrom};
use crate::boundary::CallError;
use crate::message::{Failure, Reply, Request};
use crate::participant::Horizon;
use crate::view::cached::{CacheReader, is_worth_caching};
use crate::view::fetch::{Extracts, Fetch, Given, Want};

/// A statement evicts cached entries for so many extracts. After that it takes only free room, here and at the leaders.
const MAX_EVICTING_EXTRACTS: usize = 32_768;
/// With so many wants in an unconfirmed cache, a confirmation is worth a round trip even if others have to be fetched.
const MANY_CACHED: usize = 64;
/// A read that any replica may answer waits so long for the leaders.
const PATIENCE_OF_STALE_READS: Duration = Duration::from_millis(100);
/// If that was in vain, such reads fetch nothing for this long.
const COOLDOWN: Duration = Duration::from_secs(1);

pub(super) type Wants = BTreeMap<PartitionId, Vec<Want>>;

/// The statement for which a round is made.
#[derive(Clone, Copy)]
pub(super) struct Fetcher<'a> {
    pub fetched: &'a Fetched,
    pub horizon: Horizon,
    pub from: ReadFrom,
    pub max_bytes: usize,
}

impl Coordinator {
    /// Returns whether statements keep what they read of remote partitions.
    pub fn caches_remote_partitions(&self) -> bool {
        self.remote_caches.is_enabled() && self.partitions.format_level() >= LEVEL_OF_FETCHES
    }

    /// A read that any replica may answer must not wait for leaders that are far away or missing.
    pub(super) fn may_fetch(&self, from: ReadFrom) -> bool {
        let are_leaders_near = || !self.partitions.may_be_far_from_leaders() && !self.slow_leaders.at(Instant::now());
        self.partitions.format_level() >= LEVEL_OF_FETCHES && (from != ReadFrom::Replicas || are_leaders_near())
    }

    pub(super) async fn fetch(&self, fetcher: Fetcher<'_>, wants: Wants) -> Result<(), ReadError> {
        fetcher.fetched.lock().0.begin_round(fetcher.max_bytes);
        if fetcher.from != ReadFrom::Replicas {
            return self.confirm_and_fetch(fetcher, wants).await;
        }
        let fetching = self.confirm_and_fetch(fetcher, wants.clone());
        if !matches!(timeout(PATIENCE_OF_STALE_READS, fetching).await, Ok(Ok(()))) {
            self.slow_leaders.until(Instant::now() + COOLDOWN);
            fetcher.fetched.lock().0.refuse(wants.into_values().flatten().collect());
        }
        Ok(())
    }

    async fn confirm_and_fetch(&self, fetcher: Fetcher<'_>, mut wants: Wants) -> Result<(), ReadError> {
        self.confirm_caches(fetcher.horizon, &mut wants).await;
        if wants.is_empty() {
            return Ok(());
        }
        self.remote_caches
            .misses
            .inc_by(wants.values().map(Vec::len).sum::<usize>() as u64);
        let may_evict = fetcher.fetched.lock().0.count < MAX_EVICTING_EXTRACTS;
        let request = |(partition, own): (&PartitionId, &Vec<Want>)| {
            let fetch = Fetch {
                at_least: fetcher.horizon.at,
                wants: own.clone(),
                max_bytes: fetcher.max_bytes / wants.len(),
                may_evict,
            };
            (*partition, Request::Fetch(fetch))
        };
        let replies = self.partitions.call_all(wants.iter().map(request).collect()).await;
        for ((partition, wants), reply) in wants.into_iter().zip(replies) {
            match reply {
                Ok(Reply::Extracts(extracts)) if extracts.given.iter().all(Given::is_well_formed) => {
                    self.keep(partition, &extracts, may_evict);
                    fetcher.fetched.lock().0.add(extracts);
                }
                // The statement asks the children next.
                Err(CallError::Failed(Failure::Ended(_))) => {}
                // An ordinary read can use another copy.
                Ok(_) | Err(CallError::Failed(Failure::Broken(_))) => fetcher.fetched.lock().0.refuse(wants),
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    /// Has those caches confirmed that probably have what is wanted, and removes the wants that they then answer.
    ///
    /// Many statements share one request for a confirmation, while each fetch is a request of its own.
    async fn confirm_caches(&self, horizon: Horizon, wants: &mut Wants) {
        let mut reader = CacheReader::without_loads();
        let mut promising = Vec::new();
        for (partition, wants) in &*wants {
            if let Some(cache) = self.remote_caches.get(*partition)
                && cache.needs_confirmation(horizon)
            {
                let entries = cache.unconfirmed();
                let cached = wants.iter().filter(|want| !reader.misses(&entries, want));
                if cached.take(MANY_CACHED).count() == wants.len().min(MANY_CACHED) {
                    promising.push(*partition);
                }
            }
        }
        let leaders = promising
            .iter()
            .filter_map(|partition| Some((self.partitions.known_leader(*partition)?, *partition)));
        for request in self.read_indexes.ask_all(leaders.collect(), horizon).values() {
            request.cancelled().await;
        }
        for partition in promising {
            if let Some(view) = self.remote_caches.get(partition).and_then(|cache| cache.open(horizon))
                && let Some(wants) = wants.get_mut(&partition)
            {
                wants.retain(|want| {
                    view.for_prefix(&want.subject)
                        .is_none_or(|view| reader.misses(view, want))
                });
            }
        }
        wants.retain(|_, wants| !wants.is_empty());
    }

    fn keep(&self, partition: PartitionId, extracts: &Extracts, may_evict: bool) {
        let Some(position) = extracts.position else {
            return;
        };
        if self.remote_caches.is_enabled() && self.remote_caches.get(partition).is_none() {
            self.remote_caches.drop_unused(self.partitions());
        }
        let Some(cache) = self.remote_caches.for_fetched(partition, position) else {
            return;
        };
        let admit = if may_evict {
            Admit::ByEvicting
        } else {
            Admit::IfThereIsRoom
        };
        for given in &extracts.given {
            if is_worth_caching(given.want.kind.scope(), &given.bytes) {
                cache.keep(given, position.step, admit);
            }
        }
    }
}
