//! The read leases that replicas here hold, as far as this member's end has to wait for them: one that is away cannot give them up, so
//! whoever writes there would have to wait.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

/// See the module.
#[derive(Debug, Default)]
pub(super) struct LeasesHere(Mutex<Leases>);

#[derive(Debug, Default)]
struct Leases {
    are_unwanted: bool,
    /// When no leader counts on one that is known here.
    over_at: Option<Instant>,
}

impl LeasesHere {
    /// Notes one that was just given, and for how long its leader counts on it.
    pub fn note(&self, counted: Duration) {
        let over_at = Instant::now() + counted;
        let mut leases = self.lock();
        leases.over_at = leases.over_at.max(Some(over_at));
    }

    pub fn are_wanted(&self) -> bool {
        !self.lock().are_unwanted
    }

    /// For the rest of this member's time.
    pub fn want_none(&self) {
        self.lock().are_unwanted = true;
    }

    /// Returns when all are over: soon where none is wanted any more.
    pub async fn are_over(&self) {
        while let Some(over_at) = self.over_at().filter(|over_at| Instant::now() < *over_at) {
            sleep_until(over_at).await;
        }
    }

    fn over_at(&self) -> Option<Instant> {
        self.lock().over_at
    }

    fn lock(&self) -> MutexGuard<'_, Leases> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEASE: Duration = Duration::from_millis(200);

    #[tokio::test(start_paused = true)]
    async fn the_end_waits_for_the_last_lease_and_for_nothing_else() {
        let (leases, begun) = (LeasesHere::default(), Instant::now());
        leases.are_over().await;
        assert_eq!(begun.elapsed(), Duration::ZERO);
        leases.note(LEASE);
        leases.note(LEASE / 2);
        leases.are_over().await;
        assert_eq!(begun.elapsed(), LEASE);
        leases.are_over().await;
        assert_eq!(begun.elapsed(), LEASE);
    }

    #[tokio::test(start_paused = true)]
    async fn one_that_was_asked_for_before_and_comes_meanwhile_is_waited_for_as_well() {
        let (leases, begun) = (LeasesHere::default(), Instant::now());
        leases.note(LEASE);
        leases.want_none();
        assert!(!leases.are_wanted());
        let comes = async {
            tokio::time::sleep(LEASE / 2).await;
            leases.note(LEASE);
        };
        tokio::join!(leases.are_over(), comes);
        assert_eq!(begun.elapsed(), LEASE + LEASE / 2);
    }
}
