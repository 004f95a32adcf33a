//! This member's copy of the timeline, which relates timestamps to the time of day.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use kotoba_raft::Group;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::timeline::{self, Mark};
use kotoba_state::store::{Read, StoreError};
use tokio::time::Instant;

#[derive(Clone)]
pub struct Timeline {
    meta: Group,
    /// The newest mark, and when this member first saw it.
    newest: Arc<Mutex<Option<(Mark, Instant)>>>,
}

impl Timeline {
    pub fn new(meta: Group) -> Self {
        let newest = Arc::default();
        Timeline { meta, newest }
    }

    /// Looks at one view of the marks, on the blocking pool.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Timeline, &dyn Read) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let this = self.clone();
        let read = tokio::task::spawn_blocking(move || this.read_here(read));
        read.await.map_err(StoreError::new)?
    }

    /// Does the same as [`Self::read`] on the caller's thread.
    pub fn read_here<T>(
        &self,
        read: impl FnOnce(&Timeline, &dyn Read) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        read(self, &self.meta.view().map_err(StoreError::new)?)
    }

    /// Returns a time that the cluster has reached. It does not use this member's time of day, so one wrong clock drops no data.
    pub fn least_now_ms(&self, view: &dyn Read) -> Result<u64, StoreError> {
        let Some(mark) = timeline::newest(view)? else {
            return Ok(0);
        };
        let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
        newest.take_if(|(known, _)| known.at < mark.at);
        let (mark, seen) = newest.get_or_insert_with(|| (mark, Instant::now()));
        Ok(mark.time_ms.saturating_add(milliseconds(seen.elapsed())))
    }

    /// Returns the newest timestamp that is known to be so old, or zero.
    pub fn issued_before(&self, view: &dyn Read, age: Duration) -> Result<Timestamp, StoreError> {
        let time_ms = self.least_now_ms(view)?.saturating_sub(milliseconds(age));
        Ok(timeline::as_of(view, time_ms)?.map_or(Timestamp(0), |mark| mark.at))
    }
}

pub fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
