//! The calls about the issuers of tokens. Each may be repeated, so each is sent again until the deadline.

use tonic::{Request, Response, Status};

use super::KotobaCluster;
use super::routes::Routed;
use crate::ClusterError;
use crate::v1::issuer_service_client::IssuerServiceClient;
use crate::v1::{
    AwaitKeyRequestRequest, IssuerOptions, ListIssuersRequest, ListedIssuer, RemoveIssuerRequest, SetIssuerKeysRequest,
    SetIssuerRequest, SetIssuerWithOptionsRequest,
};

/// `IssuerService` of issuers.proto, which describes the calls.
#[derive(Clone)]
pub struct IssuerCalls(pub KotobaCluster);

impl IssuerCalls {
    pub async fn list(&self) -> Result<Vec<ListedIssuer>, ClusterError> {
        let listed = self.call(ListIssuersRequest {}, |mut client, request| async move {
            client.list_issuers(request).await
        });
        Ok(listed.await?.issuers)
    }

    pub async fn set(&self, request: SetIssuerRequest) -> Result<(), ClusterError> {
        let set = self.call(request, |mut client, request| async move {
            client.set_issuer(request).await
        });
        set.await.map(drop)
    }

    pub async fn set_with_options(
        &self,
        settings: SetIssuerRequest,
        options: IssuerOptions,
    ) -> Result<(), ClusterError> {
        let request = SetIssuerWithOptionsRequest {
            settings: Some(settings),
            options: Some(options),
        };
        let set = self.call(request, |mut client, request| async move {
            client.set_issuer_with_options(request).await
        });
        set.await.map(drop)
    }

    /// Waits some seconds. Returns whether the issuer's counter of key requests differs from `seen`.
    pub async fn await_key_request(&self, name: String, seen: u64) -> Result<bool, ClusterError> {
        let answer = self.call(
            AwaitKeyRequestRequest { name, seen },
            |mut client, request| async move { client.await_key_request(request).await },
        );
        Ok(answer.await?.is_requested)
    }

    pub async fn set_keys(&self, request: SetIssuerKeysRequest) -> Result<(), ClusterError> {
        let set = self.call(request, |mut client, request| async move {
            client.set_issuer_keys(request).await
        });
        set.await.map(drop)
    }

    pub async fn remove(&self, name: String) -> Result<(), ClusterError> {
        let removed = self.call(RemoveIssuerRequest { name }, |mut client, request| async move {
            client.remove_issuer(request).await
        });
        removed.await.map(drop)
    }

    async fn call<M: Clone, T, Answer: Future<Output = Result<Response<T>, Status>>>(
        &self,
        message: M,
        send: impl Fn(IssuerServiceClient<Routed>, Request<M>) -> Answer,
    ) -> Result<T, ClusterError> {
        let send = |connection, request| send(IssuerServiceClient::new(connection), request);
        self.0.call_alone(None, message, send).await
    }
}
