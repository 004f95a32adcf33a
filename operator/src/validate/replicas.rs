//! Decides how many members a value of `spec.replicas` stands for.

use kube::ResourceExt;

use super::SAFE_COPIES;
use super::{Invalid, MAX_REPLICAS};
use crate::crd::{KotobaCluster, MemberState};

/// Parts of the names under which autoscalers write. A HorizontalPodAutoscaler writes under the name of the program that runs it.
const AUTOSCALERS: [&str; 6] = [
    "controller-manager",
    "autoscaler",
    "downscaler",
    "keda",
    "k3s",
    "vpa-recommender",
];

/// Returns the number of members that the cluster is to have.
///
/// With `replicas: 0` the cluster keeps the members that it has. An autoscaler cannot go below the number of copies.
pub(super) fn wanted(cluster: &KotobaCluster) -> Result<u32, Invalid> {
    let typed = cluster.spec.replicas;
    let asked = u32::try_from(typed).ok().filter(|asked| *asked <= MAX_REPLICAS);
    let asked = asked.ok_or(Invalid::Replicas(typed))?;
    let members = known_members(cluster);
    if asked == 0 {
        return Ok(members.unwrap_or(1));
    }
    if !is_set_by_autoscaler(cluster) {
        return Ok(asked);
    }
    let recorded = || cluster.status.as_ref()?.partitions.as_ref()?.replication_factor;
    let copies = recorded().map_or(SAFE_COPIES, i32::unsigned_abs);
    Ok(asked.max(copies.min(members.unwrap_or(copies))))
}

fn known_members(cluster: &KotobaCluster) -> Option<u32> {
    let members = cluster.status.as_ref()?.members.iter();
    let current = members.filter(|member| member.member_id.is_some() && member.state != MemberState::Removed);
    u32::try_from(current.count()).ok().filter(|count| *count > 0)
}

/// The API server records which client has last written each field.
fn is_set_by_autoscaler(cluster: &KotobaCluster) -> bool {
    let writers = cluster.managed_fields().iter().filter(|entry| {
        let fields = entry.fields_v1.as_ref();
        fields.is_some_and(|fields| fields.0["f:spec"].get("f:replicas").is_some())
    });
    let mut managers = writers
        .map(|entry| entry.manager.as_deref().unwrap_or_default())
        .peekable();
    managers.peek().is_some() && managers.all(|manager| AUTOSCALERS.iter().any(|part| manager.contains(part)))
}
