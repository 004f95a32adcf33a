//! Passes an edit of `spec.replicationFactor`, `spec.partitions` or `spec.autoScale` on to the database.
//!
//! Only an edit does that, which is a difference between the spec and `status.scale`. A resource that is created again over
//! old disks may name a stale factor, and must not delete copies.

use std::cmp::Ordering;

use super::volumes::to_be_moved;
use super::{Activity, Next, Number, Predicate, ScaleStep, Step};
use crate::crd::{AppliedScale, Health, MemberState};
use crate::observe::{Catalogue, Observed};
use crate::validate::{SAFE_COPIES, ValidatedCluster};

/// A small cluster has so many partitions if their number is neither named nor automatic.
const FIXED_PARTITIONS: u32 = 16;
/// An automatic number of partitions rises to this when a fourth member joins.
const PARTITIONS_OF_FOUR_MEMBERS: u32 = 8;

/// Returns what the operator last acted on. At first that is the numbers of the spec, so only `autoScale` counts as an edit.
pub fn applied_scale(cluster: &ValidatedCluster, observed: &Observed) -> AppliedScale {
    observed.recorded.scale.unwrap_or(AppliedScale {
        auto_scale: None,
        ..cluster.scale()
    })
}

/// Returns the fields of the spec that the database should follow now.
///
/// The spare member of a move would make a small cluster split its partitions, and copy all its data twice. The numbers are therefore
/// fixed from before the first spare member until the last one has gone.
pub fn wanted_scale(cluster: &ValidatedCluster, observed: &Observed) -> AppliedScale {
    let spec = cluster.scale();
    let would_split = observed.database.catalogue().is_some_and(|catalogue| {
        let has_all_everywhere = (SAFE_COPIES..=catalogue.replication_factor).contains(&cluster.replicas);
        catalogue.can_scale && has_all_everywhere && catalogue.settled_partitions() < PARTITIONS_OF_FOUR_MEMBERS
    });
    let has_spare = observed
        .stateful_set
        .as_ref()
        .is_some_and(|set| set.replicas > cluster.replicas);
    let is_moving = !to_be_moved(cluster, observed).is_empty()
        || (has_spare && applied_scale(cluster, observed).auto_scale == Some(false));
    let is_automatic = spec.auto_scale.unwrap_or(spec.partitions.is_none());
    AppliedScale {
        auto_scale: if is_automatic && would_split && is_moving {
            Some(false)
        } else {
            spec.auto_scale
        },
        ..spec
    }
}

/// Returns the factor for the founding, where 0 stands for an automatic one.
pub(super) fn first_factor(cluster: &ValidatedCluster) -> u32 {
    cluster.replication_factor.min(cluster.replicas)
}

/// Returns the number of partitions for the founding, where 0 stands for an automatic one.
///
/// The database starts a small cluster with one partition. A number that will never grow must suit a larger cluster too.
pub(super) fn first_partition_count(cluster: &ValidatedCluster) -> u32 {
    let is_small = cluster.replicas <= SAFE_COPIES.max(cluster.replication_factor);
    match (cluster.partition_count, cluster.auto_scale) {
        (0, Some(false)) if is_small => FIXED_PARTITIONS,
        (named, _) => named,
    }
}

/// Returns the step that passes an edit on, or why it has to wait. It returns none if there is no edit.
pub(super) fn next(cluster: &ValidatedCluster, observed: &Observed, catalogue: &Catalogue) -> Option<Next> {
    let (applied, spec) = (applied_scale(cluster, observed), cluster.scale());
    if applied == spec {
        return None;
    }
    let asked = |before: Option<i32>, named: Option<i32>, present: u32| match (spec.auto_scale, named) {
        _ if before == named && applied.auto_scale == spec.auto_scale => None,
        (Some(true), _) | (None, None) => Some(Number::Automatic),
        (_, Some(named)) if before != Some(named) => Some(Number::Fixed(named.unsigned_abs())),
        // The number was not edited, so it only stops following the cluster.
        (_, Some(_) | None) => Some(Number::Fixed(present)),
    };
    let (present_factor, present_count) = (catalogue.replication_factor, catalogue.settled_partitions());
    let factor = asked(applied.replication_factor, spec.replication_factor, present_factor);
    let partitions = asked(applied.partitions, spec.partitions, present_count);
    let activity = Activity::Rebalancing;
    if !catalogue.can_scale {
        let message = "the number of copies or of partitions cannot change in this database yet: set spec.image to a release \
                       that supports it, and run `kotoba upgrade finish` when all pods have that image; or take the edit of \
                       spec.replicationFactor, spec.partitions or spec.autoScale back";
        // A number that is named and equals the present one asks nothing of such a database.
        let is_needless = factor.is_none_or(|factor| factor == Number::Fixed(present_factor))
            && partitions.is_none_or(|count| count == Number::Fixed(present_count));
        return (!is_needless).then(|| Next::wait(activity, Predicate::CopiesRefused, message.to_owned()));
    }
    if let Some(Number::Fixed(count)) = partitions
        && let Some(message) = why_unreachable(catalogue, count)
    {
        return Some(Next::wait(activity, Predicate::PartitionsRefused, message));
    }
    if let Some(Number::Fixed(factor)) = factor
        && let Some(message) = why_not(catalogue, factor)
    {
        return Some(Next::wait(activity, Predicate::MembersDown, message));
    }
    let step = ScaleStep {
        through: catalogue.answered_by,
        factor,
        partitions,
    };
    Some(Next::step(activity, Step::Scale(step)))
}

fn why_unreachable(catalogue: &Catalogue, count: u32) -> Option<String> {
    let least = catalogue.least_partitions();
    if count.is_multiple_of(least) && (count / least).is_power_of_two() {
        return None;
    }
    Some(if catalogue.can_merge() {
        let remedy = if count < least {
            ". To have fewer, restore a backup into a new cluster"
        } else {
            ""
        };
        format!(
            "spec.partitions is {count}, but the database can only have {least} times a power of two: set it to such a number{remedy}"
        )
    } else {
        format!(
            "spec.partitions is {count}, but the database has {least}, and their number can only double until its upgrade to \
             this release is finished: set it to {least} times a power of two"
        )
    })
}

/// Returns the wait for the splits or merges that the database carries out by itself.
pub(super) fn growth(catalogue: &Catalogue) -> Option<Next> {
    let message = catalogue.growth_message()?;
    let predicate = if catalogue.growth.lacks_disk_room {
        Predicate::PartitionsRefused
    } else if catalogue.is_merging() {
        Predicate::Merging
    } else {
        Predicate::Splitting
    };
    Some(Next::wait(Activity::Rebalancing, predicate, message))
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
