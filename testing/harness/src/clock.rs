//! A time of day that a test can shift.

use std::sync::atomic::{AtomicI64, Ordering};

use kotoba_transaction::clock::{SystemClock, WallClock};

/// The time of day of one member, as a test sets it.
#[derive(Default)]
pub struct TestClock(AtomicI64);

impl TestClock {
    pub fn set_ahead_ms(&self, ahead_ms: i64) {
        self.0.store(ahead_ms, Ordering::Relaxed);
    }
}

impl WallClock for TestClock {
    fn now_ms(&self) -> u64 {
        SystemClock
            .now_ms()
            .saturating_add_signed(self.0.load(Ordering::Relaxed))
    }
}
