//! The graph of the walks, asked in Cypher and in SQL by a property that has an index. Every answer is checked.

pub mod clients;

use std::collections::BTreeSet;
use std::slice;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Instant;

use anyhow::{Result, ensure};
use kotoba_drive::Work;
use rand::Rng;
use tokio::sync::Mutex;

use self::clients::{Bolt, Client, Falkor, Sql};
use crate::goals::Bound::{AtLeast, AtMost};
use crate::measure::{Drive, sample};
use crate::members::Members;
use crate::peer::kotoba::PARTITIONS;
use crate::peer::postgres::Server;
use crate::process::Process;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;
use crate::traversal::graph::{Graph, NODES};
use crate::traversal::postgres;

const THREE: &str = "three members";
const ONE: &str = "one member";
const FALKOR: &str = "FalkorDB";
const POSTGRES: &str = "PostgreSQL";
const MANY: u16 = 32;
const HEADS: [&str; 2] = ["statement, database", "clients"];
const RATE: &str = "per second";
const P50: &str = "p50 ms";
const ROWS_AT_ONCE: usize = 1_000;

/// Each has one integer as its parameter, and one as its answer. A MATCH for each hop allows an edge twice, as a join does.
const QUESTIONS: [(&str, &str); 5] = [
    ("0 hops", "MATCH (p:Person {id: $id}) RETURN p.age"),
    (
        "1 hop",
        "MATCH (:Person {id: $id})-[:KNOWS]->(a) RETURN count(DISTINCT a)",
    ),
    (
        "2 hops",
        "MATCH (:Person {id: $id})-[:KNOWS]->(a) MATCH (a)-[:KNOWS]->(b) RETURN count(DISTINCT b)",
    ),
    (
        "3 hops",
        "MATCH (:Person {id: $id})-[:KNOWS]->(a) MATCH (a)-[:KNOWS]->(b) MATCH (b)-[:KNOWS]->(c) RETURN count(DISTINCT c)",
    ),
    ("create", "CREATE (p:Person {id: $id, age: $id % 90}) RETURN p.age"),
];
const CREATE: usize = 4;

struct Measured<'a> {
    settings: &'a Settings,
    /// Of each question but the last, for each node.
    expected: Arc<Vec<[i64; 4]>>,
    table: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let (graph, mut merged) = (Graph::new(), None);
    let mut measured = Measured {
        settings,
        expected: Arc::new(answers(&graph)),
        table: Table::new(HEADS, &[RATE, P50, "p99 ms", "CPU µs"]),
    };
    for _ in 0..settings.rounds {
        for (name, count) in [(ONE, 1), (THREE, 3)] {
            let members = Members::start_with_bolt(settings, count, PARTITIONS).await?;
            let connect = async |number| Bolt::connect(&members.bolt_address(number)?).await;
            merged = Some(
                load(
                    connect(0).await?,
                    "CREATE CONSTRAINT FOR (p:Person) REQUIRE p.id IS UNIQUE",
                    &graph,
                )
                .await?,
            );
            measured.ask(name, &members.processes, connect).await?;
        }
        if let Some(programs) = &settings.programs.postgres {
            let server = Server::start(programs, settings).await?;
            postgres::load(&server, &graph).await?;
            Sql::load_people(&server).await?;
            measured
                .ask(POSTGRES, slice::from_ref(&server.process), async |_| {
                    Sql::connect(&server).await
                })
                .await?;
        }
        if let Some(programs) = &settings.programs.falkordb {
            let (process, _folder, port) = Falkor::start(programs, settings).await?;
            load(
                Falkor::connect(port).await?,
                "CREATE INDEX FOR (p:Person) ON (p.id)",
                &graph,
            )
            .await?;
            measured
                .ask(FALKOR, slice::from_ref(&process), async |_| Falkor::connect(port).await)
                .await?;
        }
    }
    let about = "This section runs Cypher statements on the graph of the section Traversal. The statement `0 hops` \
        finds a node by its unique `id` and reads one property. The statements with one to three hops count \
        the distinct nodes at the end of the paths of that length. The statement `create` creates one node.\n\n\
        The client is a compiled program, and it checks every answer. It uses Bolt for KotobaDB (one member \
        or three members), prepared SQL statements for PostgreSQL, and RESP for FalkorDB. PostgreSQL and \
        FalkorDB each run as one server without replicas. All three databases flush each create to disk.";
    let p50 = |question: &str, name: &str| measured.table.value(&format!("{question}, {name}"), 1, P50);
    let ratio = p50("2 hops", ONE)
        .zip(p50("2 hops", FALKOR))
        .map(|(own, other)| own / other);
    Ok(Report::new("Cypher", about)
        .table(&measured.table)
        .goal(
            "p50 latency of a read by an indexed property on three members, in ms",
            AtMost(0.5),
            p50("0 hops", THREE),
        )
        .goal(
            "p50 latency of 2 hops on one member, relative to FalkorDB",
            AtMost(1.0),
            ratio,
        )
        .goal(
            "nodes and relationships per second with UNWIND and MERGE on three members",
            AtLeast(5_000.0),
            merged,
        ))
}

fn answers(graph: &Graph) -> Vec<[i64; 4]> {
    let mut targets = vec![Vec::new(); NODES];
    graph
        .edges
        .iter()
        .for_each(|(source, target)| targets[*source].push(*target));
    let of_node = |node: usize| {
        let mut reached = BTreeSet::from([node]);
        let [one, two, three] = [(); 3].map(|()| {
            reached = reached.iter().flat_map(|source| &targets[*source]).copied().collect();
            reached.len() as i64
        });
        [node as i64 % 90, one, two, three]
    };
    (0..NODES).map(of_node).collect()
}

/// Gives the rows a second.
async fn load(mut client: impl clients::Cypher, index: &str, graph: &Graph) -> Result<f64> {
    client.run(index, &[]).await?;
    let began = Instant::now();
    let nodes = Vec::from_iter((0..NODES).map(|node| (node, node % 90)));
    for (rows, text) in [
        (&nodes, "MERGE (p:Person {id: row[0]}) SET p.age = row[1]"),
        (
            &graph.edges,
            "MATCH (a:Person {id: row[0]}), (b:Person {id: row[1]}) MERGE (a)-[:KNOWS]->(b)",
        ),
    ] {
        for rows in rows.chunks(ROWS_AT_ONCE) {
            client.run(&format!("UNWIND $rows AS row {text}"), rows).await?;
        }
    }
    Ok((NODES + graph.edges.len()) as f64 / began.elapsed().as_secs_f64())
}

impl Measured<'_> {
    async fn ask<C: Client>(
        &mut self,
        name: &str,
        processes: &[Process],
        connect: impl AsyncFn(usize) -> Result<C>,
    ) -> Result<()> {
        let (mut connections, next_id) = (Vec::new(), Arc::new(AtomicI64::new(NODES as i64)));
        for number in 0..MANY {
            connections.push(Mutex::new(connect(number.into()).await?));
        }
        let connections = Arc::new(connections);
        for (question, (what, _)) in QUESTIONS.iter().enumerate() {
            for clients in [1, MANY] {
                let asking = Arc::new(Asking {
                    connections: connections.clone(),
                    question,
                    expected: self.expected.clone(),
                    next_id: next_id.clone(),
                });
                let sample = sample(&asking, Drive::closed(clients), processes, self.settings).await?;
                eprintln!(
                    "  {what}, {name}, {clients} clients: p50 {:.2} ms, {:.0}/s",
                    sample.p50_ms, sample.per_s
                );
                ensure!(
                    sample.errors == 0,
                    "{what}, {name}: {} answers failed or were wrong",
                    sample.errors
                );
                let values = [sample.per_s, sample.p50_ms, sample.p99_ms, sample.cpu_us];
                self.table.enter(&format!("{what}, {name}"), clients.into(), values);
            }
        }
        Ok(())
    }
}

struct Asking<C> {
    connections: Arc<Vec<Mutex<C>>>,
    question: usize,
    expected: Arc<Vec<[i64; 4]>>,
    next_id: Arc<AtomicI64>,
}

impl<C: Client> Work for Asking<C> {
    type Kind = ();
    type Error = String;

    fn draw(&self) {}

    async fn once(&self, client: usize, (): ()) -> Result<(), String> {
        let node = rand::rng().random_range(0..NODES);
        let (id, expected) = match self.question {
            CREATE => {
                let id = self.next_id.fetch_add(1, Ordering::Relaxed);
                (id, id % 90)
            }
            question => (node as i64, self.expected[node][question]),
        };
        match self.connections[client].lock().await.ask(self.question, id).await {
            Ok(answer) if answer == Some(expected) => Ok(()),
            other => Err(format!("{other:?} and not {expected}, of node {id}")),
        }
    }
}
