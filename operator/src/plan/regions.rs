//! Passes `spec.topology.regions` on to the database, and keeps a scale-in from emptying a region.

use super::{Activity, Next, OrderStep, Places, Predicate, Step};
use crate::crd::{Health, MemberState};
use crate::observe::{Catalogue, Observed};
use crate::validate::ValidatedCluster;

/// Returns the step that sets the order, or why it has to wait. It returns none if the database has the order.
pub(super) fn next(cluster: &ValidatedCluster, catalogue: &Catalogue) -> Option<Next> {
    let order = &cluster.topology.regions;
    let present = Vec::from_iter(catalogue.regions.iter().map(|region| &region.name));
    if order.is_empty() || present.iter().copied().eq(order) {
        return None;
    }
    let activity = Activity::Rebalancing;
    if !catalogue.can_scale {
        let message = "this database cannot have regions yet: set spec.image to a release that supports them, and run \
                       `kotoba upgrade finish` when all pods have that image";
        return Some(Next::wait(activity, Predicate::RegionsRefused, message.to_owned()));
    }
    // The database accepts the same regions in another order even while one of them is lost.
    let is_permutation = present.len() == order.len() && order.iter().all(|region| present.contains(&region));
    let mut members = catalogue.members.iter();
    let unwell = members.find(|member| member.state != MemberState::Active || member.health != Health::Alive);
    if let Some(member) = unwell.filter(|_| !is_permutation) {
        let message = format!(
            "the regions are ordered when member {} ({}) is active and alive",
            member.id, member.name
        );
        return Some(Next::wait(activity, Predicate::MembersDown, message));
    }
    let step = OrderStep {
        through: catalogue.answered_by,
        order: order.clone(),
    };
    Some(Next::step(activity, Step::OrderRegions(step)))
}

/// Explains why the members that stay after a scale-in could not survive the loss of a region.
pub(super) fn too_few_regions(
    cluster: &ValidatedCluster,
    catalogue: &Catalogue,
    places: &Places<'_>,
) -> Option<String> {
    let copies = catalogue.replication_factor as usize;
    let most = copies.saturating_sub(1) / 2;
    let sizes = Vec::from_iter(catalogue.regions.iter().map(|region| {
        let staying = places.staying(cluster.replicas);
        let size = staying
            .filter(|(_, member)| member.region() == Some(&region.name))
            .count();
        (size, &region.name)
    }));
    let room: usize = sizes.iter().map(|(size, _)| most.min(*size)).sum();
    let (size, region) = sizes.into_iter().min()?;
    (size == 0 || room < copies).then(|| {
        format!(
            "with spec.replicas at {}, region {region} would keep {size} members, because the pods with the highest numbers \
             leave. That is too few to survive the loss of a region with {copies} copies. Nothing is removed: set \
             spec.replicas back, or to a higher number",
            cluster.replicas
        )
    })
}

/// Returns advice for a founding that waits for pods while some region has none, or an empty text.
pub(super) fn founding_advice(cluster: &ValidatedCluster, observed: &Observed) -> String {
    let pods = || observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    let has_pod = |region: &str| {
        pods().any(|pod| {
            pod.zone
                .as_ref()
                .is_some_and(|zone| zone.starts_with(&format!("{region}/")))
        })
    };
    let is_refused = pods().any(|pod| pod.host.is_none() && pod.trouble.is_some());
    let mut regions = cluster.topology.regions.iter();
    match regions.find(|region| is_refused && !has_pod(region)) {
        Some(region) => format!(
            ". No pod runs in region {region}: check its spelling, and that a Kubernetes node has the label {}={region}",
            cluster.topology.region_key()
        ),
        None => String::new(),
    }
}
