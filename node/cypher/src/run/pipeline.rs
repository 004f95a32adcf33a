//! Moves batches through a list of operators.
//!
//! Of the operators that can continue, the one nearest to the result runs first, so nothing is read before it is needed.
//! No operator calls another, so a long statement needs no deep stack.

use std::collections::VecDeque;
use std::mem;
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;

use super::batch::{Batch, Position};
use super::batches::Batcher;
use super::context::{Context, MAX_BATCH_ROWS};
use super::evaluate::{filter, project, row_count, row_count_for};
use super::expand::Expander;
use super::fold::Folder;
use super::group::{Distinct, Groups};
use super::join::Boxed;
use super::profile::attributed;
use super::sort::Sorter;
use super::{Row, bytes_of, update};
use crate::error::{Error, Result};
use crate::meter::Charge;
use crate::plan::{Column, Expr, Live, Operator, Update, identity};

/// An operator's first batch is small. A LIMIT then costs little more than its rows, and large records are noticed early.
const FIRST_BATCH_ROWS: usize = 16;
/// Each batch is so many times as large as the one before.
const GROWTH: usize = 2;
/// This applies if a later operator takes all rows anyway. Each batch may need a round of messages.
const GROWTH_IF_ALL_ARE_TAKEN: usize = 8;

pub struct Pipeline<'a> {
    context: &'a Context,
    stages: Vec<Stage<'a>>,
    /// Until the first operator has taken it.
    argument: Option<Batch>,
    /// If this is set, the first operator takes its rows instead. The number is the identity of its operator.
    batcher: Option<(usize, Box<Batcher<'a>>)>,
}

struct Stage<'a> {
    /// Of its operator.
    identity: usize,
    live: Live<'a>,
    state: State<'a>,
    /// An operator that treats each row by itself passes its batch on here.
    passing: Option<Batch>,
    /// The error of the row after those in `passing`. It is raised only if that row is asked for, which a LIMIT may prevent.
    failure: Option<Error>,
    /// The result of an operator that needs all its input.
    finished: VecDeque<Batch>,
    /// This covers `finished`, and the input of an update.
    charge: Charge,
    batch_rows: usize,
    growth: usize,
    /// It takes no more rows.
    has_ended: bool,
}

enum State<'a> {
    Filter(&'a Expr),
    Project(&'a [(Column, Expr)]),
    Expand(Expander<'a>),
    Aggregate(Box<Groups<'a>>),
    Fold(Box<Folder<'a>>),
    Distinct(Box<Distinct<'a>>),
    Sort(Box<Sorter<'a>>),
    /// With the rows that are left to skip or to give, once that is known.
    Skip(&'a Expr, Option<usize>),
    Limit(&'a Expr, Option<usize>),
    Update(&'a Update, &'a [Column], Vec<Row>),
}

impl<'a> Pipeline<'a> {
    /// Opens operators for one row.
    pub fn new(context: &'a Context, operators: &'a [Operator], argument: &Row) -> Self {
        Pipeline::over(context, operators, Batch::of_row(argument))
    }

    /// Opens a subquery for many rows at once. The origin of a resulting row is the position of its caller.
    pub fn for_callers(context: &'a Context, operators: &'a [Operator], mut callers: Batch) -> Self {
        callers.origins = callers.positions();
        let batch_rows = callers.len().max(FIRST_BATCH_ROWS);
        let mut pipeline = Pipeline::over(context, operators, callers);
        for stage in &mut pipeline.stages {
            stage.batch_rows = batch_rows;
        }
        pipeline
    }

    pub fn over(context: &'a Context, operators: &'a [Operator], argument: Batch) -> Self {
        context.pipelines.fetch_add(1, Relaxed);
        let stage = |operator| {
            let live = context.plan.liveness.after(operator);
            Stage {
                identity: identity(operator),
                live,
                state: State::of(context, operator, live, &argument),
                passing: None,
                failure: None,
                finished: VecDeque::new(),
                charge: context.meter.open(),
                batch_rows: FIRST_BATCH_ROWS,
                growth: GROWTH,
                has_ended: false,
            }
        };
        let mut stages = Vec::from_iter(operators.iter().map(stage));
        let mut growth = GROWTH;
        for (stage, operator) in stages.iter_mut().zip(operators).rev() {
            stage.growth = growth;
            growth = growth_before(operator).unwrap_or(growth);
        }
        Pipeline {
            context,
            stages,
            argument: Some(argument),
            batcher: None,
        }
    }

    /// Makes the operators begin with large batches, for a caller that will take all rows.
    pub fn at_full_size(mut self) -> Self {
        self.stages
            .iter_mut()
            .for_each(|stage| stage.batch_rows = MAX_BATCH_ROWS);
        self
    }

    /// Opens the operators of a whole statement. Its first `IN TRANSACTIONS` feeds the operators after it.
    pub async fn of_statement(context: &'a Context, operators: &'a [Operator]) -> Result<Self> {
        let open = |operators| Pipeline::over(context, operators, Batch::of_nulls(1));
        for (position, operator) in operators.iter().enumerate() {
            if let Operator::Update {
                update: Update::Batches(batches),
                ..
            } = operator
            {
                let batcher = Box::pin(Batcher::new(context, batches, Some(open(&operators[..position])))).await?;
                let mut rest = open(&operators[position + 1..]);
                rest.batcher = Some((identity(operator), Box::new(batcher)));
                return Ok(rest);
            }
        }
        Ok(open(operators))
    }

    /// Returns the next rows for the first operator.
    async fn input(&mut self) -> Result<Option<Batch>> {
        let Some((identity, batcher)) = &mut self.batcher else {
            return Ok(self.argument.take().filter(|argument| !argument.is_empty()));
        };
        let profile = self.context.profile.as_ref();
        let rows = attributed(profile, *identity, Box::pin(batcher.next()).as_mut()).await?;
        if let Some((profile, rows)) = profile.zip(rows.as_ref()) {
            profile.note_rows(*identity, rows.len());
        }
        Ok(rows.map(Batch::of_rows))
    }

    /// Returns the next rows, at least one, or none at the end.
    pub fn next(&mut self) -> Boxed<'_, Result<Option<Batch>>> {
        Box::pin(async move {
            let context = self.context;
            let profile = context.profile.as_ref();
            // The number of stages up to the one that is asked.
            let mut level = self.stages.len();
            loop {
                context.work(1).await;
                let batch = match level.checked_sub(1).map(|at| &mut self.stages[at]) {
                    None => self.input().await?,
                    Some(stage) => {
                        let batch = attributed(profile, stage.identity, pin!(stage.give(context))).await?;
                        if let Some((profile, batch)) = profile.zip(batch.as_ref()) {
                            profile.note_rows(stage.identity, batch.len());
                        }
                        if batch.is_none() && !stage.has_ended {
                            level -= 1;
                            continue;
                        }
                        batch
                    }
                };
                match (self.stages.get_mut(level), batch) {
                    (None, batch) => return Ok(batch),
                    (Some(stage), Some(batch)) => {
                        attributed(profile, stage.identity, pin!(stage.take(context, batch))).await?;
                        // A LIMIT does not keep the remaining batches from running.
                        if stage.has_ended {
                            while self.input().await?.is_some() {}
                        }
                    }
                    (Some(stage), None) => attributed(profile, stage.identity, pin!(stage.end(context))).await?,
                }
                level += 1;
            }
        })
    }

    /// Tells that the callers up to this one need no more rows. Returns whether that has left out work that had begun.
    pub fn skip_through(&mut self, origin: Position) -> bool {
        let mut has_left_work = false;
        for stage in &mut self.stages {
            if let State::Expand(expander) = &mut stage.state
                && expander.skip_through(origin)
            {
                // The next caller probably needs as few rows.
                stage.batch_rows = FIRST_BATCH_ROWS;
                has_left_work = true;
            }
        }
        has_left_work
    }

    /// All rows that are left, counted by the charge.
    pub async fn collect(mut self, charge: &mut Charge) -> Result<Vec<Row>> {
        let mut all = Vec::new();
        while let Some(batch) = self.next().await? {
            let rows = Vec::from_iter(batch.rows());
            charge.add(bytes_of(&rows))?;
            all.extend(rows);
        }
        Ok(all)
    }
}

impl Drop for Pipeline<'_> {
    fn drop(&mut self) {
        self.context.pipelines.fetch_sub(1, Relaxed);
    }
}

impl<'a> State<'a> {
    fn of(context: &'a Context, operator: &'a Operator, live: Live<'a>, argument: &Batch) -> Self {
        match operator {
            Operator::Filter(condition) => State::Filter(condition),
            Operator::Project(values) => State::Project(values),
            Operator::Expand(source) => State::Expand(Expander::new(context, source, live)),
            Operator::Aggregate(grouping) => {
                let callers = argument.gather(&argument.positions(), |column| live.has(column));
                State::Aggregate(Box::new(Groups::new(context, grouping, callers)))
            }
            Operator::Fold(fold) => State::Fold(Box::new(Folder::new(context, fold, live))),
            Operator::Distinct(columns) => State::Distinct(Box::new(Distinct::new(context, columns))),
            Operator::Sort { keys, bounds, rank } => {
                State::Sort(Box::new(Sorter::new(context, keys, bounds, *rank, live)))
            }
            Operator::Skip(count) => State::Skip(count, None),
            Operator::Limit(count) => State::Limit(count, None),
            Operator::Update { update, prefetch } => State::Update(update, prefetch, Vec::new()),
        }
    }
}

impl<'a> Stage<'a> {
    /// Returns none if the stage has nothing before it takes more.
    async fn give(&mut self, context: &'a Context) -> Result<Option<Batch>> {
        if let Some(batch) = self.passing.take() {
            return Ok(Some(batch));
        }
        if let Some(error) = self.failure.take() {
            return Err(error);
        }
        let wanted = self.batch_rows.min(context.batch_rows());
        let batch = match &mut self.state {
            State::Expand(expander) => expander.give(wanted).await?,
            _ => self.take_finished(wanted),
        };
        if batch.as_ref().is_some_and(|batch| batch.len() >= wanted) {
            self.batch_rows = self.growth * wanted;
        }
        Ok(batch)
    }

    fn take_finished(&mut self, wanted: usize) -> Option<Batch> {
        let front = self.finished.front_mut()?;
        let batch = front.take_front(wanted);
        if front.is_empty() {
            self.finished.pop_front();
        }
        self.charge.release(batch.bytes());
        Some(batch)
    }

    /// Applies a filter or a projection. If that fails, the batch still has all its rows.
    async fn evaluate(&mut self, context: &'a Context, batch: &mut Batch) -> Result<()> {
        if let State::Filter(condition) = self.state {
            let passing = filter(context, condition, batch).await?;
            batch.retain_columns(|column| self.live.has(column));
            batch.retain_rows(&passing);
        } else if let State::Project(values) = self.state {
            project(context, values, batch).await?;
        }
        Ok(())
    }

    /// Returns the results of the rows before the first one that fails, and keeps the error of that row.
    async fn evaluate_until_failure(&mut self, context: &'a Context, batch: &Batch) -> Result<Batch> {
        let mut good = Vec::new();
        for position in batch.positions() {
            match self.evaluate(context, &mut batch.gather(&[position], |_| true)).await {
                Ok(()) => good.push(position),
                Err(error) if good.is_empty() || error.is_of_system() => return Err(error),
                Err(error) => {
                    self.failure = Some(error);
                    break;
                }
            }
        }
        let mut results = batch.gather(&good, |_| true);
        self.evaluate(context, &mut results).await.map(|()| results)
    }

    async fn take(&mut self, context: &'a Context, mut batch: Batch) -> Result<()> {
        match &mut self.state {
            State::Filter(_) | State::Project(_) => match self.evaluate(context, &mut batch).await {
                Err(error) if !error.is_of_system() && batch.len() > 1 && context.plan.has_limit => {
                    batch = Box::pin(self.evaluate_until_failure(context, &batch)).await?;
                }
                result => result?,
            },
            State::Expand(expander) => return expander.take(batch),
            State::Aggregate(groups) => return groups.add(&batch).await,
            State::Fold(folder) => {
                if folder.add(&batch).await? {
                    let batches = folder.finish().await;
                    self.hold(batches)?;
                }
                return Ok(());
            }
            State::Sort(sorter) => {
                if sorter.add(batch).await? {
                    Box::pin(self.end(context)).await?;
                }
                return Ok(());
            }
            State::Distinct(distinct) => distinct.retain_new(&mut batch).await?,
            State::Skip(count, left) => {
                if left.is_none() {
                    *left = Some(row_count_for(context, count, &batch).await?);
                }
                drop(batch.take_front(counted_off(context, count, left, batch.len()).await?));
            }
            // It has taken a batch even for a limit of 0, so all writes before it are done.
            State::Limit(count, left) => {
                batch = batch.take_front(counted_off(context, count, left, batch.len()).await?);
                self.has_ended = *left == Some(0);
            }
            State::Update(_, _, held) => {
                let rows = Vec::from_iter(batch.rows());
                let bytes = bytes_of(&rows);
                context.work_on(bytes).await;
                held.extend(rows);
                return self.charge.add(bytes);
            }
        }
        batch.retain_columns(|column| self.live.has(column));
        self.passing = (!batch.is_empty()).then_some(batch);
        Ok(())
    }

    async fn end(&mut self, context: &'a Context) -> Result<()> {
        self.has_ended = true;
        let batches = match &mut self.state {
            State::Aggregate(groups) => groups.finish().await?,
            State::Fold(folder) => folder.finish().await,
            State::Sort(sorter) => sorter.finish().await,
            State::Update(update, prefetch, held) => {
                let mut rows = update::apply(context, update, prefetch, mem::take(held))
                    .await?
                    .into_iter();
                let size = context.batch_rows();
                let next =
                    || Some(Batch::of_rows(rows.by_ref().take(size).collect())).filter(|batch| !batch.is_empty());
                std::iter::from_fn(next).collect()
            }
            // A wrong number is an error without rows, too.
            State::Skip(count, None) | State::Limit(count, None) => return row_count(context, count).await.map(drop),
            _ => return Ok(()),
        };
        self.hold(batches)
    }

    /// Keeps rows until the next operator asks for them.
    fn hold(&mut self, batches: Vec<Batch>) -> Result<()> {
        self.finished = batches.into();
        for batch in &mut self.finished {
            batch.retain_columns(|column| self.live.has(column));
        }
        self.charge.set(self.finished.iter().map(Batch::bytes).sum())
    }
}

/// Returns how the batches before an operator grow, or none if that depends on the later operators.
fn growth_before(operator: &Operator) -> Option<usize> {
    match operator {
        Operator::Aggregate(_) | Operator::Fold(_) | Operator::Sort { rank: None, .. } | Operator::Update { .. } => {
            Some(GROWTH_IF_ALL_ARE_TAKEN)
        }
        Operator::Limit(_) | Operator::Sort { rank: Some(_), .. } => Some(GROWTH),
        Operator::Filter(_)
        | Operator::Project(_)
        | Operator::Expand(_)
        | Operator::Distinct(_)
        | Operator::Skip(_) => None,
    }
}

/// Takes up to so many rows off those that are left; gives how many.
pub async fn counted_off(context: &Context, count: &Expr, left: &mut Option<usize>, rows: usize) -> Result<usize> {
    let before = match *left {
        Some(left) => left,
        None => row_count(context, count).await?,
    };
    *left = Some(before.saturating_sub(rows));
    Ok(before.min(rows))
}
