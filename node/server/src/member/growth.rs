//! Reports on the number of partitions, and on the splits and merges that change it.

use kotoba_cluster::catalogue::driver::Observation;
use kotoba_proto::v1::GrowthStatus;
use kotoba_state::meta::driver::{check_room_for_count, lowered_target, raised_target, why_growth_waits};
use kotoba_state::meta::{Catalogue, LEVEL_OF_MERGES, LEVEL_OF_SCALING, Partition, Regrouping};

use super::runtime::MemberRuntime;

/// Only the meta leader has an observation, and can say how far the partitions are and what they wait for.
pub(super) fn status(
    running: &MemberRuntime,
    catalogue: &Catalogue,
    observation: Option<&Observation>,
) -> Option<GrowthStatus> {
    let parents_of = |is_merge: bool| {
        let regroupings = catalogue.regroupings().filter(|one| one.is_merge() == is_merge);
        regroupings
            .flat_map(|one| &one.parents)
            .map(|parent| parent.0)
            .collect()
    };
    let mut status = GrowthStatus {
        target_partition_count: catalogue.target_partition_count(),
        is_automatic: catalogue.growth.as_ref().is_some_and(|growth| growth.is_automatic),
        splitting_partitions: parents_of(false),
        merging_partitions: parents_of(true),
        ..GrowthStatus::default()
    };
    if catalogue.level >= LEVEL_OF_MERGES {
        status.least_partition_count = catalogue.layout().original().count();
    }
    if let Some(observation) = observation {
        add_observed(&mut status, running, catalogue, observation);
    }
    (catalogue.level >= LEVEL_OF_SCALING).then_some(status)
}

fn add_observed(status: &mut GrowthStatus, running: &MemberRuntime, catalogue: &Catalogue, observation: &Observation) {
    let disks = observation.disks();
    // A client that waits for the end must not see one just before the target rises.
    if let Some(raised) = raised_target(catalogue, &disks) {
        status.target_partition_count = raised;
    } else if let Some(merge_after) = running.merge_after
        && catalogue.has_target_partitions()
        && let Some(lowered) = lowered_target(catalogue, &disks)
    {
        status.planned_partition_count = lowered;
        status.merge_after_s = u32::try_from(merge_after.as_secs()).unwrap_or(u32::MAX);
    }
    let percents = Vec::from_iter(catalogue.regroupings().map(|one| copied_percent(one, observation)));
    status.copied_percent = percents.iter().sum::<u32>() / percents.len().max(1) as u32;
    if let Some(reason) = why_growth_waits(catalogue, &observation.partitions, &disks, observation.now_ms()) {
        let lack = check_room_for_count(catalogue, &disks, catalogue.target_partition_count()).err();
        status.lacks_disk_room = lack.is_some();
        status.waiting_for = lack.unwrap_or(reason);
    } else {
        let mut regroupings = catalogue.regroupings();
        let reason = regroupings.find_map(|one| why_it_stands_still(catalogue, one, observation));
        status.waiting_for = reason.unwrap_or_default();
    }
}

fn copied_percent(regrouping: &Regrouping, observation: &Observation) -> u32 {
    let reported = observation.members.values().flat_map(|answer| &answer.copies);
    let own = reported.filter(|copy| copy.attempt == regrouping.attempt().0);
    own.map(|copy| copy.percent).max().unwrap_or(0)
}

/// Explains why an attempt that has begun makes no progress.
fn why_it_stands_still(catalogue: &Catalogue, regrouping: &Regrouping, observation: &Observation) -> Option<String> {
    let first = regrouping.parents[0];
    let name = if regrouping.is_merge() { "merge" } else { "split" };
    let reason = if let Some(parent) = regrouping.parents.iter().find(|id| !observation.has_leader(**id)) {
        format!("partition {parent} has no leader")
    } else if regrouping
        .children
        .iter()
        .any(|child| !observation.has_leader(child.id))
    {
        "a new partition is still starting".to_owned()
    } else if regrouping.is_cancelled {
        format!("the {name} of partition {first} is being cancelled")
    } else {
        return None;
    };
    let parents = regrouping.parents.iter().filter_map(|id| catalogue.partitions.get(id));
    let mut members = parents.flat_map(Partition::voting_members);
    Some(match members.find(|member| !observation.members.contains_key(member)) {
        Some(silent) => format!("{reason}, and member {silent} does not answer"),
        None => reason,
    })
}
