//! One remote partition as a running statement reads it: from the member's cache, or from what the statement has fetched.

use std::sync::Arc;

use kotoba_state::ids::PartitionId;
use kotoba_state::store::Read as View;

use super::remote_caches::RemoteCache;
use super::{Fetched, RemoteCaches};
use crate::participant::Horizon;
use crate::view::CompleteView;
use crate::view::cached::{self, CacheReader};
use crate::view::fetch::{Kind, Want};

pub(super) struct RemoteSource {
    partition: PartitionId,
    caches: Arc<RemoteCaches>,
    fetched: Fetched,
    /// This is set once the cache is confirmed for the statement.
    cache: Option<(Arc<RemoteCache>, CompleteView)>,
    reader: CacheReader,
    hits: usize,
}

pub(super) enum Outcome<T> {
    Found(T),
    /// The next round asks the leader.
    Fetching,
    /// Only an ordinary read can answer.
    Refused,
}

impl RemoteSource {
    pub fn new(partition: PartitionId, caches: Arc<RemoteCaches>, fetched: Fetched) -> Self {
        RemoteSource {
            partition,
            caches,
            fetched,
            cache: None,
            reader: CacheReader::without_loads(),
            hits: 0,
        }
    }

    pub fn try_open(&mut self, horizon: Horizon) {
        if self.cache.is_none()
            && let Some(cache) = self.caches.get(self.partition)
        {
            self.cache = cache.open(horizon).map(|view| (cache, view));
        }
    }

    pub fn view(&self) -> Option<&CompleteView> {
        self.cache.as_ref().map(|(_, view)| view)
    }

    /// See [`cached::halves_to_complete`].
    pub fn halves_to_complete(&self, prefix: &[u8]) -> Option<usize> {
        let of_cache = self.view().and_then(|view| view.halves_to_complete(prefix));
        of_cache.or_else(|| cached::halves_to_complete(&*self.fetched.lock(), prefix))
    }

    /// `read` must call the method of the reader that `kind` names.
    #[inline]
    pub fn read<T>(
        &mut self,
        subject: &[u8],
        kind: Kind,
        read: impl Fn(&mut CacheReader, &dyn View) -> Option<T>,
    ) -> Outcome<T> {
        let mut is_worth_fetching = true;
        if let Some(view) = self.cache.as_ref().and_then(|(_, view)| view.for_prefix(subject)) {
            if let Some(found) = read(&mut self.reader, view) {
                self.hits += 1;
                return Outcome::Found(found);
            }
            is_worth_fetching = self.reader.take_miss();
        }
        let mut fetched = self.fetched.lock();
        if let Some(found) = read(&mut self.reader, &*fetched) {
            return Outcome::Found(found);
        }
        let subject = subject.to_vec();
        if self.reader.take_miss() && is_worth_fetching && fetched.0.want(self.partition, Want { subject, kind }) {
            Outcome::Fetching
        } else {
            Outcome::Refused
        }
    }
}

impl Drop for RemoteSource {
    fn drop(&mut self) {
        if let Some((cache, _)) = &self.cache {
            self.caches.count_hits(cache, self.hits);
        }
    }
}
