//! `apoc.periodic.iterate` and `apoc.periodic.commit`. Their batches are committed like those of `IN TRANSACTIONS`.

use std::collections::{BTreeMap, VecDeque};

use super::options::Config;
use crate::changes::Counters;
use crate::datum::{Datum, Map};
use crate::error::Result;
use crate::run::native::Group;
use crate::run::{Invocation, NativeProcedure, Nested, OnFailure, Request, begin_input, commit_batch, end_input, lock};

pub const GROUP: Group = Group {
    functions: &[],
    procedures: PROCEDURES,
};

const PROCEDURES: &[(&str, NativeProcedure)] = &[
    ("apoc.periodic.commit", |call| Box::pin(commit(call))),
    ("apoc.periodic.iterate", |call| Box::pin(iterate(call))),
];

const DEFAULT_BATCH_ROWS: i64 = 10_000;
const MAX_RETRIES: i64 = 100;
/// Rows are found ahead until the statement has used this part of its memory.
const FIND_UNTIL: f64 = 1.0 / 3.0;
/// So many different messages, and the rows of so many failed batches, are reported.
const MAX_MESSAGES: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
enum BatchMode {
    /// The action runs once for a batch, with its rows as input.
    Batch,
    /// It runs once for a batch, which it gets as `$_batch`.
    BatchSingle,
    /// It runs once for each row.
    Single,
}

struct Action<'a> {
    text: &'a str,
    mode: BatchMode,
    parameters: &'a Map,
    retries: i64,
    /// So many rows of a failed batch are reported. As in APOC, it is one more than the option says.
    reported_rows: usize,
}

#[derive(Default)]
struct Totals {
    batches: usize,
    failed_batches: usize,
    rows: usize,
    failed_rows: usize,
    retries: usize,
    messages: BTreeMap<String, usize>,
    /// The first rows of each failed batch, by its number.
    failed_parameters: Map,
}

async fn iterate(call: &Invocation<'_>) -> Result<()> {
    let context = call.context;
    let config = Config(call.arguments[2].as_entries());
    let size = config.integer("batchSize", DEFAULT_BATCH_ROWS)?;
    let size = usize::try_from(size).ok().filter(|size| *size > 0);
    let size = size.ok_or_else(|| call.failure("batchSize must be at least 1"))?;
    let action = Action {
        text: call.text(1)?,
        mode: match config.text("batchMode")?.map(str::to_uppercase).as_deref() {
            None if !config.flag("iterateList", true)? => BatchMode::Single,
            None | Some("BATCH") => BatchMode::Batch,
            Some("BATCH_SINGLE") => BatchMode::BatchSingle,
            Some("SINGLE") => BatchMode::Single,
            Some(_) => return Err(call.failure("batchMode must be BATCH, BATCH_SINGLE or SINGLE")),
        },
        parameters: config.map("params")?,
        retries: config.integer("retries", 0)?.clamp(0, MAX_RETRIES),
        reported_rows: usize::try_from(config.integer("failedParams", -1)?.saturating_add(1)).unwrap_or(0),
    };
    let input = Nested::compile(call, call.text(0)?, &Map::new(), action.parameters).await?;
    if input.plan.writes {
        return Err(call.failure("the first statement must not write: move its writes into the action"));
    }
    // A mistake in the action is reported once, instead of by every batch.
    let no_values = Map::from_iter(input.plan.names.iter().map(|name| (name.clone(), Datum::Null)));
    action.compile(call, &input.plan.names, &[no_values.into()], 0).await?;

    let began = begin(call).await?;
    let counters_before = *lock(&context.counters);
    let mut input_rows = Some(input.rows(context));
    let (mut waiting, mut charge) = (VecDeque::<Datum>::new(), context.meter.open());
    let mut totals = Totals::default();
    while input_rows.is_some() || !waiting.is_empty() {
        if input_rows.is_some() && waiting.len() < size {
            begin_input(context);
            while (waiting.len() < size || context.meter.fullness() < FIND_UNTIL)
                && let Some(source) = &mut input_rows
            {
                let Some(rows) = source.next().await? else {
                    input_rows = None;
                    break;
                };
                for row in rows.into_iter().map(Datum::from) {
                    charge.add(row.uncharged_bytes())?;
                    waiting.push_back(row);
                }
            }
            end_input(context).await?;
        }
        let batch = Vec::from_iter(waiting.drain(..size.min(waiting.len())));
        if !batch.is_empty() || totals.batches == 0 {
            action.commit(call, &input.plan.names, &batch, &mut totals).await?;
        }
        charge.release(batch.iter().map(Datum::uncharged_bytes).sum());
    }
    let statistics = statistics(counters_before, *lock(&context.counters));
    let seconds = elapsed(call).await - began;
    call.give(totals.row_of_iterate(seconds, statistics)).await
}

/// Returns the seconds since the statement began.
async fn begin(call: &Invocation<'_>) -> Result<u64> {
    if !lock(&call.context.changes).is_empty() {
        return Err(call.failure("its transaction has written already: call it in a transaction of its own"));
    }
    end_input(call.context).await?;
    call.context.ask(Request::RenewInput).await;
    Ok(elapsed(call).await)
}

pub async fn elapsed(call: &Invocation<'_>) -> u64 {
    call.context.elapsed().await.as_secs()
}

impl Action<'_> {
    async fn commit(
        &self,
        call: &Invocation<'_>,
        names: &[String],
        batch: &[Datum],
        totals: &mut Totals,
    ) -> Result<()> {
        let done = totals.rows;
        totals.batches += 1;
        totals.rows += batch.len();
        let rows_of_a_run = if self.mode == BatchMode::Single {
            1
        } else {
            batch.len().max(1)
        };
        let work = || -> crate::run::Boxed<Result<()>> {
            Box::pin(async move {
                for rows in batch.chunks(rows_of_a_run) {
                    let statement = self.compile(call, names, rows, done).await?;
                    let mut results = statement.rows(call.context);
                    while results.next().await?.is_some() {}
                }
                Ok(())
            })
        };
        for attempt in 0..=self.retries {
            match commit_batch(call.context, OnFailure::CONTINUE, work).await? {
                Ok(()) => break,
                Err(_) if attempt < self.retries => totals.retries += 1,
                Err(message) => {
                    totals.note_failure(message, batch.len());
                    if self.reported_rows > 0 && totals.failed_parameters.len() < MAX_MESSAGES {
                        let rows = batch.iter().take(self.reported_rows).cloned().collect::<Datum>();
                        let number = (totals.batches - 1).to_string();
                        totals
                            .failed_parameters
                            .insert(number, rows.charged(&call.context.meter)?);
                    }
                }
            }
        }
        Ok(())
    }

    async fn compile(&self, call: &Invocation<'_>, names: &[String], rows: &[Datum], done: usize) -> Result<Nested> {
        let mut parameters = self.parameters.clone();
        parameters.insert("_batch".to_owned(), rows.to_vec().into());
        parameters.insert("_count".to_owned(), Datum::of_count(done));
        let no_variables = Map::new();
        let reads_batch = self.text.trim_start().to_lowercase().starts_with("unwind $_batch");
        match self.mode {
            BatchMode::Single => {
                let row = rows[0].as_entries();
                parameters.extend(row.clone());
                // Such an action declares the variables itself.
                let declares = self.text.trim_start().to_lowercase().starts_with("with $");
                Nested::compile(call, self.text, if declares { &no_variables } else { row }, &parameters).await
            }
            BatchMode::Batch if !reads_batch && !names.is_empty() => {
                let item = |name: &String| format!("_batch.{0} AS {0}", kotoba_graph::quoting::quoted(name));
                let items = Vec::from_iter(names.iter().map(item)).join(", ");
                let text = format!("UNWIND $_batch AS _batch WITH {items}\n{}", self.text);
                Nested::compile(call, &text, &no_variables, &parameters).await
            }
            BatchMode::Batch | BatchMode::BatchSingle => {
                Nested::compile(call, self.text, &no_variables, &parameters).await
            }
        }
    }
}

impl Totals {
    fn note_failure(&mut self, message: String, rows: usize) {
        self.failed_batches += 1;
        self.failed_rows += rows;
        if self.messages.len() < MAX_MESSAGES || self.messages.contains_key(&message) {
            *self.messages.entry(message).or_default() += 1;
        }
    }

    fn errors(&self) -> Datum {
        let counted = |(message, count): (&String, &usize)| (message.clone(), Datum::of_count(*count));
        Map::from_iter(self.messages.iter().map(counted)).into()
    }

    fn row_of_iterate(&self, seconds: u64, statistics: Datum) -> Vec<Datum> {
        let summary = |total: usize, failed: usize| {
            Datum::map_of([
                ("total", Datum::of_count(total)),
                ("committed", Datum::of_count(total - failed)),
                ("failed", Datum::of_count(failed)),
                ("errors", self.errors()),
            ])
        };
        let counts = [
            self.batches,
            self.rows,
            seconds as usize,
            self.rows - self.failed_rows,
            self.failed_rows,
            self.failed_batches,
            self.retries,
        ];
        let others = [
            self.errors(),
            summary(self.batches, self.failed_batches),
            summary(self.rows, self.failed_rows),
            Datum::Boolean(false),
            self.failed_parameters.clone().into(),
            statistics,
        ];
        counts.map(Datum::of_count).into_iter().chain(others).collect()
    }
}

pub fn statistics(before: Counters, after: Counters) -> Datum {
    let added = |count: fn(&Counters) -> u64| Datum::Integer((count(&after) - count(&before)).cast_signed());
    Datum::map_of([
        ("nodesCreated", added(|counters| counters.nodes_created)),
        ("nodesDeleted", added(|counters| counters.nodes_deleted)),
        ("relationshipsCreated", added(|counters| counters.relationships_created)),
        ("relationshipsDeleted", added(|counters| counters.relationships_deleted)),
        ("propertiesSet", added(|counters| counters.properties_set)),
        ("labelsAdded", added(|counters| counters.labels_added)),
        ("labelsRemoved", added(|counters| counters.labels_removed)),
    ])
}

async fn commit(call: &Invocation<'_>) -> Result<()> {
    let text = call.text(0)?;
    if !text.to_lowercase().contains("limit") {
        return Err(call.failure("the statement must have a LIMIT, so that each batch is small"));
    }
    let began = begin(call).await?;
    let mut parameters = call.arguments[1].as_entries().clone();
    let (mut totals, mut executions, mut last) = (Totals::default(), 0, 0);
    loop {
        parameters.insert("_count".to_owned(), Datum::of_count(last));
        parameters.insert("_total".to_owned(), Datum::of_count(totals.rows));
        let statement = Nested::compile(call, text, &Map::new(), &parameters).await?;
        totals.batches += 1;
        let outcome = commit_batch(call.context, OnFailure::CONTINUE, || {
            Box::pin(count_updates(call, &statement))
        })
        .await?;
        last = outcome.unwrap_or_else(|message| {
            totals.note_failure(message, 0);
            0
        });
        if last == 0 {
            break;
        }
        totals.rows = totals.rows.saturating_add(last);
        executions += 1;
    }
    let seconds = (elapsed(call).await - began) as usize;
    let counts = [totals.rows, executions, seconds, totals.batches, totals.failed_batches].map(Datum::of_count);
    let others = [
        totals.errors(),
        Datum::Integer(0),
        Map::new().into(),
        Datum::Boolean(false),
    ];
    call.give([&counts[..], &others].concat()).await
}

/// Returns the sum of the statement's first column.
async fn count_updates(call: &Invocation<'_>, statement: &Nested) -> Result<usize> {
    let mut results = statement.rows(call.context);
    let mut updates = 0_usize;
    while let Some(rows) = results.next().await? {
        let counts = rows
            .iter()
            .filter_map(|row| row.get(&statement.plan.names[0])?.as_integer());
        updates = counts
            .filter_map(|count| usize::try_from(count).ok())
            .fold(updates, usize::saturating_add);
    }
    Ok(updates)
}
