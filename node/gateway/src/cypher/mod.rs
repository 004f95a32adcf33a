//! Cypher for every protocol: a [`Session`] takes statements, alone or in a transaction, and gives their rows as they are asked for.
//!
//! Transactions are optimistic. They read one snapshot, keep their writes here, and are checked when they commit.
//! After a conflict they queue for advisory locks, and run again.

mod activity;
mod audit;
mod automation;
mod command;
mod contention;
mod deferred;
mod execution;
mod import;
mod index_options;
mod listing;
mod memory;
mod notifications;
mod projections;
mod read_set;
mod schema_change;
mod session;
mod statements;
mod statistics;
mod supervision;
mod usage;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub use crate::failure::{Failure, code};
pub(crate) use activity::Activities;
pub use audit::{AuditRecord, AuditedAction};
pub(crate) use automation::{AutomationState, Observed};
pub use automation::{LastRun, ReportedRun, unexpiring_finding};
pub(crate) use contention::Contention;
use futures::future::BoxFuture;
use kotoba_cypher::{Administration, Cell, ConnectionRequest, Counters, Description, Language, Listing, User};
use kotoba_graph::value::Value;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{Actions, Catalogue};
pub(crate) use notifications::KnownNames;
pub use notifications::Notification;
pub(crate) use projections::Hosting;
pub use session::Session;
pub(crate) use statements::Statements;

use crate::admission::{Client, Grant};
use crate::{Gateway, Level, Reading};

/// A text with its parameters.
pub struct Statement {
    pub text: String,
    pub parameters: BTreeMap<String, Value>,
    /// Of the request that it came in.
    pub bytes: usize,
}

/// The rights of the client that runs a statement. They may change while the statement or its transaction is open.
pub trait Rights: Send + Sync {
    /// Returns none if the client has not logged in.
    fn user(&self) -> Option<User>;

    /// Returns the name of the user who has logged in, if that user impersonates the other.
    fn impersonated_by(&self) -> Option<&str>;

    fn is_admin(&self) -> bool;

    /// Returns the client of a connection with the share of this user.
    fn client(&self, connection: u64) -> Client;

    /// Refuses a client that may access no database.
    fn require_some_database(&self) -> Result<(), Failure>;

    /// Returns whether the audit log has the actions of this kind.
    fn audits(&self, action: AuditedAction) -> bool;

    fn audit(&self, record: AuditRecord<'_>);

    /// Returns the address that the client has connected from.
    fn address(&self) -> std::net::IpAddr;

    /// Returns what the client may do in a database at this moment.
    fn actions_in(&self, database: &str) -> Actions;

    /// Refuses a client that may not do all of this in a database at this moment.
    fn require(&self, database: &str, needed: Actions) -> Result<(), Failure>;

    /// Is asked once, before a statement begins whose plan writes.
    fn may_write(&self) -> Result<(), Failure>;

    /// Refuses the request if the member has admitted it by rights that were already outdated. A session asks before a
    /// statement that writes or reads the present.
    fn confirm_admission(&self) -> BoxFuture<'_, Result<(), Failure>>;

    /// Checks the client's login and privileges again. A session asks before it gives rows and before it commits.
    fn confirm<'a>(&'a self, database: &'a str, needed: Actions, writes: bool) -> BoxFuture<'a, Result<(), Failure>>;

    /// Checks again that the client is an admin.
    fn confirm_admin(&self) -> BoxFuture<'_, Result<(), Failure>>;

    /// Returns the rows of `kotoba.settings` that the client may see.
    fn settings(&self) -> Vec<Vec<Value>>;

    /// Returns the rows of a list of users, roles, privileges or databases that the client may see.
    ///
    /// They are those of the draft, if the transaction has one.
    fn list<'a>(
        &'a self,
        listing: Listing,
        draft: Option<&'a Catalogue>,
    ) -> BoxFuture<'a, Result<Vec<Vec<Value>>, Failure>>;

    /// Returns the rows of a procedure about connections. It reaches only those that the client may see.
    fn connections(&self, request: ConnectionRequest) -> BoxFuture<'_, Result<Vec<Vec<Value>>, Failure>>;

    /// Returns the gateway that opens the databases which a procedure names.
    fn default_gateway(&self) -> Result<Arc<Gateway>, Failure>;

    /// Checks commands and the client's rights for them, and makes their changes only in a draft of the catalogue.
    ///
    /// Without a draft, it begins one with the newest catalogue. After a failure, the draft may be half changed.
    fn check_administration<'a>(
        &'a self,
        requests: &'a [AdministrationRequest],
        draft: &'a mut Option<Catalogue>,
    ) -> BoxFuture<'a, Result<CheckedAdministration, Failure>>;
}

/// A command about users, roles or databases, with the values that it needs.
pub struct AdministrationRequest {
    pub command: Administration,
    pub parameters: BTreeMap<String, Value>,
    pub options: BTreeMap<String, Value>,
}

/// Commands about users, roles or databases that have passed their check.
pub struct CheckedAdministration {
    /// Whether the commands have changed the draft.
    pub has_changed: bool,
    /// Lets the commands take effect if it is awaited, and returns whether they have changed anything. No failure of it is
    /// one that drivers retry.
    pub effect: BoxFuture<'static, Result<bool, Failure>>,
}

/// What a client asks of a transaction.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub is_read_only: bool,
    /// A transaction that may write reads the present, whatever the level.
    pub reading: Reading,
    /// Of the whole transaction. A statement has the time of a request at most.
    pub timeout: Option<Duration>,
    /// A transaction that spans several requests may run `CALL { … } IN TRANSACTIONS`. Neo4j calls it implicit.
    pub allows_batches: bool,
    pub wants_notifications: bool,
    /// The client is a program that cannot read the version numbers that follow Neo4j 5.
    pub needs_neo4j_5: bool,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            is_read_only: false,
            needs_neo4j_5: false,
            reading: Reading {
                level: Level::Strong,
                bookmark: Timestamp(0),
                as_of: None,
                max_staleness: None,
            },
            timeout: None,
            allows_batches: false,
            wants_notifications: false,
        }
    }
}

/// Some rows of a result.
#[derive(Debug)]
pub struct Page {
    pub rows: Vec<Vec<Cell>>,
    /// With the last of them.
    pub summary: Option<Summary>,
    /// The rows count against the member's memory until the page is dropped.
    _grant: Option<Grant>,
}

#[derive(Clone, Debug)]
pub struct Summary {
    pub language: Language,
    pub counters: Counters,
    /// Of EXPLAIN and PROFILE.
    pub description: Option<Description>,
    /// Under EXPLAIN, this and `writes` tell what the statement would do.
    pub changes_schema: bool,
    pub has_rows: bool,
    pub returns: bool,
    pub writes: bool,
    /// Of a statement that was its own transaction.
    pub bookmark: Option<Timestamp>,
    pub notifications: Vec<Notification>,
}
