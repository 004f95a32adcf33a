//! Whether the cluster takes writes. The reason of this condition is the column MODE of `kubectl get`.

use std::collections::BTreeSet;

use super::View;
use super::conditions::{available, listing};
use super::verdict::Verdict;
use crate::crd::ConditionStatus;

pub(super) fn of(view: &View<'_>) -> Verdict {
    if available(view).status == ConditionStatus::False {
        return Verdict::no("Unavailable", "the condition Available says why");
    }
    let Some(catalogue) = view.current() else {
        return Verdict::unreachable();
    };
    let follow = catalogue.follow.as_ref();
    if follow.is_some_and(|follow| !follow.is_promoted || !follow.building.is_empty()) {
        let message = format!(
            "a follower takes no writes until it is promoted: see `kubectl kotoba promote {} --help`",
            view.cluster.name.name
        );
        return Verdict::no("Following", message);
    }
    if catalogue.changes.is_some_and(|changes| changes.is_read_only) {
        let message = format!(
            "a switchover or an administrator has made this cluster read-only. Unless another cluster has taken its place, \
             run `kubectl exec {} -- /kotoba read-only off`",
            view.cluster.name.pod(0)
        );
        return Verdict::no("ReadOnly", message);
    }
    let full = catalogue.members.iter().filter(|member| member.disk_full);
    let lacks_room = |voters: &BTreeSet<u64>| {
        let count = full.clone().filter(|member| voters.contains(&member.id)).count();
        count > 0 && 2 * count >= voters.len()
    };
    if catalogue.voter_sets.iter().any(lacks_room) {
        let names = listing(full.map(|member| member.name.clone()).collect());
        let message = format!("writes are refused, because the disks of {names} are full: raise spec.storage.size");
        return Verdict::no("DiskFull", message);
    }
    Verdict::yes("Writable", "the cluster takes writes")
}
