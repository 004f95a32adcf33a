//! Times of day and the timestamps that belong to them.

use futures::future::BoxFuture;
use kotoba_cluster::catalogue::timeline::Timeline;
use kotoba_graph::change::{Moment, time_text};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{LEVEL_OF_CHANGES, timeline};
use kotoba_state::store::{Read, StoreError};
use kotoba_transaction::routing::call_everywhere;
use kotoba_transaction::{ReadError, Reply, Request};

use super::broken;
use crate::Gateway;
use crate::failure::{Failure, code};

/// A client's clock may be so far ahead. A later time is more likely one with a wrong offset.
const MAX_AHEAD_MS: u64 = 60_000;

impl Gateway {
    /// Returns the snapshot of a moment. That of a time holds nothing that was committed later, and may lack the last second.
    pub fn snapshot_as_of(&self, moment: Moment) -> BoxFuture<'_, Result<Timestamp, Failure>> {
        Box::pin(async move {
            let time_ms = match moment {
                Moment::Timestamp(at) => return Ok(Timestamp(at)),
                Moment::Time(time_ms) => time_ms,
            };
            self.check_level_of_changes("a time of day")?;
            let now_ms = self.now_ms().await?;
            if time_ms > now_ms.saturating_add(MAX_AHEAD_MS) {
                let message = format!(
                    "{moment} lies in the future: the cluster's time is {}",
                    time_text(now_ms)
                );
                return Err(Failure::new(code::INVALID_BOOKMARK, message));
            }
            let newest = self.read_timeline(|_, view| timeline::newest(view)).await?;
            if newest.is_none_or(|mark| mark.time_ms <= time_ms) {
                // This member may lack the mark that is wanted.
                self.refresh_schema().await?;
            }
            match self
                .read_timeline(move |_, view| timeline::as_of(view, time_ms))
                .await?
            {
                Some(mark) => Ok(mark.at),
                None => Err(self.snapshot_is_gone(moment).await),
            }
        })
    }

    /// Explains that a moment is too old. Drivers do not repeat a transaction after this failure.
    pub(crate) async fn snapshot_is_gone(&self, moment: Moment) -> Failure {
        let oldest = async {
            if self.schemas.level() < LEVEL_OF_CHANGES {
                return None;
            }
            let floor = self.highest_floor().await.ok()?;
            let mark = self.read_timeline(move |_, view| timeline::at_or_above(view, floor));
            let mark = mark.await.ok()??;
            Some(format!(": the oldest time is {}", time_text(mark.time_ms)))
        };
        let message = format!(
            "the graph as of {moment} is no longer kept{}. To keep more, raise storage.history_retention_s or enable the \
             change stream",
            oldest.await.unwrap_or_default()
        );
        Failure::new(code::INVALID_BOOKMARK, message)
    }

    /// Returns a time by which a timestamp had been issued.
    pub(super) async fn time_of(&self, at: Timestamp) -> Result<u64, Failure> {
        match self
            .read_timeline(move |_, view| timeline::at_or_above(view, at))
            .await?
        {
            Some(mark) => Ok(mark.time_ms),
            None => self.now_ms().await,
        }
    }

    /// Returns this member's time of day, unless the timeline shows that it is behind.
    pub(super) async fn now_ms(&self) -> Result<u64, Failure> {
        let least = self.read_timeline(Timeline::least_now_ms).await?;
        Ok(least.max(self.schemas.meta().now_ms()))
    }

    pub(super) async fn read_timeline<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Timeline, &dyn Read) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, Failure> {
        let read = self.schemas.meta().timeline.read(read).await;
        read.map_err(|error| Failure::new(code::UNAVAILABLE, format!("the timeline cannot be read: {error}")))
    }

    /// Returns the oldest snapshot that all partitions still have.
    pub(crate) async fn highest_floor(&self) -> Result<Timestamp, Failure> {
        let mut highest = Timestamp(0);
        let replies = call_everywhere(self.coordinator.partitions(), Request::ReadFloor).await;
        for reply in replies.map_err(ReadError::from)? {
            match reply {
                Reply::Floor(floor) => highest = highest.max(floor),
                other => return Err(broken(format!("{other:?} is not a floor"))),
            }
        }
        Ok(highest)
    }
}
