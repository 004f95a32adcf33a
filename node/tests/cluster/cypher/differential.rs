//! Random statements against the naive evaluator, while partitions move to a new member and indexes come and go.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use super::bolt::Bolt;
use super::comparison::{compare, cycle_indexes};
use crate::cluster::Cluster;
use crate::wait::{ensure, run, until};

#[test]
fn random_statements_give_what_nested_loops_give_while_partitions_move() {
    run(async {
        let mut cluster = Cluster::of(3).await;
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
        let meanwhile = pairs() - before;
        shared.1.store(true, Ordering::Relaxed);
        client.await.and(indexer.await).unwrap();
        assert!(meanwhile > 0);
    });
}
