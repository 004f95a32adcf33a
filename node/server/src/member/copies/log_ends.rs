//! What a member tells one with an older disk about its groups, and what that member concludes from the answers of all others.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::v1::{GetLogEndsResponse, LogEnd};
use kotoba_raft::{Group, PersistedVote};
use kotoba_state::ids::{GroupId, MemberId, ReplicaId};
use kotoba_state::meta::{Founding, MemberState};
use tokio::time::timeout;

use crate::member::runtime::MemberRuntime;

/// This is below the time for which the caller waits.
const CONFIRMED_WITHIN: Duration = Duration::from_millis(750);

pub async fn answer(running: &MemberRuntime, caller: MemberId) -> GetLogEndsResponse {
    let groups = running.groups.list();
    let replicas = join_all(groups.iter().map(|group| log_end(group, caller))).await;
    let catalogue = running.catalogue.get();
    let members = catalogue.members.values();
    let (removed, current): (Vec<_>, Vec<_>) = members.partition(|member| member.state == MemberState::Removed);
    let of_caller = catalogue.partitions.values().filter(|partition| {
        partition.founding == Founding::Founded && catalogue.replica_on(partition.id, caller).is_some()
    });
    GetLogEndsResponse {
        replicas: replicas.into_iter().flatten().collect(),
        addresses: current
            .iter()
            .map(|member| (member.id.0, member.peer_address.clone()))
            .collect(),
        groups_of_caller: of_caller
            .map(|partition| GroupId::Partition(partition.id).number())
            .collect(),
        caller_is_removed: removed.iter().any(|member| member.id == caller),
        start_of_caller: running.groups.log_positions().of(caller).map_or(0, |seen| seen.start),
        abstains: false,
    }
}

async fn log_end(group: &Group, caller: MemberId) -> Option<LogEnd> {
    let vote = group.persisted_vote()?;
    let is_confirmed =
        group.leadership().leading && matches!(timeout(CONFIRMED_WITHIN, group.read_barrier()).await, Ok(Ok(())));
    let seen = group.observe();
    let voters = seen.voters.iter().flatten();
    Some(LogEnd {
        group: seen.group.number(),
        replica_id: seen.replica.0,
        term: vote.term,
        voted_for: vote.leader.0,
        leads: is_confirmed && vote.leader == seen.replica && group.persisted_vote() == Some(vote),
        last_log_index: seen.last_log_index,
        voters: voters
            .filter_map(|voter| Some((voter.0, seen.members.get(voter)?.0)))
            .collect(),
        includes_caller: seen.members.values().any(|member| *member == caller),
    })
}

/// The answers of the other members in one round.
#[derive(Default)]
pub(super) struct Answers(pub BTreeMap<MemberId, GetLogEndsResponse>);

/// Why a repair cannot begin yet.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    NoLeader(GroupId),
    /// This member has a voter in one of the groups, and does not answer or follows another leader.
    Voter(MemberId),
}

impl Answers {
    /// Returns the newest confirmed leader of each group.
    pub fn leaders(&self) -> BTreeMap<GroupId, &LogEnd> {
        let mut leaders = Vec::from_iter(
            self.0
                .values()
                .flat_map(|answer| &answer.replicas)
                .filter(|end| end.leads),
        );
        leaders.sort_by_key(|end| (end.term, end.voted_for));
        let by_group = leaders.into_iter();
        by_group
            .filter_map(|end| Some((GroupId::from_number(end.group)?, end)))
            .collect()
    }

    /// Returns the answer with the current catalogue.
    pub fn of_meta_leader(&self) -> Option<&GetLogEndsResponse> {
        let leader = *self.leaders().get(&GroupId::Meta)?;
        self.0.values().find(|answer| answer.replicas.contains(leader))
    }

    /// Returns the groups in which the caller has a replica, or none if the meta leader has not answered.
    pub fn groups_of_caller(&self) -> Option<BTreeSet<GroupId>> {
        let numbers = self.of_meta_leader()?.groups_of_caller.iter();
        let placed = numbers.filter_map(|number| GroupId::from_number(*number));
        let joined = self.leaders().into_iter().filter(|(_, leader)| leader.includes_caller);
        Some(placed.chain(joined.map(|(group, _)| group)).collect())
    }

    /// Returns the leaders that `me` may follow.
    ///
    /// A candidate saves its own vote before it asks for others. If all other voters of a group have the leader's vote, then no
    /// vote that `me` has forgotten was for a later leader. A minority that has older disks too can have elected no leader by itself.
    pub fn leaders_to_follow(&self, me: MemberId) -> Result<BTreeMap<GroupId, PersistedVote>, Obstacle> {
        let leaders = self.leaders();
        for group in self.groups_of_caller().ok_or(Obstacle::NoLeader(GroupId::Meta))? {
            let leader = leaders.get(&group).ok_or(Obstacle::NoLeader(group))?;
            if !leader.voters.values().any(|member| *member == me.0) {
                continue;
            }
            let abstains =
                |member: u64| member == me.0 || self.0.get(&MemberId(member)).is_some_and(|answer| answer.abstains);
            let others = leader.voters.iter().filter(|(_, member)| !abstains(**member));
            if others.clone().count() <= leader.voters.len() / 2 {
                return Err(Obstacle::NoLeader(group));
            }
            let disagreeing = others.filter(|(replica, member)| !self.follows(MemberId(**member), **replica, leader));
            if let Some(member) = disagreeing.map(|(_, member)| MemberId(*member)).min() {
                return Err(Obstacle::Voter(member));
            }
        }
        let vote_of = |leader: &LogEnd| PersistedVote {
            replica: ReplicaId(leader.replica_id),
            term: leader.term,
            leader: ReplicaId(leader.voted_for),
        };
        Ok(leaders
            .into_iter()
            .map(|(group, leader)| (group, vote_of(leader)))
            .collect())
    }

    fn follows(&self, member: MemberId, replica: u64, leader: &LogEnd) -> bool {
        let mut replicas = self.0.get(&member).into_iter().flat_map(|answer| &answer.replicas);
        replicas.any(|end| {
            end.group == leader.group
                && end.replica_id == replica
                && (end.term, end.voted_for) <= (leader.term, leader.voted_for)
        })
    }
}

#[cfg(test)]
mod tests {
    use kotoba_state::ids::PartitionId;

    use super::*;

    const ME: MemberId = MemberId(5);

    /// Five members vote in the meta group. Each given member has its term, and has voted for member 1.
    fn answers(terms: &[(u64, u64)]) -> Answers {
        let answer = |&(member, term): &(u64, u64)| {
            let end = LogEnd {
                group: GroupId::Meta.number(),
                replica_id: member,
                term,
                voted_for: 1,
                leads: member == 1,
                last_log_index: 9,
                voters: (1..=5).map(|voter| (voter, voter)).collect(),
                includes_caller: true,
            };
            let answer = GetLogEndsResponse {
                replicas: vec![end],
                ..GetLogEndsResponse::default()
            };
            (MemberId(member), answer)
        };
        Answers(terms.iter().map(answer).collect())
    }

    #[test]
    fn a_leader_is_followed_only_if_no_other_voter_can_have_a_later_vote() {
        let term = |terms: &[(u64, u64)]| Ok(answers(terms).leaders_to_follow(ME)?[&GroupId::Meta].term);
        assert_eq!(term(&[(1, 7), (2, 7), (3, 7), (4, 6)]), Ok(7));
        assert_eq!(
            term(&[(1, 7), (2, 7), (3, 7), (4, 8)]),
            Err(Obstacle::Voter(MemberId(4)))
        );
        assert_eq!(term(&[(1, 7), (2, 7), (4, 7)]), Err(Obstacle::Voter(MemberId(3))));
        assert_eq!(term(&[(2, 7), (3, 7), (4, 7)]), Err(Obstacle::NoLeader(GroupId::Meta)));
    }

    #[test]
    fn two_of_five_voters_are_repaired_together_and_three_are_not() {
        let abstaining = GetLogEndsResponse {
            abstains: true,
            ..GetLogEndsResponse::default()
        };
        let mut answers = answers(&[(1, 7), (2, 7), (3, 7)]);
        answers.0.insert(MemberId(4), abstaining.clone());
        assert!(answers.leaders_to_follow(ME).is_ok());
        answers.0.insert(MemberId(3), abstaining);
        assert_eq!(answers.leaders_to_follow(ME), Err(Obstacle::NoLeader(GroupId::Meta)));
    }

    #[test]
    fn a_partition_without_another_copy_cannot_be_repaired() {
        let mut answers = answers(&[(1, 7), (2, 7), (3, 7), (4, 7)]);
        let only_here = GroupId::Partition(PartitionId(3));
        answers.0.get_mut(&MemberId(1)).unwrap().groups_of_caller = vec![only_here.number()];
        assert_eq!(answers.leaders_to_follow(ME), Err(Obstacle::NoLeader(only_here)));
    }
}
