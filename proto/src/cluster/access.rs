//! The calls that change users and the policy. Each may be repeated, so each is sent again until the deadline.

use tonic::{Request, Response, Status};

use super::KotobaCluster;
use super::routes::Routed;
use crate::ClusterError;
use crate::v1::access_service_client::AccessServiceClient;
use crate::v1::{
    ExportUsersRequest, ExportUsersResponse, ExportedUser, ImportUsersRequest, ListUsersRequest, RemoveUserRequest,
    SetPolicyRequest, SetUserRequest, User,
};

/// `AccessService` of access.proto, which describes the calls.
#[derive(Clone)]
pub struct AccessCalls(pub KotobaCluster);

impl AccessCalls {
    pub async fn list_users(&self) -> Result<Vec<User>, ClusterError> {
        Ok(self.list_users_with_rights().await?.users)
    }

    pub async fn list_users_with_rights(&self) -> Result<crate::v1::ListUsersResponse, ClusterError> {
        let listed = self.call(ListUsersRequest {}, |mut client, request| async move {
            client.list_users(request).await
        });
        listed.await
    }

    pub async fn set_user(&self, request: SetUserRequest) -> Result<(), ClusterError> {
        let set = self.call(
            request,
            |mut client, request| async move { client.set_user(request).await },
        );
        set.await.map(drop)
    }

    pub async fn remove_user(&self, name: String) -> Result<(), ClusterError> {
        let removed = self.call(RemoveUserRequest { name }, |mut client, request| async move {
            client.remove_user(request).await
        });
        removed.await.map(drop)
    }

    pub async fn set_policy(&self, request: SetPolicyRequest) -> Result<(), ClusterError> {
        let set = self.call(request, |mut client, request| async move {
            client.set_policy(request).await
        });
        set.await.map(drop)
    }

    pub async fn export_users(&self) -> Result<Vec<ExportedUser>, ClusterError> {
        Ok(self.export_users_and_roles().await?.users)
    }

    pub async fn export_users_and_roles(&self) -> Result<ExportUsersResponse, ClusterError> {
        self.call(ExportUsersRequest {}, |mut client, request| async move {
            client.export_users(request).await
        })
        .await
    }

    pub async fn import_users(&self, users: Vec<ExportedUser>) -> Result<(), ClusterError> {
        self.import_users_and_roles(ImportUsersRequest {
            users,
            ..ImportUsersRequest::default()
        })
        .await
    }

    pub async fn import_users_and_roles(&self, request: ImportUsersRequest) -> Result<(), ClusterError> {
        let imported = self.call(request, |mut client, request| async move {
            client.import_users(request).await
        });
        imported.await.map(drop)
    }

    async fn call<R: Clone, T, Fut: Future<Output = Result<Response<T>, Status>>>(
        &self,
        request: R,
        send: impl Fn(AccessServiceClient<Routed>, Request<R>) -> Fut,
    ) -> Result<T, ClusterError> {
        let send = |connection, request| send(AccessServiceClient::new(connection), request);
        self.0.call_alone(None, request, send).await
    }
}
