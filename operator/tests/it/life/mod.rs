//! The ordinary events of a cluster's life. None of them may leave the cluster stuck without advice, or lock its clients out.

mod autoscalers;
mod backups;
mod closing;
mod copies;
mod founding;
mod gitops;
mod isolation;
mod issuers;
mod jobs;
mod logins;
mod maintenance;
mod moves;
mod nodes;
mod partitions;
mod read_replicas;
mod regions;
mod resource;
mod sizes;

use kotoba_operator::crd::{ConditionType, KotobaClusterStatus};
use serde_json::Value;

use crate::world::{World, is, message};

/// Runs enough passes for anything that the operator does at once.
async fn settle(world: &mut World) -> KotobaClusterStatus {
    for _ in 0..8 {
        world.pass().await.unwrap();
        world.tick().await;
    }
    world.pass().await.unwrap();
    world.status()
}

fn assert_stalled(status: &KotobaClusterStatus, words: &[&str]) {
    let said = message(status, ConditionType::Stalled);
    let says_it = words.iter().all(|word| said.contains(word));
    assert!(
        is(status, ConditionType::Stalled) && says_it,
        "{:#?}",
        status.conditions
    );
}

/// `expected` is the type, the status and the reason of a condition.
#[track_caller]
fn assert_condition(status: &KotobaClusterStatus, expected: &str, words: &[&str]) {
    let type_ = expected.split(' ').next().unwrap();
    let found = status.conditions.iter().find(|condition| condition.type_ == type_);
    let found = found.map_or(String::new(), |found| {
        format!("{type_} {} {}: {}", found.status, found.reason, found.message)
    });
    let is_expected = found.starts_with(&format!("{expected}:")) && words.iter().all(|word| found.contains(word));
    assert!(is_expected, "expected {expected} with {words:?}, found {found:?}");
}

fn uids(world: &World, plural: &str) -> Vec<Value> {
    let objects = world.api.store().all(plural);
    objects.iter().map(|object| object["metadata"]["uid"].clone()).collect()
}

/// Returns the reasons and notes of the warning events.
fn warnings(world: &World) -> Vec<String> {
    let events = world.api.store().all("events");
    let warnings = events.iter().filter(|event| event["type"] == "Warning");
    warnings
        .map(|event| format!("{} {}", event["reason"], event["note"]))
        .collect()
}
