//! `CALL { } IN TRANSACTIONS`. All rows are found first; then each batch reads at a snapshot of its own, and is committed.

use kotoba_graph::id::EntityId;

use super::context::{Context, lock};
use super::evaluate::row_count;
use super::join::until;
use super::{Row, Step, update};
use crate::datum::{Datum, Map};
use crate::error::{ErrorKind, Result};
use crate::plan::Batches;
use crate::syntax::tree::OnError;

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

/// Between a statement and its caller.
#[derive(Default)]
pub struct Exchange {
    pub wanted: Option<Step>,
    pub outcome: Option<BatchOutcome>,
    /// Whether the statement has left its first snapshot. From then on, a row can hold an entity that no longer exists.
    pub has_begun: bool,
    /// See [`BatchOutcome::Again`]. A batch does not read the ends of its new relationships, because it would then conflict with
    /// every update of them.
    pub deleted_node: Option<EntityId>,
}

pub async fn run(context: &Context, batches: &Batches, rows: Vec<Row>) -> Result<Vec<Row>> {
    let size = row_count(context, &batches.rows).await?;
    if size == 0 {
        return Err(ErrorKind::Argument.error("the batch size of IN TRANSACTIONS must be at least one row"));
    }
    // What has found the rows is no part of any batch.
    end_transaction(context, batches, false).await?;
    lock(&context.batch).has_begun = true;
    let (mut output, mut is_broken, mut charge) = (Vec::new(), false, context.meter.open());
    for batch in rows.chunks(size) {
        let outcome = match is_broken {
            true => None,
            false => Some(run_one(context, batches, batch).await?),
        };
        let status = status(outcome.as_ref());
        is_broken |= batches.on_error == OnError::Break && matches!(outcome, Some(Err(_)));
        let mut rows = outcome
            .and_then(|outcome| outcome.ok())
            .unwrap_or_else(|| batch.to_vec());
        if let Some(column) = batches.status {
            rows.iter_mut().for_each(|row| row.set(column, status.clone()));
        }
        charge.add(super::bytes_of(&rows).saturating_sub(super::bytes_of(batch)))?;
        output.append(&mut rows);
    }
    Ok(output)
}

/// Its rows, or why it has failed where the statement goes on.
type Outcome = std::result::Result<Vec<Row>, String>;

async fn run_one(context: &Context, batches: &Batches, rows: &[Row]) -> Result<Outcome> {
    let counters = *lock(&context.counters);
    loop {
        let ran = async {
            let rows = update::apply(context, &batches.subquery, &[], rows.to_vec()).await?;
            update::check_deleted_nodes(context).await.map(|()| rows)
        };
        let outcome = match ran.await {
            Ok(rows) => match end_transaction(context, batches, true).await? {
                BatchOutcome::Committed => return Ok(Ok(rows)),
                other => other,
            },
            Err(error) if batches.on_error == OnError::Fail => return Err(error),
            Err(error) => {
                end_transaction(context, batches, false).await?;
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

async fn end_transaction(context: &Context, batches: &Batches, commits: bool) -> Result<BatchOutcome> {
    let changes = context.begin_anew()?;
    lock(&context.batch).wanted = Some(Step::Commit {
        changes: if commits { Box::new(changes) } else { Box::default() },
        survives_failure: batches.on_error != OnError::Fail,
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
