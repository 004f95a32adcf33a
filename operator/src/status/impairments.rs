//! The members that run but cannot work, in their own words.

use super::View;

/// Names the pods with an impairment, and gives the cause and the remedy of the first. Returns none if there is none.
pub(super) fn describe(view: &View<'_>) -> Option<String> {
    let identities = view.observed.identities();
    let mut impaired = identities.filter_map(|(slot, identity)| Some((slot, identity.impairment.as_ref()?)));
    let (slot, impairment) = impaired.next()?;
    let first = format!("{} cannot work: {impairment}", view.cluster.name.pod(slot));
    let others = Vec::from_iter(impaired.map(|(slot, _)| view.cluster.name.pod(slot)));
    if others.is_empty() {
        return Some(first);
    }
    Some(format!(
        "{first}. These cannot work either: {}",
        super::conditions::listing(others)
    ))
}
