//! The state files of a cluster that was founded at format level 2 are converted to blocks once its upgrade is finished.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_graph::key;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::comparison::query;
use kotoba_harness::graph::{create_node, find_nodes, nodes};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes, ensure, until};
use kotoba_harness::writer::Writer;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Known, ReadAt, read_at};
use kotoba_state::meta::LEVEL;

const CREATE: &str = "UNWIND range(1, 300) AS id CREATE (:Old {id: id})-[:HAS {id: id}]->(:Other)";
const CONTENT_IDS: &str = "MATCH (n:Old)-[r]->() RETURN n.id, cid(n), cid(r) ORDER BY n.id";

async fn at_level_2(members: u64, partitions: u32) -> Cluster {
    let pace = Pace {
        highest_level: 2,
        ..Pace::default()
    };
    let cluster = Cluster::with(pace, members, partitions).await;
    assert_eq!(cypher(&cluster, CREATE), "");
    cluster
}

fn cypher(cluster: &Cluster, statement: &str) -> String {
    query(&mut Bolt::connect(cluster.bolt(1)), statement)
}

async fn roll_to_this_build(cluster: &mut Cluster) {
    cluster.offer_newest_level();
    for member in cluster.numbers() {
        cluster.restart(member).await;
        cluster.ready().await;
    }
    let window = format!("going back is an ordinary roll. Level {LEVEL} begins");
    upgrade_says(cluster, &window).await;
    assert!(cluster.running(1).groups.unconverted_files() > 1);
}

async fn upgrade_says(cluster: &Cluster, words: &str) {
    until(words, || async {
        let said = outcome_of(cluster, "upgrade status").await?;
        ensure(said.contains(words), || said.clone())
    })
    .await;
}

async fn all_converted(cluster: &Cluster) {
    for member in cluster.numbers() {
        assert!(becomes(|| cluster.running(member).catalogue.get().has_blocks, 2 * PATIENCE).await);
    }
}

/// Creates a node, and returns the format of its record.
async fn format_of_new_records(cluster: &Cluster) -> u8 {
    let made = cluster.client().execute_operation(create_node("New", [])).await;
    let key = key::node(made.unwrap().id.try_into().unwrap());
    until("the record on member 1", || async {
        let stored = cluster.running(1).partitions.all().into_iter().find_map(|(_, local)| {
            match read_at(&local.group.view().ok()?, &key, Timestamp(u64::MAX), &Known::new()).ok()? {
                ReadAt::Value { value, .. } => value,
                ReadAt::Blocked(_) => None,
            }
        });
        stored.map(|record| record[0]).ok_or("it is not applied")
    })
    .await
}

#[test]
fn records_keep_their_content_ids_until_the_last_member_has_room_to_convert_its_files() {
    simulate(async {
        let mut cluster = at_level_2(3, 2).await;
        let content_ids = cypher(&cluster, CONTENT_IDS);
        roll_to_this_build(&mut cluster).await;
        cluster.volume(3).fill();
        outcome_of(&cluster, "upgrade finish").await.unwrap();
        upgrade_says(&cluster, "not yet converted on member 3;").await;
        assert_eq!(format_of_new_records(&cluster).await, 1);
        assert!(cluster.running(3).groups.unconverted_files() > 0);

        cluster.volume(3).empty();
        all_converted(&cluster).await;
        assert_eq!(format_of_new_records(&cluster).await, 3);
        assert_eq!(cypher(&cluster, CONTENT_IDS), content_ids);

        // Each record gets format 3, and then its former content again.
        ChangeCalls(cluster.client()).set_changes(3_600).await.unwrap();
        let start = until("a change stream", || async {
            let position = cypher(&cluster, "CALL db.cdc.current()");
            ensure(position.starts_with('\''), || position.clone()).map(|()| position)
        })
        .await;
        let old = async || {
            let rows = cluster.client().fetch_rows(find_nodes("Old", [])).await;
            BTreeMap::from_iter(nodes(rows.unwrap()).into_iter().map(|(id, node)| (id, node.cid)))
        };
        let before = old().await;
        for change in ["+ 0", "+ 1000", "+ 0", "- 1000"] {
            let update = format!("MATCH (n:Old)-[r]->() SET n.id = n.id {change}, r.id = r.id {change}");
            assert_eq!(cypher(&cluster, &update), "");
        }
        assert_eq!((cypher(&cluster, CONTENT_IDS), old().await), (content_ids, before));
        assert_eq!(
            cypher(
                &cluster,
                &format!("CALL db.cdc.query({start}) YIELD id RETURN count(*)")
            ),
            "1200"
        );
        cluster.agree().await;
    });
}

/// Each loss of power comes a few disk operations later than the one before, until the conversion gets through.
#[test]
fn a_conversion_survives_a_loss_of_power_at_any_point() {
    simulate(async {
        let mut cluster = at_level_2(1, 1).await;
        let content_ids = cypher(&cluster, CONTENT_IDS);
        roll_to_this_build(&mut cluster).await;
        let writer = Writer::start(cluster.client(), "A");
        writer.progress(20).await;
        let ledger = writer.finish().await;
        cluster.volume(1).fill();
        outcome_of(&cluster, "upgrade finish").await.unwrap();
        cluster.stop(1).await;
        cluster.volume(1).empty();

        let (mut operations, mut losses_in_a_copy) = (0, 0);
        loop {
            cluster.start(1).await;
            let machine = cluster.machine(1);
            let replicas = cluster.data_dir(1).join("replicas");
            let is_copying = || {
                let folders = std::fs::read_dir(&replicas).unwrap();
                let mut files = folders.flat_map(|folder| std::fs::read_dir(folder.unwrap().path()).unwrap());
                files.any(|file| file.unwrap().path().extension().is_some_and(|name| name == "loading"))
            };
            machine.lose_power_after(operations, &[]);
            operations += rand::random_range(1..=3);
            let is_noted = || {
                let running = cluster.host(1).process.running();
                running.is_some_and(|running| running.catalogue.get().has_blocks)
            };
            while machine.has_power() && !is_noted() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            if machine.has_power() {
                machine.repair_disk();
                break;
            }
            cluster.lose_power(&[1]);
            losses_in_a_copy += u32::from(is_copying());
        }
        assert!(losses_in_a_copy > 0);
        cluster.ready().await;
        assert_eq!(cluster.running(1).groups.unconverted_files(), 0);
        assert_eq!(cypher(&cluster, CONTENT_IDS), content_ids);
        ledger.check(&cluster.client()).await;
        assert_eq!(kotoba_harness::simulation::logged_errors(), [""; 0]);
    });
}

#[test]
fn files_are_converted_beside_a_writer_a_split_and_a_new_member() {
    simulate(async {
        let mut cluster = at_level_2(3, 2).await;
        let content_ids = cypher(&cluster, CONTENT_IDS);
        roll_to_this_build(&mut cluster).await;
        let writer = Writer::start(cluster.client(), "A");
        let member = cluster.add().await;
        cluster.join(member, 1).await.unwrap();
        cluster.ready().await;
        outcome_of(&cluster, "scale --partitions 4").await.unwrap();
        until("a finished upgrade", || outcome_of(&cluster, "upgrade finish")).await;
        all_converted(&cluster).await;
        writer.progress(30).await;
        writer.finish().await.check(&cluster.client()).await;
        assert_eq!(cypher(&cluster, CONTENT_IDS), content_ids);
        cluster.agree().await;
    });
}
