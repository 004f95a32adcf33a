//! One look at all members: what each knows first-hand of its replicas.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::v1::{ObserveReplicasRequest, ObserveReplicasResponse, ObservedReplica};
use kotoba_raft::{Group, GroupObservation, ReplicaProgress};
use kotoba_state::ids::{GroupId, MemberId, PartitionId, ReplicaId};
use kotoba_state::kv::NotedDigest;
use kotoba_state::meta::driver::{
    Backlog, DiskUse, Disks, IN_SYNC_WITHIN_MS, LeaderView, Levels, NotedDigests, Observed,
};
use kotoba_state::meta::{Catalogue, Health, Member, MemberState};

use crate::peers::clients::PeerClients;

/// A member that has not answered by then is left out of this pass.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// A member is late if it answers this much later than a majority. A write needs about a dozen round trips.
const LATE_BY: Duration = Duration::from_millis(400);

/// What was seen in one pass.
#[derive(Clone, Debug)]
pub struct Observation {
    /// The answers, by member; those that are silent are missing.
    pub members: BTreeMap<MemberId, ObserveReplicasResponse>,
    /// The members that answered much later than a majority, or not at all.
    late_members: BTreeSet<MemberId>,
    /// What each partition's leader says of its group.
    pub partitions: Observed,
    /// What this member, the leader of the meta group, says of that.
    pub meta: GroupObservation,
    /// When the members were asked.
    pub began: std::time::Instant,
}

impl Observation {
    /// What the replicas of each partition noted last of their states.
    pub fn noted_digests(&self) -> NotedDigests {
        let mut digests = NotedDigests::new();
        for replica in self.members.values().flat_map(|answer| &answer.replicas) {
            let partition = match GroupId::from_number(replica.group) {
                Some(GroupId::Partition(partition)) => partition,
                Some(GroupId::Meta) | None => continue,
            };
            let Some(noted) = &replica.noted_digest else { continue };
            let Ok(digest) = noted.digest[..].try_into() else {
                continue;
            };
            let noted = NotedDigest {
                index: noted.index,
                digest,
            };
            let replicas = digests.entry(partition).or_default();
            replicas.insert(ReplicaId(replica.replica_id), noted);
        }
        digests
    }

    /// The time of day in the cluster: the median of all clocks, the lower one of two. One clock that is hours off, or jumps,
    /// neither ages what is recorded nor keeps it young.
    pub fn now_ms(&self) -> u64 {
        median(self.members.values().map(|answer| answer.now_ms))
    }

    /// Returns what was seen of the partitions of a newer catalogue. The children of a split were seen before they served.
    pub fn of_partitions_in(&self, catalogue: &Catalogue) -> Cow<'_, Observation> {
        if self.partitions.keys().eq(catalogue.partitions.keys()) {
            return Cow::Borrowed(self);
        }
        let views = catalogue
            .partitions
            .keys()
            .map(|id| (*id, leader_view(*id, &self.members)));
        Cow::Owned(Observation {
            partitions: views.collect(),
            ..self.clone()
        })
    }

    /// Returns false if a split has begun and ended since the members were asked, so that its halves would seem to have no leader.
    pub fn covers(&self, catalogue: &Catalogue) -> bool {
        let is_seen = |id: &PartitionId| self.partitions.contains_key(id) || leader_view(*id, &self.members).is_some();
        catalogue.partitions.keys().all(is_seen)
    }

    /// Also answers for a child that does not serve yet.
    pub fn has_leader(&self, partition: PartitionId) -> bool {
        leader_view(partition, &self.members).is_some()
    }

    pub fn disks(&self) -> Disks {
        let disk = |answer: &ObserveReplicasResponse| DiskUse {
            data_bytes: answer.data_bytes,
            available_bytes: answer.disk_available_bytes,
            is_full: answer.disk_full,
        };
        self.members
            .iter()
            .map(|(member, answer)| (*member, disk(answer)))
            .collect()
    }

    pub fn levels(&self) -> BTreeMap<MemberId, Levels> {
        let levels = |answer: &ObserveReplicasResponse| Levels {
            readable: answer.readable_level,
            fence: answer.fence,
            window_left_ms: answer.window_left_ms,
        };
        self.members
            .iter()
            .map(|(member, answer)| (*member, levels(answer)))
            .collect()
    }

    /// Returns the members that are silent, or that have state files without blocks.
    pub fn unconverted_members(&self, catalogue: &Catalogue) -> Vec<MemberId> {
        let is_unconverted = |member: &MemberId| {
            let answer = self.members.get(member);
            answer.is_none_or(|answer| answer.unconverted_files > 0)
        };
        catalogue.current_members().filter(is_unconverted).collect()
    }

    /// Members whose disks are full, as they said. Read replicas are left out, because their disks must not end a backup.
    pub fn full_members(&self, catalogue: &Catalogue) -> BTreeSet<MemberId> {
        let full = self.members.iter().filter(|(_, answer)| answer.disk_full);
        full.map(|(member, _)| *member)
            .filter(|member| !catalogue.is_read_replica(*member))
            .collect()
    }

    /// The meta group in the form that the rules take.
    pub fn meta_view(&self) -> LeaderView {
        let meta = &self.meta;
        let matched = |progress: &ReplicaProgress| progress.matched_index;
        let backlog = |progress: &ReplicaProgress| Backlog {
            lag_bytes: progress.lag_bytes,
            unapplied_bytes: 0,
        };
        let mut view = LeaderView {
            member: meta.members.get(&meta.replica).copied().unwrap_or_default(),
            replica: meta.replica,
            term: meta.term,
            led_ms: meta.leading_ms.unwrap_or(0),
            voters: meta.voters.iter().flatten().copied().collect(),
            learners: meta.learners.clone(),
            joint: meta.voters.len() > 1 || !meta.membership_committed,
            last_log_index: meta.last_log_index,
            membership_log_id: meta.membership_log_id.clone(),
            matched: meta
                .progress
                .iter()
                .filter_map(|(id, progress)| Some((*id, matched(progress)?)))
                .collect(),
            silent_ms: meta
                .progress
                .iter()
                .filter_map(|(id, progress)| Some((*id, progress.silent_ms?)))
                .collect(),
            backlogs: meta
                .progress
                .iter()
                .map(|(id, progress)| (*id, backlog(progress)))
                .collect(),
        };
        for (replica, member) in &meta.members {
            let is_stuck = meta
                .progress
                .get(replica)
                .is_some_and(|progress| progress.stuck_ms > IN_SYNC_WITHIN_MS);
            if is_stuck || is_unfit(&self.members, *member) {
                view.count_as_silent(*replica);
            }
        }
        view
    }
}

/// 0 is no time but the silence of an older version.
fn median(clocks: impl Iterator<Item = u64>) -> u64 {
    let mut clocks: Vec<u64> = clocks.filter(|now_ms| *now_ms > 0).collect();
    clocks.sort_unstable();
    clocks.get(clocks.len().saturating_sub(1) / 2).copied().unwrap_or(0)
}

/// Returns whether a member has answered that it could not take over a group.
fn is_unfit(members: &BTreeMap<MemberId, ObserveReplicasResponse>, member: MemberId) -> bool {
    members.get(&member).is_some_and(|answer| answer.unfit_ms.is_some())
}

/// What the meta leader tells the members when it asks them.
pub struct News<'a> {
    pub full_members: BTreeSet<MemberId>,
    pub has_working_disk: bool,
    /// The observation of the pass before.
    pub before: Option<&'a Observation>,
}

/// Asks all members at once, and tells them what was learnt the last time.
pub async fn observe(catalogue: &Catalogue, meta: &Group, peers: &PeerClients, news: &News<'_>) -> Observation {
    let began = std::time::Instant::now();
    let current = catalogue
        .members
        .values()
        .filter(|member| member.state != MemberState::Removed);
    let request_to = |member: &Member| ObserveReplicasRequest {
        envelope: peers.envelope(member.id),
        full_member_ids: news.full_members.iter().map(|member| member.0).collect(),
        sender_has_working_disk: news.has_working_disk,
        receiver_counts_as_silent: news.before.is_some_and(|before| {
            let is_silent = member.health != Health::Alive && !before.members.contains_key(&member.id);
            is_silent || before.late_members.contains(&member.id)
        }),
    };
    let asked = current.map(async |member| {
        let answer = ask(peers, member.id, request_to(member)).await;
        let time = answer.as_ref().map_or(ANSWER_WITHIN, |_| began.elapsed());
        (answer, (member, time))
    });
    let (answers, times): (Vec<_>, Vec<_>) = join_all(asked).await.into_iter().unzip();
    let members: BTreeMap<_, _> = answers.into_iter().flatten().collect();
    // A read replica may be far away on purpose, and no write goes through it.
    let times = times.into_iter().filter(|(member, _)| !member.is_read_replica);
    let late_members = late_members(&times.map(|(member, time)| (member.id, time)).collect());
    let partitions = catalogue
        .partitions
        .keys()
        .map(|id| (*id, leader_view(*id, &members)))
        .collect();
    Observation {
        members,
        late_members,
        partitions,
        meta: meta.observe(),
        began,
    }
}

/// Compares the members with each other, so that none is blamed if the leader itself or the whole network is slow.
fn late_members(answer_times: &BTreeMap<MemberId, Duration>) -> BTreeSet<MemberId> {
    let mut sorted = Vec::from_iter(answer_times.values().copied());
    sorted.sort_unstable();
    let of_majority = sorted.get(sorted.len() / 2).copied().unwrap_or_default();
    let late = answer_times.iter().filter(|(_, time)| **time >= of_majority + LATE_BY);
    late.map(|(member, _)| *member).collect()
}

async fn ask(
    peers: &PeerClients,
    member: MemberId,
    request: ObserveReplicasRequest,
) -> Option<(MemberId, ObserveReplicasResponse)> {
    let mut client = peers.client(member).ok()?;
    let answer = tokio::time::timeout(ANSWER_WITHIN, client.observe_replicas(request)).await;
    Some((member, answer.ok()?.ok()?.into_inner()))
}

/// The view of the replica that leads in the highest term; a deposed leader may still believe in a lower one.
fn leader_view(partition: PartitionId, members: &BTreeMap<MemberId, ObserveReplicasResponse>) -> Option<LeaderView> {
    let group = GroupId::Partition(partition).number();
    let replicas: Vec<(MemberId, &ObservedReplica)> = members
        .iter()
        .flat_map(|(member, answer)| answer.replicas.iter().map(move |replica| (*member, replica)))
        .filter(|(_, replica)| replica.group == group)
        .collect();
    let unapplied_bytes = replicas
        .iter()
        .map(|(_, replica)| (replica.replica_id, replica.unapplied_bytes))
        .collect();
    let (member, leader) = replicas
        .iter()
        .filter(|(_, replica)| replica.leader_replica_id == replica.replica_id)
        .max_by_key(|(_, replica)| replica.term)?;
    let mut view = view_of(*member, leader, &unapplied_bytes);
    for progress in leader
        .progress
        .iter()
        .filter(|progress| progress.stuck_ms > IN_SYNC_WITHIN_MS)
    {
        view.count_as_silent(ReplicaId(progress.replica_id));
    }
    for (_, replica) in replicas.iter().filter(|(member, _)| is_unfit(members, *member)) {
        view.count_as_silent(ReplicaId(replica.replica_id));
    }
    Some(view)
}

fn view_of(member: MemberId, replica: &ObservedReplica, unapplied_bytes: &BTreeMap<u64, u64>) -> LeaderView {
    let backlogs = replica.progress.iter().map(|progress| {
        let backlog = Backlog {
            lag_bytes: progress.lag_bytes,
            unapplied_bytes: unapplied_bytes.get(&progress.replica_id).copied().unwrap_or(0),
        };
        (ReplicaId(progress.replica_id), backlog)
    });
    let ids = |ids: &[u64]| ids.iter().map(|id| ReplicaId(*id)).collect();
    LeaderView {
        member,
        replica: ReplicaId(replica.replica_id),
        term: replica.term,
        led_ms: replica.leading_ms.unwrap_or(0),
        voters: ids(&replica.voters),
        learners: ids(&replica.learners),
        joint: replica.joint,
        last_log_index: replica.last_log_index,
        membership_log_id: replica.membership_log_id.clone(),
        matched: replica
            .progress
            .iter()
            .filter_map(|progress| Some((ReplicaId(progress.replica_id), progress.matched_index?)))
            .collect(),
        silent_ms: replica
            .progress
            .iter()
            .filter_map(|progress| Some((ReplicaId(progress.replica_id), progress.silent_ms?)))
            .collect(),
        backlogs: backlogs.collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_clock_that_is_off_does_not_count() {
        let of = |clocks: &[u64]| median(clocks.iter().copied());
        assert_eq!(of(&[100, 101, 9_999_999]), 101);
        assert_eq!(of(&[100, 101, 1]), 100);
        assert_eq!(of(&[100, 9_999_999]), 100);
        assert_eq!(of(&[0, 0, 100]), 100);
        assert_eq!(of(&[]), 0);
    }

    #[test]
    fn a_member_is_late_only_beside_a_majority_that_is_not() {
        let late = |times_ms: &[u64]| {
            let times = times_ms.iter().map(|time| Duration::from_millis(*time));
            let late = late_members(&(1..).map(MemberId).zip(times).collect());
            Vec::from_iter(late.iter().map(|member| member.0))
        };
        assert_eq!(late(&[0, 2, 700]), [3]);
        assert_eq!(late(&[0, 1000, 2, 700, 1]), [2, 4]);
        assert!(late(&[0, 100, 300]).is_empty());
        assert!(late(&[0, 700, 900]).is_empty());
        assert!(late(&[0, 900]).is_empty());
    }
}
