//! Calls to `AdminService`, which answers on the peer port, also in a process with an empty disk.

use std::future::Future;
use std::time::Duration;

use kotoba_proto::ClusterError;
use kotoba_proto::calls::CallChannel;
use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_proto::v1::{
    BootstrapRequest, BootstrapResponse, CancelDrainRequest, DrainRequest, FinishUpgradeRequest, GetStatusResponse,
    MemberHealth, MemberProgress, MemberState, RebalanceRequest, RebalanceResponse, RemoveMemberRequest, ScaleRequest,
    ScaleResponse, SetRegionsRequest, WhoAmIRequest, WhoAmIResponse,
};
use tonic::{Response, Status};

use kotoba_terminal::{CliError, ClientArgs};

/// The admin side of one member. Each call is tried once: a person is watching, and can call again.
pub(super) struct Admin {
    address: String,
    deadline: Duration,
    client: AdminServiceClient<CallChannel>,
}

impl Admin {
    pub(super) fn new(peer_address: &str, client: &ClientArgs) -> Result<Self, ClusterError> {
        Ok(Admin {
            address: peer_address.to_owned(),
            deadline: client.deadline(),
            client: AdminServiceClient::new(client.credentials.channel(peer_address)?),
        })
    }

    /// Connects to the peer address that the user has typed, or else to one that the status lists.
    ///
    /// Behind a port-forward, a listed address can belong to another cluster, so the member there has to name the same one.
    pub(super) async fn of_cluster(
        typed: Option<&str>,
        status: &GetStatusResponse,
        client: &ClientArgs,
    ) -> Result<Self, CliError> {
        if let Some(address) = typed {
            return Ok(Admin::new(address, client)?);
        }
        let admin = Admin::new(&peer_to_ask(status)?, client)?;
        let found = admin.who_am_i().await?.cluster_id;
        // A process that belongs to no cluster refuses the requests by itself.
        if !found.is_empty() && found != status.cluster_id {
            return Err(ClusterError::Refused(format!(
                "the cluster {} lists the peer address {}, but from this machine that address reaches the cluster {found}: \
                 run the command where the members' own addresses apply",
                status.cluster_id, admin.address
            ))
            .into());
        }
        Ok(admin)
    }

    pub(super) async fn who_am_i(&self) -> Result<WhoAmIResponse, ClusterError> {
        let mut client = self.client.clone();
        self.within_deadline(client.who_am_i(WhoAmIRequest {})).await
    }

    pub(super) async fn bootstrap(&self, request: BootstrapRequest) -> Result<BootstrapResponse, ClusterError> {
        let mut client = self.client.clone();
        self.within_deadline(client.bootstrap(request)).await
    }

    pub(super) async fn rebalance(&self, request: RebalanceRequest) -> Result<RebalanceResponse, ClusterError> {
        let mut client = self.client.clone();
        self.within_deadline(client.rebalance(request)).await
    }

    pub(super) async fn scale(&self, request: ScaleRequest) -> Result<ScaleResponse, ClusterError> {
        let mut client = self.client.clone();
        self.within_deadline(client.scale(request)).await
    }

    pub(super) async fn set_regions(&self, request: SetRegionsRequest) -> Result<(), ClusterError> {
        let mut client = self.client.clone();
        self.within_deadline(client.set_regions(request)).await.map(drop)
    }

    pub(super) async fn finish_upgrade(&self) -> Result<(), ClusterError> {
        let mut client = self.client.clone();
        self.within_deadline(client.finish_upgrade(FinishUpgradeRequest {}))
            .await
            .map(drop)
    }

    pub(super) async fn drain(&self, member_id: u64, lower_copies: bool) -> Result<MemberProgress, ClusterError> {
        let mut client = self.client.clone();
        let request = DrainRequest {
            member_id,
            lower_copies,
        };
        let answer = self.within_deadline(client.drain(request)).await?;
        Ok(answer.progress.unwrap_or_default())
    }

    pub(super) async fn cancel_drain(&self, member_id: u64) -> Result<MemberProgress, ClusterError> {
        let mut client = self.client.clone();
        let answer = self
            .within_deadline(client.cancel_drain(CancelDrainRequest { member_id }))
            .await?;
        Ok(answer.progress.unwrap_or_default())
    }

    pub(super) async fn remove_member(&self, member_id: u64) -> Result<MemberProgress, ClusterError> {
        let mut client = self.client.clone();
        let answer = self
            .within_deadline(client.remove_member(RemoveMemberRequest { member_id }))
            .await?;
        Ok(answer.progress.unwrap_or_default())
    }

    async fn within_deadline<T>(
        &self,
        call: impl Future<Output = Result<Response<T>, Status>>,
    ) -> Result<T, ClusterError> {
        match tokio::time::timeout(self.deadline, call).await {
            Ok(Ok(response)) => Ok(response.into_inner()),
            Ok(Err(status)) => Err(ClusterError::from_status(&status, &self.address)),
            Err(_elapsed) => Err(ClusterError::Timeout {
                deadline: self.deadline,
                last: None,
            }),
        }
    }
}

/// Returns the peer address of the leader, or else that of any healthy member.
fn peer_to_ask(status: &GetStatusResponse) -> Result<String, CliError> {
    let is_well = |health, state| health == MemberHealth::Alive && state == MemberState::Active;
    let leader = status
        .members
        .iter()
        .find(|member| member.id == status.leader_member_id);
    let other = || {
        status
            .members
            .iter()
            .find(|member| is_well(member.health(), member.state()))
    };
    match leader.or_else(other) {
        Some(member) => Ok(member.peer_address.clone()),
        None => Err(CliError::Refused(
            "no member is alive and active; see `kotoba health`".into(),
        )),
    }
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::MemberStatus;

    use super::*;

    fn member(id: u64, health: MemberHealth) -> MemberStatus {
        MemberStatus {
            id,
            peer_address: format!("m{id}:7600"),
            health: health.into(),
            state: MemberState::Active.into(),
            ..MemberStatus::default()
        }
    }

    #[test]
    fn the_leader_is_asked_and_without_one_a_member_that_is_well() {
        let mut status = GetStatusResponse {
            leader_member_id: 3,
            members: vec![
                member(1, MemberHealth::Failed),
                member(2, MemberHealth::Alive),
                member(3, MemberHealth::Alive),
            ],
            ..GetStatusResponse::default()
        };
        assert_eq!(peer_to_ask(&status).unwrap(), "m3:7600");
        status.leader_member_id = 0;
        assert_eq!(peer_to_ask(&status).unwrap(), "m2:7600");
        status.members.truncate(1);
        assert!(peer_to_ask(&status).is_err());
    }
}
