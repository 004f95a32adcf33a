//! Large values are stored beside their records, and every reader and every copy of the graph still gets whole records.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{kill, outcome_of};
use kotoba_harness::comparison::query;
use kotoba_harness::graph::{delete_node, nodes, update_node};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes, run, until};
use kotoba_proto::v1::GetHistoryRequest;
use kotoba_proto::v1::get_history_request::Entity;
use kotoba_state::meta::LEVEL_OF_LARGE_VALUES;

use super::follower::Pair;
use super::{command, done, graph};
use crate::changes::workload::execute;
use crate::changes::{HOUR_S, enable, recording};
use crate::databases::{client_in, create, query_in};
use crate::raw::history;
use crate::splits::scale;

const CHUNKS: usize = 40;
const CREATE: &str = "UNWIND range(1, 40) AS id CREATE (:Chunk {id: id, \
    text: apoc.text.repeat('word' + id + ' ', 400), embedding: [x IN range(1, 1536) | id + x / 7.0]})";
const INDEXES: [&str; 4] = [
    "CREATE CONSTRAINT FOR (c:Chunk) REQUIRE c.id IS UNIQUE",
    "CREATE FULLTEXT INDEX words FOR (c:Chunk) ON EACH [c.text]",
    "CREATE VECTOR INDEX near FOR (c:Chunk) ON c.embedding OPTIONS {indexConfig: {`vector.similarity_function`: 'euclidean'}}",
    "CALL db.awaitIndexes()",
];
/// Each of these statements gives 7.
const SEARCHES: [&str; 2] = [
    "CALL db.index.fulltext.queryNodes('words', 'word7') YIELD node RETURN node.id",
    "MATCH (c:Chunk {id: 7}) CALL db.index.vector.queryNodes('near', 1, c.embedding) YIELD node RETURN node.id",
];
const CHANGE: &str = "MATCH (c:Chunk) SET c.rank = 1 WITH c WHERE c.id < 4 \
    SET c.text = CASE c.id WHEN 1 THEN null WHEN 2 THEN 'short' ELSE c.text + 'more' END";

fn cypher(cluster: &Cluster, statement: &str) -> String {
    query(&mut Bolt::connect(cluster.bolt(1)), statement)
}

fn fill(cluster: &Cluster) {
    for statement in [CREATE].into_iter().chain(INDEXES) {
        assert_eq!(cypher(cluster, statement), "");
    }
}

fn assert_indexes_are_right(cluster: &Cluster) {
    for search in SEARCHES {
        assert_eq!(cypher(cluster, search), "7");
    }
    let faults = "CALL kotoba.checkIndexes() YIELD missing, surplus RETURN sum(missing), sum(surplus)";
    assert_eq!(cypher(cluster, faults), "0, 0");
}

async fn wait_for_lean_records(cluster: &Cluster) {
    for member in cluster.numbers() {
        let is_ready = || {
            let catalogue = cluster.running(member).catalogue.get();
            catalogue.has_blocks && catalogue.level >= LEVEL_OF_LARGE_VALUES
        };
        assert!(becomes(is_ready, 2 * PATIENCE).await);
    }
}

/// Returns the number of large values in one copy of the graph.
async fn stored_values(cluster: &Cluster) -> usize {
    cluster.resolved().await;
    let members = cluster.numbers();
    let in_all_copies: usize = members.iter().map(|member| cluster.check_large_values(*member)).sum();
    in_all_copies / members.len().min(3)
}

#[test]
fn a_small_write_logs_none_of_them() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 3, 1).await;
        wait_for_lean_records(&cluster).await;
        fill(&cluster);
        let logged = || cluster.running(1).groups.counts().log_bytes;
        let before = logged();
        for id in 1..=CHUNKS {
            assert_eq!(
                cypher(&cluster, &format!("MATCH (c:Chunk {{id: {id}}}) SET c.uses = 1")),
                ""
            );
        }
        let each = (logged() - before) as usize / CHUNKS;
        println!("a small write has logged {each} bytes");
        assert!(each <= 300);

        let id = *graph(&cluster.client(), None).await.0.keys().next().unwrap();
        let (before, update) = (logged(), update_node(id, [("uses", 2.into())]));
        cluster.client().execute_operation(update).await.unwrap();
        assert!(logged() - before < 1_000);
        cluster
            .client()
            .execute_operation(delete_node(id, false))
            .await
            .unwrap();
        assert_eq!(stored_values(&cluster).await, 2 * (CHUNKS - 1));
        assert_indexes_are_right(&cluster);
    });
}

#[test]
fn the_past_and_the_present_stay_whole_through_a_split_on_five_members() {
    simulate(async {
        let cluster = Cluster::with(Pace::default(), 5, 2).await;
        wait_for_lean_records(&cluster).await;
        enable(&cluster, HOUR_S).await;
        fill(&cluster);
        let moment = execute(&cluster.client(), "MATCH (n:Absent) RETURN n", [0, 0])
            .await
            .unwrap();
        let past = graph(&cluster.client(), None).await;
        assert_eq!(cypher(&cluster, CHANGE), "");
        let present = graph(&cluster.client(), None).await;
        scale(&cluster, 8).await;

        assert!(graph(&cluster.client(), Some(moment)).await == past);
        assert!(graph(&cluster.client(), None).await == present);
        for (id, node) in &present.0 {
            let request = GetHistoryRequest {
                entity: Some(Entity::Node(*id)),
                ..GetHistoryRequest::default()
            };
            let versions = history(&cluster, 1, request).await.unwrap().versions.into_iter();
            let versions = Vec::from_iter(versions.map(|version| nodes(vec![version.row.unwrap()]).remove(id)));
            assert!(versions == [Some(node.clone()), Some(past.0[id].clone())]);
        }
        let sizes = "MATCH (c:Chunk) RETURN count(c.text), sum(size(c.embedding))";
        for member in cluster.numbers() {
            let mut bolt = Bolt::connect(cluster.bolt(member));
            assert_eq!(query(&mut bolt, sizes), format!("39, {}", CHUNKS * 1_536));
        }
        let events = "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id) YIELD event WITH event.state AS state \
            RETURN count(state.before.properties.text), count(state.after.properties.embedding)";
        assert_eq!(cypher(&cluster, events), "40, 80");
        assert_indexes_are_right(&cluster);
    });
}

#[test]
fn a_follower_and_the_backups_of_a_database_have_them() {
    run(async {
        let (source, folder) = (recording(1).await, tempfile::tempdir().unwrap());
        wait_for_lean_records(&source).await;
        fill(&source);
        let pair = Pair::new(source, 1).await;
        for statement in [CHANGE, "MATCH (c:Chunk) WHERE c.id > 30 DELETE c"] {
            assert_eq!(cypher(&pair.source, statement), "");
        }
        let following = pair.run();
        pair.caught_up().await;
        kill(following);
        pair.assert_equal().await;
        // The changes have converted the restored records.
        assert_eq!(stored_values(&pair.follower).await, 2 * 30 - 2);
        assert_indexes_are_right(&pair.follower);

        let (source, folder) = (&pair.source, folder.path());
        done(command(source, folder, "backup create store --verify")).await;
        done(command(source, folder, "restore store --database neo4j --as copy")).await;
        assert!(graph(&client_in(source, "copy"), None).await == graph(&source.client(), None).await);
        let bolt = &mut Bolt::connect(source.bolt(1));
        let shrink = "MATCH (c:Chunk) SET c.rank = size(c.embedding) REMOVE c.embedding RETURN sum(c.rank)";
        assert_eq!(query_in(bolt, "copy", shrink), (30 * 1_536).to_string());
        graph(&client_in(source, "copy"), None).await;
        assert_eq!(stored_values(source).await, 58 + 28);
    });
}

#[test]
fn those_of_relationships_reach_every_reader_and_go_with_their_relationship() {
    const RELATE: &str =
        "MATCH (c:Chunk), (d:Chunk {id: c.id % 40 + 1}) CREATE (c)-[r:FACT]->(d) SET r = properties(c)";
    const SIZES: &str = "MATCH ()-[r:FACT]->() RETURN count(r.text), sum(size(r.embedding)), sum(r.rank)";
    run(async {
        let (mut source, folder) = (recording(1).await, tempfile::tempdir().unwrap());
        wait_for_lean_records(&source).await;
        fill(&source);
        assert_eq!(cypher(&source, RELATE), "");
        assert_eq!(stored_values(&source).await, 3 * CHUNKS);
        let logged = || source.running(1).groups.counts().log_bytes;
        let before = logged();
        assert_eq!(cypher(&source, "MATCH ()-[r:FACT]->() SET r.uses = 1"), "");
        assert!(logged() - before < 300 * CHUNKS as u64);

        let pair = Pair::new(source, 1).await;
        for statement in [
            &CHANGE.replace("(c:Chunk)", "()-[c:FACT]->()"),
            "MATCH ()-[r:FACT {id: 1}]->() REMOVE r.embedding",
            "MATCH (c:Chunk {id: 40}) DETACH DELETE c",
        ] {
            assert_eq!(cypher(&pair.source, statement), "");
        }
        let following = pair.run();
        pair.caught_up().await;
        kill(following);
        pair.assert_equal().await;
        assert_eq!(stored_values(&pair.follower).await, 37);
        source = pair.source;
        scale(&source, 4).await;
        assert_eq!(stored_values(&source).await, 2 * 39 + 37);
        assert_eq!(cypher(&source, SIZES), format!("37, {}, 38", 37 * 1_536));
        let events = "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id, [{select: 'r', operation: 'd'}]) YIELD event \
            RETURN size(event.state.before.properties.embedding)";
        assert_eq!(
            cypher(&source, &format!("CALL () {{ {events} AS size }} RETURN sum(size)")),
            "3072"
        );

        let expected = graph(&source.client(), None).await;
        done(command(&source, folder.path(), "backup create online --verify")).await;
        source.crash(1).await;
        let from_disk = format!(
            "backup create disk --verify --from-disk {}",
            source.data_dir(1).display()
        );
        done(command(&source, folder.path(), &from_disk)).await;
        for store in ["online", "disk"] {
            let target = Cluster::of(1).await;
            done(command(&target, folder.path(), &format!("restore {store}"))).await;
            assert!(graph(&target.client(), None).await == expected);
            wait_for_lean_records(&target).await;
            let gateway = target.running(1).gateway().unwrap();
            gateway.separate_large_values().await.unwrap();
            assert_eq!(stored_values(&target).await, 2 * 39 + 37);
            assert!(graph(&target.client(), None).await == expected);
        }
    });
}

#[test]
fn a_transaction_that_no_follower_could_hold_is_refused_while_changes_are_recorded() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        cluster.options(1).query_memory_bytes = Some(4 << 20);
        cluster.restart(1).await;
        cluster.ready().await;
        wait_for_lean_records(&cluster).await;
        for _ in 0..8 {
            assert_eq!(cypher(&cluster, CREATE), "");
        }
        assert_eq!(cypher(&cluster, "MATCH (c:Chunk) SET c.rank = 1"), "");
        enable(&cluster, HOUR_S).await;
        let refused = Bolt::connect(cluster.bolt(1)).table("MATCH (c:Chunk) SET c.rank = 2", &[].into());
        let message = refused.unwrap_err().message;
        assert!(message.contains("while changes are recorded"), "{message}");
        let in_batches = "MATCH (c:Chunk) CALL (c) { SET c.rank = 2 } IN TRANSACTIONS OF 100 ROWS";
        assert_eq!(cypher(&cluster, in_batches), "");
    });
}

#[test]
fn a_backup_from_a_disk_has_them() {
    simulate(async {
        let (mut source, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        wait_for_lean_records(&source).await;
        fill(&source);
        assert_eq!(cypher(&source, CHANGE), "");
        let expected = graph(&source.client(), None).await;
        source.crash(1).await;
        let line = format!(
            "backup create store --verify --from-disk {}",
            source.data_dir(1).display()
        );
        done(command(&source, folder.path(), &line)).await;
        let target = Cluster::of(1).await;
        done(command(&target, folder.path(), "restore store")).await;
        assert!(graph(&target.client(), None).await == expected);
        assert_indexes_are_right(&target);
    });
}

#[test]
fn the_records_of_level_3_are_converted_without_a_change() {
    simulate(async {
        let pace = Pace {
            highest_level: 3,
            ..Pace::default()
        };
        let mut cluster = Cluster::with(pace, 3, 2).await;
        create(&cluster, "shop").await;
        enable(&cluster, HOUR_S).await;
        fill(&cluster);
        assert_eq!(query_in(&mut Bolt::connect(cluster.bolt(1)), "shop", CREATE), "");
        cluster.offer_newest_level();
        for member in cluster.numbers() {
            cluster.restart(member).await;
            cluster.ready().await;
        }
        assert_eq!(cypher(&cluster, "MATCH (c:Chunk) SET c.rank = 1"), "");
        assert_eq!(stored_values(&cluster).await, 0, "the upgrade can still be taken back");

        until("the end of the upgrade", || outcome_of(&cluster, "upgrade finish")).await;
        wait_for_lean_records(&cluster).await;
        assert_eq!(cypher(&cluster, "MATCH (c:Chunk {id: 1}) SET c.rank = 2"), "");
        assert_eq!(stored_values(&cluster).await, 2);
        let (before, position) = (
            graph(&cluster.client(), None).await,
            cypher(&cluster, "CALL db.cdc.current()"),
        );
        let leader = cluster.meta_leader().await;
        let gateway = cluster.running(leader).gateway().unwrap();
        let job = async move { gateway.separate_large_values().await.unwrap() };
        cluster.host(leader).spawn(job).await.unwrap();

        assert_eq!(stored_values(&cluster).await, 4 * CHUNKS);
        assert!(graph(&cluster.client(), None).await == before);
        let events = format!("CALL db.cdc.query({position}) YIELD id RETURN count(id)");
        assert_eq!(cypher(&cluster, &events), "0");
        assert_indexes_are_right(&cluster);
    });
}
