//! The clients of a scenario. They run random transactions, and record what they are told.

pub mod application;
pub mod cypher;
pub mod drivers;
mod routing;
mod service;
pub mod session;
mod typed;

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_simulator::{elapsed, trace};
use rand::seq::{IndexedRandom, IteratorRandom};
use tokio::task::JoinSet;

use self::session::Session;
use crate::history::{History, Level, Outcome, Read, Write};
use crate::model::{LISTS, Step, Values};

const CYPHER_CLIENTS: usize = 4;
const TYPED_CLIENTS: usize = 2;
const APPLICATION_CLIENTS: usize = 2;
/// A client gives up a request after this time.
const TIMEOUT: Duration = Duration::from_secs(6);
/// The clients act in rounds. Their transactions then overlap, although they cost little processor time.
const ROUND: Duration = Duration::from_secs(1);
const MAX_OFFSET_IN_ROUND: Duration = Duration::from_millis(20);

/// What the clients share.
#[derive(Default)]
pub struct Clients {
    pub history: Mutex<History>,
    /// The address of a member whose links stay slow. An auto-commit statement can reach its time limit there.
    pub slow_member: Mutex<Option<SocketAddr>>,
    bolt_addresses: Mutex<Vec<SocketAddr>>,
    last_number: AtomicI64,
    busy_until: Mutex<Duration>,
    must_stop: AtomicBool,
}

impl Clients {
    /// Creates the constraints and the lists. Returns the ids of the lists.
    pub async fn create_graph(self: &Arc<Self>, cluster: &Cluster) -> Vec<u64> {
        for number in cluster.started() {
            self.add_member(cluster.bolt(number));
        }
        let mut session = Session::new(self, "strong");
        for label in ["List", "User"] {
            let constraint = format!("CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.key IS UNIQUE");
            session.run(&constraint, 0.into()).unwrap();
        }
        session.run(&tag_constraint(0), 0.into()).unwrap();
        for statement in application::SETUP.into_iter().chain(["CALL db.awaitIndexes()"]) {
            session.run(statement, 0.into()).unwrap();
        }
        self.history.lock().unwrap().unique_tags.push(elapsed()..Duration::MAX);
        typed::create_lists(cluster, 0..LISTS).await
    }

    /// Gives the first list so many relationships that they are cached in chunks. The steps skip them, because they have no number.
    pub fn create_long_list(self: &Arc<Self>) {
        let mut session = Session::new(self, "strong");
        // The far end decides the chunk, and each of these statements chooses another slot.
        for _ in 0..8 {
            let statement =
                "MATCH (l:List {key: 0}) CREATE (f:Filler) WITH l, f UNWIND range(1, 130) AS i CREATE (l)-[:TO]->(f)";
            session.run(statement, 0.into()).unwrap();
        }
    }

    /// Returns the timestamp of one of the newest commits in the stream. The consumer has passed it.
    pub fn timestamp_in_stream(&self, newest_commits: usize) -> Option<i64> {
        let history = self.history.lock().unwrap();
        let passed = history.stream.iter().rev().skip(1).take(newest_commits);
        passed.choose(&mut rand::rng()).map(|commit| commit.timestamp)
    }

    pub fn start(self: &Arc<Self>, cluster: &Cluster, list_ids: &[u64]) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        for _ in 0..CYPHER_CLIENTS {
            let clients = self.clone();
            tasks.spawn_blocking(move || cypher::run_client(&clients));
        }
        for _ in 0..APPLICATION_CLIENTS {
            let clients = self.clone();
            tasks.spawn_blocking(move || application::run_client(&clients));
        }
        for _ in 0..TYPED_CLIENTS {
            tasks.spawn(typed::run_client(self.clone(), cluster.client(), list_ids.to_vec()));
        }
        tasks
    }

    pub fn add_member(&self, bolt_address: SocketAddr) {
        let mut addresses = self.bolt_addresses.lock().unwrap();
        if !addresses.contains(&bolt_address) {
            addresses.push(bolt_address);
        }
    }

    /// Lets the clients work without rounds for a while, so that an event meets transactions in every phase.
    pub fn keep_busy(&self, duration: Duration) {
        let mut busy_until = self.busy_until.lock().unwrap();
        *busy_until = (elapsed() + duration).max(*busy_until);
    }

    pub fn stop(&self) {
        self.must_stop.store(true, Ordering::Relaxed);
    }

    pub fn must_stop(&self) -> bool {
        self.must_stop.load(Ordering::Relaxed)
    }

    pub fn time_to_next_round() -> Duration {
        ROUND - Duration::from_nanos((elapsed().as_nanos() % ROUND.as_nanos()) as u64)
    }

    fn pause(&self) -> Duration {
        let offset = rand::random_range(Duration::ZERO..MAX_OFFSET_IN_ROUND);
        if elapsed() < *self.busy_until.lock().unwrap() {
            return offset;
        }
        Self::time_to_next_round() + offset
    }

    fn any_member(&self) -> SocketAddr {
        *self.bolt_addresses.lock().unwrap().choose(&mut rand::rng()).unwrap()
    }

    fn begin_write(&self, steps: Vec<Step>) -> (i64, Write) {
        let write = Write {
            steps,
            began: elapsed(),
            ended: Duration::MAX,
            ..Write::default()
        };
        (self.last_number.fetch_add(1, Ordering::Relaxed) + 1, write)
    }

    fn end_write(&self, number: i64, mut write: Write, outcome: Outcome, remark: &str) {
        write.ended = elapsed();
        write.outcome = outcome;
        if tracing::enabled!(tracing::Level::INFO) {
            let Write { began, steps, .. } = &write;
            trace(&format!(
                "write {number} from {began:.4?}: {outcome:?} {steps:?} {remark}"
            ));
        }
        self.history.lock().unwrap().writes.insert(number, write);
    }

    fn note_read(&self, began: Duration, steps: Vec<Step>, results: Vec<Values>, level: Level) {
        self.history.lock().unwrap().reads.push(Read {
            steps,
            results,
            began,
            ended: elapsed(),
            level,
        });
    }
}

/// Each creation has a name of its own, so that a delayed request to drop an earlier one does no harm.
pub fn tag_constraint(generation: u64) -> String {
    format!("CREATE CONSTRAINT tags{generation} FOR (n:Tag) REQUIRE n.key IS UNIQUE")
}
