//! Moves batches of rows through a list of operators. The operator nearest to the result that can go on does, so nothing is read
//! before it is needed; and no operator calls another, so a long statement takes no stack.

use std::collections::{BTreeSet, VecDeque};
use std::mem;
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;

use super::batches::Batcher;
use super::context::Context;
use super::evaluate::{evaluate, filter, row_count};
use super::expand::Expander;
use super::group::Groups;
use super::join::{Boxed, join};
use super::profile::attributed;
use super::sort::Sorter;
use super::{Row, bytes_of, update};
use crate::datum::Ordered;
use crate::description::identity;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Column, Expr, Operator, Update};

/// An operator's first batch; each is twice the one before. A LIMIT so costs little more than its rows.
const FIRST_BATCH_ROWS: usize = 16;
const KEY_BYTES: usize = 48;

pub struct Pipeline<'a> {
    context: &'a Context,
    stages: Vec<Stage<'a>>,
    /// Until the first operator has taken it.
    argument: Option<Vec<Row>>,
    /// If this is set, the first operator takes its rows instead. The number is the identity of its operator.
    batcher: Option<(usize, Box<Batcher<'a>>)>,
}

struct Stage<'a> {
    /// Of its operator.
    identity: usize,
    state: State<'a>,
    /// Rows that wait for the next operator.
    ready: VecDeque<Row>,
    /// For those, and for what the state holds.
    charge: Charge,
    batch_rows: usize,
    /// It takes no more rows.
    has_ended: bool,
}

enum State<'a> {
    Filter(&'a Expr),
    Project(&'a [(Column, Expr)]),
    Expand(Expander<'a>),
    Aggregate(Groups<'a>),
    Distinct(&'a [Column], BTreeSet<Vec<Ordered>>),
    Sort(Sorter<'a>),
    /// With the rows that are left to skip or to give, once that is known.
    Skip(&'a Expr, Option<usize>),
    Limit(&'a Expr, Option<usize>),
    Update(&'a Update, &'a [Column], Vec<Row>),
}

impl<'a> Pipeline<'a> {
    pub fn new(context: &'a Context, operators: &'a [Operator], argument: Row) -> Self {
        context.pipelines.fetch_add(1, Relaxed);
        let stage = |operator| Stage {
            identity: identity(operator),
            state: State::of(context, operator, &argument),
            ready: VecDeque::new(),
            charge: context.meter.open(),
            batch_rows: FIRST_BATCH_ROWS,
            has_ended: false,
        };
        Pipeline {
            context,
            stages: operators.iter().map(stage).collect(),
            argument: Some(vec![argument]),
            batcher: None,
        }
    }

    /// Opens operators that treat each row by itself for many rows.
    pub fn over(context: &'a Context, operators: &'a [Operator], rows: Vec<Row>) -> Self {
        let mut pipeline = Pipeline::new(context, operators, Row::default());
        pipeline.argument = Some(rows);
        pipeline
    }

    /// Opens the operators of a whole statement. Its first `IN TRANSACTIONS` feeds the operators after it.
    pub async fn of_statement(context: &'a Context, operators: &'a [Operator]) -> Result<Self> {
        for (position, operator) in operators.iter().enumerate() {
            if let Operator::Update {
                update: Update::Batches(batches),
                ..
            } = operator
            {
                let input = Pipeline::new(context, &operators[..position], Row::default());
                let batcher = Box::pin(Batcher::new(context, batches, Some(input))).await?;
                let mut rest = Pipeline::new(context, &operators[position + 1..], Row::default());
                rest.batcher = Some((identity(operator), Box::new(batcher)));
                return Ok(rest);
            }
        }
        Ok(Pipeline::new(context, operators, Row::default()))
    }

    /// Returns the next rows for the first operator.
    async fn input(&mut self) -> Result<Option<Vec<Row>>> {
        let Some((identity, batcher)) = &mut self.batcher else {
            return Ok(self.argument.take());
        };
        let profile = self.context.profile.as_ref();
        let rows = attributed(profile, *identity, Box::pin(batcher.next()).as_mut()).await?;
        if let Some((profile, rows)) = profile.zip(rows.as_ref()) {
            profile.note_rows(*identity, rows.len());
        }
        Ok(rows)
    }

    /// The next rows, at least one; none at the end.
    pub fn next(&mut self) -> Boxed<'_, Result<Option<Vec<Row>>>> {
        Box::pin(async move {
            // The number of stages up to the one that is asked.
            let (mut level, context, profile) = (self.stages.len(), self.context, self.context.profile.as_ref());
            loop {
                self.context.work(1).await;
                let rows = match level.checked_sub(1).map(|at| &mut self.stages[at]) {
                    None => self.input().await?,
                    Some(stage) => {
                        let rows = attributed(profile, stage.identity, pin!(stage.give(context))).await?;
                        profile
                            .iter()
                            .for_each(|profile| profile.note_rows(stage.identity, rows.len()));
                        if rows.is_empty() && !stage.has_ended {
                            level -= 1;
                            continue;
                        }
                        (!rows.is_empty()).then_some(rows)
                    }
                };
                match (self.stages.get_mut(level), rows) {
                    (None, rows) => return Ok(rows),
                    (Some(stage), Some(rows)) => {
                        attributed(profile, stage.identity, pin!(stage.take(context, rows))).await?;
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

    /// All rows that are left, counted by the charge.
    pub async fn collect(mut self, charge: &mut Charge) -> Result<Vec<Row>> {
        let mut all = Vec::new();
        while let Some(rows) = self.next().await? {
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
    fn of(context: &'a Context, operator: &'a Operator, argument: &Row) -> Self {
        match operator {
            Operator::Filter(condition) => State::Filter(condition),
            Operator::Project(values) => State::Project(values),
            Operator::Expand(source) => State::Expand(Expander::new(context, source)),
            Operator::Aggregate(grouping) => State::Aggregate(Groups::new(context, grouping, argument.clone())),
            Operator::Distinct(columns) => State::Distinct(columns, BTreeSet::new()),
            Operator::Sort { keys, bounds, rank } => State::Sort(Sorter::new(context, keys, bounds, *rank)),
            Operator::Skip(count) => State::Skip(count, None),
            Operator::Limit(count) => State::Limit(count, None),
            Operator::Update { update, prefetch } => State::Update(update, prefetch, Vec::new()),
        }
    }
}

impl<'a> Stage<'a> {
    /// Empty where it has nothing before it takes more.
    async fn give(&mut self, context: &'a Context) -> Result<Vec<Row>> {
        let wanted = self.batch_rows.min(context.batch_rows());
        let rows = match &mut self.state {
            State::Expand(expander) => expander.give(wanted).await?,
            _ => {
                // What came as one batch goes on as one.
                let count = if self.has_ended { wanted } else { usize::MAX };
                let rows = Vec::from_iter(self.ready.drain(..count.min(self.ready.len())));
                self.charge.release(bytes_of(&rows));
                rows
            }
        };
        if rows.len() >= wanted {
            self.batch_rows = 2 * wanted;
        }
        Ok(rows)
    }

    async fn take(&mut self, context: &'a Context, mut rows: Vec<Row>) -> Result<()> {
        context.work_on(bytes_of(&rows)).await;
        match &mut self.state {
            State::Filter(condition) => rows = filter(context, condition, rows).await?,
            State::Project(values) => drop(join(rows.iter_mut().map(|row| project(context, values, row))).await?),
            State::Expand(expander) => return expander.take(rows),
            State::Aggregate(groups) => return groups.add(rows).await,
            State::Sort(sorter) => {
                self.has_ended = sorter.add(rows).await?;
                rows = if self.has_ended {
                    sorter.finish().await
                } else {
                    Vec::new()
                };
            }
            State::Distinct(columns, seen) => rows = distinct(context, columns, seen, &mut self.charge, rows).await?,
            State::Skip(count, left) => drop(rows.drain(..counted_off(context, count, left, rows.len()).await?)),
            // It has taken a batch even for a limit of 0, so all writes before it are done.
            State::Limit(count, left) => {
                rows.truncate(counted_off(context, count, left, rows.len()).await?);
                self.has_ended = *left == Some(0);
            }
            State::Update(_, _, held) => {
                self.charge.add(bytes_of(&rows))?;
                held.extend(rows);
                return Ok(());
            }
        }
        self.put_ready(rows)
    }

    async fn end(&mut self, context: &'a Context) -> Result<()> {
        self.has_ended = true;
        let rows = match &mut self.state {
            State::Aggregate(groups) => groups.finish().await?,
            State::Sort(sorter) => sorter.finish().await,
            State::Update(update, prefetch, held) => update::apply(context, update, prefetch, mem::take(held)).await?,
            // A wrong number is an error without rows, too.
            State::Skip(count, None) | State::Limit(count, None) => return row_count(context, count).await.map(drop),
            _ => return Ok(()),
        };
        self.charge.set(0)?;
        self.put_ready(rows)
    }

    fn put_ready(&mut self, rows: Vec<Row>) -> Result<()> {
        self.charge.add(bytes_of(&rows))?;
        self.ready = rows.into();
        Ok(())
    }
}

pub async fn project(context: &Context, values: &[(Column, Expr)], row: &mut Row) -> Result<()> {
    for (column, value) in values {
        let value = evaluate(context, value, row).await?;
        row.set(*column, value);
    }
    Ok(())
}

/// Takes up to so many rows off those that are left; gives how many.
async fn counted_off(context: &Context, count: &Expr, left: &mut Option<usize>, rows: usize) -> Result<usize> {
    let before = match *left {
        Some(left) => left,
        None => row_count(context, count).await?,
    };
    *left = Some(before.saturating_sub(rows));
    Ok(before.min(rows))
}

async fn distinct(
    context: &Context,
    columns: &[Column],
    seen: &mut BTreeSet<Vec<Ordered>>,
    charge: &mut Charge,
    rows: Vec<Row>,
) -> Result<Vec<Row>> {
    let mut new = Vec::new();
    for row in rows {
        let key: Vec<Ordered> = columns.iter().map(|column| Ordered(row.get(*column).clone())).collect();
        let (size, bytes) = key.iter().fold((0, KEY_BYTES), |(size, bytes), Ordered(value)| {
            (size + value.size(), bytes + value.uncharged_bytes())
        });
        context.work_on(size).await;
        if seen.insert(key) {
            charge.add(bytes)?;
            new.push(row);
        }
    }
    Ok(new)
}
