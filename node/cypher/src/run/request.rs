//! What procedures ask of the caller of their statement, because the statement itself does no I/O.

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use kotoba_graph::change::Selectors;
use kotoba_graph::schema::{Phase, StoredStatement};
use kotoba_graph::value::{Properties, Value};
use kotoba_projections::{Call, Page, Row};

use super::context::{Context, lock};
use super::join::until;
use crate::changes::Changes;
use crate::command::{Command, PrivilegeVerb};

/// An open file or cursor of the caller. It is closed when the statement drops its handle.
pub type Handle = Arc<dyn Any + Send + Sync>;

#[derive(Debug)]
pub enum Request {
    /// The reply is [`Reply::Opened`].
    OpenCsv {
        url: String,
        delimiter: u8,
    },
    /// The reply has the next rows, or none at the end. An empty field without quotes is null.
    ReadCsv(Handle),
    /// The reply is [`Reply::Text`].
    ReadText(Box<TextRequest>),
    /// The reply has the rows of `kotoba.settings`.
    Settings,
    /// The reply has the rows of the procedure that shows the list.
    List(Listing),
    /// The reply is [`Reply::Maps`], with the one row of `kotoba.status`.
    Status,
    /// The reply is [`Reply::Maps`], with the rows of `SHOW TRANSACTIONS`, or of `TERMINATE TRANSACTIONS` if ids are named.
    Transactions {
        terminate: Vec<String>,
    },
    /// The reply has the rows of the procedure that asks.
    Connections(Box<ConnectionRequest>),
    Command(Box<Command>),
    /// Wait until the index with this name is built. This does not succeed if there is no such index.
    AwaitIndex(String),
    /// End the statement, because its snapshot or its schema is older than the index with this name.
    RefuseSnapshot(String),
    Sleep(Duration),
    /// Find the rows for the next batches at a new snapshot.
    RenewInput,
    /// Begin to commit a batch, and read at a new snapshot. If this does not succeed, the batch is discarded.
    StartCommit(Box<Changes>),
    /// Wait for the oldest commit that was started. If this does not succeed, nothing of its batch was applied.
    FinishCommit,
    /// The reply has one row, with the position after all changes in the snapshot and with its time.
    CurrentPosition,
    /// The reply has the one row of `db.cdc.earliest`.
    EarliestPosition,
    /// The reply has the one row of `kotoba.lastChange`.
    LastCommitted,
    /// The reply is [`Reply::Opened`].
    OpenChanges {
        from: String,
        selectors: Selectors,
    },
    /// The reply has the rows of one page, which may be empty. At the end it is [`Reply::Done`].
    ReadChanges(Handle),
    /// The reply is [`Reply::Elapsed`].
    Elapsed,
    /// The reply is [`Reply::Maps`], with the metadata of this transaction.
    Metadata,
    /// Replace the metadata of this transaction.
    SetMetadata(Properties),
    /// Tell the audit log that an export begins. The text names the procedure and what it exports.
    NoteExport(String),
    /// Drop the cached plans of this member.
    ClearPlans,
    /// The reply has the rows of `kotoba.statementStatistics`. With `resets`, the members then forget them.
    StatementStatistics {
        resets: bool,
        by_database: bool,
    },
    /// Start a job on the member that holds the projections. The reply is [`Reply::Job`].
    StartJob(Box<Call>),
    /// Give rows to a job if it has asked for them, and wait for its next page. The reply is [`Reply::Job`].
    ContinueJob {
        job: Handle,
        rows: Option<Vec<Row>>,
    },
    /// The reply is [`Reply::Maps`].
    Automation {
        request: Box<AutomationRequest>,
        is_in_batch: bool,
    },
}

/// A request about the connections of clients.
#[derive(Debug)]
pub enum ConnectionRequest {
    List,
    /// Close the connections with these ids.
    Kill(Vec<String>),
    /// Without a name, the database is the user's home database.
    RoutingTable {
        context: Properties,
        database: Option<String>,
    },
}

/// A request that changes or lists the jobs or the triggers of a database.
#[derive(Debug)]
pub enum AutomationRequest {
    CreateJob(NewJob),
    CancelJob(String),
    /// The rows of `apoc.periodic.list`.
    ListJobs,
    /// The rows of `SHOW JOBS`.
    ShowJobs,
    /// The rows of `SHOW TRIGGERS`.
    ShowTriggers,
    /// Without a name, the database is that of the statement.
    Triggers {
        database: Option<String>,
        request: TriggerRequest,
    },
}

#[derive(Debug)]
pub struct NewJob {
    pub name: String,
    pub statement: StoredStatement,
    pub rate_s: Option<u32>,
    pub ends_on_error: bool,
}

#[derive(Debug)]
pub enum TriggerRequest {
    Install {
        name: String,
        statement: StoredStatement,
        phase: Option<Phase>,
    },
    Drop(String),
    DropAll,
    Stop(String),
    Start(String),
    List,
}

#[derive(Debug)]
pub enum Listing {
    Users,
    /// A row has only the name, the status and whether the database is the user's home.
    Databases,
    Roles {
        with_users: bool,
        is_populated: bool,
    },
    /// Without names, this lists all roles or the current user. With a verb, each row is another command.
    Privileges {
        of_users: bool,
        names: Vec<String>,
        verb: Option<PrivilegeVerb>,
    },
}

#[derive(Debug)]
pub struct TextRequest {
    pub url: String,
    pub headers: Vec<(String, String)>,
    pub payload: Option<String>,
    pub max_bytes: usize,
}

#[derive(Debug)]
pub enum Reply {
    Done,
    Succeeded(bool),
    Opened {
        handle: Handle,
        name: String,
    },
    Rows(Vec<Vec<Value>>),
    /// Rows whose values are named by the outputs of the procedure.
    Maps(Vec<Properties>),
    Text(String),
    /// The time since the statement began.
    Elapsed(Duration),
    /// There is no page while the job works, and no job after its last page. Dropping the job cancels it.
    Job {
        job: Option<Handle>,
        page: Option<Page>,
    },
}

impl Reply {
    pub(crate) fn into_rows(self) -> Vec<Vec<Value>> {
        match self {
            Reply::Rows(rows) => rows,
            _ => unreachable!("the reply fits its request"),
        }
    }

    pub(crate) fn into_maps(self) -> Vec<Properties> {
        match self {
            Reply::Maps(maps) => maps,
            _ => unreachable!("the reply fits its request"),
        }
    }
}

/// Passes one request at a time to the caller.
#[derive(Default)]
pub struct RequestExchange {
    pub wanted: Option<Request>,
    pub reply: Option<Reply>,
    is_asking: bool,
}

/// Lets the next row ask, also if this row is dropped because of another row's error.
struct Turn<'a>(&'a Context);

impl Context {
    /// Returns whether a request is open. A further one would have to wait for it.
    pub fn is_asking(&self) -> bool {
        lock(&self.requests).is_asking
    }

    /// Returns the time since the statement began.
    pub async fn elapsed(&self) -> Duration {
        match self.ask(Request::Elapsed).await {
            Reply::Elapsed(time) => time,
            _ => unreachable!("the reply fits its request"),
        }
    }

    pub async fn ask(&self, request: Request) -> Reply {
        let exchange = || lock(&self.requests);
        until(|| (!exchange().is_asking).then_some(())).await;
        let _turn = Turn(self);
        *exchange() = RequestExchange {
            wanted: Some(request),
            reply: None,
            is_asking: true,
        };
        until(|| exchange().reply.take()).await
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        *lock(&self.0.requests) = RequestExchange::default();
    }
}
