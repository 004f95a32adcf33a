//! The rules by which the meta leader drives foundings, moves and the meta group's own membership.
//!
//! Pure and without memory: from the catalogue and one observation to actions with no choice left. After a crash of
//! anyone the next leader decides the same from what it sees. A move goes learner, caught up, one joint change that
//! promotes the new replica and drops the old one, and only then retires the old one.

mod diverged;
mod gathered;
mod leaders;
mod members;
mod meta_group;
mod moves;
mod partition_count;
mod read_replicas;
mod regional_voters;
mod regions;
mod regroupings;
mod removal;
mod upgrade;

use std::collections::{BTreeMap, BTreeSet};

pub use diverged::{NotedDigests, report_diverged};
pub use gathered::follow_the_partition;
pub use leaders::{balance_leaders, elected_leaders, place_leaders};
pub use members::next_member_steps;
pub use meta_group::{MetaAction, next_meta_step, zones_to_even_out};
pub use moves::{Action, next_step, why_not_begin};
pub use partition_count::{
    DiskUse, Disks, is_calm, is_cramped, lowered_target, partitions_for_members, raised_target,
    should_double_for_restore,
};
pub use read_replicas::{next_read_replica_steps, partitions_in_sync};
pub use regions::{can_be_lost, follow_leaders};
pub use regroupings::{check_room_for_count, next_growth_step, why_growth_waits};
pub use removal::{is_drained, next_removal, why_member_waits};
pub use upgrade::{Levels, Upgrade, upgrade};

use crate::ids::{MemberId, PartitionId, ReplicaId};

/// A replica this close to its leader has caught up.
pub const CAUGHT_UP_ENTRIES: u64 = 1_000;
/// A replica that lacks more bytes than this has not caught up, however few entries they are.
const CAUGHT_UP_BYTES: u64 = 64 << 20;
/// A learner may lack this many bytes when it gets its vote. Writes may have to wait until it has them.
const PROMOTION_LAG_BYTES: u64 = 2 << 20;
/// A learner may have this many bytes left to apply when it gets its vote. It may be made the leader right afterwards.
const PROMOTION_UNAPPLIED_BYTES: u64 = 16 << 20;
/// A voter that the leader has not heard from for this long is not counted on.
pub const IN_SYNC_WITHIN_MS: u64 = 3_000;

/// What a group's leader says of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaderView {
    pub member: MemberId,
    pub replica: ReplicaId,
    pub term: u64,
    /// Milliseconds since it began to lead.
    pub led_ms: u64,
    /// While a joint change is under way: of both its sets.
    pub voters: BTreeSet<ReplicaId>,
    pub learners: BTreeSet<ReplicaId>,
    /// A joint change, or an uncommitted one, is under way.
    pub joint: bool,
    pub last_log_index: u64,
    pub membership_log_id: String,
    /// Log index that each other replica has on disk.
    pub matched: BTreeMap<ReplicaId, u64>,
    /// Milliseconds since each other replica last showed that it follows. The leader has an entry only while its member cannot
    /// work.
    pub silent_ms: BTreeMap<ReplicaId, u64>,
    /// Members of earlier releases report no backlog, which then counts as zero.
    pub backlogs: BTreeMap<ReplicaId, Backlog>,
}

/// How many bytes of the log a replica is behind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// What the leader has applied and the replica lacks. It is `u64::MAX` if the replica needs a snapshot.
    pub lag_bytes: u64,
    /// What the replica has in its log and has not applied.
    pub unapplied_bytes: u64,
}

/// What the meta leader's member was told to do, and what only it can know.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Policy {
    /// Milliseconds since the epoch.
    pub now_ms: u64,
    /// For how long this member has led the meta group.
    pub leading_ms: u64,
    /// A member that has failed for longer counts as gone; none: never.
    pub replacement_after_ms: Option<u64>,
    pub balance_leaders: bool,
    /// The member's setting, if it has one, replaces the choice in the catalogue.
    pub gather_leaders: Option<bool>,
    /// Leaders return to an earlier region when its member has been alive for this long.
    pub settled_after_ms: u64,
    /// The cluster has been [calm](is_calm) for so long that an automatic number of partitions may fall.
    pub has_been_calm: bool,
    /// Members that did not answer when they were asked now, or hand over what they lead because their process ends: a
    /// leader given to one of them would have its group wait for an election.
    pub absent: BTreeSet<MemberId>,
}

/// The leaders' views; `None` where no leader answered.
pub type Observed = BTreeMap<PartitionId, Option<LeaderView>>;

impl LeaderView {
    /// Entries that a replica has yet to get; none where the leader has not heard of its progress.
    pub fn lag(&self, replica: ReplicaId) -> Option<u64> {
        match replica == self.replica {
            true => Some(0),
            false => self
                .matched
                .get(&replica)
                .map(|matched| self.last_log_index.saturating_sub(*matched)),
        }
    }

    /// Returns whether a replica could take over now: it was heard from a moment ago, and has little to receive or to apply.
    pub fn is_in_sync(&self, replica: ReplicaId) -> bool {
        let backlog = self.backlog(replica);
        self.is_heard(replica)
            && self.lag(replica).is_some_and(|lag| lag <= CAUGHT_UP_ENTRIES)
            && backlog.lag_bytes <= CAUGHT_UP_BYTES
            && backlog.unapplied_bytes <= CAUGHT_UP_BYTES
    }

    /// Returns whether a learner is close enough to the leader that its vote would delay no write noticeably.
    pub fn may_be_promoted(&self, replica: ReplicaId) -> bool {
        let backlog = self.backlog(replica);
        self.is_in_sync(replica)
            && backlog.lag_bytes <= PROMOTION_LAG_BYTES
            && backlog.unapplied_bytes <= PROMOTION_UNAPPLIED_BYTES
    }

    pub fn backlog(&self, replica: ReplicaId) -> Backlog {
        self.backlogs.get(&replica).copied().unwrap_or_default()
    }

    fn is_heard(&self, replica: ReplicaId) -> bool {
        let silent = self.silent_ms.get(&replica);
        silent.map_or(replica == self.replica, |silent| *silent <= IN_SYNC_WITHIN_MS)
    }

    /// Notes that a replica cannot take over, although it may answer heartbeats.
    pub fn count_as_silent(&mut self, replica: ReplicaId) {
        let silent = self.silent_ms.entry(replica).or_default();
        *silent = (IN_SYNC_WITHIN_MS + 1).max(*silent);
    }

    fn voter_out_of_sync(&self, except: Option<ReplicaId>) -> Option<ReplicaId> {
        self.voters
            .iter()
            .copied()
            .find(|voter| Some(*voter) != except && !self.is_in_sync(*voter))
    }

    fn voters_in_sync(&self) -> usize {
        self.voters.iter().filter(|voter| self.is_in_sync(**voter)).count()
    }

    /// In-sync voters that could be lost before the group stops; below zero it has stopped already.
    fn spare_voters(&self) -> i64 {
        let majority = self.voters.len() / 2 + 1;
        self.voters_in_sync() as i64 - majority as i64
    }

    /// A voter that holds up a change which drops `old`.
    ///
    /// All others have to be in sync, so that a change never leaves fewer voters in sync than it found. Where the one that
    /// goes is itself lost the change is the repair: then a majority is enough, for each loss that is not repaired makes the
    /// next one worse.
    pub(super) fn holds_up(&self, old: Option<ReplicaId>) -> Option<ReplicaId> {
        let repairs = old.is_some_and(|old| self.voters.contains(&old) && !self.is_in_sync(old));
        match repairs && self.spare_voters() >= 0 {
            true => None,
            false => self.voter_out_of_sync(old),
        }
    }
}
