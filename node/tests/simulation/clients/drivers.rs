//! Applications that write through transaction functions of Neo4j's drivers, and the check that they are served.
//!
//! Three of them follow routing tables. The fourth reaches the cluster through a Kubernetes Service.

use std::sync::{Arc, Mutex};
use std::thread::sleep;
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{self, BEGIN, Bolt, COMMIT, PULL, RESET, RUN, map};
use kotoba_harness::cluster::Cluster;
use kotoba_simulator::{elapsed, trace};
use tokio::task::JoinSet;

use super::cypher::{STORE_NUMBER, results_of, statement_of};
use super::routing::RoutingPool;
use super::service::{Service, ServicePool};
use super::session::{outcome_of, remark, values_of};
use super::{Clients, typed};
use crate::history::Outcome;
use crate::model::{ALL_LISTS, DRIVERS, LISTS, Step};

const MAX_WAIT_WITH_ROUTING: Duration = Duration::from_secs(10);
const MAX_WAIT_BEHIND_SERVICE: Duration = Duration::from_secs(20);
/// This is the default of the drivers. A paused member still accepts connections, and then lets them wait.
pub const CONNECTION_TIMEOUT: Duration = Duration::from_secs(30);
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const LONGEST_BACKOFF: Duration = Duration::from_secs(4);
/// An application computes for up to this time before it commits.
const LONGEST_COMPUTATION: Duration = Duration::from_millis(40);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// The connections of a driver.
pub trait Pool: Send {
    /// Returns a connection for a write.
    fn acquire(&mut self) -> Result<&mut Bolt, Failure>;

    /// Handles a failure of the connection that was acquired last.
    fn note_failure(&mut self, failure: &Failure);
}

pub struct Drivers {
    shared: Arc<Mutex<Shared>>,
    tasks: JoinSet<()>,
    /// The kubelets end with this set.
    _kubelets: JoinSet<()>,
}

#[derive(Default)]
struct Shared {
    must_stop: bool,
    busy_until: Duration,
    report: Report,
}

/// What the applications have noticed.
#[derive(Default)]
pub struct Report {
    /// The waits for an acknowledged write that were longer than promised.
    pub long_waits: Vec<String>,
    /// The errors that a driver does not repeat, including unknown outcomes.
    pub errors: Vec<String>,
    pub repeated_transactions: u64,
}

impl Drivers {
    pub async fn create_lists(cluster: &Cluster) {
        typed::create_lists(cluster, LISTS..ALL_LISTS).await;
    }

    pub fn start(cluster: &Cluster, clients: &Arc<Clients>) -> Self {
        let shared = Arc::<Mutex<Shared>>::default();
        let mut kubelets = JoinSet::new();
        let service = Service::start(cluster, &mut kubelets);
        let mut tasks = JoinSet::new();
        for position in 0..DRIVERS {
            let (name, pool, max_wait): (_, Box<dyn Pool>, _) = if position == 0 {
                let name = "the client behind the Service".to_owned();
                (name, Box::new(ServicePool::new(&service)), MAX_WAIT_BEHIND_SERVICE)
            } else {
                let name = format!("the driver that dialled member {position}");
                let pool = RoutingPool::new(cluster.bolt(position as u64));
                (name, Box::new(pool), MAX_WAIT_WITH_ROUTING)
            };
            let application = Application {
                name,
                pool,
                max_wait,
                first_list: LISTS + 2 * position,
                clients: clients.clone(),
                shared: shared.clone(),
            };
            tasks.spawn_blocking(|| application.run());
        }
        Drivers {
            shared,
            tasks,
            _kubelets: kubelets,
        }
    }

    /// Lets the applications write without pauses for a while.
    pub fn keep_busy(&self, duration: Duration) {
        self.shared.lock().unwrap().busy_until = elapsed() + duration;
    }

    pub async fn stop(self) -> Report {
        self.shared.lock().unwrap().must_stop = true;
        self.tasks.join_all().await;
        std::mem::take(&mut self.shared.lock().unwrap().report)
    }
}

struct Application {
    name: String,
    pool: Box<dyn Pool>,
    max_wait: Duration,
    first_list: usize,
    clients: Arc<Clients>,
    shared: Arc<Mutex<Shared>>,
}

impl Application {
    fn run(mut self) {
        while !self.shared.lock().unwrap().must_stop {
            if self.shared.lock().unwrap().busy_until < elapsed() {
                sleep(rand::random_range(Duration::ZERO..LONGEST_PAUSE));
            }
            self.write_until_acknowledged();
        }
    }

    fn write_until_acknowledged(&mut self) {
        let began = elapsed();
        let mut backoff = FIRST_BACKOFF;
        let mut failures = String::new();
        while let Err((outcome, failure)) = self.write() {
            let Failure { code, message, .. } = &failure;
            trace(&format!("{} gets {code}: {message}", self.name));
            failures += &format!("\n    {:.1?}: {code}: {message}", elapsed());
            let mut shared = self.shared.lock().unwrap();
            if outcome == Outcome::Unknown || !is_repeated(&failure) {
                let error = format!("{} got {code} at {:.1?} ({outcome:?}): {message}", self.name, elapsed());
                shared.report.errors.push(error);
            } else {
                shared.report.repeated_transactions += 1;
            }
            if shared.must_stop {
                break;
            }
            drop(shared);
            sleep(backoff);
            backoff = LONGEST_BACKOFF.min(2 * backoff);
        }
        let waited = elapsed() - began;
        if waited > self.max_wait {
            let wait = format!(
                "{} wrote nothing for {waited:.1?} from {began:.1?}{failures}",
                self.name
            );
            self.shared.lock().unwrap().report.long_waits.push(wait);
        }
    }

    fn write(&mut self) -> Result<(), (Outcome, Failure)> {
        let bolt = self.pool.acquire().map_err(|failure| (Outcome::Refused, failure))?;
        let steps = [0, 1].map(|offset| Step::Append {
            list: self.first_list + offset,
        });
        let (number, mut write) = self.clients.begin_write(steps.into());
        let mut outcome = Outcome::Refused;
        let answer = begin_and_run(bolt, &statement_of(&steps, STORE_NUMBER), number).and_then(|rows| {
            write.results = results_of(rows);
            sleep(rand::random_range(Duration::ZERO..LONGEST_COMPUTATION));
            let answer = bolt.try_ask(COMMIT, &[]).map(drop);
            outcome = outcome_of(&answer);
            answer
        });
        self.clients.end_write(number, write, outcome, remark(&answer));
        answer.map_err(|failure| {
            self.pool.note_failure(&failure);
            (outcome, failure)
        })
    }
}

fn begin_and_run(bolt: &mut Bolt, statement: &str, number: i64) -> Result<Vec<Vec<Value>>, Failure> {
    bolt.try_ask(BEGIN, &[map([])])?;
    bolt.try_ask(RUN, &[statement.into(), map([("n", number.into())]), map([])])?;
    let (rows, _) = bolt.try_ask(PULL, &[map([("n", (-1).into())])])?;
    Ok(values_of(rows))
}

fn is_repeated(failure: &Failure) -> bool {
    let is_transient = failure.code.starts_with("Neo.TransientError.");
    is_transient || has_lost_connection(failure)
}

pub fn has_lost_connection(failure: &Failure) -> bool {
    [bolt::CLOSED, bolt::TIMED_OUT].contains(&failure.code.as_str())
}

/// Returns whether the connection can be used again after the failure.
pub fn reset(bolt: &mut Bolt, failure: &Failure) -> bool {
    !has_lost_connection(failure) && bolt.try_ask(RESET, &[]).is_ok()
}

/// Returns the failure that a driver reports if it finds no server. A transaction function is repeated after it.
pub fn no_server(message: String) -> Failure {
    Failure {
        code: bolt::CLOSED.to_owned(),
        message,
        is_before_rows: true,
    }
}
