//! When a replica last heard its leader, and whether its own tick is on. See `groups/timer.rs`.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::raft::StreamAppendError;
use tokio::time::Instant;

use crate::lock::lock;
use crate::types::{AppendResult, Raft};

#[derive(Default)]
pub struct Pulse {
    heard_at: Mutex<Option<Instant>>,
    /// A replica starts with its tick on.
    is_parked: AtomicBool,
}

impl Pulse {
    /// Notes the answer that the replica gave to an append request. A deposed leader does not count as heard.
    pub fn note(&self, answer: &AppendResult) {
        if !matches!(answer, Err(StreamAppendError::HigherVote(_))) {
            *lock(&self.heard_at) = Some(Instant::now());
        }
    }

    pub fn has_heard_leader_within(&self, time: Duration) -> bool {
        lock(&self.heard_at).is_some_and(|heard_at| heard_at.elapsed() < time)
    }

    /// Tells openraft only of a change, because each call wakes the task of the tick.
    pub fn set_ticking(&self, raft: &Raft, is_ticking: bool) {
        let was_ticking = !self.is_parked.swap(!is_ticking, Ordering::Relaxed);
        if was_ticking != is_ticking {
            raft.runtime_config().tick(is_ticking);
        }
    }
}
