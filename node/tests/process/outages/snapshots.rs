//! Members start from copies of their disks that are a few seconds old.

use std::time::Duration;

use kotoba_harness::wait::PATIENCE;
use tokio::time::{Instant, sleep};

use super::applications::{Applications, Route, Workload};
use super::cluster::{Cluster, probe};
use super::{REPORTED_WITHIN, assert_none, commits_of_open_transactions, run, start_writers};

const ACCOUNTS: &str = "UNWIND range(0, 49) AS n CREATE (:Account {n: n, balance: 100})";
const TRANSFERS: Workload = Workload {
    statement: "WITH toInteger(rand() * 50) AS payer, 1 + toInteger(rand() * 49) AS distance
        MATCH (a:Account {n: payer}), (b:Account {n: (payer + distance) % 50})
        SET a.balance = a.balance - 1, b.balance = b.balance + 1
        CREATE (a)-[:PAID {key: $key}]->(b)",
    styles: &["query", "0", "10"],
    routes: &[Route::Routing],
};
/// Returns the number of accounts, their sum, whether both ends count the same transfers, and the number of wrong balances.
const AUDIT: &str = "MATCH (a:Account)
    WITH a, COUNT { (a)-[:PAID]->() } AS paid, COUNT { (a)<-[:PAID]-() } AS received
    RETURN count(a), sum(a.balance), sum(paid) = sum(received) AND sum(paid) > 0,
        count(CASE WHEN a.balance <> 100 - paid + received THEN 1 END)";
const WHOLE_GRAPH: &str = "50, 5000, true, 0";

async fn a_follower_is_repaired(members: usize) -> Option<()> {
    let mut cluster = Cluster::found(members, None, &[]).await;
    let applications = start_writers(&cluster).await?;
    let (ids, leader) = cluster.ids_and_leader().await;
    let follower = (leader + 1) % members;
    let snapshot = cluster.snapshot(follower).await;
    sleep(Duration::from_secs(3)).await;
    let doubtful = commits_of_open_transactions();
    cluster.kill(follower);
    cluster.restore_snapshot(follower, &snapshot);
    cluster.start(follower);

    let started = Instant::now();
    while probe(cluster.ports[follower], "/readyz").await != Some(200) {
        let health = cluster.command(leader, &["health"]).await;
        assert!(started.elapsed() < PATIENCE, "the member does not serve: {health:?}");
        sleep(Duration::from_secs(1)).await;
    }
    cluster.wait_until_healthy().await;
    println!("the cluster is healthy {:.1?} after the start", started.elapsed());
    assert_eq!(cluster.ids_and_leader().await.0, ids);

    // The others need the repaired member for their majority now.
    cluster.stop(leader).await;
    assert_none(&applications.finish(&cluster, follower, &[doubtful]).await);
    Some(())
}

async fn snapshots_are_refused_and_rescued(apart: Duration) -> Option<()> {
    let mut cluster = Cluster::found(3, None, &["--partitions", "16"]).await;
    assert_eq!(cluster.query(0, ACCOUNTS), "");
    let applications = Applications::start(&cluster, 0, &TRANSFERS).await?;
    let mut snapshots = Vec::new();
    for member in 0..3 {
        sleep(apart).await;
        snapshots.push(cluster.snapshot(member).await);
    }
    drop(applications);
    (0..3).for_each(|member| cluster.kill(member));
    for (member, snapshot) in snapshots.iter().enumerate() {
        cluster.restore_snapshot(member, snapshot);
    }
    (0..3).for_each(|member| cluster.start(member));

    let deadline = Instant::now() + REPORTED_WITHIN;
    let mut problems = Vec::new();
    while Instant::now() < deadline && problems.is_empty() {
        for member in 0..3 {
            if let Ok(rows) = cluster.command(member, &["query", AUDIT, "--timeout-s", "2"]).await {
                problems.push(format!("a graph is served:\n{rows}"));
            }
        }
        sleep(Duration::from_secs(1)).await;
    }
    // A member that is still starting also names the rescue, so the health is asked only now.
    match cluster.command(0, &["health"]).await {
        Err(text) if text.contains("--from-disk") => println!("the health says: {text}"),
        Ok(text) | Err(text) => problems.push(format!("the health does not name the rescue: {text}")),
    }

    (0..3).for_each(|member| cluster.kill(member));
    let graph = rescue(&cluster).await;
    if graph != WHOLE_GRAPH {
        problems.push(format!("the rescued graph is not whole: {graph}"));
    }
    assert_none(&problems);
    Some(())
}

/// Restores the disks of a stopped cluster into a new one, and returns its audit.
async fn rescue(stopped: &Cluster) -> String {
    let store = stopped.path("rescue").display().to_string();
    let disks = [0, 1, 2].map(|member| stopped.data_dir(member).display().to_string());
    let mut backup = vec!["backup", "create", &store];
    backup.extend(disks.iter().flat_map(|disk| ["--from-disk", disk]));
    println!("{}", stopped.command(0, &backup).await.unwrap());
    let new = Cluster::found(1, None, &[]).await;
    new.command(0, &["restore", &store]).await.unwrap();
    new.query(0, AUDIT)
}

#[test]
#[ignore = "takes a minute"]
fn a_follower_of_three_with_an_older_disk_is_repaired() {
    run(a_follower_is_repaired(3));
}

#[test]
#[ignore = "takes a minute"]
fn a_follower_of_five_with_an_older_disk_is_repaired() {
    run(a_follower_is_repaired(5));
}

#[test]
#[ignore = "takes a minute"]
fn snapshots_that_are_one_second_apart_are_not_served_and_can_be_rescued() {
    run(snapshots_are_refused_and_rescued(Duration::from_secs(1)));
}

#[test]
#[ignore = "takes a minute"]
fn snapshots_that_are_three_seconds_apart_are_not_served_and_can_be_rescued() {
    run(snapshots_are_refused_and_rescued(Duration::from_secs(3)));
}
