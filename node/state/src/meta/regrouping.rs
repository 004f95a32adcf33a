//! The splits and merges that are under way. A *regrouping* is either of them.
//!
//! Its children become partitions of the catalogue only when all are open. Until then, only their members and the leaders of the
//! parents know of them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::{Catalogue, Founding, Partition, Replica, ReplicaRole};
use super::growth::Growth;
use crate::ids::{GroupId, MemberId, PartitionId};

/// A split has at most so many children, and a merge so many parents.
pub const MAX_RELATIVES: u32 = 16;

/// One attempt to replace partitions by others with the same slots. A split has one parent, and a merge has one child.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Regrouping {
    /// These are in the order of their slots. The log of the first one decides whether the attempt succeeds.
    pub parents: Vec<PartitionId>,
    /// These are in the order of their slots. Their replicas are on the members of the first parent's voters.
    pub children: Vec<Partition>,
    /// The first parent's leader should cancel the attempt, unless that parent has ended already.
    pub is_cancelled: bool,
}

impl Regrouping {
    /// Returns the id that names this attempt. It is larger in each later attempt of a parent.
    pub fn attempt(&self) -> PartitionId {
        self.children[0].id
    }

    pub fn is_merge(&self) -> bool {
        self.parents.len() > 1
    }
}

impl Partition {
    pub fn voting_members(&self) -> impl Iterator<Item = MemberId> {
        let replicas = self.replicas.values();
        let voters = replicas.filter(|replica| replica.role == ReplicaRole::Voter);
        voters.map(|replica| replica.member)
    }
}

impl Catalogue {
    pub fn regroupings(&self) -> impl Iterator<Item = &Regrouping> {
        self.growth.iter().flat_map(|growth| growth.regroupings.values())
    }

    /// Returns whether a partition is being split or merged.
    pub fn is_regrouping(&self, partition: PartitionId) -> bool {
        self.regroupings().any(|one| one.parents.contains(&partition))
    }

    /// Returns the partitions that serve, and the children that do not serve yet.
    pub fn partitions_with_children(&self) -> impl Iterator<Item = &Partition> {
        let children = self.regroupings().flat_map(|one| &one.children);
        self.partitions.values().chain(children)
    }

    /// Finds a partition that serves, or a child that does not serve yet.
    pub fn partition_or_child(&self, id: PartitionId) -> Option<&Partition> {
        let children = || self.regroupings().flat_map(|one| &one.children);
        self.partitions
            .get(&id)
            .or_else(|| children().find(|child| child.id == id))
    }

    /// Creates the children. A merge runs alone, so that a commit has to ask only one partition about its pauses.
    pub(super) fn begin_regrouping(
        &mut self,
        growth: &mut Growth,
        first_parent: PartitionId,
        generation: u32,
        leader: MemberId,
    ) -> Result<(), Refusal> {
        let members = Vec::from_iter(self.partition_mut(first_parent)?.voting_members());
        let layout = self.layout();
        let present = layout.generation_count(first_parent);
        let is_merge = generation < present;
        let verb = if is_merge { "merged" } else { "split" };
        let refusal = format!("partition {first_parent} cannot be {verb} now");
        let way_to_target = present.min(growth.target)..=present.max(growth.target);
        let is_due = generation != present && way_to_target.contains(&generation);
        if !is_due || !layout.generations().any(|count| count == generation) {
            return Err(refusal);
        }
        growth.id_series += u32::from(is_merge);
        let ids = layout.relatives(first_parent, generation, growth.id_series);
        let ids = ids.ok_or("the ids of partitions are used up")?;
        let parents = Vec::from_iter(layout.overlapping(ids[0]));
        let is_free = |parent: &PartitionId| self.move_under_way(*parent).is_none() && !self.is_regrouping(*parent);
        let is_alone = self.regroupings().all(|other| !is_merge && !other.is_merge());
        let is_bounded = parents.len().max(ids.len()) <= MAX_RELATIVES as usize;
        let may_begin = is_alone && is_bounded && parents.iter().all(is_free) && self.open_restore().is_none();
        if !may_begin || parents[0] != first_parent || !members.contains(&leader) {
            return Err(refusal);
        }
        let regrouping = Regrouping {
            parents,
            children: ids.into_iter().map(|id| self.new_child(id, &members, leader)).collect(),
            is_cancelled: false,
        };
        growth.regroupings.insert(first_parent, regrouping);
        Ok(())
    }

    fn new_child(&mut self, id: PartitionId, members: &[MemberId], leader: MemberId) -> Partition {
        let mut child = Partition {
            id,
            replicas: BTreeMap::new(),
            founding: Founding::Founded,
        };
        for member in members.iter().copied() {
            let replica = self.take_replica_id();
            let role = ReplicaRole::Voter;
            child.replicas.insert(replica, Replica { member, role });
            if member == leader {
                child.founding = Founding::By(replica);
            }
        }
        child
    }

    /// Members delete the replicas that the catalogue no longer names.
    pub(super) fn replace_by_children(&mut self, regrouping: Regrouping) {
        let generation = self.layout().generation_count(regrouping.attempt());
        let read_replicas = Vec::from_iter(self.read_replicas().map(|member| member.id));
        for mut child in regrouping.children {
            child.founding = Founding::Founded;
            for member in read_replicas.iter().copied() {
                let role = ReplicaRole::Reader;
                child.replicas.insert(self.take_replica_id(), Replica { member, role });
            }
            self.partitions.insert(child.id, child);
        }
        for parent in regrouping.parents {
            self.partitions.remove(&parent);
            self.leaders.remove(&GroupId::Partition(parent));
            self.moves.retain(|_, row| row.partition != parent);
        }
        self.forget_diverged();
        if self.are_all_of_generation(generation)
            && let Some(settings) = &mut self.settings
        {
            settings.partition_count = generation;
        }
    }
}
