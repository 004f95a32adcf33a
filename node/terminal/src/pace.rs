//! How much of a load or a bulk deletion is under way at once, and how long it waits for a cluster that does not answer.
//!
//! Batches that queue at the members add nothing to the rate, and delay every other client. So the window shrinks when an answer takes
//! much longer than the quickest recent one, and else grows by one batch a round trip, as in delay-based congestion control.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_proto::ClusterError;
use tokio::time::Instant;

/// How much longer than the quickest one an answer may take.
const QUEUEING_DELAY: Duration = Duration::from_millis(60);
/// Answers among which the quickest is looked for.
const RECENT_ANSWERS: usize = 256;
/// Between two attempts at a batch; each waits for the cluster by itself.
pub const ASK_AGAIN_AFTER: Duration = Duration::from_millis(500);
/// A load gives up where nothing was answered for so long.
pub const PATIENCE: Duration = Duration::from_secs(300);

pub struct Pace {
    most: usize,
    patience: Duration,
    state: Mutex<State>,
}

struct State {
    window: f64,
    /// Of each the size of its batch, and how long it took.
    recent: VecDeque<(usize, Duration)>,
    reduced: Instant,
    answered: Instant,
    /// A timestamp of the cluster, from the newest answer.
    newest: u64,
}

impl Pace {
    pub fn new(most: usize, patience: Duration) -> Self {
        let now = Instant::now();
        Pace {
            most,
            patience,
            state: Mutex::new(State {
                window: 1.0,
                recent: VecDeque::new(),
                reduced: now,
                answered: now,
                newest: 0,
            }),
        }
    }

    /// Batches that may be under way now.
    pub fn window(&self) -> usize {
        self.state().window as usize
    }

    /// Notes the answer to a batch of a size, in any unit.
    pub fn answered(&self, size: usize, took: Duration, timestamp: u64) {
        let mut state = self.state();
        let now = Instant::now();
        state.answered = now;
        state.newest = state.newest.max(timestamp);
        state.recent.push_front((size, took));
        state.recent.truncate(RECENT_ANSWERS);
        let comparable = state.recent.iter().filter(|(other, _)| *other >= size / 2);
        let quickest = comparable.map(|(_, took)| *took).min().unwrap_or(took);
        if took < quickest + QUEUEING_DELAY {
            state.window = (state.window + 1.0 / state.window).min(self.most as f64);
        } else if now - state.reduced >= took {
            // A batch that was sent before the last reduction tells of the window before it.
            state.window = (state.window / 2.0).max(1.0);
            state.reduced = now;
        }
    }

    /// Notes that the load sends again after a pause of its own, which was no silence of the cluster.
    pub fn resume(&self) {
        self.state().answered = Instant::now();
    }

    /// How long nothing was answered.
    pub fn silence(&self) -> Duration {
        self.state().answered.elapsed()
    }

    /// A timestamp from before anything that is sent now.
    pub fn newest(&self) -> u64 {
        self.state().newest
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a batch is to be sent again that may have been created, or could not be.
    pub fn asks_again(&self, failure: &ClusterError) -> bool {
        may_pass(failure) && self.silence() < self.patience
    }
}

/// Returns whether the same request may succeed later, for example after an election.
pub fn may_pass(failure: &ClusterError) -> bool {
    matches!(
        failure,
        ClusterError::UnknownOutcome(_)
            | ClusterError::Timeout { .. }
            | ClusterError::NoLeader(_)
            | ClusterError::NotLeader { .. }
            | ClusterError::Transient(_)
            | ClusterError::NetworkError { .. }
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn slow_answers_halve_what_is_under_way_and_quick_ones_let_it_grow() {
        let pace = Pace::new(32, PATIENCE);
        let (quick, slow) = (Duration::from_millis(300), Duration::from_secs(1));
        // A small batch is no measure for large ones.
        pace.answered(10, Duration::ZERO, 1);
        (0..20).for_each(|_| pace.answered(1_000, quick, 1));
        assert!((5..=8).contains(&pace.window()), "{}", pace.window());
        (0..2_000).for_each(|_| pace.answered(1_000, quick, 1));
        assert_eq!(pace.window(), 32, "a cluster that is far away is not a busy one");
        tokio::time::advance(slow).await;
        (0..10).for_each(|_| pace.answered(1_000, slow, 1));
        assert_eq!(pace.window(), 16, "ten answers of one time say it once");
        for _ in 0..9 {
            tokio::time::advance(slow).await;
            pace.answered(1_000, slow, 1);
        }
        assert_eq!(pace.window(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn an_open_outcome_is_asked_for_again_until_nothing_answers_any_more() {
        let pace = Pace::new(1, PATIENCE);
        let open = ClusterError::UnknownOutcome("no answer".into());
        assert!(pace.asks_again(&open));
        assert!(!pace.asks_again(&ClusterError::Invalid("a row".into())));
        tokio::time::advance(PATIENCE).await;
        assert!(!pace.asks_again(&open));
        pace.answered(1, Duration::ZERO, 1);
        assert!(pace.asks_again(&open));
    }
}
