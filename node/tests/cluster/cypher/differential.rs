//! Random statements against the naive evaluator, while partitions move, indexes come and go, and another client writes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::comparison::{compare, cycle_indexes, query};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::v1::{CancelDrainRequest, DrainRequest};

/// Partitions continue to move until this many statements have been compared.
const PAIRS_DURING_MOVES: usize = 5;

/// These change a property that no random statement reads.
const WRITES: [&str; 2] = [
    "MATCH (n) WITH n ORDER BY rand() LIMIT 1 SET n.noise = rand()",
    "MATCH ()-[r]->() WITH r ORDER BY rand() LIMIT 1 SET r.noise = rand()",
];

#[test]
fn random_statements_give_what_nested_loops_give_while_partitions_move() {
    compare_while_partitions_move(Pace::default().state_cache_bytes);
}

#[test]
fn random_statements_give_the_same_with_a_tiny_node_cache() {
    compare_while_partitions_move(8 << 10);
}

#[test]
fn random_statements_give_the_same_without_a_node_cache() {
    compare_while_partitions_move(0);
}

fn compare_while_partitions_move(state_cache_bytes: usize) {
    run(async {
        let pace = Pace {
            state_cache_bytes,
            ..Pace::default()
        };
        let mut cluster = Cluster::with(pace, 3, PARTITIONS).await;
        let shared = Arc::new((AtomicUsize::new(0), AtomicBool::new(false)));
        let (bolt, of_client) = (Bolt::connect(cluster.bolt(2)), shared.clone());
        let client =
            tokio::task::spawn_blocking(move || compare(bolt, &of_client.0, || of_client.1.load(Ordering::Relaxed)));
        let (mut bolt, of_client) = (Bolt::connect(cluster.bolt(3)), shared.clone());
        let indexer = tokio::task::spawn_blocking(move || {
            while !of_client.1.load(Ordering::Relaxed) {
                cycle_indexes(&mut bolt);
            }
        });
        let (mut bolt, of_client) = (Bolt::connect(cluster.bolt(1)), shared.clone());
        let writer = tokio::task::spawn_blocking(move || {
            for write in WRITES
                .iter()
                .cycle()
                .take_while(|_| !of_client.1.load(Ordering::Relaxed))
            {
                query(&mut bolt, write);
            }
        });
        let pairs = || shared.0.load(Ordering::Relaxed);
        until("a first pair", || async {
            ensure(pairs() > 0 || client.is_finished(), String::new)
        })
        .await;
        let before = pairs();
        for _ in 0..2 {
            let member = cluster.add().await;
            cluster.join(member, 1).await.unwrap();
            cluster.ready().await;
            assert!(cluster.rebalance(1).await > 0);
            cluster.balanced().await;
        }
        // On a busy machine, one write that conflicts with the other clients can take longer than those moves.
        while pairs() - before < PAIRS_DURING_MOVES && !client.is_finished() {
            empty_and_refill(&cluster, 5).await;
        }
        shared.1.store(true, Ordering::Relaxed);
        client.await.and(indexer.await).and(writer.await).unwrap();
    });
}

/// Moves all replicas off a member, and then some replicas back to it.
async fn empty_and_refill(cluster: &Cluster, member_id: u64) {
    until("a drained member", || async {
        let answer = cluster
            .admin(1)
            .drain(DrainRequest {
                member_id,
                lower_copies: true,
            })
            .await;
        match answer.map(|answer| answer.into_inner().progress) {
            Ok(Some(progress)) if progress.drained => Ok(()),
            other => Err(other),
        }
    })
    .await;
    until("a cancelled drain", || async {
        cluster.admin(1).cancel_drain(CancelDrainRequest { member_id }).await
    })
    .await;
    assert!(cluster.rebalance(1).await > 0);
    cluster.balanced().await;
}
