//! Whether the read replicas serve. No other condition depends on this one.

use super::conditions::listing;
use super::verdict::Verdict;
use super::{REFUSED, View, refused_message};
use crate::crd::{Health, MemberState, MemberSummary};
use crate::observe::{Catalogue, HostState};
use crate::validate::ReadGroup;

/// The reason of the condition, and what is wrong with one pod.
type Trouble = (&'static str, String);

/// Returns none if the spec has no read replicas, and nothing is left of former ones.
pub(super) fn ready(view: &View<'_>) -> Option<Verdict> {
    let (objects, failures) = (&view.observed.read_replicas, &view.applied.read_replica_failures);
    if !failures.is_empty() {
        return Some(Verdict::no(REFUSED, refused_message(failures)));
    }
    let pods = Vec::from_iter(view.cluster.read_groups.iter().flat_map(ReadGroup::pods));
    Some(if view.cluster.read_groups.is_empty() {
        return None;
    } else if !objects.taken_names.is_empty() {
        let message = format!(
            "{} exists and belongs to something else: remove it, or give the group another name",
            objects.taken_names.join(", ")
        );
        Verdict::no("NameTaken", message)
    } else if view.cluster.suspend {
        Verdict::no("Suspended", "the pods are stopped and their disks kept")
    } else if view.cluster_id.is_none() || view.plan.is_closed {
        Verdict::no("Pending", "the read replicas start when the database is initialized")
    } else if let Some(catalogue) = view.current() {
        of_pods(view, catalogue, &pods)
    } else {
        Verdict::unreachable()
    })
}

pub(super) fn summaries(view: &View<'_>) -> Vec<MemberSummary> {
    let summary = |name: String| {
        let slot = view.observed.read_replicas.slots.get(&name);
        let pod = slot.and_then(|slot| slot.pod.as_ref());
        let mut listed = view
            .current()
            .into_iter()
            .flat_map(|catalogue| &catalogue.read_replicas);
        let member = listed
            .rfind(|replica| replica.member.name == name)
            .map(|replica| &replica.member);
        let unlisted = view.current().map_or(MemberState::Unknown, |_| MemberState::Pending);
        MemberSummary {
            member_id: member.map(|member| member.id.cast_signed()),
            pod_uid: pod.map(|pod| pod.uid.clone()),
            disk_id: member.map(|member| member.disk_id.clone()),
            zone: pod.and_then(|pod| pod.zone.clone()).filter(|zone| !zone.is_empty()),
            state: member.map_or(unlisted, |member| member.state),
            health: member.map_or(Health::Unknown, |member| member.health),
            since: None,
            starting: false,
            resize_refused: None,
            replicas: member.map_or(0, |member| member.replicas.cast_signed()),
            leaders: 0,
            slot: name,
        }
    };
    view.cluster
        .read_groups
        .iter()
        .flat_map(ReadGroup::pods)
        .map(summary)
        .collect()
}

fn of_pods(view: &View<'_>, catalogue: &Catalogue, pods: &[String]) -> Verdict {
    if !catalogue.can_scale {
        let message = "this database cannot have read replicas yet: set spec.image to a release that supports them, and run \
                       `kotoba upgrade finish` when all pods have that image";
        return Verdict::no("UpgradeNeeded", message);
    }
    let troubles = pods.iter().filter_map(|pod| {
        let (reason, text) = trouble(view, catalogue, pod)?;
        Some((reason, format!("{pod} {text}")))
    });
    let (reasons, texts): (Vec<_>, Vec<_>) = troubles.unzip();
    if let Some(reason) = reasons.first() {
        return Verdict::no(reason, listing(texts));
    }
    let serving = format!("{0} of {0} read replicas serve", pods.len());
    match view.observed.read_replicas.sets.values().any(|set| set.is_rolling) {
        true => Verdict::yes(
            "Updating",
            format!("{serving}, and not all of their pods match the spec yet"),
        ),
        false => Verdict::yes("Serving", serving),
    }
}

fn trouble(view: &View<'_>, catalogue: &Catalogue, name: &str) -> Option<Trouble> {
    let slot = view.observed.read_replicas.slots.get(name);
    let Some(pod) = slot.and_then(|slot| slot.pod.as_ref()) else {
        let text = "has no pod yet: if that lasts, see the events of its StatefulSet";
        return Some(("Starting", text.to_owned()));
    };
    if let Some(host) = pod.host.as_ref().filter(|host| host.state != HostState::Ready) {
        return Some((
            "Down",
            format!("is on the Kubernetes node {}, which is not ready", host.name),
        ));
    }
    if let Some(trouble) = &pod.trouble {
        return Some(("Starting", format!("does not run: {trouble}")));
    }
    let Some(replica) = catalogue
        .read_replicas
        .iter()
        .rfind(|replica| replica.member.name == name)
    else {
        return Some(("Starting", "has not joined yet".to_owned()));
    };
    let member = &replica.member;
    let behind = catalogue.partitions.saturating_sub(replica.partitions_in_sync);
    if member.disk_full {
        Some((
            "DiskFull",
            "has a full disk: raise storage.size of its group".to_owned(),
        ))
    } else if member.state == MemberState::Joining {
        Some(("Copying", format!("is joining: {}", member.waiting_for)))
    } else if member.health != Health::Alive {
        Some(("Down", "does not answer".to_owned()))
    } else if behind > 0 {
        Some((
            "Behind",
            format!("is behind in {behind} partitions, and passes their reads on"),
        ))
    } else {
        (!pod.ready).then(|| ("Starting", "is not ready yet".to_owned()))
    }
}
