//! Asks leaders for read indexes. Each leader has one request in flight, and all queries that arrive meanwhile share the next.
//!
//! An answer makes a local follower readable, or confirms the cache of a remote partition.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_state::ids::{MemberId, PartitionId};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::RemoteCaches;
use crate::boundary::{IndexRequest, Partitions, Timestamps};
use crate::participant::Horizon;

/// After this time the queries ask the leaders for their keys instead.
pub const ANSWER_WITHIN: Duration = Duration::from_millis(250);

pub struct ReadIndexes {
    partitions: Arc<dyn Partitions>,
    timestamps: Arc<dyn Timestamps>,
    remote_caches: Arc<RemoteCaches>,
    queues: Mutex<BTreeMap<MemberId, Queue>>,
}

/// A queue exists while its task runs.
#[derive(Default)]
struct Queue {
    sent: Option<Request>,
    next: Option<Request>,
}

#[derive(Default)]
struct Request {
    /// This was taken before the request was sent.
    horizon: Horizon,
    partitions: BTreeSet<PartitionId>,
    ended: CancellationToken,
}

impl ReadIndexes {
    pub fn new(
        partitions: Arc<dyn Partitions>,
        timestamps: Arc<dyn Timestamps>,
        remote_caches: Arc<RemoteCaches>,
    ) -> Arc<Self> {
        Arc::new(ReadIndexes {
            partitions,
            timestamps,
            remote_caches,
            queues: Mutex::default(),
        })
    }

    /// Asks about partitions, each of which comes with its leader. Returns a token for each of these leaders.
    ///
    /// A token is cancelled when the replicas and caches have been told whatever their leader has answered.
    pub fn ask_all(
        self: &Arc<Self>,
        mut partitions: Vec<(MemberId, PartitionId)>,
        needed: Horizon,
    ) -> BTreeMap<MemberId, CancellationToken> {
        partitions.sort_unstable();
        let by_leader = partitions.chunk_by(|(one, _), (other, _)| one == other);
        let ask = |led: &[(MemberId, PartitionId)]| {
            (
                led[0].0,
                self.ask(led[0].0, led.iter().map(|(_, partition)| *partition), needed),
            )
        };
        by_leader.map(ask).collect()
    }

    fn ask(
        self: &Arc<Self>,
        leader: MemberId,
        partitions: impl Iterator<Item = PartitionId> + Clone,
        needed: Horizon,
    ) -> CancellationToken {
        let mut queues = self.queues();
        let queue = queues.entry(leader).or_insert_with(|| {
            tokio::spawn(self.clone().send_all(leader));
            Queue::default()
        });
        if let Some(sent) = &queue.sent
            && sent.horizon.covers(needed)
            && partitions.clone().all(|partition| sent.partitions.contains(&partition))
        {
            return sent.ended.clone();
        }
        let next = queue.next.get_or_insert_default();
        next.horizon.at = next.horizon.at.max(needed.at);
        next.partitions.extend(partitions);
        next.ended.clone()
    }

    async fn send_all(self: Arc<Self>, leader: MemberId) {
        while let Some((horizon, partitions)) = self.next_request(leader) {
            let cache_of = |partition: &PartitionId| {
                let cache = self.remote_caches.get(*partition)?;
                let position = cache.position();
                Some((cache, position))
            };
            let caches = Vec::from_iter(partitions.iter().map(cache_of));
            let requests = Vec::from_iter(partitions.iter().zip(&caches).map(|(partition, cache)| IndexRequest {
                partition: *partition,
                position: cache.as_ref().map(|(_, position)| *position),
            }));
            let answers = timeout(ANSWER_WITHIN, self.partitions.read_indexes(horizon.at, &requests)).await;
            let mut answers = answers.unwrap_or_default().into_iter();
            for (partition, cache) in partitions.into_iter().zip(caches) {
                let answer = answers.next().flatten();
                if let Some(replica) = self.partitions.local_replica(partition) {
                    answer
                        .into_iter()
                        .for_each(|answer| replica.note_read_index(horizon, answer.read_index));
                    if cache.is_some() {
                        self.remote_caches.drop_unused(self.partitions.as_ref());
                    }
                } else if let Some(cache) = cache {
                    self.remote_caches.confirm(partition, &cache, horizon, answer);
                }
            }
        }
    }

    /// Ends the request that was sent, and takes the next one.
    fn next_request(&self, leader: MemberId) -> Option<(Horizon, Vec<PartitionId>)> {
        let mut queues = self.queues();
        let queue = queues.remove(&leader)?;
        queue.sent.inspect(|sent| sent.ended.cancel());
        let mut request = queue.next?;
        let recent = self.timestamps.recent().unwrap_or_default();
        request.horizon = Horizon::now(request.horizon.at.max(recent));
        let asked = (request.horizon, request.partitions.iter().copied().collect());
        queues.insert(
            leader,
            Queue {
                sent: Some(request),
                next: None,
            },
        );
        Some(asked)
    }

    fn queues(&self) -> MutexGuard<'_, BTreeMap<MemberId, Queue>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
