//! The calls about the databases and users of `KotobaDatabase` and `KotobaUser` resources.

use kotoba_proto::v1;
use kotoba_proto::v1::resource_service_client::ResourceServiceClient;
use tonic::transport::Channel;

use super::{Admin, CallError, Port, Target, call};

impl Admin {
    pub async fn list_resources(&self, target: &Target) -> Result<v1::ListResourcesResponse, CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .list_resources(v1::ListResourcesRequest {})
                .await
        };
        call(self, target, Port::Users, send).await
    }

    pub async fn create_database(&self, target: &Target, request: v1::CreateDatabaseRequest) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .create_database(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn create_database_with_options(
        &self,
        target: &Target,
        request: v1::CreateDatabaseWithOptionsRequest,
    ) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .create_database_with_options(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn note_database(&self, target: &Target, request: v1::NoteDatabaseRequest) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .note_database(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn set_database_limits(
        &self,
        target: &Target,
        request: v1::SetDatabaseLimitsRequest,
    ) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .set_database_limits(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn drop_database(&self, target: &Target, request: v1::DropDatabaseRequest) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .drop_database(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn set_managed_user(&self, target: &Target, request: v1::SetManagedUserRequest) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .set_managed_user(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn remove_managed_user(
        &self,
        target: &Target,
        request: v1::RemoveManagedUserRequest,
    ) -> Result<(), CallError> {
        let send = async |channel| {
            ResourceServiceClient::<Channel>::new(channel)
                .remove_managed_user(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }
}
