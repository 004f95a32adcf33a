//! Decides whether a cluster without `spec.access` requires a login. It does if the operator has founded it so.
//!
//! The claims record that before the founding, because they outlast the resource. An image before 0.6.0 stores no policy when it
//! founds, so its pods refuse anonymous clients by a setting until the operator has stored one. That setting would also close the
//! data of an open cluster, so no pod may keep it there.

use super::{Activity, Next, PodStep, Predicate, Step, founding};
use crate::crd::Role;
use crate::observe::{Observed, Pod};
use crate::validate::ValidatedCluster;

/// This release has no logins. Its clusters are founded open, and an upgrade must not close them.
const VERSION_WITHOUT_LOGINS: &str = "0.1.0";

/// Returns whether the cluster is closed although its spec has no `access`. Volumes count as empty until they are known not to be.
pub(super) fn is_closed_by_default(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    cluster.security.access.is_none() && (founding::has_not_begun(observed) || noted_cluster(observed).is_some())
}

/// Returns the id that all claims are to have as the note of a closed founding.
pub(super) fn note<'a>(cluster: &'a ValidatedCluster, observed: &'a Observed) -> Option<&'a str> {
    if !founding::has_not_begun(observed) {
        return noted_cluster(observed);
    }
    let mut processes = observed.identities();
    let has_logins = processes.all(|(_, identity)| identity.version != VERSION_WITHOUT_LOGINS);
    (has_logins && cluster.security.anonymous() == Some(Role::None)).then_some(cluster.uid.as_str())
}

/// Returns the note of a claim, unless it is about another cluster than that on the disks.
fn noted_cluster(observed: &Observed) -> Option<&str> {
    let on_disks = observed.clusters_on_disks();
    let mut notes = observed.founded_closed();
    notes.find(|noted| match observed.recorded.cluster_id.as_deref() {
        Some(latched) => latched == *noted,
        None => on_disks.is_empty() || on_disks.contains_key(noted),
    })
}

/// Replaces a pod on an empty disk that would serve anonymous clients after the founding.
pub(super) fn before_founding(cluster: &ValidatedCluster, observed: &Observed) -> Option<Next> {
    if !cluster.security.is_closed_by_default() || !founding::has_not_begun(observed) {
        return None;
    }
    replace_pod(cluster, observed, |pod| !pod.is_closed_by_default)
}

/// Replaces a pod that this resource has closed because its claim did not tell of the data on its disk.
pub(super) fn before_opening(cluster: &ValidatedCluster, observed: &Observed) -> Option<Next> {
    if cluster.security.has_admin() || observed.clusters_on_disks().contains_key(cluster.uid.as_str()) {
        return None;
    }
    replace_pod(cluster, observed, |pod| {
        pod.is_closed_by_default && pod.created >= cluster.created
    })
}

fn replace_pod(cluster: &ValidatedCluster, observed: &Observed, is_wrong: impl Fn(&Pod) -> bool) -> Option<Next> {
    let mut pods = (observed.slots.iter()).filter_map(|(slot, seen)| Some((*slot, seen.pod.as_ref()?)));
    let (slot, pod) = pods.find(|(_, pod)| is_wrong(pod))?;
    let set = observed.stateful_set.as_ref();
    let is_template_right = set.is_some_and(|set| set.seen && set.is_closed_by_default != pod.is_closed_by_default);
    if pod.deleting || !is_template_right {
        let message = format!(
            "pod {} is being recreated, because it has the wrong role for clients without a login",
            cluster.name.pod(slot)
        );
        return Some(Next::wait(Activity::Bootstrapping, Predicate::PodsStarting, message));
    }
    let uid = pod.uid.clone();
    Some(Next::step(
        Activity::Bootstrapping,
        Step::DeletePod(PodStep { slot, uid }),
    ))
}
