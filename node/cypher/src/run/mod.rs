//! Runs a plan, as a machine without I/O.
//!
//! The operators pass batches of rows to each other, column by column. They are `async` functions, and no runtime polls them:
//! [`Run::advance`] does. They read the replicas of their own member at once. All other reads of a batch are handed out as one
//! step, so the number of round trips grows with the depth of a statement and not with its rows.

mod adjacency;
mod apoc;
mod batch;
mod batches;
mod context;
mod counts;
mod cursor;
mod deferred_reads;
mod edge_pattern;
mod evaluate;
mod expand;
mod fetch;
mod fold;
mod gds;
mod group;
mod join;
mod large_values;
mod local;
mod native;
mod neighbours;
mod nested;
mod output;
mod packed_edge;
mod pipeline;
mod procedure;
mod profile;
mod read_ahead;
mod reads;
mod request;
mod row_by_row;
mod search;
mod slot_tables;
mod sort;
mod sweep;
mod update;
mod virtual_graph;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Weak};
use std::task::{self, Poll, Waker};

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::SlotRange;
use kotoba_graph::limits::check_value;
use kotoba_graph::local::LocalGraph;
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::value::Value;

pub use self::batches::{BatchOutcome, OnFailure};
use self::batches::{begin_input, commit_batch, end_input};
use self::context::{Context, lock};
pub use self::deferred_reads::DeferredReads;
use self::edge_pattern::EdgePattern;
use self::evaluate::{entries, prefetch, property};
use self::join::Boxed;
pub use self::local::LocalRead;
pub(crate) use self::native::native_function;
pub use self::neighbours::Neighbourhoods;
use self::nested::Nested;
use self::procedure::{Invocation, NativeProcedure};
use self::profile::Profile;
pub use self::request::{
    AutomationRequest, ConnectionRequest, Handle, Listing, NewJob, Reply, Request, TextRequest, TriggerRequest,
};
use self::sweep::Sweep;
use self::update::{create_edge, properties_of, set_property};
use crate::cell::Cell;
use crate::changes::{ChangeReport, Changes, Counters};
use crate::command::missing_parameter;
use crate::datum::{Datum, Map};
use crate::description::Description;
use crate::error::{ErrorKind, Result, quoted};
use crate::fragment::PartialResult;
use crate::language::Language;
use crate::mention::Mentioned;
use crate::meter::{MemoryPool, Meter};
use crate::plan::{Column, Plan};
use crate::syntax::tree::Mode;

/// A statement under way.
pub struct Run {
    context: Arc<Context>,
    plan: Arc<Plan>,
    work: Boxed<'static, Result<()>>,
}

/// All that a statement knows of the world beside the graph. The same environment gives the same result.
#[derive(Clone, Debug)]
pub struct Environment {
    /// In nanoseconds since the epoch.
    pub statement_began: i128,
    pub transaction_began: i128,
    /// Of its random numbers.
    pub seed: u64,
    /// One value or one row may take so much. Batches and the cache of reads are sized by it.
    pub memory_bytes: usize,
    /// Its values, the rows that it holds, and the changes of its transaction may take so much together.
    pub total_memory_bytes: usize,
    /// The statement reserves its memory here as it grows.
    pub pool: Option<Weak<dyn MemoryPool>>,
    /// Where the first nodes go that the transaction creates; a small one then commits in one partition.
    pub home: Slot,
    /// This lets a small transaction place a new node in the partition of its neighbour instead.
    pub neighbourhoods: Option<Arc<Neighbourhoods>>,
    /// The first and the last slot that the plan of a fragment scans.
    pub slots: (Slot, Slot),
    /// Whether all members answer [`Read::Count`].
    pub keeps_counts: bool,
    /// Whether all members answer [`Read::IncidentNodes`].
    pub keeps_summaries: bool,
    /// Whether all members answer [`Read::ScanBack`].
    pub scans_backward: bool,
    /// Whether all members can read vectors and UUIDs.
    pub knows_vectors: bool,
    /// A statement without the prefix `CYPHER` has this version.
    pub default_language: Language,
    /// The version of Neo4j that clients are told.
    pub neo4j_version: &'static str,
    /// The name of the database.
    pub database: Arc<str>,
    /// None where the client has not logged in.
    pub user: Option<User>,
}

/// A lookup has found the marker of a unique index, and one stored node that has a value.
#[derive(Clone, Debug)]
pub struct UniqueHolder {
    pub index: u32,
    /// The entries of the value begin with this.
    pub value: Vec<u8>,
    pub node: kotoba_graph::id::EntityId,
}

/// What SHOW CURRENT USER returns.
#[derive(Clone, Debug)]
pub struct User {
    pub name: String,
    pub roles: Vec<String>,
    pub home: Option<String>,
}

/// What a statement wants next.
#[derive(Debug)]
pub enum Step {
    /// A part of the result; the statement rests until it is advanced again.
    Rows(Vec<Vec<Cell>>),
    /// Give [`Run::answer`] one answer for each. Gets may be deferred, but not all of them.
    ///
    /// This is also the round in which the local graph fetches what it has missed, so there may be no reads.
    Read(Vec<Read>),
    /// Give [`Run::open_local`] the graph that can be read without waiting. The statement drops it at its next pause.
    OpenLocal,
    /// Give [`Run::gather`] the results of [`Plan::fragment`] for any of the partitions. The statement runs it for the others.
    Fragment,
    /// Give [`Run::grant`] so many sequences that were never given before.
    Sequences(u64),
    /// Give [`Run::reply`] the reply. If the request fails, so does the statement.
    Request(Request),
    /// Commit these changes with what was read, and read at a new snapshot from now on; then tell [`Run::committed`].
    Commit {
        changes: Box<Changes>,
        on_failure: OnFailure,
    },
    /// It has worked for some milliseconds: time to look at clocks and clients.
    Paused,
    Done(Counters),
}

impl Run {
    /// `changes` are those of the transaction's earlier statements.
    pub fn new(
        plan: Arc<Plan>,
        parameters: &BTreeMap<String, Value>,
        changes: Changes,
        environment: Environment,
    ) -> Result<Self> {
        Run::with_report(plan, parameters, None, changes, environment)
    }

    /// Does the same as [`Run::new`] for a trigger. The report replaces the values of its own parameters.
    pub fn with_report(
        plan: Arc<Plan>,
        parameters: &BTreeMap<String, Value>,
        report: Option<&ChangeReport>,
        changes: Changes,
        environment: Environment,
    ) -> Result<Self> {
        plan.check(parameters)?;
        // The request has paid for its parameters. Without a charge of their own, they would count for every row that holds them.
        let request = Meter::new(usize::MAX, usize::MAX, None);
        let used = plan
            .needed_parameters()
            .iter()
            .map(|name| parameter(name, &parameters[name])?.charged(&request));
        let mut context = Context::new(&plan, used.collect::<Result<_>>()?, changes, environment)?;
        if let Some(report) = report {
            for (position, name) in plan.needed_parameters().iter().enumerate() {
                if let Some(value) = report.parameter(name) {
                    context.parameters[position] = value?.charged(&context.meter)?;
                }
            }
            context.last_records = report.deleted_records();
            context.is_trigger = true;
        }
        context.profile = (plan.mode == Mode::Profile).then(|| Profile::of(&plan));
        let context = Arc::new(context);
        let work: Boxed<_> = match plan.mode {
            Mode::Explain => Box::pin(std::future::ready(Ok(()))),
            Mode::Run | Mode::Profile => Box::pin(output::produce(context.clone(), plan.clone())),
        };
        Ok(Run { context, plan, work })
    }

    /// Not to be called again after an error or `Done`.
    pub fn advance(&mut self) -> Result<Step> {
        let step = self.next_step();
        if !matches!(step, Ok(Step::Read(_) | Step::OpenLocal | Step::Sequences(_))) {
            lock(&self.context.local).close();
        }
        step
    }

    fn next_step(&mut self) -> Result<Step> {
        let context = &self.context;
        if let Poll::Ready(ended) = self.work.as_mut().poll(&mut task::Context::from_waker(Waker::noop())) {
            return ended.map(|()| Step::Done(*lock(&context.counters)));
        }
        Ok(if let Some(rows) = lock(&context.output).take() {
            Step::Rows(rows)
        } else if let Some(commit) = lock(&context.batch).wanted.take() {
            commit
        } else if context.refuel() {
            Step::Paused
        } else if std::mem::take(&mut lock(&context.local).is_wanted) {
            Step::OpenLocal
        } else if std::mem::take(&mut lock(&context.fragments).is_wanted) {
            Step::Fragment
        } else if let Some(count) = lock(&context.sequences).wanted.take() {
            Step::Sequences(count)
        } else if let Some(request) = lock(&context.requests).wanted.take() {
            Step::Request(request)
        } else {
            context.profile.iter().for_each(Profile::end_round);
            Step::Read(lock(&context.reads).hand_out())
        })
    }

    pub fn answer(&mut self, answers: Vec<Answer>) -> Result<()> {
        self.context.take_answers(answers)
    }

    /// If `lists_reads` is true, [`Run::take_local_reads`] returns what the statement has read there.
    pub fn open_local(&mut self, graph: Option<Box<dyn LocalGraph>>, lists_reads: bool) {
        let mut local = lock(&self.context.local);
        local.graph = graph;
        local.is_open = true;
        local.lists_reads = lists_reads;
    }

    /// Takes the local reads since the last call. A transaction that may write must call this after every step.
    ///
    /// The reads of records and of whole lists go into `deferred`, and the others are returned.
    pub fn take_local_reads(&mut self, deferred: &mut DeferredReads) -> Vec<LocalRead> {
        let mut local = lock(&self.context.local);
        deferred.take_from(&mut local.plain_reads, &self.context.edge_types);
        local.take_reads()
    }

    /// Returns the number of local reads since the last call.
    pub fn take_read_count(&mut self) -> usize {
        std::mem::take(&mut lock(&self.context.local).read_count)
    }

    /// Returns the bytes that the statement holds. It asks its pool again before it takes more.
    pub fn trim_memory(&mut self) -> usize {
        self.context.meter.trim()
    }

    /// Frees the cached answers to reads. The statement reads them again if it needs them.
    pub fn clear_cache(&mut self) {
        lock(&self.context.reads).clear_cache();
        self.context.meter.set_cached(0);
    }

    pub fn gather(&mut self, results: Vec<PartialResult>) {
        lock(&self.context.fragments).results = Some(results);
    }

    pub fn grant(&mut self, sequences: Range<u64>) {
        lock(&self.context.sequences).granted = sequences;
    }

    pub fn reply(&mut self, reply: Reply) {
        lock(&self.context.requests).reply = Some(reply);
    }

    /// Returns the keys whose number the statement has used since the last call. A [`Read::Count`] covers more than these.
    pub fn take_counted(&mut self) -> impl Iterator<Item = SlotRange> + use<> {
        std::mem::take(&mut *lock(&self.context.counted)).into_iter()
    }

    /// Returns what the lookups by unique values have found since the last call, if the statement lists its reads.
    pub fn take_holders(&mut self) -> Vec<UniqueHolder> {
        std::mem::take(&mut *lock(&self.context.holders))
    }

    /// Returns whether the current reads find the rows for `IN TRANSACTIONS`. All such reads need one snapshot, and no commit checks them.
    pub fn reads_input_of_batches(&self) -> bool {
        self.context.reads_input_of_batches()
    }

    pub fn committed(&mut self, outcome: BatchOutcome) {
        lock(&self.context.batch).outcome = Some(outcome);
    }

    /// Of EXPLAIN and PROFILE, once the statement is done.
    pub fn description(&self) -> Option<Description> {
        let mut work = |operator| self.context.profile.as_ref().map(|profile| profile.work(operator));
        (self.plan.mode != Mode::Run).then(|| self.plan.describe(&mut work))
    }

    /// Returns the labels and types that procedures were given, and that nothing in the graph has.
    pub fn unused_names(&self) -> Vec<(Mentioned, String)> {
        lock(&self.context.unused_names).iter().cloned().collect()
    }

    /// Those of the whole transaction, once the statement is done.
    pub fn into_changes(self) -> Changes {
        std::mem::take(&mut lock(&self.context.changes))
    }
}

impl Plan {
    /// Refuses a statement that names another database than the one in which it is about to run.
    pub fn check_database(&self, name: &str) -> Result<()> {
        match &self.database {
            Some(used) if used != name => Err(ErrorKind::Semantic.error(format!(
                "a statement runs in one database, which is {name} here: to choose another one, begin the statement with USE"
            ))),
            _ => Ok(()),
        }
    }

    /// EXPLAIN only names the parameters.
    pub fn needed_parameters(&self) -> &[String] {
        match self.mode {
            Mode::Explain => &[],
            Mode::Run | Mode::Profile => &self.parameters,
        }
    }

    /// Whether all parameters that it uses are given.
    pub fn check(&self, parameters: &BTreeMap<String, Value>) -> Result<()> {
        match self
            .needed_parameters()
            .iter()
            .find(|name| !parameters.contains_key(*name))
        {
            Some(name) => Err(missing_parameter(name)),
            None => Ok(()),
        }
    }
}

/// Calculations rely on dates and times that can exist.
fn parameter(name: &str, value: &Value) -> Result<Datum> {
    match value {
        Value::List(values) => values.iter().map(|value| parameter(name, value)).collect(),
        Value::Map(entries) => {
            let entries = entries
                .iter()
                .map(|(key, value)| Ok((key.clone(), parameter(name, value)?)));
            Ok(entries.collect::<Result<Map>>()?.into())
        }
        Value::String(_) | Value::Bytes(_) => Ok(value.clone().into()),
        _ => match check_value(value, 0) {
            Ok(()) => Ok(value.clone().into()),
            Err(fault) => Err(ErrorKind::Argument.error(format!("parameter {} {fault}", quoted(name)))),
        },
    }
}

/// One row, for the code that needs one at a time. A column that was never set is null.
#[derive(Clone, Debug, Default)]
struct Row(Vec<Datum>);

impl Row {
    fn get(&self, column: Column) -> &Datum {
        self.0.get(column).unwrap_or(&Datum::Null)
    }

    fn set(&mut self, column: Column, value: Datum) {
        if self.0.len() <= column {
            self.0.resize(column + 1, Datum::Null);
        }
        self.0[column] = value;
    }

    fn with(&self, column: Column, value: Datum) -> Row {
        let mut row = Row(Vec::with_capacity(self.0.len().max(column + 2)));
        row.0.extend_from_slice(&self.0);
        row.set(column, value);
        row
    }

    /// Returns the ids of the edges in these columns, each of which holds one edge or a list.
    fn edges(&self, columns: &[Column]) -> impl Iterator<Item = EntityId> {
        columns.iter().flat_map(|column| self.get(*column).edge_ids())
    }

    fn has_edge(&self, columns: &[Column], id: EntityId) -> bool {
        self.edges(columns).any(|own| own == id)
    }

    /// What an operator that holds it has to charge.
    fn bytes(&self) -> usize {
        size_of::<Row>() + self.0.iter().map(Datum::uncharged_bytes).sum::<usize>()
    }
}

fn bytes_of(rows: &[Row]) -> usize {
    rows.iter().map(Row::bytes).sum()
}
