//! The catalogue as a value: what every member knows of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::access::Access;
use super::addresses::AnnouncedAddresses;
use super::changes::ChangeSettings;
use super::databases::Databases;
use super::diverged::Diverged;
use super::growth::Growth;
use super::holds::Hold;
use super::level::StoredSchema;
use super::projection_host::ProjectionHost;
use super::replay::Replay;
use super::restore::Restore;
use super::rows;
use super::scale::Scale;
use crate::ids::{GroupId, MemberId, PartitionId, ReplicaId, Timestamp};
use crate::placement::{self, Candidate, Layout, Placement, Replacement};
use crate::store::{Read, StoreError};

/// Fixed at the founding, but for what later commands may change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// Invariant: never changes once set.
    pub cluster_id: String,
    pub replication_factor: u32,
    pub partition_count: u32,
    pub max_parallel_moves: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MemberState {
    /// Has an id; catches up with the meta group.
    Joining,
    Active,
    /// Its replicas are moved off; holds none for new placements.
    Draining,
    /// Its id and its disk are never taken back.
    Removed,
}

/// Whether the meta leader hears from a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Health {
    Alive,
    Suspected,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub id: MemberId,
    /// Binds the id to a disk: a process with another one is another member.
    pub disk_id: String,
    pub peer_address: String,
    pub client_address: String,
    pub zone: String,
    pub name: String,
    pub version: String,
    pub state: MemberState,
    pub health: Health,
    /// Since when it has this health, in milliseconds since the epoch.
    pub health_since_ms: u64,
    /// Its replica of the meta group.
    pub meta_replica: ReplicaId,
    pub meta_voter: bool,
    /// Invariant: present while its state is Draining, and only then.
    pub drain: Option<Drain>,
    /// Failed for so long that its replicas are placed elsewhere. Heard from again, it is placed again by a rebalance.
    pub gone: bool,
    /// This is stored in a row of its own, because the stored form of a member is frozen.
    #[serde(skip)]
    pub is_read_replica: bool,
}

impl Member {
    /// Counts on being there for a while: gets replicas and leaders.
    pub fn is_well(&self) -> bool {
        self.is_serving() && !self.is_read_replica
    }

    /// Returns whether clients may be sent to it. That includes read replicas.
    pub fn is_serving(&self) -> bool {
        self.state == MemberState::Active && self.health == Health::Alive
    }

    /// Returns whether it counts among the members that hold the voting copies, even if it is silent now.
    pub fn may_hold_copies(&self) -> bool {
        self.state == MemberState::Active && !self.gone && !self.is_read_replica
    }

    /// Moves to it are kept, though they may have to wait.
    pub fn may_be_target(&self) -> bool {
        self.may_hold_copies() && self.health != Health::Failed
    }

    /// Its replicas have to go elsewhere.
    pub fn is_departing(&self) -> bool {
        self.gone || self.state == MemberState::Draining
    }
}

/// A drain that was asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drain {
    /// Of this drain alone: a removal that was decided for an earlier one is refused.
    pub number: u64,
    /// Remove the member once nothing is left on it.
    pub then_remove: bool,
    /// What a cancellation puts back.
    pub before: MemberState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ReplicaRole {
    Learner,
    Voter,
    /// The committed membership excludes it; its member deletes it.
    Retiring,
    /// The copy of a read replica, which is a Raft learner for ever.
    Reader,
}

impl ReplicaRole {
    /// Returns whether the replica is one of the copies that placement decides about.
    pub fn is_placed(self) -> bool {
        match self {
            ReplicaRole::Learner | ReplicaRole::Voter => true,
            ReplicaRole::Retiring | ReplicaRole::Reader => false,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replica {
    pub member: MemberId,
    pub role: ReplicaRole,
}

/// Whether a partition's group has its first membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Founding {
    /// This replica gives it.
    By(ReplicaId),
    Founded,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Partition {
    pub id: PartitionId,
    pub replicas: BTreeMap<ReplicaId, Replica>,
    pub founding: Founding,
}

/// What a move is for: departures are planned without being asked, and dropped when the member stays after all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MoveReason {
    /// The member that goes has failed for good.
    Replace,
    /// The member that goes is drained.
    Drain,
    Balance,
}

/// How far a move is. Its end is the removal of its row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MoveStep {
    /// Nothing has happened yet; it may be dropped.
    Planned,
    /// The new replica exists: it learns, is promoted in one joint change with the old one's removal.
    Learning,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Move {
    pub id: u64,
    pub partition: PartitionId,
    pub from: Option<MemberId>,
    pub to: Option<MemberId>,
    /// The new replica, from the step Learning on.
    pub replica: Option<ReplicaId>,
    pub step: MoveStep,
    pub reason: MoveReason,
}

/// The newest rebalance job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rebalance {
    pub job: u64,
    pub started_at_ms: u64,
    pub moves_planned: u32,
    pub moves_finished: u32,
}

/// The next of everything that is given once. Each only grows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    pub next_member: MemberId,
    pub next_replica: ReplicaId,
    pub next_move: u64,
    pub next_job: u64,
    pub next_drain: u64,
    pub next_sequence: u64,
    pub next_incarnation: u64,
    pub next_timestamp: Timestamp,
    pub moves_finished: u64,
}

impl Default for Counters {
    fn default() -> Self {
        Counters {
            next_member: MemberId(1),
            next_replica: ReplicaId(1),
            next_move: 1,
            next_job: 1,
            next_drain: 1,
            next_sequence: 1,
            next_incarnation: 1,
            next_timestamp: Timestamp(1),
            moves_finished: 0,
        }
    }
}

/// The last observed leader of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leader {
    pub member: MemberId,
    pub term: u64,
}

/// Everything the meta group holds, but for the events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Catalogue {
    /// None before the founding.
    pub settings: Option<Settings>,
    pub members: BTreeMap<MemberId, Member>,
    pub partitions: BTreeMap<PartitionId, Partition>,
    pub moves: BTreeMap<u64, Move>,
    /// Invariant: only learners and voters that are placed.
    pub diverged: BTreeMap<ReplicaId, Diverged>,
    pub rebalance: Option<Rebalance>,
    pub counters: Counters,
    /// For events alone: requests go to the leaders that the groups themselves name.
    pub leaders: BTreeMap<GroupId, Leader>,
    /// Writers use no format of a higher one.
    pub level: u32,
    pub schema: StoredSchema,
    /// By the ids of their backups.
    pub holds: BTreeMap<String, Hold>,
    /// It stays when it is done: it says where the data came from.
    pub restore: Option<Restore>,
    pub access: Access,
    /// A member has a row here once it has announced its Bolt and HTTP addresses.
    pub addresses: BTreeMap<MemberId, AnnouncedAddresses>,
    pub scale: Option<Scale>,
    /// The regions that hold the data, in the order in which leaders prefer them. It is empty in most clusters.
    pub regions: Vec<String>,
    pub changes: ChangeSettings,
    /// This is set if the cluster takes or has taken the changes that followed its backup.
    pub replay: Option<Replay>,
    /// The version of the schema from which on clients may not write.
    pub read_only_since: Option<u64>,
    pub growth: Option<Growth>,
    /// This is only the stored choice. [`Catalogue::are_leaders_gathered`] tells whether it applies now.
    pub gathers_leaders: bool,
    /// All state files hold blocks, whose checksums cover every pair. Only then may records omit their content ids.
    pub has_blocks: bool,
    /// The format level at which the cluster was founded, or 0 if that was below 3. An upgrade does not change it.
    pub founding_level: u32,
    pub databases: Databases,
    pub projection_host: Option<ProjectionHost>,
    /// The machines on which the members run. Only `SetLocation` names them.
    pub hosts: placement::Hosts,
    /// This is derived from `growth` and `partitions`, and is not stored. Use [`Catalogue::layout`].
    pub grown_layout: Option<Layout>,
}

impl Catalogue {
    /// Reads the whole catalogue of one view.
    pub fn load(view: &dyn Read) -> Result<Self, StoreError> {
        rows::load(view)
    }

    /// Members that may hold replicas.
    pub fn candidates(&self) -> Vec<Candidate> {
        let active = self
            .members
            .values()
            .filter(|member| member.may_hold_copies() && !self.is_outside_regions(member));
        active.map(|member| self.candidate(member)).collect()
    }

    /// All members with their zones, also those that get nothing new.
    pub(super) fn zones(&self) -> Vec<Candidate> {
        self.members.values().map(|member| self.candidate(member)).collect()
    }

    fn candidate(&self, member: &Member) -> Candidate {
        Candidate {
            id: member.id,
            zone: self.failure_domain(member).to_owned(),
        }
    }

    /// Where the replicas are, or will be when the moves under way have ended.
    pub fn placement(&self) -> Placement {
        let mut placement: BTreeMap<PartitionId, BTreeSet<MemberId>> = BTreeMap::new();
        for partition in self.partitions.values() {
            let leaving = self.leaving(partition.id);
            let staying = partition
                .replicas
                .values()
                .filter(|replica| replica.role.is_placed() && !leaving.contains(&replica.member));
            placement.insert(partition.id, staying.map(|replica| replica.member).collect());
        }
        Placement(placement)
    }

    /// What a rebalance towards a placement would change beyond the moves under way.
    pub fn replacements(&self, wanted: &Placement) -> Vec<Replacement> {
        placement::rebalance(&self.zones(), &self.placement(), wanted)
    }

    /// No move is open, and placement would change nothing.
    #[cfg(test)]
    pub fn is_balanced(&self) -> bool {
        let wanted = self.placement_input().place();
        self.settings.is_some() && self.moves.is_empty() && self.replacements(&wanted.placement).is_empty()
    }

    /// The move of a partition that is beyond Planned.
    pub fn move_under_way(&self, partition: PartitionId) -> Option<&Move> {
        self.moves
            .values()
            .find(|other| other.partition == partition && other.step == MoveStep::Learning)
    }

    /// The replica of a partition on a member, unless it is retiring.
    pub fn replica_on(&self, partition: PartitionId, member: MemberId) -> Option<ReplicaId> {
        let replicas = &self.partitions.get(&partition)?.replicas;
        let here = |replica: &Replica| replica.member == member && replica.role != ReplicaRole::Retiring;
        replicas.iter().find(|(_, replica)| here(replica)).map(|(id, _)| *id)
    }

    pub fn member_of_disk(&self, disk_id: &str) -> Option<&Member> {
        self.members.values().find(|member| member.disk_id == disk_id)
    }

    /// The member that is where a failed one was, with another disk: the failed one's is lost, or somewhere else.
    pub fn successor_of(&self, failed: &Member) -> Option<&Member> {
        let is_in_its_place = |other: &&Member| {
            let is_there = matches!(other.state, MemberState::Joining | MemberState::Active);
            let is_alike = other.is_read_replica == failed.is_read_replica;
            is_there && is_alike && other.id > failed.id && other.peer_address == failed.peer_address
        };
        let has_failed = failed.health == Health::Failed && failed.state != MemberState::Removed;
        self.members.values().filter(|_| has_failed).find(is_in_its_place)
    }

    /// Its replicas have to go elsewhere.
    pub fn is_departing(&self, member: MemberId) -> bool {
        self.members.get(&member).is_some_and(Member::is_departing)
    }

    /// Learners and voters on a member; those that retire are no member's copy any more.
    pub fn replicas_on(&self, member: MemberId) -> usize {
        let partitions = self.partitions.keys();
        partitions
            .filter(|partition| self.replica_on(**partition, member).is_some())
            .count()
    }

    /// Replicas that a member has yet to delete.
    pub fn retiring_on(&self, member: MemberId) -> usize {
        let replicas = self.partitions.values().flat_map(|row| row.replicas.values());
        let retiring = |replica: &&Replica| replica.member == member && replica.role == ReplicaRole::Retiring;
        replicas.filter(retiring).count()
    }

    /// Nothing is left on a member but what a process that may be dead would have to delete.
    pub fn is_empty_of(&self, member: MemberId) -> bool {
        let lives = self
            .members
            .get(&member)
            .is_some_and(|row| row.health != Health::Failed);
        self.replicas_on(member) == 0 && (!lives || self.retiring_on(member) == 0)
    }

    fn leaving(&self, partition: PartitionId) -> BTreeSet<MemberId> {
        let under_way = self.move_under_way(partition);
        under_way.and_then(|open| open.from).into_iter().collect()
    }
}
