//! The recent latency of commits, which tells a commit that hangs from one that is as slow as all others.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

/// Commits that are kept in mind.
const LAST: usize = 5;

/// The times of the last commits.
#[derive(Debug, Default)]
pub struct RecentLatency {
    micros: [AtomicU64; LAST],
    next: AtomicUsize,
}

impl RecentLatency {
    pub fn note(&self, took: Duration) {
        let micros = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let place = self.next.fetch_add(1, Ordering::Relaxed) % LAST;
        self.micros[place].store(micros, Ordering::Relaxed);
    }

    /// The median, so that one or two that hung do not count; zero until there are enough.
    pub fn usual(&self) -> Duration {
        let mut micros = self.micros.each_ref().map(|micros| micros.load(Ordering::Relaxed));
        micros.sort_unstable();
        Duration::from_micros(micros[LAST / 2])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_or_two_that_hang_do_not_count_and_many_do() {
        let pace = RecentLatency::default();
        let [quick, slow] = [20, 900].map(Duration::from_millis);
        let usual_behind = |took| {
            pace.note(took);
            pace.usual()
        };
        assert_eq!([quick; 3].map(usual_behind), [Duration::ZERO, Duration::ZERO, quick]);
        assert_eq!([quick; 2].map(usual_behind), [quick; 2]);
        assert_eq!([slow; 3].map(usual_behind), [quick, quick, slow]);
    }
}
