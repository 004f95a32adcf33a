//! Dropping a database on full disks. `process/small_disk.rs` shows that writes resume afterwards.

use std::sync::Arc;
use std::time::Duration;

use kotoba_gateway::cypher::code;
use kotoba_gateway::{Existing, Gateway};
use kotoba_graph::key::DatabaseId;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{becomes, ensure, until};
use kotoba_node::disk_space::Level;
use kotoba_proto::KotobaCluster;
use kotoba_state::kv::user_key_of;
use kotoba_state::meta::{DatabasePhase, LEVEL_OF_PURGES};
use kotoba_state::store::Read;

use super::client_in;

const NODES: u64 = 60;
/// The first database that is created has this number.
const SHOP: DatabaseId = DatabaseId(1);
/// A purge begins after 30 s. The history would keep the versions for ten minutes.
const PURGED_WITHIN: Duration = Duration::from_secs(90);

fn gateway(cluster: &Cluster, member: u64) -> Arc<Gateway> {
    cluster.running(member).gateway().unwrap()
}

async fn count(client: &KotobaCluster) -> u64 {
    client.count(find_nodes("Item", [])).await.unwrap()
}

/// Returns three members with nodes in the databases `shop`, `bank` and `neo4j`.
async fn filled_cluster() -> Cluster {
    let cluster = Cluster::of(3).await;
    let has_level = |member| cluster.running(member).catalogue.get().level >= LEVEL_OF_PURGES;
    assert!(becomes(|| (1..=3).all(has_level), PURGED_WITHIN).await);
    for name in ["shop", "bank", "neo4j"] {
        gateway(&cluster, 1)
            .create_database(name, Existing::Keep, Default::default())
            .await
            .unwrap();
        let client = client_in(&cluster, name);
        for _ in 0..NODES {
            client.execute_operation(create_node("Item", [])).await.unwrap();
        }
    }
    cluster
}

async fn wait_for_disks(cluster: &Cluster, levels: [Level; 3]) {
    let level = |member| cluster.running(member).space.reading().level;
    assert!(becomes(|| [1, 2, 3].map(level) == levels, PURGED_WITHIN).await);
}

async fn fill_disks(cluster: &Cluster) {
    (1..=3).for_each(|member| cluster.volume(member).fill());
    wait_for_disks(cluster, [Level::Low; 3]).await;
}

/// Counts the versions and intents of a database in the replicas of all members.
fn stored_keys(cluster: &Cluster, database: DatabaseId) -> usize {
    let members = cluster.started().into_iter();
    let replicas = members.flat_map(|member| cluster.running(member).partitions.all());
    let counts = replicas.map(|(_, local)| {
        let view = local.group.view().unwrap();
        let keys = view.scan(&[0], &[u8::MAX]).unwrap();
        let keys = keys.filter_map(|pair| user_key_of(&pair.unwrap().0));
        keys.filter(|key| DatabaseId::of(key) == database).count()
    });
    counts.sum()
}

fn phase_of_shop(cluster: &Cluster) -> Option<DatabasePhase> {
    let catalogue = cluster.running(1).catalogue.get();
    catalogue.databases.rows.get(&SHOP.0).map(|row| row.phase)
}

async fn assert_only_shop_is_purged(cluster: &Cluster) {
    becomes(|| phase_of_shop(cluster).is_none(), PURGED_WITHIN).await;
    assert_eq!(phase_of_shop(cluster), None);
    cluster.agree().await;
    assert_eq!(stored_keys(cluster, SHOP), 0);
    for name in ["bank", "neo4j"] {
        assert_eq!(count(&client_in(cluster, name)).await, NODES);
    }
}

#[test]
fn a_database_that_is_replaced_on_full_disks_is_purged_without_waiting_for_the_retention() {
    simulate(async {
        let cluster = filled_cluster().await;
        fill_disks(&cluster).await;
        let replacing = gateway(&cluster, 2);
        replacing
            .create_database("shop", Existing::Replace, Default::default())
            .await
            .unwrap();
        assert_eq!(count(&client_in(&cluster, "shop")).await, 0);
        assert!(stored_keys(&cluster, SHOP) > 0);
        assert_only_shop_is_purged(&cluster).await;
    });
}

#[test]
fn a_purge_continues_after_a_restart_of_all_members() {
    simulate(async {
        let mut cluster = filled_cluster().await;
        fill_disks(&cluster).await;
        gateway(&cluster, 1).drop_database("shop", false).await.unwrap();
        until("a purge", || async {
            let phase = phase_of_shop(&cluster);
            let is_purging = matches!(phase, Some(DatabasePhase::Purging(_)));
            ensure(is_purging, || format!("{phase:?}"))
        })
        .await;
        cluster.crash_all(&[1, 2, 3]).await;
        for member in 1..=3 {
            cluster.start(member).await;
        }
        cluster.ready().await;
        assert_only_shop_is_purged(&cluster).await;
    });
}

/// Followers without a reserve take no entries, so the tombstones could not be committed.
#[test]
fn a_drop_is_refused_and_changes_nothing_if_a_majority_has_no_reserve_left() {
    simulate(async {
        let cluster = filled_cluster().await;
        for (level_of_first, expected) in [(Level::Exhausted, code::DISK_FULL), (Level::Enough, code::UNAVAILABLE)] {
            (1..=3).for_each(|member| cluster.volume(member).exhaust());
            if level_of_first == Level::Enough {
                cluster.volume(1).empty();
            }
            wait_for_disks(&cluster, [level_of_first, Level::Exhausted, Level::Exhausted]).await;
            let refusal = gateway(&cluster, 1).drop_database("shop", false).await.unwrap_err();
            assert!(refusal.message.contains("was not dropped"), "{refusal:?}");
            assert!([expected, code::DISK_FULL].contains(&refusal.code), "{refusal:?}");
            assert_eq!(phase_of_shop(&cluster), Some(DatabasePhase::Ready));
        }
        (1..=3).for_each(|member| cluster.volume(member).empty());
        wait_for_disks(&cluster, [Level::Enough; 3]).await;
        assert_eq!(count(&client_in(&cluster, "shop")).await, NODES);
    });
}
