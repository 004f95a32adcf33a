//! The timestamp oracle in memory: strictly increasing, and nothing is kept by its callers.

use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use kotoba_state::ids::Timestamp;
use kotoba_transaction::{CallError, Timestamps};

/// Below it are the timestamps of what the tests find in the store when they begin.
const FIRST: u64 = 100;

pub struct Oracle {
    issued: AtomicU64,
    /// Members know of none above this one.
    known: AtomicU64,
}

impl Default for Oracle {
    fn default() -> Self {
        Oracle {
            issued: AtomicU64::new(FIRST),
            known: AtomicU64::new(u64::MAX),
        }
    }
}

impl Oracle {
    pub fn issue(&self) -> Timestamp {
        Timestamp(self.issued.fetch_add(1, Ordering::SeqCst) + 1)
    }

    /// From now on members know of none above this one.
    pub fn lend_only(&self, known: Timestamp) {
        self.known.store(known.0, Ordering::SeqCst);
    }

    pub fn newest(&self) -> Timestamp {
        Timestamp(self.issued.load(Ordering::SeqCst))
    }
}

#[async_trait]
impl Timestamps for Oracle {
    async fn take(&self) -> Result<Timestamp, CallError> {
        tokio::task::yield_now().await;
        Ok(self.issue())
    }

    fn recent(&self) -> Option<Timestamp> {
        let known = Timestamp(self.known.load(Ordering::SeqCst));
        Some(self.newest().min(known))
    }
}
