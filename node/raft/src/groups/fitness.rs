//! What a member needs to find out that its disk hangs or is an older copy, and to keep such a disk from doing harm.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_state::ids::GroupId;

use super::Groups;
use crate::group::PersistedVote;
use crate::log::LogPositions;
use crate::types::LeaderId;

impl Groups {
    /// Returns how long the log's present write or sync has taken so far. It is zero if there is none.
    pub fn log_busy_for(&self) -> Duration {
        self.inner.log.busy_for()
    }

    pub fn log_positions(&self) -> &LogPositions {
        self.inner.log.positions()
    }

    /// Returns a group whose leader has contradicted a committed entry here. No replica takes entries from then on.
    pub fn contradicted_group(&self) -> Option<GroupId> {
        self.inner.registry.contradicted.get().copied()
    }

    /// Keeps all replicas out of elections, and lets each follow only the given leader of its group or a later one.
    ///
    /// It must be called before the member exchanges any message of Raft.
    pub fn abstain(&self, leaders: &BTreeMap<GroupId, PersistedVote>) {
        let leaders = leaders.iter().map(|(group, vote)| {
            let leader = LeaderId {
                term: vote.term,
                node_id: vote.leader,
            };
            (*group, leader)
        });
        self.inner.transport.abstention.begin(leaders.collect());
    }

    pub fn resume_voting(&self) {
        self.inner.transport.abstention.end();
    }
}
