//! One process of the database, behind the real gRPC services.

use std::sync::MutexGuard;

use kotoba_proto::v1;
use kotoba_proto::v1::admin_service_server::AdminService;
use kotoba_proto::v1::cluster_service_server::ClusterService;
use tonic::{Request, Response, Status};

use super::Database;
use super::answers::PARTITIONS;
use super::catalogue::{Standing, State};

/// One process, as it is called.
#[derive(Clone)]
pub(super) struct Process {
    pub(super) database: Database,
    pub(super) pod: String,
    pub(super) peer_address: String,
}

impl Process {
    /// The state, if this process serves clients.
    fn serving(&self) -> Result<MutexGuard<'_, State>, Status> {
        let state = self.database.state();
        if state.mute || !state.is_ready(&self.pod) {
            return Err(Status::unavailable("not serving"));
        }
        Ok(state)
    }
}

#[tonic::async_trait]
impl AdminService for Process {
    async fn finish_upgrade(
        &self,
        _: Request<v1::FinishUpgradeRequest>,
    ) -> Result<Response<v1::FinishUpgradeResponse>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn set_location(
        &self,
        request: Request<v1::SetLocationRequest>,
    ) -> Result<Response<v1::SetLocationResponse>, Status> {
        let request = request.into_inner();
        let mut state = self.serving()?;
        state.hosts.insert(request.member_id, request.host);
        if let Some(member) = state.members.get_mut(&request.member_id) {
            member.zone = request.zone;
        }
        Ok(Response::new(v1::SetLocationResponse {}))
    }

    async fn set_last_resort(
        &self,
        request: Request<v1::SetLastResortRequest>,
    ) -> Result<Response<v1::SetLastResortResponse>, Status> {
        if let Some(is_last_resort) = self.database.state().isolated.get_mut(&self.pod) {
            *is_last_resort = request.into_inner().last_resort;
        }
        Ok(Response::new(v1::SetLastResortResponse {}))
    }

    async fn who_am_i(&self, _: Request<v1::WhoAmIRequest>) -> Result<Response<v1::WhoAmIResponse>, Status> {
        let state = self.database.state();
        let disk = state
            .disks
            .get(&self.pod)
            .ok_or_else(|| Status::unavailable("no process"))?;
        let assignment = if disk.cluster_id.is_empty() {
            v1::Assignment::Unassigned
        } else {
            v1::Assignment::Assigned
        };
        let isolated = state.isolated.get(&self.pod);
        Ok(Response::new(v1::WhoAmIResponse {
            assignment: assignment.into(),
            disk_id: disk.id.clone(),
            cluster_id: disk.cluster_id.clone(),
            member_id: disk.member_id,
            version: if state.has_logins() { "1" } else { "0.1.0" }.into(),
            peer_address: self.peer_address.clone(),
            name: self.pod.clone(),
            ready: state.is_ready(&self.pod),
            refused: state.copies.get(&self.pod).cloned().unwrap_or_default(),
            impairment: isolated.map_or("", |_| "it cannot reach a majority").to_owned(),
            isolated: isolated.is_some(),
            work_counter: state.work_counter,
            last_resort: isolated == Some(&true),
            certificates: state
                .files_of(&self.pod)
                .map(kotoba_tls::Files::digest)
                .unwrap_or_default(),
            ..v1::WhoAmIResponse::default()
        }))
    }

    async fn bootstrap(
        &self,
        request: Request<v1::BootstrapRequest>,
    ) -> Result<Response<v1::BootstrapResponse>, Status> {
        let request = request.into_inner();
        let cluster_id = request.cluster_id.clone();
        let member_id = self.database.write(|state| state.found(&self.pod, request))?;
        Ok(Response::new(v1::BootstrapResponse {
            cluster_id,
            member_id,
            ..Default::default()
        }))
    }

    async fn rebalance(&self, _: Request<v1::RebalanceRequest>) -> Result<Response<v1::RebalanceResponse>, Status> {
        drop(self.serving()?);
        self.database.write(|state| {
            state.rebalance();
            Ok(())
        })?;
        Ok(Response::new(v1::RebalanceResponse::default()))
    }

    async fn scale(&self, request: Request<v1::ScaleRequest>) -> Result<Response<v1::ScaleResponse>, Status> {
        drop(self.serving()?);
        let replication_factor = self.database.write(|state| state.scale(request.into_inner()))?;
        Ok(Response::new(v1::ScaleResponse {
            replication_factor,
            partition_count: PARTITIONS + self.database.state().splits_wanted,
        }))
    }

    async fn set_regions(
        &self,
        request: Request<v1::SetRegionsRequest>,
    ) -> Result<Response<v1::SetRegionsResponse>, Status> {
        drop(self.serving()?);
        self.database.write(|state| {
            state.regions = request.into_inner().order;
            Ok(Response::new(v1::SetRegionsResponse {}))
        })
    }

    async fn join_as_read_replica(
        &self,
        request: Request<v1::JoinClusterRequest>,
    ) -> Result<Response<v1::JoinClusterResponse>, Status> {
        drop(self.serving()?);
        let member_id = self.database.write(|state| state.join_to_read(request.into_inner()))?;
        Ok(Response::new(v1::JoinClusterResponse {
            member_id,
            ..v1::JoinClusterResponse::default()
        }))
    }

    async fn drain(&self, request: Request<v1::DrainRequest>) -> Result<Response<v1::DrainResponse>, Status> {
        drop(self.serving()?);
        let request = request.into_inner();
        let id = request.member_id;
        self.database
            .write(|state| state.drain(id, false, request.lower_copies))?;
        let progress = Some(self.database.state().progress(id));
        Ok(Response::new(v1::DrainResponse { progress }))
    }

    async fn cancel_drain(
        &self,
        request: Request<v1::CancelDrainRequest>,
    ) -> Result<Response<v1::CancelDrainResponse>, Status> {
        drop(self.serving()?);
        let id = request.into_inner().member_id;
        self.database.write(|state| state.cancel_drain(id))?;
        let progress = Some(self.database.state().progress(id));
        Ok(Response::new(v1::CancelDrainResponse { progress }))
    }

    async fn remove_member(
        &self,
        request: Request<v1::RemoveMemberRequest>,
    ) -> Result<Response<v1::RemoveMemberResponse>, Status> {
        drop(self.serving()?);
        let id = request.into_inner().member_id;
        if let Some(replica) = self.database.state().read_replicas.get_mut(&id) {
            replica.standing = Standing::Removed;
            return Ok(Response::new(v1::RemoveMemberResponse::default()));
        }
        self.database.write(|state| state.ask_removal(id))?;
        let progress = Some(self.database.state().progress(id));
        Ok(Response::new(v1::RemoveMemberResponse { progress }))
    }
}

type Stream<T> = tokio_stream::Iter<std::vec::IntoIter<Result<T, Status>>>;

#[tonic::async_trait]
impl ClusterService for Process {
    type ExecuteQueryStream = Stream<v1::ExecuteQueryResponse>;
    type SubscribeEventsStream = Stream<v1::ClusterEvent>;

    async fn get_status(&self, _: Request<v1::GetStatusRequest>) -> Result<Response<v1::GetStatusResponse>, Status> {
        Ok(Response::new(self.serving()?.status(&self.pod)))
    }

    async fn join_cluster(
        &self,
        request: Request<v1::JoinClusterRequest>,
    ) -> Result<Response<v1::JoinClusterResponse>, Status> {
        drop(self.serving()?);
        let (member_id, standing) = self.database.write(|state| state.join(request.into_inner()))?;
        let state = match standing {
            Standing::Joining => v1::MemberState::Joining,
            Standing::Active | Standing::Draining { .. } | Standing::Removed => v1::MemberState::Active,
        };
        let cluster_id = self.database.state().cluster_id.clone();
        Ok(Response::new(v1::JoinClusterResponse {
            cluster_id,
            member_id,
            state: state.into(),
        }))
    }

    async fn get_history(&self, _: Request<v1::GetHistoryRequest>) -> Result<Response<v1::GetHistoryResponse>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn execute_operation(
        &self,
        _: Request<v1::ExecuteOperationRequest>,
    ) -> Result<Response<v1::ExecuteOperationResponse>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn execute_query(
        &self,
        _: Request<v1::ExecuteQueryRequest>,
    ) -> Result<Response<Self::ExecuteQueryStream>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn check_health(
        &self,
        _: Request<v1::CheckHealthRequest>,
    ) -> Result<Response<v1::CheckHealthResponse>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn subscribe_events(
        &self,
        _: Request<v1::SubscribeEventsRequest>,
    ) -> Result<Response<Self::SubscribeEventsStream>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn leave_cluster(
        &self,
        _: Request<v1::LeaveClusterRequest>,
    ) -> Result<Response<v1::LeaveClusterResponse>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }

    async fn get_cluster_config(
        &self,
        _: Request<v1::GetClusterConfigRequest>,
    ) -> Result<Response<v1::GetClusterConfigResponse>, Status> {
        Err(Status::unimplemented("the operator has no business here"))
    }
}

#[tonic::async_trait]
impl v1::change_service_server::ChangeService for Process {
    async fn set_changes(
        &self,
        request: Request<v1::SetChangesRequest>,
    ) -> Result<Response<v1::SetChangesResponse>, Status> {
        drop(self.serving()?);
        self.database.write(|state| {
            state.retention_s = request.into_inner().retention_s;
            Ok(Response::new(v1::SetChangesResponse {}))
        })
    }

    async fn find_snapshot(
        &self,
        _: Request<v1::FindSnapshotRequest>,
    ) -> Result<Response<v1::FindSnapshotResponse>, Status> {
        Err(Status::unimplemented("the operator does not call this"))
    }

    async fn read_changes(
        &self,
        _: Request<v1::ReadChangesRequest>,
    ) -> Result<Response<v1::ReadChangesResponse>, Status> {
        Err(Status::unimplemented("the operator does not call this"))
    }

    async fn note_archived(
        &self,
        _: Request<v1::NoteArchivedRequest>,
    ) -> Result<Response<v1::NoteArchivedResponse>, Status> {
        Err(Status::unimplemented("the operator does not call this"))
    }

    async fn begin_replay(
        &self,
        _: Request<v1::BeginReplayRequest>,
    ) -> Result<Response<v1::BeginRestoreResponse>, Status> {
        Err(Status::unimplemented("the operator does not call this"))
    }

    async fn set_read_only(
        &self,
        _: Request<v1::SetReadOnlyRequest>,
    ) -> Result<Response<v1::SetReadOnlyResponse>, Status> {
        Err(Status::unimplemented("the operator does not call this"))
    }

    async fn promote(&self, _: Request<v1::PromoteRequest>) -> Result<Response<v1::PromoteResponse>, Status> {
        Err(Status::unimplemented("the operator does not call this"))
    }
}
