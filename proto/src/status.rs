//! Views of the cluster's status.

use crate::v1::{GetStatusResponse, MemberStatus};

impl GetStatusResponse {
    /// Lists the voting members, and then the read replicas.
    pub fn all_members(&self) -> impl Iterator<Item = &MemberStatus> {
        let read_replicas = self.read_replicas.iter().flat_map(|replica| &replica.member);
        self.members.iter().chain(read_replicas)
    }

    /// Returns whether a member is or was a read replica.
    pub fn is_read_replica(&self, member_id: u64) -> bool {
        let mut read_replicas = self.read_replicas.iter().flat_map(|replica| &replica.member);
        read_replicas.any(|member| member.id == member_id)
    }
}
