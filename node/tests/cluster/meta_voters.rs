//! The voters of the meta group stay spread over the zones.

use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::graph::create_node;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};

async fn voters_become(cluster: &Cluster, zones: [&str; 3]) {
    cluster
        .status_where("meta voters in these zones", |status| {
            let voters = status.members.iter().filter(|member| member.meta_voter);
            let mut found: Vec<&str> = voters.map(|member| member.zone.as_str()).collect();
            found.sort_unstable();
            found == zones
        })
        .await;
}

#[test]
fn a_zone_gets_its_vote_back_so_that_the_cluster_survives_the_loss_of_another() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::with_quick_detection(), 3, PARTITIONS).await;
        let fourth = cluster.add().await;
        cluster.join(fourth, 1).await.unwrap();
        cluster.crash(3).await;
        voters_become(&cluster, ["a", "a", "b"]).await;

        cluster.start(3).await;
        voters_become(&cluster, ["a", "b", "c"]).await;
        let client = cluster.client_of(2);
        until("a healthy cluster", || async {
            let health = client.check_health().await.map_err(|error| error.to_string())?;
            ensure(health.is_healthy, || format!("{health:?}"))
        })
        .await;

        cluster.crash_all(&[1, fourth]).await;
        client.execute_operation(create_node("Item", [])).await.unwrap();
    });
}
