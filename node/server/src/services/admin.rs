//! What an operator or a person at the shell asks of one process: its identity, founding, scaling, rebalancing, members that leave.

use std::sync::Arc;
use std::time::Duration;

use kotoba_graph::limits::shortened;
use kotoba_proto::error::status;
use kotoba_proto::v1::admin_service_server::AdminService;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{
    Assignment, BootstrapRequest, BootstrapResponse, CancelDrainRequest, CancelDrainResponse, DrainRequest,
    DrainResponse, FinishUpgradeRequest, FinishUpgradeResponse, JoinClusterRequest, JoinClusterResponse, PlannedMove,
    RebalanceRequest, RebalanceResponse, RemoveMemberRequest, RemoveMemberResponse, ScaleRequest, ScaleResponse,
    SetLastResortRequest, SetLastResortResponse, SetLocationRequest, SetLocationResponse, SetRegionsRequest,
    SetRegionsResponse, WhoAmIRequest, WhoAmIResponse,
};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::{Answer, Command, FirstMember, LEVEL_OF_HOSTS, LEVEL_OF_REGIONS, check_region_name};
use kotoba_state::placement::MAX_REPLICATION_FACTOR;
use tonic::{Request, Response, Status};

use crate::member::fitness::Impairment;
use crate::member::runtime::MemberRuntime;
use crate::member::{FoundError, FoundingRequest, Process, first_access};
use crate::services::authorized::caller_of;
use crate::services::client::not_running;
use crate::services::joining::{self, MAX_MEMBER_TEXT_BYTES, Purpose};
use crate::services::leaving;

const PLAN_TIMEOUT: Duration = Duration::from_secs(10);
/// A plan is refused if a member has joined or left since this member's catalogue was read. The next attempt sees that change.
const PLAN_ATTEMPTS: usize = 3;

/// The admin service on the peer port.
#[derive(Clone)]
pub struct AdminEndpoint {
    pub process: Arc<Process>,
    /// Drains begin one at a time, so that each is checked against the effect of the one before.
    pub drains: Arc<tokio::sync::Mutex<()>>,
}

#[tonic::async_trait]
impl AdminService for AdminEndpoint {
    async fn who_am_i(&self, _: Request<WhoAmIRequest>) -> Result<Response<WhoAmIResponse>, Status> {
        Ok(Response::new(who_am_i(&self.process)))
    }

    async fn bootstrap(&self, request: Request<BootstrapRequest>) -> Result<Response<BootstrapResponse>, Status> {
        let (caller, _) = caller_of(request.extensions())?;
        let is_protected =
            first_access::is_closed(&self.process.config) && self.process.certificates.loaded().is_some();
        if is_protected && !caller.has_fixed_rights() && !caller.remote().is_loopback() {
            return Err(status(
                Kind::Refused,
                "a bootstrap from another machine needs a member's certificate: set KOTOBA_TLS_DIR to a member's tls.dir",
            ));
        }
        let request = request.into_inner();
        let members = request.members.into_iter().map(|member| FirstMember {
            peer_address: member.peer_address,
            client_address: member.client_address,
            zone: member.zone,
            disk_id: member.disk_id,
            name: member.name,
            meta_voter: false,
        });
        let founding = FoundingRequest {
            cluster_id: request.cluster_id.clone(),
            members: members.collect(),
            replication_factor: request.replication_factor,
            partition_count: request.partition_count,
        };
        // Goes on where the caller does not wait: what is on disk already has to be finished.
        let process = self.process.clone();
        let founded = tokio::spawn(async move { process.found(founding).await }).await;
        let member = founded
            .map_err(|error| Status::internal(error.to_string()))?
            .map_err(|error| founding_status(&error))?;
        Ok(Response::new(BootstrapResponse {
            cluster_id: request.cluster_id,
            member_id: member.0,
            password_file: first_access::password_file(&self.process.config)
                .map(|file| file.display().to_string())
                .unwrap_or_default(),
        }))
    }

    async fn rebalance(&self, request: Request<RebalanceRequest>) -> Result<Response<RebalanceResponse>, Status> {
        let running = self.process.running().ok_or_else(|| not_running(&self.process))?;
        if request.into_inner().dry_run {
            let replacements = running.catalogue.planner.replacements(&running.catalogue.get());
            let moves = replacements
                .into_iter()
                .map(|replacement| planned(replacement.partition.0, replacement.from, replacement.to));
            return Ok(Response::new(RebalanceResponse { moves: moves.collect() }));
        }
        let moves = plan_rebalance(&running, self.process.config.clock.now_ms()).await?;
        Ok(Response::new(RebalanceResponse { moves }))
    }

    async fn scale(&self, request: Request<ScaleRequest>) -> Result<Response<ScaleResponse>, Status> {
        let running = self.process.running().ok_or_else(|| not_running(&self.process))?;
        Ok(Response::new(
            super::scale::change(&running, request.into_inner()).await?,
        ))
    }

    async fn set_regions(&self, request: Request<SetRegionsRequest>) -> Result<Response<SetRegionsResponse>, Status> {
        let running = self.process.running().ok_or_else(|| not_running(&self.process))?;
        let order = request.into_inner().order;
        if order.len() > MAX_REPLICATION_FACTOR as usize {
            let message = format!("an order has at most {MAX_REPLICATION_FACTOR} regions");
            return Err(status(Kind::Invalid, message));
        }
        for name in &order {
            check_region_name(name)
                .map_err(|problem| status(Kind::Invalid, format!("{:?} {problem}", shortened(name))))?;
        }
        if running.catalogue.get().level < LEVEL_OF_REGIONS {
            return Err(status(
                Kind::Refused,
                "regions can be ordered only after the upgrade is finished: see `kotoba upgrade status`",
            ));
        }
        leaving::propose(&running, &Command::SetRegions { order }).await?;
        Ok(Response::new(SetRegionsResponse {}))
    }

    async fn set_location(
        &self,
        request: Request<SetLocationRequest>,
    ) -> Result<Response<SetLocationResponse>, Status> {
        let running = self.process.running().ok_or_else(|| not_running(&self.process))?;
        let SetLocationRequest { member_id, zone, host } = request.into_inner();
        if host.is_empty() || host.len().max(zone.len()) > MAX_MEMBER_TEXT_BYTES {
            let message =
                format!("a host must be named, and a host or a zone has at most {MAX_MEMBER_TEXT_BYTES} bytes");
            return Err(status(Kind::Invalid, message));
        }
        if running.catalogue.get().level < LEVEL_OF_HOSTS {
            return Err(status(
                Kind::Refused,
                "hosts can be named only after the upgrade is finished: see `kotoba upgrade status`",
            ));
        }
        let member = MemberId(member_id);
        leaving::propose(&running, &Command::SetLocation { member, zone, host }).await?;
        Ok(Response::new(SetLocationResponse {}))
    }

    async fn join_as_read_replica(
        &self,
        request: Request<JoinClusterRequest>,
    ) -> Result<Response<JoinClusterResponse>, Status> {
        let running = self.process.running().ok_or_else(|| not_running(&self.process))?;
        let joined = joining::join(&self.process, &running, request.into_inner(), Purpose::ReadReplica).await?;
        Ok(Response::new(joined))
    }

    async fn finish_upgrade(
        &self,
        _: Request<FinishUpgradeRequest>,
    ) -> Result<Response<FinishUpgradeResponse>, Status> {
        super::upgrade::finish(self.process.clone()).await?;
        Ok(Response::new(FinishUpgradeResponse {}))
    }

    async fn set_last_resort(
        &self,
        request: Request<SetLastResortRequest>,
    ) -> Result<Response<SetLastResortResponse>, Status> {
        self.process.fitness.set_last_resort(request.into_inner().last_resort);
        Ok(Response::new(SetLastResortResponse {}))
    }

    async fn drain(&self, request: Request<DrainRequest>) -> Result<Response<DrainResponse>, Status> {
        let request = request.into_inner();
        let (running, member) = self.about(request.member_id)?;
        let _turn = self.drains.lock().await;
        if !request.lower_copies {
            leaving::check_copies_stay(&running, member).await?;
        }
        let then_remove = false;
        leaving::propose(&running, &Command::Drain { member, then_remove }).await?;
        let progress = Some(leaving::progress(&running, member).await?);
        Ok(Response::new(DrainResponse { progress }))
    }

    async fn cancel_drain(
        &self,
        request: Request<CancelDrainRequest>,
    ) -> Result<Response<CancelDrainResponse>, Status> {
        let (running, member) = self.about(request.into_inner().member_id)?;
        leaving::propose(&running, &Command::CancelDrain { member }).await?;
        let progress = Some(leaving::progress(&running, member).await?);
        Ok(Response::new(CancelDrainResponse { progress }))
    }

    async fn remove_member(
        &self,
        request: Request<RemoveMemberRequest>,
    ) -> Result<Response<RemoveMemberResponse>, Status> {
        let (running, member) = self.about(request.into_inner().member_id)?;
        leaving::propose(&running, &Command::AskRemoval { member }).await?;
        let progress = Some(leaving::progress(&running, member).await?);
        Ok(Response::new(RemoveMemberResponse { progress }))
    }
}

impl AdminEndpoint {
    fn about(&self, member_id: u64) -> Result<(Arc<MemberRuntime>, MemberId), Status> {
        let running = self.process.running().ok_or_else(|| not_running(&self.process))?;
        Ok((running, MemberId(member_id)))
    }
}

async fn plan_rebalance(running: &MemberRuntime, now_ms: u64) -> Result<Vec<PlannedMove>, Status> {
    let mut refusal = String::new();
    for _ in 0..PLAN_ATTEMPTS {
        let (planner, catalogue) = (&running.catalogue.planner, running.catalogue.get());
        let command = planner
            .with_placement(&catalogue, Command::PlanRebalance { now_ms })
            .await;
        match running.meta_client.propose(&command, PLAN_TIMEOUT).await {
            Ok(Answer::Planned { moves, .. }) => {
                let moves = moves.into_iter().map(|row| planned(row.partition.0, row.from, row.to));
                return Ok(moves.collect());
            }
            Ok(Answer::Refused(reason)) => refusal = reason,
            Ok(other) => return Err(Status::internal(format!("the plan was answered {other:?}"))),
            Err(error) => return Err(status(Kind::NoLeader, error.to_string())),
        }
    }
    Err(status(Kind::Transient, refusal))
}

/// What this process says of itself, in every state.
pub fn who_am_i(process: &Process) -> WhoAmIResponse {
    let assignment = process.assignment();
    let config = &process.config;
    let impairment = process.fitness.impairment();
    WhoAmIResponse {
        assignment: match assignment {
            Some(_) => Assignment::Assigned.into(),
            None => Assignment::Unassigned.into(),
        },
        disk_id: process.disk_id(),
        cluster_id: assignment
            .as_ref()
            .map(|assignment| assignment.cluster_id.clone())
            .unwrap_or_default(),
        member_id: assignment.as_ref().map_or(0, |assignment| assignment.member.0),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        peer_address: config.peer_advertise.clone(),
        client_address: config.client_advertise.clone(),
        zone: config.full_zone(),
        read_replica: config.is_read_replica,
        name: config.name.clone(),
        ready: process.ready().is_ok(),
        readable_level: config.highest_level,
        certificates: process
            .certificates
            .loaded()
            .map(|loaded| loaded.digest.clone())
            .unwrap_or_default(),
        refused: process.refused().unwrap_or_default(),
        isolated: impairment == Some(Impairment::Isolated),
        impairment: impairment.map(|impairment| impairment.to_string()).unwrap_or_default(),
        last_resort: process.fitness.is_last_resort(),
        work_counter: process.running().map_or(0, |running| running.work_counter()),
    }
}

fn planned(partition: u32, from: Option<MemberId>, to: Option<MemberId>) -> PlannedMove {
    PlannedMove {
        partition,
        from_member_id: from.map_or(0, |member| member.0),
        to_member_id: to.map_or(0, |member| member.0),
    }
}

fn founding_status(error: &FoundError) -> Status {
    let text = error.to_string();
    match error {
        FoundError::OtherCluster { .. } => Status::already_exists(text),
        FoundError::Invalid(_) => status(Kind::Invalid, text),
        FoundError::Assign { .. } | FoundError::Pending => status(Kind::Transient, text),
        FoundError::Password(_) | FoundError::Process(_) => Status::internal(text),
    }
}
