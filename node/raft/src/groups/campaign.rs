//! Quick elections: followers campaign in turn when the connection to their leader ends.
//!
//! In Raft, followers wait a random time after the leader's lease, so that they do not split the vote. A link that ends says
//! more than silence: mostly that the leader's process has ended, and to all its followers at once. So they take turns as soon
//! as the lease is over. That is only a hint: a candidate asks for pre-votes first, and a follower that still hears the leader
//! refuses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kotoba_state::ids::{MemberId, ReplicaId};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};
use tokio_util::task::AbortOnDropHandle;

use crate::settings::{GroupSettings, Settings};
use crate::transport::{LocalReplica, Registry};
use crate::types::ReplicaKey;

/// What came before the end of the link may be dealt with this much later, and begins the lease anew.
const BEHIND_LEASE: Duration = Duration::from_millis(10);
/// An election takes a few milliseconds, and tens of them where the machine is busy.
const TURN: Duration = Duration::from_millis(100);
/// Within a turn; the last of them has time to be decided before the next turn.
const TRIES: u32 = 3;
const TRY_AGAIN_AFTER: Duration = Duration::from_millis(25);

/// An unreachable leader, and the order in which its followers campaign.
struct Lost {
    leader: ReplicaId,
    term: u64,
    /// Of this replica, among the remaining voters.
    turn: u32,
    turns: u32,
}

/// Stands in all groups that were led by a member whose link is lost.
pub async fn campaign(registry: Arc<Registry>, settings: Settings, mut links: mpsc::Receiver<MemberId>) {
    // A link that is lost again puts off what its last loss began.
    let mut standing: BTreeMap<ReplicaKey, AbortOnDropHandle<()>> = BTreeMap::new();
    while let Some(member) = links.recv().await {
        let lost_at = Instant::now();
        standing.retain(|_, stands| !stands.is_finished());
        for replica in registry.all() {
            if let Some(lost) = Lost::with(&replica, member) {
                let (key, tries) = (replica.key, lost.tries(settings.of(replica.key.group)));
                let stands = tokio::spawn(campaign_in(replica, lost, lost_at, tries));
                standing.insert(key, AbortOnDropHandle::new(stands));
            }
        }
    }
}

async fn campaign_in(replica: LocalReplica, lost: Lost, lost_at: Instant, tries: Vec<Duration>) {
    for after in tries {
        sleep_until(lost_at + after).await;
        let metrics = replica.raft.server_metrics().borrow_watched().clone();
        // It has voted for another, or follows one.
        if metrics.current_leader != Some(lost.leader) || metrics.vote.leader_id.term != lost.term {
            return;
        }
        if replica.check_promise(None).is_ok() && replica.raft.trigger().elect(true).await.is_err() {
            return;
        }
    }
}

impl Lost {
    /// None where the replica's leader is not on that member, or where it may not lead itself.
    fn with(replica: &LocalReplica, member: MemberId) -> Option<Self> {
        let metrics = replica.raft.server_metrics().borrow_watched().clone();
        let leader = metrics.current_leader?;
        let membership = metrics.membership_config.membership();
        let is_there = membership.get_node(&leader) == Some(&member);
        let others = membership.voter_ids().filter(|voter| *voter != leader).collect();
        let (turn, turns) = turn_of(replica.key, others)?;
        is_there.then_some(Lost {
            leader,
            term: metrics.vote.leader_id.term,
            turn,
            turns,
        })
    }

    /// When to try, from the loss on, until Raft's own time has come.
    fn tries(&self, settings: &GroupSettings) -> Vec<Duration> {
        let first = settings.lease() + BEHIND_LEASE + TURN * self.turn;
        let rounds = (0..).map(|round| first + TURN * self.turns * round);
        let tries = rounds.flat_map(|begin| (0..TRIES).map(move |number| begin + TRY_AGAIN_AFTER * number));
        tries
            .take_while(|after| *after < settings.lease() + settings.election_timeout_min)
            .collect()
    }
}

/// Whose turn it is first differs between groups, so that what one member led comes to all others.
fn turn_of(replica: ReplicaKey, mut others: Vec<ReplicaId>) -> Option<(u32, u32)> {
    others.sort();
    let turns = u32::try_from(others.len()).ok()?;
    let place = u32::try_from(others.iter().position(|other| *other == replica.replica)?).ok()?;
    let first = u32::try_from(replica.group.number() % u64::from(turns)).ok()?;
    Some(((place + first) % turns, turns))
}

#[cfg(test)]
mod tests {
    use kotoba_state::ids::{GroupId, PartitionId};

    use super::*;

    fn key(partition: u32, replica: u64) -> ReplicaKey {
        ReplicaKey {
            group: GroupId::Partition(PartitionId(partition)),
            replica: ReplicaId(replica),
        }
    }

    fn turns(partition: u32, others: &[u64]) -> Vec<u32> {
        let ids = others.iter().copied().map(ReplicaId);
        let turn = |other: &u64| turn_of(key(partition, *other), ids.clone().rev().collect());
        others
            .iter()
            .map(|other| turn(other).expect("it is one of them").0)
            .collect()
    }

    #[test]
    fn each_has_a_turn_of_its_own_and_another_one_in_the_next_group() {
        assert_eq!(turns(0, &[4, 9]), [1, 0]);
        assert_eq!(turns(1, &[4, 9]), [0, 1]);
        assert_eq!(turns(1, &[2, 4, 7, 9]), [2, 3, 0, 1]);
        assert_eq!(turn_of(key(0, 5), vec![ReplicaId(4)]), None, "it has no vote");
    }

    #[test]
    fn tries_are_behind_the_lease_and_before_the_time_of_raft_and_turns_are_apart() {
        let settings = Settings::default().partition;
        let tries = |turn| {
            let (leader, term, turns) = (ReplicaId(1), 1, 2);
            Lost {
                leader,
                term,
                turn,
                turns,
            }
            .tries(&settings)
        };
        let (first, second) = (tries(0), tries(1));
        assert_eq!(
            first.iter().map(Duration::as_millis).take(4).collect::<Vec<_>>(),
            [660, 685, 710, 860]
        );
        assert_eq!(
            second.iter().map(Duration::as_millis).take(4).collect::<Vec<_>>(),
            [760, 785, 810, 960]
        );
        let raft = settings.lease() + settings.election_timeout_min;
        assert!(
            first
                .iter()
                .chain(&second)
                .all(|after| *after > settings.lease() && *after < raft)
        );
        let apart = |after: &Duration| {
            second
                .iter()
                .all(|other| after.abs_diff(*other) >= Duration::from_millis(50))
        };
        assert!(first.iter().all(apart));
    }
}
