//! Reads every replica here whole from time to time, and compares what is stored with the digest that was kept while it was
//! written: a disk that gives back something else is found before a reader is.
//!
//! It reads a pinned view at a bounded pace, one replica at a time: each once shortly after the start, or it would never come to
//! a member that is restarted often, and then in turn.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kotoba_cluster::catalogue::client::MetaClient;
use kotoba_cluster::catalogue::local::LocalCatalogue;
use kotoba_cluster::router::{LocalPartition, LocalPartitions};
use kotoba_raft::StateView;
use kotoba_state::ids::{PartitionId, ReplicaId};
use kotoba_state::kv::DigestScan;
use kotoba_state::store::StoreError;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::{debug, error};

use super::replicas::report_diverged;
use crate::config::IntegrityConfig;

/// Bytes between two pauses.
const STEP_BYTES: usize = 1 << 20;

/// A member that has just started needs its processors for its caches. A short interval shortens this wait in proportion.
const FIRST_AFTER: Duration = Duration::from_secs(600);
const FIRST_AFTER_PART_OF_INTERVAL: u32 = 144;

/// Unless a rate is set, a pause is so many times as long as its step. A scrub then takes 5 % of a core.
const REST_FACTOR: u32 = 19;

/// A scrub pins a view, which keeps the file from reusing its pages. Without a set rate, it therefore rests less in a large replica.
const LONGEST_SCRUB: Duration = Duration::from_secs(900);

/// Between two replicas that were not read since the start.
const PAUSE_AFTER_START: Duration = Duration::from_secs(1);

/// The task that scrubs.
pub struct Scrubber {
    pub catalogue: LocalCatalogue,
    pub partitions: LocalPartitions,
    pub meta: MetaClient,
    pub config: IntegrityConfig,
}

/// What a scrub came to.
enum Found {
    Sound,
    Damaged,
    /// The replica does not run any more.
    Gone,
}

impl Scrubber {
    /// Runs until cancelled; every replica has its turn within the interval.
    pub async fn run(self, cancel: CancellationToken) {
        if let Some(interval) = self.config.scrub_interval {
            cancel.run_until_cancelled_owned(self.scrub_in_turn(interval)).await;
        }
    }

    async fn scrub_in_turn(&self, interval: Duration) {
        // One that is ended before it has read all begins elsewhere the next time.
        let mut turns = Turns::begin_at(rand::random_range(0..usize::MAX));
        sleep(FIRST_AFTER.min(interval / FIRST_AFTER_PART_OF_INTERVAL)).await;
        loop {
            sleep(turns.pause(&self.replicas(), interval)).await;
            let replicas = self.replicas();
            let next = turns.next(&replicas).map(|at| replicas[at].0);
            let Some((partition, local)) = next.zip(next.and_then(|partition| self.partitions.get(partition))) else {
                continue;
            };
            match self.scrub(partition, &local).await {
                Found::Sound => debug!(%partition, "scrubbed"),
                Found::Gone => {}
                Found::Damaged => self.report(partition, &local).await,
            }
        }
    }

    /// Returns only ids, because a handle would keep the file of a deleted replica open during a pause of hours.
    fn replicas(&self) -> Vec<(PartitionId, ReplicaId)> {
        let all = self.partitions.all().into_iter();
        all.map(|(id, local)| (id, local.group.replica())).collect()
    }

    async fn scrub(&self, partition: PartitionId, local: &LocalPartition) -> Found {
        let Ok(view) = local.group.view() else {
            return Found::Gone;
        };
        match self.compare_with_digest(partition, view).await {
            Ok(found) => found,
            Err(reason) => {
                error!(replica = %local.group.replica(), %reason, "a replica's state cannot be read");
                Found::Damaged
            }
        }
    }

    async fn compare_with_digest(&self, partition: PartitionId, view: StateView) -> Result<Found, StoreError> {
        let replicas = self.partitions.all().into_iter();
        let sizes = BTreeMap::from_iter(replicas.map(|(id, local)| (id, local.group.snapshot_bytes())));
        let bytes = (sizes.get(&partition).copied().unwrap_or(0), sizes.values().sum());
        let mut scan = DigestScan::default();
        while self.partitions.get(partition).is_some() {
            let (of_step, began) = (view.clone(), Instant::now());
            let step = move || scan.step(&of_step, STEP_BYTES).map(|is_done| (scan, is_done));
            let (read, is_done) = blocking(step).await?;
            scan = read;
            if is_done {
                let agrees = blocking(move || scan.agrees_with(&view)).await?;
                return Ok(if agrees { Found::Sound } else { Found::Damaged });
            }
            sleep(pause_after_step(&self.config, bytes, began.elapsed())).await;
        }
        Ok(Found::Gone)
    }

    async fn report(&self, id: PartitionId, local: &LocalPartition) {
        if let Some(partition) = self.catalogue.get().partitions.get(&id) {
            report_diverged(&self.meta, partition, local.group.replica()).await;
        }
    }
}

/// Without a rate, the pauses are shortened if reading all replicas would take more than half of the interval.
fn pause_after_step(config: &IntegrityConfig, (own_bytes, all_bytes): (u64, u64), step_time: Duration) -> Duration {
    if let Some(rate) = config.scrub_bytes_per_s {
        return Duration::from_secs_f64(STEP_BYTES as f64 / rate as f64);
    }
    let share = |time: Duration, bytes: u64| time.div_f64((bytes as f64 / STEP_BYTES as f64).max(1.0));
    let half_interval = config.scrub_interval.unwrap_or_default() / 2;
    let time_for_each = share(half_interval, all_bytes).min(share(LONGEST_SCRUB, own_bytes));
    (REST_FACTOR * step_time).min(time_for_each.saturating_sub(step_time))
}

/// Whose turn it is.
struct Turns {
    /// Before there is a last: the place of the first, if there are so many.
    first: usize,
    last: Option<PartitionId>,
    /// Since the start.
    read: BTreeSet<ReplicaId>,
}

impl Turns {
    fn begin_at(first: usize) -> Self {
        Turns {
            first,
            last: None,
            read: BTreeSet::new(),
        }
    }

    /// Replicas that were not read since the start come one after the other, all others within the interval.
    fn pause(&self, replicas: &[(PartitionId, ReplicaId)], interval: Duration) -> Duration {
        let in_turn = interval / u32::try_from(replicas.len()).unwrap_or(u32::MAX).max(1);
        match replicas.iter().all(|(_, replica)| self.read.contains(replica)) {
            true if !replicas.is_empty() => in_turn,
            _ => in_turn.min(PAUSE_AFTER_START),
        }
    }

    /// The place of the next partition that was not read since the start, if there is one, else of the next.
    fn next(&mut self, replicas: &[(PartitionId, ReplicaId)]) -> Option<usize> {
        let first = match self.last {
            Some(last) => replicas.partition_point(|(partition, _)| *partition <= last),
            None => self.first % replicas.len().max(1),
        };
        let in_turn = || (first..replicas.len()).chain(0..first);
        let is_new = |at: &usize| !self.read.contains(&replicas[*at].1);
        let next = in_turn().find(is_new).or_else(|| in_turn().next())?;
        let (partition, replica) = replicas[next];
        self.last = Some(partition);
        self.read.insert(replica);
        Some(next)
    }
}

async fn blocking<T: Send + 'static>(
    read: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StoreError> {
    tokio::task::spawn_blocking(read).await.map_err(StoreError::new)?
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: Duration = Duration::from_secs(86_400);

    fn replicas(partitions: std::ops::Range<u32>) -> Vec<(PartitionId, ReplicaId)> {
        partitions
            .map(|id| (PartitionId(id), ReplicaId(100 + u64::from(id))))
            .collect()
    }

    #[test]
    fn every_replica_is_read_soon_after_a_start_and_then_in_turn() {
        let all = replicas(0..4);
        let mut turns = Turns::begin_at(6);
        for next in [2, 3, 0, 1] {
            assert!(turns.pause(&all, DAY) <= PAUSE_AFTER_START);
            assert_eq!(turns.next(&all), Some(next));
        }
        for next in [2, 3, 0] {
            assert_eq!(turns.pause(&all, DAY), DAY / 4);
            assert_eq!(turns.next(&all), Some(next));
        }
    }

    #[test]
    fn a_scrub_takes_a_twentieth_of_the_time_unless_the_interval_or_a_set_rate_requires_more() {
        let (mut config, step) = (IntegrityConfig::default(), Duration::from_millis(30));
        assert_eq!(
            pause_after_step(&config, (1 << 30, 1 << 30), step),
            Duration::from_millis(570)
        );
        assert_eq!(pause_after_step(&config, (1 << 30, 1 << 40), step).as_millis(), 11);
        assert_eq!(pause_after_step(&config, (1 << 30, 2 << 40), step), Duration::ZERO);
        assert_eq!(pause_after_step(&config, (10 << 30, 10 << 30), step).as_millis(), 57);
        config.scrub_bytes_per_s = Some(10 << 20);
        assert_eq!(
            pause_after_step(&config, (1 << 30, 1 << 40), step),
            Duration::from_millis(100)
        );
    }

    #[test]
    fn a_replica_that_is_new_here_has_its_turn_first() {
        let mut turns = Turns::begin_at(0);
        assert_eq!(turns.next(&[]), None);
        assert!(turns.pause(&[], DAY) <= PAUSE_AFTER_START, "they are being started");
        for next in 0..3 {
            assert_eq!(turns.next(&replicas(0..3)), Some(next));
        }
        assert_eq!(turns.next(&replicas(0..5)), Some(3));
    }
}
