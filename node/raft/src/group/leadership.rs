//! The leader of a group, as one of its replicas knows it.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use kotoba_state::ids::{MemberId, ReplicaId};
pub use kotoba_state::machine::Leadership;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;
use tokio::sync::watch;

use crate::counters::{Counters, count};
use crate::lock::lock;
use crate::transport::Transport;
use crate::types::{ReplicaKey, TypeConfig};

type ServerMetrics = RaftServerMetrics<TypeConfig>;

fn leadership_of(metrics: &ServerMetrics, newest_term: u64) -> Leadership {
    let term = metrics.vote.leader_id.term;
    // The report is out of date while the vote of a later term is being synced. If the disk hangs, it stays so.
    if term < newest_term {
        return Leadership {
            term,
            leader: None,
            leading: false,
        };
    }
    // A new replica hears of its leader before it hears where that one is.
    let place = |replica: ReplicaId| {
        let member = metrics.membership_config.get_node(&replica)?;
        Some((replica, *member))
    };
    Leadership {
        term,
        leader: metrics.current_leader.and_then(place),
        leading: metrics.state == ServerState::Leader,
    }
}

/// Since when this replica leads in its newest term.
#[derive(Debug, Default)]
pub struct LedSince(Mutex<Option<(u64, Instant)>>);

impl LedSince {
    fn note(&self, leadership: Leadership) {
        let mut led = lock(&self.0);
        match (leadership.leading, *led) {
            (true, Some((term, _))) if term == leadership.term => {}
            (true, _) => *led = Some((leadership.term, Instant::now())),
            (false, _) => *led = None,
        }
    }

    /// None where it does not lead.
    pub fn elapsed(&self) -> Option<Duration> {
        lock(&self.0).map(|(_, since)| since.elapsed())
    }
}

/// Publishes each change until Raft ends, and keeps the links to all members of the group warm.
pub async fn follow(
    key: ReplicaKey,
    mut metrics: WatchReceiverOf<TypeConfig, ServerMetrics>,
    mut newest_term: watch::Receiver<u64>,
    transport: Arc<Transport>,
    counters: Arc<Counters>,
    published: watch::Sender<Leadership>,
    led_since: Arc<LedSince>,
) {
    let mut linked = BTreeSet::new();
    loop {
        // Cloned at once: holding it would block Raft's core.
        let current = metrics.borrow_watched().clone();
        let members: BTreeSet<MemberId> = current.membership_config.nodes().map(|(_, member)| *member).collect();
        if members != linked {
            transport.keep(key.group, members.clone());
            linked = members;
        }
        let leadership = leadership_of(&current, *newest_term.borrow_and_update());
        led_since.note(leadership);
        let before = *published.borrow();
        if leadership.leader.is_some() && leadership.leader != before.leader {
            count(&counters.leader_changes);
        }
        published.send_if_modified(|known| std::mem::replace(known, leadership) != leadership);
        let has_ended = tokio::select! {
            biased;
            changed = metrics.changed() => changed.is_err(),
            Ok(()) = newest_term.changed() => false,
        };
        if has_ended {
            published.send_modify(|known| {
                known.leading = false;
                known.leader = None;
            });
            return;
        }
    }
}
