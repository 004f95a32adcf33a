//! While a partition's checkpoints are behind, large writes wait and small ones do not.

use std::time::Duration;

use tokio::time::Instant;

use crate::harness::{Cluster, joined, only, put};

const DELAY: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn a_large_write_is_delayed_and_holds_up_neither_readers_nor_small_writes() {
    for partitions in [1, 2] {
        let cluster = Cluster::new(partitions);
        (0..partitions).for_each(|partition| cluster.group(partition).delay_writes(DELAY));
        let key = |number: usize| cluster.key(number % partitions, &number.to_string());
        let began = Instant::now();
        let large = cluster.committing(only((0..1_000).map(|number| put(&key(number), "large"))));
        tokio::time::advance(DELAY / 4).await;
        cluster.wrote([put(&cluster.key(0, "other"), "small")]).await;
        assert_eq!(cluster.read_now(&key(0)).await, None);
        assert!(began.elapsed() < DELAY / 2, "{:?}", began.elapsed());
        joined(large).await.expect("nothing is in its way");
        assert!(began.elapsed() >= DELAY);
        assert_eq!(cluster.read_now(&key(0)).await.as_deref(), Some("large"));
    }
}
