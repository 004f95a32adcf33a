//! The task that finds out that its member is isolated or slow, or that its disk hangs.
//!
//! It counts only time in which it has run itself. A process that was paused therefore does not blame its disk or its network.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use kotoba_raft::Group;
use kotoba_state::meta::Health;
use tokio::time::{Instant, sleep, timeout};
use tracing::{error, info};

use super::{Impairment, WORD_HOLDS_FOR};
use crate::member::Process;
use crate::member::copies::Copied;
use crate::member::leadership_transfer::successors;
use crate::member::runtime::{CHECK_THE_DISK, MemberRuntime};

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// A look that comes this late shows that the process was paused.
const PAUSED_AFTER: Duration = Duration::from_secs(2);
/// A look that comes this late shows that the processors are busy.
const BUSY_AFTER: Duration = Duration::from_millis(350);
/// A member that has needed no timestamp for this long asks for one.
const PROBE_AFTER: Duration = Duration::from_secs(1);
/// Beyond [`PROBE_AFTER`], this leaves time for two elections.
const ISOLATED_AFTER: Duration = Duration::from_secs(4);
/// A sync of the log that takes this long is slow.
const SLOW_SYNC: Duration = Duration::from_secs(1);
/// The disk has stalled if one sync takes this long, or several slow ones that follow each other without a break.
const STALLED_AFTER: Duration = Duration::from_secs(3);
/// A stall ends when no sync has been slow for this long. Otherwise a slow disk would get its leaders back after each sync.
const STALL_ENDS_AFTER: Duration = Duration::from_secs(5);
/// A member that returns is counted as alive within about a second.
const SLOW_AFTER: Duration = Duration::from_secs(2);
/// Busy processors explain late answers for this long.
const BUSY_FOR: Duration = Duration::from_secs(5);
/// A start or a new replica makes a member unready for less than this.
const NOT_READY_AFTER: Duration = Duration::from_secs(5);
const TRANSFER_WITHIN: Duration = Duration::from_secs(2);

/// Runs until the member ends.
pub async fn watch(process: Arc<Process>, running: Arc<MemberRuntime>) {
    let now = Instant::now();
    let watchdog = Watchdog {
        process: &process,
        running: &running,
        awake_since: now,
        last_busy: now,
        serving_since: None,
        slow_syncs: None,
        last_lack_of_space: now,
        last_ready: now,
        stalled_since: None,
    };
    let work = async {
        tokio::join!(
            watchdog.run(),
            probe_contact(&running),
            hand_over_leaders(&process, &running)
        )
    };
    process.member_cancel.run_until_cancelled(work).await;
}

struct Watchdog<'a> {
    process: &'a Arc<Process>,
    running: &'a MemberRuntime,
    /// The end of the last pause of the process.
    awake_since: Instant,
    last_busy: Instant,
    serving_since: Option<Instant>,
    slow_syncs: Option<SlowSyncs>,
    last_lack_of_space: Instant,
    last_ready: Instant,
    stalled_since: Option<Instant>,
}

/// The latest slow syncs of the log that have followed each other without a break.
#[derive(Clone, Copy)]
struct SlowSyncs {
    began: Instant,
    last_seen: Instant,
}

impl SlowSyncs {
    /// Adds a slow sync that is still under way. The end of the previous one is known only to within a look.
    fn with(earlier: Option<Self>, began: Instant, now: Instant) -> Self {
        let continued = earlier.filter(|earlier| began <= earlier.last_seen + BUSY_AFTER);
        SlowSyncs {
            began: continued.map_or(began, |earlier| earlier.began),
            last_seen: now,
        }
    }

    fn are_a_stall(self) -> bool {
        self.last_seen - self.began >= STALLED_AFTER
    }
}

impl Watchdog<'_> {
    async fn run(mut self) {
        loop {
            let began = Instant::now();
            sleep(LOOK_EVERY).await;
            if began.elapsed() >= BUSY_AFTER {
                self.last_busy = Instant::now();
            }
            if began.elapsed() >= PAUSED_AFTER {
                self.awake_since = Instant::now();
            }
            if self.running.groups.contradicted_group().is_some() {
                let member = self.running.me;
                return self.process.refuse_for_good(Copied::OtherHistory { member }).await;
            }
            self.look_at_disk();
            self.look_at_contact();
            self.look_at_readiness();
            self.publish();
        }
    }

    fn look_at_disk(&mut self) {
        // A write that waits for room does not hang. The health reports the full disk, and reads continue.
        if self.running.space.reading().is_short() {
            self.last_lack_of_space = Instant::now();
        }
        let counts_since = self.awake_since.max(self.last_lack_of_space);
        let hangs_for = self.running.groups.log_busy_for().min(counts_since.elapsed());
        let now = Instant::now();
        if hangs_for >= SLOW_SYNC {
            self.slow_syncs = Some(SlowSyncs::with(self.slow_syncs, now - hangs_for, now));
        }
        let recent = self.slow_syncs.filter(|syncs| now - syncs.last_seen < STALL_ENDS_AFTER);
        let was_slow_lately = recent.is_some();
        self.running.has_slow_disk.store(was_slow_lately, Ordering::Relaxed);
        let begins_now = recent.is_some_and(SlowSyncs::are_a_stall).then_some(now);
        self.stalled_since = self.stalled_since.filter(|_| was_slow_lately).or(begins_now);
        if self
            .process
            .config
            .stall_timeout
            .is_some_and(|limit| hangs_for >= limit)
        {
            let reason = format!("a sync of the raft log has hung for {} s", hangs_for.as_secs());
            error!(
                error = reason,
                "the disk failed: this process ends, and nothing more is acknowledged"
            );
            self.process.end_with(format!("{reason}; {CHECK_THE_DISK}"));
        }
    }

    /// A member that has not reached a majority since its start says so already.
    fn look_at_contact(&mut self) {
        if !self.running.has_gateway() {
            return;
        }
        let serving_since = *self.serving_since.get_or_insert_with(Instant::now);
        let isolation = &self.running.peers.isolation;
        let has_looked_long = serving_since.max(self.awake_since).elapsed() >= ISOLATED_AFTER;
        let lacks_contact = self.running.timestamps.age_of_latest() >= ISOLATED_AFTER;
        let catalogue = self.running.catalogue.get();
        let mut members = catalogue.members.values();
        let needs_others = members.any(|member| member.meta_voter && member.id != self.running.me);
        isolation.set(needs_others && lacks_contact && (has_looked_long || isolation.is_isolated()));
    }

    fn look_at_readiness(&mut self) {
        let reason = self.process.ready().err();
        if reason.is_none() {
            self.last_ready = Instant::now();
        }
        self.process.fitness.state().not_ready = reason.filter(|_| self.last_ready.elapsed() >= NOT_READY_AFTER);
    }

    /// A member that is late because it works hard keeps its clients until it is suspected. Their load would only move on.
    fn is_slow(&self) -> bool {
        let counted_as_silent = self.process.fitness.state().counted_as_silent;
        let is_lasting =
            |(first, last): (Instant, Instant)| last - first >= SLOW_AFTER && last.elapsed() < WORD_HOLDS_FOR;
        let catalogue = self.running.catalogue.get();
        let own_row = catalogue.members.get(&self.running.me);
        let is_suspected = own_row.is_some_and(|row| row.health != Health::Alive);
        counted_as_silent.is_some_and(is_lasting) && (is_suspected || self.last_busy.elapsed() >= BUSY_FOR)
    }

    fn publish(&self) {
        let fitness = &self.process.fitness;
        let is_recent = |at: Instant| at.elapsed() < WORD_HOLDS_FOR;
        let relieved_at = fitness.state().relieved_at;
        let is_relieved = relieved_at.is_some_and(|at| is_recent(at) && Some(at) >= self.stalled_since);
        let is_stopping = self.process.cancel.is_cancelled();
        let stopped = self.running.meta.stop_reason().filter(|_| !is_stopping);
        let by_gravity = [
            self.stalled_since.map(|_| Impairment::StalledDisk),
            stopped.map(Impairment::StoppedCatalogue),
            self.running
                .peers
                .isolation
                .is_isolated()
                .then_some(Impairment::Isolated),
            self.is_slow().then_some(Impairment::Slow),
        ];
        let impairments = by_gravity.into_iter().flatten();
        // If all disks hang, no other member would serve the clients better, and reads still work here.
        let sends_clients_away = |impairment: &Impairment| *impairment != Impairment::StalledDisk || is_relieved;
        let refusal = impairments.clone().find(sends_clients_away);
        fitness.publish(impairments.clone().next(), refusal);
    }
}

/// Keeps asking for timestamps, also while the member is isolated. The first one ends the isolation.
async fn probe_contact(running: &MemberRuntime) {
    let timestamps = &running.timestamps;
    loop {
        sleep(PROBE_AFTER.saturating_sub(timestamps.age_of_latest()).max(LOOK_EVERY)).await;
        if running.has_gateway() && timestamps.age_of_latest() >= PROBE_AFTER {
            timestamps.probe().await;
        }
        if timestamps.age_of_latest() < PROBE_AFTER {
            running.peers.isolation.set(false);
        }
    }
}

async fn hand_over_leaders(process: &Process, running: &MemberRuntime) {
    loop {
        sleep(LOOK_EVERY).await;
        let is_stalled = process.fitness.refusal() == Some(Impairment::StalledDisk);
        running.router.is_stalled.store(is_stalled, Ordering::Relaxed);
        if process.fitness.impairment() == Some(Impairment::StalledDisk) {
            let groups = running.groups.list();
            join_all(groups.iter().map(|group| hand_over(group, running))).await;
        }
    }
}

/// This member cannot save a vote. So it gives up a group only if the others are a majority, and their disks are ahead of its own.
async fn hand_over(group: &Group, running: &MemberRuntime) {
    let seen = group.observe();
    if seen.leader != Some(seen.replica) {
        return;
    }
    let needed_index = group.first_unsynced_index().unwrap_or(seen.last_log_index);
    let mut able = successors(&seen, &running.catalogue.get());
    able.retain(|voter| seen.progress[voter].matched_index >= Some(needed_index));
    let is_majority = seen
        .voters
        .iter()
        .all(|voters| able.iter().filter(|voter| voters.contains(voter)).count() > voters.len() / 2);
    if let Some(successor) = able.last().filter(|_| is_majority)
        && let Ok(Ok(())) = timeout(TRANSFER_WITHIN, group.transfer_leader(*successor)).await
    {
        info!(group = %seen.group, %successor, "a group is handed over, because the disk here hangs");
        // The replica continues to report itself as the leader until it counts as blocked.
        sleep(TRANSFER_WITHIN).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_syncs_add_up_to_a_stall_only_if_no_break_lies_between_them() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let first = SlowSyncs::with(None, at(0), at(2_250));
        assert!(!first.are_a_stall());
        assert!(SlowSyncs::with(Some(first), at(0), at(3_000)).are_a_stall());
        assert!(SlowSyncs::with(Some(first), at(2_400), at(3_500)).are_a_stall());
        assert!(!SlowSyncs::with(Some(first), at(3_000), at(4_000)).are_a_stall());
    }
}
