//! Expressions that go through a list: comprehensions, quantifiers and `reduce`. Here they run for one row at a time.

use super::{Evaluator, Input, Values, evaluate, holds, prefetch};
use crate::datum::{Arithmetic, Datum};
use crate::error::Result;
use crate::plan::{Column, Expr, Iteration};
use crate::run::Row;
use crate::run::batch::Position;
use crate::run::context::Context;
use crate::run::join::{Boxed, join};
use crate::syntax::tree::Quantifier;

/// Elements whose records are read together. Every row of a batch does the same beside it.
const READ_AHEAD: usize = 32;

impl Evaluator<'_> {
    /// The rows of a batch run side by side, so that they share their rounds of reads.
    pub(super) async fn iterate(&mut self, expr: &Expr, rows: &[Position]) -> Result<Values> {
        let context = self.context;
        if let Input::Batch(batch) = self.input
            && let Some(values) = self.in_lockstep(batch, expr, rows).await?
        {
            return Ok(values);
        }
        match &mut self.input {
            Input::Row(row) => Ok(Values::One(for_row(context, expr, row).await?.charged(&context.meter)?)),
            Input::Batch(batch) => {
                let run = async |mut row| for_row(context, expr, &mut row).await?.charged(&context.meter);
                Ok(Values::of(
                    join(rows.iter().map(|row| run(batch.row(*row as usize)))).await?,
                ))
            }
        }
    }
}

fn for_row<'a>(context: &'a Context, expr: &'a Expr, row: &'a mut Row) -> Boxed<'a, Result<Datum>> {
    match expr {
        Expr::Comprehension(over, value) => Box::pin(comprehension(context, over, value.as_deref(), row)),
        Expr::Quantifier(kind, over) => Box::pin(quantifier(context, *kind, over, row)),
        Expr::Reduce {
            total,
            over,
            values,
            invariant,
        } => Box::pin(reduce(context, *total, over, values, invariant.as_deref(), row)),
        other => Box::pin(evaluate(context, other, row)),
    }
}

struct Elements<'a> {
    over: &'a Iteration,
    list: Datum,
    position: usize,
}

impl<'a> Elements<'a> {
    /// None where the list is null.
    async fn of(context: &Context, over: &'a Iteration, row: &mut Row) -> Result<Option<Self>> {
        let list = evaluate(context, &over.list, row).await?;
        Ok((!list.is_null()).then_some(Elements {
            over,
            list,
            position: 0,
        }))
    }

    /// Puts the next element into the row; false at the end.
    async fn next(&mut self, context: &Context, row: &mut Row) -> Result<bool> {
        let rest = &self.list.as_elements()[self.position..];
        if self.over.reads_records && self.position.is_multiple_of(READ_AHEAD) {
            prefetch(context, &rest[..rest.len().min(READ_AHEAD)]).await?;
        }
        context.work(1).await;
        row.set(self.over.column, rest.first().cloned().unwrap_or_default());
        self.position += 1;
        Ok(!rest.is_empty())
    }

    /// Likewise, of those that pass the filter.
    async fn next_passing(&mut self, context: &Context, row: &mut Row) -> Result<bool> {
        while self.next(context, row).await? {
            match &self.over.filter {
                Some(filter) if !holds(context, filter, row).await? => {}
                _ => return Ok(true),
            }
        }
        Ok(false)
    }
}

async fn comprehension(context: &Context, over: &Iteration, value: Option<&Expr>, row: &mut Row) -> Result<Datum> {
    let Some(mut elements) = Elements::of(context, over, row).await? else {
        return Ok(Datum::Null);
    };
    let (mut values, mut charge, element) = (Vec::new(), context.meter.open(), Expr::Column(over.column));
    while elements.next_passing(context, row).await? {
        let value = evaluate(context, value.unwrap_or(&element), row).await?;
        charge.add(value.uncharged_bytes())?;
        values.push(value);
    }
    Ok(values.into())
}

async fn quantifier(context: &Context, quantifier: Quantifier, over: &Iteration, row: &mut Row) -> Result<Datum> {
    let (Some(mut elements), Some(condition)) = (Elements::of(context, over, row).await?, &over.filter) else {
        return Ok(Datum::Null);
    };
    let mut verdict = Verdict::new(quantifier);
    while !verdict.is_final() && elements.next(context, row).await? {
        verdict.add(evaluate(context, condition, row).await?.truth()?);
    }
    Ok(verdict.result())
}

/// What the elements so far say about a quantifier.
#[derive(Clone, Copy)]
pub(super) struct Verdict {
    quantifier: Quantifier,
    has_true: bool,
    has_unknown: bool,
    /// No further element can change this result.
    decided: Option<bool>,
}

impl Verdict {
    pub fn new(quantifier: Quantifier) -> Self {
        Verdict {
            quantifier,
            has_true: false,
            has_unknown: false,
            decided: None,
        }
    }

    pub fn add(&mut self, truth: Option<bool>) {
        match (self.quantifier, truth) {
            (Quantifier::All, Some(false)) | (Quantifier::None, Some(true)) => self.decided = Some(false),
            (Quantifier::Single, Some(true)) if self.has_true => self.decided = Some(false),
            (Quantifier::Any, Some(true)) => self.decided = Some(true),
            (_, Some(truth)) => self.has_true |= truth,
            (_, None) => self.has_unknown = true,
        }
    }

    pub fn is_final(&self) -> bool {
        self.decided.is_some()
    }

    pub fn result(self) -> Datum {
        let truth = matches!(self.quantifier, Quantifier::All | Quantifier::None) || self.has_true;
        self.decided.or((!self.has_unknown).then_some(truth)).into()
    }
}

async fn reduce(
    context: &Context,
    total: Column,
    over: &Iteration,
    [initial, step]: &[Expr; 2],
    invariant: Option<&Expr>,
    row: &mut Row,
) -> Result<Datum> {
    let mut value = evaluate(context, initial, row).await?;
    let Some(mut elements) = Elements::of(context, over, row).await? else {
        return Ok(Datum::Null);
    };
    let mut has_held = Some(true);
    while has_held != Some(false) && elements.next_passing(context, row).await? {
        row.set(total, value);
        value = next_total(context, total, step, row).await?;
        if let Some(invariant) = invariant {
            row.set(total, value.clone());
            let truth = evaluate(context, invariant, row).await?.truth()?;
            if truth != Some(true) {
                has_held = truth;
            }
        }
    }
    row.set(total, Datum::Null);
    Ok(if invariant.is_some() { has_held.into() } else { value })
}

/// Evaluates the step of `reduce`. If that adds something to the total, a list grows in place instead of being copied.
async fn next_total(context: &Context, total: Column, mut step: &Expr, row: &mut Row) -> Result<Datum> {
    if row.get(total).as_list().is_none() {
        return evaluate(context, step, row).await;
    }
    while let Expr::Case {
        subject: None,
        branches,
        otherwise,
    } = step
    {
        step = otherwise;
        for (when, then) in branches {
            if holds(context, when, row).await? {
                step = then;
                break;
            }
        }
    }
    let is_addition = |(operator, _): &(Arithmetic, Expr)| *operator == Arithmetic::Add;
    let operands = match step {
        Expr::Arithmetic(first, rest) if first.as_column() == Some(total) && rest.iter().all(is_addition) => rest,
        _ => return evaluate(context, step, row).await,
    };
    // The operands may read the total, so it stays in the row until they are known.
    let mut added = Vec::with_capacity(operands.len());
    for (_, operand) in operands {
        added.push(evaluate(context, operand, row).await?);
    }
    let mut sum = row.get(total).clone();
    row.set(total, Datum::Null);
    for value in added {
        let copied = if sum.is_shared_list() { sum.size() } else { 0 };
        context.work_on(copied + value.size()).await;
        sum = sum.plus(&value)?.charged(&context.meter)?;
    }
    Ok(sum)
}
