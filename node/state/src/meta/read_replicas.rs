//! Read replicas: members that hold a copy of every partition and never vote. They exist from format level 2.
//!
//! Their copies have the role `Reader`. Such a copy belongs to no move, and counts towards no replication factor.

use super::apply::Refusal;
use super::catalogue::{Catalogue, Member, MemberState, Replica, ReplicaRole};
use super::command::Answer;
use crate::ids::MemberId;

/// Every leader sends its whole log to each read replica.
const MAX_READ_REPLICAS: usize = 16;

impl Catalogue {
    /// Returns the read replicas that are not removed.
    pub fn read_replicas(&self) -> impl Iterator<Item = &Member> {
        self.members
            .values()
            .filter(|member| member.is_read_replica && member.state != MemberState::Removed)
    }

    pub fn is_read_replica(&self, id: MemberId) -> bool {
        self.members.get(&id).is_some_and(|member| member.is_read_replica)
    }

    /// Gives a member that has just joined an empty copy of every partition. The driver fills them a few at a time.
    pub(super) fn make_read_replica(&mut self, member: MemberId) -> Result<(), Refusal> {
        if self.read_replicas().count() >= MAX_READ_REPLICAS {
            return Err(format!(
                "a cluster has at most {MAX_READ_REPLICAS} read replicas: remove one first, with `kotoba member remove`"
            ));
        }
        self.member_mut(member)?.is_read_replica = true;
        for partition in Vec::from_iter(self.partitions.keys().copied()) {
            let id = self.take_replica_id();
            let role = ReplicaRole::Reader;
            self.partition_mut(partition)?
                .replicas
                .insert(id, Replica { member, role });
        }
        Ok(())
    }

    /// Removes a read replica at once. The driver then drops its learners from the groups.
    pub(super) fn remove_read_replica(&mut self, id: MemberId) -> Result<Answer, Refusal> {
        self.member_mut(id)?.state = MemberState::Removed;
        for partition in self.partitions.values_mut() {
            partition.replicas.retain(|_, replica| replica.member != id);
        }
        self.forget_diverged();
        Ok(Answer::Done)
    }
}
