//! Read leases: for a moment a leader lets replicas that follow show the present without asking it.
//!
//! A leader that says how far its log has to be applied (`opened.rs`) may add for how long that stays true. It does where nobody
//! writes: no latch is held and nothing is under way, so each commit whose timestamp was issued by then is in the log up to
//! there, or has its intents there. While the lease lasts nobody gets a latch or puts intents, hence no commit that
//! touches this partition gets a timestamp, and the leader would say the same again. Whoever wants to write asks all holders to
//! give up first; where one does not answer, he waits until its lease is over.
//!
//! A holder counts from when it asked, the leader from when it answered, and nobody else may lead before the leader's
//! count is over. Holders use a part of it only: as with a leader's own lease, a machine may be halted together with its clock for
//! as long as the rest, 150 ms, before it shows what was true before.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::ids::MemberId;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

/// One of so many parts of a lease is used.
pub const PARTS: u32 = 4;

/// The leases that a leader has given.
#[derive(Debug, Default)]
pub struct GivenLeases {
    given: Mutex<Given>,
    ended: Notify,
}

#[derive(Debug, Default)]
struct Given {
    writers: usize,
    /// When the last of them ended.
    written_at: Option<Instant>,
    /// Whom no writer has asked to give up yet.
    holders: BTreeSet<MemberId>,
    /// When all leases are over by themselves.
    until: Option<Instant>,
}

/// Who writes, or is about to: as long as there is one, no lease is given.
#[derive(Debug)]
pub struct Writer<'l>(&'l GivenLeases);

impl GivenLeases {
    /// Gives a lease where all is free; tells how long it may be used.
    pub fn give(&self, to: MemberId, lease: Duration, is_free: impl FnOnce() -> bool) -> Option<Duration> {
        let now = Instant::now();
        let mut given = self.lock();
        // Where somebody wrote a moment ago, the next one is near, and who waits for a lease holds up all who share his commit.
        let is_quiet = given.written_at.is_none_or(|at| now.duration_since(at) >= lease);
        (given.writers == 0 && is_quiet && is_free()).then(|| {
            given.holders.insert(to);
            given.until = Some(now + lease);
            lease / PARTS
        })
    }

    /// Ends all leases, by asking their holders or by waiting, and bars new ones until the writer is dropped.
    pub async fn end<Answer: Future<Output = bool>>(&self, ask: impl Fn(MemberId) -> Answer) -> Writer<'_> {
        let ended = self.ended.notified();
        let (writer, until, holders) = self.begin_to_write();
        let Some(until) = until.filter(|until| Instant::now() < *until) else {
            return writer;
        };
        let all_given_up = async {
            if holders.is_empty() {
                // Another writer asks them.
                ended.await;
            } else if join_all(holders.into_iter().map(ask)).await.contains(&false) {
                pending().await
            } else {
                self.lock().until = None;
                self.ended.notify_waiters();
            }
        };
        // Else they are over by now.
        let _ = timeout_at(until, all_given_up).await;
        writer
    }

    fn begin_to_write(&self) -> (Writer<'_>, Option<Instant>, BTreeSet<MemberId>) {
        let mut given = self.lock();
        given.writers += 1;
        (Writer(self), given.until, std::mem::take(&mut given.holders))
    }

    fn lock(&self) -> MutexGuard<'_, Given> {
        self.given.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Writer<'_> {
    fn drop(&mut self) {
        let mut given = self.0.lock();
        given.writers -= 1;
        given.written_at = Some(Instant::now());
    }
}

/// The lease of a replica that follows.
#[derive(Debug, Default)]
pub struct HeldLease(Mutex<Held>);

#[derive(Debug, Default)]
struct Held {
    lease: Option<(u64, Instant)>,
    given_up_at: Option<Instant>,
}

impl HeldLease {
    /// Takes what a leader gave when it was asked.
    pub fn take(&self, index: u64, asked_at: Instant, used: Duration) {
        let mut held = self.lock();
        // One that was given up before its answer was here is over.
        if held.given_up_at.is_none_or(|at| at < asked_at) {
            held.lease = Some((index, asked_at + used));
        }
    }

    /// How far the log has to be applied to show the present; none without a lease.
    pub fn index(&self) -> Option<u64> {
        let (index, until) = self.lock().lease?;
        (Instant::now() < until).then_some(index)
    }

    pub fn give_up(&self) {
        let mut held = self.lock();
        held.lease = None;
        held.given_up_at = Some(Instant::now());
    }

    fn lock(&self) -> MutexGuard<'_, Held> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    const LEASE: Duration = Duration::from_millis(100);
    const USED: Duration = Duration::from_millis(25);
    const HOLDER: MemberId = MemberId(2);

    fn given() -> GivenLeases {
        let leases = GivenLeases::default();
        assert_eq!(leases.give(HOLDER, LEASE, || true), Some(USED));
        leases
    }

    #[tokio::test(start_paused = true)]
    async fn a_writer_waits_only_for_who_does_not_answer() {
        let begun = Instant::now();
        drop(given().end(|_| async { true }).await);
        assert_eq!(begun.elapsed(), Duration::ZERO);
        drop(given().end(|_| async { false }).await);
        assert!(begun.elapsed() >= LEASE);
    }

    #[tokio::test(start_paused = true)]
    async fn writers_that_come_together_ask_once_and_wait_all() {
        let (leases, asked, begun) = (given(), AtomicUsize::new(0), Instant::now());
        let ask = |_| async {
            asked.fetch_add(1, Ordering::SeqCst);
            tokio::time::sleep(LEASE / 4).await;
            true
        };
        let writers = futures::future::join3(leases.end(ask), leases.end(ask), leases.end(ask));
        let _writers = writers.await;
        assert_eq!(asked.load(Ordering::SeqCst), 1);
        assert!(begun.elapsed() >= LEASE / 4 && begun.elapsed() < LEASE / 2);
    }

    #[tokio::test(start_paused = true)]
    async fn a_writer_that_goes_away_leaves_the_others_waiting_until_it_is_over() {
        let (leases, begun) = (given(), Instant::now());
        let never = leases.end(|_| pending());
        assert!(tokio::time::timeout(LEASE / 4, never).await.is_err());
        drop(leases.end(|_| async { true }).await);
        assert!(begun.elapsed() >= LEASE);
    }

    #[tokio::test(start_paused = true)]
    async fn none_is_given_beside_a_writer_nor_soon_after() {
        let leases = GivenLeases::default();
        let writer = leases.end(|_| async { true }).await;
        tokio::time::advance(LEASE).await;
        assert_eq!(leases.give(HOLDER, LEASE, || true), None);
        drop(writer);
        tokio::time::advance(LEASE - USED).await;
        assert_eq!(leases.give(HOLDER, LEASE, || true), None);
        tokio::time::advance(USED).await;
        assert_eq!(leases.give(HOLDER, LEASE, || false), None);
        assert_eq!(leases.give(HOLDER, LEASE, || true), Some(USED));
    }

    #[tokio::test(start_paused = true)]
    async fn a_lease_is_held_until_it_is_over_or_given_up() {
        let (held, asked_at) = (HeldLease::default(), Instant::now());
        assert_eq!(held.index(), None);
        tokio::time::advance(USED / 2).await;
        held.take(7, asked_at, USED);
        assert_eq!(held.index(), Some(7));
        tokio::time::advance(USED / 2).await;
        assert_eq!(held.index(), None, "it counts from when it was asked for");
        held.take(8, Instant::now(), USED);
        held.give_up();
        assert_eq!(held.index(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_lease_that_comes_behind_the_wish_to_have_it_back_is_none() {
        let (held, asked_at) = (HeldLease::default(), Instant::now());
        held.give_up();
        held.take(7, asked_at, USED);
        assert_eq!(held.index(), None);
        tokio::time::advance(Duration::from_millis(1)).await;
        held.take(7, Instant::now(), USED);
        assert_eq!(held.index(), Some(7));
    }
}
