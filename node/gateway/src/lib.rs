//! What clients ask, whatever protocol they speak: operations and queries become transactions here.
//!
//! This crate takes and gives the graph's types. It knows no gRPC, no port and nothing of the process.

pub mod admission;
mod changes;
pub mod cypher;
mod databases;
mod exactly_once;
mod failure;
mod history;
mod key_queue;
mod long_writes;
mod neo4j_version;
mod operations;
mod queries;
mod refusal;
mod restore;
mod schema;
mod separation;
mod snapshot;
mod spread;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use admission::Admission;
pub use changes::{Applied, BatchPage, BatchRequest, TIMESTAMP_GAP};
pub use databases::{DatabaseCopy, DatabaseDraft, DatabaseRestore, Existing, NewDatabase};
use futures::future::BoxFuture;
pub use history::Subject;
use key_queue::KeyQueue;
use kotoba_cluster::catalogue::client::MetaClient;
use kotoba_cluster::catalogue::local::LocalCatalogue;
use kotoba_cluster::catalogue::sequences::Sequences;
use kotoba_cypher::Neighbourhoods;
use kotoba_graph::value::Properties;
use kotoba_import::Sources;
use kotoba_state::meta::DEFAULT_DATABASE;
use kotoba_transaction::{ClosedSnapshots, Coordinator, Outcomes, RemoteCaches};
pub use neo4j_version::{Neo4jVersion, needs_neo4j_5};
pub use operations::{Numbered, OperationError, OperationRequest};
pub use queries::{PARTS_IN_FLIGHT, Part, QueryError, QueryLimits, QueryRequest, RowBatch};
pub use refusal::kind_of_refusal;
pub use restore::describe_restore;
use schema::Schemas;
use snapshot::{ForeignTimestamps, Snapshots};
pub use snapshot::{Level, Reading};

/// Runs the operations and queries of this member's clients in one database.
///
/// A member has the gateway of the default database. That one also does what concerns the whole cluster, and opens the others.
pub struct Gateway {
    // These belong to the database.
    name: Arc<str>,
    coordinator: Arc<Coordinator>,
    schemas: Schemas,
    key_queue: KeyQueue,
    statements: cypher::Statements,
    names: cypher::KnownNames,
    neighbourhoods: Mutex<Arc<Neighbourhoods>>,
    usage: databases::DatabaseUsage,
    automation: cypher::AutomationState,
    /// The clocks of the members come from here. Only the default database has this.
    observed: Option<cypher::Observed>,
    /// The other databases that were used on this member, by their numbers. Only the default database has any.
    others: Mutex<BTreeMap<u32, Arc<Gateway>>>,

    // All gateways of a member share these.
    closed: Arc<ClosedSnapshots>,
    sequences: Arc<Sequences>,
    /// A member applies one batch of another cluster's changes at a time.
    replay_turn: Arc<tokio::sync::Mutex<()>>,
    /// All databases record their rules in one key, so their transactions would conflict.
    rules_turn: Arc<tokio::sync::Mutex<()>>,
    /// The longest a request may take, all attempts included.
    request_timeout: Duration,
    query_limits: QueryLimits,
    admission: Arc<Admission>,
    contention: Arc<cypher::Contention>,
    activities: Arc<cypher::Activities>,
    projections: Arc<cypher::Hosting>,
    /// What `LOAD CSV` may read.
    sources: Sources,
    status: Arc<dyn Fn() -> BoxFuture<'static, Properties> + Send + Sync>,
}

impl Gateway {
    pub fn new(
        coordinator: Coordinator,
        closed: Arc<ClosedSnapshots>,
        meta: MetaClient,
        catalogue: LocalCatalogue,
        request_timeout: Duration,
        query_limits: QueryLimits,
        admission: Arc<Admission>,
    ) -> Self {
        Gateway {
            name: DEFAULT_DATABASE.into(),
            usage: databases::DatabaseUsage::default(),
            automation: cypher::AutomationState::default(),
            observed: None,
            others: Mutex::default(),
            rules_turn: Arc::default(),
            sequences: Arc::new(Sequences::new(meta.clone())),
            schemas: Schemas::new(catalogue, meta, &coordinator),
            coordinator: Arc::new(coordinator),
            closed,
            key_queue: KeyQueue::default(),
            replay_turn: Arc::default(),
            request_timeout,
            query_limits,
            admission,
            contention: Arc::default(),
            activities: Arc::default(),
            projections: Arc::default(),
            statements: cypher::Statements::default(),
            names: cypher::KnownNames::default(),
            neighbourhoods: Mutex::default(),
            sources: Sources::default(),
            status: Arc::new(|| Box::pin(async { Properties::new() })),
        }
    }

    /// Says where `kotoba.status()` gets its outputs.
    pub fn with_status(self, status: impl Fn() -> BoxFuture<'static, Properties> + Send + Sync + 'static) -> Self {
        let status = Arc::new(status);
        Gateway { status, ..self }
    }

    /// Says where jobs and expiry get the clocks of the members.
    pub fn with_observations(self, observed: cypher::Observed) -> Self {
        let observed = Some(observed);
        Gateway { observed, ..self }
    }

    pub fn with_sources(self, sources: Sources) -> Self {
        Gateway { sources, ..self }
    }

    /// How the transactions of this member's clients ended.
    pub fn outcomes(&self) -> &Outcomes {
        self.coordinator.outcomes()
    }

    pub fn remote_caches(&self) -> &RemoteCaches {
        self.coordinator.remote_caches()
    }

    /// Whether transactions of several partitions share commits at the moment, so that others do best to come here, too.
    pub fn shares_commits(&self) -> bool {
        self.coordinator.shares_commits()
    }

    fn snapshots(&self) -> Snapshots<'_> {
        Snapshots {
            coordinator: &self.coordinator,
            closed: &self.closed,
            foreign: ForeignTimestamps::of(&self.schemas.catalogue()),
        }
    }
}
