//! The leader is restarted in order, or is killed.

use kotoba_harness::graph::create_node;
use tokio::time::Instant;

use super::cluster::Cluster;
use super::{assert_none, commits_of_open_transactions, run, start_writers};

const KILLS: usize = 6;

async fn restarts_cause_no_error(members: usize, restarts: usize) -> Option<()> {
    let mut cluster = Cluster::found(members, None, &[]).await;
    let applications = start_writers(&cluster).await?;
    for restart in 1..=restarts {
        let leader = cluster.leader().await;
        applications.hurry().await;
        let signalled = applications.elapsed();
        cluster.stop(leader).await;
        println!("SIGTERM at {signalled:.1?}, ended at {:.1?}", applications.elapsed());
        cluster.start(leader);
        cluster.wait_until_healthy().await;
        // A driver retries for 30 s. A slow transaction would use that up if a restart met each of its attempts.
        if restart.is_multiple_of(2) {
            applications.all_keep_writing().await;
        }
    }
    assert_none(&applications.finish(&cluster, 0, &[]).await);
    Some(())
}

#[test]
#[ignore = "takes three minutes"]
fn orderly_restarts_of_the_leader_of_three_cause_no_error() {
    run(restarts_cause_no_error(3, 10));
}

#[test]
#[ignore = "takes two minutes"]
fn orderly_restarts_of_the_leader_of_five_cause_no_error() {
    run(restarts_cause_no_error(5, 4));
}

/// Drivers pause before a retry. A client of a surviving member therefore shows the time of the failover more exactly.
#[test]
#[ignore = "takes two minutes"]
fn drivers_continue_after_kills_of_the_leader() {
    run(async {
        let mut cluster = Cluster::found(3, None, &[]).await;
        let applications = start_writers(&cluster).await?;
        let mut doubtful = Vec::new();
        for _ in 0..KILLS {
            // A slow transaction would use up its retries if a kill met each of its attempts.
            applications.all_keep_writing().await;
            let leader = cluster.leader().await;
            let survivor = cluster.member((leader + 1) % 3).client();
            let write = || survivor.execute_operation(create_node("Trial", []));
            write().await.unwrap();
            doubtful.push(commits_of_open_transactions());
            cluster.kill(leader);
            let killed = Instant::now();
            write().await.unwrap();
            let failover = killed.elapsed();
            applications.keep_writing().await;
            let gap = applications.longest_gap_since(killed);
            println!("failover in {failover:.2?}, longest gap of a driver {gap:.2?}");
            cluster.start(leader);
            cluster.wait_until_healthy().await;
        }
        assert_none(&applications.finish(&cluster, 0, &doubtful).await);
        Some(())
    });
}
