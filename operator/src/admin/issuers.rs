//! The calls about the issuers of tokens.

use kotoba_proto::v1;
use kotoba_proto::v1::issuer_service_client::IssuerServiceClient;
use tonic::transport::Channel;

use super::{Admin, CallError, Port, Target, call};

impl Admin {
    pub async fn list_issuers(&self, target: &Target) -> Result<v1::ListIssuersResponse, CallError> {
        let send = async |channel| {
            IssuerServiceClient::<Channel>::new(channel)
                .list_issuers(v1::ListIssuersRequest {})
                .await
        };
        call(self, target, Port::Users, send).await
    }

    pub async fn set_issuer(
        &self,
        target: &Target,
        settings: v1::SetIssuerRequest,
        options: Option<v1::IssuerOptions>,
    ) -> Result<(), CallError> {
        let send = async |channel| {
            let mut client = IssuerServiceClient::<Channel>::new(channel);
            // An older image has only the first of these calls.
            if options.is_none() {
                return client.set_issuer(settings).await;
            }
            let settings = Some(settings);
            client
                .set_issuer_with_options(v1::SetIssuerWithOptionsRequest { settings, options })
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }

    pub async fn remove_issuer(&self, target: &Target, request: v1::RemoveIssuerRequest) -> Result<(), CallError> {
        let send = async |channel| {
            IssuerServiceClient::<Channel>::new(channel)
                .remove_issuer(request)
                .await
        };
        call(self, target, Port::Users, send).await.map(drop)
    }
}
