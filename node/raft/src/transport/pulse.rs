//! The time at which a replica last heard its leader. See `groups/timer.rs`.

use std::sync::Mutex;
use std::time::Duration;

use openraft::raft::AppendError;
use tokio::time::Instant;

use crate::lock::lock;
use crate::types::AppendResult;

#[derive(Default)]
pub struct Pulse {
    heard_at: Mutex<Option<Instant>>,
}

impl Pulse {
    /// Notes the answer that the replica gave to an append request. A deposed leader does not count as heard.
    pub fn note(&self, answer: &AppendResult) {
        if !matches!(answer, Err(AppendError::HigherVote(_))) {
            *lock(&self.heard_at) = Some(Instant::now());
        }
    }

    pub fn has_heard_leader_within(&self, time: Duration) -> bool {
        lock(&self.heard_at).is_some_and(|heard_at| heard_at.elapsed() < time)
    }
}
