//! The identity of the pods. It has no rights and no token: the database never talks to Kubernetes.

use k8s_openapi::api::core::v1::ServiceAccount;

use super::metadata_with;
use crate::validate::ValidatedCluster;

pub(super) fn build(cluster: &ValidatedCluster) -> ServiceAccount {
    ServiceAccount {
        metadata: metadata_with(cluster, &cluster.name.name, &cluster.service_account),
        automount_service_account_token: Some(false),
        ..ServiceAccount::default()
    }
}
