//! Reads and the closing of timestamps wait for the commits that are under way when they arrive, and for no later ones.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Command, Key, closed_ts};
use kotoba_transaction::{CommitError, ReadFrom, Reply, Request, Response};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::harness::gate::Gate;
use crate::harness::*;

/// A commit that holds its latch and has its timestamp, and whose entry is kept out of the log.
struct HeldCommit {
    gate: Arc<Gate>,
    writer: JoinHandle<Result<Timestamp, CommitError>>,
}

impl HeldCommit {
    async fn of(cluster: &Cluster, key: &Key) -> Self {
        let gate = cluster.group(0).hold_next(is_commit);
        let writer = cluster.committing(only([put(key, "new")]));
        gate.reached().await;
        HeldCommit { gate, writer }
    }

    async fn finish(self) -> Timestamp {
        self.gate.open();
        joined(self.writer).await.expect("the test has a leader that commits")
    }
}

fn is_commit(command: &Command) -> bool {
    matches!(command, Command::CommitOnePhase(_))
}

fn is_close(command: &Command) -> bool {
    matches!(command, Command::CloseTs { .. })
}

fn logged(cluster: &Cluster, is_counted: fn(&Command) -> bool) -> usize {
    cluster.group(0).log().into_iter().filter(is_counted).count()
}

fn sending(cluster: &Arc<Cluster>, request: Request) -> JoinHandle<Response> {
    let cluster = cluster.clone();
    tokio::spawn(async move { cluster.send(0, request).await })
}

#[tokio::test(start_paused = true)]
async fn a_scan_does_not_wait_for_a_writer_that_latches_after_it_has_arrived() {
    let cluster = Cluster::new(1);
    let early_key = cluster.key(0, "b");
    let early = HeldCommit::of(&cluster, &early_key).await;
    let snapshot = cluster.oracle.issue();
    let coordinator = cluster.coordinator();
    let range = scan(&cluster.key(0, "a"), &cluster.key(0, "z"));
    let mut reader = tokio::spawn(async move {
        coordinator
            .read_at(snapshot, ReadFrom::Leaders, vec![range], usize::MAX)
            .await
    });
    still_waits(&mut reader, "a commit below the snapshot is under way").await;

    let late = HeldCommit::of(&cluster, &cluster.key(0, "c")).await;
    assert!(early.finish().await < snapshot);
    let found = pairs(joined(reader).await.unwrap().remove(0));
    assert_eq!(found, [(early_key, b"new".to_vec())]);
    assert!(late.finish().await > snapshot);
}

#[tokio::test(start_paused = true)]
async fn a_read_of_the_newest_versions_does_not_wait_for_a_later_writer_either() {
    let cluster = Cluster::new(1);
    let early = HeldCommit::of(&cluster, &cluster.key(0, "b")).await;
    let known = cluster.oracle.issue();
    let request = Request::ReadNewest {
        at_least: known,
        reads: vec![scan(&cluster.key(0, "a"), &cluster.key(0, "z"))],
        max_bytes: usize::MAX,
    };
    let mut reader = sending(&cluster, request);
    still_waits(&mut reader, "an earlier commit is under way").await;

    let late = HeldCommit::of(&cluster, &cluster.key(0, "c")).await;
    early.finish().await;
    let reply = joined(reader).await;
    let Ok(Reply::Newest(mut newest)) = reply else {
        panic!("{reply:?}");
    };
    assert_eq!(newest.since, known);
    assert_eq!(pairs(newest.answers.remove(0)).len(), 1);
    assert!(late.finish().await > known);
}

#[tokio::test(start_paused = true)]
async fn closing_a_timestamp_makes_no_commit_start_again() {
    let cluster = Cluster::new(1);
    let early = HeldCommit::of(&cluster, &cluster.key(0, "a")).await;
    let at = cluster.oracle.issue();
    let mut close = sending(&cluster, Request::Close { at });
    still_waits(&mut close, "a commit below the timestamp is under way").await;

    let late = HeldCommit::of(&cluster, &cluster.key(0, "b")).await;
    assert!(early.finish().await < at);
    let released = Instant::now();
    assert_eq!(joined(close).await, Ok(Reply::Closed));
    assert_eq!(released.elapsed(), Duration::ZERO, "it waited for the later commit");
    assert!(late.finish().await > at);
    assert_eq!(logged(&cluster, is_commit), 2);
}

#[tokio::test(start_paused = true)]
async fn a_commit_that_hangs_does_not_keep_a_timestamp_from_being_closed() {
    let cluster = Cluster::new(1);
    let hanging = HeldCommit::of(&cluster, &cluster.key(0, "a")).await;
    let at = cluster.oracle.issue();
    assert_eq!(cluster.send(0, Request::Close { at }).await, Ok(Reply::Closed));
    assert!(hanging.finish().await > at);
}

#[tokio::test(start_paused = true)]
async fn a_leader_logs_one_closed_timestamp_in_100_ms_for_all_members() {
    let cluster = Cluster::new(1);
    let began = Instant::now();
    let member = async || {
        for _ in 0..5 {
            let at = cluster.oracle.issue();
            assert_eq!(cluster.send(0, Request::Close { at }).await, Ok(Reply::Closed));
            assert!(closed_ts(&cluster.group(0).store()).unwrap() >= at);
        }
    };
    join_all((0..8).map(|_| member())).await;
    let entries = logged(&cluster, is_close);
    let elapsed = began.elapsed();
    assert!(
        entries as u128 <= 1 + elapsed.as_millis() / 100,
        "{entries} entries in {elapsed:?}"
    );
    assert!(entries <= 10, "the members did not share {entries} entries");
}
