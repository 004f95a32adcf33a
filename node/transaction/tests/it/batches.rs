//! A busy leader logs the commands of several transactions as one entry, and each keeps its own outcome.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::kv::{Command, ConditionKind};
use kotoba_transaction::{CommitError, Request};

use crate::harness::gate::Gate;
use crate::harness::router::Fate;
use crate::harness::*;

/// Keeps four commits in flight at partition 0 until the gates open, so that later commands wait for a batch.
async fn keep_busy(cluster: &Cluster) -> Vec<Arc<Gate>> {
    let mut gates = Vec::new();
    for number in 0..4 {
        let is_commit = |command: &Command| matches!(command, Command::CommitOnePhase(_));
        let gate = cluster.group(0).hold_next(is_commit);
        cluster.committing(only([put(&cluster.key(0, &format!("busy {number}")), "1")]));
        gate.reached().await;
        gates.push(gate);
    }
    gates
}

fn is_batch(command: &Command) -> bool {
    matches!(command, Command::Batch(_))
}

/// Returns the commands of the only batch of partition 0.
fn batched(cluster: &Cluster) -> Vec<Command> {
    let mut batches = cluster.group(0).batches();
    assert_eq!(batches.len(), 1, "{batches:?}");
    batches.remove(0)
}

#[tokio::test(start_paused = true)]
async fn commits_share_an_entry_and_one_that_is_refused_fails_alone() {
    let cluster = Cluster::new(1);
    let key = |name| cluster.key(0, name);
    let _busy = keep_busy(&cluster).await;
    let mut refused = only([put(&key("b"), "1")]);
    refused.conditions = vec![condition(&key("missing"), ConditionKind::Exists, false)];
    let commits = [only([put(&key("a"), "1")]), refused, only([put(&key("c"), "1")])];

    let outcomes = join_all(commits.map(|writes| joined(cluster.committing(writes)))).await;
    assert_eq!(batched(&cluster).len(), 3);
    assert_eq!(outcomes[1], Err(CommitError::ConditionFailed(key("missing"))));
    assert_ne!(outcomes[0], outcomes[2]);
    for (name, expected) in [("a", Some("1")), ("b", None), ("c", Some("1"))] {
        assert_eq!(cluster.read_now(&key(name)).await.as_deref(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_batch_has_its_commits_in_the_order_of_their_timestamps() {
    let cluster = Cluster::new(2);
    let elsewhere = cluster.key(1, "read");
    cluster.wrote([put(&elsewhere, "1")]).await;
    let _busy = keep_busy(&cluster).await;
    let is_refresh = |_, request: &Request| matches!(request, Request::Refresh(_));
    let refreshing = cluster.router.on_next(Fate::HoldRequest, is_refresh);
    let mut early = only([put(&cluster.key(0, "early"), "1")]);
    early.conditions = vec![condition(&elsewhere, ConditionKind::Exists, false)];
    let early = cluster.committing(early);
    refreshing.reached().await;
    let late = cluster.committing(only([put(&cluster.key(0, "late"), "1")]));
    // Virtual time passes only after the later commit has joined the batch.
    tokio::time::sleep(Duration::from_millis(1)).await;
    refreshing.open();

    let expected = [joined(early).await.unwrap(), joined(late).await.unwrap()];
    let timestamp = |command| match command {
        Command::CommitOnePhase(commit) => commit.commit_ts,
        other => panic!("{other:?} is not a commit"),
    };
    assert_eq!(Vec::from_iter(batched(&cluster).into_iter().map(timestamp)), expected);
}

#[tokio::test(start_paused = true)]
async fn a_batch_without_an_answer_keeps_the_latches_of_all_its_commits() {
    let cluster = Cluster::new(1);
    let keys = ["a", "b"].map(|name| cluster.key(0, name));
    let _busy = keep_busy(&cluster).await;
    let batch = cluster.group(0).lose_next(is_batch);
    // A real log keeps its order, so the entries that would reveal the outcome wait too.
    let mut later = Vec::new();
    for _ in &keys {
        later.push(
            cluster
                .group(0)
                .hold_next(|command| matches!(command, Command::CloseTs { .. })),
        );
        later.push(
            cluster
                .group(0)
                .hold_next(|command| matches!(command, Command::CheckTxn(_))),
        );
    }
    let commits = keys.each_ref().map(|key| cluster.committing(only([put(key, "1")])));
    batch.reached().await;

    let mut readers = keys.each_ref().map(|key| cluster.reader(key, cluster.oracle.issue()));
    for reader in &mut readers {
        still_waits(reader, "the batch may still be applied").await;
    }
    batch.let_through().await;
    later.iter().for_each(|gate| gate.open());
    for (reader, commit) in readers.into_iter().zip(commits) {
        assert_eq!(joined(reader).await.as_deref(), Some("1"));
        joined(commit).await.expect("the batch was applied");
    }
}

#[tokio::test(start_paused = true)]
async fn commits_that_were_latched_in_an_earlier_term_start_again() {
    let cluster = Cluster::new(1);
    let keys = ["a", "b"].map(|name| cluster.key(0, name));
    let _busy = keep_busy(&cluster).await;
    let batch = cluster.group(0).hold_next(is_batch);
    let commits = keys.each_ref().map(|key| cluster.committing(only([put(key, "1")])));
    batch.reached().await;
    cluster.lose_and_regain_leadership(0);
    let snapshot = cluster.oracle.issue();
    assert_eq!(cluster.read(&keys[0], snapshot).await, None);

    batch.open();
    for commit in commits {
        assert!(joined(commit).await.expect("nothing is in the way") > snapshot);
    }
}
