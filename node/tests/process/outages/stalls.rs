//! The leader is cut off from the other members, its disk hangs, or its process is paused.

use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::cluster::{Cluster, probe};
use super::forwarders::Network;
use super::{REPORTED_WITHIN, assert_none, commits_of_open_transactions, run, start_writers};

/// A member cannot know of its fault for so long, so it still accepts commits.
const UNNOTICED: Duration = Duration::from_secs(2);
/// This is the default of `storage.stall_timeout_s`.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);
const ENDS_WITHIN: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// Clients still reach the member.
    CutOff,
    HangingDisk,
    /// The disk hangs until the member ends.
    DeadDisk,
    Paused,
}

async fn applications_continue(members: usize, fault: Fault) -> Option<()> {
    let network = Network::new();
    let mut cluster = Cluster::found(members, (fault == Fault::CutOff).then_some(&network), &[]).await;
    let applications = start_writers(&cluster).await?;
    sleep(Duration::from_secs(2)).await;
    let (ids, leader) = cluster.ids_and_leader().await;
    let ports = cluster.ports[leader];
    let name = format!("member {}", ids[leader]);

    println!("{fault:?} of {name} at {:.1?}", applications.elapsed());
    let began = Instant::now();
    let mut doubtful = began..began + UNNOTICED;
    match fault {
        Fault::CutOff => network.cut_off(ports.peer.ip()),
        Fault::HangingDisk | Fault::DeadDisk => cluster.hang_disk(leader),
        Fault::Paused => {
            cluster.member(leader).halt();
            doubtful = commits_of_open_transactions();
        }
    }

    let mut problems = Vec::new();
    match cluster.health_fails_with(leader, &name, began + REPORTED_WITHIN).await {
        Ok(text) => println!("after {:.1?}, the health says: {text}", began.elapsed()),
        Err(text) => problems.push(format!("the health does not name {name}: {text}")),
    }
    sleep_until(began + REPORTED_WITHIN).await;
    match cluster.command(leader, &["health"]).await {
        Err(text) if text.contains(&name) => println!("after {:.1?}, the health says: {text}", began.elapsed()),
        Ok(text) | Err(text) => problems.push(format!("the health does not name {name} in the end: {text}")),
    }
    if fault != Fault::Paused {
        for (path, expected) in [("/readyz", 503), ("/livez", 200)] {
            let status = probe(ports, path).await;
            if status != Some(expected) {
                problems.push(format!("{name} answers {path} with {status:?}"));
            }
        }
    }
    match fault {
        Fault::CutOff => network.repair(),
        Fault::HangingDisk => cluster.repair_disk(leader),
        Fault::DeadDisk => {
            problems.extend(ends_after_the_stall_timeout(&mut cluster, leader, began).await.err());
            cluster.kill(leader);
            cluster.repair_disk(leader);
            cluster.start(leader);
        }
        Fault::Paused => cluster.member(leader).go_on(),
    }
    cluster.wait_until_healthy().await;
    problems.extend(applications.finish(&cluster, leader, &[doubtful]).await);
    assert_none(&problems);
    Some(())
}

async fn ends_after_the_stall_timeout(cluster: &mut Cluster, member: usize, began: Instant) -> Result<(), String> {
    while began.elapsed() < STALL_TIMEOUT + ENDS_WITHIN {
        if let Some(status) = cluster.exit_status(member).await {
            let report = format!("after {:.1?}, the member has ended with {status}", began.elapsed());
            if status.success() || began.elapsed() < STALL_TIMEOUT - UNNOTICED {
                return Err(report);
            }
            println!("{report}");
            return Ok(());
        }
        sleep(Duration::from_millis(100)).await;
    }
    Err("the member with the hanging disk does not end".to_owned())
}

#[test]
#[ignore = "takes a minute"]
fn drivers_leave_a_leader_of_three_that_is_cut_off() {
    run(applications_continue(3, Fault::CutOff));
}

#[test]
#[ignore = "takes a minute"]
fn drivers_leave_a_leader_of_five_that_is_cut_off() {
    run(applications_continue(5, Fault::CutOff));
}

#[test]
#[ignore = "takes three minutes"]
fn a_leader_of_three_whose_disk_hangs_steps_aside_and_ends() {
    run(applications_continue(3, Fault::DeadDisk));
}

#[test]
#[ignore = "takes a minute"]
fn a_leader_of_five_whose_disk_hangs_steps_aside_and_returns_with_the_disk() {
    run(applications_continue(5, Fault::HangingDisk));
}

#[test]
#[ignore = "takes a minute"]
fn drivers_leave_a_leader_of_three_that_is_paused() {
    run(applications_continue(3, Fault::Paused));
}

#[test]
#[ignore = "takes a minute"]
fn drivers_leave_a_leader_of_five_that_is_paused() {
    run(applications_continue(5, Fault::Paused));
}
