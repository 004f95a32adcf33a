//! What the clients of this member asked, how long it took and how it ended; counted as it happens.

use std::time::Instant;

use kotoba_raft::Seconds;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use tonic::Status;

/// The calls of the client port that end by themselves.
pub const METHODS: [&str; 8] = [
    "ExecuteOperation",
    "ExecuteQuery",
    "GetHistory",
    "GetStatus",
    "CheckHealth",
    "JoinCluster",
    "LeaveCluster",
    "GetClusterConfig",
];

/// The methods that run Cypher.
const CYPHER_METHODS: [&str; 4] = [BOLT, "ExecuteQuery", "QueryApi", "TransactionalApi"];
/// A statement takes several requests of this method, so the connection counts the statements itself.
const BOLT: &str = "Bolt";

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct MethodLabel {
    method: &'static str,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, EncodeLabelSet)]
struct FailureLabel {
    method: &'static str,
    code: String,
}

/// Counts of one member; clones share them.
#[derive(Clone, Debug)]
pub struct Requests {
    seconds: Family<MethodLabel, Histogram, fn() -> Histogram>,
    failed: Family<FailureLabel, Counter>,
    pub operations_processed: Counter,
    pub operations_failed: Counter,
    pub query_rows: Counter,
    pub event_subscribers: Gauge,
    /// The number of statements, for the history. A request over HTTP or gRPC counts as one.
    pub statements: Counter,
    /// The total duration of the requests of Cypher clients, for the history.
    pub(super) statement_microseconds: Counter,
}

impl Default for Requests {
    fn default() -> Self {
        let seconds = Family::<MethodLabel, Histogram, fn() -> Histogram>::new_with_constructor(new_histogram);
        // Known from the start: a rate needs a zero to begin with.
        for method in METHODS {
            drop(seconds.get_or_create(&MethodLabel { method }));
        }
        Requests {
            seconds,
            failed: Family::default(),
            operations_processed: Counter::default(),
            operations_failed: Counter::default(),
            query_rows: Counter::default(),
            event_subscribers: Gauge::default(),
            statements: Counter::default(),
            statement_microseconds: Counter::default(),
        }
    }
}

fn new_histogram() -> Histogram {
    Seconds::default().histogram()
}

impl Requests {
    /// Measures from now until it is dropped.
    pub fn begin(&self, method: &'static str) -> Timer {
        Timer {
            requests: self.clone(),
            method,
            begun: Instant::now(),
        }
    }

    pub fn failed(&self, method: &'static str, status: &Status) {
        self.failed_with(method, format!("{:?}", status.code()));
    }

    pub fn failed_with(&self, method: &'static str, code: String) {
        self.failed.get_or_create(&FailureLabel { method, code }).inc();
    }

    pub(super) fn register(&self, registry: &mut Registry) {
        registry.register(
            "request_seconds",
            "Duration of client requests; a streamed response is measured until it ends",
            self.seconds.clone(),
        );
        registry.register(
            "requests_failed",
            "Number of failed client requests, by gRPC code, or by Neo4j code for Bolt and the Query API",
            self.failed.clone(),
        );
        registry.register(
            "operations_processed",
            "Number of write operations of the typed gRPC API that were applied",
            self.operations_processed.clone(),
        );
        registry.register(
            "operations_failed",
            "Number of write operations of the typed gRPC API that were refused or have an unknown outcome",
            self.operations_failed.clone(),
        );
        registry.register(
            "query_rows",
            "Number of result rows sent to clients",
            self.query_rows.clone(),
        );
        registry.register(
            "event_subscribers",
            "Number of clients that are subscribed to cluster events on this member",
            self.event_subscribers.clone(),
        );
    }
}

/// A call under way.
pub struct Timer {
    requests: Requests,
    method: &'static str,
    begun: Instant,
}

impl Drop for Timer {
    fn drop(&mut self) {
        let label = MethodLabel { method: self.method };
        let took = self.begun.elapsed();
        self.requests.seconds.get_or_create(&label).observe(took.as_secs_f64());
        if CYPHER_METHODS.contains(&self.method) {
            let microseconds = took.as_micros().try_into().unwrap_or(u64::MAX);
            self.requests.statement_microseconds.inc_by(microseconds);
            if self.method != BOLT {
                self.requests.statements.inc();
            }
        }
    }
}
