//! The sizes of labels, by which a MATCH begins at its smallest. They are read in the background while plans that weigh them are
//! used, so no statement waits for them.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_graph::count::{Counted, Counts};
use kotoba_transaction::{Coordinator, ReadFrom};
use tokio::time::{Instant, timeout};

const GOOD_FOR: Duration = Duration::from_secs(10);
/// Reading them takes one part of so many of the time, at most.
const PATIENCE: u32 = 20;
const READ_WITHIN: Duration = Duration::from_secs(60);
/// A graph whose labels' names take more is planned without their sizes.
const MAX_BYTES: usize = 1 << 20;
const MAX_LABELS: usize = 10_000;

#[derive(Default)]
pub struct Statistics(Mutex<Known>);

#[derive(Default)]
struct Known {
    labels: Arc<Counts>,
    due: Option<Instant>,
}

impl Statistics {
    pub fn labels(&self) -> Arc<Counts> {
        self.known().labels.clone()
    }

    pub fn renew_if_due(self: &Arc<Self>, coordinator: &Arc<Coordinator>) {
        let (began, mut known) = (Instant::now(), self.known());
        if known.due.is_some_and(|due| began < due) {
            return;
        }
        known.due = Some(began + READ_WITHIN);
        let (statistics, coordinator) = (self.clone(), coordinator.clone());
        tokio::spawn(async move {
            let labels = timeout(READ_WITHIN, read(&coordinator)).await;
            let mut known = statistics.known();
            known.due = Some(Instant::now() + GOOD_FOR.max(PATIENCE * began.elapsed()));
            if let Ok(Some(labels)) = labels {
                known.labels = Arc::new(labels);
            }
        });
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Each page has its own snapshot: an estimate needs no more. After a failure the sizes stay what they were.
async fn read(coordinator: &Coordinator) -> Option<Counts> {
    let (mut counts, mut reads) = (Counts::default(), vec![Counted::Labels.read()]);
    while let Some(read) = reads.pop() {
        let snapshot = coordinator.snapshot_to_read().await.ok()?;
        let answers = coordinator.read_at(snapshot, ReadFrom::Leaders, vec![read], MAX_BYTES);
        let (pairs, more) = answers.await.ok()?.pop()?.into_pairs().ok()?;
        counts.add(Counts::of_answer(&pairs).ok()?);
        reads.extend(more);
        if counts.0.len() > MAX_LABELS {
            return None;
        }
    }
    Some(counts)
}
