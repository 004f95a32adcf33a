//! Long lists are cached in chunks, and empty slots as bits. Readers beside a writer must still see exactly their snapshots.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use kotoba_conformance::naive::{Graph, INDEXES, random_pair};
use kotoba_harness::bolt::{Bolt, COMMIT};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::comparison::query;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::run;
use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::task::spawn_blocking;

use super::columns::reads_of_step;

const FANS: i64 = 1_200;
const WRITES: usize = 25;
const RANDOM_CHANGES: usize = 60;
/// Each write adds a follower and a rare node, or removes both.
const READ: &str = "MATCH (hub:Hub {id: 0}) RETURN hub.version, COUNT { (hub)<-[:FOLLOWS]-() }, \
    reduce(sum = 0, id IN [(hub)<-[:FOLLOWS]-(fan) | fan.id] | sum + id), COUNT { (:Rare) }, \
    reduce(sum = 0, id IN COLLECT { MATCH (rare:Rare) RETURN rare.id } | sum + id)";

/// The member that is returned has no replica.
pub async fn four_members() -> (Cluster, u64) {
    let mut cluster = Cluster::of(3).await;
    let without_replicas = cluster.add().await;
    cluster.join(without_replicas, 1).await.unwrap();
    cluster.ready().await;
    (cluster, without_replicas)
}

async fn cluster_with_hub() -> (Cluster, u64) {
    let (cluster, without_replicas) = four_members().await;
    let mut bolt = Bolt::connect(cluster.bolt(1));
    // The constraints spread the nodes over all slots.
    for label in ["Hub", "Fan", "Rare"] {
        let constraint = format!("CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE");
        assert_eq!(query(&mut bolt, &constraint), "");
    }
    let create = format!(
        "CREATE (hub:Hub {{id: 0, version: 0}}) WITH hub UNWIND range(1, {FANS}) AS id CREATE (:Fan {{id: id}})-[:FOLLOWS]->(hub)"
    );
    assert_eq!(query(&mut bolt, &create), "");
    (cluster, without_replicas)
}

fn write(id: i64, adds: bool) -> String {
    let hub = "MATCH (hub:Hub {id: 0}) SET hub.version = hub.version + 1";
    match adds {
        true => format!("{hub} CREATE (:Fan {{id: {id}}})-[:FOLLOWS]->(hub), (:Rare {{id: {id}}})"),
        false => {
            format!("{hub} WITH hub MATCH (fan:Fan {{id: {id}}}), (rare:Rare {{id: {id}}}) DETACH DELETE fan, rare")
        }
    }
}

fn expected(version: usize, added: &BTreeSet<i64>) -> String {
    let (count, sum) = (added.len() as i64, added.iter().sum::<i64>());
    format!(
        "{version}, {}, {}, {count}, {sum}",
        FANS + count,
        FANS * (FANS + 1) / 2 + sum
    )
}

#[test]
fn readers_beside_a_writer_see_a_state_that_was_current_while_they_read() {
    simulate(async {
        let (cluster, without_replicas) = cluster_with_hub().await;
        let mut added = BTreeSet::new();
        let (mut states, mut writes) = (vec![expected(0, &added)], Vec::new());
        for version in 1..=WRITES {
            let id = FANS + rand::random_range(1..=4);
            let adds = added.insert(id) || !added.remove(&id);
            writes.push(write(id, adds));
            states.push(expected(version, &added));
        }
        let (states, acknowledged) = (Arc::new(states), Arc::new(Mutex::new(0)));
        let mut old_snapshot = Bolt::connect(cluster.bolt(2));
        old_snapshot.begin();
        assert_eq!(old_snapshot.query(READ), states[0]);

        let readers = [2, without_replicas].map(|member| {
            let (mut bolt, states, acknowledged) = (
                Bolt::connect(cluster.bolt(member)),
                states.clone(),
                acknowledged.clone(),
            );
            spawn_blocking(move || {
                let mut first = 0;
                while first < WRITES {
                    first = *acknowledged.lock().unwrap();
                    let answer = query(&mut bolt, READ);
                    let last = WRITES.min(*acknowledged.lock().unwrap() + 1);
                    assert!(
                        states[first..=last].contains(&answer),
                        "{answer} is none of {:?}",
                        &states[first..=last]
                    );
                }
            })
        });
        let mut writer = Bolt::connect(cluster.bolt(1));
        for (version, write) in (1..).zip(writes) {
            assert_eq!(query(&mut writer, &write), "");
            *acknowledged.lock().unwrap() = version;
            assert_eq!(query(&mut writer, READ), states[version]);
        }
        for reader in readers {
            reader.await.unwrap();
        }
        assert_eq!(old_snapshot.query(READ), states[0]);
    });
}

#[test]
fn a_transaction_conflicts_with_a_write_to_a_cached_chunk_or_to_an_empty_slot() {
    simulate(async {
        let (cluster, without_replicas) = cluster_with_hub().await;
        let mut writer = Bolt::connect(cluster.bolt(1));
        for (member, id) in [(2, -1), (without_replicas, -2)] {
            let mut reader = Bolt::connect(cluster.bolt(member));
            for (read, write) in [
                (
                    "MATCH (:Hub {id: 0})<-[r:FOLLOWS]-() RETURN count(r)",
                    format!("MATCH (hub:Hub {{id: 0}}) CREATE (:Fan {{id: {id}}})-[:FOLLOWS]->(hub)"),
                ),
                (
                    "MATCH (rare:Rare) RETURN sum(rare.id)",
                    format!("CREATE (:Rare {{id: {id}}})"),
                ),
            ] {
                let before = query(&mut reader, read);
                reader.begin();
                assert_eq!(reader.query(read), before);
                assert_eq!(reader.query("CREATE (:Note)"), "");
                assert_eq!(query(&mut writer, &write), "");
                let failure = reader.ask(COMMIT, &[]).unwrap_err();
                assert!(failure.code.starts_with("Neo.TransientError."), "{failure:?}");
                assert_ne!(query(&mut reader, read), before);
            }
        }
    });
}

/// Returns changes that keep the first three nodes, and the graph before and after each.
fn random_changes(first: Graph, random: &mut StdRng) -> (Vec<String>, Vec<Graph>) {
    let (mut changes, mut states) = (Vec::new(), vec![first]);
    while changes.len() < RANDOM_CHANGES {
        let mut graph = states[changes.len()].clone();
        // The naive evaluator is slow on dense graphs.
        let change = match changes.len() % 10 {
            9 => graph.delete_relationships(),
            _ => graph.change(random),
        };
        let names_first_node = (0..3).any(|node| change.starts_with(&format!("MATCH (a {{i: {node}}})")));
        if !(names_first_node && change.contains("DETACH")) {
            changes.push(change);
            states.push(graph);
        }
    }
    (changes, states)
}

#[test]
fn random_statements_on_chunked_lists_beside_a_writer_give_what_nested_loops_give() {
    simulate(async {
        let (cluster, without_replicas) = four_members().await;
        let (mut random, mut graph) = (StdRng::seed_from_u64(rand::random()), Graph::default());
        let mut writer = Bolt::connect(cluster.bolt(1));
        let first_nodes = [(); 3].map(|()| graph.change(&mut random));
        for statement in INDEXES.into_iter().chain(first_nodes.iter().map(String::as_str)) {
            assert_eq!(query(&mut writer, statement), "");
        }

        // A list that was once long stays cached in chunks.
        let mut readers = [2, without_replicas].map(|member| Bolt::connect(cluster.bolt(member)));
        let pad = format!("MATCH (n) UNWIND range(1, {FANS}) AS number CREATE (n)-[:T]->(n)");
        assert_eq!(query(&mut writer, &pad), "");
        for reader in &mut readers {
            let degrees = "MATCH (n) RETURN sum(COUNT { (n)-[:T]->() } + COUNT { (n)<-[:T]-() })";
            assert_eq!(query(reader, degrees), (6 * FANS).to_string());
        }
        assert_eq!(query(&mut writer, &graph.delete_relationships()), "");

        let (changes, states) = random_changes(graph, &mut random);
        let (states, acknowledged) = (Arc::new(states), Arc::new(Mutex::new(0)));
        let readers = readers.map(|mut bolt| {
            let (states, acknowledged) = (states.clone(), acknowledged.clone());
            spawn_blocking(move || {
                let mut first = 0;
                while first < RANDOM_CHANGES {
                    let seed = rand::random();
                    let pair_on = |graph| random_pair(graph, &mut StdRng::seed_from_u64(seed));
                    first = *acknowledged.lock().unwrap();
                    let (text, _) = pair_on(&states[first]);
                    let answer = query(&mut bolt, &text);
                    let last = RANDOM_CHANGES.min(*acknowledged.lock().unwrap() + 1);
                    let is_expected = states[first..=last].iter().any(|graph| pair_on(graph).1 == answer);
                    assert!(is_expected, "after {first} to {last} changes, {text} gives {answer}");
                }
            })
        });
        for (number, change) in (1..).zip(changes) {
            assert_eq!(query(&mut writer, &change), "");
            *acknowledged.lock().unwrap() = number;
        }
        for reader in readers {
            reader.await.unwrap();
        }
    });
}

#[test]
fn a_long_statement_caches_the_list_of_a_hub_in_a_full_cache() {
    run(async {
        let pace = Pace {
            state_cache_bytes: 3 << 20,
            ..Pace::default()
        };
        let cluster = Cluster::with(pace, 1, 1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let create = "UNWIND range(1, 3000) AS id CALL () { MATCH (hub:Hub) WITH hub, apoc.text.repeat('x', 900) AS text \
            CREATE (hub)<-[:FOLLOWS]-(:Fan {text: text, copy: text})-[:FOLLOWS]->(hub) } IN TRANSACTIONS OF 200 ROWS";
        for statement in ["CREATE (:Hub)", create] {
            assert_eq!(query(&mut bolt, statement), "");
        }
        // The same statement counts twice, because the scan of a later one could evict the list from so small a cache.
        let statement = "MATCH (fan:Fan) UNWIND range(1, 100) AS i WITH sum(size(fan.text) + i) AS filled \
            MATCH (hub:Hub) WITH hub, COUNT { (hub)<-[:FOLLOWS]-() } AS degree \
            WITH collect(hub) AS hubs, sum(degree) AS first UNWIND hubs AS again \
            RETURN first, COUNT { (again)<-[:FOLLOWS]-() }";
        assert_eq!(reads_of_step(&mut bolt, statement, "Degree (again)"), 1);
        assert_eq!(query(&mut bolt, statement), "6000, 6000");
    });
}
