//! The time by which jobs run and entities expire. It comes from the clocks of all members, so one wrong clock decides nothing.

use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::driver::Observation;
use kotoba_graph::key::CLOCK_LAG;
use kotoba_graph::read::Read;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Op;
use kotoba_transaction::{ReadFrom, Writes};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::timeout;
use tracing::warn;

use crate::Gateway;
use crate::cypher::{Failure, code};

/// The meta leader's last look at all members.
pub type Observed = watch::Receiver<Option<Arc<Observation>>>;

/// An older observation tells nothing about the clocks.
const OBSERVATION_GOOD_FOR: Duration = Duration::from_secs(10);
/// Members answer at different moments, so a smaller difference may be none.
const LEAST_LAG_MS: u64 = 2_000;
/// The stored lag is renewed so often while it lasts.
const RENEW_LAG_MS: u64 = 20_000;
const SHORTEST_MEMORY_MS: u64 = 60_000;
const LONGEST_MEMORY_MS: u64 = 86_400_000;
const MAX_LAGS: usize = 16;
const MAX_STORED_BYTES: usize = 1 << 10;

/// The clocks of the members at one moment, in milliseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clocks {
    pub median_ms: u64,
    pub earliest_ms: u64,
}

/// The time by which a member's clock was behind the median, and the last moment at which that was seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Lag {
    behind_ms: u64,
    seen_ms: u64,
}

/// The lags of the last day, the oldest and largest first. A slow member has stamped entities with early times.
///
/// They are stored, because those entities remain when the clock is corrected, when the member stops, and when the leader changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Lags(Vec<Lag>);

impl Lags {
    /// Returns what has to be stored after a look at the clocks, unless that is stored already.
    fn after(&self, clocks: Clocks) -> Option<Lags> {
        let (behind_ms, seen_ms) = (clocks.median_ms - clocks.earliest_ms, clocks.median_ms);
        let covers = |lag: &Lag| lag.behind_ms + LEAST_LAG_MS >= behind_ms && lag.seen_ms + RENEW_LAG_MS >= seen_ms;
        if behind_ms < LEAST_LAG_MS || self.0.iter().any(covers) {
            return None;
        }
        let still_counts =
            |lag: &Lag| lag.behind_ms > behind_ms + LEAST_LAG_MS && lag.seen_ms + LONGEST_MEMORY_MS > seen_ms;
        let mut lags = Vec::from_iter(self.0.iter().copied().filter(still_counts));
        lags.push(Lag { behind_ms, seen_ms });
        if lags.len() > MAX_LAGS {
            lags[1].behind_ms = lags[0].behind_ms;
            lags.remove(0);
        }
        Some(Lags(lags))
    }

    /// Returns the time that every member's clock has reached, as far as an index with this expiry is concerned.
    pub fn safe_time_ms(&self, clocks: Clocks, after_ms: u64) -> u64 {
        let memory_ms = after_ms.clamp(SHORTEST_MEMORY_MS, LONGEST_MEMORY_MS) + RENEW_LAG_MS;
        let recent = self.0.iter().filter(|lag| clocks.median_ms < lag.seen_ms + memory_ms);
        let behind_ms = recent.map(|lag| lag.behind_ms).max().unwrap_or(0);
        clocks.earliest_ms.min(clocks.median_ms.saturating_sub(behind_ms))
    }
}

impl Gateway {
    /// Returns none unless this member has just asked the others as their leader, and a majority has answered.
    pub(super) fn clocks(&self) -> Option<Clocks> {
        let observation = self.observed.as_ref()?.borrow().clone()?;
        let catalogue = self.schemas.catalogue();
        let members = catalogue.current_members();
        let member_count = members.filter(|member| !catalogue.is_read_replica(*member)).count();
        let times = observation.members.values().map(|answer| answer.now_ms);
        let times = Vec::from_iter(times.filter(|now_ms| *now_ms > 0));
        let is_reliable = observation.began.elapsed() < OBSERVATION_GOOD_FOR && times.len() > member_count / 2;
        Some(Clocks {
            median_ms: observation.now_ms(),
            earliest_ms: times.into_iter().min().filter(|_| is_reliable)?,
        })
    }

    /// Waits until the members have been asked again. A clock that has just been set back is then among the answers.
    pub(super) async fn next_clocks(&self) -> Option<Clocks> {
        let (mut observed, now) = (self.observed.clone()?, std::time::Instant::now());
        let is_newer = |seen: &Option<Arc<Observation>>| seen.as_ref().is_some_and(|seen| seen.began >= now);
        timeout(OBSERVATION_GOOD_FOR, observed.wait_for(is_newer))
            .await
            .ok()?
            .ok()?;
        self.clocks()
    }

    /// Brings the lags up to date with a look at the clocks, and stores them. Without known lags, it reads the stored ones.
    pub(super) async fn renew_lags<'a>(
        &self,
        known: &'a mut Option<Lags>,
        clocks: Clocks,
    ) -> Result<&'a Lags, Failure> {
        if let Some(lags) = known.take().filter(|lags| lags.after(clocks).is_none()) {
            return Ok(known.insert(lags));
        }
        let (snapshot, stored) = self.read_key(CLOCK_LAG.to_vec()).await?;
        let stored = stored.map(|bytes| postcard::from_bytes::<Lags>(&bytes)).transpose();
        let stored = stored
            .map_err(|error| Failure::new(code::BROKEN, error))?
            .unwrap_or_default();
        let Some(lags) = stored.after(clocks) else {
            return Ok(known.insert(stored));
        };
        let value = postcard::to_allocvec(&lags).expect("a vector takes every byte");
        self.write_key(snapshot, CLOCK_LAG.to_vec(), value, None).await?;
        let behind_s = (clocks.median_ms - clocks.earliest_ms) / 1_000;
        warn!(
            behind_s,
            "the clock of a member is behind, so entities expire later by that time"
        );
        Ok(known.insert(lags))
    }

    /// Reads a key at a new snapshot.
    pub(super) async fn read_key(&self, key: Vec<u8>) -> Result<(Timestamp, Option<bytes::Bytes>), Failure> {
        let snapshot = self.coordinator.take_snapshot().await?;
        let reads = vec![Read::Get { key }];
        let answers = self
            .coordinator
            .read_at(snapshot, ReadFrom::Leaders, reads, MAX_STORED_BYTES);
        let value = answers.await?.pop().map(|answer| answer.into_value()).transpose();
        let value = value.map_err(|error| Failure::new(code::BROKEN, error))?;
        Ok((snapshot, value.flatten()))
    }

    /// Writes a key, unless another transaction has written it since the snapshot.
    pub(super) async fn write_key(
        &self,
        snapshot: Timestamp,
        key: Vec<u8>,
        value: Vec<u8>,
        schema_version: Option<u64>,
    ) -> Result<(), Failure> {
        let writes = Writes {
            writes: [(key, Op::Put(value))].into(),
            conditions: Vec::new(),
            schema_version,
            author: None,
        };
        self.coordinator.resume(snapshot, Vec::new()).commit(writes).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;
    const HOUR_MS: u64 = 3_600_000;

    fn clocks(later_ms: u64, behind_ms: u64) -> Clocks {
        Clocks {
            median_ms: NOW_MS + later_ms,
            earliest_ms: NOW_MS + later_ms - behind_ms,
        }
    }

    #[test]
    fn what_a_slow_clock_has_stamped_lives_its_time_after_the_clock_is_corrected() {
        let lags = Lags::default().after(clocks(0, 5 * HOUR_MS)).unwrap();
        let safe_ms = |later_ms| lags.safe_time_ms(clocks(later_ms, 0), HOUR_MS);
        let due_ms = NOW_MS - 5 * HOUR_MS + HOUR_MS;
        assert!(safe_ms(1) < due_ms && safe_ms(HOUR_MS - 1) < due_ms);
        assert_eq!(safe_ms(2 * HOUR_MS), NOW_MS + 2 * HOUR_MS);
    }

    #[test]
    fn a_lag_is_stored_when_it_grows_and_now_and_then_while_it_lasts() {
        assert_eq!(Lags::default().after(clocks(0, 500)), None);
        let lags = Lags::default().after(clocks(0, HOUR_MS)).unwrap();
        assert_eq!(lags.after(clocks(1_000, HOUR_MS + 3)), None);
        assert_eq!(lags.after(clocks(30_000, HOUR_MS - 3)).unwrap().0.len(), 1);
        assert_eq!(
            lags.after(clocks(1_000, 2 * HOUR_MS)).unwrap().0[0].behind_ms,
            2 * HOUR_MS
        );
    }

    #[test]
    fn a_smaller_lag_counts_when_a_larger_one_no_longer_does() {
        let mut lags = Lags::default().after(clocks(0, 100 * HOUR_MS)).unwrap();
        for minute in 1..=60 {
            lags = lags.after(clocks(minute * 60_000, (61 - minute) * HOUR_MS)).unwrap();
        }
        assert_eq!(lags.0.len(), MAX_LAGS);
        assert_eq!(lags.safe_time_ms(clocks(HOUR_MS + 30_000, 0), 0), NOW_MS + 30_000);
        assert_eq!(
            lags.safe_time_ms(clocks(HOUR_MS, 0), 2 * HOUR_MS),
            NOW_MS - 99 * HOUR_MS
        );
    }
}
