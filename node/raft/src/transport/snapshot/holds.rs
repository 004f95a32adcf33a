//! Records which log entries the receivers of a leader's snapshots still need.
//!
//! A receiver needs every entry after its snapshot. If the leader purged one of them during the transfer, it would have to
//! send another snapshot, and a large partition that takes writes would never finish a move.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kotoba_state::ids::ReplicaId;
use tokio::time::Instant;

use crate::lock::lock;

/// A receiver that has its snapshot and takes no entry for this long loses its hold.
const STALLED_AFTER: Duration = Duration::from_secs(30);

/// The holds on the log of one replica, by receiver.
#[derive(Debug, Default)]
pub struct LogHolds {
    holds: Mutex<BTreeMap<ReplicaId, Hold>>,
}

#[derive(Debug)]
struct Hold {
    /// The receiver needs the entries after this index.
    index: u64,
    /// A transfer has its own check for stalls. There may be two, because a cancelled one can end after the next has begun.
    transfers: usize,
    progressed_at: Instant,
    /// The end of the log at the previous call of [`LogHolds::advance`].
    last_index: u64,
}

/// Holds the log while a snapshot is sent. If it is dropped before [`Transfer::finish`], the hold ends.
pub struct Transfer {
    holds: Arc<LogHolds>,
    receiver: ReplicaId,
    is_finished: bool,
}

impl LogHolds {
    /// Holds the entries after `index`, which is the last entry in the snapshot.
    pub fn begin(self: &Arc<Self>, receiver: ReplicaId, index: u64) -> Transfer {
        let mut holds = lock(&self.holds);
        let hold = Hold {
            index,
            transfers: holds.get(&receiver).map_or(0, |hold| hold.transfers) + 1,
            progressed_at: Instant::now(),
            last_index: u64::MAX,
        };
        holds.insert(receiver, hold);
        Transfer {
            holds: self.clone(),
            receiver,
            is_finished: false,
        }
    }

    /// Moves each hold to its receiver's position, and returns the last index that none of the receivers needs.
    ///
    /// `matched` has the position of every replica that this one leads. A hold ends when its receiver has caught up, has
    /// stalled, or is not among them.
    pub fn advance(&self, matched: &BTreeMap<ReplicaId, u64>, last_index: u64, now: Instant) -> Option<u64> {
        let mut holds = lock(&self.holds);
        holds.retain(|receiver, hold| {
            hold.transfers > 0
                || matched
                    .get(receiver)
                    .is_some_and(|matched| hold.advance(*matched, last_index, now))
        });
        holds.values().map(|hold| hold.index).min()
    }
}

impl Hold {
    /// Returns whether the receiver is still catching up.
    fn advance(&mut self, matched: u64, last_index: u64, now: Instant) -> bool {
        if matched > self.index {
            self.index = matched;
            self.progressed_at = now;
        }
        let has_caught_up = matched >= self.last_index;
        self.last_index = last_index;
        !has_caught_up && now.duration_since(self.progressed_at) < STALLED_AFTER
    }
}

impl Transfer {
    /// Notes that the snapshot has arrived. The hold stays until the receiver has caught up.
    pub fn finish(mut self) {
        self.is_finished = true;
    }
}

impl Drop for Transfer {
    fn drop(&mut self) {
        let mut holds = lock(&self.holds.holds);
        let Some(hold) = holds.get_mut(&self.receiver) else {
            return;
        };
        hold.transfers -= 1;
        hold.progressed_at = Instant::now();
        if hold.transfers == 0 && !self.is_finished {
            holds.remove(&self.receiver);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECEIVER: ReplicaId = ReplicaId(2);

    fn held(holds: &LogHolds, matched: u64, last_index: u64, after_s: u64) -> Option<u64> {
        let now = Instant::now() + Duration::from_secs(after_s);
        holds.advance(&BTreeMap::from([(RECEIVER, matched)]), last_index, now)
    }

    #[test]
    fn a_hold_lasts_through_a_transfer_of_any_length_and_follows_the_receiver_until_it_has_caught_up() {
        let holds = Arc::<LogHolds>::default();
        let transfer = holds.begin(RECEIVER, 100);
        assert_eq!(held(&holds, 0, 900, 86_400), Some(100));
        transfer.finish();
        assert_eq!(held(&holds, 100, 1_000, 1), Some(100));
        assert_eq!(held(&holds, 600, 1_100, 25), Some(600));
        assert_eq!(held(&holds, 1_050, 1_200, 50), Some(1_050));
        assert_eq!(held(&holds, 1_200, 1_300, 51), None);
    }

    #[test]
    fn a_hold_ends_when_its_transfer_fails_or_its_receiver_stalls_or_leaves() {
        let holds = Arc::<LogHolds>::default();
        drop(holds.begin(RECEIVER, 100));
        assert_eq!(held(&holds, 0, 900, 0), None);
        holds.begin(RECEIVER, 100).finish();
        assert_eq!(held(&holds, 100, 900, 20), Some(100));
        assert_eq!(held(&holds, 100, 900, 31), None);
        holds.begin(RECEIVER, 100).finish();
        assert_eq!(holds.advance(&BTreeMap::new(), 900, Instant::now()), None);
    }

    #[test]
    fn a_cancelled_transfer_does_not_end_the_hold_of_the_next_one() {
        let holds = Arc::<LogHolds>::default();
        let cancelled = holds.begin(RECEIVER, 100);
        let _next = holds.begin(RECEIVER, 200);
        drop(cancelled);
        assert_eq!(held(&holds, 0, 900, 3_600), Some(200));
    }
}
