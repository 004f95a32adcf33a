//! Partitions are split and merged while the cluster serves.

mod answers;
mod faults;
mod merge_faults;
mod merges;
mod one_partition;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::wait::{ensure, until};

/// A new cluster gets its format level a moment after its founding.
pub async fn begin_scaling(cluster: &Cluster, partitions: u32) {
    let line = format!("scale --partitions {partitions}");
    until("the new number of partitions", || outcome_of(cluster, &line)).await;
}

pub async fn scale(cluster: &Cluster, partitions: u32) {
    begin_scaling(cluster, partitions).await;
    wait_for_partitions(cluster, partitions).await;
}

pub async fn wait_for_partitions(cluster: &Cluster, partitions: u32) {
    let client = cluster.client();
    // The deadline is for each split or merge, because a slow machine takes long for many of them.
    let mut known = 0;
    while known != partitions as usize {
        known = until("another number of partitions", || async {
            let status = client.get_status().await.map_err(|error| error.to_string())?;
            let count = status.partitions.len();
            ensure(count != known, || format!("{count} partitions: {:?}", status.growth)).map(|()| count)
        })
        .await;
    }
}

fn create_index(bolt: &mut Bolt) {
    bolt.query("CREATE INDEX byKey FOR (n:Item) ON (n.k)");
    bolt.query("CREATE INDEX byWeight FOR ()-[r:TO]-() ON (r.w)");
    bolt.query("CALL db.awaitIndexes()");
}
