//! Reads from the replicas of this member. Each is opened once for a query and read in place, which saves a request for each
//! partition at each step.
//!
//! A local leader's view is current. A follower's is current if it has applied the log up to its leader's read index, which is
//! asked for once for each query, while the query reads. `optimistic_snapshot.rs` has the argument.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{BoxFuture, ready};
use futures::stream::FuturesUnordered;
use kotoba_graph::key::index::follows_its_entity;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::slot_of;
use tokio::time::Instant;

use super::{Coordinator, ReadError, ReadFrom};
use crate::boundary::Partitions;
use crate::disk_reads::has_read_disk;
use crate::participant::{KEYS_OF_A_RANGE, SMALL_KEYS, keys_of};
use crate::routing::{home_slot, is_spread};
use crate::view::{Freshness, ReplicaView};

/// How long leaders are read where the replica here was behind: it learns what is committed with the next entry or heartbeat.
pub(super) const COOLDOWN: Duration = Duration::from_millis(100);
/// Longer than a step takes whose pages are in memory.
pub(super) const SLOW: Duration = Duration::from_millis(2);
/// What one step gives in place, about; the rest is asked for.
const STEP_BYTES: usize = 1 << 20;
/// After how long a view is opened anew: it keeps memory and pages of the file from being used again.
pub(super) const HELD_FOR: Duration = Duration::from_secs(1);

/// With so few partitions all leaders are asked where one has to be: later steps will read from others, and each message costs
/// more than what is asked in it.
pub(super) const FEW_PARTITIONS: usize = 32;

/// What one query reads here; what replicas gave it that do not show the present by themselves stands once it is settled.
#[derive(Default)]
pub struct LocalReads {
    replicas: Replicas,
    followed: Followed,
    /// What no copy can give, as it is told.
    pub(super) lost: Vec<String>,
}

/// The partitions that were read, as they are here.
struct Replicas {
    /// By their slots.
    opened: Vec<Replica>,
    /// When the first of them was opened, or a moment before.
    since: Instant,
}

/// What is known of the logs of partitions whose replicas here do not show the present by themselves.
#[derive(Default)]
struct Followed {
    /// How far the log was applied in what was read of each.
    applied: BTreeMap<PartitionId, u64>,
    /// Those whose leaders were asked.
    asked: BTreeSet<PartitionId>,
    /// How far they have to be, of those that were asked about together.
    told: FuturesUnordered<BoxFuture<'static, ReadIndexes>>,
}

struct Replica {
    partition: PartitionId,
    /// The first and the last.
    slots: (u16, u16),
    /// None where it is asked for as elsewhere.
    opened: Option<ReplicaView>,
    /// In the present step.
    keys: usize,
}

/// What leaders say of how far their logs have to be applied.
type ReadIndexes = Vec<(PartitionId, Option<u64>)>;

/// Partitions whose replica here was behind, or whose leader was busy, and until when that is taken to be so.
#[derive(Default)]
pub struct LaggingReplicas(Mutex<BTreeMap<PartitionId, Instant>>);

impl Coordinator {
    /// What replicas here give of the reads of one step, at the position of each; none where it has to be asked for.
    pub(super) async fn read_local(
        &self,
        snapshot: Timestamp,
        from: ReadFrom,
        reads: &[Read],
        max_bytes: usize,
        here: &mut LocalReads,
    ) -> Result<Vec<Option<Answer>>, ReadError> {
        let begun = Instant::now();
        if from == ReadFrom::Replicas || self.slow_local.at(begun) {
            return Ok(reads.iter().map(|_| None).collect());
        }
        let answers = self.read_opened(snapshot, from, reads, max_bytes, here)?;
        let took = begun.elapsed();
        if took > SLOW && has_read_disk() {
            self.slow_local.until(begun + took + COOLDOWN);
        }
        self.ask_leaders(snapshot, &mut here.followed).await;
        Ok(answers)
    }

    fn read_opened(
        &self,
        snapshot: Timestamp,
        from: ReadFrom,
        reads: &[Read],
        max_bytes: usize,
        here: &mut LocalReads,
    ) -> Result<Vec<Option<Answer>>, ReadError> {
        here.replicas.begin_step();
        let mut left = max_bytes.min(STEP_BYTES);
        let mut answers = Vec::with_capacity(reads.len());
        for read in reads {
            let answer = match left {
                0 => None,
                _ => self.read_one(snapshot, from, read, left, here)?,
            };
            left = left.saturating_sub(answer.as_ref().map_or(0, Answer::bytes));
            answers.push(answer);
        }
        Ok(answers)
    }

    fn read_one(
        &self,
        snapshot: Timestamp,
        from: ReadFrom,
        read: &Read,
        max_bytes: usize,
        here: &mut LocalReads,
    ) -> Result<Option<Answer>, ReadError> {
        let Some(slot) = slot_of_read(self.partitions(), read) else {
            return Ok(None);
        };
        let replica = self.opened(slot, snapshot, &mut here.replicas);
        replica.keys += keys_of(read);
        let Some(opened) = replica.opened.as_ref().filter(|_| replica.keys <= SMALL_KEYS) else {
            return Ok(None);
        };
        let (partition, freshness) = (replica.partition, opened.freshness);
        let at = match (from, freshness) {
            (ReadFrom::Leaders, Freshness::Current) => snapshot,
            (ReadFrom::Optimistic, _) => Timestamp(u64::MAX),
            _ => return Ok(None),
        };
        let Ok(found) = opened.read(at, read, max_bytes) else {
            // Others can read it.
            self.partitions.report_damage(partition, None);
            return Ok(None);
        };
        replica.keys += found.cold_pages * KEYS_OF_A_RANGE;
        // What is undecided here may be decided where it is asked for.
        if found.is_blocked {
            return Ok(None);
        }
        if let Freshness::AppliedTo(applied) = freshness {
            here.followed.note(partition, applied);
        }
        match found.since <= snapshot {
            true => Ok(Some(found.answer)),
            false => Err(ReadError::Changed),
        }
    }

    /// The partition of a slot as it is here, opened where that was not tried yet.
    fn opened<'r>(&self, slot: u16, snapshot: Timestamp, replicas: &'r mut Replicas) -> &'r mut Replica {
        let replicas = &mut replicas.opened;
        let at = replicas.partition_point(|replica| replica.slots.1 < slot);
        if replicas.get(at).is_none_or(|replica| slot < replica.slots.0) {
            let partition = self.partitions.partition_of(slot);
            let replica = Replica {
                partition,
                slots: self.partitions.slots_of(partition),
                opened: self.open(partition, snapshot),
                keys: 0,
            };
            replicas.insert(at, replica);
        }
        &mut replicas[at]
    }

    /// None where the replica here was behind a moment ago, and does not show the present by itself.
    fn open(&self, partition: PartitionId, snapshot: Timestamp) -> Option<ReplicaView> {
        let opened = self.partitions.open_local(partition, snapshot)?;
        let is_near = || !self.lagging.contains(partition, Instant::now());
        (opened.freshness == Freshness::Current || is_near()).then_some(opened)
    }

    /// Asks the leaders of what was read and may not be the present, once; waits for none of their answers.
    async fn ask_leaders(&self, at_least: Timestamp, followed: &mut Followed) {
        let mut new = followed.unasked(followed.applied.keys().copied());
        if new.is_empty() {
            return;
        }
        let all = self.partitions.all();
        if all.len() <= FEW_PARTITIONS {
            let now = Instant::now();
            let is_new = |partition: &PartitionId| {
                new.contains(partition)
                    || self.partitions.needs_index(*partition) && !self.lagging.contains(*partition, now)
            };
            new = followed.unasked(all.into_iter().filter(is_new));
        }
        followed.ask(&self.partitions, new, at_least).await;
    }

    /// Whether all that was read from replicas that follow is the present; else it is [`ReadError::Changed`].
    pub async fn settle(&self, here: LocalReads) -> Result<(), ReadError> {
        let Followed {
            mut applied, mut told, ..
        } = here.followed;
        let mut stands = true;
        while !applied.is_empty()
            && let Some(told) = told.next().await
        {
            for (partition, index) in told {
                let Some(applied) = applied.remove(&partition) else {
                    continue;
                };
                if index.is_none_or(|index| index > applied) {
                    self.lagging.note(partition, Instant::now() + COOLDOWN);
                    stands = false;
                }
            }
        }
        match stands && applied.is_empty() {
            true => Ok(()),
            false => Err(ReadError::Changed),
        }
    }
}

impl LocalReads {
    /// What no copy could give of all that was read, as it is told.
    pub fn take_lost(&mut self) -> Vec<String> {
        std::mem::take(&mut self.lost)
    }

    /// Lets go of all views: what is read later is opened anew.
    pub fn let_go(&mut self) {
        self.replicas = Replicas::default();
    }
}

impl Default for Replicas {
    fn default() -> Self {
        Replicas {
            opened: Vec::new(),
            since: Instant::now(),
        }
    }
}

impl Replicas {
    fn begin_step(&mut self) {
        self.opened.iter_mut().for_each(|replica| replica.keys = 0);
        if self.since.elapsed() > HELD_FOR {
            *self = Replicas::default();
        }
    }
}

impl Followed {
    fn unasked(&self, partitions: impl Iterator<Item = PartitionId>) -> Vec<PartitionId> {
        partitions.filter(|partition| !self.asked.contains(partition)).collect()
    }

    fn note(&mut self, partition: PartitionId, applied: u64) {
        let least = self.applied.entry(partition).or_insert(applied);
        *least = applied.min(*least);
    }

    async fn ask(&mut self, partitions: &Arc<dyn Partitions>, new: Vec<PartitionId>, at_least: Timestamp) {
        self.asked.extend(&new);
        let partitions = partitions.clone();
        let mut asking = Box::pin(async move {
            let indexes = partitions.read_indexes(at_least, &new).await;
            new.into_iter().zip(indexes).collect()
        });
        let polled = futures::poll!(asking.as_mut());
        self.told.push(match polled {
            Poll::Ready(told) => Box::pin(ready(told)),
            Poll::Pending => asking,
        });
        // What is asked goes out now, and the answer comes while this reads.
        tokio::task::yield_now().await;
    }
}

/// None of a read that several partitions may answer.
fn slot_of_read(partitions: &dyn Partitions, read: &Read) -> Option<u16> {
    match read {
        Read::Get { key } if follows_its_entity(key) => Some(home_slot(&partitions.layout(), key)),
        Read::Scan { from, .. } | Read::ScanBack { from, .. } if follows_its_entity(from) => {
            (!is_spread(&partitions.layout(), from)).then(|| slot_of(from))
        }
        Read::Get { key } => Some(slot_of(key)),
        Read::Scan { from, .. } | Read::ScanBack { from, .. } | Read::Ends { of: from, .. } => Some(slot_of(from)),
        Read::ScanSlots(_) | Read::Count(_) | Read::Search { .. } | Read::Within { .. } => None,
    }
}

impl LaggingReplicas {
    pub(super) fn note(&self, partition: PartitionId, until: Instant) {
        let mut lagging = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        lagging.insert(partition, until);
    }

    pub(super) fn contains(&self, partition: PartitionId, now: Instant) -> bool {
        let lagging = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        lagging.get(&partition).is_some_and(|until| now < *until)
    }
}
