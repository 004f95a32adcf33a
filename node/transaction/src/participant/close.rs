//! Closing timestamps, which the leader does so that any replica can serve reads at them.
//!
//! The state machine refuses a commit at or below the closed timestamp, so the waits in this file are not needed for safety. They
//! keep commits from having to start again, and they keep the number of log entries independent of the number of members.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Command;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

use super::{PartitionLeader, latch_failure};
use crate::closed::CLOSE_INTERVAL;
use crate::latch::LatchError;
use crate::message::{Failure, Reply};

/// A commit that takes longer than this is overtaken and starts again, so that it cannot make every reader's snapshot stale.
const WAIT_FOR_COMMITS: Duration = Duration::from_millis(500);

/// The requests to close a timestamp that one leader is serving.
#[derive(Debug, Default)]
pub(super) struct CloseRequests {
    /// The largest timestamp that was asked for. One entry closes it for all requests that wait.
    largest: AtomicU64,
    /// The time of the last proposal. The request that holds this lock proposes the next entry.
    last_proposal: Mutex<Option<Instant>>,
}

impl PartitionLeader {
    /// Closes an issued timestamp: no commit at or below it comes after this in the log.
    pub(super) async fn close(&self, at: Timestamp) -> Result<Reply, Failure> {
        if self.has_closed_as_leader(at).await? {
            return Ok(Reply::Closed);
        }
        self.close_requests.largest.fetch_max(at.0, Ordering::AcqRel);
        let mut last_proposal = self.close_requests.last_proposal.lock().await;
        if self.has_closed_as_leader(at).await? {
            return Ok(Reply::Closed);
        }
        if let Some(last) = *last_proposal {
            sleep_until(last + CLOSE_INTERVAL).await;
        }
        // The timestamp is chosen before the wait begins, so every commit that latches during the wait gets a larger one.
        let closed = Timestamp(self.close_requests.largest.load(Ordering::Acquire));
        let term = self.leading_term()?;
        match self.latches.wait_for_all_earlier(term, WAIT_FOR_COMMITS).await {
            Ok(()) | Err(LatchError::Timeout) => {}
            Err(error @ LatchError::SteppedDown) => return Err(latch_failure(error)),
        }
        *last_proposal = Some(Instant::now());
        self.propose(&Command::CloseTs { closed }).await?;
        Ok(Reply::Closed)
    }

    async fn has_closed_as_leader(&self, at: Timestamp) -> Result<bool, Failure> {
        self.leading_term()?;
        Ok(self.closed().await? >= at)
    }
}
