//! Keeps the planner's statistics. They are read in the background while plans that depend on them are used.
//!
//! The sizes of the labels are cheap to read, and show whether the samples still describe the graph. After a start or a
//! large load they do not, and a statement then waits briefly for new ones, because a bad plan can cost much more.

mod sample;

use std::cmp::Reverse;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_cypher::Statistics;
use kotoba_graph::count::{Counted, Counts};
use kotoba_graph::read::{Answer, Read};
use kotoba_transaction::{Coordinator, ReadFrom};
use tokio::sync::watch;
use tokio::time::{Instant, timeout, timeout_at};

const GOOD_FOR: Duration = Duration::from_secs(10);
/// Reading them takes one part of so many of the time, at most.
const PATIENCE: u32 = 50;
const READ_WITHIN: Duration = Duration::from_secs(60);
/// EXPLAIN and PROFILE wait so long for new statistics.
const QUICK: Duration = Duration::from_secs(2);
/// Other statements wait until a reading that replaces outdated statistics has taken so long.
const OUTDATED_WAIT: Duration = Duration::from_secs(1);
/// If reading the sizes took longer last time, no statement waits to learn whether the statistics are outdated.
const QUICK_SIZES: Duration = Duration::from_millis(20);
/// The statistics are outdated once a label has grown or shrunk by this factor, and by at least so many nodes.
const OUTDATING_FACTOR: u64 = 2;
const OUTDATING_NODES: u64 = 1_000;
/// One round of reads may give so much.
const MAX_READ_BYTES: usize = 16 << 20;
/// A graph with more labels is planned without statistics.
const MAX_LABELS: usize = 10_000;
/// The largest labels get samples, until one of these bounds is reached.
const MAX_SAMPLES: usize = 64;
const MAX_SAMPLED_BYTES: usize = 8 << 20;
/// The databases beside the default one divide this among themselves.
const SHARED_SAMPLED_BYTES: usize = 64 << 20;

#[derive(Default)]
pub struct Sampler {
    known: Mutex<Known>,
    /// The number of databases that share memory with this one, itself included. It is 0 for the default database.
    sharing: AtomicUsize,
    /// One statement at a time reads the statistics for itself.
    turn: tokio::sync::Mutex<()>,
    /// Holds the end of the wait while a reading may be replacing outdated statistics.
    wait_until: watch::Sender<Option<Instant>>,
}

#[derive(Default)]
struct Known {
    statistics: Arc<Statistics>,
    sizes_due: Option<Instant>,
    samples_due: Option<Instant>,
    /// The last reading has taken longer than EXPLAIN waits.
    is_slow: bool,
    are_sizes_slow: bool,
}

impl Sampler {
    pub fn statistics(&self) -> Arc<Statistics> {
        self.known().statistics.clone()
    }

    pub fn share_memory_among(&self, databases: usize) {
        self.sharing.store(databases, Relaxed);
    }

    fn max_bytes(&self) -> usize {
        MAX_SAMPLED_BYTES.min(SHARED_SAMPLED_BYTES / self.sharing.load(Relaxed).max(1))
    }

    /// After a failure the statistics stay what they were.
    pub fn renew_if_due(self: &Arc<Self>, coordinator: &Arc<Coordinator>) {
        let (began, mut known) = (Instant::now(), self.known());
        if known.sizes_due.is_some_and(|due| began < due) {
            return;
        }
        known.sizes_due = Some(began + 2 * READ_WITHIN);
        if !known.are_sizes_slow {
            self.wait_until.send_replace(Some(began + OUTDATED_WAIT));
        }
        let (sampler, coordinator) = (self.clone(), coordinator.clone());
        tokio::spawn(async move {
            let sizes = timeout(READ_WITHIN, read_label_sizes(&coordinator)).await;
            let time_for_sizes = began.elapsed();
            if let Ok(Some(sizes)) = sizes {
                sampler.renew_samples(&coordinator, sizes, began).await;
            }
            sampler.wait_until.send_replace(None);
            let mut known = sampler.known();
            known.are_sizes_slow = time_for_sizes > QUICK_SIZES;
            known.sizes_due = Some(next_reading(time_for_sizes));
        });
    }

    /// Reads the samples if they are due or outdated.
    async fn renew_samples(&self, coordinator: &Coordinator, sizes: Counts, began: Instant) {
        if !differ_much(&self.statistics().labels, &sizes) {
            self.wait_until.send_replace(None);
            if self.known().samples_due.is_some_and(|due| began < due) {
                return;
            }
        }
        let statistics = timeout_at(began + READ_WITHIN, with_samples(coordinator, sizes, self.max_bytes())).await;
        let mut known = self.known();
        known.samples_due = Some(next_reading(began.elapsed()));
        known.is_slow = began.elapsed() > QUICK;
        if let Ok(statistics) = statistics {
            known.statistics = Arc::new(statistics);
        }
    }

    /// Waits for a reading that may be replacing outdated statistics. Returns whether there was one.
    pub async fn wait_if_outdated(&self) -> bool {
        let Some(deadline) = self.wait_until.borrow().filter(|deadline| Instant::now() < *deadline) else {
            return false;
        };
        let mut changes = self.wait_until.subscribe();
        timeout_at(deadline, changes.wait_for(Option::is_none)).await.is_ok()
    }

    /// Reads the statistics now, unless that takes long. Returns whether they are new.
    pub async fn renew_if_quick(&self, coordinator: &Coordinator) -> bool {
        if self.known().is_slow {
            return false;
        }
        let read_in_turn = async {
            let _turn = self.turn.lock().await;
            let sizes = read_label_sizes(coordinator).await?;
            Some(with_samples(coordinator, sizes, self.max_bytes()).await)
        };
        let outcome = timeout(QUICK, read_in_turn).await;
        let mut known = self.known();
        known.is_slow = outcome.is_err();
        let statistics = outcome.ok().flatten();
        statistics
            .map(|statistics| known.statistics = Arc::new(statistics))
            .is_some()
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn next_reading(time_taken: Duration) -> Instant {
    Instant::now() + GOOD_FOR.max(PATIENCE * time_taken)
}

fn differ_much(old: &Counts, new: &Counts) -> bool {
    old.0.keys().chain(new.0.keys()).any(|label| {
        let (one, other) = (old.of(label), new.of(label));
        one.abs_diff(other) >= OUTDATING_NODES && one.max(other) >= OUTDATING_FACTOR * one.min(other)
    })
}

async fn with_samples(coordinator: &Coordinator, labels: Counts, max_bytes: usize) -> Statistics {
    let mut statistics = Statistics {
        labels,
        ..Statistics::default()
    };
    let mut labels = Vec::from_iter(&statistics.labels.0);
    labels.sort_by_key(|(_, nodes)| Reverse(**nodes));
    let mut bytes = 0;
    for (label, _) in labels.into_iter().take(MAX_SAMPLES) {
        if bytes < max_bytes
            && let Some(sample) = sample::of_label(coordinator, label).await
        {
            bytes += sample.bytes();
            statistics.samples.insert(label.clone(), sample);
        }
    }
    statistics
}

async fn read_label_sizes(coordinator: &Coordinator) -> Option<Counts> {
    let (mut counts, mut reads) = (Counts::default(), vec![Counted::Labels.read()]);
    while let Some(count) = reads.pop() {
        let (pairs, more) = read(coordinator, vec![count]).await?.pop()?.into_pairs().ok()?;
        counts.add(Counts::of_answer(&pairs).ok()?);
        reads.extend(more);
        if counts.0.len() > MAX_LABELS {
            return None;
        }
    }
    Some(counts)
}

/// Each round has its own snapshot, because an estimate needs no more.
async fn read(coordinator: &Coordinator, reads: Vec<Read>) -> Option<Vec<Answer>> {
    let snapshot = coordinator.snapshot_to_read().await.ok()?;
    coordinator
        .read_at(snapshot, ReadFrom::Leaders, reads, MAX_READ_BYTES)
        .await
        .ok()
}
