//! A statement reads the followers of its member only where they are complete at its snapshot.

use futures::future::join_all;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::Command;
use kotoba_transaction::{Coordinator, LocalViews, ReadError, ReadFrom, Request};

use crate::harness::router::Fate;
use crate::harness::*;

async fn read(reader: &Coordinator, snapshot: Timestamp, read: Read) -> Answer {
    let mut views = LocalViews::new(snapshot, ReadFrom::Leaders);
    let reading = reader.read_for_statement(&mut views, vec![read], 200, false);
    within("the read did not end", reading)
        .await
        .expect("all members answer")
        .remove(0)
}

#[tokio::test]
async fn statements_share_one_read_index_and_send_no_read() {
    let cluster = Cluster::new(2);
    let key = cluster.key(0, "key");
    cluster.wrote([put(&key, "one")]).await;
    let _never = cluster
        .router
        .on_next(Fate::HoldRequest, |_, request| matches!(request, Request::Read { .. }));
    let reader = cluster.following_coordinator();
    for answer in join_all((0..20).map(|_| read(&reader, cluster.oracle.issue(), get(&key)))).await {
        assert_eq!(value(answer).as_deref(), Some("one"));
    }
    assert_eq!(
        cluster.router.indexes_asked.load(std::sync::atomic::Ordering::SeqCst),
        1
    );
}

#[tokio::test]
async fn a_follower_that_lags_is_not_read() {
    let cluster = Cluster::new(1);
    let key = cluster.key(0, "key");
    let reader = cluster.following_coordinator();
    for version in ["one", "two"] {
        cluster.wrote([put(&key, version)]).await;
        assert_eq!(
            value(read(&reader, cluster.oracle.issue(), get(&key)).await).as_deref(),
            Some(version)
        );
        cluster.group(0).hold_follower();
    }
}

#[tokio::test]
async fn an_optimistic_statement_uses_no_read_index_from_before_it_began() {
    let cluster = Cluster::new(1);
    let key = cluster.key(0, "key");
    let known = cluster.wrote([put(&key, "old")]).await;
    let reader = cluster.following_coordinator();
    let read_optimistically = async || {
        let mut views = LocalViews::new(known, ReadFrom::Optimistic);
        let reading = reader.read_for_statement(&mut views, vec![get(&key)], 200, false);
        let answers = within("the read did not end", reading).await;
        answers.map(|mut answers| value(answers.remove(0)))
    };
    assert_eq!(read_optimistically().await, Ok(Some("old".to_owned())));
    cluster.group(0).hold_follower();
    cluster.wrote([put(&key, "new")]).await;
    assert_eq!(read_optimistically().await, Err(ReadError::Changed));
}

#[tokio::test]
async fn an_optimistic_statement_fails_only_for_a_change_of_what_it_reads() {
    for member in [Cluster::following_coordinator, Cluster::leading_coordinator] {
        let cluster = Cluster::new(1);
        let [stable, changed] = ["stable", "changed"].map(|name| cluster.key(0, name));
        let known = cluster.wrote([put(&stable, "old"), put(&changed, "old")]).await;
        cluster.wrote([delete(&changed)]).await;
        let reader = member(&cluster);
        let mut views = LocalViews::new(known, ReadFrom::Optimistic);
        for (key, expected) in [(stable, Ok(Some("old".to_owned()))), (changed, Err(ReadError::Changed))] {
            let answers = reader.read_for_statement(&mut views, vec![get(&key)], 200, false).await;
            assert_eq!(answers.map(|mut answers| value(answers.remove(0))), expected);
        }
    }
}

#[tokio::test]
async fn a_commit_in_flight_below_the_snapshot_is_waited_for() {
    for member in [Cluster::following_coordinator, Cluster::leading_coordinator] {
        let cluster = Cluster::new(1);
        let key = cluster.key(0, "key");
        let held = cluster
            .group(0)
            .hold_next(|command| matches!(command, Command::CommitOnePhase(_)));
        let commit = cluster.committing(only([put(&key, "new")]));
        held.reached().await;
        let reader = member(&cluster);
        let mut reading = Box::pin(read(&reader, cluster.oracle.issue(), get(&key)));
        still_waits(&mut reading, "the commit has an earlier timestamp").await;
        held.open();
        assert_eq!(value(reading.await).as_deref(), Some("new"));
        joined(commit).await.expect("nothing is in the way");
    }
}

#[tokio::test]
async fn a_backward_scan_gives_every_pair_of_its_snapshot_once() {
    let cluster = Cluster::new(1);
    let keys = Vec::from_iter((100..200).map(|number| cluster.key(0, &number.to_string())));
    cluster.wrote(keys.iter().map(|key| put(key, "old"))).await;
    let snapshot = cluster.wrote(keys[40..80].iter().map(delete)).await;
    cluster.wrote(keys.iter().step_by(3).map(|key| put(key, "new"))).await;
    let expected = Vec::from_iter(
        keys[1..40]
            .iter()
            .chain(&keys[80..99])
            .map(|key| (key.clone(), b"old".to_vec())),
    );
    for limit in [1, 7, 1_000] {
        let mut found = Vec::new();
        let mut next = Some(Read::ScanBack {
            from: keys[1].clone(),
            to: keys[99].clone(),
            limit,
        });
        while let Some(scan) = next {
            let (page, mut more) = read(&cluster.coordinator(), snapshot, scan)
                .await
                .into_pairs()
                .expect("a scan gives pairs");
            found.splice(..0, page.into_iter().map(|(key, value)| (key.to_vec(), value.to_vec())));
            next = more.pop();
        }
        assert_eq!(found, expected, "{limit}");
    }
}
