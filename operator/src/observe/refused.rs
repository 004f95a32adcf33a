//! Pods that Kubernetes does not make: their StatefulSet says why only in an event.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Event;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::Client;
use kube::api::{Api, ListParams};

use super::{Slot, StatefulSet};
use crate::crd::KotobaClusterStatus;
use crate::names::ClusterName;

/// By then the StatefulSet's controller has tried again, however often it has failed, and has told the outcome.
const FRESH: SignedDuration = SignedDuration::from_mins(20);
pub(super) const EVENTS_LIMIT: u32 = 100;
/// In what the controller says while an earlier pod or claim of the same name still ends. That passes by itself.
const PASSING: &str = "being deleted";

/// What was said to the pods that should be there and are not, by slot.
///
/// Events are a courtesy: where they cannot be read, a pod is only missing.
pub(super) async fn refused_pods(
    client: &Client,
    name: &ClusterName,
    recorded: &KotobaClusterStatus,
    (set, slots): (Option<&StatefulSet>, &BTreeMap<u32, Slot>),
) -> BTreeMap<u32, String> {
    let wanted = 0..set.map_or(0, |set| set.replicas);
    // One that was there at the last look has only just gone, and what was said to an earlier one is old.
    let was_there = |slot: u32| {
        let mut members = recorded.members.iter();
        members.any(|member| member.slot == name.pod(slot) && member.pod_uid.is_some())
    };
    let missing = wanted.filter(|slot| slots.get(slot).is_none_or(|seen| seen.pod.is_none()) && !was_there(*slot));
    let missing: Vec<u32> = missing.collect();
    let Some(set) = set.filter(|_| !missing.is_empty()) else {
        return BTreeMap::new();
    };
    let of_set = format!("involvedObject.uid={},reason=FailedCreate", set.uid);
    let api: Api<Event> = Api::namespaced(client.clone(), &name.namespace);
    let listed = api
        .list(&ListParams::default().fields(&of_set).limit(EVENTS_LIMIT))
        .await;
    let mut events = listed.map(|list| list.items).unwrap_or_default();
    events.retain(|event| told_at(event).is_some_and(|at| Timestamp::now().duration_since(at) < FRESH));
    events.sort_by_key(told_at);
    let refusal = |slot: u32| {
        let of_pod = format!("Pod {} in StatefulSet", name.pod(slot));
        let newest = events.iter().rev().filter_map(|event| event.message.as_deref());
        let last = newest.filter(|told| told.contains(&of_pod)).map(words).next();
        last.filter(|told| !told.contains(PASSING))
    };
    missing
        .into_iter()
        .filter_map(|slot| Some((slot, refusal(slot)?)))
        .collect()
}

pub(super) fn told_at(event: &Event) -> Option<Timestamp> {
    let last = event.last_timestamp.as_ref().map(|time| time.0);
    last.or_else(|| event.event_time.as_ref().map(|time| time.0))
}

/// Without what the controller puts before it: `create Pod g-1 in StatefulSet g failed error: `.
fn words(told: &str) -> String {
    told.split_once("failed error: ")
        .map_or(told, |(_, words)| words)
        .to_owned()
}
