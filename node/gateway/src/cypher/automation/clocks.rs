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
const MAX_STORED_BYTES: usize = 1 << 10;

/// The clocks of the members at one moment, in milliseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clocks {
    pub median_ms: u64,
    pub earliest_ms: u64,
}

/// The most by which a member's clock has lately been behind the median. That member has stamped entities with early times.
///
/// It is stored, because those entities remain when the clock is corrected, when the member stops, and when the leader changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Lag {
    behind_ms: u64,
    seen_ms: u64,
}

impl Lag {
    /// Returns what has to be stored after a look at the clocks.
    fn after(self, clocks: Clocks) -> Lag {
        let behind_ms = clocks.median_ms - clocks.earliest_ms;
        let age_ms = clocks.median_ms.saturating_sub(self.seen_ms);
        let is_larger = behind_ms > self.behind_ms + LEAST_LAG_MS || age_ms > LONGEST_MEMORY_MS;
        let lasts = behind_ms + LEAST_LAG_MS >= self.behind_ms && age_ms > RENEW_LAG_MS;
        if behind_ms < LEAST_LAG_MS || !(is_larger || lasts) {
            return self;
        }
        Lag {
            behind_ms,
            seen_ms: clocks.median_ms,
        }
    }

    /// Returns the time that every member's clock has reached, as far as an index with this expiry is concerned.
    pub fn safe_time_ms(self, clocks: Clocks, after_ms: u64) -> u64 {
        let memory_ms = after_ms.clamp(SHORTEST_MEMORY_MS, LONGEST_MEMORY_MS) + RENEW_LAG_MS;
        let is_recent = clocks.median_ms < self.seen_ms + memory_ms;
        let behind_ms = if is_recent { self.behind_ms } else { 0 };
        clocks.earliest_ms.min(clocks.median_ms.saturating_sub(behind_ms))
    }
}

impl Gateway {
    /// Returns none unless this member has just asked the others as their leader.
    pub(super) fn clocks(&self) -> Option<Clocks> {
        let observation = self.observed.as_ref()?.borrow().clone()?;
        let age = observation.began.elapsed();
        let times = observation.members.values().map(|answer| answer.now_ms);
        let earliest_ms = times.filter(|now_ms| *now_ms > 0).min()?;
        (age < OBSERVATION_GOOD_FOR).then(|| Clocks {
            median_ms: observation.now_ms(),
            earliest_ms,
        })
    }

    /// Returns the lag that is stored after a look at the clocks. `known` spares a read.
    pub(super) async fn renew_lag(&self, known: Option<Lag>, clocks: Clocks) -> Result<Lag, Failure> {
        if let Some(known) = known.filter(|known| known.after(clocks) == *known) {
            return Ok(known);
        }
        let (snapshot, stored) = self.read_key(CLOCK_LAG.to_vec()).await?;
        let stored = stored.map(|bytes| postcard::from_bytes::<Lag>(&bytes)).transpose();
        let before = stored
            .map_err(|error| Failure::new(code::BROKEN, error))?
            .unwrap_or_default();
        let lag = before.after(clocks);
        if lag != before {
            let value = postcard::to_allocvec(&lag).expect("a vector takes every byte");
            self.write_key(snapshot, CLOCK_LAG.to_vec(), value, None).await?;
            let behind_s = lag.behind_ms / 1_000;
            warn!(
                behind_s,
                "the clock of a member is behind, so entities expire later by that time"
            );
        }
        Ok(lag)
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
        let lag = Lag::default().after(clocks(0, 5 * HOUR_MS));
        let stamp_ms = NOW_MS - 5 * HOUR_MS;
        let has_expired = |later_ms| {
            let now = clocks(later_ms, 0);
            stamp_ms + HOUR_MS <= lag.after(now).safe_time_ms(now, HOUR_MS)
        };
        assert!(!has_expired(1) && !has_expired(HOUR_MS - 1));
        assert!(has_expired(HOUR_MS));
        assert_eq!(lag.safe_time_ms(clocks(2 * HOUR_MS, 0), HOUR_MS), NOW_MS + 2 * HOUR_MS);
    }

    #[test]
    fn a_lag_is_stored_when_it_grows_and_now_and_then_while_it_lasts() {
        assert_eq!(Lag::default().after(clocks(0, 500)), Lag::default());
        let lag = Lag::default().after(clocks(0, HOUR_MS));
        assert_eq!(lag.after(clocks(1_000, HOUR_MS + 3)), lag);
        assert_eq!(lag.after(clocks(30_000, 10_000)), lag);
        assert_eq!(lag.after(clocks(30_000, HOUR_MS - 3)).seen_ms, NOW_MS + 30_000);
        assert_eq!(lag.after(clocks(1_000, 2 * HOUR_MS)).behind_ms, 2 * HOUR_MS);
    }
}
