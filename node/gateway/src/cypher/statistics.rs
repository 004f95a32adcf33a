//! Keeps the planner's statistics. They are read in the background while plans that depend on them are used. Only EXPLAIN and
//! PROFILE wait for them.

mod sample;

use std::cmp::Reverse;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_cypher::Statistics;
use kotoba_graph::count::{Counted, Counts};
use kotoba_graph::read::{Answer, Read};
use kotoba_transaction::{Coordinator, ReadFrom};
use tokio::time::{Instant, timeout};

const GOOD_FOR: Duration = Duration::from_secs(10);
/// Reading them takes one part of so many of the time, at most.
const PATIENCE: u32 = 50;
const READ_WITHIN: Duration = Duration::from_secs(60);
/// EXPLAIN and PROFILE wait so long for new statistics.
const QUICK: Duration = Duration::from_secs(2);
/// One round of reads may give so much.
const MAX_READ_BYTES: usize = 16 << 20;
/// A graph with more labels is planned without statistics.
const MAX_LABELS: usize = 10_000;
/// The largest labels get samples, until one of these bounds is reached.
const MAX_SAMPLES: usize = 64;
const MAX_SAMPLED_BYTES: usize = 8 << 20;

#[derive(Default)]
pub struct Sampler {
    known: Mutex<Known>,
    /// One statement at a time reads the statistics for itself.
    turn: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Known {
    statistics: Arc<Statistics>,
    due: Option<Instant>,
    /// The last reading has taken longer than a statement waits.
    is_slow: bool,
}

impl Sampler {
    pub fn statistics(&self) -> Arc<Statistics> {
        self.known().statistics.clone()
    }

    /// After a failure the statistics stay what they were.
    pub fn renew_if_due(self: &Arc<Self>, coordinator: &Arc<Coordinator>) {
        let (began, mut known) = (Instant::now(), self.known());
        if known.due.is_some_and(|due| began < due) {
            return;
        }
        known.due = Some(began + 2 * READ_WITHIN);
        let (sampler, coordinator) = (self.clone(), coordinator.clone());
        tokio::spawn(async move {
            let statistics = timeout(READ_WITHIN, read_statistics(&coordinator)).await;
            let mut known = sampler.known();
            known.due = Some(Instant::now() + GOOD_FOR.max(PATIENCE * began.elapsed()));
            known.is_slow = began.elapsed() > QUICK;
            if let Ok(Some(statistics)) = statistics {
                known.statistics = Arc::new(statistics);
            }
        });
    }

    /// Reads the statistics now, unless that takes long. Returns whether they are new.
    pub async fn renew_if_quick(&self, coordinator: &Coordinator) -> bool {
        if self.known().is_slow {
            return false;
        }
        let read_in_turn = async {
            let _turn = self.turn.lock().await;
            read_statistics(coordinator).await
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

async fn read_statistics(coordinator: &Coordinator) -> Option<Statistics> {
    let mut statistics = Statistics {
        labels: read_label_sizes(coordinator).await?,
        ..Statistics::default()
    };
    let mut labels = Vec::from_iter(&statistics.labels.0);
    labels.sort_by_key(|(_, nodes)| Reverse(**nodes));
    let mut bytes = 0;
    for (label, _) in labels.into_iter().take(MAX_SAMPLES) {
        if bytes < MAX_SAMPLED_BYTES
            && let Some(sample) = sample::of_label(coordinator, label).await
        {
            bytes += sample.bytes();
            statistics.samples.insert(label.clone(), sample);
        }
    }
    Some(statistics)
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
