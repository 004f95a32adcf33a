//! A pod as Kubernetes tells of it, turned into ours.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{ContainerStatus, Pod as KubePod, PodCondition};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use kube::ResourceExt;

use super::{Host, HostState, Pod, ResizeState};
use crate::names::{CLOSED_BY_DEFAULT_ANNOTATION, CONTAINER, OPERATOR, RECIPE_ANNOTATION};
use crate::recipe::{Compute, Recipe};

/// One kill may be an accident that a restart repairs.
const RESTARTS_FOR_LACK_OF_MEMORY: i32 = 2;
/// The reasons for which a container waits when its image cannot be had.
const IMAGE_ERRORS: [&str; 4] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "ErrImageNeverPull",
    "InvalidImageName",
];
/// An error with its cause, or a panic with its place, fits into so many lines at the end of a log.
const LAST_LINES: usize = 3;
/// Conditions repeat the last words, and a condition is read on one line.
const MAX_LAST_WORDS_LENGTH: usize = 600;

impl Pod {
    /// Returns what a pod tells by itself, without its Kubernetes node.
    pub fn without_host(pod: &KubePod) -> Pod {
        of_pod(pod, &BTreeMap::new())
    }
}

pub(super) fn of_pod(pod: &KubePod, hosts: &BTreeMap<String, Host>) -> Pod {
    let spec = pod.spec.as_ref();
    let status = pod.status.as_ref();
    let conditions = status
        .and_then(|status| status.conditions.as_deref())
        .unwrap_or_default();
    let ready_condition = conditions
        .iter()
        .find(|condition| condition.type_ == "Ready" && condition.status == "True");
    let ready = ready_condition.is_some();
    let mut containers = status
        .into_iter()
        .flat_map(|status| status.container_statuses.iter().flatten())
        .filter(|container| container.name == CONTAINER);
    let host = spec.and_then(|spec| hosts.get(spec.node_name.as_ref()?).cloned());
    let deleting = pod.metadata.deletion_timestamp.is_some();
    Pod {
        uid: pod.uid().unwrap_or_default(),
        ip: status
            .and_then(|status| status.pod_ip.clone())
            .filter(|ip| !ip.is_empty()),
        host_ip: status.and_then(|status| status.host_ip.clone()),
        ready: ready && !deleting,
        deleting,
        recipe: recipe(pod.annotations()),
        compute: compute(pod),
        resized: was_resized(pod),
        resize: resize_state(conditions),
        created: pod.creation_timestamp().map(|time| time.0),
        running: containers.any(|container| container.state.as_ref().is_some_and(|state| state.running.is_some())),
        ready_since: ready_condition.and_then(|condition| Some(condition.last_transition_time.as_ref()?.0)),
        zone: host
            .as_ref()
            .filter(|host| host.state != HostState::Gone)
            .map(|host| host.zone.clone()),
        host,
        trouble: crash(pod).filter(|_| !deleting).or_else(|| trouble(pod)),
        must_leave_node: false,
        lacks_protection: false,
        is_closed_by_default: pod.annotations().contains_key(CLOSED_BY_DEFAULT_ANNOTATION),
        is_out_of_memory: !ready && all_containers(pod).any(keeps_running_out_of_memory),
        lacks_image: all_containers(pod)
            .filter_map(|container| container.state.as_ref()?.waiting.as_ref()?.reason.as_deref())
            .any(|reason| IMAGE_ERRORS.contains(&reason)),
    }
}

fn all_containers(pod: &KubePod) -> impl Iterator<Item = &ContainerStatus> {
    let statuses = pod.status.iter();
    statuses
        .flat_map(|status| [&status.init_container_statuses, &status.container_statuses])
        .flatten()
        .flatten()
}

fn keeps_running_out_of_memory(container: &ContainerStatus) -> bool {
    let states = [&container.state, &container.last_state].into_iter().flatten();
    // If the limit is too low even for the container runtime, the reason is StartError and only the message names the cause.
    let was_killed = states.filter_map(|state| state.terminated.as_ref()).any(|end| {
        end.reason.as_deref() == Some("OOMKilled")
            || end.message.as_ref().is_some_and(|text| text.contains("OOM-killed"))
    });
    container.name == CONTAINER && was_killed && container.restart_count >= RESTARTS_FOR_LACK_OF_MEMORY
}

/// What an object says that pods are made from.
pub(super) fn recipe(annotations: &BTreeMap<String, String>) -> Option<Recipe> {
    Recipe::from_text(annotations.get(RECIPE_ANNOTATION)?)
}

fn compute(pod: &KubePod) -> Compute {
    let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let container = containers.find(|container| container.name == CONTAINER);
    let resources = container
        .and_then(|container| container.resources.clone())
        .unwrap_or_default();
    let texts = |amounts: Option<BTreeMap<String, Quantity>>| {
        let amounts = amounts.unwrap_or_default().into_iter();
        amounts.map(|(name, amount)| (name, amount.0)).collect()
    };
    Compute {
        requests: texts(resources.requests),
        limits: texts(resources.limits),
    }
}

/// By the field managers: nothing else tells a change by the operator from one by an admission plugin.
fn was_resized(pod: &KubePod) -> bool {
    let mut writers = pod.managed_fields().iter();
    writers.any(|fields| fields.subresource.as_deref() == Some("resize") && fields.manager.as_deref() == Some(OPERATOR))
}

fn resize_state(conditions: &[PodCondition]) -> Option<ResizeState> {
    let told = |type_: &str| {
        let mut conditions = conditions.iter();
        conditions.find(|condition| condition.type_ == type_ && condition.status == "True")
    };
    let text = |condition: &PodCondition| {
        let reason = condition.reason.as_deref().unwrap_or("InProgress");
        let message = condition.message.as_deref().unwrap_or_default();
        format!("{reason} {message}").trim_end().to_owned()
    };
    match told("PodResizePending") {
        Some(condition) if condition.reason.as_deref() == Some("Infeasible") => {
            Some(ResizeState::Infeasible(text(condition)))
        }
        Some(condition) => Some(ResizeState::Pending(text(condition))),
        None => told("PodResizeInProgress").map(|condition| ResizeState::Pending(text(condition))),
    }
}

/// Describes a container that has failed and waits for its next start. Kubernetes' own reason names only the delay.
fn crash(pod: &KubePod) -> Option<String> {
    all_containers(pod).find_map(|container| {
        let state = container.state.as_ref()?;
        let waits_for = state.waiting.as_ref().and_then(|waiting| waiting.reason.as_deref());
        let ended = if waits_for == Some("CrashLoopBackOff") {
            container.last_state.as_ref()?
        } else {
            state
        };
        let end = ended.terminated.as_ref().filter(|end| end.exit_code != 0)?;
        let reason = end.reason.as_deref().unwrap_or("Error");
        let failure = format!(
            "container {} has failed with exit code {} ({reason})",
            container.name, end.exit_code
        );
        Some(match last_words(end.message.as_deref().unwrap_or_default()) {
            words if words.is_empty() => failure,
            words => format!("{failure}: {words}"),
        })
    })
}

fn last_words(log: &str) -> String {
    let lines = Vec::from_iter(log.lines().map(str::trim).filter(|line| !line.is_empty()));
    let words = lines[lines.len().saturating_sub(LAST_LINES)..].join(" | ");
    let surplus = words.chars().count().saturating_sub(MAX_LAST_WORDS_LENGTH);
    words.chars().skip(surplus).filter(|one| !one.is_control()).collect()
}

/// Why a pod does not run: not scheduled, or one of its containers cannot start.
pub(super) fn trouble(pod: &KubePod) -> Option<String> {
    let status = pod.status.as_ref()?;
    let waiting = all_containers(pod).find_map(|container| {
        let waiting = container.state.as_ref()?.waiting.as_ref()?;
        let reason = waiting.reason.clone().unwrap_or_else(|| "Waiting".to_owned());
        let reason = match container.name.as_str() {
            CONTAINER => reason,
            other => format!("container {other}: {reason}"),
        };
        Some(
            waiting
                .message
                .as_ref()
                .map_or(reason.clone(), |message| format!("{reason}: {message}")),
        )
    });
    let unscheduled = || {
        let mut conditions = status.conditions.iter().flatten();
        let blocked = conditions.find(|condition| condition.type_ == "PodScheduled" && condition.status == "False");
        blocked.and_then(|condition| condition.message.clone())
    };
    waiting.or_else(unscheduled)
}
