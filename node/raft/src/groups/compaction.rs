//! Decides how much of each log is purged. It counts bytes as well as entries, because ten thousand entries of a bulk load
//! are twice the size of the state.
//!
//! An entry stays while it is young or a follower that the leader knows of has not got it, so that a short absence needs no
//! snapshot; but not beyond what all logs of a member may have together, or what its state makes sense of.
//! The entries that the receiver of a snapshot needs stay beyond those limits, while the disk has room for them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use super::background::write;
use crate::disk_space::DiskSpace;
use crate::settings::Settings;
use crate::transport::LocalReplica;
use crate::types::ReplicaKey;

/// How old an entry has to be to go although there is room for it: a member that restarts is away for less.
const YOUNG: Duration = Duration::from_secs(10);
/// What is old and no follower needs stays while it is less than this: a purge is an entry of the log itself.
const KEPT_AT_REST_BYTES: usize = 256 << 10;
/// A log may have this many bytes while a follower may need them,
const KEPT_BYTES: usize = 8 << 20;
/// and beyond that this part of its state: a follower that lacks more is better off with the state itself;
const KEPT_PART: u64 = 8;
/// but all logs of a member together no more than this, for a start reads all of it.
const KEPT_OF_A_MEMBER_BYTES: usize = 192 << 20;
/// A receiver that is behind by this many times the size of the state does not catch up, because writes arrive faster than
/// it takes them. The log is no longer held for it.
const MAX_HELD_STATES: u64 = 2;

/// Shortens the logs of a member's replicas.
#[derive(Default)]
pub struct LogCompactor {
    ages: BTreeMap<ReplicaKey, Age>,
}

impl LogCompactor {
    /// Looks at each log; costs a few atomics where nothing is to be done.
    pub async fn compact(&mut self, replicas: &[LocalReplica], settings: &Settings, disk_space: &Arc<dyn DiskSpace>) {
        let now = Instant::now();
        self.ages
            .retain(|key, _| replicas.iter().any(|replica| replica.key == *key));
        for replica in replicas {
            let age = self.ages.entry(replica.key).or_insert_with(|| Age::new(now));
            age.look(now, replica.log.last_index());
            let by_bytes = superfluous(replica, age.old, replicas.len());
            let by_count = beyond_kept_entries(replica, settings.of(replica.key.group).kept_entries);
            let held = held_after(replica, disk_space, now).await;
            if let Some(upto) = by_bytes.max(by_count) {
                purge(replica, held.map_or(upto, |held| upto.min(held)), disk_space).await;
            }
        }
    }
}

/// Which entries of a log are old.
#[derive(Debug, PartialEq, Eq)]
struct Age {
    /// Entries up to here are.
    old: Option<u64>,
    /// Those up to here are once as much time is over again.
    aging: Option<u64>,
    since: Instant,
}

impl Age {
    fn new(now: Instant) -> Self {
        Age {
            old: None,
            aging: None,
            since: now,
        }
    }

    fn look(&mut self, now: Instant, last: Option<u64>) {
        if now.duration_since(self.since) >= YOUNG {
            self.old = self.aging;
            self.aging = last;
            self.since = now;
        }
    }
}

/// The last entry that may go, where it is worth it. For what no follower needs no state is made durable: it goes after the next checkpoint.
fn superfluous(replica: &LocalReplica, old: Option<u64>, replicas: usize) -> Option<u64> {
    let log = &replica.log;
    if log.bytes() <= KEPT_AT_REST_BYTES {
        return None;
    }
    let unneeded = old
        .and_then(|old| everywhere(replica, old))
        .map(|upto| upto.min(replica.state.durable_index()))
        .filter(|upto| log.bytes_up_to(*upto) > KEPT_AT_REST_BYTES);
    let beyond = log.beyond(kept_bytes(
        replica.state.snapshot_bytes(),
        replica.state.memtable_factor(),
        replicas,
    ));
    unneeded.max(beyond)
}

/// Returns the last entry that lies more than `kept_entries` before the newest snapshot.
fn beyond_kept_entries(replica: &LocalReplica, kept_entries: u64) -> Option<u64> {
    let snapshot = replica.raft.metrics().borrow_watched().snapshot?;
    snapshot.index().checked_sub(kept_entries)
}

/// Returns the index after which entries stay for the receivers of snapshots, if there is room for those entries.
async fn held_after(replica: &LocalReplica, disk_space: &Arc<dyn DiskSpace>, now: Instant) -> Option<u64> {
    let replication = replica.raft.metrics().borrow_watched().replication.clone();
    let matched = replication
        .into_iter()
        .flatten()
        .map(|(follower, log_id)| (follower, log_id.map_or(0, |log_id| log_id.index())))
        .collect();
    let index = replica.holds.advance(&matched, replica.log.last_index()?, now)?;
    let held_bytes = replica.log.bytes().saturating_sub(replica.log.bytes_up_to(index)) as u64;
    if held_bytes > MAX_HELD_STATES * replica.state.snapshot_bytes() + KEPT_OF_A_MEMBER_BYTES as u64 {
        return None;
    }
    let disk_space = disk_space.clone();
    let has_room = tokio::task::spawn_blocking(move || disk_space.has_to_spare(0)).await;
    has_room.unwrap_or(false).then_some(index)
}

/// What a log may have while a follower may need it. A longer log forces a checkpoint, so the limit grows with the memtable.
fn kept_bytes(state_bytes: u64, memtable_factor: usize, replicas: usize) -> usize {
    let part = usize::try_from(state_bytes / KEPT_PART).unwrap_or(usize::MAX);
    (KEPT_BYTES * memtable_factor)
        .max(part)
        .min(KEPT_OF_A_MEMBER_BYTES / replicas.max(1))
}

/// The last entry up to `old` that no follower lacks. A follower knows of none, and keeps by age alone.
fn everywhere(replica: &LocalReplica, old: u64) -> Option<u64> {
    let metrics = replica.raft.metrics().borrow_watched().clone();
    let matched = metrics.replication.into_iter().flatten();
    let indexes = matched.map(|(_, log_id)| log_id.map(|log_id| log_id.index()));
    indexes.chain([Some(old)]).min().flatten()
}

/// What openraft knows to be durable goes at once, though more should go: under load there is always more.
async fn purge(replica: &LocalReplica, upto: u64, disk_space: &Arc<dyn DiskSpace>) {
    let snapshot = replica.raft.metrics().borrow_watched().snapshot;
    let known = snapshot.map(|last| last.index());
    let trigger = replica.raft.trigger();
    // A replica that stops needs neither.
    if let Some(now) = known.map(|known| known.min(upto))
        && replica.log.bytes_up_to(now) > 0
    {
        let _ = trigger.purge_log(now).await;
    }
    if Some(upto) <= known || (replica.state.durable_index() < upto && !write(replica, disk_space).await) {
        return;
    }
    // The next look purges what openraft knows by then.
    let _ = trigger.snapshot().await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_entry_is_old_once_it_was_seen_for_that_long() {
        let start = Instant::now();
        let mut age = Age::new(start);
        let mut old_at = |seconds, last| {
            age.look(start + Duration::from_secs(seconds), Some(last));
            age.old
        };
        assert_eq!([old_at(1, 5), old_at(9, 50)], [None, None]);
        assert_eq!([old_at(10, 60), old_at(19, 90)], [None, None]);
        assert_eq!([old_at(20, 100), old_at(29, 120)], [Some(60), Some(60)]);
        assert_eq!(old_at(31, 130), Some(100));
    }

    #[test]
    fn a_log_may_have_some_bytes_or_a_part_of_its_state_but_no_more_than_its_part_of_all() {
        assert_eq!(kept_bytes(0, 1, 1), KEPT_BYTES);
        assert_eq!(kept_bytes(0, 8, 2), 8 * KEPT_BYTES);
        assert_eq!(kept_bytes(800 << 20, 1, 1), 100 << 20);
        assert_eq!(kept_bytes(u64::MAX, 1, 1), KEPT_OF_A_MEMBER_BYTES);
        assert_eq!(kept_bytes(u64::MAX, 1, 64), 3 << 20);
    }
}
