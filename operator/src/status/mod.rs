//! The status: pure, and told from what was observed and applied, never from what was planned to come true.

mod backups;
mod changes;
mod conditions;
mod connection;
mod copies;
mod dependents;
mod due;
mod hosts;
mod impairments;
mod issuers;
mod members;
mod notices;
mod operation;
mod placement;
mod progress;
mod protection;
mod read_replicas;
mod regions;
mod security;
mod stuck;
mod verdict;
mod volumes;
mod work;
mod writable;

use std::collections::BTreeSet;

pub use backups::{NOT_CONFIGURED, Protection};
pub use changes::failing_job;
pub use copies::TOO_FEW_COPIES;
pub use dependents::{Outlook, recheck_when_idle};
pub use due::{never_runs, next_run};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::SignedDuration;
pub use notices::{Notice, Severity, notices};
pub use placement::SHARED_NODE;
pub use security::OPEN_ON_REQUEST;
pub use verdict::Verdict;

use crate::apply::{Applied, Done, Refusals, StepOutcome};
use crate::crd::{
    AppliedScale, BackupSummary, Bootstrap, BootstrapState, ConditionStatus, ConditionType, Health,
    KotobaClusterStatus, MemberState, MemberSummary, Operation, PartitionSummary, ReplacementMode, Work,
    set_conditions,
};
use crate::observe::{Catalogue, Observed};
use crate::plan::{
    Activity, Plan, Predicate, Step, applied_scale, migration_state, recovery_status, size_reached_at, wanted_scale,
};
use crate::validate::{Invalid, ValidatedCluster};

/// How often a status is written in which only the time of observation is new. Every write goes to every watcher.
const REFRESH_INTERVAL: SignedDuration = SignedDuration::from_secs(30);

/// Reason of the conditions where Kubernetes does not take what the resource asks for.
pub const REFUSED: &str = "Refused";
/// A new member that is not ready after this time counts as down.
const FIRST_START_PATIENCE: SignedDuration = SignedDuration::from_mins(2);
/// Characters of what an API server said. It repeats whole objects in some refusals.
const MAX_REFUSAL_LENGTH: usize = 1000;

/// All that the parts of the status are made from.
struct View<'a> {
    cluster: &'a ValidatedCluster,
    observed: &'a Observed,
    plan: &'a Plan,
    applied: &'a Applied,
    members: &'a [MemberSummary],
    cluster_id: Option<&'a str>,
    work: Option<Work>,
    /// What is being done, once that is derived.
    operation: Option<Operation>,
}

impl<'a> View<'a> {
    /// The catalogue, when it is sure to be current.
    fn current(&self) -> Option<&'a Catalogue> {
        self.observed
            .database
            .catalogue()
            .filter(|catalogue| catalogue.linearizable)
    }

    fn protection(&self) -> Protection<'a> {
        Protection {
            backups: &self.observed.backups,
            cluster_id: self.cluster_id,
            now: self.observed.now,
        }
    }

    fn waits_for(&self, predicate: Predicate) -> Option<&'a str> {
        let wait = self.plan.waits.as_ref()?;
        (wait.predicate == predicate).then_some(wait.message.as_str())
    }

    /// What Kubernetes does not take or make, in its words; none where it takes all.
    fn refusal(&self) -> Option<String> {
        let pods = self.observed.refused_pods.iter();
        let pods = pods.map(|(slot, told)| format!("Pod {}: {told}", self.cluster.name.pod(*slot)));
        let told: Vec<String> = self.applied.refusals.told.iter().cloned().chain(pods).collect();
        (!told.is_empty()).then(|| refused_message(&told))
    }

    /// Returns whether a member is new and has not served yet, which is progress and no failure.
    fn is_starting(&self, member: &MemberSummary) -> bool {
        let is_young = |since: &Time| self.observed.now.duration_since(since.0) < FIRST_START_PATIENCE;
        member.starting && member.health != Health::Failed && member.since.as_ref().is_some_and(is_young)
    }

    /// Returns whether new members are starting while all others are heard from.
    fn is_only_starting(&self) -> bool {
        let mut members = self.members.iter().filter(|member| member.member_id.is_some());
        members.clone().any(|member| self.is_starting(member))
            && members
                .all(|member| self.is_starting(member) || matches!(member.health, Health::Alive | Health::Unknown))
    }

    fn work_advanced_at(&self) -> Option<&Time> {
        self.work.as_ref()?.advanced_at.as_ref()
    }

    /// Returns whether the operator only waits for the time after which it replaces a lost member.
    fn awaits_automatic_replacement(&self) -> bool {
        self.cluster.replacement.mode == ReplacementMode::Automatic
            && self.plan.activity == Activity::AtRest
            && self.waits_for(Predicate::LostVolume).is_some()
    }

    fn failure(&self) -> Option<&'a str> {
        match &self.applied.step {
            StepOutcome::Failed(message) | StepOutcome::Refused(message) => Some(message),
            StepOutcome::None | StepOutcome::Done(_) => None,
        }
    }
}

/// Derives the status after a pass.
pub fn derive(
    cluster: &ValidatedCluster,
    observed: &Observed,
    plan: &Plan,
    applied: &Applied,
    now: &Time,
) -> KotobaClusterStatus {
    let before = &observed.recorded;
    let cluster_id = before.cluster_id.clone().or_else(|| plan.latch.clone());
    let mut members = members::summaries(cluster, observed, plan.slots, cluster_id.as_deref());
    members::date(&mut members, &before.members, now);
    members::note_first_starts(&mut members, cluster, observed);
    members::note_refusals(&mut members, &before.members, applied);
    let mut view = View {
        cluster,
        observed,
        plan,
        applied,
        members: &members,
        cluster_id: cluster_id.as_deref(),
        work: work::of(observed, now),
        operation: None,
    };
    view.operation = operation::of(&view, now);
    let conditions = conditions::all(&view);
    KotobaClusterStatus {
        observed_generation: Some(cluster.generation),
        last_observed_time: view
            .current()
            .map(|_| now.clone())
            .or_else(|| before.last_observed_time.clone()),
        replicas: count(observed.slots.values().filter(|slot| slot.pod.is_some())),
        ready_replicas: count(
            observed
                .slots
                .values()
                .filter(|slot| slot.pod.as_ref().is_some_and(|pod| pod.ready)),
        ),
        connection: connection::of(&view),
        read_replicas: read_replicas::summaries(&view),
        security: Some(security::summary(&view, now)),
        selector: Some(cluster.name.selector_text()),
        leader: leader(cluster, observed),
        default_image: default_image(cluster, observed),
        storage_size: Some(cluster.storage_size.clone()),
        storage_size_since: size_reached_at(cluster, observed, &cluster.storage_size).map(Time),
        partitions: view.current().map(partitions),
        scale: Some(match applied.step {
            StepOutcome::Done(Done::Scaled { .. }) => wanted_scale(cluster, observed),
            // Before the founding an edit needs no step, because the founding takes the factor from the spec.
            _ if before.bootstrap.is_none() && cluster_id.is_none() => AppliedScale {
                auto_scale: None,
                ..cluster.scale()
            },
            _ => applied_scale(cluster, observed),
        }),
        release: members::release(observed),
        upgrade: view
            .current()
            .map_or(&before.upgrade, |catalogue| &catalogue.upgrade)
            .clone(),
        leaving: leaving(&view),
        bootstrap: bootstrap(&view),
        recovery: recovery_status(cluster, observed),
        migration: migration_state(cluster, observed),
        archived_until: changes::archived_until(&view),
        backups: match observed.backups.unreadable {
            Some(_) => before.backups.clone(),
            None => Some(view.protection().summary()).filter(|summary| *summary != BackupSummary::default()),
        },
        operation: view.operation,
        work: view.work,
        conditions: set_conditions(&before.conditions, conditions, now),
        cluster_id,
        members,
    }
}

/// Once noted it stays. In a cluster that an earlier operator made, what runs is it, unless the spec names that.
fn default_image(cluster: &ValidatedCluster, observed: &Observed) -> Option<String> {
    let running = observed.stateful_set.as_ref().and_then(|set| set.image.clone());
    let noted = observed.recorded.default_image.clone();
    noted
        .or(running.filter(|_| !cluster.image_is_named))
        .or_else(|| cluster.default_image.clone())
}

/// The status of a resource that cannot be acted on: what was said before stays, with the generation it was said of.
pub fn invalid(
    before: &KotobaClusterStatus,
    generation: i64,
    (reason, refusals): (&Invalid, &Refusals),
    now: &Time,
) -> KotobaClusterStatus {
    let message = match refusals.told.as_slice() {
        [] => reason.to_string(),
        told => format!("{reason}; {}", refused_message(told)),
    };
    stopped(before, generation, ("InvalidSpec", message), now)
}

/// The status of a resource whose objects Kubernetes does not let the operator read.
pub fn refused(before: &KotobaClusterStatus, generation: i64, refusal: String, now: &Time) -> KotobaClusterStatus {
    stopped(before, generation, (REFUSED, refused_message(&[refusal])), now)
}

/// All that was refused on one line. Most often one policy refuses several objects.
fn refused_message(told: &[String]) -> String {
    let text = format!("refused by Kubernetes: {}", told.join("; "));
    text.chars().take(MAX_REFUSAL_LENGTH).collect()
}

fn stopped(
    before: &KotobaClusterStatus,
    generation: i64,
    (reason, message): (&'static str, String),
    now: &Time,
) -> KotobaClusterStatus {
    let mut conditions: Vec<Condition> = before.conditions.clone();
    for (type_, truth) in [
        (ConditionType::Ready, ConditionStatus::False),
        (ConditionType::Progressing, ConditionStatus::False),
        (ConditionType::Stalled, ConditionStatus::True),
    ] {
        conditions.retain(|condition| condition.type_ != type_.as_str());
        let verdict = Verdict::new(truth, reason, message.clone());
        conditions.push(verdict.into_condition(type_, generation));
    }
    KotobaClusterStatus {
        observed_generation: Some(generation),
        conditions: set_conditions(&before.conditions, conditions, now),
        ..before.clone()
    }
}

/// Whether the new status is worth a write.
pub fn worth_writing(before: &KotobaClusterStatus, after: &KotobaClusterStatus) -> bool {
    let same_time = KotobaClusterStatus {
        last_observed_time: before.last_observed_time.clone(),
        ..after.clone()
    };
    if same_time != *before {
        return true;
    }
    match (&before.last_observed_time, &after.last_observed_time) {
        (Some(before), Some(after)) => after.0.duration_since(before.0) >= REFRESH_INTERVAL,
        (None, after) => after.is_some(),
        (Some(_), None) => false,
    }
}

fn count<T>(items: impl Iterator<Item = T>) -> i32 {
    i32::try_from(items.count()).unwrap_or(i32::MAX)
}

fn leader(cluster: &ValidatedCluster, observed: &Observed) -> Option<String> {
    let catalogue = observed.database.catalogue()?;
    let member = catalogue.member(catalogue.leader_member_id?)?;
    let by_disk = observed.identities().find_map(|(slot, identity)| {
        let leads = identity.membership.as_ref()?.member_id == member.id;
        leads.then(|| cluster.name.pod(slot))
    });
    Some(by_disk.unwrap_or_else(|| member.name.clone()))
}

fn partitions(catalogue: &Catalogue) -> PartitionSummary {
    let number = |value: u32| i32::try_from(value).unwrap_or(i32::MAX);
    PartitionSummary {
        total: number(catalogue.partitions),
        replication_factor: Some(number(catalogue.replication_factor)).filter(|factor| *factor > 0),
        under_replicated: number(catalogue.under_replicated),
        no_leader: number(catalogue.leaderless),
        moving: number(catalogue.rebalance.moves_open),
        quorum_critical: catalogue.quorum_critical.iter().copied().map(number).collect(),
    }
}

/// Of those noted, the members that are still on the way out, or could not be asked for.
fn leaving(view: &View<'_>) -> Vec<i64> {
    let Some(catalogue) = view.current() else {
        return view.observed.recorded.leaving.clone();
    };
    let about = match &view.plan.step {
        Some(Step::Drain(step)) => Some(step.member_id),
        Some(Step::Join(step)) => step.replaces,
        Some(Step::DeleteClaim(step)) => step.replaces,
        Some(
            Step::Bootstrap(_)
            | Step::Rebalance { .. }
            | Step::Scale(_)
            | Step::OrderRegions(_)
            | Step::CancelDrain(_)
            | Step::Remove(_)
            | Step::DeletePod(_)
            | Step::ResizePod(_)
            | Step::RecreateStatefulSet(_),
        )
        | None => None,
    };
    let noted = view
        .observed
        .recorded
        .leaving
        .iter()
        .filter_map(|id| u64::try_from(*id).ok());
    let ids: BTreeSet<u64> = noted.chain(about).collect();
    let leaves = |id: &u64| {
        let member = catalogue.member(*id);
        about == Some(*id)
            || member.is_some_and(|member| member.state == MemberState::Draining || member.health == Health::Failed)
    };
    let left = ids.into_iter().filter(leaves);
    left.filter_map(|id| i64::try_from(id).ok()).collect()
}

fn bootstrap(view: &View<'_>) -> Option<Bootstrap> {
    let record = view
        .applied
        .bootstrap
        .as_ref()
        .or(view.observed.recorded.bootstrap.as_ref())?;
    let state = if view.cluster_id.is_some() {
        BootstrapState::Done
    } else {
        record.state
    };
    Some(Bootstrap {
        state,
        ..record.clone()
    })
}
