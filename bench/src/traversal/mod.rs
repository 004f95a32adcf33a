//! Walks through a graph of skewed degrees, in three members and in one: of one client, and of many at once.

pub mod graph;
pub mod postgres;

use std::path::Path;
use std::slice;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};
use kotoba_drive::Work;
use kotoba_proto::v1::{Direction, GetNodes, Traverse};
use kotoba_proto::{KotobaCluster, Options};
use rand::seq::IndexedRandom;

use self::graph::Graph;
use crate::cell::{Sample, median};
use crate::goals::Bound::AtMost;
use crate::measure::{Drive, sample};
use crate::members::Members;
use crate::operation::BATCH;
use crate::peer::CLIENTS_OF_A_CONNECTION;
use crate::peer::kotoba::{PARTITIONS, edge, execute, nodes};
use crate::peer::postgres::Server;
use crate::plot::Plot;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

/// What is asked.
#[derive(Clone, Copy)]
enum Question {
    /// As many nodes by their ids: what it costs to ask and to be told, without a walk.
    ByIds,
    /// The nodes so many hops away.
    Nodes(u32),
    /// How many there are.
    Count(u32),
}

const QUESTIONS: [Question; 7] = [
    Question::ByIds,
    Question::Nodes(1),
    Question::Nodes(2),
    Question::Nodes(3),
    Question::Count(1),
    Question::Count(2),
    Question::Count(3),
];
/// Rows of an answer: what fits on a page.
const LIMIT: u64 = 100;
const VALUE_BYTES: usize = 64;
/// Of a transaction of the load.
const EDGES_AT_ONCE: usize = 500;

const THREE: &str = "three members";
const ONE: &str = "one member";
const ONE_COUNTED: &str = "one member, counted";
const POSTGRES: &str = "PostgreSQL, counted";
const P50: &str = "p50 ms";

/// Concurrent clients: more than the processors can serve.
const MANY: u16 = 32;

struct Walks {
    of_one: Table,
    of_many: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let graph = Graph::new();
    let heads = ["database", "hops"];
    let mut walks = Walks {
        of_one: Table::new(heads, &[P50, "p99 ms", "median nodes reached", "CPU µs", "errors"]),
        of_many: Table::new(heads, &["per second", P50, "p99 ms", "CPU µs", "errors"]),
    };
    for _ in 0..settings.rounds {
        for (name, members) in [(THREE, 3), (ONE, 1)] {
            walks.measure(settings, &graph, name, members).await?;
        }
        if let Some(programs) = &settings.programs.postgres {
            walks.measure_postgres(settings, &graph, programs).await?;
        }
    }
    Ok(report(&graph, &walks))
}

impl Walks {
    async fn measure(&mut self, settings: &Settings, graph: &Graph, name: &str, count: usize) -> Result<()> {
        let members = Members::start(settings, count, PARTITIONS).await?;
        let nodes = load(&members, graph).await?;
        for clients in [1, MANY] {
            let connections = 0..clients.div_ceil(CLIENTS_OF_A_CONNECTION);
            let connect = |number: u16| members.cluster(number.into(), Options::default());
            let connections: Vec<_> = connections.map(connect).collect::<Result<_>>()?;
            for question in QUESTIONS {
                let walk = Arc::new(Walk {
                    connections: connections.clone(),
                    nodes: nodes.clone(),
                    question,
                    reached: Reached::default(),
                });
                let sample = sample(&walk, Drive::closed(clients), &members.processes, settings).await?;
                let (curve, hops) = question.place(name);
                self.enter(&curve, clients, hops, &sample, &walk.reached);
            }
        }
        Ok(())
    }

    async fn measure_postgres(&mut self, settings: &Settings, graph: &Graph, programs: &Path) -> Result<()> {
        let server = Server::start(programs, settings).await?;
        postgres::load(&server, graph)
            .await
            .context("loading the graph into PostgreSQL")?;
        for clients in [1, MANY] {
            for hops in 1..=3 {
                let count = Arc::new(postgres::Count::new(&server, clients, hops).await?);
                let sample = sample(
                    &count,
                    Drive::closed(clients),
                    slice::from_ref(&server.process),
                    settings,
                )
                .await?;
                self.enter(POSTGRES, clients, hops, &sample, &count.reached);
            }
        }
        Ok(())
    }

    fn enter(&mut self, name: &str, clients: u16, hops: u32, sample: &Sample, reached: &Reached) {
        let reached = reached.median();
        let p50 = sample.p50_ms;
        eprintln!("  {name}, {clients} clients, {hops} hops: p50 {p50:.2} ms, {reached} nodes");
        let (p50, p99, cpu, errors) = (sample.p50_ms, sample.p99_ms, sample.cpu_us, sample.errors as f64);
        match clients {
            1 => self.of_one.enter(name, hops.into(), [p50, p99, reached, cpu, errors]),
            _ => self
                .of_many
                .enter(name, hops.into(), [sample.per_s, p50, p99, cpu, errors]),
        }
    }
}

impl Question {
    /// Its curve and the point on it.
    fn place(self, members: &str) -> (String, u32) {
        match self {
            Question::ByIds => (members.to_owned(), 0),
            Question::Nodes(hops) => (members.to_owned(), hops),
            Question::Count(hops) => (format!("{members}, counted"), hops),
        }
    }
}

/// Creates the graph; gives the ids of its nodes.
async fn load(members: &Members, graph: &Graph) -> Result<Vec<u64>> {
    let batches = (0..graph::NODES as u64 / BATCH).map(|_| nodes(BATCH, VALUE_BYTES));
    let ids = execute(members, batches).await?;
    let edges = graph.edges.chunks(EDGES_AT_ONCE).map(|chunk| {
        let operations = chunk
            .iter()
            .map(|(source, target)| edge(ids[*source], ids[*target]).into());
        operations.collect()
    });
    execute(members, edges).await?;
    Ok(ids)
}

/// Walks from one of the nodes, drawn anew for each.
struct Walk {
    connections: Vec<KotobaCluster>,
    nodes: Vec<u64>,
    question: Question,
    reached: Reached,
}

/// How many nodes each answer had.
#[derive(Default)]
struct Reached(Mutex<Vec<u64>>);

impl Reached {
    fn note(&self, nodes: u64) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(nodes);
    }

    fn median(&self) -> f64 {
        let nodes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        median(nodes.iter().map(|nodes| *nodes as f64))
    }
}

impl Walk {
    fn draw_nodes(&self, count: u64) -> Vec<u64> {
        let drawn = self.nodes.choose_multiple(&mut rand::rng(), count as usize);
        drawn.copied().collect()
    }

    fn by_ids(&self) -> GetNodes {
        let ids = self.draw_nodes(LIMIT);
        GetNodes { ids }
    }

    fn walk(&self, hops: u32, limit: u64) -> Traverse {
        Traverse {
            start: self.draw_nodes(1),
            direction: Direction::Out.into(),
            types: vec!["KNOWS".to_owned()],
            min_depth: hops,
            max_depth: hops,
            limit,
            ..Traverse::default()
        }
    }
}

impl Work for Walk {
    type Kind = ();
    type Error = String;

    fn draw(&self) {}

    async fn once(&self, client: usize, (): ()) -> Result<(), String> {
        let cluster = &self.connections[client % self.connections.len()];
        let reached = match self.question {
            Question::ByIds => cluster.fetch_rows(self.by_ids()).await.map(|rows| rows.len() as u64),
            Question::Nodes(hops) => {
                let rows = cluster.fetch_rows(self.walk(hops, LIMIT)).await;
                rows.map(|rows| rows.len() as u64)
            }
            Question::Count(hops) => cluster.count(self.walk(hops, 0)).await,
        };
        self.reached.note(reached.map_err(|error| error.to_string())?);
        Ok(())
    }
}

fn report(graph: &Graph, walks: &Walks) -> Report {
    let about = format!(
        "One client follows outgoing `KNOWS` edges from a random node, using the typed API with strong \
         consistency. The graph has {} nodes and {} edges, and {} of the edges point to one node. The answer \
         holds up to {LIMIT} of the nodes that are the given number of hops away. In the rows marked \
         `counted`, the answer is the number of all such nodes, without a limit. The rows with 0 hops fetch \
         {LIMIT} nodes by their ids, which shows the cost of a request and its answer without a traversal.\n\n\
         PostgreSQL counts in the same graph with a prepared statement and an index on both ends of an edge. \
         Its query does less work, because it does not exclude the nodes that a shorter path also reaches.",
        graph::NODES,
        graph::EDGES,
        graph.largest(),
    );
    let p50 = |name, hops| walks.of_one.value(name, hops, P50);
    let at_once =
        format!("{MANY} clients run the same traversals. Each client waits for an answer before its next request.");
    Report::new("Traversal", &about)
        .table(&walks.of_one)
        .heading("With many clients", &at_once)
        .table(&walks.of_many)
        .goal(
            "p50 latency of 1 hop on three members, in ms",
            AtMost(0.3),
            p50(THREE, 1),
        )
        .goal(
            "p50 latency of 2 hops on three members, in ms",
            AtMost(0.6),
            p50(THREE, 2),
        )
        .goal(
            "p50 latency of 3 hops on three members, in ms",
            AtMost(1.5),
            p50(THREE, 3),
        )
        .goal(
            "p50 latency of a count over 3 hops on one member, in ms",
            AtMost(0.2),
            p50(ONE_COUNTED, 3),
        )
        .plot(Plot {
            name: "traversal".to_owned(),
            title: "latency of a traversal with one client".to_owned(),
            x: "hops",
            y: "p50 in ms",
            lines: walks.of_one.lines(P50),
        })
}
