//! Whether a cluster with regions would survive the loss of one.

use super::conditions::listing;
use super::verdict::Verdict;
use crate::observe::{Catalogue, Region};

pub(super) fn survives_region_loss(catalogue: &Catalogue) -> Verdict {
    let names = |picks: fn(&Region) -> bool| {
        let picked = catalogue.regions.iter().filter(|region| picks(region));
        listing(picked.map(|region| region.name.clone()).collect())
    };
    let (home, lost) = (names(|region| region.is_home), names(|region| region.is_lost));
    let needed = names(|region| !region.can_be_lost);
    if catalogue.regions.is_empty() {
        Verdict::no("NotOrdered", "the database has not been given its regions yet")
    } else if !lost.is_empty() {
        let message = format!(
            "region {lost} is lost, or its link to {home} is cut: the cluster continues without it, and the leaders are in {home}"
        );
        Verdict::no("RegionLost", message)
    } else if !needed.is_empty() {
        let message = format!("the cluster would stop with the loss of one of these regions: {needed}");
        Verdict::no("CopiesMissing", message)
    } else {
        Verdict::yes(
            "Safe",
            format!("any one region can be lost, and the leaders are in {home}"),
        )
    }
}
