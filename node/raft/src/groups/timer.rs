//! The one timer of a member, which stands in for the timers of all its groups while they are healthy.
//!
//! openraft gives each group a tick that comes five times in a heartbeat interval, at a phase of its own. A tick sends
//! the heartbeats of a leader and starts the election of a follower that hears nothing. This timer sends the heartbeats
//! of all leaders at the same moment, so that they share a frame. It leaves the tick on only in replicas that may have
//! to start an election, so elections keep openraft's rules and its timing.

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
            let needs_tick = !attend_to(&replica, settings.of(replica.key.group));
            replica.pulse.set_ticking(&replica.raft, needs_tick);
        }
    }
}

fn every(period: Duration) -> Interval {
    let mut interval = tokio::time::interval(period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Skip);
    interval
}

/// Sends the heartbeats of a leader. Returns whether the replica can do without its tick until the next call.
fn attend_to(replica: &LocalReplica, settings: &GroupSettings) -> bool {
    let (leads, is_alone) = {
        let reports = replica.raft.server_metrics();
        let report = reports.borrow_watched();
        let is_alone = report.membership_config.nodes().all(|(id, _)| *id == report.id);
        (report.state == ServerState::Leader, is_alone)
    };
    if !leads {
        // The half interval allows for a heartbeat that is a little late.
        return replica
            .pulse
            .has_heard_leader_within(settings.heartbeat_interval * 3 / 2);
    }
    is_alone || send_heartbeats(replica)
}

/// Never waits, because a group whose queue is full must not delay the heartbeats of the others.
fn send_heartbeats(replica: &LocalReplica) -> bool {
    let trigger = replica.raft.trigger();
    let sent = tokio::task::unconstrained(trigger.heartbeat()).now_or_never();
    matches!(sent, Some(Ok(())))
}
