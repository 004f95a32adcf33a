//! Passes an edit of `spec.replicationFactor` or `spec.autoScale` on to the database.
//!
//! Only an edit does that, which is a difference between the spec and `status.scale`. A resource that is created again over
//! old disks may name a stale factor, and must not delete copies.

use std::cmp::Ordering;

use super::{Activity, Next, Predicate, ScaleStep, Step};
use crate::crd::{AppliedScale, Health, MemberState};
use crate::observe::{Catalogue, Observed};
use crate::validate::ValidatedCluster;

/// The lowest replication factor that survives the loss of a member. An automatic factor rises to it.
pub const SAFE_COPIES: u32 = 3;

/// Returns what the operator last acted on. At first that is the factor of the spec, so only `autoScale` counts as an edit.
pub fn applied_scale(cluster: &ValidatedCluster, observed: &Observed) -> AppliedScale {
    observed.recorded.scale.unwrap_or(AppliedScale {
        auto_scale: None,
        ..cluster.scale()
    })
}

/// Returns the factor for the founding, where 0 stands for an automatic one.
pub(super) fn first_factor(cluster: &ValidatedCluster) -> u32 {
    cluster.replication_factor.min(cluster.replicas)
}

/// Returns the step that passes an edit on, or why it has to wait. It returns none if there is no edit.
pub(super) fn next(cluster: &ValidatedCluster, observed: &Observed, catalogue: &Catalogue) -> Option<Next> {
    let (applied, spec) = (applied_scale(cluster, observed), cluster.scale());
    if applied == spec {
        return None;
    }
    let factor = match (spec.auto_scale, spec.replication_factor) {
        (Some(true), _) | (None, None) => None,
        (_, Some(named)) if applied.replication_factor != Some(named) => Some(cluster.replication_factor),
        // The number was not edited, so the factor only stops following the members.
        (_, Some(_) | None) => Some(catalogue.replication_factor),
    };
    let activity = Activity::Rebalancing;
    if !catalogue.can_scale {
        let message = "the number of copies cannot change in this database yet: set spec.image to a release that supports it, \
                       and run `kotoba upgrade finish` when all pods have that image; or take the edit of \
                       spec.replicationFactor or spec.autoScale back";
        // A factor that is named and equals the present one asks nothing of such a database.
        let is_needless = factor == Some(catalogue.replication_factor);
        return (!is_needless).then(|| Next::wait(activity, Predicate::CopiesRefused, message.to_owned()));
    }
    Some(match factor.and_then(|factor| why_not(catalogue, factor)) {
        Some(message) => Next::wait(activity, Predicate::MembersDown, message),
        None => {
            let through = catalogue.answered_by;
            Next::step(activity, Step::Scale(ScaleStep { through, factor }))
        }
    })
}

fn why_not(catalogue: &Catalogue, factor: u32) -> Option<String> {
    let mut members = catalogue.members.iter();
    match factor.cmp(&catalogue.replication_factor) {
        Ordering::Equal => None,
        Ordering::Less => members.find(|member| member.health != Health::Alive).map(|silent| {
            format!(
                "the replication factor is lowered to {factor} when member {} ({}) answers",
                silent.id, silent.name
            )
        }),
        Ordering::Greater => {
            let well = members.filter(|member| member.state == MemberState::Active && member.health == Health::Alive);
            (well.count() < factor as usize).then(|| {
                format!("the replication factor is raised to {factor} when {factor} members are active and alive")
            })
        }
    }
}
