//! Replicas that follow and show the present without asking, until somebody wants to write.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kotoba_graph::read::Answer;
use kotoba_state::ids::Timestamp;
use kotoba_state::partition::{Command, Key, Prepare, TxnHead, TxnId};
use kotoba_transaction::{Acknowledgement, Coordinator, Failure, LeaderSettings, ReadError, ReadFrom, Request};
use tokio::time::Instant;

use crate::harness::router::Fate;
use crate::harness::*;

fn lease() -> Duration {
    LeaderSettings::default().read_lease
}

/// Values of which nobody has written anything for as long as a lease lasts.
async fn quiet_cluster(partitions: usize) -> (Arc<Cluster>, Vec<Key>) {
    let cluster = Cluster::new(partitions);
    let keys: Vec<Key> = (0..partitions).map(|partition| cluster.key(partition, "k")).collect();
    cluster.wrote(keys.iter().map(|key| put(key, "before"))).await;
    // What is left to do behind it is done meanwhile.
    tokio::time::sleep(2 * lease()).await;
    (0..partitions).for_each(|partition| cluster.group(partition).promises());
    (cluster, keys)
}

async fn read(cluster: &Cluster, reader: &Coordinator, keys: &[Key]) -> Result<Vec<Option<String>>, ReadError> {
    let reads = keys.iter().map(get).collect();
    let known = cluster.oracle.newest();
    let read = reader.read_at(known, ReadFrom::IfUnchanged, reads, usize::MAX);
    let answers: Vec<Answer> = within("no answer", read).await?;
    Ok(answers.into_iter().map(value).collect())
}

fn all(value: &str, keys: &[Key]) -> Result<Vec<Option<String>>, ReadError> {
    Ok(vec![Some(value.to_owned()); keys.len()])
}

fn asked(cluster: &Cluster) -> usize {
    cluster.router.indexes_asked.load(Ordering::SeqCst)
}

#[tokio::test(start_paused = true)]
async fn a_leader_is_asked_once_for_as_long_as_a_lease_lasts() {
    let (cluster, keys) = quiet_cluster(2).await;
    for times_asked in 1..=2 {
        for _ in 0..3 {
            let reader = cluster.following_coordinator();
            assert_eq!(read(&cluster, &reader, &keys).await, all("before", &keys));
        }
        assert_eq!(asked(&cluster), times_asked);
        tokio::time::advance(lease()).await;
    }
}

/// What is written in one phase, in two, and promised before a majority has it: of no kind an old value is taken for the present.
#[tokio::test(start_paused = true)]
async fn whoever_writes_takes_the_leases_back_first() {
    for (partitions, acknowledgement) in [
        (1, Acknowledgement::ByMajority),
        (1, Acknowledgement::ByLeader),
        (2, Acknowledgement::ByMajority),
    ] {
        let (cluster, keys) = quiet_cluster(partitions).await;
        let reader = cluster.following_coordinator();
        assert_eq!(read(&cluster, &reader, &keys).await, all("before", &keys));
        (0..partitions).for_each(|partition| cluster.group(partition).hold_follower());
        let (writer, begun) = (cluster.coordinator(), Instant::now());
        let writes = only(keys.iter().map(|key| put(key, "after")));
        let commit = writer.begin_to_be_told(acknowledgement).commit(writes);
        within("no commit", commit).await.expect("nothing is in the way");
        assert!(begun.elapsed() < lease() / 2, "it was given up, not waited for");
        for key in &keys {
            let seen = read(&cluster, &cluster.following_coordinator(), std::slice::from_ref(key)).await;
            assert_eq!(seen, Err(ReadError::Changed), "{partitions}, {acknowledgement:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_write_waits_for_the_lease_of_who_does_not_answer() {
    let (cluster, keys) = quiet_cluster(1).await;
    let reader = cluster.following_coordinator();
    assert_eq!(read(&cluster, &reader, &keys).await, all("before", &keys));
    cluster.group(0).hold_follower();
    let is_wish = |_, request: &Request| *request == Request::GiveUpReadLease;
    let _lost = cluster.router.on_next(Fate::LoseAnswer, is_wish);
    let begun = Instant::now();
    let writing = cluster.committing(only([put(&keys[0], "after")]));
    tokio::time::sleep(lease() / 2).await;
    assert_eq!(read(&cluster, &reader, &keys).await, all("before", &keys));
    joined(writing).await.expect("nothing is in the way");
    assert!(begun.elapsed() >= lease());
    assert_eq!(read(&cluster, &reader, &keys).await, Err(ReadError::Changed));
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_is_behind_does_not_show_the_present_by_its_lease() {
    let (cluster, keys) = quiet_cluster(1).await;
    cluster.group(0).hold_follower();
    cluster.wrote([put(&keys[0], "after")]).await;
    tokio::time::sleep(2 * lease()).await;
    for _ in 0..2 {
        let seen = read(&cluster, &cluster.following_coordinator(), &keys).await;
        assert_eq!(seen, Err(ReadError::Changed));
    }
    cluster.group(0).release_follower();
    let seen = read(&cluster, &cluster.following_coordinator(), &keys).await;
    assert_eq!(seen, all("after", &keys));
    assert_eq!(asked(&cluster), 2, "the lease is still held");
}

/// It may put intents at any time, of which a replica that reads by a lease would not hear.
#[tokio::test(start_paused = true)]
async fn no_lease_is_given_where_something_may_be_under_way() {
    let (cluster, keys) = quiet_cluster(2).await;
    let _lost = cluster
        .group(0)
        .lose_next(|command| matches!(command, Command::Prepare(_)));
    let prepare = Prepare {
        head: TxnHead {
            txn: TxnId::default(),
            start_ts: cluster.oracle.newest(),
            primary: keys[1].clone(),
            deadline_ms: u64::MAX,
        },
        writes: only([put(&keys[0], "after")]).writes,
        reads: Vec::new(),
        conditions: Vec::new(),
        min_commit_hint: Timestamp(0),
    };
    assert_eq!(cluster.send(0, Request::Prepare(prepare)).await, Err(Failure::Unknown));
    tokio::time::sleep(2 * lease()).await;
    for times_asked in 1..=3 {
        let seen = read(&cluster, &cluster.following_coordinator(), &keys[..1]).await;
        assert_eq!(seen, all("before", &keys[..1]));
        assert_eq!(asked(&cluster), times_asked);
    }
}
