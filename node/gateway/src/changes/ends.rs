//! The two ends of the change stream: `db.cdc.earliest`, `db.cdc.current` and the last committed transaction.

use std::time::Duration;

use kotoba_cluster::catalogue::timeline::milliseconds;
use kotoba_graph::change::Position;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{LEVEL_OF_AUTHORS, timeline};
use kotoba_transaction::routing::call_everywhere;
use kotoba_transaction::{ReadError, Reply, Request};
use tokio::time::timeout;

use super::broken;
use crate::Gateway;
use crate::failure::Failure;

/// The current position is at most this old, so that it does not expire while nothing is written.
const MAX_AGE: Duration = Duration::from_secs(5 * 60);
/// Its age is also at most this fraction of the retention.
const RETENTION_PARTS: u32 = 10;
/// `SHOW DATABASES` has to answer while a partition has no leader, so it waits only this long.
const SHOW_WITHIN: Duration = Duration::from_secs(1);

impl Gateway {
    pub(crate) async fn earliest_position(&self) -> Result<String, Failure> {
        let earliest = self.earliest(self.stream().await?).await?;
        Ok(Position::after(earliest.0).to_text(&self.owner_of_positions()))
    }

    /// Returns a position after all changes in a snapshot, and its time in milliseconds. Without further changes, it moves only
    /// when it has become old.
    pub(crate) async fn current_position(&self, snapshot: Timestamp) -> Result<(String, u64), Failure> {
        let stream = self.stream().await?;
        let retention = Duration::from_secs(stream.retention_s.into());
        let age = MAX_AGE.min(retention / RETENTION_PARTS);
        // A member that has just started would otherwise underestimate the age of the last mark. A fast clock does no harm here.
        let oldest_ms = self.now_ms().await?.saturating_sub(milliseconds(age));
        let mark = self
            .read_timeline(move |_, view| timeline::as_of(view, oldest_ms))
            .await?;
        let oldest = mark.map_or(Timestamp(0), |mark| mark.at.min(snapshot));
        let current = self.last_change(snapshot).await?.max(oldest).max(stream.start);
        let position = Position::after(current.0).to_text(&self.owner_of_positions());
        Ok((position, self.time_of(current).await?))
    }

    /// Returns the commit timestamp of the cluster's last change, or none if changes are not recorded.
    ///
    /// If a partition does not answer, this is a recent timestamp instead, because programs that compute a lag fail on a null.
    pub(crate) async fn last_committed(&self) -> Option<Timestamp> {
        let start = self.schemas.catalogue().changes.recorded_after()?;
        let exact = async { self.last_change(self.coordinator.snapshot_to_read().await?).await };
        let last = match timeout(SHOW_WITHIN, exact).await {
            Ok(Ok(last)) => last,
            Ok(Err(_)) | Err(_) => self.coordinator.known_issued(),
        };
        Some(last.max(start))
    }

    /// Returns a timestamp after which no database has a change up to the snapshot.
    async fn last_change(&self, snapshot: Timestamp) -> Result<Timestamp, Failure> {
        if self.schemas.level() < LEVEL_OF_AUTHORS {
            return Ok(snapshot);
        }
        let replies = call_everywhere(self.coordinator.partitions(), Request::LastChange { snapshot }).await;
        let mut last = Timestamp(0);
        for reply in replies.map_err(ReadError::from)? {
            match reply {
                Reply::LastChange(at) => last = last.max(at),
                other => return Err(broken(format!("{other:?} is not the timestamp of a change"))),
            }
        }
        Ok(last)
    }
}
