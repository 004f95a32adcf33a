//! What is known of the issuers of tokens: those of the database, and that of Kubernetes itself.

use kotoba_proto::v1::ListedIssuer;
use kube::Client;
use serde::Deserialize;

use super::SeenJob;
use crate::crd::{ConditionType, KotobaClusterStatus, condition_of};
use crate::refusal::words;
use crate::validate::ValidatedCluster;

#[derive(Clone, Debug, Default)]
pub struct Issuers {
    /// It is none if the database was not asked, or did not answer. The error is the cause of a refusal.
    pub listed: Option<Result<Vec<ListedIssuer>, String>>,
    /// It is read only for `spec.access.serviceAccounts`.
    pub kubernetes: Option<Result<KubernetesIssuer, String>>,
    /// The jobs that fetch keys.
    pub jobs: Vec<SeenJob>,
}

#[derive(Clone, Debug)]
pub struct KubernetesIssuer {
    pub url: String,
    /// A JSON Web Key Set.
    pub keys: String,
}

#[derive(Deserialize)]
struct Discovery {
    issuer: String,
}

/// The condition is written before the first issuer is set, and stays until the last one is removed.
pub fn has_issuer_condition(recorded: &KotobaClusterStatus) -> bool {
    condition_of(&recorded.conditions, ConditionType::TokensAccepted).is_some()
}

/// Kubernetes lets every service account read these two paths, unless an administrator has changed that.
pub(super) async fn read_kubernetes_issuer(
    client: &Client,
    cluster: &ValidatedCluster,
) -> Option<Result<KubernetesIssuer, String>> {
    if !cluster.security.accepts_service_accounts() {
        return None;
    }
    let read = async {
        let discovery = fetch(client, "/.well-known/openid-configuration").await?;
        let discovery: Discovery = serde_json::from_str(&discovery)
            .map_err(|_| "the discovery document of the API server names no issuer".to_owned())?;
        Ok(KubernetesIssuer {
            url: discovery.issuer,
            keys: fetch(client, "/openid/v1/jwks").await?,
        })
    };
    Some(read.await)
}

async fn fetch(client: &Client, path: &str) -> Result<String, String> {
    let request = axum::http::Request::get(path).body(Vec::new());
    let fetched = client.request_text(request.expect("the path is valid")).await;
    fetched.map_err(|error| format!("cannot read {path} from the API server: {}", words(&error)))
}
