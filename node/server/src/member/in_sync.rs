//! Whether the replicas of this member are in sync, so that the cluster can spare another member.
//!
//! Kubernetes asks this in the readiness probe. Its disruption budget then allows no eviction while a member catches up, even if
//! the operator is down.

use std::sync::Arc;
use std::time::Duration;

use kotoba_proto::v1::{GetStatusResponse, PartitionStatus, ReplicaRole};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::runtime::MemberRuntime;
use super::status;

/// The probe needs no login, so its callers must not be able to keep the meta leader busy.
const ASK_EVERY: Duration = Duration::from_millis(500);
/// This is below the timeout of the probe.
const ANSWER_WITHIN: Duration = Duration::from_millis(1_500);

#[derive(Default)]
pub struct SyncCheck(Mutex<Known>);

#[derive(Default)]
struct Known {
    asked_at: Option<Instant>,
    /// The number of replicas that lag. It is none until the meta leader has answered.
    lagging: Option<usize>,
}

impl SyncCheck {
    /// Without a meta leader the last answer stays. Otherwise a lost majority would take every member out of service.
    pub async fn check(&self, running: &Arc<MemberRuntime>) -> Result<(), String> {
        let mut known = self.0.lock().await;
        if known.asked_at.is_none_or(|asked_at| asked_at.elapsed() >= ASK_EVERY) {
            if let Ok(status) = timeout(ANSWER_WITHIN, status::gather(running)).await
                && status.linearizable
            {
                known.lagging = Some(replicas_to_wait_for(&status, known.lagging == Some(0)));
            }
            known.asked_at = Some(Instant::now());
        }
        match known.lagging {
            Some(0) => Ok(()),
            Some(count) => Err(format!("{count} replicas of this member are catching up")),
            None => Err("the meta leader has not confirmed that the replicas of this member are in sync".to_owned()),
        }
    }
}

fn replicas_to_wait_for(status: &GetStatusResponse, was_in_sync: bool) -> usize {
    let lagging_on = |member_id: u64| {
        let partitions = status.partitions.iter();
        partitions
            .filter(|partition| lags(partition, member_id, was_in_sync))
            .count()
    };
    // If every member lags somewhere, clients still need one. The others then keep the budget closed.
    let mut holders = status.members.iter().filter(|member| member.replicas > 0);
    if status.member_id == status.leader_member_id && holders.all(|member| lagging_on(member.id) > 0) {
        return 0;
    }
    lagging_on(status.member_id)
}

fn lags(partition: &PartitionStatus, member_id: u64, was_in_sync: bool) -> bool {
    // Only a leader knows the lag. An election says nothing against a member that was in sync.
    let is_unknown = partition.leader_member_id == 0 && !was_in_sync;
    partition.replicas.iter().any(|replica| {
        let votes_here = replica.member_id == member_id && replica.role() == ReplicaRole::Voter;
        votes_here && (replica.out_of_sync || replica.rebuilding || is_unknown)
    })
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::{MemberStatus, ReplicaStatus};

    use super::*;

    /// Each partition is given as its leader and the member that lags in it. Member 1 leads the meta group.
    fn waiting(partitions: &[(u64, u64)], was_in_sync: bool) -> [usize; 3] {
        let partition = |&(leader_member_id, lagging): &(u64, u64)| PartitionStatus {
            leader_member_id,
            replicas: Vec::from_iter((1..=3).map(|member_id| ReplicaStatus {
                member_id,
                role: ReplicaRole::Voter.into(),
                out_of_sync: member_id == lagging,
                ..ReplicaStatus::default()
            })),
            ..PartitionStatus::default()
        };
        let member = |id| MemberStatus {
            id,
            replicas: 1,
            ..MemberStatus::default()
        };
        [1, 2, 3].map(|member_id| {
            let status = GetStatusResponse {
                member_id,
                leader_member_id: 1,
                members: (1..=3).map(member).collect(),
                partitions: partitions.iter().map(partition).collect(),
                ..GetStatusResponse::default()
            };
            replicas_to_wait_for(&status, was_in_sync)
        })
    }

    #[test]
    fn a_member_waits_for_its_own_replicas_unless_it_is_the_last_one_for_clients() {
        assert_eq!(waiting(&[(2, 1), (3, 1)], true), [2, 0, 0]);
        assert_eq!(waiting(&[(2, 1), (3, 2), (1, 3)], true), [0, 1, 1]);
    }

    #[test]
    fn an_election_delays_only_a_member_that_was_not_in_sync() {
        assert_eq!(waiting(&[(0, 0)], true), [0, 0, 0]);
        assert_eq!(waiting(&[(0, 0)], false), [0, 1, 1]);
    }
}
