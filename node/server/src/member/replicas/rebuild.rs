//! A replica whose state has diverged: found out here or by the meta leader, stopped, rebuilt, and served again.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use kotoba_cluster::catalogue::client::MetaClient;
use kotoba_state::ids::{GroupId, MemberId, ReplicaId};
use kotoba_state::kv::PartitionMachine;
use kotoba_state::meta::{Answer, Command, Diverged, Evidence, Health, Member, Partition, ReplicaRole};
use tokio::time::Instant;
use tracing::{error, info, warn};

use super::{REPORT_TIMEOUT, ReplicaReconciler};

/// Tells the meta group that a replica here is not to be trusted; whether it may be stopped is decided there.
pub async fn report_diverged(meta: &MetaClient, partition: &Partition, replica: ReplicaId) {
    let report = Command::ReportDiverged {
        partition: partition.id,
        replica,
        evidence: Evidence::Scrub,
        now_ms: meta.now_ms(),
    };
    match meta.propose(&report, REPORT_TIMEOUT).await {
        Ok(Answer::Refused(reason)) => error!(reason, "a damaged replica is not known to the catalogue"),
        Ok(_) => error!(%replica, partition = %partition.id, "the replica is damaged"),
        Err(error) => warn!(%replica, %error, "a damaged replica could not be reported; the next look finds it again"),
    }
}

/// How long a replica that cannot be rebuilt goes on before that is tried again: each time all of a state is copied.
const POSTPONED_FOR: Duration = Duration::from_secs(60);

/// What came of fetching a state.
enum Fetched {
    Whole,
    NotYet,
    /// The leader's is damaged, too.
    Damaged,
}

impl ReplicaReconciler {
    /// Replaces the state of a replica by that of its group's leader; says whether that is done.
    pub(super) async fn rebuild(&self, found: &Diverged, partition: &Partition, replica: ReplicaId) -> bool {
        let this_time = (replica, found.since_ms);
        if !self.is_rebuilt(this_time) {
            if let Some(local) = self.partitions.remove(partition.id, replica) {
                local.leader.stop();
            }
            match self.fetch_from_leader(partition, replica).await {
                Fetched::Whole => {}
                Fetched::NotYet if !self.is_needed_as_it_is(found, partition) => return false,
                Fetched::NotYet | Fetched::Damaged => {
                    self.postpone(replica);
                    self.run_replica(partition, replica).await;
                    return false;
                }
            }
            self.note_rebuilt(this_time);
        }
        let rebuilt = Command::ReportRebuilt {
            partition: partition.id,
            replica,
        };
        self.meta.propose(&rebuilt, REPORT_TIMEOUT).await.is_ok()
    }

    /// Returns whether the others can never elect a leader without this replica, because too many of their members were given up.
    ///
    /// A replica that a majority has contradicted stays stopped even then, because no checksum would reveal its wrong data.
    fn is_needed_as_it_is(&self, found: &Diverged, partition: &Partition) -> bool {
        let catalogue = self.catalogue.get();
        let is_given_up = |member: &Member| member.health == Health::Failed && (member.gone || member.drain.is_some());
        let may_return = |id: &MemberId| !catalogue.members.get(id).is_some_and(is_given_up);
        let voters = partition
            .replicas
            .values()
            .filter(|placed| placed.role == ReplicaRole::Voter);
        found.evidence == Evidence::Scrub
            && self.other_voters(partition).filter(may_return).count() <= voters.count() / 2
    }

    /// Any of the others may lead: those that do not refuse at once.
    async fn fetch_from_leader(&self, partition: &Partition, replica: ReplicaId) -> Fetched {
        let mut fetched = Fetched::NotYet;
        let group = GroupId::Partition(partition.id);
        for leader in self.other_voters(partition) {
            let machine = Arc::new(PartitionMachine);
            match self
                .groups
                .rebuild_replica(group, replica, leader, machine, self.weight_of(partition))
                .await
            {
                Ok(running) => {
                    self.serve(partition, running);
                    info!(%replica, partition = %partition.id, "a diverged replica was rebuilt");
                    return Fetched::Whole;
                }
                Err(error) => {
                    warn!(%replica, partition = %partition.id, from = %leader, %error, "not rebuilt yet");
                    if error.is_damaged_source() {
                        fetched = Fetched::Damaged;
                        self.report_source(partition, leader).await;
                    }
                }
            }
        }
        fetched
    }

    async fn report_source(&self, partition: &Partition, leader: MemberId) {
        let mut replicas = partition.replicas.iter();
        if let Some((source, _)) = replicas.find(|(_, placed)| placed.member == leader) {
            report_diverged(&self.meta, partition, *source).await;
        }
    }

    fn postpone(&self, replica: ReplicaId) {
        let mut postponed = self.postponed.lock().unwrap_or_else(PoisonError::into_inner);
        postponed.insert(replica, Instant::now() + POSTPONED_FOR);
    }

    pub(super) fn is_postponed(&self, replica: ReplicaId) -> bool {
        let postponed = self.postponed.lock().unwrap_or_else(PoisonError::into_inner);
        postponed.get(&replica).is_some_and(|until| Instant::now() < *until)
    }

    fn other_voters(&self, partition: &Partition) -> impl Iterator<Item = MemberId> {
        let voters = partition.replicas.values();
        let others = voters.filter(|placed| placed.role == ReplicaRole::Voter && placed.member != self.me);
        others.map(|placed| placed.member)
    }
}
