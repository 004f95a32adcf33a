//! Reads for a Cypher statement. It reads the replicas of its own member in place, once they are complete at its snapshot.
//!
//! The leader answers for a replica that is missing or lags, and for keys that have an undecided intent.
//!
//! At an optimistic snapshot, a statement reads the newest versions. A read fails with [`ReadError::Changed`] if one of them is
//! newer than the snapshot. `optimistic_snapshot.rs` explains why the other reads are current.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use futures::future::join_all;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::store::Read as View;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::copies::{Damaged, note_damaged};
use super::local_reads::{COOLDOWN, FEW_PARTITIONS, HELD_FOR, SLOW};
use super::read::{ReadFrom, Routed, deferred, merge};
use super::read_indexes::ANSWER_WITHIN;
use super::{Coordinator, ReadError};
use crate::boundary::{CallError, Partitions};
use crate::disk_reads::has_read_disk;
use crate::message::{Reply, Request};
use crate::participant::{Horizon, PartitionLeader, Size, keys_of};
use crate::view::evaluate;

/// Fewer keys are read sooner at the leader than after a wait for commits that may not concern them.
const KEYS_WORTH_WAITING: usize = 16;

/// The views that a statement has opened. They keep memory from being freed, so they must not outlive a pause of the statement.
pub struct StatementViews {
    pub(super) horizon: Horizon,
    pub(super) from: ReadFrom,
    /// Whether leaders may be asked for read indexes, which needs format level 2.
    asks_leaders: bool,
    views: BTreeMap<PartitionId, Box<dyn View + Send + Sync>>,
    opened: Instant,
    requests: BTreeMap<PartitionId, CancellationToken>,
}

impl StatementViews {
    pub fn new(snapshot: Timestamp, from: ReadFrom, has_read_indexes: bool) -> Self {
        StatementViews {
            horizon: match from {
                ReadFrom::Optimistic => Horizon::now(snapshot),
                ReadFrom::Leaders | ReadFrom::Replicas => Horizon::at(snapshot),
            },
            from,
            asks_leaders: has_read_indexes && from != ReadFrom::Replicas,
            views: BTreeMap::new(),
            opened: Instant::now(),
            requests: BTreeMap::new(),
        }
    }

    pub fn snapshot(&self) -> Timestamp {
        self.horizon.at
    }

    fn open(&mut self, replica: &PartitionLeader) -> bool {
        let view = replica.open_complete(self.horizon, self.from == ReadFrom::Replicas);
        view.map(|view| self.views.insert(replica.partition, view)).is_some()
    }
}

/// One round of reads.
struct Round {
    answers: Vec<Answer>,
    left: Routed,
    damaged: Vec<Damaged>,
    is_optimistic: bool,
    has_met_change: bool,
    views: BTreeMap<PartitionId, Box<dyn View + Send + Sync>>,
}

impl Coordinator {
    /// Answers reads until they take `max_bytes`, and defers the rest. `may_block` tells that the caller has a thread of its own.
    pub async fn read_for_statement(
        &self,
        views: &mut StatementViews,
        reads: Vec<Read>,
        max_bytes: usize,
        may_block: bool,
    ) -> Result<Vec<Answer>, ReadError> {
        let snapshot = views.snapshot();
        let visits_slots = reads
            .iter()
            .any(|read| matches!(read, Read::ScanSlots(_) | Read::Count(_)));
        let mut left = Routed::new();
        let answers = reads
            .into_iter()
            .enumerate()
            .map(|(position, read)| self.route(read, position, &mut left))
            .collect();
        let wanted = left
            .iter()
            .filter(|(_, reads)| reads.iter().any(|(_, read)| can_read_in_place(read)))
            .map(|(partition, reads)| (*partition, reads.iter().map(|(_, read)| keys_of(read)).sum()))
            .collect();
        self.open_views(views, wanted).await;

        let mut round = Round {
            answers,
            left,
            damaged: Vec::new(),
            is_optimistic: views.from == ReadFrom::Optimistic,
            has_met_change: false,
            views: mem::take(&mut views.views),
        };
        let began = Instant::now();
        if !may_block
            && (visits_slots || self.slow_local.at(began))
            && let Some(replica) = round
                .views
                .keys()
                .find_map(|partition| self.partitions.local_replica(*partition))
        {
            let partitions = self.partitions.clone();
            let read = move || {
                round.read_in_place(partitions.as_ref(), snapshot, max_bytes);
                Ok::<_, ()>(round)
            };
            round = Box::pin(replica.read_in_turn(Size::Large, read))
                .await
                .map_err(CallError::from)?;
        } else {
            round.read_in_place(self.partitions(), snapshot, max_bytes);
            if !may_block && began.elapsed() > SLOW && has_read_disk() {
                self.slow_local.until(Instant::now() + COOLDOWN);
            }
        }

        if round.has_met_change {
            return Err(ReadError::Changed);
        }
        let Round {
            mut answers,
            left,
            mut damaged,
            ..
        } = round;
        views.views = round.views;
        if !left.is_empty() {
            let left =
                Box::pin(self.ask_most(snapshot, views.from, &mut answers, left, max_bytes, &mut damaged)).await?;
            deferred(&mut answers, left);
        }
        if !damaged.is_empty()
            && let Some(lost) = Box::pin(self.mend(snapshot, &mut answers, damaged)).await?.pop()
        {
            return Err(ReadError::Lost(lost));
        }
        Ok(answers)
    }

    /// Asks for the read indexes of all local followers, and waits for the answers.
    ///
    /// A statement can then read them through the node cache from its first step, which is much faster than an ordinary read.
    pub async fn prepare_followers(&self, views: &mut StatementViews) {
        let all = self.partitions.all();
        if !views.asks_leaders || all.len() > FEW_PARTITIONS {
            return;
        }
        let followers = all
            .into_iter()
            .filter_map(|partition| self.partitions.local_replica(partition));
        self.ask_for_indexes(views, followers.collect());
        for request in views.requests.values() {
            request.cancelled().await;
        }
    }

    /// Opens as many local replicas of these partitions as it can. Each partition comes with the number of keys to be read.
    async fn open_views(&self, views: &mut StatementViews, wanted: Vec<(PartitionId, usize)>) {
        if views.opened.elapsed() > HELD_FOR {
            views.views.clear();
            views.opened = Instant::now();
        }
        let mut closed = Vec::new();
        for (partition, keys) in wanted {
            if !views.views.contains_key(&partition)
                && let Some(replica) = self.partitions.local_replica(partition)
                && !views.open(&replica)
                && views.asks_leaders
                && !self.lagging.contains(partition, Instant::now())
            {
                closed.push((replica, keys));
            }
        }
        if closed.is_empty() {
            return;
        }
        self.ask_for_indexes(views, closed.iter().map(|(replica, _)| replica.clone()).collect());
        for (replica, _) in &closed {
            if let Some(request) = views.requests.get(&replica.partition).cloned() {
                request.cancelled().await;
            }
        }
        closed.retain(|(replica, keys)| !views.open(replica) && *keys >= KEYS_WORTH_WAITING);
        let horizon = views.horizon;
        join_all(
            closed
                .iter()
                .map(|(replica, _)| self.wait_until_complete(replica, horizon)),
        )
        .await;
        for (replica, _) in closed {
            if !views.open(&replica) {
                self.lagging.note(replica.partition, Instant::now() + COOLDOWN);
            }
        }
    }

    /// These requests do not wait for commits, because they also cover partitions that the statement may never read.
    fn ask_for_indexes(&self, views: &mut StatementViews, mut replicas: Vec<Arc<PartitionLeader>>) {
        let leader_to_ask = |replica: &Arc<PartitionLeader>| {
            let leadership = replica.group.leadership();
            let is_needed = !leadership.leading
                && !views.requests.contains_key(&replica.partition)
                && !replica.has_read_index(views.horizon);
            leadership.leader.filter(|_| is_needed).map(|(_, member)| member)
        };
        if replicas.iter().all(|replica| leader_to_ask(replica).is_none()) {
            return;
        }
        let all = self.partitions.all();
        if all.len() <= FEW_PARTITIONS {
            replicas = all
                .into_iter()
                .filter_map(|partition| self.partitions.local_replica(partition))
                .collect();
        }
        let mut by_leader = BTreeMap::<MemberId, Vec<PartitionId>>::new();
        for replica in &replicas {
            if let Some(leader) = leader_to_ask(replica) {
                by_leader.entry(leader).or_default().push(replica.partition);
            }
        }
        for (leader, partitions) in by_leader {
            let request = self.read_indexes.ask(leader, &partitions, views.horizon);
            views
                .requests
                .extend(partitions.into_iter().map(|partition| (partition, request.clone())));
        }
    }

    async fn wait_until_complete(&self, replica: &PartitionLeader, needed: Horizon) {
        if !replica.has_read_index(needed) {
            let horizon = Horizon::now(needed.at.max(self.known_issued()));
            let at_least = horizon.at;
            let reply = timeout(
                ANSWER_WITHIN,
                self.partitions.call(replica.partition, Request::ReadIndex { at_least }),
            )
            .await;
            let Ok(Ok(Reply::ReadIndex(Some(index)))) = reply else {
                return;
            };
            replica.note_read_index(horizon, index);
        }
        replica.catch_up().await;
    }
}

/// Searches go to the leaders. Each index is then in memory only once, and the partitions are searched in parallel.
fn can_read_in_place(read: &Read) -> bool {
    !matches!(read, Read::Search { .. })
}

impl Round {
    fn read_in_place(&mut self, partitions: &dyn Partitions, snapshot: Timestamp, mut bytes_left: usize) {
        let at = if self.is_optimistic {
            Timestamp(u64::MAX)
        } else {
            snapshot
        };
        for (partition, reads) in &mut self.left {
            let Some(view) = self.views.get(partition) else {
                continue;
            };
            reads.retain(|(position, read)| {
                if bytes_left == 0 || !can_read_in_place(read) {
                    return true;
                }
                let found = evaluate::one(view.as_ref(), at, read, bytes_left)
                    .inspect_err(|_| partitions.report_damage(*partition, None));
                let Some(found) = found.ok().filter(|found| !found.is_blocked) else {
                    return true;
                };
                self.has_met_change |= found.since > snapshot;
                note_damaged(*position, read, &found.answer, &mut self.damaged);
                bytes_left = bytes_left.saturating_sub(found.answer.bytes());
                merge(&mut self.answers[*position], found.answer);
                false
            });
        }
        self.left.retain(|_, reads| !reads.is_empty());
    }
}
