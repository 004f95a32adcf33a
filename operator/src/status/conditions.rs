//! The conditions, each derived by one function. `Unknown` is said of what was not observed; nothing is assumed.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;

use super::verdict::Verdict;
use super::volumes;
use super::{REFUSED, View};
use super::{
    changes, connection, copies, hosts, impairments, operation, progress, protection, read_replicas, regions, security,
    stuck,
};
use crate::apply::{Done, StepOutcome};
use crate::crd::{ConditionStatus, ConditionType, Health, MemberState, MemberSummary, RecoveryState};
use crate::observe::Catalogue;
use crate::plan::{Activity, Predicate, is_migrating, recovery_status};

const UNSEEN: &str = "Kubernetes has not seen the last change of the pod template yet";
/// How many names a message lists before it only counts them; a message is read on one line of `kubectl get`.
const MAX_NAMED: usize = 5;

/// All conditions, in their order.
pub(super) fn all(view: &View<'_>) -> Vec<Condition> {
    let verdict = |type_| {
        Some(match type_ {
            ConditionType::Ready => ready(view),
            ConditionType::Available => available(view),
            ConditionType::Progressing => progressing(view),
            ConditionType::Degraded => degraded(view),
            ConditionType::Initialized => initialized(view),
            ConditionType::Balanced => balanced(view),
            ConditionType::QuorumAtRisk => match observed_catalogue(view) {
                Some(catalogue) => copies::quorum_at_risk(view, catalogue),
                None => unobserved(view),
            },
            ConditionType::MembersUpToDate => members_up_to_date(view),
            ConditionType::VolumesHealthy => volumes::healthy(view),
            ConditionType::ClusterIdConsistent => cluster_id_consistent(view),
            ConditionType::Stalled => stalled(view),
            ConditionType::Exposed => connection::exposed(view),
            ConditionType::BackupFresh => view.protection().fresh(),
            ConditionType::Restorable => view.protection().restorable(),
            ConditionType::TlsReady => security::tls_ready(view),
            ConditionType::AccessControlled => security::access_controlled(view),
            ConditionType::DeletionProtected => protection::deletion_protected(view)?,
            ConditionType::SurvivesRegionLoss if view.cluster.topology.regions.is_empty() => return None,
            ConditionType::SurvivesRegionLoss => match observed_catalogue(view) {
                Some(catalogue) => regions::survives_region_loss(catalogue),
                None => unobserved(view),
            },
            ConditionType::ReadReplicasReady => read_replicas::ready(view)?,
            ConditionType::ChangesRecorded => changes::recorded(view)?,
            ConditionType::Following => changes::following(view)?,
            ConditionType::TokensAccepted => super::issuers::tokens_accepted(view)?,
            ConditionType::ReplicasFollowed => copies::replicas_followed(view)?,
            ConditionType::Archiving => return None,
            ConditionType::Writable => super::writable::of(view),
            ConditionType::SurvivesZoneLoss => super::placement::survives_zone_loss(view)?,
        })
    };
    let archiving = view.protection().archiving().map(|of_schedule| Condition {
        observed_generation: Some(view.cluster.generation),
        ..of_schedule
    });
    ConditionType::ALL
        .into_iter()
        .filter_map(|type_| Some(verdict(type_)?.into_condition(type_, view.cluster.generation)))
        .chain(archiving)
        .collect()
}

/// The summary: what is asked for is there, serves, and nothing is left to do.
fn ready(view: &View<'_>) -> Verdict {
    let (available, progressing, degraded) = (available(view), progressing(view), degraded(view));
    if let Some(message) = view.waits_for(Predicate::Suspended) {
        return suspended(view, message);
    }
    for still in [
        Predicate::Paused,
        Predicate::DisksNotEmpty,
        Predicate::RestoreFailed,
        Predicate::MigrationFailed,
        Predicate::MigrationRefused,
    ] {
        if let Some(message) = view.waits_for(still) {
            return Verdict::no(still.as_str(), message);
        }
    }
    // Before what comes of it.
    if let Some(refusal) = view.refusal() {
        return Verdict::no(REFUSED, refusal);
    }
    let stuck = stuck::old_image(view).or_else(|| stuck::of_resources(view));
    if let Some(stuck) = stuck.or_else(|| changes::cannot_catch_up(view)) {
        return Verdict::no(stuck.reason, stuck.message);
    }
    for loading in [Predicate::Restoring, Predicate::Migrating] {
        if let Some(message) = view.waits_for(loading) {
            return Verdict::no(loading.as_str(), message);
        }
    }
    let refused = view.plan.waits.as_ref().filter(|wait| wait.predicate.needs_person());
    if available.status == ConditionStatus::False {
        return Verdict::no("NotAvailable", available.message);
    }
    if let StepOutcome::Refused(_) = &view.applied.step {
        return Verdict::no("StepRefused", progressing.message);
    }
    if let Some(wait) = refused {
        return Verdict::no(wait.predicate.as_str(), wait.message.clone());
    }
    if degraded.status == ConditionStatus::True {
        return Verdict::no("Degraded", degraded.message);
    }
    if progressing.status == ConditionStatus::True {
        return Verdict::no("Progressing", progressing.message);
    }
    for part in [available, degraded, progressing] {
        if part.status == ConditionStatus::Unknown {
            return Verdict::unknown(part.reason, part.message);
        }
    }
    if let Some(message) = security::former_certificates(view) {
        return Verdict::no("CertificatesLoading", message);
    }
    if let Some(pending) = security::pending(view) {
        return Verdict::no("AccessPending", pending);
    }
    let wanted = view.cluster.replicas;
    Verdict::yes("AllGood", format!("{wanted} of {wanted} members serve"))
}

/// Flux and Helm wait until `Ready` is true. A suspended cluster is what its spec asks for once its pods are gone.
fn suspended(view: &View<'_>, message: &str) -> Verdict {
    if let Some(refusal) = view.refusal() {
        return Verdict::no(REFUSED, refusal);
    }
    if let Some(stuck) = stuck::old_image(view) {
        return Verdict::no(stuck.reason, stuck.message);
    }
    let reason = Predicate::Suspended.as_str();
    let left = view.observed.slots.iter().filter(|(_, seen)| seen.pod.is_some());
    let left = Vec::from_iter(left.map(|(slot, _)| view.cluster.name.pod(*slot)));
    if left.is_empty() {
        Verdict::yes(reason, message)
    } else {
        Verdict::no(reason, format!("these pods have not stopped yet: {}", listing(left)))
    }
}

pub(super) fn available(view: &View<'_>) -> Verdict {
    if let Some(message) = view.waits_for(Predicate::Suspended) {
        return Verdict::no("Suspended", message);
    }
    if view.cluster_id.is_none() {
        return Verdict::no("Bootstrapping", "the database is not initialized yet");
    }
    if is_migrating(view.cluster, view.observed) {
        return Verdict::no(
            Predicate::Migrating.as_str(),
            "the cluster is closed until its copy of Neo4j is verified",
        );
    }
    let recovery = recovery_status(view.cluster, view.observed);
    if let Some(recovery) = recovery.filter(|recovery| recovery.state != RecoveryState::Done) {
        return Verdict::no(Predicate::Restoring.as_str(), recovery.message);
    }
    let verdict = match view.observed.database.catalogue() {
        Some(catalogue) => match served_by(view, catalogue) {
            served if served.status == ConditionStatus::True => without_endpoints(view).unwrap_or(served),
            unserved => unserved,
        },
        None => unserved(view),
    };
    // The pass that first sees a founded database has not asked it yet.
    let is_first_look = view.observed.recorded.cluster_id.is_none();
    match verdict.status {
        ConditionStatus::Unknown if is_first_look => Verdict::no("Bootstrapping", "the members are starting"),
        ConditionStatus::False => {
            let lost = stuck::lost_majority(view).map(|lost| lost.message);
            let message = lost.unwrap_or_else(|| stuck::with_advice(view, &verdict.message));
            Verdict::no(verdict.reason, message)
        }
        _ => verdict,
    }
}

/// Members that work serve no client while their pods are unready, for example because of a sidecar.
fn without_endpoints(view: &View<'_>) -> Option<Verdict> {
    if (0..view.plan.slots).any(|slot| view.observed.pod(slot).is_some_and(|pod| pod.ready)) {
        return None;
    }
    let are_new = view.members.iter().all(|member| view.is_starting(member));
    let reason = if are_new { "Bootstrapping" } else { "NoEndpoints" };
    Some(Verdict::no(
        reason,
        "the members run, but no pod is ready, so the Service has no endpoints",
    ))
}

fn served_by(view: &View<'_>, catalogue: &Catalogue) -> Verdict {
    if !catalogue.linearizable {
        let message = format!(
            "the meta group has no leader that a majority follows; if the disks of a majority are lost for good, \
             `kubectl kotoba rescue {}` saves what the others hold",
            view.cluster.name.name
        );
        return Verdict::no("NoQuorum", message);
    }
    if catalogue.leaderless > 0 {
        let message = format!(
            "{} of {} partitions have no leader",
            catalogue.leaderless, catalogue.partitions
        );
        return Verdict::no("PartitionsLeaderless", message);
    }
    let silent = catalogue
        .members
        .iter()
        .filter(|member| member.health != Health::Alive)
        .count();
    if silent > 0 || catalogue.under_replicated > 0 {
        let message = format!("all partitions have a leader; members that do not answer: {silent}");
        return Verdict::yes("QuorumReduced", message);
    }
    Verdict::yes(
        "QuorumHealthy",
        match catalogue.partitions {
            1 => "the only partition has a leader".to_owned(),
            count => format!("all {count} partitions have a leader"),
        },
    )
}

/// Without an answer, a pod that Kubernetes calls ready means that only the operator cannot reach it.
fn unserved(view: &View<'_>) -> Verdict {
    let ready = (0..view.plan.slots).any(|slot| view.observed.pod(slot).is_some_and(|pod| pod.ready));
    if ready {
        return Verdict::unreachable();
    }
    let missing = (0..view.plan.slots).map(|slot| view.cluster.name.pod(slot)).collect();
    Verdict::no(
        "WaitingForQuorum",
        format!("no member is ready; waiting for {}", listing(missing)),
    )
}

fn progressing(view: &View<'_>) -> Verdict {
    if let Some(refusal) = view.refusal() {
        return Verdict::no(REFUSED, refusal);
    }
    if let Some(lost) = stuck::lost_majority(view) {
        return Verdict::no("Blocked", lost.message);
    }
    let waits = view.plan.waits.as_ref();
    let message = view
        .failure()
        .map(|failure| format!("{failure}; it is tried again"))
        .or_else(|| waits.map(|wait| wait.message.clone()))
        .unwrap_or_else(|| doing(view));
    if let Some(wait) = waits.filter(|wait| wait.predicate.needs_person()) {
        let reason = match wait.predicate {
            told @ (Predicate::ScaleInRefused
            | Predicate::MoveRefused
            | Predicate::ShrinkRefused
            | Predicate::MigrationRefused
            | Predicate::CopiesRefused
            | Predicate::PartitionsRefused
            | Predicate::RegionsRefused
            | Predicate::Paused
            | Predicate::Suspended) => told.as_str(),
            Predicate::NameTaken
            | Predicate::PodsStarting
            | Predicate::ForeignData
            | Predicate::ClusterIdMismatch
            | Predicate::DuplicateMemberId
            | Predicate::CopiedDisk
            | Predicate::DatabaseSilent
            | Predicate::NoQuorum
            | Predicate::MemberJoining
            | Predicate::MembersDown
            | Predicate::MovesOpen
            | Predicate::Splitting
            | Predicate::Merging
            | Predicate::LostVolume
            | Predicate::Draining
            | Predicate::DrainedByHand
            | Predicate::PodsStopping
            | Predicate::ReplacementUnsafe
            | Predicate::PodNotReady
            | Predicate::NotInSync
            | Predicate::MinReadySeconds
            | Predicate::ResizePending
            | Predicate::DisksNotEmpty
            | Predicate::Restoring
            | Predicate::RestoreFailed
            | Predicate::Migrating
            | Predicate::MigrationFailed
            | Predicate::RemovedDisk => "Blocked",
        };
        return Verdict::no(reason, message);
    }
    if let StepOutcome::Refused(refusal) = &view.applied.step {
        return Verdict::no("StepRefused", format!("{refusal}; nothing was touched"));
    }
    if let Some(operation) = &view.operation
        && let Some(since) = progress::stalled(operation, view.observed.now)
    {
        return Verdict::yes("Stalled", format!("no progress since {}: {message}", since.0));
    }
    let starting = slots_with(view, |member| view.is_starting(member));
    match view.plan.activity {
        Activity::AtRest if waits.is_some() => Verdict::unknown("Unreachable", message),
        // What is wanted may be another template, and then pods are to be made anew.
        Activity::AtRest if is_unseen(view) => Verdict::yes("Reconciling", UNSEEN),
        Activity::AtRest if !starting.is_empty() => {
            Verdict::yes("MembersStarting", format!("starting: {}", listing(starting)))
        }
        Activity::AtRest => stuck::old_image(view)
            .map(|stuck| Verdict::no(stuck.reason, stuck.message))
            .or_else(|| copies::difference(view))
            .unwrap_or_else(|| Verdict::no("Reconciled", message)),
        Activity::Bootstrapping => Verdict::yes("Bootstrapping", message),
        Activity::ScalingOut => Verdict::yes("ScalingOut", message),
        Activity::Rebalancing => Verdict::yes("Rebalancing", message),
        Activity::ScalingIn => Verdict::yes("ScalingIn", message),
        Activity::Replacing => Verdict::yes("Replacing", message),
        Activity::Rolling => Verdict::yes("RollingUpdate", message),
        Activity::ResizingVolumes => Verdict::yes("ResizingVolumes", message),
    }
}

/// Waiting does not help, so that Flux and others that follow kstatus stop waiting. They would wait for a paused
/// cluster for ever too.
fn stalled(view: &View<'_>) -> Verdict {
    let progressing = progressing(view);
    let waits_for = view.plan.waits.as_ref().map(|wait| wait.predicate);
    let lost_majority = stuck::lost_majority(view);
    let stuck = match waits_for {
        Some(rule @ Predicate::Paused) => Some(Verdict::yes(rule.as_str(), progressing.message)),
        _ if view.refusal().is_some() => Some(Verdict::yes(REFUSED, progressing.message)),
        Some(Predicate::Suspended) => stuck::old_image(view),
        _ if lost_majority.is_some() => lost_majority,
        _ if view.awaits_automatic_replacement() => None,
        Some(rule) if rule.needs_person() => Some(Verdict::yes(rule.as_str(), progressing.message)),
        _ => stuck::any(view).or_else(|| {
            let message = stuck::with_advice(view, &progressing.message);
            (progressing.reason == "Stalled").then(|| Verdict::yes("NoProgress", message))
        }),
    };
    let stuck = stuck.or_else(|| stuck::unready(view, ready(view)));
    stuck.unwrap_or_else(|| Verdict::no("NotStalled", "nothing is stuck"))
}

fn is_unseen(view: &View<'_>) -> bool {
    let set = view.observed.stateful_set.as_ref();
    view.applied.set_is_unseen || set.is_none_or(|set| !set.seen)
}

/// What the pass did, or what is left when it had nothing to do.
fn doing(view: &View<'_>) -> String {
    let pod = |slot: u32| view.cluster.name.pod(slot);
    let joined = view.members.iter().filter(|member| member.member_id.is_some()).count();
    match &view.applied.step {
        StepOutcome::Done(Done::Bootstrapped) => {
            format!("the database is founded with {} members", view.plan.slots)
        }
        StepOutcome::Done(Done::Joined { slot, member_id }) => {
            let (pod, wanted) = (view.cluster.name.pod(*slot), view.cluster.replicas);
            format!("{pod} joins as member {member_id}; {joined} of {wanted} have joined")
        }
        StepOutcome::Done(Done::RebalanceStarted { moves }) => {
            format!("partitions are being rebalanced in {moves} moves")
        }
        StepOutcome::Done(Done::Scaled { factor, partitions }) => match partitions {
            None => format!("the replication factor is now {factor}"),
            Some(1) => format!("the cluster is to have one partition with {factor} copies"),
            Some(count) => format!("the cluster is to have {count} partitions with {factor} copies each"),
        },
        StepOutcome::Done(Done::RegionsOrdered) => {
            format!(
                "the order of regions is now {}",
                view.cluster.topology.regions.join(", ")
            )
        }
        StepOutcome::Done(Done::DrainStarted { slot, member_id }) => {
            format!("everything is moved off member {member_id} ({})", pod(*slot))
        }
        StepOutcome::Done(Done::DrainCancelled { slot, member_id }) => {
            format!("member {member_id} ({}) stays", pod(*slot))
        }
        StepOutcome::Done(Done::Removing { slot, member_id }) => {
            format!("member {member_id} ({}) is empty and is removed", pod(*slot))
        }
        StepOutcome::Done(Done::ClaimDeleted { slot }) => {
            format!(
                "the volume {} is deleted: no member needs it",
                view.cluster.name.claim(*slot)
            )
        }
        StepOutcome::Done(Done::PodDeleted { slot }) => format!("pod {} is being recreated", pod(*slot)),
        StepOutcome::Done(Done::PodResized { slot }) => {
            format!("pod {} is being resized in place", pod(*slot))
        }
        StepOutcome::Done(Done::ResizeRefused { slot, why }) => {
            format!(
                "pod {} is being recreated, because Kubernetes cannot resize it in place: {why}",
                pod(*slot)
            )
        }
        StepOutcome::Done(Done::StatefulSetDeleted) => {
            "the StatefulSet is being recreated with a new claim template; its pods keep running".to_owned()
        }
        StepOutcome::None | StepOutcome::Failed(_) | StepOutcome::Refused(_) => match view.plan.activity {
            Activity::Bootstrapping => "the database is founded; its members are not seen yet".to_owned(),
            Activity::AtRest
            | Activity::ScalingOut
            | Activity::Rebalancing
            | Activity::ScalingIn
            | Activity::Replacing
            | Activity::Rolling => "the cluster matches its spec".to_owned(),
            Activity::ResizingVolumes => "larger volumes have been requested".to_owned(),
        },
    }
}

fn degraded(view: &View<'_>) -> Verdict {
    if view.cluster_id.is_none() {
        return Verdict::not_initialized();
    }
    // A member whose Kubernetes node is gone has no process, and so no id of a disk.
    let lost = slots_with(view, |member| {
        member.state == MemberState::Lost && member.disk_id.is_some()
    });
    if !lost.is_empty() {
        return Verdict::yes(
            "LostVolume",
            format!("an empty disk where a member with data was: {}", listing(lost)),
        );
    }
    if let Some(message) = view.waits_for(Predicate::Suspended) {
        return Verdict::unknown("Suspended", message);
    }
    if let Some(message) = hosts::lost(view) {
        return Verdict::yes("NodeLost", message);
    }
    if let Some(message) = impairments::describe(view) {
        return Verdict::yes("MemberImpaired", message);
    }
    let down = members_down(view);
    if !down.is_empty() {
        let cause = stuck::waiting_pod(view).map_or(String::new(), |waiting| format!(". {waiting}"));
        return Verdict::yes("MembersDown", format!("not serving: {}{cause}", listing(down)));
    }
    let Some(catalogue) = view.current() else {
        return unobserved(view);
    };
    if view.is_only_starting() {
        return Verdict::no("MembersStarting", "new members are starting, and all others serve");
    }
    let unheard = catalogue.members.iter().filter(|member| member.health != Health::Alive);
    let unheard: Vec<String> = unheard
        .map(|member| format!("member {} ({})", member.id, member.name))
        .collect();
    if !unheard.is_empty() {
        return Verdict::yes("MembersDown", format!("not heard: {}", listing(unheard)));
    }
    if catalogue.under_replicated > catalogue.being_copied {
        let message = format!(
            "{} partitions have fewer copies than they should",
            catalogue.under_replicated
        );
        return Verdict::yes("UnderReplicated", message);
    }
    if catalogue.being_copied > 0 {
        return Verdict::no("AddingCopies", "no copy is lost, and more are being added");
    }
    Verdict::no("AsIntended", "every partition has all its copies")
}

/// Members that should serve and do not, by Kubernetes' word or by the database's. One that joins or starts for the first
/// time does not count yet.
fn members_down(view: &View<'_>) -> Vec<String> {
    let name = &view.cluster.name;
    slots_with(view, |member| {
        let pod_ready = name
            .slot_of(&member.slot)
            .and_then(|slot| view.observed.pod(slot))
            .is_some_and(|pod| pod.ready);
        let heard = matches!(member.health, Health::Alive | Health::Unknown);
        let serves = matches!(
            member.state,
            MemberState::Active | MemberState::Draining | MemberState::Unknown
        );
        member.member_id.is_some() && serves && !(pod_ready && heard) && !view.is_starting(member)
    })
}

fn initialized(view: &View<'_>) -> Verdict {
    match view.cluster_id {
        Some(cluster_id) if cluster_id == view.cluster.uid => {
            return Verdict::yes("Bootstrapped", format!("cluster {cluster_id}"));
        }
        // Founded for an earlier resource of this name.
        Some(cluster_id) => {
            let message = format!(
                "cluster {cluster_id}, opened again: its data was on the disks, and says how many partitions and copies there are"
            );
            return Verdict::yes("Reopened", message);
        }
        None => {}
    }
    for found in [Predicate::ForeignData, Predicate::CopiedDisk] {
        if let Some(message) = view.waits_for(found) {
            return Verdict::no(found.as_str(), message);
        }
    }
    match stuck::founding(view) {
        Some(stuck) => Verdict::no(stuck.reason, stuck.message),
        None => Verdict::no("Pending", progressing(view).message),
    }
}

fn balanced(view: &View<'_>) -> Verdict {
    let Some(catalogue) = observed_catalogue(view) else {
        return unobserved(view);
    };
    let state = &catalogue.rebalance;
    if let Some(message) = catalogue.growth_message().filter(|_| state.moves_open == 0) {
        let reason = if catalogue.is_merging() { "Merging" } else { "Splitting" };
        return Verdict::no(reason, message);
    }
    if let planned @ 1.. = catalogue.growth.planned_partition_count
        && state.balanced
    {
        let message = format!(
            "every partition is where it should be; the {} partitions will be merged into {planned} once all members have been \
             well for spec.config.mergeAfterS, by default ten minutes",
            catalogue.partitions
        );
        return Verdict::yes("Balanced", message);
    }
    if state.balanced {
        return Verdict::yes("Balanced", "every partition is where it should be");
    }
    let mut message = format!(
        "{} moves open, {} planned, {} finished",
        state.moves_open, state.moves_planned, state.moves_finished
    );
    if !state.waiting_for.is_empty() {
        message = format!("{message}; {}", state.waiting_for);
    }
    let reason = if state.moves_open > 0 { "Moving" } else { "Waiting" };
    Verdict::no(reason, message)
}

fn observed_catalogue<'a>(view: &View<'a>) -> Option<&'a Catalogue> {
    view.cluster_id.and(view.current())
}

fn unobserved(view: &View<'_>) -> Verdict {
    match (view.cluster_id, view.observed.database.catalogue()) {
        (None, _) => Verdict::not_initialized(),
        (Some(_), None) => Verdict::unreachable(),
        (Some(_), Some(_)) => Verdict::unknown(
            "NoQuorum",
            "the database answered, but a majority did not confirm the answer",
        ),
    }
}

fn members_up_to_date(view: &View<'_>) -> Verdict {
    let set = view.observed.stateful_set.as_ref();
    let is_known = set.is_some_and(|set| set.present_recipe().is_some());
    if let Some(stuck) = stuck::old_image(view) {
        return Verdict::no(stuck.reason, stuck.message);
    }
    if !is_known || view.applied.set_is_unseen {
        let refusal = view.refusal().filter(|_| view.applied.refusals.of_pods);
        return match refusal {
            Some(refusal) => Verdict::unknown(REFUSED, refusal),
            None => Verdict::unknown("NotObserved", UNSEEN),
        };
    }
    let mut outdated = operation::outdated(view);
    outdated.reverse();
    if outdated.is_empty() {
        return Verdict::yes("UpToDate", "all pods match the spec");
    }
    let outdated = listing(outdated.iter().map(|(slot, _)| view.cluster.name.pod(*slot)).collect());
    if view.cluster.update.paused {
        let message = format!("{outdated} do not match the spec, and spec.update.paused is true");
        return Verdict::no("WaitingForUser", message);
    }
    Verdict::no("Outdated", format!("{outdated} do not match the spec"))
}

fn cluster_id_consistent(view: &View<'_>) -> Verdict {
    for (predicate, reason) in [
        (Predicate::ForeignData, "Mismatch"),
        (Predicate::ClusterIdMismatch, "Mismatch"),
        (Predicate::DuplicateMemberId, "DuplicateMemberId"),
        (Predicate::CopiedDisk, "CopiedDisk"),
    ] {
        if let Some(message) = view.waits_for(predicate) {
            return Verdict::no(reason, message);
        }
    }
    if view.cluster_id.is_none() {
        return Verdict::not_initialized();
    }
    let answered = view.observed.identities().count();
    if answered == 0 {
        return Verdict::unknown("Unreachable", "no process answered");
    }
    Verdict::yes(
        "Consistent",
        format!("processes that answered: {answered}, none with another cluster's id"),
    )
}

fn slots_with(view: &View<'_>, picks: impl Fn(&MemberSummary) -> bool) -> Vec<String> {
    let picked = view.members.iter().filter(|member| picks(member));
    picked.map(|member| member.slot.clone()).collect()
}

pub(super) fn listing(mut names: Vec<String>) -> String {
    let more = names.len().saturating_sub(MAX_NAMED);
    names.truncate(MAX_NAMED);
    let listed = names.join(", ");
    if more == 0 {
        listed
    } else {
        format!("{listed} and {more} more")
    }
}
