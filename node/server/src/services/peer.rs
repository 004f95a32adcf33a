//! What a member answers to its peers, apart from Raft's lanes. Every message names its receiver, and any other member refuses
//! it.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::Stream;
use futures::stream::FuturesUnordered;
use kotoba_cluster::catalogue::rights::await_index;
use kotoba_cluster::peers::clients::PEER_FORMAT;
use kotoba_cluster::timestamps::oracle::Proof;
use kotoba_cluster::timestamps::votes;
use kotoba_proto::v1::change_replicas_request::Change;
use kotoba_proto::v1::peer_service_server::PeerService;
use kotoba_proto::v1::{
    AssignRequest, AssignResponse, AwaitCatalogueRequest, AwaitCatalogueResponse, ChangeReplicasRequest,
    ChangeReplicasResponse, Envelope, GetLogEndsRequest, GetLogEndsResponse, GetMetaVoteRequest, GetStatusResponse,
    GetTransactionRequest, GetTransactionResponse, LastRunsRequest, LastRunsResponse, LeaderStatusRequest,
    ListConnectionsRequest, ListConnectionsResponse, ListTransactionsRequest, ListTransactionsResponse, MetaAnswer,
    MetaCommand, NotedDigest, ObserveReplicasRequest, ObserveReplicasResponse, ObservedReplica, PartPartition,
    PartitionRequest, PartitionResponse, PartitionsRequest, PartitionsResponse, PassOnRequest, PassOnResponse,
    ProjectionHostRequest, ProjectionHostResponse, ReadIndexesRequest, ReadIndexesResponse, ReplicaProgress,
    RunFragmentRequest, RunFragmentResponse, SavedVote, StatementStatisticsRequest, StatementStatisticsResponse,
    TakeTimestampsRequest, TakeTimestampsResponse, TellMarkRequest, TellMarkResponse, WriteFenceRequest,
    WriteFenceResponse,
};
use kotoba_raft::{Group, MembershipError, ProposeError};
use kotoba_state::ids::{GroupId, MemberId, PartitionId, ReplicaId, Timestamp};
use kotoba_state::kv::{self, TxnId};
use kotoba_transaction::{Failure, message};
use tonic::{Request, Response, Status};

use super::joining::other_purpose;
use crate::member::Process;
use crate::member::copies::log_ends;
use crate::member::identity::{Assignment, PeerAddress};
use crate::member::removed::answer_to_removed_member;
use crate::member::runtime::MemberRuntime;

/// The service on the peer port.
#[derive(Clone)]
pub struct PeerEndpoint {
    pub process: Arc<Process>,
}

/// Partitions that one message may ask: as many as a cluster may have.
const MAX_PARTS: usize = 1_024;

type Answer<T> = Result<Response<T>, Status>;

impl PeerEndpoint {
    /// The running member, if the message is meant for it.
    fn member(&self, envelope: Option<&Envelope>) -> Result<Arc<MemberRuntime>, Status> {
        let running = self
            .process
            .running()
            .ok_or_else(|| Status::unavailable(self.process.why_not_running()))?;
        if !self.process.gate.lets_in() {
            return Err(Status::unavailable(
                "this member has started, and takes part in a moment",
            ));
        }
        let envelope = envelope.ok_or_else(|| Status::invalid_argument("the message names no receiver"))?;
        if envelope.format != PEER_FORMAT {
            return Err(Status::failed_precondition(format!(
                "peer messages of format {} are not known to this build, which knows {PEER_FORMAT}",
                envelope.format
            )));
        }
        if !is_meant(&running, envelope) {
            return Err(Status::failed_precondition(format!(
                "this is member {} of cluster {}, the message was for member {} of cluster {}",
                running.me, running.cluster_id, envelope.to_member_id, envelope.cluster_id
            )));
        }
        Ok(running)
    }
}

#[tonic::async_trait]
impl PeerService for PeerEndpoint {
    type PartitionsStream = Pin<Box<dyn Stream<Item = Result<PartitionsResponse, Status>> + Send>>;

    async fn assign(&self, request: Request<AssignRequest>) -> Answer<AssignResponse> {
        let request = request.into_inner();
        if request.read_replica != self.process.config.is_read_replica {
            return Err(Status::failed_precondition(other_purpose(request.read_replica)));
        }
        let assignment = Assignment {
            cluster_id: request.cluster_id,
            member: MemberId(request.member_id),
            meta_replica: ReplicaId(request.meta_replica_id),
            peers: request
                .peers
                .into_iter()
                .map(|peer| PeerAddress {
                    member: MemberId(peer.member_id),
                    address: peer.address,
                })
                .collect(),
            founding: None,
        };
        self.process
            .assign(&request.disk_id, assignment, request.fence)
            .await
            .map_err(|error| Status::failed_precondition(format!("{error:#}")))?;
        Ok(Response::new(AssignResponse {}))
    }

    async fn propose_meta(&self, request: Request<MetaCommand>) -> Answer<MetaAnswer> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        if let Some(answer) = answer_to_removed_member(&running, &request.body) {
            return Ok(Response::new(MetaAnswer {
                body: answer.encode().into(),
                applied_index: 0,
            }));
        }
        let proposed = running
            .meta
            .propose(request.body.to_vec())
            .await
            .map_err(|error| match error {
                ProposeError::NotLeader { .. } | ProposeError::Stopped => Status::unavailable(error.to_string()),
                ProposeError::Unknown => Status::unknown(error.to_string()),
                ProposeError::TooLarge { .. } => Status::invalid_argument(error.to_string()),
            })?;
        Ok(Response::new(MetaAnswer {
            body: proposed.answer.into(),
            applied_index: proposed.index,
        }))
    }

    async fn take_timestamps(&self, request: Request<TakeTimestampsRequest>) -> Answer<TakeTimestampsResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        let proof = match request.to_read {
            true => Proof::Lease,
            false => Proof::Majority {
                vote: request.vote.map(votes::received),
            },
        };
        let first = running
            .oracle
            .take(request.count, proof)
            .await
            .map_err(|error| Status::unavailable(error.to_string()))?;
        let read_indexes = (!request.index_partitions.is_empty()).then(|| {
            let last = Timestamp(first.0 + u64::from(request.count) - 1);
            running
                .partitions
                .indexes_with_timestamps(last, &request.index_partitions)
        });
        let rights = if request.wants_rights {
            Some(running.meta_client.rights_revision().await)
        } else {
            None
        };
        Ok(Response::new(TakeTimestampsResponse {
            first: first.0,
            read_indexes,
            rights,
        }))
    }

    async fn await_catalogue(&self, request: Request<AwaitCatalogueRequest>) -> Answer<AwaitCatalogueResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        if !await_index(&running.catalogue, request.index).await {
            return Err(Status::unavailable("the catalogue of this member is behind"));
        }
        Ok(Response::new(AwaitCatalogueResponse {}))
    }

    async fn get_meta_vote(&self, request: Request<GetMetaVoteRequest>) -> Answer<SavedVote> {
        let running = self.member(request.into_inner().envelope.as_ref())?;
        let vote = running.meta.persisted_vote();
        let vote = vote.ok_or_else(|| Status::unavailable("this member's meta replica has not voted yet"))?;
        Ok(Response::new(votes::sent(vote)))
    }

    async fn partition(&self, request: Request<PartitionRequest>) -> Answer<PartitionResponse> {
        let request = request.into_inner();
        if self.process.is_removed() {
            // Not an error, which would leave open whether anything was done here.
            let nothing: message::Response = Err(Failure::NotLeader { leader: None });
            let body = message::encode(&nothing).into();
            return Ok(Response::new(PartitionResponse { body }));
        }
        let running = self.member(request.envelope.as_ref())?;
        let decoded: message::Request =
            message::decode(&request.body).map_err(|error| Status::invalid_argument(error.to_string()))?;
        let response = answer_of_partition(&running, PartitionId(request.partition), decoded).await;
        Ok(Response::new(PartitionResponse {
            body: message::encode(&response).into(),
        }))
    }

    async fn partitions(&self, request: Request<PartitionsRequest>) -> Answer<Self::PartitionsStream> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        if request.parts.len() > MAX_PARTS {
            return Err(Status::invalid_argument(format!("more than {MAX_PARTS} parts")));
        }
        let answers: FuturesUnordered<_> = (0..)
            .zip(request.parts)
            .map(|(position, part)| answer_part(running.clone(), position, part))
            .collect();
        Ok(Response::new(Box::pin(answers)))
    }

    async fn get_read_indexes(&self, request: Request<ReadIndexesRequest>) -> Answer<ReadIndexesResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        if request.partitions.len() > MAX_PARTS {
            return Err(Status::invalid_argument(format!("more than {MAX_PARTS} partitions")));
        }
        Ok(Response::new(running.partitions.answer_read_indexes(&request).await))
    }

    async fn get_transaction(&self, request: Request<GetTransactionRequest>) -> Answer<GetTransactionResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        let txn = TxnId {
            member: running.me,
            incarnation: request.incarnation,
            counter: request.counter,
        };
        let under_way = running.router.carries_on(txn);
        Ok(Response::new(GetTransactionResponse { under_way }))
    }

    async fn list_transactions(&self, request: Request<ListTransactionsRequest>) -> Answer<ListTransactionsResponse> {
        let request = request.into_inner();
        let gateway = self.member(request.envelope.as_ref())?.gateway();
        let rows = gateway
            .map(|gateway| gateway.list_transactions(&request))
            .unwrap_or_default();
        Ok(Response::new(ListTransactionsResponse {
            rows: message::encode(&rows).into(),
        }))
    }

    async fn list_connections(&self, request: Request<ListConnectionsRequest>) -> Answer<ListConnectionsResponse> {
        let request = request.into_inner();
        self.member(request.envelope.as_ref())?;
        let connections = super::connections::of_this_member(&self.process, &request);
        Ok(Response::new(ListConnectionsResponse { connections }))
    }

    async fn get_statement_statistics(
        &self,
        request: Request<StatementStatisticsRequest>,
    ) -> Answer<StatementStatisticsResponse> {
        let request = request.into_inner();
        let gateway = self.member(request.envelope.as_ref())?.gateway();
        let statements = gateway.map(|gateway| gateway.statement_statistics(request.reset));
        Ok(Response::new(StatementStatisticsResponse {
            statements: statements.unwrap_or_default(),
        }))
    }

    async fn get_last_runs(&self, request: Request<LastRunsRequest>) -> Answer<LastRunsResponse> {
        let request = request.into_inner();
        let gateway = self.member(request.envelope.as_ref())?.gateway();
        let runs = gateway.map(|gateway| gateway.encoded_last_runs(request.database));
        Ok(Response::new(LastRunsResponse {
            runs: runs.unwrap_or_default().into(),
        }))
    }

    async fn run_fragment(&self, request: Request<RunFragmentRequest>) -> Answer<RunFragmentResponse> {
        let request = request.into_inner();
        let result = match self.member(request.envelope.as_ref())?.gateway() {
            Some(gateway) => gateway.serve_fragment(&request).await,
            None => None,
        };
        Ok(Response::new(RunFragmentResponse {
            body: result.unwrap_or_default().into(),
        }))
    }

    async fn ask_projection_host(&self, request: Request<ProjectionHostRequest>) -> Answer<ProjectionHostResponse> {
        let request = request.into_inner();
        let gateway = self.member(request.envelope.as_ref())?.gateway();
        let gateway = gateway.ok_or_else(|| Status::unavailable("this member is starting"))?;
        let answer = gateway.answer_as_projection_host(&request.body).await;
        let body = answer.map_err(|error| Status::invalid_argument(error.to_string()))?;
        Ok(Response::new(ProjectionHostResponse { body: body.into() }))
    }

    async fn leader_status(&self, request: Request<LeaderStatusRequest>) -> Answer<GetStatusResponse> {
        let running = self.member(request.into_inner().envelope.as_ref())?;
        running
            .leader_status()
            .await
            .map(Response::new)
            .ok_or_else(|| Status::unavailable("this member does not lead the meta group"))
    }

    async fn change_replicas(&self, request: Request<ChangeReplicasRequest>) -> Answer<ChangeReplicasResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        let local = running
            .partitions
            .get(PartitionId(request.partition))
            .ok_or_else(|| Status::unavailable("this member has no replica of the partition"))?;
        let change = request
            .change
            .ok_or_else(|| Status::invalid_argument("no change is named"))?;
        change_membership(&local.group, change)
            .await
            .map_err(|error| Status::failed_precondition(error.to_string()))?;
        Ok(Response::new(ChangeReplicasResponse {}))
    }

    async fn pass_on(&self, request: Request<PassOnRequest>) -> Answer<PassOnResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        let call = request
            .call
            .ok_or_else(|| Status::invalid_argument("no call is named"))?;
        let answer = running.peers.pass_on(MemberId(request.to_member_id), call).await?;
        Ok(Response::new(PassOnResponse { answer }))
    }

    async fn tell_mark(&self, request: Request<TellMarkRequest>) -> Answer<TellMarkResponse> {
        let request = request.into_inner();
        let envelope = request.envelope.clone().unwrap_or_default();
        // The member knows what it has seen of the sender once its log is open, which is before it takes part.
        let Some(running) = self.process.running().filter(|running| is_meant(running, &envelope)) else {
            return Err(Status::unavailable(
                "the message is not meant for this process, as it is now",
            ));
        };
        let sender = MemberId(envelope.from_member_id);
        let answer = self.process.hear_mark(&running, sender, request).await;
        let answer = answer.ok_or_else(|| Status::unavailable("this member has not marked its disk yet"))?;
        Ok(Response::new(answer))
    }

    async fn get_log_ends(&self, request: Request<GetLogEndsRequest>) -> Answer<GetLogEndsResponse> {
        let envelope = request.into_inner().envelope.unwrap_or_default();
        let is_meant = self
            .process
            .running()
            .is_some_and(|running| is_meant(&running, &envelope));
        if is_meant && self.process.has_older_disk().await {
            return Ok(Response::new(GetLogEndsResponse {
                abstains: true,
                ..GetLogEndsResponse::default()
            }));
        }
        // The call must not count as a reason to open the gate.
        if !self.process.gate.is_open() {
            return Err(Status::unavailable(
                "this member has not confirmed that its own disk is current",
            ));
        }
        let running = self.member(Some(&envelope))?;
        let caller = MemberId(envelope.from_member_id);
        Ok(Response::new(log_ends::answer(&running, caller).await))
    }

    async fn write_fence(&self, request: Request<WriteFenceRequest>) -> Answer<WriteFenceResponse> {
        let request = request.into_inner();
        self.member(request.envelope.as_ref())?;
        super::upgrade::write_fence(self.process.clone(), request.level).await?;
        Ok(Response::new(WriteFenceResponse {}))
    }

    async fn observe_replicas(&self, request: Request<ObserveReplicasRequest>) -> Answer<ObserveReplicasResponse> {
        let request = request.into_inner();
        let running = self.member(request.envelope.as_ref())?;
        let fitness = &self.process.fitness;
        fitness.hear_leader(&request);
        let full = request.full_member_ids.into_iter().map(MemberId);
        running.short.tell(full.collect());
        running.last_observed.send_replace(std::time::Instant::now());
        let capacity = running.space.reading();
        let groups = running.groups.clone();
        let observe = move || {
            let replicas = groups.list().iter().map(observed).collect();
            (replicas, groups.data_bytes())
        };
        let observed = tokio::task::spawn_blocking(observe).await;
        let (replicas, data_bytes) = observed.map_err(|panic| Status::internal(panic.to_string()))?;
        Ok(Response::new(ObserveReplicasResponse {
            member_id: running.me.0,
            replicas,
            data_bytes,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            stopping: running.stopping.load(Ordering::Relaxed),
            disk_available_bytes: capacity.available_bytes,
            disk_full: capacity.is_short(),
            now_ms: self.process.config.clock.now_ms(),
            readable_level: self.process.config.highest_level,
            unconverted_files: running.groups.unconverted_files() as u32,
            fence: self.process.fence(),
            has_certificate: self.process.certificates.loaded().is_some(),
            window_left_ms: self.process.window_left().map(|left| left.as_millis() as u64),
            impairment: fitness.report(),
            unfit_ms: fitness.unfit_for().map(|time| time.as_millis() as u64),
            copies: running.copy_progress.all(),
        }))
    }
}

fn is_meant(running: &MemberRuntime, envelope: &Envelope) -> bool {
    envelope.cluster_id == running.cluster_id && envelope.to_member_id == running.me.0
}

async fn answer_part(
    running: Arc<MemberRuntime>,
    position: u32,
    part: PartPartition,
) -> Result<PartitionsResponse, Status> {
    let decoded: message::Request =
        message::decode(&part.body).map_err(|error| Status::invalid_argument(error.to_string()))?;
    let response = answer_of_partition(&running, PartitionId(part.partition), decoded).await;
    Ok(PartitionsResponse {
        position,
        body: message::encode(&response).into(),
    })
}

async fn answer_of_partition(
    running: &MemberRuntime,
    partition: PartitionId,
    request: message::Request,
) -> message::Response {
    match running.partitions.get(partition) {
        Some(local) => local.leader.handle(request).await,
        None => Err(Failure::NotLeader { leader: None }),
    }
}

async fn change_membership(group: &Group, change: Change) -> Result<(), MembershipError> {
    match change {
        Change::AddLearner(add) => {
            group
                .add_learner(ReplicaId(add.replica_id), MemberId(add.member_id))
                .await
        }
        Change::ReplaceVoters(replace) => {
            let voters: BTreeSet<ReplicaId> = replace.voters.into_iter().map(ReplicaId).collect();
            group.replace_voters(voters, &replace.expected_membership_log_id).await
        }
        Change::RemoveLearner(remove) => group.remove_learner(ReplicaId(remove.replica_id)).await,
        Change::TransferLeader(transfer) => group.transfer_leader(ReplicaId(transfer.to_replica_id)).await,
    }
}

/// Blocks on the disk.
fn observed(group: &Group) -> ObservedReplica {
    let seen = group.observe();
    ObservedReplica {
        group: seen.group.number(),
        replica_id: seen.replica.0,
        leader_replica_id: seen.leader.map_or(0, |leader| leader.0),
        term: seen.term,
        leading_ms: seen.leading_ms,
        last_log_index: seen.last_log_index,
        applied_index: seen.applied,
        unapplied_bytes: seen.unapplied_bytes,
        voters: seen.voters.iter().flatten().map(|voter| voter.0).collect(),
        learners: seen.learners.iter().map(|learner| learner.0).collect(),
        joint: seen.voters.len() > 1 || !seen.membership_committed,
        membership_log_id: seen.membership_log_id.clone(),
        progress: seen
            .progress
            .iter()
            .map(|(replica, progress)| ReplicaProgress {
                replica_id: replica.0,
                matched_index: progress.matched_index,
                silent_ms: progress.silent_ms,
                lag_bytes: progress.lag_bytes,
                stuck_ms: progress.stuck_ms,
            })
            .collect(),
        noted_digest: noted_digest_of(group),
    }
}

/// A state that cannot be read says nothing here; its own scrub does.
fn noted_digest_of(group: &Group) -> Option<NotedDigest> {
    let GroupId::Partition(_) = group.id() else {
        return None;
    };
    let noted = kv::noted_digest(&group.view().ok()?).ok().flatten()?;
    Some(NotedDigest {
        index: noted.index,
        digest: noted.digest.to_vec().into(),
    })
}
