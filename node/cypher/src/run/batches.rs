//! `CALL { } IN TRANSACTIONS`. The rows are found at one snapshot. Each batch reads at a snapshot of its own, and is committed.

mod concurrent;

use std::collections::VecDeque;
use std::time::Duration;

use kotoba_graph::id::EntityId;

use self::concurrent::Concurrency;
use super::context::{Context, lock};
use super::evaluate::{evaluate, row_count};
use super::join::{Boxed, until};
use super::pipeline::Pipeline;
use super::{Row, Step, bytes_of, update};
use crate::datum::{Datum, Map};
use crate::error::{ErrorKind, Result};
use crate::meter::Charge;
use crate::plan::Batches;
use crate::syntax::tree::OnError;

/// Rows are found ahead until the statement has used this part of its memory.
const FIND_UNTIL: f64 = 1.0 / 3.0;
/// The rows of finished batches are held back until it has used this part.
const HOLD_UNTIL: f64 = 0.5;

/// What became of the commit of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BatchOutcome {
    Committed,
    /// It has lost to another transaction: the batch runs again.
    Again {
        /// The commit has found that this node, an end of a new relationship, no longer exists.
        deleted_node: Option<EntityId>,
    },
    /// Nothing of it was applied, for this reason.
    Failed(String),
}

/// What a batch does if its commit fails.
#[derive(Clone, Copy, Debug, Default)]
pub struct OnFailure {
    /// Otherwise, the failure is that of the statement.
    pub continues: bool,
    /// A conflict counts as a failure after so long. Without this, only the time limit of the statement ends the retries.
    pub retry_for: Option<Duration>,
}

impl OnFailure {
    pub const CONTINUE: OnFailure = OnFailure {
        continues: true,
        retry_for: None,
    };

    async fn of(context: &Context, batches: &Batches) -> Result<Self> {
        let mut retry_for = None;
        if let Some(seconds) = &batches.retry_seconds {
            let seconds = evaluate(context, seconds, &mut Row::default()).await?.as_float();
            let duration = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
            let refusal = || ErrorKind::Syntax.error("RETRY takes a number of seconds that is not negative");
            retry_for = Some(duration.ok_or_else(refusal)?);
        }
        Ok(OnFailure {
            continues: batches.on_error != OnError::Fail,
            retry_for,
        })
    }
}

/// Between a statement and its caller.
#[derive(Default)]
pub struct Exchange {
    pub wanted: Option<Step>,
    pub outcome: Option<BatchOutcome>,
    /// Whether the statement reads at a later snapshot than its first. If so, a row can hold an entity that no longer exists.
    pub has_begun: bool,
    /// Whether the work of a batch is running. It may be rolled back or repeated apart from its statement.
    pub is_working: bool,
    /// See [`BatchOutcome::Again`]. A batch does not read the ends of its new relationships, because it would then conflict with
    /// every update of them.
    pub deleted_node: Option<EntityId>,
}

/// Runs the batches of one clause, and holds only a bounded number of their rows.
///
/// While the rows fit, all are found before the first batch, and none is given out before the last one.
pub struct Batcher<'a> {
    context: &'a Context,
    batches: &'a Batches,
    /// The clauses before this one, until they have given their last row.
    input: Option<Pipeline<'a>>,
    waiting: VecDeque<Row>,
    ready: VecDeque<Row>,
    charge: Charge,
    size: usize,
    on_failure: OnFailure,
    is_broken: bool,
    concurrency: Concurrency,
}

/// Runs a later `IN TRANSACTIONS` of a statement, whose rows were all found already.
pub async fn run(context: &Context, batches: &Batches, rows: Vec<Row>) -> Result<Vec<Row>> {
    let mut batcher = Batcher::new(context, batches, None).await?;
    let (mut output, mut charge) = (Vec::new(), context.meter.open());
    end_transaction(context, Ending::Discard).await?;
    for batch in rows.chunks(batcher.size) {
        let rows = batcher.run_batch(batch).await?;
        charge.add(bytes_of(&rows).saturating_sub(bytes_of(batch)))?;
        output.extend(rows);
    }
    Ok(output)
}

impl<'a> Batcher<'a> {
    pub async fn new(context: &'a Context, batches: &'a Batches, input: Option<Pipeline<'a>>) -> Result<Self> {
        let size = row_count(context, &batches.rows).await?;
        if size == 0 {
            return Err(ErrorKind::Argument.error("the batch size of IN TRANSACTIONS must be at least one row"));
        }
        Ok(Batcher {
            context,
            batches,
            input,
            waiting: VecDeque::new(),
            ready: VecDeque::new(),
            charge: context.meter.open(),
            size,
            on_failure: OnFailure::of(context, batches).await?,
            is_broken: false,
            concurrency: Concurrency::new(row_count(context, &batches.concurrency).await?),
        })
    }

    /// Returns rows of batches that have ended, or none after the last one.
    pub async fn next(&mut self) -> Result<Option<Vec<Row>>> {
        if self.ready.is_empty() && self.has_work() {
            let ran = self.run_batches().await;
            if ran.is_err() {
                self.abandon_started().await;
            }
            ran?;
        }
        let count = self.ready.len().min(self.context.batch_rows());
        let rows = Vec::from_iter(self.ready.drain(..count));
        self.charge.release(bytes_of(&rows));
        Ok((!rows.is_empty()).then_some(rows))
    }

    fn has_work(&self) -> bool {
        self.input.is_some() || !self.waiting.is_empty()
    }

    async fn run_batches(&mut self) -> Result<()> {
        // What later clauses have read is no part of the next batch.
        end_transaction(self.context, Ending::Discard).await?;

        while self.has_work() && (self.ready.is_empty() || self.context.meter.fullness() < HOLD_UNTIL) {
            if self.input.is_some() && self.waiting.len() < self.size {
                self.find_rows().await?;
                continue;
            }
            let batch = Vec::from_iter(self.waiting.drain(..self.size.min(self.waiting.len())));
            if let Some(batch) = self.try_concurrently(batch).await? {
                let rows = self.run_batch(&batch).await?;
                self.make_ready(&batch, rows)?;
            }
        }
        self.finish_started(0).await
    }

    fn make_ready(&mut self, batch: &[Row], rows: Vec<Row>) -> Result<()> {
        self.charge.release(bytes_of(batch));
        self.charge.add(bytes_of(&rows))?;
        self.ready.extend(rows);
        Ok(())
    }

    async fn find_rows(&mut self) -> Result<()> {
        begin_input(self.context);

        while (self.context.meter.fullness() < FIND_UNTIL || self.waiting.len() < self.size)
            && let Some(input) = &mut self.input
        {
            let Some(batch) = input.next().await? else {
                self.input = None;
                break;
            };
            let rows = Vec::from_iter(batch.rows());
            self.charge.add(bytes_of(&rows))?;
            self.waiting.extend(rows);
        }
        end_input(self.context).await
    }

    async fn run_batch(&mut self, batch: &[Row]) -> Result<Vec<Row>> {
        let outcome = if self.is_broken {
            self.context.work(batch.len()).await;
            None
        } else {
            let (context, subquery) = (self.context, &self.batches.subquery);
            let work = || update::apply(context, subquery, &[], batch.to_vec());
            Some(commit_batch(context, self.on_failure, work).await?)
        };
        Ok(self.rows_after(batch, outcome))
    }

    fn rows_after(&mut self, batch: &[Row], outcome: Option<Outcome>) -> Vec<Row> {
        let status = status(outcome.as_ref());
        self.is_broken |= self.batches.on_error == OnError::Break && matches!(outcome, Some(Err(_)));
        let mut rows = outcome
            .and_then(|outcome| outcome.ok())
            .unwrap_or_else(|| batch.to_vec());
        if let Some(column) = self.batches.status {
            rows.iter_mut().for_each(|row| row.set(column, status.clone()));
        }
        rows
    }
}

/// Makes the statement read at the snapshot at which it finds the rows for its batches.
pub fn begin_input(context: &Context) {
    lock(&context.batch).has_begun = false;
}

pub async fn end_input(context: &Context) -> Result<()> {
    end_transaction(context, Ending::Discard).await?;
    lock(&context.batch).has_begun = true;
    Ok(())
}

/// A batch gives its result, or the message of a failure after which the statement continues.
type Outcome<T = Vec<Row>> = std::result::Result<T, String>;

/// Runs some work in a transaction of its own. It runs again if it loses to another transaction.
pub async fn commit_batch<'a, T>(
    context: &Context,
    on_failure: OnFailure,
    work: impl Fn() -> Boxed<'a, Result<T>>,
) -> Result<std::result::Result<T, String>> {
    let counters = *lock(&context.counters);
    loop {
        let ran = match as_batch(context, work()).await {
            Ok(result) => update::check_deleted_nodes(context).await.map(|()| result),
            failed => failed,
        };
        let outcome = match ran {
            Ok(result) => match end_transaction(context, Ending::Commit { on_failure }).await? {
                BatchOutcome::Committed => return Ok(Ok(result)),
                other => other,
            },
            Err(error) if !on_failure.continues => return Err(error),
            Err(error) => {
                end_transaction(context, Ending::Discard).await?;
                BatchOutcome::Failed(error.to_string())
            }
        };
        *lock(&context.counters) = counters;
        match outcome {
            BatchOutcome::Failed(message) => return Ok(Err(message)),
            BatchOutcome::Again { deleted_node } => lock(&context.batch).deleted_node = deleted_node,
            BatchOutcome::Committed => {}
        }
    }
}

async fn as_batch<T>(context: &Context, work: impl Future<Output = T>) -> T {
    lock(&context.batch).is_working = true;
    let result = work.await;
    lock(&context.batch).is_working = false;
    result
}

enum Ending {
    Discard,
    Commit { on_failure: OnFailure },
}

async fn end_transaction(context: &Context, ending: Ending) -> Result<BatchOutcome> {
    let changes = context.begin_anew()?;
    lock(&context.batch).wanted = Some(match ending {
        Ending::Discard => Step::Commit {
            changes: Box::default(),
            on_failure: OnFailure::default(),
        },
        Ending::Commit { on_failure } => Step::Commit {
            changes: Box::new(changes),
            on_failure,
        },
    });
    Ok(until(|| lock(&context.batch).outcome.take()).await)
}

/// None is of a batch that never began.
fn status(outcome: Option<&Outcome>) -> Datum {
    let message = outcome.and_then(|outcome| outcome.as_ref().err());
    let entries = [
        ("started", Datum::Boolean(outcome.is_some())),
        ("committed", Datum::Boolean(matches!(outcome, Some(Ok(_))))),
        ("transactionId", Datum::Null),
        (
            "errorMessage",
            message.map_or(Datum::Null, |message| message.as_str().into()),
        ),
    ];
    Map::from(entries.map(|(key, value)| (key.to_owned(), value))).into()
}
