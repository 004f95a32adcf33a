//! How fast a backup reads: at full speed from an idle cluster, and in small pages with pauses while clients are at work.
//!
//! A page mostly burdens the member that leads its partition, so each of those members has a turn of its own.
//!
//! Every write takes a timestamp, so the distance between two that the backup takes tells of the clients of all members.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

/// Between two timestamps.
pub const PULSE: Duration = Duration::from_millis(250);
/// From so many timestamps of others in one pulse on the cluster is busy; members take a few for the backup itself.
const BUSY_FROM: u64 = 6;
/// Clients that have paused for less are still at work.
const BUSY_FOR: Duration = Duration::from_secs(1);
const PAGE_BYTES: u32 = 1 << 20;
/// Beside clients, pages begin with this size, and never become smaller.
const BUSY_PAGE_BYTES: u32 = 64 << 10;
/// A client's request waits for at most one page. Pages grow while they return within this time, and shrink if they take twice as long.
const QUICK_PAGE: Duration = Duration::from_millis(5);
/// Beside clients, a pause is so many times as long as the page before it took.
const PAUSE_FACTOR: u32 = 3;
const MAX_PAUSE: Duration = Duration::from_millis(200);

pub struct Throttle {
    /// Where it is set, clients make no difference.
    bytes_per_s: Option<u64>,
    state: Mutex<State>,
}

/// Beside clients, one page is read from a member at a time. The lock holds the size of its next page.
type Turn = Arc<tokio::sync::Mutex<u32>>;

struct State {
    timestamp: Option<u64>,
    /// None until the first pulse is over, which counts as busy.
    busy_until: Option<Instant>,
    /// Under a fixed rate, when what was read so far is paid for.
    paid_at: Instant,
    turns: BTreeMap<u64, Turn>,
}

impl Throttle {
    pub fn new(bytes_per_s: Option<u64>) -> Self {
        Throttle {
            bytes_per_s,
            state: Mutex::new(State {
                timestamp: None,
                busy_until: None,
                paid_at: Instant::now(),
                turns: BTreeMap::new(),
            }),
        }
    }

    pub fn note_timestamp(&self, timestamp: u64) {
        let (mut state, now) = (self.state(), Instant::now());
        match state.timestamp.replace(timestamp) {
            Some(before) if timestamp.saturating_sub(before) > BUSY_FROM => state.busy_until = Some(now + BUSY_FOR),
            Some(_) => state.busy_until = state.busy_until.or(Some(now)),
            None => {}
        }
    }

    fn is_busy(&self) -> bool {
        self.state().busy_until.is_none_or(|until| Instant::now() < until)
    }

    /// Reads one page of a partition that this member leads. `read` is told its size.
    pub async fn page<T>(&self, leader: u64, read: impl AsyncFnOnce(u32) -> T) -> T {
        if let Some(rate) = self.bytes_per_s {
            // Ten pages a second at least, so that a low rate is an even one.
            let bytes = u32::try_from(rate / 10).unwrap_or(u32::MAX).clamp(1, PAGE_BYTES);
            sleep_until(self.reserve(Duration::from_secs_f64(f64::from(bytes) / rate as f64))).await;
            return read(bytes).await;
        }
        let mut bytes = self.turn_of(leader).lock_owned().await;
        if !self.is_busy() {
            drop(bytes);
            return read(PAGE_BYTES).await;
        }
        let began = Instant::now();
        let page = read(*bytes).await;
        let took = began.elapsed();
        if took < QUICK_PAGE {
            *bytes = (*bytes + *bytes / 4).min(PAGE_BYTES);
        } else if took > 2 * QUICK_PAGE {
            *bytes = (*bytes / 2).max(BUSY_PAGE_BYTES);
        }
        sleep((took * PAUSE_FACTOR).min(MAX_PAUSE)).await;
        page
    }

    fn turn_of(&self, leader: u64) -> Turn {
        let new = || Arc::new(BUSY_PAGE_BYTES.into());
        self.state().turns.entry(leader).or_insert_with(new).clone()
    }

    /// When the time of a page begins.
    fn reserve(&self, time: Duration) -> Instant {
        let mut state = self.state();
        let begins = state.paid_at.max(Instant::now());
        state.paid_at = begins + time;
        begins
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use futures::future::join_all;

    use super::*;

    const READ: Duration = Duration::from_millis(10);

    /// The bytes of four pages that are asked for at once, and how long they take.
    async fn four_pages(throttle: &Throttle) -> (u32, Duration) {
        let began = Instant::now();
        let pages = (0..4).map(|_| {
            throttle.page(1, async |bytes| {
                sleep(READ).await;
                bytes
            })
        });
        (join_all(pages).await.into_iter().sum(), began.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn it_gives_way_while_others_take_timestamps() {
        let throttle = Throttle::new(None);
        let (quick, slow) = (
            (4 * PAGE_BYTES, READ),
            (4 * BUSY_PAGE_BYTES, 4 * (1 + PAUSE_FACTOR) * READ),
        );
        throttle.note_timestamp(100);
        assert_eq!(four_pages(&throttle).await, slow);
        throttle.note_timestamp(101);
        assert_eq!(four_pages(&throttle).await, quick);
        throttle.note_timestamp(200);
        throttle.note_timestamp(201);
        assert_eq!(four_pages(&throttle).await, slow);
        sleep(BUSY_FOR).await;
        assert_eq!(four_pages(&throttle).await, quick);
    }

    #[tokio::test(start_paused = true)]
    async fn different_leaders_are_read_at_the_same_time() {
        let throttle = Throttle::new(None);
        let began = Instant::now();
        join_all((1..=5).map(|leader| throttle.page(leader, async |_| sleep(READ).await))).await;
        assert_eq!(began.elapsed(), (1 + PAUSE_FACTOR) * READ);
    }

    #[tokio::test(start_paused = true)]
    async fn pages_grow_while_they_return_quickly_and_shrink_when_they_do_not() {
        let throttle = Throttle::new(None);
        let last_of_many = async |time: Duration| {
            let mut last = 0;
            for _ in 0..20 {
                last = throttle.page(1, async |bytes| sleep(time).map(|()| bytes).await).await;
            }
            last
        };
        assert_eq!(last_of_many(QUICK_PAGE / 2).await, PAGE_BYTES);
        assert_eq!(last_of_many(3 * QUICK_PAGE).await, BUSY_PAGE_BYTES);
    }

    #[tokio::test(start_paused = true)]
    async fn a_fixed_rate_holds_for_all_partitions_together() {
        let throttle = Throttle::new(Some(1_000));
        assert_eq!(four_pages(&throttle).await, (400, Duration::from_millis(300) + READ));
    }
}
