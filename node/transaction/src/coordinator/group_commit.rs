//! Group commit: transactions that have read nothing, arrive together and touch disjoint keys commit as one.
//!
//! The protocol sees one transaction, so all of them are applied or none. Where none is, each is tried alone, so that no transaction
//! fails because of another. Where the outcome is unknown, it is unknown for all.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use kotoba_graph::change::StoredAuthor;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::Key;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};
use tracing::error;

use super::commit_queues::{CommitQueues, Entered, Next, PendingCommit, QueueId, merge};
use super::recent_latency::RecentLatency;
use super::{CommitError, Coordinator, Durability, Writes};
use crate::completion::run_to_completion;
use crate::cooldown::Cooldown;
use crate::routing::partition_of_key;

/// Larger transactions commit alone: what sharing saves is little beside what they cost.
const MAX_BYTES: usize = 16 << 10;
/// How long one waits for others that hang, before it commits without them: a few times what commits take of late, within
/// these. Under load all commits are slow, and commits that left their group would add to it.
const LEAST_PATIENCE: Duration = Duration::from_millis(100);
const LONGEST_PATIENCE: Duration = Duration::from_secs(2);
const PATIENCE_IN_COMMITS: u32 = 4;
/// How long nothing is shared after a shared commit was of no use.
const COOLDOWN: Duration = Duration::from_millis(100);
/// Transactions of several partitions for which it is worth to wait for each other: fewer are sooner done side by side.
const BUSY_GROUP: usize = 4;
/// The next group lingers for this fraction of the recent commit latency, within these bounds. A timer knows no less.
const GATHERS_FOR_PART: u32 = 2;
const LEAST_GATHERING: Duration = Duration::from_millis(1);
const LONGEST_GATHERING: Duration = Duration::from_millis(50);

type CommitResult = Result<Timestamp, CommitError>;
type ResultSender = oneshot::Sender<CommitResult>;

/// What is under way and what waits on one member.
#[derive(Default)]
pub struct GroupCommit {
    queues: Mutex<CommitQueues<ResultSender>>,
    cooldown: Cooldown,
    of_one_partition: RecentLatency,
    of_several: RecentLatency,
    /// Whether many shared the last commit of several partitions, or share the next.
    is_busy: AtomicBool,
}

/// What commits in a queue, one commit after the other. Dropped before its end, which only a bug does, it ends the queue.
struct Runner {
    coordinator: Arc<Coordinator>,
    queue_id: QueueId,
    has_ended: bool,
}

impl Coordinator {
    /// Commits a transaction that has read nothing; the timestamp is the client's bookmark.
    pub fn commit_shared(
        self: &Arc<Self>,
        writes: Writes,
        durability: Durability,
    ) -> BoxFuture<'_, Result<Timestamp, CommitError>> {
        Box::pin(async move {
            if writes.size_bytes() > MAX_BYTES {
                return self.begin_with(durability).commit(writes).await;
            }
            let required = writes.conditions.iter().map(|condition| &condition.key);
            let partition = self.only_partition_of(writes.writes.keys().chain(required));
            // An edge within a partition goes with those between partitions, where they commit in all of them anyway.
            let goes_along = durability == Durability::Quorum && writes.requires_existing() && self.shares_commits();
            let queue_id = QueueId {
                database: self.database,
                partition: partition.filter(|_| !goes_along),
                durability,
                author: writes.author.as_ref().map(StoredAuthor::digest),
            };
            self.share(queue_id, writes).await
        })
    }

    /// Whether many transactions of several partitions come at a time.
    pub fn shares_commits(&self) -> bool {
        self.shared.is_busy.load(Ordering::Relaxed)
    }

    async fn share(self: &Arc<Self>, queue_id: QueueId, writes: Writes) -> CommitResult {
        if self.shared.cooldown.at(Instant::now()) {
            return self.commit_alone(writes, queue_id.durability).await;
        }
        let (reply, mut result) = oneshot::channel();
        let entered = self.shared.lock().enter(queue_id, PendingCommit { writes, reply });
        match entered {
            Entered::Begins(first) => {
                let begun = run_to_completion(Runner::new(self.clone(), queue_id).begin(first)).await;
                begun.unwrap_or_else(|error| error!(%error, "a shared commit"));
            }
            Entered::Waits(ticket) => {
                let patience = self.shared.patience(queue_id);
                if let Ok(result) = timeout(patience, &mut result).await {
                    return result.unwrap_or_else(|_| Err(abandoned()));
                }
                let waits = self.shared.lock().take_back(queue_id, ticket);
                if let Some(waits) = waits {
                    return self.commit_alone(waits.writes, queue_id.durability).await;
                }
            }
        }
        result.await.unwrap_or_else(|_| Err(abandoned()))
    }

    async fn commit_alone(&self, writes: Writes, durability: Durability) -> CommitResult {
        self.begin_with(durability).commit(writes).await
    }

    fn only_partition_of<'k>(&self, mut keys: impl Iterator<Item = &'k Key>) -> Option<PartitionId> {
        let layout = self.partitions.layout();
        let first = partition_of_key(&layout, keys.next()?);
        keys.all(|key| partition_of_key(&layout, key) == first).then_some(first)
    }

    async fn commit_together(&self, sharing: Vec<PendingCommit<ResultSender>>, queue_id: QueueId) {
        if sharing.len() == 1 {
            return self.commit_each(sharing, queue_id.durability).await;
        }
        let transaction = self.begin_with(queue_id.durability);
        let merged = merge(sharing.iter().map(|one| &one.writes));
        let ended = transaction.commit_for(merged, sharing.len() as u64).await;
        if ended.as_ref().is_err_and(CommitError::applied_nothing) {
            self.shared.cooldown.until(Instant::now() + COOLDOWN);
            return self.commit_each(sharing, queue_id.durability).await;
        }
        for one in sharing {
            send(one.reply, ended.clone());
        }
    }

    /// Alone, all at once.
    async fn commit_each(&self, sharing: Vec<PendingCommit<ResultSender>>, durability: Durability) {
        let each = sharing.into_iter().map(|one| async {
            let ended = self.commit_alone(one.writes, durability).await;
            send(one.reply, ended);
        });
        join_all(each).await;
    }
}

fn send(reply: ResultSender, ended: CommitResult) {
    // The client may have gone.
    let _ = reply.send(ended);
}

impl GroupCommit {
    fn lock(&self) -> MutexGuard<'_, CommitQueues<ResultSender>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn latency(&self, queue_id: QueueId) -> &RecentLatency {
        match queue_id.partition {
            Some(_) => &self.of_one_partition,
            None => &self.of_several,
        }
    }

    fn gathers_for(&self, queue_id: QueueId) -> Duration {
        let part = self.latency(queue_id).usual() / GATHERS_FOR_PART;
        part.clamp(LEAST_GATHERING, LONGEST_GATHERING)
    }

    fn patience(&self, queue_id: QueueId) -> Duration {
        let usual = self.latency(queue_id).usual();
        (usual * PATIENCE_IN_COMMITS).clamp(LEAST_PATIENCE, LONGEST_PATIENCE)
    }
}

impl Runner {
    fn new(coordinator: Arc<Coordinator>, queue_id: QueueId) -> Self {
        Runner {
            coordinator,
            queue_id,
            has_ended: false,
        }
    }

    /// Commits the first transaction in its caller's task; a new task commits those that came meanwhile.
    async fn begin(mut self, first: PendingCommit<ResultSender>) {
        self.commit(vec![first]).await;
        let sharing = self.next_group(1);
        match sharing.is_empty() {
            true => self.has_ended = true,
            false => drop(tokio::spawn(self.run(sharing))),
        }
    }

    /// Until no caller waits.
    async fn run(mut self, mut sharing: Vec<PendingCommit<ResultSender>>) {
        while !sharing.is_empty() {
            let count = sharing.len();
            self.commit(sharing).await;
            let next = self.coordinator.shared.lock().ended(self.queue_id, count);
            if let Next::Gather(complete) = next {
                // Complete or not.
                let _ = timeout(self.coordinator.shared.gathers_for(self.queue_id), complete).await;
            }
            sharing = self.next_group(count);
        }
        self.has_ended = true;
    }

    /// Behind a commit that so many shared.
    fn next_group(&self, shared: usize) -> Vec<PendingCommit<ResultSender>> {
        let next = self.coordinator.shared.lock().share(self.queue_id);
        if self.queue_id.partition.is_none() {
            let is_busy = shared.max(next.len()) >= BUSY_GROUP;
            self.coordinator.shared.is_busy.store(is_busy, Ordering::Relaxed);
        }
        next
    }

    async fn commit(&self, sharing: Vec<PendingCommit<ResultSender>>) {
        let begun = Instant::now();
        self.coordinator.commit_together(sharing, self.queue_id).await;
        self.coordinator.shared.latency(self.queue_id).note(begun.elapsed());
    }
}

impl Drop for Runner {
    fn drop(&mut self) {
        if !self.has_ended {
            self.coordinator.shared.lock().end(self.queue_id);
        }
    }
}

fn abandoned() -> CommitError {
    CommitError::UnknownOutcome("the commit that it shared was given up".to_owned())
}
