//! The owners with which the disks would be deleted, as Kubernetes tells it.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;

/// An owner that the controller of a StatefulSet gives to a claim: the claim is deleted when it goes.
pub fn takes_along(owner: &OwnerReference) -> bool {
    matches!(owner.kind.as_str(), "StatefulSet" | "Pod")
}

/// Its controller gives its claims such an owner.
pub fn owns_claims(set: &StatefulSet) -> bool {
    let policy = set
        .spec
        .as_ref()
        .and_then(|spec| spec.persistent_volume_claim_retention_policy.as_ref());
    policy.is_some_and(|policy| {
        [&policy.when_deleted, &policy.when_scaled]
            .into_iter()
            .flatten()
            .any(|when| when == "Delete")
    })
}
