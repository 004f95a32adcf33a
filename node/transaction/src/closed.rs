//! A snapshot that every partition has closed, so that any replica may serve it: what Eventual and read-your-writes read at.
//!
//! Closing is one small log entry per partition. It is done on demand and shared by this member's readers: without such reads
//! nothing is closed.
//!
//! Far from the leaders, a round of closing takes longer than a read at the leaders would. Such a member hands out a snapshot
//! only once its own replicas have it, and goes on renewing it for a while after the last reader.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_state::ids::Timestamp;
use tokio::time::{Instant, timeout};

use crate::boundary::{CallError, Partitions, Timestamps};
use crate::message::Request;
use crate::routing::call_everywhere;

/// An Eventual read is as stale as this at most while all partitions have leaders.
const FRESH_FOR: Duration = Duration::from_secs(1);
/// A snapshot older than this is renewed in the background, while readers still get it.
const RENEW_AFTER: Duration = Duration::from_millis(300);
/// The least time between two entries that close a timestamp in one partition, and between two rounds of one member.
pub const CLOSE_INTERVAL: Duration = Duration::from_millis(100);
/// A round may take as long as a partition has no leader; the next one is quick then. More do not help a reader that tolerates
/// less staleness than a round takes.
const MAX_ROUNDS: usize = 3;
/// How long a reader waits for a newer snapshot while an older one would do.
const WAIT_FOR_NEWER: Duration = Duration::from_millis(250);
/// How long a reader with a bookmark waits for a recent snapshot. After that, it reads what its replicas already have.
const WAIT_FOR_RECENT: Duration = Duration::from_secs(1);
/// How long a round waits for this member's replicas. The leaders answer for a replica that is slower.
const WAIT_FOR_REPLICAS: Duration = Duration::from_millis(500);
/// A slow round extends the limits above by at most this much.
const MAX_ALLOWANCE: Duration = Duration::from_millis(700);
/// How long after its last reader a member far from the leaders goes on renewing its snapshot.
const KEEP_RENEWING_FOR: Duration = Duration::from_secs(60);

/// A snapshot that every partition has closed.
#[derive(Clone, Copy, Debug)]
pub struct ClosedSnapshot {
    pub at: Timestamp,
    /// When it was the present: everything acknowledged before is in it.
    taken: Instant,
    /// The time that the round took, on a member far from the leaders. The snapshot may be older by that much.
    allowance: Duration,
}

/// The newest closed snapshot of this member.
pub struct ClosedSnapshots {
    timestamps: Arc<dyn Timestamps>,
    partitions: Arc<dyn Partitions>,
    newest: Mutex<Option<ClosedSnapshot>>,
    /// Held while a timestamp is closed: one round at a time.
    turn: tokio::sync::Mutex<()>,
    last_reader: Mutex<Instant>,
    is_kept_renewed: AtomicBool,
}

impl ClosedSnapshot {
    /// At most how old it is.
    pub fn staleness(&self) -> Duration {
        self.taken.elapsed()
    }

    fn is_fresh(&self) -> bool {
        self.staleness() <= FRESH_FOR + self.allowance
    }

    fn renew_at(&self) -> Instant {
        self.taken + RENEW_AFTER + self.allowance
    }
}

impl ClosedSnapshots {
    pub fn new(timestamps: Arc<dyn Timestamps>, partitions: Arc<dyn Partitions>) -> Arc<Self> {
        Arc::new(ClosedSnapshots {
            timestamps,
            partitions,
            newest: Mutex::default(),
            turn: tokio::sync::Mutex::default(),
            last_reader: Mutex::new(Instant::now()),
            is_kept_renewed: AtomicBool::new(false),
        })
    }

    /// A snapshot of the last second; where partitions have no leader, an older one up to the given bound.
    pub async fn take(self: &Arc<Self>, max_staleness: Duration) -> Result<ClosedSnapshot, CallError> {
        if self.partitions.may_be_far_from_leaders() {
            self.keep_renewing();
        }
        let old = self.newest();
        match old {
            Some(newest) if newest.is_fresh() && newest.staleness() <= max_staleness => {
                if Instant::now() >= newest.renew_at() {
                    self.renew_in_background();
                }
                Ok(newest)
            }
            Some(older) if older.staleness() + WAIT_FOR_NEWER + older.allowance <= max_staleness => {
                match timeout(WAIT_FOR_NEWER + older.allowance, self.renew(older.at)).await {
                    Ok(Ok(newer)) => Ok(newer),
                    Ok(Err(_)) | Err(_) => Ok(older),
                }
            }
            Some(_) | None => self.renew_within(old, max_staleness).await,
        }
    }

    /// A round of closing is as old as it took.
    async fn renew_within(
        &self,
        mut old: Option<ClosedSnapshot>,
        max_staleness: Duration,
    ) -> Result<ClosedSnapshot, CallError> {
        for _ in 0..MAX_ROUNDS {
            let newer = self.renew(old.map_or(Timestamp(0), |old| old.at)).await?;
            if newer.staleness() <= max_staleness {
                return Ok(newer);
            }
            old = Some(newer);
        }
        Err(CallError::Unavailable(format!(
            "no snapshot from the last {max_staleness:?} is available: raise max_staleness_ms, or read with strong consistency"
        )))
    }

    /// Returns a snapshot as [`ClosedSnapshots::take`] does, or the newest one of any age if none can be closed in time.
    ///
    /// If the result is below `wanted`, a newer snapshot is on its way.
    pub async fn reaching(self: &Arc<Self>, wanted: Timestamp, max_staleness: Duration) -> Option<ClosedSnapshot> {
        if self.newest().is_none_or(|newest| !newest.is_fresh()) {
            // This round goes on if the reader stops waiting, so a slow round still serves later readers.
            self.renew_in_background();
        }
        let recent = timeout(WAIT_FOR_RECENT, self.take(max_staleness)).await;
        let closed = recent.ok().and_then(Result::ok).or_else(|| self.newest());
        if closed.is_none_or(|closed| closed.at < wanted) {
            self.renew_in_background();
        }
        closed
    }

    fn renew_in_background(self: &Arc<Self>) {
        if self.turn.try_lock().is_ok() {
            let snapshots = self.clone();
            tokio::spawn(async move {
                let before = snapshots.newest().map_or(Timestamp(0), |newest| newest.at);
                // The next reader that needs it gets the failure.
                let _ = snapshots.renew(before).await;
            });
        }
    }

    /// Renews the snapshot until the readers have stayed away, or a round fails. The next reader starts it again.
    fn keep_renewing(self: &Arc<Self>) {
        *self.last_reader() = Instant::now();
        if self.is_kept_renewed.swap(true, Ordering::AcqRel) {
            return;
        }
        let snapshots = self.clone();
        tokio::spawn(async move {
            while snapshots.last_reader().elapsed() < KEEP_RENEWING_FOR {
                let newest = snapshots.newest();
                tokio::time::sleep_until(newest.map_or_else(Instant::now, |newest| newest.renew_at())).await;
                let before = newest.map_or(Timestamp(0), |newest| newest.at);
                if snapshots.renew(before).await.is_err() {
                    break;
                }
            }
            snapshots.is_kept_renewed.store(false, Ordering::Release);
        });
    }

    /// Closes everywhere, unless another reader has meanwhile.
    fn renew(&self, than: Timestamp) -> BoxFuture<'_, Result<ClosedSnapshot, CallError>> {
        Box::pin(async move {
            let _turn = self.turn.lock().await;
            if let Some(newest) = self.newest().filter(|newest| newest.at > than) {
                return Ok(newest);
            }
            if let Some(last) = self.newest() {
                tokio::time::sleep(CLOSE_INTERVAL.saturating_sub(last.staleness())).await;
            }
            let taken = Instant::now();
            let at = self.timestamps.take().await?;
            call_everywhere(self.partitions.as_ref(), Request::Close { at }).await?;
            let mut allowance = Duration::ZERO;
            if self.partitions.may_be_far_from_leaders() {
                if !self.wait_for_replicas(at).await {
                    // Only the leaders can serve this snapshot. If they have just been lost, this call fails, and readers
                    // keep the previous snapshot.
                    call_everywhere(self.partitions.as_ref(), Request::Close { at }).await?;
                }
                allowance = taken.elapsed().min(MAX_ALLOWANCE);
            }
            let closed = ClosedSnapshot { at, taken, allowance };
            *self.newest_mut() = Some(closed);
            Ok(closed)
        })
    }

    /// Returns whether all replicas of this member have reached the snapshot in time.
    async fn wait_for_replicas(&self, at: Timestamp) -> bool {
        let deadline = Instant::now() + WAIT_FOR_REPLICAS;
        let mut have_reached = true;
        for partition in self.partitions.all() {
            if let Some(replica) = self.partitions.local_replica(partition) {
                have_reached &= replica.wait_for_closed(at, deadline).await.unwrap_or(false);
            }
        }
        have_reached
    }

    fn last_reader(&self) -> MutexGuard<'_, Instant> {
        self.last_reader.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn newest(&self) -> Option<ClosedSnapshot> {
        *self.newest_mut()
    }

    fn newest_mut(&self) -> MutexGuard<'_, Option<ClosedSnapshot>> {
        self.newest.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use async_trait::async_trait;
    use kotoba_state::ids::PartitionId;

    use super::*;
    use crate::message::Reply;

    const BOUND: Duration = Duration::from_secs(1);

    /// One partition, which closes after as many milliseconds as are left for its next rounds.
    struct Slow {
        rounds_ms: Mutex<Vec<u64>>,
        issued: AtomicU64,
        is_far: bool,
    }

    #[async_trait]
    impl Timestamps for Slow {
        async fn take(&self) -> Result<Timestamp, CallError> {
            Ok(Timestamp(self.issued.fetch_add(1, Ordering::SeqCst) + 1))
        }

        fn recent(&self) -> Option<Timestamp> {
            None
        }
    }

    #[async_trait]
    impl Partitions for Slow {
        async fn call(&self, _: PartitionId, _: Request) -> Result<Reply, CallError> {
            let took = self.rounds_ms.lock().unwrap().pop();
            tokio::time::sleep(Duration::from_millis(took.unwrap_or(1))).await;
            Ok(Reply::Closed)
        }

        async fn call_replica(&self, _: PartitionId, _: Request) -> Option<Reply> {
            None
        }

        fn may_be_far_from_leaders(&self) -> bool {
            self.is_far
        }

        fn layout(&self) -> kotoba_state::placement::Layout {
            kotoba_state::placement::Layout::founded(1)
        }
    }

    fn slow(rounds_ms: &[u64], is_far: bool) -> Arc<Slow> {
        Arc::new(Slow {
            rounds_ms: Mutex::new(rounds_ms.iter().rev().copied().collect()),
            issued: AtomicU64::new(0),
            is_far,
        })
    }

    fn snapshots(rounds_ms: &[u64]) -> Arc<ClosedSnapshots> {
        let slow = slow(rounds_ms, false);
        ClosedSnapshots::new(slow.clone(), slow)
    }

    #[tokio::test(start_paused = true)]
    async fn an_occasional_reader_far_from_the_leaders_waits_only_once_and_closing_ends_after_it_has_left() {
        let far = slow(&[450; 1_000], true);
        let snapshots = ClosedSnapshots::new(far.clone(), far.clone());
        let bound = Duration::from_secs(10);
        snapshots.take(bound).await.unwrap();
        for pause_ms in [100, 1_300, 5_050, 30_700] {
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            let began = Instant::now();
            let closed = snapshots.take(bound).await.unwrap();
            assert_eq!(began.elapsed(), Duration::ZERO);
            assert!(closed.staleness() < Duration::from_secs(2), "{:?}", closed.staleness());
        }
        tokio::time::sleep(2 * KEEP_RENEWING_FOR).await;
        let rounds = far.issued.load(Ordering::SeqCst);
        tokio::time::sleep(KEEP_RENEWING_FOR).await;
        assert_eq!(far.issued.load(Ordering::SeqCst), rounds);
    }

    async fn take(rounds_ms: &[u64]) -> Result<ClosedSnapshot, CallError> {
        snapshots(rounds_ms).take(BOUND).await
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_with_an_old_bookmark_gets_a_recent_snapshot_from_an_idle_member() {
        let snapshots = snapshots(&[]);
        for _ in 0..2 {
            let closed = snapshots.reaching(Timestamp(1), BOUND).await.unwrap();
            assert!(closed.staleness() <= FRESH_FOR, "{:?}", closed.staleness());
            tokio::time::advance(Duration::from_secs(3_600)).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_with_a_bookmark_gets_the_last_snapshot_if_no_newer_one_can_be_closed() {
        let snapshots = snapshots(&[1, 60_000, 60_000]);
        let last = snapshots.take(BOUND).await.unwrap();
        tokio::time::advance(Duration::from_secs(3_600)).await;
        let began = Instant::now();
        assert_eq!(snapshots.reaching(last.at, BOUND).await.unwrap().at, last.at);
        assert!(began.elapsed() < 2 * WAIT_FOR_RECENT);
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_that_took_too_long_is_taken_anew_and_none_is_older_than_was_asked() {
        let closed = take(&[8_000]).await.unwrap();
        assert!(closed.staleness() <= BOUND, "{:?}", closed.staleness());
        let error = take(&[8_000; 10]).await.unwrap_err();
        assert!(error.to_string().contains("max_staleness_ms"), "{error}");
    }
}
