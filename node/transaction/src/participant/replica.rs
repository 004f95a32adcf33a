//! Reads at a closed timestamp, from this replica as it is, leading or not.
//!
//! A replica that has applied "closed at c" has applied, or holds an intent for, every commit up to c: no barrier and no
//! latch is needed. One that is not so far says so, and the reader goes to the leader.

use std::time::Duration;

use kotoba_graph::read::Read;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, closed_ts};
use tokio::time::{Instant, sleep};

use super::settle::TxnOutcome;
use super::small::Size;
use super::{PartitionLeader, failure};
use crate::message::{Failure, Reply};
use crate::view::evaluate;
use crate::view::evaluate::Evaluated;

/// How long a replica waits to come as far as a snapshot: about a close and its way through the log.
const WAIT_FOR_CLOSED: Duration = Duration::from_millis(100);
/// The same wait where that way leads through other regions.
const WAIT_FOR_CLOSED_FROM_AFAR: Duration = Duration::from_millis(300);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(4);
/// Rounds of learning how transactions in the way ended; each learns of all that were met.
const SETTLE_ROUNDS: usize = 8;

impl PartitionLeader {
    /// Answers reads from this replica, or says that it is behind the snapshot.
    pub(super) async fn read_replica(
        &self,
        snapshot: Timestamp,
        reads: Vec<Read>,
        max_bytes: usize,
    ) -> Result<Reply, Failure> {
        let patience = match self.partitions.may_be_far_from_leaders() {
            true => WAIT_FOR_CLOSED_FROM_AFAR,
            false => WAIT_FOR_CLOSED,
        };
        if !self.wait_for_closed(snapshot, Instant::now() + patience).await? {
            return Ok(Reply::Behind);
        }
        let size = Size::of(&reads);
        let mut known = Known::new();
        for _ in 0..SETTLE_ROUNDS {
            let view = self.group.view().map_err(failure)?;
            let (asked, seen) = (reads.clone(), known.clone());
            let evaluate = move || evaluate::evaluate(view.as_ref(), snapshot, &asked, max_bytes, &seen);
            match self.read_in_turn(size, evaluate).await? {
                Evaluated::Answers(answers) => return Ok(Reply::Read(answers)),
                Evaluated::TooOld => return Err(Failure::TooOld),
                Evaluated::Blocked(intents) => {
                    for (txn, ended) in self.ended(intents, snapshot).await? {
                        match ended {
                            TxnOutcome::Known(settled) => known.insert(txn, settled),
                            // The resolution may not have come here yet: only the leader can tell what it was.
                            TxnOutcome::Gone => return Ok(Reply::Behind),
                        };
                    }
                }
            }
        }
        Ok(Reply::Behind)
    }

    /// Returns whether this replica has applied the closing of a snapshot before the deadline.
    pub(crate) async fn wait_for_closed(&self, snapshot: Timestamp, deadline: Instant) -> Result<bool, Failure> {
        loop {
            if self.closed().await? >= snapshot {
                return Ok(true);
            }
            if Instant::now() >= deadline {
                return Ok(false);
            }
            sleep(LOOK_AGAIN_AFTER).await;
        }
    }

    pub(super) async fn closed(&self) -> Result<Timestamp, Failure> {
        let view = self.group.view().map_err(failure)?;
        self.look_at(Size::Small, move || closed_ts(view.as_ref())).await
    }
}
