//! Whether a full ResourceQuota has room for a pod that replaces another.
//!
//! The numbers come from the API server's refusal of a dry run. Unlike the quota objects, it accounts for scopes and for the
//! defaults of a LimitRange, and needs no further right. It names only the first quota that is exceeded.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, Pod, ResourceRequirements};

use crate::validate::quantity;

/// Sums of fractions of a CPU are not exact.
const TOLERANCE: f64 = 1e-6;

pub(super) fn is_exceeded(refusal: &str) -> bool {
    refusal.contains("exceeded quota")
}

/// Returns whether the refused pod fits once `old` is gone. A refusal without numbers counts as room.
pub(super) fn has_room_without(refusal: &str, old: &Pod) -> bool {
    let used = amounts(refusal, "used: ");
    let limited = amounts(refusal, "limited: ");
    amounts(refusal, "requested: ")
        .into_iter()
        .all(|(resource, requested)| {
            let known = used.get(resource).zip(limited.get(resource));
            known.is_none_or(|(used, limit)| used - usage(old, resource) + requested <= limit + TOLERANCE)
        })
}

/// Reads one list of `requested: limits.cpu=1,pods=1, used: limits.cpu=3,pods=3, limited: limits.cpu=3,pods=3`.
fn amounts<'a>(refusal: &'a str, heading: &str) -> BTreeMap<&'a str, f64> {
    let rest = refusal.split_once(heading).map_or("", |(_, rest)| rest);
    let list = rest.split(' ').next().unwrap_or_default();
    list.split(',')
        .filter_map(|pair| {
            let (resource, amount) = pair.split_once('=')?;
            Some((resource, quantity(amount)?))
        })
        .collect()
}

/// Returns what a quota charges for a pod.
fn usage(pod: &Pod, resource: &str) -> f64 {
    let Some(spec) = &pod.spec else { return 0.0 };
    if matches!(resource, "pods" | "count/pods") {
        return 1.0;
    }
    let is_limit = resource.starts_with("limits.");
    let name = resource.trim_start_matches("limits.").trim_start_matches("requests.");
    let amount = |resources: Option<&ResourceRequirements>| {
        let resources = resources?;
        let amounts = if is_limit {
            &resources.limits
        } else {
            &resources.requests
        };
        quantity(&amounts.as_ref()?.get(name)?.0)
    };
    let of_container = |container: &Container| amount(container.resources.as_ref()).unwrap_or(0.0);
    // An init container that restarts is a sidecar, and runs beside all later containers.
    let mut sidecars = 0.0_f64;
    let mut while_starting = 0.0_f64;
    for container in spec.init_containers.iter().flatten() {
        while_starting = while_starting.max(sidecars + of_container(container));
        if container.restart_policy.as_deref() == Some("Always") {
            sidecars += of_container(container);
        }
    }
    let while_running = sidecars + spec.containers.iter().map(of_container).sum::<f64>();
    let overhead = spec.overhead.as_ref().and_then(|all| quantity(&all.get(name)?.0));
    amount(spec.resources.as_ref()).unwrap_or(while_running.max(while_starting)) + overhead.unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_successor_gets_what_its_predecessor_frees() {
        let resources = json!({ "requests": { "cpu": "100m" }, "limits": { "memory": "1Gi" } });
        let old: Pod = serde_json::from_value(json!({ "spec": {
            "containers": [{ "name": "kotoba", "resources": resources }],
            "initContainers": [
                { "name": "once", "resources": resources },
                { "name": "proxy", "restartPolicy": "Always", "resources": resources },
            ],
        }}))
        .unwrap();
        for (resource, requested, used, limited, has_room) in [
            ("limits.memory", "2Gi", "6Gi", "6Gi", true),
            ("limits.memory", "3Gi", "6Gi", "7Gi", true),
            ("limits.memory", "4Gi", "6Gi", "7Gi", false),
            ("limits.memory", "2Gi", "6Gi", "4Gi", false),
            ("requests.cpu", "200m", "600m", "600m", true),
            ("cpu", "201m", "600m", "600m", false),
            ("count/pods", "1", "3", "2", false),
        ] {
            let refusal = format!(
                "pods \"g-dry-run\" is forbidden: exceeded quota: team, requested: {resource}={requested},pods=1, \
                 used: {resource}={used},pods=3, limited: {resource}={limited},pods=3"
            );
            assert_eq!(has_room_without(&refusal, &old), has_room, "{refusal}");
        }
    }
}
