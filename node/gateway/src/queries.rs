//! Queries: one snapshot over all partitions, rows as soon as they are known, a bounded number on the way.
//!
//! What a query may take is bounded in time, rows and bytes. It stops when no client listens any more, and goes on behind
//! an earlier answer's last row, at that answer's snapshot, where it is given its cursor.

mod class;
mod indexed;
mod optimistic;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;
use std::vec;

use kotoba_graph::key;
use kotoba_graph::placement::Placement;
use kotoba_graph::query::{
    Candidate, Cursor, Error as GraphError, OrderBy, Plan, Position, Query, Row, Terms, row_bytes,
};
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::schema::Schema;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::LEVEL_OF_CHECKED_CURSORS;
use kotoba_transaction::{LocalViews, ReadError, StepAnswers};
use tokio::sync::mpsc;
use tokio::time::timeout;

use self::class::{Class, SHORT_BYTES, Work};
use self::optimistic::RowBuffer;
use crate::Gateway;
use crate::admission::{Admission, Busy, Client, Grant};
use crate::snapshot::{Reading, Snapshot, Snapshots};

/// Parts of an answer that wait for a slow client; then the query waits. With rows of at most a megabyte each part stays
/// below two, so that all of them take at most 16 MB.
pub const PARTS_IN_FLIGHT: usize = 8;
/// Rows of one part of an answer.
const ROWS_PER_BATCH: usize = 256;
/// Bytes after which a part takes no further row.
const BYTES_PER_BATCH: usize = 1 << 20;
/// A step reads this part of what a query may take: its rows are copies, and some are still on their way to the client.
const STEPS_IN_MEMORY: usize = 8;

/// What one query may take; its time is that of any request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueryLimits {
    /// Most rows of one answer.
    pub max_rows: u64,
    /// Half of it is for rows that are held to be ordered, half for what was read or is on its way to the client.
    pub memory_bytes: usize,
    /// If this is false, a Cypher statement may grow beyond `memory_bytes` while the member has room.
    pub is_memory_fixed: bool,
    /// A Cypher statement that takes at least this long is logged.
    pub slow: Option<Duration>,
    /// The rules that the optimizer applies to Cypher statements.
    pub rules: kotoba_cypher::Rules,
    /// Whether Cypher statements cache what they read of partitions that have no copy on their member.
    pub remote_cache: bool,
    /// A statement without the prefix `CYPHER` has this version.
    pub default_language: kotoba_cypher::Language,
    pub neo4j_version: crate::Neo4jVersion,
    /// A new database has this placement unless its creation names one.
    pub default_placement: Placement,
}

impl Default for QueryLimits {
    fn default() -> Self {
        QueryLimits {
            max_rows: 10_000_000,
            memory_bytes: 64 << 20,
            is_memory_fixed: false,
            rules: kotoba_cypher::Rules::default(),
            remote_cache: true,
            default_language: kotoba_cypher::Language::default(),
            neo4j_version: crate::Neo4jVersion::default(),
            default_placement: Placement::default(),
            slow: Some(Duration::from_secs(1)),
        }
    }
}

/// A query as it was asked.
#[derive(Clone, Debug, PartialEq)]
pub struct QueryRequest {
    pub query: Query,
    pub order: Vec<OrderBy>,
    /// Of an earlier answer; empty for the first.
    pub cursor: Vec<u8>,
    pub reading: Reading,
    pub count_only: bool,
    /// The client wants vectors and UUIDs as tagged maps. This only affects [`Part::encode`].
    pub wants_tags: bool,
}

/// Why a query ended without its last row.
#[derive(Debug, thiserror::Error)]
pub enum QueryError {
    #[error(transparent)]
    Refused(#[from] GraphError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(
        "the query took longer than the request timeout: make it more selective, give it a limit, or create an index"
    )]
    Timeout,
    #[error("timestamp {0} was never issued by this cluster: use a bookmark from this cluster")]
    Bookmark(u64),
    #[error("the versions of timestamp {0} are no longer kept: use a later timestamp")]
    TooFarBack(u64),
    #[error(
        "timestamp {0} is from before this cluster was restored, so the graph of that moment is not kept here: use a \
         bookmark of this cluster, or restore another cluster to that timestamp"
    )]
    BeforeRestore(u64),
    #[error("the cursor was never issued by this cluster: run the query again without a cursor")]
    ForeignCursor,
    #[error("the versions that the cursor reads are no longer kept: run the query again without the cursor")]
    CursorTooOld,
    #[error("the answer has more than {0} rows: give the query a limit and follow its cursor, or only count")]
    TooManyRows(u64),
    #[error(transparent)]
    Busy(#[from] Busy),
    /// Ends the attempt at a short query; no client sees it.
    #[error("the query is a long one")]
    Long,
    /// The client is gone.
    #[error("the client does not listen any more")]
    Gone,
}

/// A part of an answer.
#[derive(Debug)]
pub struct RowBatch {
    pub rows: Vec<Row>,
    pub snapshot: Snapshot,
    /// In the last part: how many rows there were in all.
    pub total: Option<u64>,
    /// In the last part: where to go on if the limit cut the answer; else empty.
    pub cursor: Vec<u8>,
    /// Counts all rows of its step; a [`Part`] keeps it.
    pub buffer: Option<Arc<Grant>>,
}

/// A batch in a protocol's own form. It is encoded where the query runs, so a long one takes no time of the runtime for that.
pub trait Part: Sized + Send + 'static {
    fn encode(batch: RowBatch, wants_tags: bool) -> Result<Self, QueryError>;
}

/// Where the parts of an answer go.
pub type Parts<P> = mpsc::Sender<Result<P, QueryError>>;

impl Gateway {
    /// Runs a query and sends its rows; waits while the receiver is full, and stops when it is gone.
    pub async fn query(self: Arc<Self>, client: Client, ask: QueryRequest, parts: Parts<impl Part>) {
        let of_database = self.options().limits.transaction_timeout_ms;
        answer(
            self.request_timeout
                .min(of_database.map_or(Duration::MAX, Duration::from_millis)),
            &parts,
            std::pin::pin!(self.admit_query(client, ask, &parts)),
        )
        .await;
    }
}

/// Runs a query while it has time and a client, and sends its error.
async fn answer(within: Duration, parts: &Parts<impl Part>, query: impl Future<Output = Result<(), QueryError>>) {
    let outcome = tokio::select! {
        biased;
        // Also in the middle of a read: no client waits for what it would give.
        () = parts.closed() => Err(QueryError::Gone),
        outcome = timeout(within, query) => outcome.unwrap_or(Err(QueryError::Timeout)),
    };
    if let Err(error) = outcome {
        // No client to tell where the receiver is gone.
        let _ = parts.send(Err(error)).await;
    }
}

/// A query under way.
struct RunningQuery<'a, P> {
    snapshots: Snapshots<'a>,
    limits: &'a QueryLimits,
    admission: &'a Admission,
    schema: Arc<Schema>,
    /// Of the cluster's formats.
    level: u32,
    class: Class,
    client: Client,
    /// Of a short query, until it has read all.
    short_grant: Option<Grant>,
    parts: &'a Parts<P>,
    wants_tags: bool,
}

impl<P: Part> RunningQuery<'_, P> {
    async fn run(&mut self, ask: &QueryRequest) -> Result<(), QueryError> {
        let (asked, position) = match ask.cursor()? {
            Some(Cursor { snapshot, position, .. }) => (Some(Timestamp(snapshot)), Some(position)),
            None => (None, None),
        };
        if ask.is_of_one_node() && self.answer_of_one_node(ask).await? == Attempt::Answered {
            return Ok(());
        }
        if ask.may_be_optimistic()
            && ask.is_now()
            && let Some(known) = self.snapshots.optimistic(ask.reading.bookmark).await
            && self.answer(ask, Execution::at(known)).await? == Attempt::Answered
        {
            return Ok(());
        }
        let execution = Execution {
            after: position,
            ..Execution::at(self.snapshot(asked, ask.reading).await?)
        };
        match self.answer(ask, execution).await? {
            Attempt::Answered => Ok(()),
            // A snapshot that was taken stands: a leader has answered what it was not asked.
            Attempt::Early => {
                Err(ReadError::Broken("an answer at a snapshot that was taken does not stand".to_owned()).into())
            }
        }
    }

    /// Answers at a snapshot, or ends before anything was sent.
    async fn answer(&mut self, ask: &QueryRequest, execution: Execution) -> Result<Attempt, QueryError> {
        let snapshot = execution.snapshot;
        let (mut total, mut work) = (0, Work::default());
        let mut views = LocalViews::new(snapshot.at, snapshot.from);
        let candidates = match ask.lookup(&self.schema) {
            Some(lookup) => Box::pin(self.candidates(lookup, &mut work, &mut views)).await,
            None => Ok(None),
        };
        let candidates = candidates.map_err(|error| match error {
            QueryError::Read(error) => too_old(error, ask),
            other => other,
        })?;
        if ask.is_search() && candidates.is_none() && self.class == Class::Short {
            return Err(QueryError::Long);
        }
        let mut plan = ask.plan(execution.after, candidates, self.limits)?;
        let mut read = execution.read;
        let mut step = plan.advance(Vec::new())?;
        let mut held = RowBuffer::of(snapshot);
        // What no copy can give: the other rows are sent all the same, and this is told behind them.
        let mut lost = Vec::new();
        loop {
            total += step.count;
            if !ask.count_only {
                held.put(step.rows);
            }
            let Some(reads) = step.next else {
                // What is only counted comes in no order, so there is no place to go on from.
                let cut = step.cut.filter(|_| !ask.count_only);
                if cut.is_some() && !held.stands() {
                    return Ok(Attempt::Early);
                }
                drop(views);
                self.short_grant = None;
                if !lost.is_empty() {
                    self.send_rows(held.take(), snapshot, total, None).await?;
                    return Err(all_lost(&lost));
                }
                let cursor = match cut.map(|cut| Cursor::new(snapshot.at.0, &ask.query, &ask.order, cut)) {
                    Some(cursor) if self.level >= LEVEL_OF_CHECKED_CURSORS => cursor.encode_checked(),
                    Some(cursor) => cursor.encode(),
                    None => Vec::new(),
                };
                let end = Some(End { total, cursor });
                self.send_rows(held.take(), snapshot, total, end).await?;
                return Ok(Attempt::Answered);
            };
            if held.stands() && self.class == Class::Long {
                let rows = held.take();
                if !rows.is_empty() {
                    // The client may be slow.
                    views.release();
                    self.send_rows(rows, snapshot, total, None).await?;
                }
            } else if !held.stands() && held.is_full() {
                return Ok(Attempt::Early);
            }
            if let Some(answers) = read.take() {
                step = plan.advance(answers)?;
                continue;
            }
            work.reads += reads.len();
            let _turn = self.turn(&work).await?;
            let read = match self.read(&mut views, reads).await {
                Ok(read) => read,
                Err(ReadError::Changed) => return Ok(Attempt::Early),
                Err(error) => return Err(too_old(error, ask)),
            };
            work.bytes += read.answers.iter().map(Answer::bytes).sum::<usize>();
            lost.extend(read.lost);
            step = match plan.advance_but(read.answers, read.deferred) {
                Ok(step) => step,
                // Replicas may have answered from different moments, so that what one names is missing at another.
                Err(_) if !held.stands() => return Ok(Attempt::Early),
                // What is missing then follows from what is lost.
                Err(_) if !lost.is_empty() => return Err(all_lost(&lost)),
                Err(error) => return Err(error.into()),
            };
        }
    }

    /// Its newest version will do, whenever that was written.
    async fn answer_of_one_node(&mut self, ask: &QueryRequest) -> Result<Attempt, QueryError> {
        let Query::GetNodes { ids } = &ask.query else {
            return Ok(Attempt::Early);
        };
        let key = key::node(ids[0]);
        let Some((snapshot, value)) = self.snapshots.newest(key, ask.reading.bookmark).await? else {
            return Ok(Attempt::Early);
        };
        let execution = Execution {
            read: Some(vec![Answer::Value(value)]),
            ..Execution::at(snapshot)
        };
        self.answer(ask, execution).await
    }

    async fn read(&self, views: &mut LocalViews, reads: Vec<Read>) -> Result<StepAnswers, ReadError> {
        let max_bytes = match self.class {
            Class::Short => SHORT_BYTES,
            Class::Long => self.limits.memory_bytes / STEPS_IN_MEMORY,
        };
        let coordinator = self.snapshots.coordinator;
        let has_own_thread = self.class == Class::Long;
        coordinator.read_step(views, reads, max_bytes, has_own_thread).await
    }

    /// A cursor goes on at the snapshot of the answer that gave it.
    async fn snapshot(&self, asked: Option<Timestamp>, reading: Reading) -> Result<Snapshot, QueryError> {
        let reading = Reading {
            as_of: asked.or(reading.as_of),
            ..reading
        };
        match (self.snapshots.of(reading).await, asked) {
            (Err(QueryError::Bookmark(_) | QueryError::BeforeRestore(_)), Some(_)) => Err(QueryError::ForeignCursor),
            (snapshot, _) => snapshot,
        }
    }

    /// Sends what was found, in as many parts as it takes; the end goes with the last of them.
    async fn send_rows(
        &self,
        found: Vec<Row>,
        snapshot: Snapshot,
        total: u64,
        mut end: Option<End>,
    ) -> Result<(), QueryError> {
        if !found.is_empty() && total > self.limits.max_rows {
            return Err(QueryError::TooManyRows(self.limits.max_rows));
        }
        let buffer = self.buffer(found.iter().map(row_bytes).sum()).await?;
        let mut found = found.into_iter();
        loop {
            let rows = next_batch(&mut found);
            let end = match found.len() {
                0 => end.take(),
                _ => None,
            };
            if rows.is_empty() && end.is_none() {
                return Ok(());
            }
            let (total, cursor) = end.map(|end| (end.total, end.cursor)).unzip();
            let part = RowBatch {
                rows,
                snapshot,
                total,
                cursor: cursor.unwrap_or_default(),
                buffer: buffer.clone(),
            };
            let part = P::encode(part, self.wants_tags)?;
            self.parts.send(Ok(part)).await.map_err(|_| QueryError::Gone)?;
        }
    }
}

/// How a query is answered.
struct Execution {
    snapshot: Snapshot,
    /// Behind which place.
    after: Option<Position>,
    /// The answers to the first reads, where they are known.
    read: Option<Vec<Answer>>,
}

impl Execution {
    fn at(snapshot: Snapshot) -> Self {
        Execution {
            snapshot,
            after: None,
            read: None,
        }
    }
}

#[derive(PartialEq, Eq)]
enum Attempt {
    Answered,
    /// Nothing was sent: begin anew, in a more careful way.
    Early,
}

/// What is told with the last part.
struct End {
    total: u64,
    cursor: Vec<u8>,
}

impl QueryRequest {
    fn cursor(&self) -> Result<Option<Cursor>, QueryError> {
        if self.cursor.is_empty() {
            return Ok(None);
        }
        let cursor = Cursor::decode(&self.cursor, &self.query, &self.order);
        Ok(Some(cursor.map_err(GraphError::from)?))
    }

    fn plan(
        &self,
        after: Option<Position>,
        candidates: Option<Vec<Candidate>>,
        limits: &QueryLimits,
    ) -> Result<Plan, QueryError> {
        let terms = Terms {
            order: self.order.clone(),
            after,
            count_only: self.count_only,
            max_bytes: limits.memory_bytes / 2,
            candidates,
        };
        Ok(Plan::with_terms(self.query.clone(), terms)?)
    }
}

/// What is told of an answer that lacks something.
fn all_lost(lost: &[String]) -> QueryError {
    /// More would not fit into a message, and follow from the same damage.
    const TOLD: usize = 5;
    let mut told = lost.iter().take(TOLD).cloned().collect::<Vec<_>>().join("; ");
    if lost.len() > TOLD {
        told = format!("{told}; and {} more", lost.len() - TOLD);
    }
    ReadError::Lost(told).into()
}

/// Asking again helps where the snapshot was a fresh one, but not with the same cursor or timestamp.
fn too_old(error: ReadError, ask: &QueryRequest) -> QueryError {
    match (error, ask.reading.as_of) {
        (ReadError::TooOld, _) if !ask.cursor.is_empty() => QueryError::CursorTooOld,
        (ReadError::TooOld, Some(at)) => QueryError::TooFarBack(at.0),
        (error, _) => QueryError::Read(error),
    }
}

/// As many of the rows as one part takes.
fn next_batch(rows: &mut vec::IntoIter<Row>) -> Vec<Row> {
    let (mut batch, mut bytes) = (Vec::with_capacity(rows.len().min(ROWS_PER_BATCH)), 0);
    while batch.len() < ROWS_PER_BATCH
        && bytes < BYTES_PER_BATCH
        && let Some(row) = rows.next()
    {
        bytes += row_bytes(&row);
        batch.push(row);
    }
    batch
}
