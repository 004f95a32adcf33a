//! Who owns an object, and so with what it would be deleted.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;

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

/// Returns whether an object was left behind by an earlier resource of the same kind and name as `owner`.
///
/// `label` must have the value `cluster`. An owner of the same kind and name no longer exists, because `owner` has that name now.
pub fn is_orphan_of(object: &impl ResourceExt, owner: &OwnerReference, (label, cluster): (&str, &str)) -> bool {
    let is_predecessor = |other: &OwnerReference| other.kind == owner.kind && other.name == owner.name;
    object.labels().get(label).is_some_and(|value| value == cluster)
        && object.owner_references().iter().all(is_predecessor)
}
