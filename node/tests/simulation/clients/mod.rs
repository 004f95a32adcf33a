//! The clients of a scenario. They run random transactions, and record what they are told.

pub mod cypher;
mod typed;

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kotoba_harness::cluster::Cluster;
use kotoba_simulator::{elapsed, trace};
use rand::seq::IndexedRandom;
use tokio::task::JoinSet;

use self::cypher::Session;
use crate::history::{History, Outcome, Read, Write};
use crate::model::{Step, Values};

const CYPHER_CLIENTS: usize = 4;
const TYPED_CLIENTS: usize = 2;
/// A client gives up a request after this time.
const TIMEOUT: Duration = Duration::from_secs(6);
/// The clients act in rounds. Their transactions then overlap, although they cost little processor time.
const ROUND: Duration = Duration::from_secs(1);
const MAX_OFFSET_IN_ROUND: Duration = Duration::from_millis(20);

/// What the clients share.
#[derive(Default)]
pub struct Clients {
    pub history: Mutex<History>,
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
        typed::create_lists(cluster).await
    }

    pub fn start(self: &Arc<Self>, cluster: &Cluster, list_ids: &[u64]) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        for _ in 0..CYPHER_CLIENTS {
            let clients = self.clone();
            tasks.spawn_blocking(move || cypher::run_client(&clients));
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
            results: Vec::new(),
            began: elapsed(),
            ended: Duration::MAX,
            outcome: Outcome::Unknown,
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

    fn note_read(&self, began: Duration, steps: Vec<Step>, results: Vec<Values>, is_strong: bool) {
        self.history.lock().unwrap().reads.push(Read {
            steps,
            results,
            began,
            ended: elapsed(),
            is_strong,
        });
    }
}
