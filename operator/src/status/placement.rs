//! Whether the loss of one Kubernetes node or of one zone would stop the cluster.

use std::collections::BTreeMap;

use super::View;
use super::conditions::listing;
use super::verdict::Verdict;
use crate::observe::{Catalogue, Host};
use crate::plan::Places;
use crate::validate::SAFE_COPIES;

/// The reason of `QuorumAtRisk` where nothing has failed, and one Kubernetes node holds too many copies.
pub const SHARED_NODE: &str = "SharedNode";

pub(super) fn shared_node(view: &View<'_>, catalogue: &Catalogue) -> Option<Verdict> {
    let (node, pods) = crowded(view, catalogue, |host| &host.name)?;
    let message = format!(
        "the loss of the Kubernetes node {node} would stop the cluster, because it runs {}: make room on another node, and \
         run `kubectl kotoba move {}`",
        listing(pods.clone()),
        pods.last()?
    );
    Some(Verdict::yes(SHARED_NODE, message))
}

/// Returns none if no zones are known, or if the cluster cannot even lose a member.
pub(super) fn survives_zone_loss(view: &View<'_>) -> Option<Verdict> {
    if view.members.iter().all(|member| member.zone.is_none()) {
        return None;
    }
    let catalogue = view
        .current()
        .filter(|catalogue| catalogue.replication_factor >= SAFE_COPIES)?;
    let Some((zone, pods)) = crowded(view, catalogue, |host| &host.zone) else {
        return Some(Verdict::yes(
            "Spread",
            "no zone holds half of the copies of a partition",
        ));
    };
    let message = format!(
        "the loss of the zone {zone} would stop the cluster, because it holds {}: provide Kubernetes nodes in three zones, \
         and run `kubectl kotoba move {}`",
        listing(pods.clone()),
        pods.last()?
    );
    Some(Verdict::no("SharedZone", message))
}

/// Returns a node or a zone without which some group has no majority, and the pods of that group in it.
fn crowded<'a>(
    view: &View<'a>,
    catalogue: &Catalogue,
    domain_of: fn(&Host) -> &String,
) -> Option<(&'a String, Vec<String>)> {
    let places = Places::of(&view.cluster.name, view.observed, catalogue);
    // A group has an even number of voters for a moment while a copy moves.
    let is_settled = |count: usize| count % 2 == 1 || count == catalogue.replication_factor as usize;
    let mut groups = catalogue
        .voter_sets
        .iter()
        .filter(|voters| voters.len() >= SAFE_COPIES as usize && is_settled(voters.len()));
    groups.find_map(|voters| {
        let mut pods: BTreeMap<&String, Vec<String>> = BTreeMap::new();
        for (slot, _) in places
            .staying(places.slots())
            .filter(|(_, member)| voters.contains(&member.id))
        {
            let host = view.observed.pod(slot).and_then(|pod| pod.host.as_ref());
            if let Some(domain) = host.map(domain_of).filter(|domain| !domain.is_empty()) {
                pods.entry(domain).or_default().push(view.cluster.name.pod(slot));
            }
        }
        pods.into_iter().find(|(_, pods)| 2 * pods.len() >= voters.len())
    })
}
