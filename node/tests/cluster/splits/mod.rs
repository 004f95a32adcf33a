//! Partitions are split while the cluster serves.

mod answers;
mod faults;
mod one_partition;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::wait::until;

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
    let count = || async {
        cluster
            .client()
            .get_status()
            .await
            .map_or(0, |status| status.partitions.len() as u64)
    };
    kotoba_harness::wait::until_count("partitions", partitions.into(), count).await;
}

fn create_index(bolt: &mut Bolt) {
    bolt.query("CREATE INDEX byKey FOR (n:Item) ON (n.k)");
    bolt.query("CREATE INDEX byWeight FOR ()-[r:TO]-() ON (r.w)");
    bolt.query("CALL db.awaitIndexes()");
}
