//! The one timer that sends the heartbeats of all groups that a member leads.
//!
//! openraft gives each leader a timer with a phase of its own. This timer sends all heartbeats at the same moment instead, so
//! that they share a frame. It also switches off the election timer of each follower that hears its leader, because that timer
//! would wake an idle member once a second for every replica. It is switched on again before openraft's deadline is due.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use kotoba_state::ids::GroupId;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{Interval, MissedTickBehavior};

use crate::settings::{GroupSettings, Settings};
use crate::transport::{LocalReplica, Registry};

pub async fn run(registry: Arc<Registry>, settings: Settings) {
    let mut meta = every(settings.meta.heartbeat_interval);
    let mut partitions = every(settings.partition.heartbeat_interval);
    loop {
        let for_meta = tokio::select! {
            _ = meta.tick() => true,
            _ = partitions.tick() => false,
        };
        let is_due = |group: GroupId| (group == GroupId::Meta) == for_meta;
        for replica in registry.of_groups(is_due) {
            // A leader whose queue is full falls back on its own timer.
            let needs_own_timer = has_followers(&replica) && !send_heartbeats(&replica);
            let switches = replica.raft.runtime_config();
            // Setting a switch wakes the group, even if the value is the same.
            if switches.is_tick_enabled() != needs_own_timer {
                switches.tick(needs_own_timer);
            }
            let may_elect = may_need_election(&replica, settings.of(replica.key.group));
            if switches.is_elect_enabled() != may_elect {
                switches.elect(may_elect);
            }
        }
    }
}

fn every(period: Duration) -> Interval {
    let mut interval = tokio::time::interval(period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Skip);
    interval
}

fn may_need_election(replica: &LocalReplica, settings: &GroupSettings) -> bool {
    // The half interval allows for a heartbeat that is a little late.
    let patience = settings.heartbeat_interval * 3 / 2;
    !replica.pulse.has_heard_leader_within(patience) && replica.check_promise(None).is_ok()
}

fn has_followers(replica: &LocalReplica) -> bool {
    let reports = replica.raft.server_metrics();
    let report = reports.borrow_watched();
    report.state == ServerState::Leader && report.membership_config.nodes().any(|(id, _)| *id != report.id)
}

/// Never waits, because a group whose queue is full must not delay the heartbeats of the others.
fn send_heartbeats(replica: &LocalReplica) -> bool {
    let trigger = replica.raft.trigger();
    let sent = tokio::task::unconstrained(trigger.heartbeat()).now_or_never();
    matches!(sent, Some(Ok(())))
}
