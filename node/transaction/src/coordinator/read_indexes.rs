//! Asks leaders for read indexes. Each leader has one request in flight, and all queries that arrive meanwhile share the next.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_state::ids::{MemberId, PartitionId};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::boundary::{Partitions, Timestamps};
use crate::participant::Horizon;

/// After this time the queries ask the leaders for their keys instead.
pub const ANSWER_WITHIN: Duration = Duration::from_millis(250);

pub struct ReadIndexes {
    partitions: Arc<dyn Partitions>,
    timestamps: Arc<dyn Timestamps>,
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
    pub fn new(partitions: Arc<dyn Partitions>, timestamps: Arc<dyn Timestamps>) -> Arc<Self> {
        Arc::new(ReadIndexes {
            partitions,
            timestamps,
            queues: Mutex::default(),
        })
    }

    /// Returns a token that is cancelled when the local replicas have been told whatever their leader has answered.
    pub fn ask(self: &Arc<Self>, leader: MemberId, partitions: &[PartitionId], needed: Horizon) -> CancellationToken {
        let mut queues = self.queues();
        let queue = queues.entry(leader).or_insert_with(|| {
            tokio::spawn(self.clone().send_all(leader));
            Queue::default()
        });
        if let Some(sent) = &queue.sent
            && sent.horizon.covers(needed)
            && partitions.iter().all(|partition| sent.partitions.contains(partition))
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
            let indexes = timeout(ANSWER_WITHIN, self.partitions.read_indexes(horizon.at, &partitions)).await;
            for (partition, index) in partitions.into_iter().zip(indexes.unwrap_or_default()) {
                if let Some((replica, index)) = self.partitions.local_replica(partition).zip(index) {
                    replica.note_read_index(horizon, index);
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
