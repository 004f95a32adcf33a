//! Members that stay alive but cannot work, with real processes, the default settings and three of Neo4j's drivers.
//!
//! The part `outages` of the soak runs these tests. They measure real time, so a fault lasts for a fixed time. A test prints its
//! measurements, and lists all broken promises at its end. The simulation guards the same promises in CI.

mod applications;
mod cluster;
mod forwarders;
mod restarts;
mod snapshots;
mod stalls;

use std::ops::Range;
use std::time::Duration;

use tokio::time::Instant;

use self::applications::{Applications, Route, SLOW_STYLE, Workload};
use self::cluster::Cluster;

/// `kotoba health` must name a member within this time after its fault.
const REPORTED_WITHIN: Duration = Duration::from_secs(30);
/// A transaction that was open at a fault sends its commit within this time.
const LONGEST_TRANSACTION: Duration = Duration::from_secs(11);

const WRITES: Workload = Workload {
    statement: "MATCH (a:Anchor) CREATE (:Write {key: $key, anchor: a.name})",
    styles: &["query", "0", "300", SLOW_STYLE],
    routes: &[Route::Routing, Route::Service],
};

/// Runs a test without the usual deadline. Each wait has its own.
fn run<T>(test: impl Future<Output = T>) {
    tokio::runtime::Runtime::new().unwrap().block_on(test);
}

/// All clients dial the leader, which is the worst case if it fails.
async fn start_writers(cluster: &Cluster) -> Option<Applications> {
    assert_eq!(cluster.query(0, "CREATE (:Anchor {name: 'first'})"), "");
    Applications::start(cluster, cluster.leader().await, &WRITES).await
}

/// Returns the period in which a commit can reach a member that stops answering now.
fn commits_of_open_transactions() -> Range<Instant> {
    Instant::now()..Instant::now() + LONGEST_TRANSACTION
}

#[track_caller]
fn assert_none(problems: &[String]) {
    assert!(problems.is_empty(), "broken promises:\n{}", problems.join("\n"));
}
