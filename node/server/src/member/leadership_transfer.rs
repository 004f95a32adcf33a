//! A planned end: every group that is led here gets another leader first, so that clients do not wait for an election. What others
//! would wait for when this member is gone is ended as well.

use std::cmp::Reverse;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use kotoba_raft::{Group, GroupObservation};
use kotoba_state::ids::ReplicaId;
use kotoba_state::meta::Catalogue;
use tokio::time::{Instant, timeout_at};
use tracing::info;

use super::runtime::MemberRuntime;

/// More than a few heartbeats.
const HEARD_WITHIN_MS: u64 = 1_000;

impl MemberRuntime {
    /// Moves all leaders off this member, as far as caught-up voters elsewhere can take them in time; then waits for the answers to
    /// what was proposed here.
    pub async fn transfer_leadership(&self, within: Duration) {
        let deadline = Instant::now() + within;
        self.stopping.store(true, Ordering::Relaxed);
        let led = self
            .groups
            .list()
            .into_iter()
            .filter(|group| group.leadership().leading);
        let catalogue = self.catalogue.get();
        let moves: Vec<_> = led
            .map(|group| timeout_at(deadline, transfer_leadership(group, &catalogue)))
            .collect();
        let count = moves.len();
        let done = join_all(moves).await.into_iter().filter(Result::is_ok).count();
        if count > 0 {
            info!(led = count, handed_over = done, "leaders handed over");
        }
        // A proposal that the old leader took last is decided by the new one, which has to reach this member to say how.
        let ended = self.groups.proposals_have_ended();
        if timeout_at(deadline, ended).await.is_err() {
            info!("this member ends before all that was proposed here is decided");
        }
    }
}

/// Returns when another replica leads; never where there is none that could.
async fn transfer_leadership(group: Group, catalogue: &Catalogue) {
    let mut leadership = group.watch_leadership();
    let led_term = leadership.borrow().term;
    let best_last = successors(&group.observe(), catalogue);
    for successor in best_last.into_iter().rev() {
        // Whether it worked is seen in the leadership; one that is not reached is passed over.
        if group.transfer_leader(successor).await.is_ok() {
            break;
        }
    }
    // The successor may need the vote of this replica, which is on disk only when the term has risen.
    let _ = leadership
        .wait_for(|known| !known.leading && known.term > led_term)
        .await;
}

/// Voters that were heard from a moment ago, since one that is silent could not lead. The last is the one in the earliest region
/// with the most of the log.
pub(super) fn successors(seen: &GroupObservation, catalogue: &Catalogue) -> Vec<ReplicaId> {
    let voters = seen.voters.iter().flatten().filter(|voter| **voter != seen.replica);
    let known = voters.filter_map(|voter| Some((*voter, seen.progress.get(voter)?)));
    let heard = known.filter(|(_, progress)| progress.silent_ms.is_some_and(|silent| silent <= HEARD_WITHIN_MS));
    let mut heard: Vec<_> = heard.collect();
    heard.sort_by_key(|(voter, progress)| {
        let rank = seen.members.get(voter).map(|member| catalogue.region_rank(*member));
        (Reverse(rank), progress.matched_index)
    });
    heard.into_iter().map(|(voter, _)| voter).collect()
}
