//! Asks `kotoba health` and the probes, as an administrator and a kubelet do, and compares their answers with the truth.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, outcome_of, stderr};
use kotoba_harness::member::get;
use kotoba_harness::wait::ensure;
use kotoba_simulator::elapsed;
use tokio::time::{sleep, timeout};

/// The health and the probes tell the truth after this time.
pub const NOTICED_WITHIN: Duration = Duration::from_secs(30);
pub const READINESS: &str = "/readyz?in-sync";
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(2);

/// Returns the status, if the member answers in time, and the body.
pub async fn probe(http: SocketAddr, path: &str) -> (Option<u16>, String) {
    let answer = timeout(PROBE_TIMEOUT, get(http, path)).await;
    let answer = answer.ok().and_then(Result::ok).unwrap_or_default();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or(("", "no answer"));
    let status = head.split(' ').nth(1).map(|status| status.parse().unwrap());
    (status, body.trim().to_owned())
}

pub async fn expect_status(cluster: &Cluster, member: u64, path: &str, expected: u16) -> Result<(), String> {
    let (status, body) = probe(cluster.host(member).addresses.http, path).await;
    ensure(status == Some(expected), || {
        format!("member {member} answers {status:?} on {path} instead of {expected}: {body}")
    })
}

/// Repeats a check until it passes. Returns its last problem if it has not passed by the deadline, which is a virtual time.
pub async fn passes_by(deadline: Duration, check: impl AsyncFn() -> Result<(), String>) -> Result<(), String> {
    loop {
        let outcome = check().await;
        if elapsed() > deadline {
            return outcome.and(Err(format!("a check has passed {:.1?} too late", elapsed() - deadline)));
        }
        if outcome.is_ok() || elapsed() + ASK_AGAIN_AFTER > deadline {
            return outcome;
        }
        sleep(ASK_AGAIN_AFTER).await;
    }
}

pub async fn becomes_healthy(cluster: &Cluster, when: &str) -> Result<(), String> {
    let is_healthy = async || {
        outcome_of(cluster, "health").await?;
        for member in cluster.numbers() {
            expect_status(cluster, member, READINESS, 200).await?;
        }
        Ok(())
    };
    let outcome = passes_by(elapsed() + NOTICED_WITHIN, is_healthy).await;
    outcome.map_err(|printed| format!("the cluster is not healthy {when}: {printed}"))
}

/// Checks that the command fails and names the member, whichever address it is given first.
pub async fn names_member(cluster: &Cluster, member: u64, deadline: Duration) -> Result<(), String> {
    let checks = cluster.numbers().into_iter().map(|first| {
        passes_by(deadline, async move || {
            let (is_healthy, printed) = ask_first(cluster, first).await;
            ensure(!is_healthy && printed.contains(&format!("member {member}")), || {
                format!("`kotoba health` does not name member {member} if it asks member {first} first: {printed}")
            })
        })
    });
    join_all(checks).await.into_iter().collect()
}

async fn ask_first(cluster: &Cluster, first: u64) -> (bool, String) {
    let addresses = cluster.addresses();
    let mut addresses = Vec::from_iter(addresses.split(','));
    addresses.rotate_left(first as usize - 1);
    let mut command = kotoba(cluster, Path::new("."), ["health"]);
    command.env("KOTOBA_CLUSTER", addresses.join(","));
    let output = ended(command).await;
    let printed = String::from_utf8_lossy(&output.stdout).into_owned() + &stderr(&output);
    (output.status.success(), printed)
}
