//! Opens the replicas of this member for one query. It asks their leaders for read indexes, and lets followers catch up.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_graph::read::Read;
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::meta::LEVEL_OF_LOCAL_READS;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::local_reads::can_read_in_place;
use super::read::{ReadFrom, Routed};
use super::read_indexes::ANSWER_WITHIN;
use super::{Coordinator, Fetched};
use crate::message::{Reply, Request};
use crate::participant::{Horizon, PartitionLeader, ReadIndex};
use crate::view::CompleteView;

/// After a replica was behind or slow, queries avoid it for this long.
pub(super) const COOLDOWN: Duration = Duration::from_millis(100);
/// After this time a view is opened again, because it keeps memory and pages of the file from being reused.
const HELD_FOR: Duration = Duration::from_secs(1);
/// With so few partitions, a query asks for all read indexes at once. Its later steps will read other partitions, and each
/// message costs more than its contents.
pub const FEW_PARTITIONS: usize = 32;

/// The views that a query has opened. They keep memory from being freed, so they must not outlive a pause of the query.
pub struct LocalViews {
    pub(super) horizon: Horizon,
    pub(super) from: ReadFrom,
    pub(super) open: BTreeMap<PartitionId, CompleteView>,
    opened_at: Instant,
    requests: BTreeMap<PartitionId, CancellationToken>,
    /// Only a Cypher statement fetches.
    pub(super) fetched: Option<Fetched>,
    /// A read has shown that the database is not dropped at the snapshot. The default database does not use this.
    pub(super) exists: Arc<AtomicBool>,
}

impl LocalViews {
    /// The snapshot must have been issued.
    pub fn new(snapshot: Timestamp, from: ReadFrom) -> Self {
        LocalViews {
            horizon: match from {
                ReadFrom::Optimistic => Horizon::now(snapshot),
                ReadFrom::Leaders | ReadFrom::Replicas => Horizon::at(snapshot),
            },
            from,
            open: BTreeMap::new(),
            opened_at: Instant::now(),
            requests: BTreeMap::new(),
            fetched: None,
            exists: Arc::default(),
        }
    }

    /// Returns the views of a Cypher statement, which keeps what it fetches from remote partitions in `fetched`.
    pub fn of_statement(fetched: Fetched, from: ReadFrom) -> Self {
        let views = LocalViews::new(fetched.snapshot(), from);
        LocalViews {
            fetched: Some(fetched),
            ..views
        }
    }

    pub fn snapshot(&self) -> Timestamp {
        self.horizon.at
    }

    /// Releases all views. A later read opens them again.
    pub fn release(&mut self) {
        self.open.clear();
        self.opened_at = Instant::now();
    }

    fn try_open(&mut self, replica: &PartitionLeader) -> bool {
        let view = replica.open_complete(self.horizon, self.from == ReadFrom::Replicas);
        view.map(|view| self.open.insert(replica.partition, view)).is_some()
    }
}

fn covers_many_slots(read: &Read) -> bool {
    matches!(read, Read::ScanSlots(_) | Read::Count(_) | Read::IncidentNodes { .. })
}

/// The partitions whose local replicas could not be opened, and until when they are avoided.
#[derive(Default)]
pub(super) struct LaggingReplicas(Mutex<BTreeMap<PartitionId, Instant>>);

impl LaggingReplicas {
    fn note(&self, partition: PartitionId) {
        let mut lagging = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        lagging.insert(partition, Instant::now() + COOLDOWN);
    }

    fn contains(&self, partition: PartitionId) -> bool {
        let lagging = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        lagging.get(&partition).is_some_and(|until| Instant::now() < *until)
    }
}

impl Coordinator {
    /// Asks the leaders about all local followers and all caches of remote partitions, and waits for the answers.
    ///
    /// A statement can then read them through the node caches from its first step, which is much faster than an ordinary read.
    pub async fn prepare_caches(&self, views: &mut LocalViews) {
        if let Some(replicas) = self.all_local_replicas().filter(|_| self.may_ask_leaders(views)) {
            let mut caches = self.remote_caches.unconfirmed(views.horizon);
            caches.retain(|partition| self.slots.overlaps(self.partitions.slots_of(*partition)));
            for request in self.ask_for_indexes(views, &replicas, &caches).values() {
                request.cancelled().await;
            }
        }
    }

    /// Opens as many of the local replicas that these reads need as it can.
    pub(super) async fn open_views(&self, views: &mut LocalViews, reads: &Routed) {
        if views.opened_at.elapsed() > HELD_FOR {
            views.release();
        }
        let mut closed = Vec::new();
        for (partition, reads) in reads {
            if !views.open.contains_key(partition)
                && reads.iter().any(|(_, read)| can_read_in_place(read))
                && let Some(replica) = self.partitions.local_replica(*partition)
                && !views.try_open(&replica)
                && !self.lagging.contains(*partition)
            {
                closed.push(replica);
            }
        }
        if !closed.is_empty() && self.may_ask_leaders(views) {
            Box::pin(self.open_after_read_indexes(views, closed)).await;
        }

        let blocks_scan = |(partition, reads): (&PartitionId, &Vec<(usize, Read)>)| {
            let view = views.open.get(partition)?;
            let mut scans = reads.iter().filter(|(_, read)| covers_many_slots(read));
            let is_blocked = scans.any(|(_, scan)| view.for_read(scan).is_none());
            is_blocked.then(|| self.partitions.local_replica(*partition))?
        };
        let blocked = Vec::from_iter(reads.iter().filter_map(blocks_scan));
        if !blocked.is_empty() && self.may_ask_leaders(views) {
            Box::pin(self.open_after_commits(views, blocked)).await;
        }
    }

    fn may_ask_leaders(&self, views: &LocalViews) -> bool {
        views.from != ReadFrom::Replicas && self.partitions.format_level() >= LEVEL_OF_LOCAL_READS
    }

    /// Returns none if the database has too many partitions to ask about all of them.
    fn all_local_replicas(&self) -> Option<Vec<Arc<PartitionLeader>>> {
        let all = self.own_partitions();
        let local = |partition: &PartitionId| self.partitions.local_replica(*partition);
        (all.len() <= FEW_PARTITIONS).then(|| all.iter().filter_map(local).collect())
    }

    async fn open_after_read_indexes(&self, views: &mut LocalViews, mut closed: Vec<Arc<PartitionLeader>>) {
        let horizon = views.horizon;
        if closed.iter().any(|replica| replica.needs_read_index(horizon)) {
            // A statement that reads widely has asked all leaders already. In a larger cluster, another one needs few of them.
            let asks_all = |all: &Vec<_>| views.fetched.is_none() || all.len() == self.own_partitions().len();
            let mut asked = self.all_local_replicas().filter(asks_all).unwrap_or_default();
            // A single key can lie outside the partitions of its database.
            for replica in &closed {
                if asked.iter().all(|other| other.partition != replica.partition) {
                    asked.push(replica.clone());
                }
            }
            self.ask_for_indexes(views, &asked, &[]);
        }
        for replica in &closed {
            if let Some(request) = views.requests.get(&replica.partition).cloned() {
                request.cancelled().await;
            }
        }
        closed.retain(|replica| !views.try_open(replica));
        join_all(closed.iter().map(|replica| replica.catch_up(horizon))).await;
        for replica in closed {
            // An old snapshot says nothing about the replica, so only a missing or unapplied index counts as a lag.
            if !views.try_open(&replica) && !replica.has_reached(horizon) {
                self.lagging.note(replica.partition);
            }
        }
    }

    /// Returns the request to each leader.
    fn ask_for_indexes(
        &self,
        views: &mut LocalViews,
        replicas: &[Arc<PartitionLeader>],
        caches: &[PartitionId],
    ) -> BTreeMap<MemberId, CancellationToken> {
        let mut asked = Vec::new();
        for replica in replicas {
            if !views.requests.contains_key(&replica.partition)
                && replica.needs_read_index(views.horizon)
                && let Some((_, leader)) = replica.group.leadership().leader
            {
                asked.push((leader, replica.partition));
            }
        }
        let followers = asked.clone();
        asked.extend(
            caches
                .iter()
                .filter_map(|partition| Some((self.partitions.known_leader(*partition)?, *partition))),
        );
        let requests = self.read_indexes.ask_all(asked, views.horizon);
        for (leader, partition) in followers {
            views.requests.insert(partition, requests[&leader].clone());
        }
        requests
    }

    /// A scan overlaps nearly every commit. It waits once for those in flight, so that its pages need not come from the leader.
    async fn open_after_commits(&self, views: &mut LocalViews, replicas: Vec<Arc<PartitionLeader>>) {
        let horizon = Horizon::now(views.snapshot().max(self.known_issued()));
        let waits = replicas.iter().map(|replica| async move {
            let request = Request::ReadIndex { at_least: horizon.at };
            let reply = timeout(ANSWER_WITHIN, self.partitions.call(replica.partition, request)).await;
            if let Ok(Ok(Reply::ReadIndex(Some(index)))) = reply {
                let latched = Arc::default();
                replica.reach_read_index(horizon, ReadIndex { index, latched }).await;
            }
        });
        join_all(waits).await;
        for replica in replicas {
            views.try_open(&replica);
        }
    }
}
