//! Bytes of records that a disk changed: no reader is given them, no update copies them, and their replica is rebuilt.

use std::fs;
use std::path::Path;
use std::time::Duration;

use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::disks::replica_directories;
use kotoba_harness::graph::{
    create_edge, create_node, delete_node, find_edges, find_nodes, get_nodes, nodes, update_node,
};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_node::config::IntegrityConfig;
use kotoba_proto::cluster::Options;
use kotoba_proto::v1::{Consistency, Row};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_state::ids::{GroupId, PartitionId};
use kotoba_state::kv::{digest, digest_by_scan};

const CITIES: usize = 120;
const LEVELS: [Consistency; 3] = [Consistency::Strong, Consistency::ReadYourWrites, Consistency::Eventual];
/// Of the pages of a state file.
const PAGE_BYTES: usize = 4_096;

/// Only readers find damage.
fn unwatched() -> Pace {
    Pace {
        integrity: IntegrityConfig {
            scrub_interval: None,
            digest_interval: Duration::from_secs(3_600),
            ..IntegrityConfig::default()
        },
        snapshot_every_entries: 20_000,
        kept_entries: 10_000,
        ..Pace::default()
    }
}

/// Such a cluster has files without blocks, and only the content ids of its records show damage.
fn unwatched_at_level_2() -> Pace {
    Pace {
        highest_level: 2,
        ..unwatched()
    }
}

/// Changes what is stored of the partitions on a disk; says how often.
fn change_states(data_dir: &Path, change: impl Fn(&mut [u8]) -> usize) -> usize {
    let meta = format!("{}-", GroupId::Meta.number());
    let replicas = replica_directories(data_dir).into_iter();
    let mut changes = 0;
    for replica in replicas.filter(|name| !name.starts_with(&meta)) {
        for file in fs::read_dir(data_dir.join("replicas").join(replica)).unwrap() {
            let path = file.unwrap().path();
            if path.extension().is_some_and(|extension| extension == "redb") {
                let mut bytes = fs::read(&path).unwrap();
                changes += change(&mut bytes);
                fs::write(&path, bytes).unwrap();
            }
        }
    }
    changes
}

/// Puts another text of the same length in the place of each.
fn replace(bytes: &mut [u8], text: &[u8], other: &[u8]) -> usize {
    let places = places_of(bytes, text);
    for at in &places {
        bytes[*at..at + other.len()].copy_from_slice(other);
    }
    places.len()
}

fn places_of(bytes: &[u8], text: &[u8]) -> Vec<usize> {
    let windows = bytes.windows(text.len()).enumerate();
    windows
        .filter(|(_, window)| *window == text)
        .map(|(at, _)| at)
        .collect()
}

async fn create_cities(client: &KotobaCluster) -> Vec<u64> {
    let cities = (0..CITIES).map(|n| create_node("City", [("city", format!("Bern{n}").into())]));
    let created = client.execute_operations(cities.collect()).await.unwrap();
    created.iter().map(|result| result.id).collect()
}

fn at_level(client: &KotobaCluster, consistency: Consistency) -> KotobaCluster {
    client.with_options(Options {
        consistency,
        ..client.options().clone()
    })
}

/// All cities have the names that they were given.
fn assert_named(rows: Vec<Row>) {
    let nodes = nodes(rows);
    assert_eq!(nodes.len(), CITIES);
    for node in nodes.into_values() {
        let name = format!("{:?}", node.properties["city"]);
        assert!(name.contains("Bern"), "{name}");
    }
}

/// Damages the second member's replicas while it does not run.
async fn damage_second(cluster: &mut Cluster, change: impl Fn(&mut [u8]) -> usize) {
    cluster.resolved().await;
    cluster.stop(2).await;
    assert!(change_states(&cluster.data_dir(2), change) > 0);
    cluster.start(2).await;
    cluster.ready().await;
}

async fn rebuilt(cluster: &Cluster, member: u64) {
    until("sound replicas", || async {
        let running = cluster.running(member);
        let diverged = running.catalogue.get().diverged.clone();
        ensure(diverged.is_empty(), || format!("{diverged:?}"))?;
        let served = running.partitions.all();
        ensure(served.len() == PARTITIONS as usize, || {
            format!("{} served", served.len())
        })?;
        for (partition, local) in served {
            let view = local.group.view().map_err(|error| error.to_string())?;
            let is_sound = digest_by_scan(&view).is_ok_and(|scanned| digest(&view).unwrap() == scanned);
            ensure(is_sound, || format!("partition {partition} is damaged"))?;
        }
        Ok::<_, String>(())
    })
    .await;
}

#[test]
fn a_text_that_a_disk_changed_is_neither_served_nor_copied_by_updates() {
    simulate(a_text_is_changed(unwatched()));
}

#[test]
fn a_text_that_a_disk_changed_is_not_served_from_a_file_without_blocks_either() {
    simulate(a_text_is_changed(unwatched_at_level_2()));
}

async fn a_text_is_changed(pace: Pace) {
    let mut cluster = Cluster::with(pace, 3, PARTITIONS).await;
    let ids = create_cities(&cluster.client()).await;
    damage_second(&mut cluster, |bytes| replace(bytes, b"Bern", b"Born")).await;
    let through_second = cluster.client_of(2);
    for id in ids.iter().take(CITIES / 2) {
        through_second
            .execute_operation(update_node(*id, [("seen", "yes".into())]))
            .await
            .unwrap();
    }
    for member in 1..=3 {
        for level in LEVELS {
            let client = at_level(&cluster.client_of(member), level);
            assert_named(client.fetch_rows(find_nodes("City", [])).await.unwrap());
            assert_named(client.fetch_rows(get_nodes(ids.iter().copied())).await.unwrap());
        }
        let history = cluster.client_of(member).get_node_history(ids[0], 0).await.unwrap();
        assert!(!format!("{history:?}").contains("Born"));
    }
    rebuilt(&cluster, 2).await;
    cluster.agree().await;
}

/// A member reads the first pairs of a file when it opens it, so this returns a node that lies far behind those.
async fn hidden_city(cluster: &Cluster) -> u64 {
    let (client, mut ids) = (cluster.client(), Vec::new());
    for _ in 0..3 {
        let fillers = (0..1_000).map(|n| create_node("Filler", [("n", n.into())]));
        let created = client.execute_operations(fillers.collect()).await.unwrap();
        ids.extend(created.iter().map(|result| result.id));
    }
    let last = ids.into_iter().max().unwrap();
    let update = update_node(last, [("city", "QxBernZj".into())]);
    client.execute_operation(update).await.unwrap();
    last
}

#[test]
fn a_leader_that_meets_a_damaged_block_answers_from_another_copy_and_is_rebuilt() {
    simulate(async {
        let mut cluster = Cluster::with(unwatched(), 3, 1).await;
        let id = hidden_city(&cluster).await;
        damage_second(&mut cluster, |bytes| replace(bytes, b"QxBernZj", b"QxBornZj")).await;
        cluster.lead_all_from(2).await;
        for level in LEVELS {
            let client = at_level(&cluster.client_of(2), level);
            let found = nodes(client.fetch_rows(get_nodes([id])).await.unwrap());
            assert_eq!(found[&id].properties["city"], "QxBernZj".into());
        }
        let update = update_node(id, [("seen", "yes".into())]);
        cluster.client_of(2).execute_operation(update).await.unwrap();
        until("a sound replica", || async {
            let local = cluster
                .running(2)
                .partitions
                .get(PartitionId(0))
                .ok_or("it is not served")?;
            let view = local.group.view().map_err(|_| "it is closed")?;
            digest_by_scan(&view).map_err(|_| "it is damaged")
        })
        .await;
        cluster.agree().await;
    });
}

#[test]
fn a_block_that_no_copy_can_give_fails_its_readers_and_no_others() {
    simulate(async {
        let mut cluster = Cluster::with(unwatched(), 1, 1).await;
        let id = hidden_city(&cluster).await;
        cluster.stop(1).await;
        assert!(change_states(&cluster.data_dir(1), |bytes| replace(bytes, b"QxBernZj", b"QxBornZj")) > 0);
        cluster.start(1).await;
        cluster.ready().await;
        let client = cluster.client();
        for query in [get_nodes([id]), find_nodes("Filler", [])] {
            let error = client.fetch_rows(query).await.unwrap_err().to_string();
            assert!(error.contains("fails its checksum"), "{error}");
        }
        assert_eq!(client.fetch_rows(get_nodes([id - 500])).await.unwrap().len(), 1);
    });
}

#[test]
fn a_record_that_cannot_be_decoded_fails_no_search() {
    simulate(async {
        let mut cluster = Cluster::with(unwatched_at_level_2(), 3, PARTITIONS).await;
        create_cities(&cluster.client()).await;
        damage_second(&mut cluster, |bytes| replace(bytes, b"Bern7", b"Ber\xff7")).await;
        for member in 1..=3 {
            for level in LEVELS {
                let client = at_level(&cluster.client_of(member), level);
                assert_eq!(
                    client
                        .count(find_nodes("City", [("city", "Bern7".into())]))
                        .await
                        .unwrap(),
                    1
                );
                assert_named(client.fetch_rows(find_nodes("", [])).await.unwrap());
            }
        }
        rebuilt(&cluster, 2).await;
    });
}

#[test]
fn a_page_of_noughts_ends_neither_the_member_nor_a_search() {
    run(async {
        let mut cluster = Cluster::with(unwatched(), 3, PARTITIONS).await;
        create_cities(&cluster.client()).await;
        damage_second(&mut cluster, |bytes| {
            let places = places_of(bytes, b"Bern");
            for at in &places {
                let page = at / PAGE_BYTES * PAGE_BYTES;
                bytes[page..page + PAGE_BYTES].fill(0);
            }
            places.len()
        })
        .await;
        for member in 1..=3 {
            for level in LEVELS {
                let client = at_level(&cluster.client_of(member), level);
                assert_named(client.fetch_rows(find_nodes("", [])).await.unwrap());
            }
        }
        rebuilt(&cluster, 2).await;
    });
}

#[test]
fn a_row_that_no_copy_can_give_fails_alone() {
    simulate(async { one_row_is_lost(1).await });
}

/// As after a copy that was made of a damaged one.
#[test]
fn a_row_that_is_damaged_on_every_member_fails_alone() {
    simulate(async { one_row_is_lost(3).await });
}

async fn one_row_is_lost(members: u64) {
    let mut cluster = Cluster::with(unwatched_at_level_2(), members, PARTITIONS).await;
    let client = cluster.client();
    let ids = create_cities(&client).await;
    client
        .execute_operation(create_edge("NEAR", ids[8], ids[9]))
        .await
        .unwrap();
    for member in 1..=members {
        cluster.stop(member).await;
    }
    for member in 1..=members {
        let changes = change_states(&cluster.data_dir(member), |bytes| replace(bytes, b"Bern77", b"Born77"));
        assert!(changes > 0);
    }
    for member in 1..=members {
        cluster.start(member).await;
    }
    cluster.ready().await;
    let (lost, id) = (ids[77], ids[77].to_string());
    let names_it = |error: ClusterError| match error {
        ClusterError::Refused(what) => assert!(what.contains(&id), "{what}"),
        other => panic!("{other:?}"),
    };
    let mut rows = client.execute_query(find_nodes("City", [])).await.unwrap();
    let mut found = 0;
    let error = loop {
        match rows.next().await {
            Ok(Some(_)) => found += 1,
            Ok(None) => panic!("the answer does not say that it lacks a row"),
            Err(error) => break error,
        }
    };
    assert_eq!(found, CITIES - 1);
    names_it(error);
    names_it(client.fetch_rows(get_nodes([lost])).await.unwrap_err());
    let update = update_node(lost, [("seen", "yes".into())]);
    names_it(client.execute_operation(update).await.unwrap_err());
    // Everything else goes on.
    let others = ids.iter().copied().filter(|id| *id != lost);
    assert_eq!(client.fetch_rows(get_nodes(others)).await.unwrap().len(), CITIES - 1);
    assert_eq!(client.count(find_edges("NEAR")).await.unwrap(), 1);
    until("a finding", || async {
        let health = client.check_health().await.map_err(|error| error.to_string())?;
        let told = health.findings.iter().any(|finding| finding.contains("partition"));
        ensure(told && !health.is_healthy, || format!("{health:?}"))
    })
    .await;
    // As the message says.
    client.execute_operation(delete_node(lost, false)).await.unwrap();
    assert_eq!(
        client.fetch_rows(find_nodes("City", [])).await.unwrap().len(),
        CITIES - 1
    );
    assert_eq!(client.fetch_rows(find_nodes("", [])).await.unwrap().len(), CITIES - 1);
}
