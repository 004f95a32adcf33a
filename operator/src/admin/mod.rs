//! The operator's side of the database's admin and cluster services. Every call has a deadline and a bound on how
//! many run at once; nothing is retried here, because the next pass decides anew.

mod call;
mod issuers;
mod resources;
mod route;

use std::sync::Arc;

pub use call::CallError;
use call::call;
use kotoba_proto::v1;
use kotoba_proto::v1::access_service_client::AccessServiceClient;
pub use route::{Port, Route, Target, by_pod_ip};
use tokio::sync::Semaphore;
use tonic::transport::Channel;

/// Calls that run at the same time, of all clusters together. A hundred clusters must not open a thousand sockets.
const MAX_CALLS: usize = 32;

/// Calls members of any cluster.
#[derive(Clone)]
pub struct Admin {
    route: Route,
    slots: Arc<Semaphore>,
}

impl Admin {
    /// `route` turns a target into a host and port; [`by_pod_ip`] does outside of tests.
    pub fn new(route: Route) -> Self {
        Admin {
            route,
            slots: Arc::new(Semaphore::new(MAX_CALLS)),
        }
    }

    /// Asks a process for its identity; answered in every state.
    pub async fn who_am_i(&self, target: &Target) -> Result<v1::WhoAmIResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.who_am_i(v1::WhoAmIRequest {}).await
        })
        .await
    }

    pub async fn get_status(&self, target: &Target) -> Result<v1::GetStatusResponse, CallError> {
        call(self, target, Port::Client, async |channel| {
            let mut client = v1::cluster_service_client::ClusterServiceClient::new(channel);
            client.get_status(v1::GetStatusRequest {}).await
        })
        .await
    }

    pub async fn bootstrap(
        &self,
        target: &Target,
        request: v1::BootstrapRequest,
    ) -> Result<v1::BootstrapResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.bootstrap(request).await
        })
        .await
    }

    pub async fn join(
        &self,
        target: &Target,
        request: v1::JoinClusterRequest,
    ) -> Result<v1::JoinClusterResponse, CallError> {
        call(self, target, Port::Client, async |channel| {
            let mut client = v1::cluster_service_client::ClusterServiceClient::new(channel);
            client.join_cluster(request).await
        })
        .await
    }

    pub async fn list_users(&self, target: &Target) -> Result<v1::ListUsersResponse, CallError> {
        call(self, target, Port::Users, async |channel| {
            AccessServiceClient::new(channel)
                .list_users(v1::ListUsersRequest {})
                .await
        })
        .await
    }

    pub async fn set_user(&self, target: &Target, request: v1::SetUserRequest) -> Result<(), CallError> {
        let set = async |channel| AccessServiceClient::<Channel>::new(channel).set_user(request).await;
        call(self, target, Port::Users, set).await.map(drop)
    }

    pub async fn remove_user(&self, target: &Target, name: String) -> Result<(), CallError> {
        let request = v1::RemoveUserRequest { name };
        let remove = async |channel| AccessServiceClient::<Channel>::new(channel).remove_user(request).await;
        call(self, target, Port::Users, remove).await.map(drop)
    }

    pub async fn set_policy(&self, target: &Target, request: v1::SetPolicyRequest) -> Result<(), CallError> {
        let set = async |channel| AccessServiceClient::<Channel>::new(channel).set_policy(request).await;
        call(self, target, Port::Users, set).await.map(drop)
    }

    pub async fn set_location(&self, target: &Target, request: v1::SetLocationRequest) -> Result<(), CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.set_location(request).await
        })
        .await
        .map(drop)
    }

    pub async fn set_last_resort(
        &self,
        target: &Target,
        last_resort: bool,
    ) -> Result<v1::SetLastResortResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.set_last_resort(v1::SetLastResortRequest { last_resort }).await
        })
        .await
    }

    pub async fn rebalance(&self, target: &Target) -> Result<v1::RebalanceResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.rebalance(v1::RebalanceRequest { dry_run: false }).await
        })
        .await
    }

    pub async fn scale(&self, target: &Target, request: v1::ScaleRequest) -> Result<v1::ScaleResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.scale(request).await
        })
        .await
    }

    pub async fn set_regions(&self, target: &Target, order: Vec<String>) -> Result<v1::SetRegionsResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.set_regions(v1::SetRegionsRequest { order }).await
        })
        .await
    }

    pub async fn set_changes(&self, target: &Target, retention_s: u32) -> Result<v1::SetChangesResponse, CallError> {
        call(self, target, Port::Client, async |channel| {
            let mut client = v1::change_service_client::ChangeServiceClient::new(channel);
            client.set_changes(v1::SetChangesRequest { retention_s }).await
        })
        .await
    }

    pub async fn join_as_read_replica(
        &self,
        target: &Target,
        request: v1::JoinClusterRequest,
    ) -> Result<v1::JoinClusterResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.join_as_read_replica(request).await
        })
        .await
    }

    pub async fn drain(&self, target: &Target, request: v1::DrainRequest) -> Result<v1::DrainResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.drain(request).await
        })
        .await
    }

    pub async fn cancel_drain(&self, target: &Target, member_id: u64) -> Result<v1::CancelDrainResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.cancel_drain(v1::CancelDrainRequest { member_id }).await
        })
        .await
    }

    pub async fn remove_member(&self, target: &Target, member_id: u64) -> Result<v1::RemoveMemberResponse, CallError> {
        call(self, target, Port::Peer, async |channel| {
            let mut client = v1::admin_service_client::AdminServiceClient::new(channel);
            client.remove_member(v1::RemoveMemberRequest { member_id }).await
        })
        .await
    }
}
