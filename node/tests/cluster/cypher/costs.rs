//! Counts the log entries, packets, syncs and requests that a statement costs on three members.
//!
//! The counts come from a simulation, so they do not depend on the machine. Each bound is a little above the present count.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use futures::future::join_all;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, COMMIT, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::v1::GetStatusResponse;
use tokio::task::spawn_blocking;

use crate::leaders::are_gathered;
use crate::splits::scale;

/// This is the number of nodes that `LOAD` creates.
const USERS: i64 = 2_000;
/// A cluster that is founded with this number chooses its partitions itself.
const AUTOMATIC: u32 = 0;
const STATEMENTS: usize = 320;
const READ: &str = "MATCH (u:User {id: $a}) RETURN u.score";
const SET: &str = "MATCH (u:User {id: $a}) SET u.score = $b";
const RELATE: &str = "MATCH (u:User {id: $a}), (v:User {id: $b}) CREATE (u)-[:KNOWS]->(v)";
const ATTACH: &str = "MATCH (u:User {id: $a}) CREATE (u)-[:NOTED]->(:Note {number: $b})";
const IMPORT: &str = "UNWIND range(1, 1000) AS number CREATE (:Author {number: number})-[:WROTE]->(:Note)";
const CONSTRAINT: &str = "CREATE CONSTRAINT FOR (u:User) REQUIRE u.id IS UNIQUE";
const LOAD: &str = "UNWIND range(0, 1999) AS id CREATE (:User {id: id})";
const MIX: [&str; 10] = [SET, READ, READ, READ, READ, READ, READ, READ, READ, READ];

#[derive(Debug, Default)]
struct Cost {
    entries: f64,
    /// These include heartbeats and the answers to clients.
    packets: f64,
    syncs: f64,
    /// These are the messages to the leaders of partitions on other members.
    requests: f64,
}

fn totals(cluster: &Cluster) -> Cost {
    let mut total = Cost::default();
    for member in cluster.numbers() {
        let (running, effects) = (cluster.running(member), cluster.machine(member).effects());
        total.entries += running.groups.counts().proposals as f64;
        total.packets += effects.packets as f64;
        total.syncs += effects.syncs as f64;
        total.requests += running.router.messages_sent() as f64;
    }
    total
}

/// Returns the cost of one statement. The clients are divided among the servers, and each takes the statements in turn.
async fn cost(cluster: &Cluster, servers: &[SocketAddr], clients: usize, statements: &'static [&str]) -> Cost {
    cost_of(STATEMENTS, cluster, servers, clients, statements).await
}

async fn cost_of(
    count: usize,
    cluster: &Cluster,
    servers: &[SocketAddr],
    clients: usize,
    statements: &'static [&str],
) -> Cost {
    let connect = |client: usize| {
        let server = servers[client % servers.len()];
        spawn_blocking(move || Bolt::connect(server))
    };
    let connections = join_all((0..clients).map(connect)).await;
    cluster.resolved().await;
    let before = totals(cluster);
    let running = connections.into_iter().enumerate().map(|(client, bolt)| {
        let mut bolt = bolt.unwrap();
        spawn_blocking(move || {
            for turn in 0..count / clients {
                let user = |name: &str| (name.to_owned(), Value::from(rand::random_range(0..USERS)));
                let statement = statements[(client + turn) % statements.len()];
                bolt.table(statement, &BTreeMap::from(["a", "b"].map(user))).unwrap();
            }
        })
    });
    join_all(running).await.into_iter().for_each(Result::unwrap);
    let after = totals(cluster);
    let each = |part: fn(&Cost) -> f64| (part(&after) - part(&before)) / count as f64;
    let cost = Cost {
        entries: each(|cost| cost.entries),
        packets: each(|cost| cost.packets),
        syncs: each(|cost| cost.syncs),
        requests: each(|cost| cost.requests),
    };
    kotoba_simulator::trace(&format!("== {clients} clients of {:?}: {cost:.2?}", statements[0]));
    cost
}

/// Founds a cluster with the product's defaults for leaders and timers. Returns it with the writers of its routing table.
async fn loaded_cluster(partitions: u32) -> (Cluster, Vec<SocketAddr>) {
    cluster_after([CONSTRAINT, LOAD], partitions).await
}

async fn cluster_after(statements: [&'static str; 2], partitions: u32) -> (Cluster, Vec<SocketAddr>) {
    let pace = Pace {
        gather_leaders: None,
        has_default_timers: true,
        has_usual_ports: true,
        checkpoint_age: kotoba_raft::Settings::default().checkpoint_age,
        ..Pace::default()
    };
    let cluster = Cluster::with(pace, 3, partitions).await;
    cluster.status_where("all leaders on one member", are_gathered).await;
    let dialled = cluster.bolt(2);
    let writers = spawn_blocking(move || {
        let mut bolt = Bolt::connect(dialled);
        for statement in statements {
            assert_eq!(bolt.query(statement), "");
        }
        bolt.servers(map([("address", dialled.to_string().as_str().into())]), "WRITE")
    });
    let writers = writers.await.unwrap();
    assert_eq!(writers, [cluster.bolt(cluster.meta_leader().await)]);
    (cluster, writers)
}

#[test]
fn concurrent_writers_of_a_new_cluster_share_entries_and_syncs() {
    simulate(async {
        let (cluster, writers) = loaded_cluster(AUTOMATIC).await;
        let lone = cost(&cluster, &writers, 1, &[SET]).await;
        assert!(
            lone.entries < 1.05 && lone.syncs < 3.2 && lone.packets < 13.5,
            "{lone:?}"
        );
        for statement in [&[SET], &[RELATE]] {
            let busy = cost(&cluster, &writers, 32, statement).await;
            assert!(
                busy.entries < 0.25 && busy.syncs < 0.6 && busy.packets < 3.8,
                "{busy:?}"
            );
        }
    });
}

#[test]
fn commits_in_flight_send_few_reads_to_the_leader() {
    simulate(async {
        let (cluster, _) = loaded_cluster(AUTOMATIC).await;
        let all = Vec::from_iter(cluster.numbers().into_iter().map(|member| cluster.bolt(member)));
        let mix = cost(&cluster, &all, 32, &MIX).await;
        assert!(mix.requests < 0.45, "{mix:?}");
    });
}

#[test]
fn a_follower_gets_its_read_indexes_together_with_a_timestamp() {
    simulate(async {
        let (cluster, writers) = loaded_cluster(4).await;
        let mut members = cluster.numbers().into_iter();
        let follower = members.find(|member| cluster.bolt(*member) != writers[0]).unwrap();
        let (mut writer, mut reader) = (Bolt::connect(writers[0]), Bolt::connect(cluster.bolt(follower)));
        let router = &cluster.running(follower).router;
        let before = router.messages_sent();
        for score in 1..=50 {
            let write = format!("MATCH (u:User {{id: {score}}}) SET u.score = {score}");
            assert_eq!(writer.query(&write), "");
            let read = format!("MATCH (u:User {{id: {score}}}) RETURN u.score");
            reader.begin();
            assert_eq!(reader.query(&read), score.to_string());
            reader.ask(COMMIT, &[]).unwrap();
        }
        let requests = router.messages_sent() - before;
        assert!(requests < 10, "{requests}");
    });
}

#[test]
fn writers_that_follow_the_routing_table_hardly_ask_another_member() {
    simulate(async {
        let (cluster, writers) = loaded_cluster(16).await;
        for (statement, max_entries) in [(&[SET], 1.05), (&[RELATE], 2.1), (&[ATTACH], 1.2)] {
            let busy = cost(&cluster, &writers, 32, statement).await;
            assert!(busy.requests < 0.05 && busy.entries < max_entries, "{busy:?}");
        }
    });
}

#[test]
fn a_batch_of_an_import_is_one_entry() {
    simulate(async {
        let (cluster, writers) = loaded_cluster(AUTOMATIC).await;
        let batch = cost_of(4, &cluster, &writers, 2, &[IMPORT]).await;
        // The count includes the entries of the meta group and of closed timestamps.
        assert!(batch.entries < 1.3, "{batch:?}");
    });
}

#[test]
fn a_node_that_is_older_than_its_constraint_costs_no_refresh() {
    simulate(async {
        let (cluster, writers) = cluster_after([LOAD, CONSTRAINT], 16).await;
        let lone = cost_of(100, &cluster, &writers, 1, &[SET]).await;
        assert!(lone.packets < 13.5, "{lone:?}");
    });
}

#[test]
fn a_grown_cluster_needs_no_more_requests_than_one_that_was_founded_so() {
    simulate(async {
        let cluster_of_four = async |founding_partitions: u32| {
            let cluster = Cluster::with(Pace::default(), 3, founding_partitions).await;
            let mut bolt = Bolt::connect(cluster.bolt(1));
            assert_eq!([CONSTRAINT, LOAD].map(|statement| bolt.query(statement)), ["", ""]);
            scale(&cluster, 4).await;
            let is_spread = |status: &GetStatusResponse| status.members.iter().all(|member| member.leaders > 0);
            cluster.status_where("a leader on each member", is_spread).await;
            cluster
        };
        let requests = async |cluster: &Cluster| {
            let all = Vec::from_iter(cluster.numbers().into_iter().map(|member| cluster.bolt(member)));
            cost_of(150, cluster, &all, 3, &[SET]).await.requests
        };
        let founded = requests(&cluster_of_four(4).await).await;
        let grown = cluster_of_four(1).await;
        // The meta leader copies the markers of the constraint into the new partitions some time after the splits.
        until("as few requests as in the founded cluster", || async {
            let grown = requests(&grown).await;
            ensure(grown < founded + 0.2, || format!("{grown} and {founded}"))
        })
        .await;
    });
}

#[test]
fn writers_that_all_update_the_same_nodes_run_each_statement_once() {
    const SHARED: &str = "UNWIND [1, 2, 3] AS id MATCH (u:User {id: id}) SET u.score = $a CREATE (u)-[:NOTED]->(:Note)";
    simulate(async {
        let (cluster, writers) = loaded_cluster(AUTOMATIC).await;
        cost(&cluster, &writers, 8, &[SHARED]).await;
        let gateway = cluster.running(cluster.meta_leader().await).gateway().unwrap();
        let repeated = gateway.outcomes().retried.get();
        assert!(repeated < STATEMENTS as u64 / 5, "{repeated} of {STATEMENTS}");
    });
}
