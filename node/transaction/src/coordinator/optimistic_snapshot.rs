//! Optimistic snapshots: a query reads at the newest timestamp that its member knows, and is valid if nothing that it reads has
//! changed since. That saves a round trip to the meta leader.
//!
//! Why it is as good as a timestamp taken when the query began. Let L be the known one, and M the largest that was issued before
//! the query began. A commit at or below M on what a part of the query reads had its timestamp before the part was read, so by
//! then it was applied, or held its latches, or had its intents there (and what a deposed leader had under way is applied
//! behind its successor's barrier or never will be). The leader waits for the latches that are held when the read arrives, lets no
//! intent pass, and tells the newest commit of all that it looks at, deletions and gaps included. If that is L or before, then
//! nothing there was committed above L and up to M: what was read is the state at L and at M as well. That holds for each part by
//! itself, whenever it is read, so all of them together are the state at M. And what was acknowledged before the query began is at
//! or below M.
//!
//! A replica of this member may be read in the leader's place (`local_reads.rs`). After the query began, the leader names the keys
//! that are latched, and then its applied index. Each commit at or below M on any other key is in the log up to there, or has its
//! intents there. A replica that has applied that index therefore gives the same as above.
//!
//! A transaction that writes begins in this way, too. To the protocol it is one that took L and was slow: what it has read and what
//! it writes is looked at again when it commits. That what it has read is the present counts where it is refused for it.
//!
//! What is not read in this way is at L only. So a part of which it does not hold spoils what was read before, none of which may
//! have been told; and nothing may go on later at L.
//!
//! Model: `node/transaction/model`, scenarios `unchanged` and `latched-unchanged`.

use std::time::Duration;

use kotoba_state::ids::Timestamp;
use tokio::time::Instant;

use super::{Coordinator, ReadError};

/// How long timestamps are taken after something had changed: where much is written nothing is to be read twice for long.
const COOLDOWN: Duration = Duration::from_millis(100);

impl Coordinator {
    /// A timestamp at which a strong query may be read with [`ReadFrom::Optimistic`](super::ReadFrom::Optimistic),
    /// not below a bookmark; none where it is better to read at one taken for it.
    pub async fn optimistic_snapshot(&self, bookmark: Timestamp) -> Option<Timestamp> {
        if self.changed.at(Instant::now()) {
            return None;
        }
        let known = match self.timestamps.are_free() {
            false => self.timestamps.recent(),
            // To take one saves more, unless there are replicas that follow.
            true if self.partitions.follows() => self.timestamp_to_read().await.ok(),
            true => None,
        };
        known.filter(|known| *known >= bookmark)
    }

    /// Returns a timestamp for an optimistic statement, or none if taking a new one costs no round trip.
    pub fn known_snapshot(&self, bookmark: Timestamp) -> Option<Timestamp> {
        let known = self.timestamps.recent().filter(|known| *known >= bookmark);
        known.filter(|_| !self.timestamps.are_free())
    }

    /// Notes whether something had changed.
    pub(super) fn note_change<T>(&self, read: Result<T, ReadError>) -> Result<T, ReadError> {
        if matches!(read, Err(ReadError::Changed)) {
            self.changed.until(Instant::now() + COOLDOWN);
        }
        read
    }
}
