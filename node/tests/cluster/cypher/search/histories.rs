//! Compares searches with the naive evaluator on the records of the same transaction, while other clients write.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};

use kotoba_conformance::tck::Failure;
use kotoba_cypher::Cell;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, ROLLBACK};
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::comparison::query;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{run, until_count};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use tokio::task::{JoinHandle, spawn_blocking};

use super::naive::{Document, Query, cosine_score, random_vector, random_words};
use crate::cypher::indexes::CHECK;

const KEYS: i64 = 300;
const SCHEMA: [&str; 6] = [
    // The constraint spreads the nodes over all slots.
    "CREATE CONSTRAINT FOR (n:Item) REQUIRE n.key IS UNIQUE",
    "CREATE FULLTEXT INDEX node_texts FOR (n:Doc|Note) ON EACH [n.title, n.body]",
    "CREATE VECTOR INDEX node_vectors FOR (n:Doc|Note) ON n.vector WITH [n.tenant]",
    "CREATE FULLTEXT INDEX edge_texts FOR ()-[n:DOC]-() ON EACH [n.title, n.body]",
    "CREATE VECTOR INDEX edge_vectors FOR ()-[n:DOC]-() ON n.vector WITH [n.tenant]",
    "CALL db.awaitIndexes()",
];
const WRITES: [&str; 9] = [
    "MERGE (n:Item {key: row.key}) SET n:Doc, n += row",
    "MERGE (n:Item {key: row.key}) SET n:Note, n += row",
    "MERGE (m:Item {key: row.key}) MERGE (m)-[n:DOC]->(m) SET n += row",
    "MATCH (n:Item {key: row.key}) SET n.title = row.title",
    "MATCH (n:Item {key: row.key}) SET n.tenant = row.tenant, n.noise = rand()",
    "MATCH (n:Item {key: row.key}) SET n.noise = rand()",
    "MATCH (n:Item {key: row.key}) REMOVE n:Doc",
    "MATCH (:Item {key: row.key})-[n]->() SET n.vector = row.vector",
    "MATCH (n:Item {key: row.key}) WHERE row.key % 3 = 0 DETACH DELETE n",
];

/// What differs between nodes and relationships.
struct Subject {
    pattern: &'static str,
    index: &'static str,
    procedure: &'static str,
    output: &'static str,
}

const SUBJECTS: [Subject; 2] = [
    Subject {
        pattern: "(n:Doc|Note)",
        index: "node",
        procedure: "queryNodes",
        output: "node",
    },
    Subject {
        pattern: "()-[n:DOC]->()",
        index: "edge",
        procedure: "queryRelationships",
        output: "relationship",
    },
];

struct Client {
    bolt: Bolt,
    random: StdRng,
}

#[derive(Default)]
struct Progress {
    rounds: AtomicUsize,
    rows_found: AtomicUsize,
    has_ended: AtomicBool,
}

impl Client {
    fn new(address: SocketAddr, seed: u64) -> Self {
        Client {
            bolt: Bolt::connect(address),
            random: StdRng::seed_from_u64(seed),
        }
    }

    fn rows(&mut self, text: &str, parameter: Value) -> Result<Vec<Vec<Value>>, Failure> {
        let (_, rows) = self.bolt.table(text, &BTreeMap::from([("p".to_owned(), parameter)]))?;
        let values = |row: Vec<Cell>| row.into_iter().map(|cell| cell.into_value().unwrap()).collect();
        Ok(rows.into_iter().map(values).collect())
    }

    fn random_row(&mut self) -> Value {
        let random = &mut self.random;
        let [title, body] = [4, 50].map(|most| {
            let count = random.random_range(0..most);
            Value::String(random_words(random, count).join(" "))
        });
        let mut row = BTreeMap::from([("key".to_owned(), random.random_range(0..KEYS).into())]);
        let tenant = random.random_range(0..5).into();
        for (name, value) in [
            ("title", title),
            ("body", body),
            ("vector", list(&random_vector(random))),
            ("tenant", tenant),
        ] {
            row.insert(
                name.to_owned(),
                if random.random_ratio(1, 8) { Value::Null } else { value },
            );
        }
        Value::Map(row)
    }

    fn write(&mut self) -> Result<(), Failure> {
        let count = *[1, 1, 3, 20].choose(&mut self.random).unwrap();
        let rows = (0..count).map(|_| self.random_row()).collect();
        let write = WRITES.choose(&mut self.random).unwrap();
        self.rows(&format!("UNWIND $p AS row {write}"), Value::List(rows))
            .map(drop)
    }

    fn documents(&mut self, subject: &Subject) -> Result<Vec<Document>, Failure> {
        let text = format!(
            "MATCH {} RETURN n.key, n.title, n.body, n.vector, n.tenant",
            subject.pattern
        );
        let words = |value: &Value| match value {
            Value::String(text) => text.split_whitespace().map(str::to_owned).collect(),
            _ => Vec::new(),
        };
        let document = |row: Vec<Value>| Document {
            key: number(&row[0]).unwrap() as i64,
            texts: [words(&row[1]), words(&row[2])],
            vector: match &row[3] {
                Value::List(elements) => elements.iter().map(number).collect(),
                _ => None,
            },
            tenant: number(&row[4]).map(|tenant| tenant as i64),
        };
        Ok(self.rows(&text, Value::Null)?.into_iter().map(document).collect())
    }

    /// Runs one transaction, and returns the number of rows that its searches have found.
    fn round(&mut self) -> Result<usize, Failure> {
        self.bolt.begin();
        for _ in 0..*[0, 0, 1, 3].choose(&mut self.random).unwrap() {
            self.write()?;
        }
        let subject = SUBJECTS.choose(&mut self.random).unwrap();
        let documents = self.documents(subject)?;
        let mut found = 0;
        // The snapshot grows older meanwhile, and other searches bring the caches to newer ones.
        for _ in 0..self.random.random_range(1..12) {
            found += self.compare_text(subject, &documents)? + self.compare_vectors(subject, &documents)?;
        }
        self.bolt.ask(ROLLBACK, &[])?;
        Ok(found)
    }

    fn compare_text(&mut self, subject: &Subject, documents: &[Document]) -> Result<usize, Failure> {
        let Subject {
            index,
            procedure,
            output,
            ..
        } = subject;
        let query = Query::random(&mut self.random, 2);
        let limit = *[1, 10, 1_000].choose(&mut self.random).unwrap();
        let text = format!(
            "CALL db.index.fulltext.{procedure}('{index}_texts', $p, {{limit: {limit}}}) \
             YIELD {output} AS n, score RETURN n.key, score"
        );
        let found = self.rows(&text, Value::String(query.text()))?;
        assert_best(&found, documents, &query.scores(documents), limit, &query.text());
        Ok(found.len())
    }

    fn compare_vectors(&mut self, subject: &Subject, documents: &[Document]) -> Result<usize, Failure> {
        type Accepts = fn(i64) -> bool;
        let filters: [(&str, Accepts); 4] = [
            ("n.tenant = 2", |tenant| tenant == 2),
            ("1 <= n.tenant < 3", |tenant| (1..3).contains(&tenant)),
            ("n.tenant IN [0, 4.0] AND n.tenant > 0", |tenant| tenant == 4),
            ("n.tenant IS NOT NULL", |_| true),
        ];
        let Subject {
            pattern,
            index,
            procedure,
            output,
        } = subject;
        let vector = random_vector(&mut self.random);
        let limit = *[1, 10, 1_000].choose(&mut self.random).unwrap();
        let filter = filters.get(self.random.random_range(0..2 * filters.len()));
        let search = match filter {
            Some((condition, _)) => format!(
                "MATCH {pattern} SEARCH n IN (VECTOR INDEX {index}_vectors FOR $p WHERE {condition} LIMIT {limit}) SCORE AS score"
            ),
            None => {
                format!("CALL db.index.vector.{procedure}('{index}_vectors', {limit}, $p) YIELD {output} AS n, score")
            }
        };
        let score = |document: &Document| {
            let is_wanted = filter.is_none_or(|(_, accepts)| document.tenant.is_some_and(accepts));
            Some(cosine_score(document.vector.as_ref().filter(|_| is_wanted)?, &vector))
        };
        let found = self.rows(&format!("{search} RETURN n.key, score"), list(&vector))?;
        assert_best(
            &found,
            documents,
            &Vec::from_iter(documents.iter().map(score)),
            limit,
            &search,
        );
        Ok(found.len())
    }
}

fn list(vector: &[f64]) -> Value {
    Value::List(vector.iter().copied().map(Value::Float).collect())
}

fn number(value: &Value) -> Option<f64> {
    match *value {
        Value::Integer(integer) => Some(integer as f64),
        Value::Float(float) => Some(float),
        _ => None,
    }
}

/// Each row must have its own score and that of its place, so only ties may come in any order.
fn assert_best(found: &[Vec<Value>], documents: &[Document], scores: &[Option<f64>], limit: usize, search: &str) {
    let scored = documents
        .iter()
        .zip(scores)
        .filter_map(|(document, score)| Some((document.key, (*score)?)));
    let mut expected = BTreeMap::from_iter(scored);
    let mut best = Vec::from_iter(expected.values().copied());
    best.sort_by(|one, other| other.total_cmp(one));
    assert_eq!(found.len(), best.len().min(limit), "{search}");
    for (row, of_place) in found.iter().zip(best) {
        let (key, score) = (number(&row[0]).unwrap() as i64, number(&row[1]).unwrap());
        let own = expected.remove(&key);
        let is_near = |expected: f64| (expected - score).abs() <= 1e-6 * expected.max(1.0);
        assert!(
            own.is_some_and(is_near) && is_near(of_place),
            "{search}: {row:?} should have {own:?} and {of_place}"
        );
    }
}

/// Conflicts and crashes may fail a transaction, but nothing else may.
fn assert_is_passing(failure: &Failure) {
    let is_passing = failure.code.contains("TransientError") || failure.code.ends_with("TransactionCommitFailed");
    assert!(is_passing, "{}: {}", failure.code, failure.message);
}

/// Two clients write and two search, through the first two members.
struct History {
    progress: Arc<Progress>,
    clients: Vec<JoinHandle<()>>,
}

impl History {
    fn start(cluster: &Cluster, members: u64, seed: u64) -> Self {
        let progress = Arc::new(Progress::default());
        let start_client = |number: u64| {
            let (mut client, progress) = (
                Client::new(cluster.bolt(1 + number % members.min(2)), 100 * seed + number),
                progress.clone(),
            );
            spawn_blocking(move || {
                while !progress.has_ended.load(Relaxed) {
                    let outcome = match number {
                        0 | 1 => client.write(),
                        _ => client.round().map(|found| {
                            progress.rounds.fetch_add(1, Relaxed);
                            progress.rows_found.fetch_add(found, Relaxed);
                        }),
                    };
                    outcome.unwrap_or_else(|failure| assert_is_passing(&failure));
                }
            })
        };
        let clients = (0..4).map(start_client).collect();
        History { progress, clients }
    }

    async fn go_on_for(&self, rounds: u64) {
        let done = || self.progress.rounds.load(Relaxed) as u64;
        let has_failed = || self.clients.iter().any(JoinHandle::is_finished);
        let count = || async { if has_failed() { u64::MAX } else { done() } };
        until_count("rounds of searches", done() + rounds, count).await;
    }

    async fn end(mut self) {
        self.progress.has_ended.store(true, Relaxed);
        for client in self.clients.drain(..) {
            client.await.unwrap();
        }
        assert!(self.progress.rows_found.load(Relaxed) > 100);
    }
}

impl Drop for History {
    fn drop(&mut self) {
        self.progress.has_ended.store(true, Relaxed);
    }
}

async fn blocking(cluster: &Cluster, work: impl FnOnce(&mut Client) + Send + 'static) {
    let mut client = Client::new(cluster.bolt(1), 9);
    spawn_blocking(move || work(&mut client)).await.unwrap();
}

/// The indexes are built while a client writes.
async fn cluster_with_indexes(pace: Pace, members: u64, partitions: u32) -> Cluster {
    let cluster = Cluster::with(pace, members, partitions).await;
    blocking(&cluster, |client| assert_eq!(query(&mut client.bolt, SCHEMA[0]), "")).await;
    let write = |client: &mut Client| {
        for _ in 0..60 {
            client.write().unwrap_or_else(|failure| assert_is_passing(&failure));
        }
    };
    blocking(&cluster, write).await;
    let create = |client: &mut Client| {
        for statement in &SCHEMA[1..] {
            assert_eq!(query(&mut client.bolt, statement), "");
        }
    };
    tokio::join!(blocking(&cluster, write), blocking(&cluster, create));
    cluster
}

async fn assert_entries_fit(cluster: &Cluster) {
    blocking(cluster, |client| assert_eq!(query(&mut client.bolt, CHECK), "5, 0, 0")).await;
}

fn compare_through_faults_and_a_restore(seed: u64, rounds: u64) {
    run(async {
        let mut cluster = cluster_with_indexes(Pace::default(), 3, PARTITIONS).await;
        let history = History::start(&cluster, 3, seed);
        history.go_on_for(rounds).await;
        cluster.crash(3).await;
        history.go_on_for(rounds).await;
        cluster.start(3).await;
        cluster.ready().await;
        let member = cluster.add().await;
        cluster.join(member, 1).await.unwrap();
        cluster.ready().await;
        assert!(cluster.rebalance(1).await > 0);
        cluster.balanced().await;
        history.go_on_for(rounds).await;
        history.end().await;
        assert_entries_fit(&cluster).await;

        let folder = tempfile::tempdir().unwrap();
        let target = Cluster::with(Pace::default(), 1, 3).await;
        for (cluster, command) in [(&cluster, "backup create b"), (&target, "restore b")] {
            let output = ended(kotoba(cluster, folder.path(), command.split(' '))).await;
            assert!(output.status.success(), "{}", stderr(&output));
        }
        let history = History::start(&target, 1, seed);
        history.go_on_for(rounds).await;
        history.end().await;
        assert_entries_fit(&target).await;
    });
}

#[test]
fn searches_equal_the_naive_evaluator_through_a_crash_moves_and_a_restore() {
    compare_through_faults_and_a_restore(0, 15);
}

#[test]
fn searches_equal_the_naive_evaluator_through_many_crashes_and_moves() {
    // Each history has to end within the time limit of one test, also on a busy machine.
    for seed in 1..=10 {
        compare_through_faults_and_a_restore(seed, 20);
    }
}

#[test]
fn searches_equal_the_naive_evaluator_while_old_versions_are_collected() {
    run(async {
        let cluster = cluster_with_indexes(Pace::default(), 1, 1).await;
        for seed in 0..2 {
            let history = History::start(&cluster, 1, seed);
            history.go_on_for(30).await;
            history.end().await;
            cluster.forget_the_past().await;
        }
    });
}

#[test]
fn searches_are_right_if_their_indexes_do_not_fit_into_the_cache() {
    run(async {
        let pace = Pace {
            state_cache_bytes: 64 << 10,
            ..Pace::default()
        };
        let cluster = cluster_with_indexes(pace, 1, PARTITIONS).await;
        let history = History::start(&cluster, 1, 0);
        history.go_on_for(15).await;
        history.end().await;
        let health = ended(kotoba(&cluster, ".".as_ref(), ["health"])).await;
        let said = String::from_utf8_lossy(&health.stdout);
        assert!(said.contains("raise storage.state_cache_mib"), "{said}");
    });
}
