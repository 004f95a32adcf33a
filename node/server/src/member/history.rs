//! The last hour of a member's load, which the console draws. The samples are kept in memory, so a restart clears them.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

pub const SAMPLE_INTERVAL: Duration = Duration::from_secs(10);
/// The number of samples that span one hour.
const MAX_SAMPLES: usize = 361;

/// The state of a member at one time. The counters are totals since the start of the process.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sample {
    /// Milliseconds since the Unix epoch.
    pub time_ms: u64,
    pub statements: u64,
    pub statement_microseconds: u64,
    /// The resident memory of the process, if the operating system reports it.
    pub memory_bytes: Option<u64>,
    pub data_bytes: u64,
}

/// A ring of the newest samples.
#[derive(Default)]
pub struct History(Mutex<VecDeque<Sample>>);

impl History {
    /// Returns the samples, the oldest first.
    pub fn samples(&self) -> Vec<Sample> {
        self.lock().iter().copied().collect()
    }

    /// Adds a sample, and drops the oldest one if the ring is full.
    pub fn push(&self, sample: Sample) {
        let mut samples = self.lock();
        if samples.len() == MAX_SAMPLES {
            samples.pop_front();
        }
        samples.push_back(sample);
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Sample>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_history_drops_its_oldest_sample() {
        let history = History::default();
        for time_ms in 0..=MAX_SAMPLES as u64 {
            history.push(Sample {
                time_ms,
                ..Sample::default()
            });
        }
        let samples = history.samples();
        assert_eq!(samples.len(), MAX_SAMPLES);
        assert_eq!(samples[0].time_ms, 1);
    }
}
