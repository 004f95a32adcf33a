//! `EXISTS`, `COUNT` and `COLLECT`. A subquery runs once for all rows if its operators allow that.

use super::{Evaluator, Input, Values};
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::{Column, Operator};
use crate::run::batch::{Batch, Position};
use crate::run::context::Context;
use crate::run::expand::runs_for_many_rows;
use crate::run::join::join;
use crate::run::pipeline::Pipeline;
use crate::syntax::tree::Subquery;

impl Evaluator<'_> {
    pub(super) async fn subquery(
        &mut self,
        kind: Subquery,
        operators: &[Operator],
        column: Column,
        rows: &[Position],
    ) -> Result<Values> {
        let context = self.context;
        let run = |callers| results(context, kind, operators, column, callers);
        Ok(Values::of(match &self.input {
            Input::Row(row) => run(Batch::of_row(row)).await?,
            Input::Batch(batch) if runs_for_many_rows(operators) => run(batch.gather(rows, |_| true)).await?,
            Input::Batch(batch) => {
                let each = rows.iter().map(|row| run(batch.gather(&[*row], |_| true)));
                join(each).await?.into_iter().flatten().collect()
            }
        }))
    }
}

/// Returns one value for each caller.
async fn results(
    context: &Context,
    kind: Subquery,
    operators: &[Operator],
    column: Column,
    mut callers: Batch,
) -> Result<Vec<Datum>> {
    let count = callers.len();
    let mut pipeline = if count == 1 {
        callers.origins.clear();
        Pipeline::over(context, operators, callers)
    } else {
        Pipeline::for_callers(context, operators, callers)
    };
    let mut counts = vec![0; count];
    let mut lists = vec![Vec::new(); if kind == Subquery::Collect { count } else { 0 }];
    let mut charge = context.meter.open();
    while let Some(mut batch) = pipeline.next().await? {
        (0..batch.len()).for_each(|row| counts[batch.origin(row) as usize] += 1);
        match kind {
            Subquery::Exists if counts[count - 1] > 0 => break,
            Subquery::Exists => drop(pipeline.skip_through(batch.origin(batch.len() - 1))),
            Subquery::Count => {}
            Subquery::Collect => {
                let values = batch.take(column);
                charge.add(values.iter().map(Datum::uncharged_bytes).sum())?;
                for (row, value) in values.into_iter().enumerate() {
                    lists[batch.origin(row) as usize].push(value);
                }
            }
        }
    }
    drop(charge);
    match kind {
        Subquery::Exists => Ok(counts.into_iter().map(|count| Datum::Boolean(count > 0)).collect()),
        Subquery::Count => Ok(counts.into_iter().map(Datum::Integer).collect()),
        Subquery::Collect => lists
            .into_iter()
            .map(|list| Datum::from(list).charged(&context.meter))
            .collect(),
    }
}
