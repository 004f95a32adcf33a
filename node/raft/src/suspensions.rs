//! Detects that the machine was suspended.
//!
//! The monotonic clock, which measures leases, stands still while a machine is suspended. The time of day does not: the kernel
//! adds the time of sleep to it, and a guest agent or a time daemon sets it forward when a virtual machine has been paused.

use std::sync::Mutex;
use std::time::{Duration, Instant, SystemTime};

use crate::lock::lock;

/// A shorter suspension fits into the margin of every lease.
const TOLERANCE: Duration = Duration::from_millis(50);

/// A comparison of the monotonic clock with the time of day. A lease that began before a suspension must not be trusted.
pub struct Suspensions(Mutex<Clocks>);

/// Both clocks as they were when their distance last changed.
struct Clocks {
    monotonic: Instant,
    time_of_day: SystemTime,
    last_resume: Option<tokio::time::Instant>,
}

impl Default for Suspensions {
    fn default() -> Self {
        Suspensions(Mutex::new(Clocks {
            monotonic: Instant::now(),
            time_of_day: SystemTime::now(),
            last_resume: None,
        }))
    }
}

impl Suspensions {
    /// Returns the time at which the last suspension was noticed. A clock that was merely set forward counts as one too.
    pub fn last_resume(&self) -> Option<tokio::time::Instant> {
        let mut clocks = lock(&self.0);
        let monotonic = Instant::now();
        let time_of_day = SystemTime::now();
        let expected = clocks.time_of_day + (monotonic - clocks.monotonic);
        let has_jumped_forward = time_of_day > expected + TOLERANCE;
        if has_jumped_forward {
            clocks.last_resume = Some(tokio::time::Instant::now());
        }
        if has_jumped_forward || time_of_day + TOLERANCE < expected {
            clocks.monotonic = monotonic;
            clocks.time_of_day = time_of_day;
        }
        clocks.last_resume
    }

    /// Changes the distance between the clocks as a suspension of this length does.
    #[cfg(test)]
    pub(crate) fn simulate(&self, length: Duration) {
        lock(&self.0).time_of_day -= length;
    }
}
