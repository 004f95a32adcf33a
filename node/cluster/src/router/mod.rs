//! From a key to the leader of its partition: slot, partition, replicas, their current leader.
//!
//! Places come from the local copy of the catalogue, leaders from the replicas here, from the last answers, and by
//! asking. A call is made again only where nothing was done, or where doing it twice does no harm.

mod batch;
mod coordinators;
mod damage;
mod indexes;
mod local;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use futures::future::join_all;
use kotoba_proto::cluster::route;
use kotoba_proto::v1::PartitionRequest;
use kotoba_proto::v1::pass_on_request::Call;
use kotoba_proto::v1::pass_on_response::Answer;
use kotoba_raft::{Groups, LeaderSearch};
use kotoba_state::ids::{MemberId, PartitionId, Timestamp};
use kotoba_state::kv::TxnId;
use kotoba_state::meta::ReplicaRole;
use kotoba_state::placement::Layout;
use kotoba_transaction::lock::Keeps;
use kotoba_transaction::{
    ActiveTransactions, CallError, CoordinatorStatus, Failure, IndexAnswer, IndexRequest, Partitions, Reply, Request,
    Response, message,
};
use tokio::time::Instant;

pub use self::damage::Damage;
pub use self::local::{LocalPartition, LocalPartitions};
use crate::catalogue::local::LocalCatalogue;
use crate::peers::clients::PeerClients;
use crate::peers::isolation::ISOLATED;
use crate::peers::relay::NoAnswer;

/// Longer than an election takes, so that a change of leader is waited out here and not by the client.
const FIND_LEADER_FOR: Duration = Duration::from_secs(10);
/// An isolated member waits this long for an answer. A leader that it can still reach gives one sooner.
const PATIENCE_IN_ISOLATION: Duration = Duration::from_secs(1);
/// The time between two requests to a frozen partition.
const ASK_FROZEN_AFTER: Duration = Duration::from_millis(25);

/// Finds and asks the leaders of partitions.
pub struct Router {
    pub catalogue: LocalCatalogue,
    pub local: LocalPartitions,
    pub peers: Arc<PeerClients>,
    /// Their links show which members are down.
    groups: Groups,
    /// What this member coordinates.
    pub under_way: Arc<ActiveTransactions>,
    /// What readers of this member find.
    pub damage: Damage,
    /// Set while this member steps aside because its disk hangs.
    pub is_stalled: AtomicBool,
    leaders: Mutex<BTreeMap<PartitionId, MemberId>>,
    turn: AtomicUsize,
    sent: AtomicU64,
}

/// What came of one attempt at one member.
enum Attempt {
    Answered(Reply),
    /// Nothing was done there.
    Elsewhere(Option<MemberId>, String),
    /// It may have been done.
    Unknown(String),
    /// Nothing was done, because this partition has been split or merged.
    Ended(PartitionId),
    /// Nothing was done, because the partition waits for the end of a merge.
    Frozen,
    Failed(Failure),
}

impl Router {
    pub fn new(catalogue: LocalCatalogue, local: LocalPartitions, peers: Arc<PeerClients>, groups: Groups) -> Self {
        Router {
            catalogue,
            local,
            peers,
            groups,
            under_way: Arc::default(),
            damage: Damage::default(),
            is_stalled: AtomicBool::new(false),
            leaders: Mutex::default(),
            turn: AtomicUsize::new(0),
            sent: AtomicU64::new(0),
        }
    }

    /// The member that leads a partition, as far as this one knows.
    pub fn known_leader(&self, partition: PartitionId) -> Option<MemberId> {
        let here = self
            .local
            .get(partition)
            .and_then(|local| local.group.leadership().leader);
        here.map(|(_, member)| member)
            .or_else(|| self.hints().get(&partition).copied())
    }

    /// The address of a slot's leader, with the slots of its partition; none where that is this member, or is not known.
    pub fn route(&self, slot: u16) -> Option<String> {
        let partition = self.partition_of(slot);
        let leader = self
            .known_leader(partition)
            .filter(|leader| *leader != self.peers.me())?;
        let catalogue = self.catalogue.get();
        let address = &catalogue.members.get(&leader)?.client_address;
        let (first, last) = self.slots_of(partition);
        Some(route(first, last, address))
    }

    /// Messages of the transaction protocol sent to other members since the start.
    pub fn messages_sent(&self) -> u64 {
        self.sent.load(Ordering::Relaxed)
    }

    /// Members to ask, the likeliest first, each once.
    fn candidates(&self, partition: PartitionId) -> Vec<MemberId> {
        let catalogue = self.catalogue.get();
        let replicas = catalogue
            .partition_or_child(partition)
            .map(|partition| &partition.replicas);
        let holders = replicas.into_iter().flat_map(|replicas| replicas.values());
        let voters = holders
            .filter(|replica| replica.role == ReplicaRole::Voter)
            .map(|replica| replica.member);
        let mut candidates: Vec<MemberId> = Vec::new();
        for member in self
            .known_leader(partition)
            .into_iter()
            .chain(self.hints().get(&partition).copied())
            .chain(voters)
        {
            if !candidates.contains(&member) {
                candidates.push(member);
            }
        }
        candidates
    }

    /// Returns the voters that are well in this member's region. Without an order of regions there are none.
    fn voters_nearby(&self, partition: PartitionId) -> Vec<MemberId> {
        let catalogue = self.catalogue.get();
        let Some(me) = catalogue
            .members
            .get(&self.peers.me())
            .filter(|_| catalogue.has_regions())
        else {
            return Vec::new();
        };
        let mut voters = self.candidates(partition);
        voters.retain(|voter| {
            let member = catalogue.members.get(voter);
            member.is_some_and(|member| member.is_well() && member.region() == me.region())
        });
        voters
    }

    /// The voters in turn, so that followers have their part of the reads. Those of this member's region are preferred.
    fn any_voter(&self, partition: PartitionId) -> Option<MemberId> {
        let mut candidates = self.voters_nearby(partition);
        if candidates.is_empty() {
            candidates = self.candidates(partition);
        }
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        candidates.get(turn % candidates.len().max(1)).copied()
    }

    async fn attempt(&self, member: MemberId, partition: PartitionId, request: &Request) -> Attempt {
        if member == self.peers.me() {
            return match self.local.get(partition) {
                Some(local) => of_response(local.leader.handle(request.clone()).await),
                None => Attempt::Elsewhere(None, format!("member {member} has no replica of partition {partition}")),
            };
        }
        let message = PartitionRequest {
            envelope: self.peers.envelope(member),
            partition: partition.0,
            replica_id: 0,
            body: message::encode(request).into(),
        };
        self.sent.fetch_add(1, Ordering::Relaxed);
        match self.peers.ask(member, Call::Partition(message)).await {
            Ok(Answer::Partition(answer)) => match message::decode::<Response>(&answer.body) {
                Ok(response) => of_response(response),
                Err(error) => Attempt::Failed(Failure::Broken(error.to_string())),
            },
            Ok(other) => Attempt::Failed(Failure::Broken(format!("{other:?} is no answer of a partition"))),
            Err(NoAnswer::NotSent(cause)) => Attempt::Elsewhere(None, cause),
            Err(NoAnswer::Failed(status)) => Attempt::Unknown(status.message().to_owned()),
        }
    }

    /// Waits until this member's layout has the children of a parent that has ended.
    async fn wait_for_children(&self, parent: PartitionId, deadline: Instant) -> CallError {
        let mut catalogue = self.catalogue.watch();
        let changed = catalogue.wait_for(|catalogue| catalogue.layout().has_ended(parent));
        match tokio::time::timeout_at(deadline, changed).await {
            Ok(Ok(_)) => Failure::Ended(parent).into(),
            Ok(Err(_)) | Err(_) => CallError::Unavailable(format!(
                "partition {parent} has been split or merged, and its successors do not serve yet"
            )),
        }
    }

    /// Waits until a frozen partition is worth asking again. That is at once if the layout loses it.
    async fn wait_for_thaw(&self, partition: PartitionId) {
        tracing::trace!(target: kotoba_transaction::PATHS, "requests to frozen partitions");
        let mut catalogue = self.catalogue.watch();
        let changed = catalogue.wait_for(|catalogue| catalogue.layout().has_ended(partition));
        let _ = tokio::time::timeout(ASK_FROZEN_AFTER, changed).await;
    }

    fn search(&self, partition: PartitionId) -> LeaderSearch {
        LeaderSearch::new(self.local.get(partition).as_ref().map(|local| &local.group))
    }

    fn hints(&self) -> MutexGuard<'_, BTreeMap<PartitionId, MemberId>> {
        self.leaders.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn hint(&self, partition: PartitionId, leader: Option<MemberId>) {
        let mut hints = self.hints();
        match leader {
            Some(member) => hints.insert(partition, member),
            None => hints.remove(&partition),
        };
    }
}

#[async_trait]
impl Partitions for Router {
    async fn call(&self, partition: PartitionId, request: Request) -> Result<Reply, CallError> {
        let again = may_be_done_twice(&request);
        let isolation = &self.peers.isolation;
        // A commit that is not sent has a known outcome.
        if !again && isolation.ends_waiting().await {
            return Err(CallError::Unavailable(ISOLATED.to_owned()));
        }
        let deadline = Instant::now() + FIND_LEADER_FOR;
        let mut search = None;
        let mut last = String::new();
        let mut is_frozen = false;
        while Instant::now() < deadline {
            is_frozen = false;
            let mut candidates = self.candidates(partition);
            candidates.reverse();
            let mut asked = Vec::new();
            while let Some(member) = candidates.pop() {
                if asked.contains(&member) {
                    continue;
                }
                asked.push(member);
                let attempt =
                    isolation.unless_isolated(PATIENCE_IN_ISOLATION, self.attempt(member, partition, &request));
                match attempt.await.unwrap_or_else(|| Attempt::Unknown(ISOLATED.to_owned())) {
                    Attempt::Answered(reply) => {
                        self.hint(partition, Some(member));
                        return Ok(reply);
                    }
                    Attempt::Ended(parent) => return Err(Box::pin(self.wait_for_children(parent, deadline)).await),
                    Attempt::Frozen => {
                        self.hint(partition, Some(member));
                        Box::pin(self.wait_for_thaw(partition)).await;
                        is_frozen = true;
                        break;
                    }
                    Attempt::Failed(failure) => return Err(failure.into()),
                    Attempt::Unknown(cause) if !again => return Err(CallError::Unknown(cause)),
                    Attempt::Unknown(cause) => last = cause,
                    Attempt::Elsewhere(leader, cause) => {
                        self.hint(partition, leader);
                        candidates.extend(leader);
                        last = cause;
                    }
                }
            }
            if self.layout().has_ended(partition) {
                self.hint(partition, None);
                return Err(Failure::Ended(partition).into());
            }
            if isolation.ends_waiting().await {
                return Err(CallError::Unavailable(ISOLATED.to_owned()));
            }
            if !is_frozen {
                search.get_or_insert_with(|| self.search(partition)).pause().await;
            }
        }
        if is_frozen {
            return Err(CallError::Unavailable(format!(
                "partition {partition} waits for the end of a merge, for which another partition has no leader: see `kotoba \
                 health`"
            )));
        }
        Err(CallError::Unavailable(format!(
            "partition {partition} has no leader that answers: {last}"
        )))
    }

    /// One message to each member, for all that it leads; whatever cannot go together is asked for by itself, at the same time.
    async fn call_all(&self, requests: Vec<(PartitionId, Request)>) -> Vec<Result<Reply, CallError>> {
        // A transaction that waits for a hanging disk must not keep its locks, for which those of other members wait.
        // It can still release them, which spares the others the rest of the lease.
        if let Some((_, Request::RenewLocks(renewal))) = requests.first()
            && renewal.keeps != Keeps::Nothing
            && self.is_stalled.load(Ordering::Relaxed)
        {
            let refusal = |_| Err(CallError::Unavailable("the disk of this member hangs".to_owned()));
            return requests.iter().map(refusal).collect();
        }
        let (batches, others) = self.batches(requests);
        let together = join_all(batches.into_iter().map(|batch| self.call_batch(batch)));
        let (together, others) = tokio::join!(together, self.call_each(others));
        let answers: BTreeMap<usize, _> = together.into_iter().flatten().chain(others).collect();
        answers.into_values().collect()
    }

    async fn call_replica(&self, partition: PartitionId, request: Request) -> Option<Reply> {
        let member = match self.local.get(partition) {
            Some(_) => self.peers.me(),
            None => self.any_voter(partition)?,
        };
        self.call_member(member, partition, request).await
    }

    async fn call_member(&self, member: MemberId, partition: PartitionId, request: Request) -> Option<Reply> {
        match self.attempt(member, partition, &request).await {
            Attempt::Answered(reply) => Some(reply),
            Attempt::Elsewhere(..) | Attempt::Unknown(_) | Attempt::Ended(_) | Attempt::Frozen | Attempt::Failed(_) => {
                None
            }
        }
    }

    fn holders(&self, partition: PartitionId) -> Vec<MemberId> {
        self.candidates(partition)
    }

    fn holder_nearby(&self, partition: PartitionId) -> Option<MemberId> {
        self.voters_nearby(partition).first().copied()
    }

    fn may_be_far_from_leaders(&self) -> bool {
        let catalogue = self.catalogue.get();
        catalogue.has_regions() || catalogue.is_read_replica(self.peers.me())
    }

    fn is_isolated(&self) -> bool {
        self.peers.isolation.is_isolated()
    }

    fn report_damage(&self, partition: PartitionId, member: Option<MemberId>) {
        self.damage.note(partition, member.unwrap_or(self.peers.me()));
    }

    fn local_replica(&self, partition: PartitionId) -> Option<Arc<kotoba_transaction::PartitionLeader>> {
        Some(self.local.get(partition)?.leader)
    }

    async fn read_indexes(&self, at_least: Timestamp, requests: &[IndexRequest]) -> Vec<Option<IndexAnswer>> {
        self.ask_indexes(at_least, requests).await
    }

    fn known_leader(&self, partition: PartitionId) -> Option<MemberId> {
        Router::known_leader(self, partition)
    }

    async fn ask_coordinator(&self, txn: TxnId) -> CoordinatorStatus {
        self.coordinator_status(txn).await
    }

    fn format_level(&self) -> u32 {
        self.catalogue.get().level
    }

    fn follows(&self) -> bool {
        self.local.any(|local| !local.group.leadership().leading)
    }

    fn layout(&self) -> Layout {
        self.catalogue.get().layout()
    }
}

fn of_response(response: Response) -> Attempt {
    match response {
        Ok(reply) => Attempt::Answered(reply),
        Err(Failure::NotLeader { leader }) => Attempt::Elsewhere(leader, "its replica does not lead".to_owned()),
        Err(Failure::Ended(parent)) => Attempt::Ended(parent),
        Err(Failure::Frozen) => Attempt::Frozen,
        Err(Failure::Unknown) => Attempt::Unknown("the leader lost its leadership meanwhile".to_owned()),
        Err(
            failure @ (Failure::Busy(_)
            | Failure::TooOld
            | Failure::TooLarge(_)
            | Failure::Broken(_)
            | Failure::DiskFull(_)
            | Failure::Locked),
        ) => Attempt::Failed(failure),
    }
}

/// Every step of the protocol is idempotent by its transaction; but those that commit are asked about, not repeated.
fn may_be_done_twice(request: &Request) -> bool {
    match request {
        Request::Read { .. }
        | Request::Refresh(_)
        | Request::Prepare(_)
        | Request::PrepareBehind { .. }
        | Request::CheckTxn { .. }
        | Request::Resolve { .. }
        | Request::Forget(_)
        | Request::History { .. }
        | Request::Close { .. }
        | Request::ReadReplica { .. }
        | Request::ReadNewest { .. }
        | Request::Fetch(_)
        | Request::ReadIndex { .. }
        | Request::ReadLive { .. }
        | Request::Ingest { .. }
        | Request::Seal { .. }
        | Request::SetChanges(_)
        | Request::ReadChanges { .. }
        | Request::ReadFloor
        | Request::LastChange { .. }
        | Request::Receive(_)
        | Request::ReceiveFrom { .. }
        | Request::Merge { .. }
        | Request::AwaitPause { .. }
        | Request::Open(_)
        | Request::Lock(_)
        | Request::RenewLocks(_)
        | Request::PrepareUnderLocks(..)
        | Request::Stage { .. }
        | Request::GiveUpReadLease => true,
        Request::OnePhase(_) | Request::OnePhaseEventual(_) | Request::OnePhaseUnderLocks(..) => false,
    }
}
