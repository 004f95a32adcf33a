//! How many members must stay up when pods are evicted, for example while Kubernetes nodes are drained.
//!
//! The number is absolute: `maxUnavailable` is counted against the StatefulSet's replicas, which run ahead of the
//! members while the cluster grows.

use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelectorRequirement;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::{metadata, selector};
use crate::plan::Budget;
use crate::validate::ValidatedCluster;

const POD_NAME_LABEL: &str = "statefulset.kubernetes.io/pod-name";

pub(super) fn build(cluster: &ValidatedCluster, budget: &Budget) -> PodDisruptionBudget {
    let policy = if budget.protects_unready {
        "IfHealthyBudget"
    } else {
        "AlwaysAllow"
    };
    let min_available = i32::try_from(budget.min_available).expect("the spec allows at most 100 members");
    let mut selector = selector(cluster);
    selector.match_expressions = (!budget.exempt_slots.is_empty()).then(|| {
        vec![LabelSelectorRequirement {
            key: POD_NAME_LABEL.to_owned(),
            operator: "NotIn".to_owned(),
            values: Some(budget.exempt_slots.iter().map(|slot| cluster.name.pod(*slot)).collect()),
        }]
    });
    PodDisruptionBudget {
        metadata: metadata(cluster, &cluster.name.name),
        spec: Some(PodDisruptionBudgetSpec {
            min_available: Some(IntOrString::Int(min_available)),
            selector: Some(selector),
            unhealthy_pod_eviction_policy: Some(policy.to_owned()),
            ..PodDisruptionBudgetSpec::default()
        }),
        ..PodDisruptionBudget::default()
    }
}
